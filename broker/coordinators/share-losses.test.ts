// Tests how many losses of share groups a broker remembers, and for how long.
import { expect, test } from "vitest";
import { ShareLosses } from "./share-losses.ts";

test("losses add up, and the latest thousand stay for a week", () => {
  let nowMs = 5;
  const losses = new ShareLosses({ monotonicMs: () => nowMs });
  for (let at = 0; at < 1000; at++) losses.add("g", `t-${at}`, 1);
  nowMs++;
  losses.add("g", "t-0", 2);
  losses.add("h", "t-0", 4);
  expect(losses.recent()).toHaveLength(1000);
  nowMs += 7 * 86_400_000 - 1;
  expect(losses.recent().map(({ lostCount }) => lostCount)).toEqual([3n, 4n]);
});
