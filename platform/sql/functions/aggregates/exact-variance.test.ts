// A variance or deviation of integers must be the exact one without its fraction.
import { seededRandom } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { bigintType, intType } from "../../types/index.ts";
import type { Value } from "../../values/value.ts";
import { int64Max, int64Min, whole } from "../../values/whole.ts";
import { integerRoot } from "./exact-variance.ts";
import { addAll, functionOf, retractAll } from "./test-support/number-aggregates.ts";

const repeated = (count: number, ...numbers: number[]): number[] => Array.from({ length: count }, () => numbers).flat();

/** Uses the distances of all pairs, so that it shares no formula with the product. */
function varianceOf(numbers: readonly bigint[], isSample: boolean): bigint {
  let total = 0n;
  for (const left of numbers) for (const right of numbers) total += (left - right) ** 2n;
  const count = BigInt(numbers.length);
  return total / (2n * count * (isSample ? count - 1n : count));
}

test.each([
  // 275807² is 2 × 195025² − 1.
  ["STDDEV_SAMP", 195_024, [0, 275_807]],
  ["STDDEV_SAMP", 1_136_688, [0, 1_607_521]],
  ["STDDEV_POP", 195_025, [0, 390_050]],
  ["STDDEV_POP", 5000, [...repeated(1000, 100_000), ...repeated(1000, 110_000)]],
  ["STDDEV_POP", 10, [...repeated(50_000, 1_000_000), ...repeated(50_000, 1_000_020)]],
  ["STDDEV_POP", 779_000_000, repeated(50, 0, 1_558_000_000)],
  ["STDDEV_POP", 0, [7]],
  ["STDDEV_SAMP", null, [7]],
  ["VAR_POP", null, []],
])("%s of integers is %s", (name, expected, numbers) => {
  const fn = functionOf(name, false, [], intType);
  expect(fn.result(addAll(fn, numbers))).toBe(expected);
});

test.each(["VAR_POP", "VAR_SAMP"])("%s of BIGINT values is exact after a merge and retractions", (name) => {
  const random = seededRandom(1);
  const fn = functionOf(name, true, [], bigintType);
  for (let round = 0; round < 300; round++) {
    const base = [0n, 1_700_000_000_000n, -(2n ** 62n)][random.below(3)]!;
    const width = [20, 1e6, 2 ** 31][random.below(3)]!;
    const kept = Array.from({ length: 2 + random.below(8) }, () => base + BigInt(random.below(width)));
    const [first, ...others] = kept.map(whole);
    const merged = fn.merge(addAll(fn, [int64Max, first!]), addAll(fn, [...others, int64Min]));
    const accumulator = retractAll(fn, [int64Min, int64Max], merged);
    expect(fn.result(accumulator)).toBe(whole(varianceOf(kept, name === "VAR_SAMP")));
  }
});

test("the root of a square is exact, and that of the number before it is 1 less", () => {
  const random = seededRandom(1);
  for (let bits = 0n; bits <= 64n; bits++) {
    const root = 2n ** bits + BigInt(random.below(1000));
    expect([integerRoot(root ** 2n - 1n), integerRoot(root ** 2n)]).toEqual([root - 1n, root]);
  }
});

test("a BIGINT variance is counted exactly if it is above the largest value", () => {
  const reasons: string[] = [];
  const fn = functionOf("STDDEV_POP", false, reasons, bigintType);
  expect([fn.result(addAll(fn, [int64Min, int64Max])), reasons]).toEqual([int64Max, []]);
  const variance = functionOf("VAR_SAMP", false, reasons, bigintType);
  expect([variance.result(addAll(variance, [0, 2 ** 32])), reasons.length]).toEqual([int64Max, 1]);
});

test("the state of an earlier release gives exact results, also after going back to it", () => {
  const random = seededRandom(1);
  const fn = functionOf("VAR_POP", false, [], bigintType);
  // For DOUBLE values without retractions, a function changes only the rounded parts, as earlier releases do.
  const earlier = functionOf("VAR_POP", false);
  for (let round = 0; round < 300; round++) {
    const numbers: number[] = [];
    const accumulator: Value = earlier.create();
    for (const release of [earlier, fn, earlier, fn]) {
      const added = Array.from({ length: 1 + random.below(4) }, () => random.below(40) - 30);
      numbers.push(...added);
      addAll(release, added, accumulator);
      expect(fn.result(accumulator)).toBe(whole(varianceOf(numbers.map(BigInt), false)));
    }
  }
});

test.each([
  [7, 1_700_000_000_000_001],
  [1001, -1_700_000_000_000_001],
])("an earlier release's state of %i times %i stays exact, although its sum is above 2^53", (count, value) => {
  const fn = functionOf("VAR_POP", true, [], bigintType);
  const accumulator = addAll(fn, [value, value + 100], [count, value, 0]);
  expect(fn.result(retractAll(fn, repeated(count, value), accumulator))).toBe(2500);
});

test("an earlier release's state with a mean of 0 keeps its squares", () => {
  expect(functionOf("VAR_POP", false, [], intType).result([2, 0, 18])).toBe(9);
});

test("squares that an earlier release has left below 0 give a deviation of 0", () => {
  expect(functionOf("STDDEV_POP", true, [], intType).result([2, 5, -8])).toBe(0);
});
