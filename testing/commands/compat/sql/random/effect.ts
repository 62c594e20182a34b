// Decides whether two changelogs differ only in changes that cancel each other out, such as a row that is withdrawn and sent again at once. Flink sends more or
// fewer of these, depending on its plan.
import { isDeepStrictEqual } from "node:util";
import type { ChangeItem, GoldenAnswer } from "@blumfeld/sql/plan/test-support/golden-case.ts";

/**
 * For each item of the input and each row: how often this item has added the row to the result, minus how often it has withdrawn it. Rows with the difference 0
 * are left out.
 */
function effectsOf(changes: readonly ChangeItem[]): ReadonlyMap<string, number> {
  const effects = new Map<string, number>();
  for (const [item, kind, ...row] of changes) {
    const key = JSON.stringify([item, ...row]);
    const count = (effects.get(key) ?? 0) + (kind.startsWith("+") ? 1 : -1);
    if (count === 0) effects.delete(key);
    else effects.set(key, count);
  }
  return effects;
}

export const hasSameEffect = (one: GoldenAnswer | undefined, other: GoldenAnswer): boolean =>
  one?.changelog !== undefined &&
  other.changelog !== undefined &&
  isDeepStrictEqual(one.schema, other.schema) &&
  isDeepStrictEqual(effectsOf(one.changelog), effectsOf(other.changelog));
