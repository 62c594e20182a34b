import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { errorWithCode } from "../base/index.ts";
import type { Cursor } from "./cursor.ts";
import {
  completeMsOf,
  failureProblems,
  gapProblem,
  groupProblems,
  isPurgedAfterUse,
  takeTombstoneProblem,
} from "./problems.ts";

const cursor = (partition: number, endOffset: number, sourceStart: number) =>
  ({ topic: "orders", partition, endOffset, sourceStart }) as Cursor;

test("a further gap is added to the notice of its partition", () => {
  const earlier = [gapProblem(cursor(0, 10, 1000), []), gapProblem(cursor(1, 3, 5), [])];
  expect(gapProblem(cursor(0, 1010, 1012), earlier)).toEqual({
    subject: "gap:orders-0",
    kind: "missing",
    offsets: {
      topic: "orders",
      partition: 0,
      ranges: [
        [10, 999],
        [1010, 1011],
      ],
      hasMore: false,
    },
    text: "The source has deleted the offsets 10 to 999, 1010 to 1011 of orders-0 before they were copied.",
  });
});

const timeout = errorWithCode(ErrorCode.REQUEST_TIMED_OUT, "test");
const refusal = errorWithCode(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "test");
const cursorWith = (fields: Partial<Cursor>) =>
  ({ ...cursor(0, 1, 0), behindCount: 0, completeMs: 10, compactedSinceMs: null, failure: null, ...fields }) as Cursor;

test("a refusal is a problem at once, and a transient error after 30 s", () => {
  const cursors = [
    cursorWith({}),
    ...[refusal, timeout].map((error) => cursorWith({ failure: { error, sinceMs: 5 } })),
  ];
  expect(failureProblems(cursors, 30_004)).toMatchObject([{ repair: expect.stringContaining("permission") }]);
  const text = `Copying fails for orders-0. ${timeout.message}`;
  expect(failureProblems(cursors, 30_005)[1]).toEqual({ subject: "failing:REQUEST_TIMED_OUT", kind: "missing", text });
  expect(groupProblems(new Map([["g", refusal]]))).toMatchObject([{ subject: "groups", kind: "doubtful" }]);
});

test("tombstones may be missed by a copy that was behind for longer than they are kept", () => {
  const isMissed = (one: Cursor, lagMs: number, keptMs: number, policy = "compact") => {
    const settings = { own: { "cleanup.policy": policy, "delete.retention.ms": `${keptMs}` }, inherited: {} };
    return takeTombstoneProblem([one], settings, 10 + lagMs)?.subject === "tombstones:orders";
  };
  // However long a copy was behind, it has missed nothing if it then gets every offset.
  expect(isMissed(cursorWith({ behindCount: 1 }), 86_400_000, 1)).toBe(false);
  expect(isMissed(cursorWith({ compactedSinceMs: 10 }), 40_000, 1, "delete")).toBe(false);
  const compacted = cursorWith({ compactedSinceMs: 10 });
  expect([isMissed(cursorWith(compacted), 5, 5), isMissed(compacted, 6, 5), isMissed(compacted, 6, 5)]).toEqual([
    false,
    true,
    false,
  ]);
});

test("partitions are as complete as the oldest of them", () => {
  const of = (...times: (number | null)[]) =>
    completeMsOf(
      times.map((completeMs) => cursorWith({ completeMs })),
      9,
    );
  expect([of(), of(3, 5), of(3, null)]).toEqual([9, 3, null]);
});

test("only a repartition topic without any retention is purged after use", () => {
  const settingsWith = (ms: string) => ({ own: { "retention.ms": ms }, inherited: { "retention.bytes": "-1" } });
  expect(
    [settingsWith("-1"), settingsWith("5"), null].map((settings) => isPurgedAfterUse("a-repartition", settings)),
  ).toEqual([true, false, false]);
  expect(isPurgedAfterUse("a", settingsWith("-1"))).toBe(false);
});
