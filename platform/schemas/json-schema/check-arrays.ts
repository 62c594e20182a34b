// Checks of arrays: their items, the number of items, and whether all items differ.
import { isJsonArray } from "@blumfeld/core/json";
import { type Check, Failure, type Run, type Seen } from "./check-run.ts";
import { countOf } from "./check-values.ts";
import { hasDuplicates } from "./equality.ts";
import type { Source } from "./validator.ts";

type ArrayCheck = (items: readonly unknown[], run: Run, seen: Seen | null) => Failure | null;

export function arrayChecks(source: Source): Check[] {
  const checks = [itemsCheck(source), countCheck(source), containsCheck(source), uniqueCheck(source)];
  return checks
    .filter((check) => check !== null)
    .map((check) => (value, run, seen) => (Array.isArray(value) ? check(value, run, seen) : null));
}

/**
 * Returns the check of an array's items. A schema may have a list with one schema for each of the first items, and a further schema for all other items. Up to
 * draft 2019-09 these are in `items` and `additionalItems`, in later drafts in `prefixItems` and `items`.
 */
function itemsCheck(source: Source): ArrayCheck | null {
  const isOldTuple = source.draft < 2020 && isJsonArray(source.get("items"));
  const first = source.checksOf(isOldTuple ? "items" : "prefixItems") ?? [];
  const rest = source.checkOf(isOldTuple ? "additionalItems" : "items");
  if (first.length === 0 && rest === undefined) return null;
  return (items, run, seen) => {
    const count = rest === undefined ? Math.min(first.length, items.length) : items.length;
    for (let index = 0; index < count; index++) {
      const failure = run.inside(first[index] ?? rest!, items[index]);
      if (failure !== null) return failure.inside(index);
    }
    if (seen !== null) {
      seen.itemCount = Math.max(seen.itemCount, count);
      seen.hasAllItems ||= rest !== undefined;
    }
    return null;
  };
}

function countCheck(source: Source): ArrayCheck | null {
  const maximum = countOf(source, "maxItems") ?? Number.POSITIVE_INFINITY;
  const minimum = countOf(source, "minItems") ?? 0;
  if (maximum === Number.POSITIVE_INFINITY && minimum === 0) return null;
  return (items) => {
    const count = items.length;
    if (count > maximum) return new Failure(items, `have at most ${maximum} items, not ${count}`);
    return count < minimum ? new Failure(items, `have at least ${minimum} items, not ${count}`) : null;
  };
}

function containsCheck(source: Source): ArrayCheck | null {
  const check = source.checkOf("contains");
  if (check === undefined) return null;
  const minimum = countOf(source, "minContains") ?? 1;
  const maximum = countOf(source, "maxContains") ?? Number.POSITIVE_INFINITY;
  return (items, run, seen) => {
    let count = 0;
    for (const [index, item] of items.entries()) {
      if (run.try(check, item, null) !== null) continue;
      count++;
      if (source.draft >= 2020) seen?.items.add(index);
    }
    if (count > maximum)
      return new Failure(items, `contain at most ${maximum} items that fit \`contains\`, not ${count}`);
    return count < minimum
      ? new Failure(items, `contain at least ${minimum} items that fit \`contains\`, not ${count}`)
      : null;
  };
}

function uniqueCheck(source: Source): ArrayCheck | null {
  if (source.get("uniqueItems") !== true) return null;
  return (items) => (hasDuplicates(items) ? new Failure(items, "have no two equal items") : null);
}
