// A retracted value must leave no trace in a sum, mean or variance of floating point numbers.
import { seededRandom, sum } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { plainEngine } from "../../session/test-support/plain-engine.ts";
import { bigintType, intType } from "../../types/index.ts";
import { addAll, functionOf, retractAll } from "./test-support/number-aggregates.ts";

async function lastValueOf(query: string): Promise<unknown> {
  const engine = plainEngine();
  const runner = engine.openRunner();
  try {
    const execution = await runner.execute(query);
    let last: unknown;
    for (let rows = await execution.take(10, 1000); rows !== null; rows = await execution.take(10, 1000))
      last = rows.at(-1)?.row[0] ?? last;
    return last;
  } finally {
    await runner.close();
    await engine.close();
  }
}

test.each(["FLOAT", "DOUBLE"].flatMap((type) => ["NaN", "-Infinity", "1E30"].map((value) => [type, value])))(
  "a streaming query forgets the %s %s when an update replaces it",
  async (type, replaced) => {
    const rows = `(VALUES (1, '${replaced}'), (2, '1'), (1, '3')) AS t (k, x)`;
    const latest = `(SELECT k, LAST_VALUE(CAST(x AS ${type})) AS x FROM ${rows} GROUP BY k)`;
    expect(await lastValueOf(`SELECT ARRAY[SUM(x), AVG(x), VAR_POP(x)] FROM ${latest}`)).toEqual([4, 2, 1]);
  },
);

const { MAX_VALUE, MIN_VALUE, NaN: notANumber, POSITIVE_INFINITY: infinity } = Number;
const extremes = [MAX_VALUE, -MAX_VALUE, MIN_VALUE, 1e100, -1e30, 1e15, 1e-200, notANumber, infinity, -infinity];

test.each(["SUM", "AVG", "VAR_POP"])("%s is that of the remaining values, however accumulators were merged", (name) => {
  const random = seededRandom(1);
  const fn = functionOf(name, true);
  for (let round = 0; round < 300; round++) {
    const scale = [1, 1e-100, 1e100][random.below(3)]!;
    const kept = Array.from({ length: 4 }, () => scale * random.fraction());
    const gone = Array.from({ length: 4 }, () => extremes[random.below(extremes.length)]!);
    const halves = [0, 2].map((at) => addAll(fn, [gone[at]!, kept[at]!, gone[at + 1]!, kept[at + 1]!]));
    const accumulator = retractAll(fn, gone, fn.merge(halves[0]!, halves[1]!));
    const total = sum(kept, (number) => number);
    const variance = sum(kept, (number) => (number - total / 4) ** 2) / 4;
    const expected = { SUM: total, AVG: total / 4, VAR_POP: variance }[name]!;
    expect((fn.result(accumulator) as number) / expected).toBeCloseTo(1, 10);
  }
});

test.each([
  ["SUM", [infinity, -infinity, 1], -infinity, infinity],
  ["SUM", [notANumber, -infinity, 1], notANumber, -infinity],
  ["SUM", [notANumber, 1, 2], 1, notANumber],
  ["SUM", [MAX_VALUE, MAX_VALUE, 1], 1, infinity],
  ["SUM", [MAX_VALUE, MAX_VALUE], MAX_VALUE, MAX_VALUE],
  ["SUM", [0.1, 0.2, 0.3, 0], 0, 0.1 + 0.2 + 0.3],
  ["VAR_POP", [infinity, 1, 2], 1, notANumber],
])("%s of %o without %d is %d", (name, numbers, gone, expected) => {
  const fn = functionOf(name, true);
  expect(fn.result(retractAll(fn, [gone], addAll(fn, numbers)))).toBe(expected);
});

test.each([
  ["SUM", [4, 2], 4, 8],
  ["VAR_POP", [2, 2, 2], 1, 1],
])("%s continues the state of an earlier release, also after going back to it", (name, stored, before, after) => {
  const fn = functionOf(name, true);
  const accumulator = retractAll(fn, [1e30], addAll(fn, [1e30], stored));
  expect(fn.result(accumulator)).toBe(before);
  // Without retractions, a function changes only the rounded parts, as earlier releases do.
  addAll(functionOf(name, false), [1, 3], accumulator);
  expect(fn.result(retractAll(fn, [1e30], addAll(fn, [1e30], accumulator)))).toBe(after);
});

test("a variance is right after an update, also if the mean is far larger than the deviation", () => {
  const fn = functionOf("VAR_POP", true);
  const now = 1.7e12;
  const accumulator = retractAll(fn, [1.7e16], addAll(fn, [now, now + 1, 1.7e16, now + 3]));
  expect(fn.result(addAll(fn, [now + 8], accumulator))).toBeCloseTo(9.5, 3);
});

test("a variance is counted if it is too large for its type, but not if it only loses its fraction", () => {
  const reasons: string[] = [];
  const fn = functionOf("VAR_POP", false, reasons, intType);
  expect([fn.result(addAll(fn, [0, 3])), reasons]).toEqual([2, []]);
  fn.result(addAll(fn, [0, 100_000]));
  expect(reasons).toEqual(["a result of VAR_POP does not fit INT; CAST its values to DOUBLE"]);
});

test("a FLOAT variance that becomes infinite is counted", () => {
  const reasons: string[] = [];
  const fn = functionOf("VAR_POP", false, reasons, { kind: "FLOAT", nullable: true });
  expect(fn.result(addAll(fn, [2e38, 3e38]))).toBe(infinity);
  expect(reasons).toEqual(["a result of VAR_POP does not fit FLOAT; CAST its values to DOUBLE"]);
});

test("a DOUBLE deviation keeps its fraction, and is not counted", () => {
  const reasons: string[] = [];
  const fn = functionOf("STDDEV_POP", false, reasons);
  expect([fn.result(addAll(fn, [0, 3])), reasons]).toEqual([1.5, []]);
});

test("a DECIMAL variance that becomes NULL is counted", () => {
  const reasons: string[] = [];
  const fn = functionOf("VAR_POP", false, reasons, { kind: "DECIMAL", precision: 38, scale: 0, nullable: true });
  expect([fn.result(fn.add(addAll(fn, [0]), [10n ** 30n])), reasons.length]).toEqual([null, 1]);
});

test.each([1, 2, 3, 6])(
  "the variance of a moving frame of %i integers is the right one without its fraction",
  (width) => {
    const random = seededRandom(width);
    const numbers = Array.from({ length: 500 }, () => random.below(20));
    const fn = functionOf("VAR_POP", true, [], intType);
    const accumulator = addAll(fn, numbers.slice(0, width));
    for (let from = 1; from + width <= numbers.length; from++) {
      retractAll(fn, [numbers[from - 1]!], addAll(fn, [numbers[from + width - 1]!], accumulator));
      const frame = numbers.slice(from, from + width);
      const scaled = width * sum(frame, (number) => number ** 2) - sum(frame, (number) => number) ** 2;
      expect(fn.result(accumulator)).toBe(Math.trunc(scaled / width ** 2));
    }
  },
);

test("the variance of equal values is 0 after an update", () => {
  const fn = functionOf("VAR_POP", true);
  const accumulator = retractAll(fn, [1e30], addAll(fn, [0.1, 0.1, 0.1, 1e30]));
  expect(fn.result(addAll(fn, [0.1], accumulator))).toBe(0);
});

test("a retracted NULL changes nothing, and a merged infinity stays until it is retracted", () => {
  const fn = functionOf("SUM", true, [], { kind: "FLOAT", nullable: true });
  const accumulator = fn.merge(addAll(fn, [1, 2]), fn.add(addAll(fn, [-infinity]), [null]));
  expect(fn.result(retractAll(fn, [1], fn.retract!(accumulator, [null])))).toBe(-infinity);
  expect(fn.result(retractAll(fn, [-infinity], accumulator))).toBe(2);
});

test("a sum of integers stays exact after a retraction", () => {
  const fn = functionOf("SUM", true, [], bigintType);
  const accumulator = fn.add(addAll(fn, [7]), [2n ** 60n + 1n]);
  expect(fn.retract!(accumulator, [7])).toEqual([2n ** 60n + 1n, 1]);
});

test("a stored NaN without totals is counted at each retraction, until the group is empty", () => {
  const reasons: string[] = [];
  const fn = functionOf("SUM", true, reasons);
  const accumulator = retractAll(fn, [notANumber], [notANumber, 2]);
  expect(fn.result(accumulator)).toBeNaN();
  expect(fn.result(addAll(fn, [5], retractAll(fn, [1], accumulator)))).toBe(5);
  expect(reasons).toEqual([expect.stringContaining("stays NaN")]);
});
