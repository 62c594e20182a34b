// Flink computes the deviation of BIGINT values in DOUBLE, so that the last digits of a large one are wrong.
import type { GoldenCase } from "./golden-case.ts";

/** Flink's deviations of 2^63 − 1 and 1, and of these and −3. The exact ones come from Python's `fractions` and `isqrt`. */
const exactByRounded: ReadonlyMap<unknown, string> = new Map([
  ["4611686018427387904", "4611686018427387903"],
  ["4347939275110927360", "4347939275110927404"],
  ["6521908912666391552", "6521908912666391104"],
  ["5325116328314172416", "5325116328314171700"],
]);

/** Returns the recorded case with the right digits in its deviations. */
export function withExactDeviations(each: GoldenCase): GoldenCase {
  if (each.query?.includes("STDDEV") !== true) return each;
  return JSON.parse(JSON.stringify(each), (_, value: unknown) => exactByRounded.get(value) ?? value);
}
