// Tests what the doctor says about disks that are full or filling.
import { expect, test } from "vitest";
import { checkDiskSpace } from "./disk-space.ts";

const hourMs = 3_600_000n;
const disk = "broker 2: the disk of /data";

test.each([
  [true, -1n, [`problem ${disk} is full, and producers are refused`]],
  [false, 2n * hourMs, [`warning ${disk} will be full in 2 h 0 min if it continues to fill at this rate`]],
  [false, 72n * hourMs, [`ok ${disk} will be full in 3 d 0 h if it continues to fill at this rate`]],
  [false, 1_000n * hourMs, []],
  [false, -1n, []],
])("refusing: %s, full in %s ms", (isRefusingProducers, fullInMs, lines) => {
  const findings = checkDiskSpace([{ brokerId: 2, results: [{ logDir: "/data", isRefusingProducers, fullInMs }] }]);
  expect(findings.map(({ level, text }) => `${level} ${text}`)).toEqual(lines);
});
