// Tests which time a resume token proves.
import { Timestamp } from "mongodb";
import { expect, test } from "vitest";
import { OplogMarks } from "./oplog-marks.ts";

test("a mark is passed by a later token, or by its own after a batch without events", async () => {
  let nowMs = 0;
  const marks = new OplogMarks({ wallMs: () => nowMs, monotonicMs: () => nowMs });
  for (nowMs of [1000, 2999, 3000])
    await marks.takeIfDue(async () => new Timestamp({ t: 10, i: nowMs < 3000 ? 2 : 4 }));
  nowMs = 5000;
  await marks.takeIfDue(async () => undefined);
  expect(marks.passedMs("another format", 0)).toBeNull();
  expect(marks.passedMs("820000000A000000012B", 0)).toBeNull();
  expect(marks.passedMs("820000000A000000022B", 1)).toBeNull();
  expect(marks.passedMs("820000000A000000022B", 0)).toBe(1000);
  expect(marks.passedMs("820000000B000000012B", 1)).toBe(3000);
});
