// Tests how many losses of share groups a broker remembers, and for how long.
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import { ShareLosses, type ShareLossesParts } from "./share-losses.ts";

function partsAt(wallMs: () => number): ShareLossesParts {
  const disk = new MemoryDisk();
  disk.makeDirectory("data");
  const logManager = { directories: [{ path: "data", isOffline: false }] } as never;
  return { clock: { wallMs }, disk, logManager, logger: silentLogger };
}

test("losses add up, and the latest thousand stay for a week", () => {
  let nowMs = 5;
  const losses = new ShareLosses(partsAt(() => nowMs));
  for (let at = 0; at < 1000; at++) losses.add("g", `t-${at}`, 1);
  nowMs++;
  losses.add("g", "t-0", 2);
  losses.add("h", "t-0", 4);
  expect(losses.recent()).toHaveLength(1000);
  nowMs += 7 * 86_400_000 - 1;
  expect(losses.recent().map(({ lostCount }) => lostCount)).toEqual([3n, 4n]);
});

test("the next start knows the offsets that were given up", async () => {
  const parts = partsAt(() => 0);
  const losses = new ShareLosses(parts);
  losses.add("g", "t-0", 2, [{ first: 4, last: 5 }]);
  losses.add("g", "t-0", 1, [{ first: 9, last: 9 }]);
  await expect
    .poll(() => new ShareLosses(parts).recent())
    .toEqual([{ groupId: "g", partition: "t-0", lostCount: 3n, givenUpOffsets: [4n, 5n, 9n] }]);
});
