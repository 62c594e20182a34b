import { uuidZero } from "@blumfeld/core/base";
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { errorWithCode } from "../base/index.ts";
import { Cursor } from "./cursor.ts";

const located = () => Object.assign(new Cursor("orders", uuidZero, 0), { endOffset: 5, sourceEnd: 5, sourceEndMs: 1 });

test("after an error a copy is compared again, and only then counts as complete", () => {
  const cursor = located();
  cursor.agree(3);
  expect([cursor.checkEnds(0), cursor.state, cursor.agreedEpoch]).toEqual([true, "agreed", 3]);
  cursor.fail(errorWithCode(ErrorCode.REQUEST_TIMED_OUT, "test"), 10);
  expect(cursor).toMatchObject({ state: "uncompared", agreedEpoch: null, isStopped: false });
  cursor.fail(errorWithCode(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "test"), 20);
  cursor.noteProgress();
  expect(cursor).toMatchObject({ failure: { sinceMs: 10 }, isStopped: true, completeMs: null });
  cursor.agree(4);
  cursor.withheldCount = 1;
  cursor.noteProgress();
  expect(cursor).toMatchObject({ failure: null, storedEnd: 4, completeMs: null });
  cursor.forgetEnd();
  expect([cursor.state, cursor.storedEnd, cursor.agreedEpoch, cursor.checkEnds(0)]).toEqual([
    "unlocated",
    -1,
    null,
    false,
  ]);
});

test("a source that stays shorter for 30 s has diverged for good", () => {
  const cursor = located();
  const stateAt = (nowMs: number, sourceEnd: number) => {
    cursor.sourceEnd = sourceEnd;
    cursor.doubt();
    return `${cursor.checkEnds(nowMs)} ${cursor.state}`;
  };
  expect([
    stateAt(0, 4),
    stateAt(1, 5),
    stateAt(2, 4),
    stateAt(30_001, 4),
    stateAt(30_002, 4),
    stateAt(30_003, 5),
  ]).toEqual([
    "false shorter",
    "true uncompared",
    "false shorter",
    "false shorter",
    "false diverged",
    "false diverged",
  ]);
  cursor.agree(1);
  cursor.forgetEnd();
  expect([cursor.state, cursor.isStopped]).toEqual(["diverged", true]);
});

test("a new cursor knows nothing, and counts only the offsets that the source still has", () => {
  const cursor = new Cursor("orders", uuidZero, 2);
  expect(cursor).toMatchObject({
    topic: "orders",
    topicId: uuidZero,
    partition: 2,
    endOffset: -1,
    sourceStart: -1,
    sourceEnd: -1,
    isNew: false,
    mayBeCompacted: true,
  });
  cursor.fail(errorWithCode(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "test"), 0);
  expect([cursor.state, Object.assign(cursor, { endOffset: 0 }).state]).toEqual(["unlocated", "uncompared"]);
  expect(
    [0, 5, 12].map((endOffset) => Object.assign(cursor, { endOffset, sourceStart: 3, sourceEnd: 9 }).behindCount),
  ).toEqual([6, 4, 0]);
  cursor.agree(0);
  for (const sourceEnd of [12, 13]) Object.assign(cursor, { sourceEnd, sourceEndMs: sourceEnd * 10 }).noteProgress();
  expect(cursor.completeMs).toBe(120);
});
