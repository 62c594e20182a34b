// How a reader of topics passes its marks, and what it says that it waits for.
import { expect, test, vi } from "vitest";
import { InputProgress, type Mark, PendingMarks } from "./index.ts";

const at = (...offsets: number[]) => offsets.map((offset, partition) => ({ topic: "t", partition, offset }));

function reader() {
  const evidence = { waitReason: null as string | null, onProgress: vi.fn() };
  return { evidence, input: new InputProgress(evidence) };
}

test("a mark is passed once, when all partitions have reached its ends", () => {
  const { evidence, input } = reader();
  const partitions = { own: 2, all: 3 };
  input.onMark({ timeMs: 1, ends: at(5, 5), partitions }, at(5, 0));
  input.onMark({ timeMs: 2, ends: at(5, 9) }, at(5, 0));
  expect(input.passed(at(5))).toBeNull();
  expect(input.passed(at(9, 4))).toBeNull();
  expect(input.passed(at(5, 5))).toEqual({ timeMs: 1, partitions });
  expect(input.passed(at(5, 5))).toBeNull();
  expect(evidence.waitReason).toBe("It has yet to process 9 offsets in partition 1 of t.");
  expect(input.passed(at(5, 9))?.timeMs).toBe(2);
  expect([evidence.waitReason, input.hasPending]).toEqual([null, false]);
});

test("only coming closer to the oldest mark is progress", () => {
  const { evidence, input } = reader();
  const positions = [at(5, 2), at(50, 2), at(60, 0), at(70, 2)];
  for (const [timeMs, each] of positions.entries()) input.onMark({ timeMs, ends: at(each[0]!.offset, 5) }, each);
  expect(evidence.onProgress).not.toHaveBeenCalled();
  input.onMark({ timeMs: 9, ends: at(70, 5) }, at(70, 3));
  expect(evidence.onProgress).toHaveBeenCalledOnce();
});

test("the reason names an open transaction, a missing commit or an error, and never a lost partition", () => {
  const { evidence, input } = reader();
  const ends = [...at(1), { topic: "t", partition: 1, offset: 9, stableOffset: 4 }];
  input.onMark({ timeMs: 1, ends }, at(1, 3));
  expect(evidence.waitReason).toContain("6 offsets");
  input.onMark({ timeMs: 2, ends }, at(1, 4));
  expect(evidence.waitReason).toBe("It waits for a transaction that is open at offset 4 in partition 1 of t.");
  input.onMark({ timeMs: 3, ends: at(1) }, at(1));
  expect(evidence.waitReason).toContain("has not committed");
  input.onMark({ timeMs: 4, ends: at(2) }, at(0));
  expect(evidence.waitReason).toContain("2 offsets in partition 0");
  input.onError(new Error("refused"));
  expect(evidence.waitReason).toBe("It cannot look up the ends of its topics: refused");
});

test("work that is far behind keeps 32 marks, spread over the whole time", () => {
  const pending = new PendingMarks<Mark>();
  pending.add({ timeMs: 99_999 });
  for (let timeMs = 0; timeMs <= 1000; timeMs++) pending.add({ timeMs });
  const kept = Array.from({ length: 33 }, () => pending.take((mark) => mark === pending.oldest)?.timeMs);
  expect([kept[0], kept[31], kept[32]]).toEqual([0, 1000, undefined]);
  expect(Math.max(...kept.slice(1, 32).map((timeMs, index) => timeMs! - kept[index]!))).toBeLessThanOrEqual(64);
});

test("a partition without a position has not passed its first record", () => {
  const { input } = reader();
  input.onMark({ timeMs: 1, ends: at(1) }, []);
  expect(input.passed([])).toBeNull();
});

test("a reader makes progress although its topic grows faster, and waits only for its oldest mark", () => {
  const { evidence, input } = reader();
  input.onMark({ timeMs: 1, ends: at(0, 5) }, at(0, 0));
  input.onMark({ timeMs: 2, ends: at(50, 50) }, at(0, 1));
  expect(evidence.onProgress).toHaveBeenCalledOnce();
  expect(evidence.waitReason).toContain("49 offsets in partition 1");
  input.onMark({ timeMs: 3, ends: at(50) }, at(0));
  expect(evidence.waitReason).toContain("50 offsets in partition 0");
});

test("a reader of a deleted topic passes no mark", () => {
  const { evidence, input } = reader();
  input.onMark({ timeMs: 1, ends: [], deletedTopics: ["t"] }, []);
  expect(input.passed([])).toBeNull();
  expect(evidence.waitReason).toBe("It reads t, which no longer exists.");
});
