// Compares what two schemas say about objects. If only one of them names a property, the result depends on the other: it may allow further properties (open),
// forbid them (closed) or allow only some (partly open).
import { isJsonArray, isJsonObject, type Json, type JsonObject } from "@blumfeld/core/json";
import type { Steps } from "../steps.ts";
import type { Comparison, Report } from "./compare.ts";
import { compareBound } from "./compare-values.ts";
import type { Shape } from "./shapes.ts";

const none: JsonObject = new Map();

/** The schemas that a keyword such as `properties` contains, by their names. Empty if the keyword is absent. */
const membersOf = (schema: JsonObject, keyword: string): JsonObject => {
  const members = schema.get(keyword);
  return isJsonObject(members) ? members : none;
};

const requiredOf = (schema: JsonObject): ReadonlySet<Json> => {
  const required = schema.get("required");
  return new Set(isJsonArray(required) ? required : []);
};

export function* compareObjects(comparison: Comparison, report: Report, old: Shape, updated: Shape): Steps<void> {
  compareRequired(comparison, report, old, updated);
  yield* compareProperties(comparison, report, old, updated);
  yield* compareDependencies(comparison, report, old, updated);
  yield* compareRest(comparison, report, old, updated, "additionalProperties", "ADDITIONAL_PROPERTIES");
  yield* compareRest(comparison, report, old, updated, "unevaluatedProperties", "UNEVALUATED_PROPERTIES");
  compareBound(report, old.schema, updated.schema, "maxProperties", "MAX_PROPERTIES");
  compareBound(report, old.schema, updated.schema, "minProperties", "MIN_PROPERTIES");
}

function compareRequired(comparison: Comparison, report: Report, old: Shape, updated: Shape): void {
  const oldRequired = requiredOf(old.schema);
  const required = requiredOf(updated.schema);
  const properties = membersOf(updated.schema, "properties");
  for (const name of membersOf(old.schema, "properties").keys()) {
    const property = properties.get(name);
    if (property === undefined || oldRequired.has(name) === required.has(name)) continue;
    if (oldRequired.has(name)) report.add("REQUIRED_ATTRIBUTE_REMOVED", "required", name);
    else if (hasDefault(comparison, property, updated))
      report.add("REQUIRED_ATTRIBUTE_WITH_DEFAULT_ADDED", "required", name);
    else report.add("REQUIRED_ATTRIBUTE_ADDED", "required", name);
  }
}

const hasDefault = (comparison: Comparison, property: Json, updated: Shape): boolean =>
  (isJsonObject(property) && property.has("default")) ||
  comparison.new.of(property, updated.resource).schema.has("default");

function* compareProperties(comparison: Comparison, report: Report, old: Shape, updated: Shape): Steps<void> {
  const oldProperties = membersOf(old.schema, "properties");
  const properties = membersOf(updated.schema, "properties");
  for (const [name, oldProperty] of oldProperties) {
    const property = properties.get(name);
    if (property === undefined) yield* propertyRemoved(comparison, report, name, oldProperty, old, updated);
    else
      report.merge(
        (yield* comparison.compareSchemas(oldProperty, old.resource, property, updated.resource))!,
        ...["properties", name],
      );
  }
  for (const [name, property] of properties)
    if (!oldProperties.has(name)) yield* propertyAdded(comparison, report, name, property, old, updated);
}

function* propertyRemoved(
  comparison: Comparison,
  report: Report,
  name: string,
  oldProperty: Json,
  old: Shape,
  updated: Shape,
): Steps<void> {
  const at = ["properties", name] as const;
  const rest = schemaOfRest(comparison, updated.schema, name);
  if (rest === true) return report.add("PROPERTY_REMOVED_FROM_OPEN_CONTENT_MODEL", ...at);
  if (rest === false)
    return report.add(
      comparison.old.of(oldProperty, old.resource).kind === "nothing"
        ? "PROPERTY_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL"
        : "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
      ...at,
    );
  const found = (yield* comparison.compareSchemas(oldProperty, old.resource, rest, updated.resource))!;
  report.merge(found, ...at);
  report.add(
    found.isCompatible
      ? "PROPERTY_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"
      : "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    ...at,
  );
}

function* propertyAdded(
  comparison: Comparison,
  report: Report,
  name: string,
  property: Json,
  old: Shape,
  updated: Shape,
): Steps<void> {
  const at = ["properties", name] as const;
  const rest = schemaOfRest(comparison, old.schema, name);
  const isRequired = requiredOf(updated.schema).has(name);
  const kind = !isRequired ? "OPTIONAL" : hasDefault(comparison, property, updated) ? "WITH_DEFAULT" : "REQUIRED";
  if (rest === true) {
    if (comparison.new.of(property, updated.resource).kind === "anything" && !isRequired)
      report.add("PROPERTY_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL", ...at);
    else if (kind === "OPTIONAL") report.add("OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", ...at);
    else if (kind === "REQUIRED") report.add("REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", ...at);
    else report.add("REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL", ...at);
    return;
  }
  if (rest !== false) {
    const found = (yield* comparison.compareSchemas(rest, old.resource, property, updated.resource))!;
    report.merge(found, ...at);
    report.add(
      found.isCompatible
        ? "PROPERTY_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"
        : "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
      ...at,
    );
  }
  if (kind === "OPTIONAL") report.add("OPTIONAL_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL", ...at);
  else if (kind === "REQUIRED") report.add("REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL", ...at);
  else report.add("REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_UNOPEN_CONTENT_MODEL", ...at);
}

/** The schema for a property that `properties` does not name. True allows any value, false forbids the property. */
function schemaOfRest(comparison: Comparison, schema: JsonObject, name: string): Json {
  for (const [pattern, patterned] of membersOf(schema, "patternProperties"))
    if (comparison.patterns.get(pattern).test(name)) return patterned;
  return schema.get("additionalProperties") ?? schema.get("unevaluatedProperties") ?? true;
}

function* compareDependencies(comparison: Comparison, report: Report, old: Shape, updated: Shape): Steps<void> {
  if (!hasDependencies(old.schema) && !hasDependencies(updated.schema)) return;
  const oldDependencies = dependenciesOf(old.schema);
  const dependencies = dependenciesOf(updated.schema);
  for (const name of new Set([...oldDependencies.keys(), ...dependencies.keys()])) {
    const before = oldDependencies.get(name);
    const after = dependencies.get(name);
    const oldSchema = isJsonArray(before) ? undefined : before;
    const schema = isJsonArray(after) ? undefined : after;
    const at = ["dependencies", name] as const;
    compareNames(report, isJsonArray(before) ? before : undefined, isJsonArray(after) ? after : undefined, at);
    if (oldSchema === undefined && schema !== undefined) report.add("DEPENDENCY_SCHEMA_ADDED", ...at);
    else if (oldSchema !== undefined && schema === undefined) report.add("DEPENDENCY_SCHEMA_REMOVED", ...at);
    else if (oldSchema !== undefined)
      report.merge((yield* comparison.compareSchemas(oldSchema, old.resource, schema, updated.resource))!, ...at);
  }
}

const hasDependencies = (schema: JsonObject): boolean =>
  schema.has("dependencies") || schema.has("dependentRequired") || schema.has("dependentSchemas");

const dependenciesOf = (schema: JsonObject): JsonObject =>
  new Map([
    ...membersOf(schema, "dependencies"),
    ...membersOf(schema, "dependentRequired"),
    ...membersOf(schema, "dependentSchemas"),
  ]);

function compareNames(
  report: Report,
  old: readonly Json[] | undefined,
  updated: readonly Json[] | undefined,
  at: readonly string[],
): void {
  if (old === undefined && updated === undefined) return;
  if (old === undefined) return report.add("DEPENDENCY_ARRAY_ADDED", ...at);
  if (updated === undefined) return report.add("DEPENDENCY_ARRAY_REMOVED", ...at);
  const keepsAll = old.every((name) => updated.includes(name));
  const addsNone = updated.every((name) => old.includes(name));
  if (keepsAll && addsNone) return;
  report.add(
    keepsAll ? "DEPENDENCY_ARRAY_EXTENDED" : addsNone ? "DEPENDENCY_ARRAY_NARROWED" : "DEPENDENCY_ARRAY_CHANGED",
    ...at,
  );
}

type RestName = "ADDITIONAL_PROPERTIES" | "UNEVALUATED_PROPERTIES" | "ADDITIONAL_ITEMS" | "UNEVALUATED_ITEMS";

/** Compares what the two schemas allow for properties that they do not name, or for items after the tuple. */
export function* compareRest(
  comparison: Comparison,
  report: Report,
  old: Shape,
  updated: Shape,
  keyword: string,
  name: RestName,
): Steps<void> {
  const before = old.schema.get(keyword) ?? true;
  const after = updated.schema.get(keyword) ?? true;
  if (typeof before !== "boolean" && typeof after !== "boolean") {
    report.merge((yield* comparison.compareSchemas(before, old.resource, after, updated.resource))!, keyword);
  } else if ((before === false) !== (after === false))
    report.add(`${name}_${before === false ? "ADDED" : "REMOVED"}`, keyword);
  else if (before === true && after !== true) report.add(`${name}_NARROWED`, keyword);
  else if (before !== true && after === true) report.add(`${name}_EXTENDED`, keyword);
}
