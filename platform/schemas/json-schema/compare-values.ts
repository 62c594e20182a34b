// Compares what two schemas say about texts, numbers and lists of values.
import { isJsonArray, JsonNumber, type JsonObject } from "@blumfeld/core/json";
import type { Report } from "./compare.ts";
import { compareDecimals, type Decimal, decimalOf, isMultipleOf } from "./decimal.ts";
import type { DifferenceType } from "./differences.ts";
import type { Identities } from "./identities.ts";
import type { Shape } from "./shapes.ts";

export function compareStrings(report: Report, old: JsonObject, updated: JsonObject): void {
  compareBound(report, old, updated, "maxLength", "MAX_LENGTH");
  compareBound(report, old, updated, "minLength", "MIN_LENGTH");
  const oldPattern = old.get("pattern");
  const pattern = updated.get("pattern");
  if (oldPattern === pattern) return;
  if (oldPattern === undefined) report.add("PATTERN_ADDED", "pattern");
  else report.add(pattern === undefined ? "PATTERN_REMOVED" : "PATTERN_CHANGED", "pattern");
}

export function compareNumbers(report: Report, old: Shape, updated: Shape): void {
  if (old.isInteger !== updated.isInteger) report.add(updated.isInteger ? "TYPE_NARROWED" : "TYPE_EXTENDED");
  compareBound(report, old.schema, updated.schema, "maximum", "MAXIMUM");
  compareBound(report, old.schema, updated.schema, "minimum", "MINIMUM");
  compareBound(report, old.schema, updated.schema, "exclusiveMaximum", "EXCLUSIVE_MAXIMUM");
  compareBound(report, old.schema, updated.schema, "exclusiveMinimum", "EXCLUSIVE_MINIMUM");
  compareMultiples(report, numberOf(old.schema, "multipleOf"), numberOf(updated.schema, "multipleOf"));
}

function compareMultiples(report: Report, old: Decimal | undefined, updated: Decimal | undefined): void {
  if (old === undefined && updated === undefined) return;
  if (old === undefined) return report.add("MULTIPLE_OF_ADDED", "multipleOf");
  if (updated === undefined) return report.add("MULTIPLE_OF_REMOVED", "multipleOf");
  if (compareDecimals(old, updated) === 0) return;
  if (isMultipleOf(old, updated)) report.add("MULTIPLE_OF_REDUCED", "multipleOf");
  else report.add(isMultipleOf(updated, old) ? "MULTIPLE_OF_EXPANDED" : "MULTIPLE_OF_CHANGED", "multipleOf");
}

type BoundName = DifferenceType extends infer Type ? (Type extends `${infer Name}_INCREASED` ? Name : never) : never;

/** Compares a bound, such as `maximum`, of the two schemas. In draft 4, exclusive bounds are true or false, and false counts as no bound. */
export function compareBound(
  report: Report,
  old: JsonObject,
  updated: JsonObject,
  keyword: string,
  name: BoundName,
): void {
  const oldBound = numberOf(old, keyword);
  const bound = numberOf(updated, keyword);
  const hadBound = oldBound !== undefined || old.get(keyword) === true;
  const hasBound = bound !== undefined || updated.get(keyword) === true;
  if (hadBound !== hasBound) return report.add(`${name}_${hasBound ? "ADDED" : "REMOVED"}`, keyword);
  if (oldBound === undefined || bound === undefined) return;
  const change = compareDecimals(bound, oldBound);
  if (change !== 0) report.add(`${name}_${change > 0 ? "INCREASED" : "DECREASED"}`, keyword);
}

function numberOf(schema: JsonObject, keyword: string): Decimal | undefined {
  const value = schema.get(keyword);
  return value instanceof JsonNumber ? decimalOf(value.text) : undefined;
}

export function compareEnums(report: Report, old: JsonObject, updated: JsonObject, identities: Identities): void {
  const keyword = old.has("enum") ? "enum" : "const";
  const valuesOf = (schema: JsonObject): ReadonlySet<number> => {
    const values = schema.get(keyword);
    return new Set(
      keyword === "enum" && isJsonArray(values) ? values.map((value) => identities.of(value)) : [identities.of(values)],
    );
  };
  const oldValues = valuesOf(old);
  const values = valuesOf(updated);
  const keepsAll = [...oldValues].every((value) => values.has(value));
  const addsNone = [...values].every((value) => oldValues.has(value));
  if (keepsAll && addsNone) return;
  report.add(keepsAll ? "ENUM_ARRAY_EXTENDED" : addsNone ? "ENUM_ARRAY_NARROWED" : "ENUM_ARRAY_CHANGED", keyword);
}
