// Tests why a group is behind: each cause, and which one counts if several fit.
import { expect, test } from "vitest";
import { causeOf, type GroupFacts, type PartitionFacts } from "./cause.ts";

const nowMs = 1_000_000;
const place = (partition: number, more: Partial<PartitionFacts> = {}): PartitionFacts => ({
  topic: "orders",
  partition,
  behind: 5_000,
  committed: 100,
  stillSinceMs: nowMs,
  transaction: null,
  ...more,
});
const facts = (more: Partial<GroupFacts> = {}): GroupFacts => ({
  nowMs,
  state: "Stable",
  emptySinceMs: null,
  rebalances: 0,
  behind: [place(0), place(1), place(2)],
  partitionCount: 3,
  written: 1_020,
  done: 935,
  ...more,
});
const still = { stillSinceMs: nowMs - 60_000 };
const transaction = { id: "pay-1", sinceMs: 5 };

test.each<[string, Partial<GroupFacts>, object | null]>([
  ["nothing waits", { behind: [] }, null],
  [
    "nobody is there, whatever else",
    { state: "Empty", emptySinceMs: 7, behind: [place(0, still)] },
    { kind: "nobody", sinceMs: 7 },
  ],
  ["members come and go", { rebalances: 9, behind: [place(0, still)] }, { kind: "rebalancing", times: 9 }],
  [
    "a record that cannot be read",
    { behind: [place(0), place(7, still)] },
    { kind: "stuck", partition: 7, offset: 100, still: 1, partitions: 3 },
  ],
  ["no commit", { behind: [place(1, { ...still, isUncommitted: true })] }, { kind: "stuck", isUncommitted: true }],
  [
    "an offset that stands counts before a missing commit",
    { behind: [place(1, { ...still, isUncommitted: true }), place(2, still)] },
    { kind: "stuck", partition: 2 },
  ],
  [
    "an open transaction",
    { behind: [place(1, { ...still, transaction })] },
    { kind: "transaction", transactionalId: "pay-1" },
  ],
  ["a hot partition", { behind: [place(0, { behind: 90_000 }), place(1)] }, { kind: "uneven", partition: 0 }],
  [
    "a slow member takes its partitions in turn",
    { done: 50, behind: [place(0), place(1, still), place(2, still)] },
    { kind: "slow" },
  ],
  ["it reads too slowly", {}, { kind: "slow", caughtUpMs: null }],
  ["it catches up", { done: 1_220 }, { kind: "slow", caughtUpMs: 75_000 }],
  ["it is only a moment behind", { behind: [place(0, { behind: 20 })], done: 1_021 }, null],
])("%s", (_, more, expected) => {
  const cause = causeOf(facts(more));
  if (expected === null) expect(cause).toBeNull();
  else expect(cause).toMatchObject(expected);
});
