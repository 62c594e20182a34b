// Tests how a gateway learns that one without failover has used its folder.
import { FileDisk } from "@blumfeld/host/disk";
import { temporaryFolder } from "@blumfeld/testing/suites/delivery/temporary-folder.ts";
import { expect, test } from "vitest";
import { gatewayMark } from "../failover/folder-marks.ts";
import { lockJobs } from "./jobs-lock.ts";

test.each([
  ["signed", [true, true], "signed"],
  ["signed", [false, true, true], "foreign"],
  [undefined, [false, true], undefined],
] as const)("the mark %s, after gateways with the failover %j, is %s", async (lock, starts, wanted) => {
  const disk = new FileDisk();
  const folder = `${temporaryFolder()}/jobs`;
  (await lockJobs(disk, folder, true)).release();
  gatewayMark.write(disk, folder, { group: "default", clientId: "one", lock });
  for (const hasFailover of starts) (await lockJobs(disk, folder, hasFailover)).release();
  expect(gatewayMark.read(disk, folder)?.lock).toBe(wanted);
});
