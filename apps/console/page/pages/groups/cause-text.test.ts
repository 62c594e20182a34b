import { expect, test } from "vitest";
import { behindText, causeText } from "./cause-text.ts";

test("a cause is a sentence with the thing, the place and the time", () => {
  const now = 10_000_000;
  const stuck = { kind: "stuck", topic: "orders", partition: 7, offset: 1204113, sinceMs: now - 2_280_000 } as const;
  const standing = "orders-7 has stood at offset 1,204,113 for 38 min";
  expect(causeText({ ...stuck, still: 1, partitions: 12 }, now)).toBe(
    `${standing}; the group gets on in its other partitions`,
  );
  expect(causeText({ ...stuck, still: 3, partitions: 12 }, now)).toBe(
    `${standing}, and so have 2 of its other partitions`,
  );
  expect(causeText({ ...stuck, still: 12, partitions: 12 }, now)).toContain("gets on in none of its 12 partitions");
  expect(causeText({ ...stuck, still: 1, partitions: 1 }, now)).toBe(standing);
  expect(causeText({ kind: "nobody", sinceMs: null }, now)).toBe("nobody is in the group");
  expect(causeText({ kind: "rebalancing", times: 9 }, now)).toContain(
    "the console has seen them rebalancing 9 times in ten minutes",
  );
  expect(causeText({ kind: "slow", written: 1020, done: 935, caughtUpMs: null }, now)).toContain("never catches up");
  expect(causeText({ kind: "slow", written: 10, done: 100, caughtUpMs: 60_000 }, now)).toContain("catches up in 1 min");
});

test("how far behind is told in time where it is known", () => {
  expect(behindText({ behind: 194406, behindMs: 2_460_000 })).toBe("41 min behind");
  expect(behindText({ behind: 3, behindMs: null })).toBe("3 records behind");
  expect(behindText({ behind: 0, behindMs: 0 })).toBe("keeps up");
});
