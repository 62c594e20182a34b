// Tests that a group which only waits for its next commit is not called stuck.
import type { ListedGroup } from "@blumfeld/client";
import { expect, test } from "vitest";
import { type CommitHabits, patienceMsOf, watchedCause } from "./group-cause.ts";

function causeAfter(stillMs: number, groupId: string, more: Partial<CommitHabits & ListedGroup> = {}, ageMs = stillMs) {
  const { intervalMs, isStreams = false, state = "Stable", type = "classic" } = more;
  const place = { topic: "a", partition: 0, behind: 5, committed: 9, stillSinceMs: -stillMs, transaction: null };
  const facts = {
    nowMs: 0,
    state,
    emptySinceMs: null,
    rebalances: 0,
    behind: [place],
    partitionCount: 1,
    written: 1,
    done: 1,
  };
  return watchedCause(facts, ageMs, patienceMsOf({ groupId, type } as ListedGroup, { intervalMs, isStreams }))?.kind;
}

test.each([
  ["billing", {}, 20_000],
  ["connect-lake", {}, 120_000],
  ["totals", { type: "streams" }, 60_000],
  ["totals", { isStreams: true }, 60_000],
  ["own-group", { intervalMs: 360_000 }, 720_000],
])("the group %s with %j is stuck after %i ms, and not before", (groupId, habits, patienceMs) => {
  expect([patienceMs - 1, patienceMs].map((ms) => causeAfter(ms, groupId, habits))).toEqual([undefined, "stuck"]);
});

test("old timestamps do not make a sink stuck, and a sink without members is reported as early as any group", () => {
  expect(causeAfter(59_000, "connect-lake", {}, 86_400_000)).toBeUndefined();
  expect(causeAfter(20_000, "connect-lake", { state: "Empty" })).toBe("nobody");
});
