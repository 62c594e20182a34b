import { kibibyte, mebibyte } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { ReceiveMemory } from "./receive-memory.ts";

/** Takes buffers in one turn and again in the next, and returns how many of them were the same. */
function reusedCount(memory: ReceiveMemory, bytes: number, count: number): number {
  const takeAll = (): Buffer[] => Array.from({ length: count }, () => memory.take(bytes));
  const first = takeAll();
  for (const buffer of first) memory.retire(buffer);
  memory.endTurn();
  return takeAll().filter((buffer) => first.includes(buffer)).length;
}

test.each([
  [1, 64 * kibibyte],
  [64 * kibibyte + 1, 128 * kibibyte],
  [mebibyte, mebibyte],
  [mebibyte + 1, mebibyte + 1],
])("a request for %i bytes gets %i, and those are counted", (bytes, size) => {
  const memory = new ReceiveMemory();
  expect(memory.take(bytes).length).toBe(size);
  expect(memory.givenBytes).toBe(size);
});

test.each([
  { bytes: mebibyte, count: 17, reused: 16 },
  { bytes: 2 * mebibyte, count: 2, reused: 1 },
  { bytes: 3 * mebibyte, count: 1, reused: 0 },
  { bytes: 4 * mebibyte, count: 2, reused: 1 },
  { bytes: 8 * mebibyte, count: 1, reused: 0 },
])("of $count buffers with $bytes bytes, $reused are used again", ({ bytes, count, reused }) => {
  const memory = new ReceiveMemory();
  expect([reusedCount(memory, bytes, count), reusedCount(memory, bytes, count)]).toEqual([reused, reused]);
});

test("a retired buffer is not given out before the turn has ended", () => {
  const memory = new ReceiveMemory();
  const buffer = memory.take(2 * mebibyte);
  memory.retire(buffer);
  expect(memory.take(2 * mebibyte) === buffer).toBe(false);
});
