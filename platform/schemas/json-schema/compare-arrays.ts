// Compares what two schemas say about arrays: the schema of all items, or the schemas of the first items (a tuple) and of the rest.
import { isJsonArray, type Json, type JsonObject } from "@blumfeld/core/json";
import type { Steps } from "../steps.ts";
import type { Comparison, Report } from "./compare.ts";
import { compareRest } from "./compare-objects.ts";
import { compareBound } from "./compare-values.ts";
import type { Shape } from "./shapes.ts";

export function* compareArrays(comparison: Comparison, report: Report, old: Shape, updated: Shape): Steps<void> {
  const before = itemsOf(old);
  const after = itemsOf(updated);
  const items = yield* comparison.compareSchemas(before.every, old.resource, after.every, updated.resource);
  if (items !== undefined) report.merge(items, "items");
  yield* compareTuples(comparison, report, old, before, updated, after);
  const restOf = ({ resource }: Shape, { rest }: Items): Shape => ({
    kind: "array",
    resource,
    schema: rest === undefined ? new Map() : new Map([["additionalItems", rest]]),
  });
  yield* compareRest(
    comparison,
    report,
    restOf(old, before),
    restOf(updated, after),
    "additionalItems",
    "ADDITIONAL_ITEMS",
  );
  yield* compareRest(comparison, report, old, updated, "unevaluatedItems", "UNEVALUATED_ITEMS");
  compareBound(report, old.schema, updated.schema, "maxItems", "MAX_ITEMS");
  compareBound(report, old.schema, updated.schema, "minItems", "MIN_ITEMS");
  compareBound(report, old.schema, updated.schema, "maxContains", "MAX_CONTAINS");
  compareBound(report, old.schema, updated.schema, "minContains", "MIN_CONTAINS");
  const wasUnique = old.schema.get("uniqueItems") === true;
  const isUnique = updated.schema.get("uniqueItems") === true;
  if (wasUnique !== isUnique) report.add(isUnique ? "UNIQUE_ITEMS_ADDED" : "UNIQUE_ITEMS_REMOVED", "uniqueItems");
}

interface Items {
  /** The schema of all items. Absent if there is a tuple. */
  readonly every?: Json | undefined;
  readonly tuple: readonly Json[];
  /** The schema of all further items, after those that have a schema each (the tuple). */
  readonly rest?: Json | undefined;
}

/**
 * Returns what the schema says about an array's items. Up to draft 2019-09, a tuple is a list in `items`, and `additionalItems` is for the rest. Later drafts
 * use `prefixItems` and `items`.
 */
function itemsOf({ schema }: Shape): Items {
  const items = schema.get("items");
  if (isJsonArray(items)) return { tuple: items, rest: schema.get("additionalItems") };
  const tuple = schema.get("prefixItems");
  return isJsonArray(tuple) ? { tuple, rest: items } : { tuple: [], every: items };
}

function* compareTuples(
  comparison: Comparison,
  report: Report,
  old: Shape,
  before: Items,
  updated: Shape,
  after: Items,
): Steps<void> {
  for (const index of Array(Math.max(before.tuple.length, after.tuple.length)).keys()) {
    const oldItem = before.tuple[index];
    const item = after.tuple[index];
    const at = ["items", String(index)] as const;
    if (item === undefined)
      yield* itemRemoved(comparison, report, oldItem!, old, updated, restOf(updated.schema, after), at);
    else if (oldItem === undefined)
      yield* itemAdded(comparison, report, item, old, restOf(old.schema, before), updated, at);
    else report.merge((yield* comparison.compareSchemas(oldItem, old.resource, item, updated.resource))!, ...at);
  }
}

const restOf = (schema: JsonObject, { rest }: Items): Json => rest ?? schema.get("unevaluatedItems") ?? true;

function* itemRemoved(
  comparison: Comparison,
  report: Report,
  item: Json,
  old: Shape,
  updated: Shape,
  rest: Json,
  at: readonly string[],
): Steps<void> {
  if (rest === true) return report.add("ITEM_REMOVED_FROM_OPEN_CONTENT_MODEL", ...at);
  if (rest === false)
    return report.add(
      comparison.old.of(item, old.resource).kind === "nothing"
        ? "ITEM_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL"
        : "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL",
      ...at,
    );
  const found = (yield* comparison.compareSchemas(item, old.resource, rest, updated.resource))!;
  report.merge(found, ...at);
  report.add(
    found.isCompatible
      ? "ITEM_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"
      : "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    ...at,
  );
}

function* itemAdded(
  comparison: Comparison,
  report: Report,
  item: Json,
  old: Shape,
  rest: Json,
  updated: Shape,
  at: readonly string[],
): Steps<void> {
  if (rest === true)
    return report.add(
      comparison.new.of(item, updated.resource).kind === "anything"
        ? "ITEM_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL"
        : "ITEM_ADDED_TO_OPEN_CONTENT_MODEL",
      ...at,
    );
  if (rest === false) return report.add("ITEM_ADDED_TO_CLOSED_CONTENT_MODEL", ...at);
  const found = (yield* comparison.compareSchemas(rest, old.resource, item, updated.resource))!;
  report.merge(found, ...at);
  report.add(
    found.isCompatible
      ? "ITEM_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"
      : "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    ...at,
  );
}
