// Connect's schemas as JSON Schemas and back, in the form of Confluent's JsonSchemaConverter.
import { isLogical } from "../data/check-value.ts";
import { DataError } from "../data/data-error.ts";
import { defaultJsonOptions } from "../data/json/options.ts";
import { parseExactly } from "../data/json/parse-json.ts";
import { jsonReader } from "../data/json/read-plan.ts";
import { jsonWriter } from "../data/json/write-plan.ts";
import { type Field, logicalNames, type Schema, type SchemaType } from "../data/schema.ts";

type JsonSchema = Readonly<Record<string, unknown>>;
const depthMax = 200;

const jsonTypes: Readonly<Record<SchemaType, string>> = {
  int8: "integer",
  int16: "integer",
  int32: "integer",
  int64: "integer",
  float32: "number",
  float64: "number",
  boolean: "boolean",
  string: "string",
  bytes: "string",
  array: "array",
  map: "object",
  struct: "object",
};
/** JSON Schema has one type for several of Connect's: int8 and int64 are both `integer`. For these types, the schema names Connect's type in `connect.type`. */
const isHinted = /^(int|float|bytes|map)/;

export interface JsonSchemaOptions {
  readonly decimalFormat: "BASE64" | "NUMERIC";
  /** `object.additional.properties=false`: whether a struct's schema forbids other properties. */
  readonly isClosed?: boolean;
  /** Whether maps are as in earlier releases: lists of pairs, and objects for all strings as keys. */
  readonly isOlder?: boolean;
}

export function jsonSchemaOf(schema: Schema, options: JsonSchemaOptions, index?: number, depth = 0): JsonSchema {
  if (depth > depthMax) throw new DataError(`the schema is nested in more than ${depthMax} levels`);
  const { doc, name, parameters, type, version } = schema;
  const inner = (each: Schema, place?: number): JsonSchema => jsonSchemaOf(each, options, place, depth + 1);
  const isNumeric = isLogical(schema) && name === logicalNames.decimal && options.decimalFormat === "NUMERIC";
  const own: Record<string, unknown> = { type: isNumeric ? "number" : jsonTypes[type] };
  if (name !== undefined) own.title = name;
  if (doc !== undefined) own.description = doc;
  if (version !== undefined) own["connect.version"] = version;
  if (parameters !== undefined) own["connect.parameters"] = parameters;
  if (isHinted.test(type)) own["connect.type"] = type;
  if (schema.defaultValue !== undefined && schema.defaultValue !== null)
    own.default = JSON.parse(jsonWriter(schema, defaultJsonOptions)(schema.defaultValue));
  if (type === "array") own.items = inner(schema.valueSchema!);
  if (type === "struct")
    own.properties = Object.fromEntries(schema.fields!.map((field, place) => [field.name, inner(field.schema, place)]));
  if (type === "struct" && options.isClosed === true) own.additionalProperties = false;
  if (type === "map") Object.assign(own, mapParts(schema, inner, options));
  const place = index === undefined ? {} : { "connect.index": index };
  return schema.isOptional ? { oneOf: [{ type: "null" }, own], ...place } : { ...own, ...place };
}

/** A map with strings as keys becomes a JSON object. Any other becomes a list of entries. */
function mapParts(
  { keySchema, valueSchema }: Schema,
  inner: (schema: Schema, place?: number) => JsonSchema,
  { isOlder = false }: JsonSchemaOptions,
): JsonSchema {
  if (keySchema!.type === "string" && (isOlder || !keySchema!.isOptional))
    return { additionalProperties: inner(valueSchema!) };
  const entry = isOlder
    ? { type: "array", items: [inner(keySchema!), inner(valueSchema!)] }
    : { type: "object", properties: { key: inner(keySchema!, 0), value: inner(valueSchema!, 1) } };
  return { type: "array", items: entry };
}

export interface JsonReadingOptions {
  /** `use.optional.for.nonrequired`: whether properties that a converter has described may be missing too. */
  readonly hasOptionalNonRequired?: boolean;
  /** Whether fields that may be missing, but not null, get the parameter `missingParameter`. */
  readonly marksMissable?: boolean;
}

export const missingParameter = "json.missing.for.null";

/**
 * Converts a JSON Schema to a Connect schema. The JSON Schema need not come from a Connect converter. Throws a DataError if it contains something for which
 * Connect has no type.
 */
export function connectSchemaOf(json: unknown, options: JsonReadingOptions = {}, depth = 0): Schema {
  if (depth > depthMax) throw new DataError(`the schema is nested in more than ${depthMax} levels`);
  if (typeof json !== "object" || json === null)
    throw new DataError("a schema without a type cannot become Connect data");
  const given = json as JsonSchema;
  const choices = (given.oneOf ?? given.anyOf) as readonly JsonSchema[] | undefined;
  if (choices !== undefined) {
    const others = choices.filter(({ type }) => type !== "null");
    if (others.length !== 1) throw new DataError("a choice of several types cannot become Connect data");
    return { ...connectSchemaOf(others[0], options, depth + 1), isOptional: others.length < choices.length };
  }
  const type = typeOf(given);
  const schema: Schema = {
    type,
    isOptional: Array.isArray(given.type) && given.type.includes("null"),
    ...(typeof given.title === "string" ? { name: given.title } : {}),
    ...(typeof given.description === "string" ? { doc: given.description } : {}),
    ...(typeof given["connect.version"] === "number" ? { version: given["connect.version"] } : {}),
    ...(given["connect.parameters"] === undefined
      ? {}
      : { parameters: given["connect.parameters"] as Readonly<Record<string, string>> }),
    ...innerSchemas(type, given, options, depth),
  };
  if (given.default === undefined || given.default === null) return schema;
  const fallback = parseExactly(JSON.stringify(given.default));
  return { ...schema, defaultValue: jsonReader(schema, defaultJsonOptions)(fallback) };
}

const plainTypes: Readonly<Record<string, SchemaType>> = {
  integer: "int64",
  number: "float64",
  boolean: "boolean",
  string: "string",
  array: "array",
  object: "struct",
};

function typeOf(given: JsonSchema): SchemaType {
  const hint = given["connect.type"];
  if (typeof hint === "string" && Object.hasOwn(jsonTypes, hint)) return hint as SchemaType;
  const named = [given.type].flat().filter((type) => type !== "null");
  const type = named.length === 1 ? String(named[0]) : given.properties === undefined ? "" : "object";
  if (!Object.hasOwn(plainTypes, type))
    throw new DataError(`the JSON type ${JSON.stringify(given.type)} cannot become Connect data`);
  if (type === "object" && given.properties === undefined && typeof given.additionalProperties === "object")
    return "map";
  return plainTypes[type]!;
}

function innerSchemas(
  type: SchemaType,
  given: JsonSchema,
  options: JsonReadingOptions,
  depth: number,
): Partial<Schema> {
  const inner = (json: unknown): Schema => connectSchemaOf(json, options, depth + 1);
  if (type === "array") return { valueSchema: inner(given.items) };
  if (type === "map") {
    const entry = given.items as { readonly items?: readonly unknown[]; readonly properties?: JsonSchema } | undefined;
    const pair = entry?.properties === undefined ? entry?.items : [entry.properties.key, entry.properties.value];
    if (pair !== undefined) return { keySchema: inner(pair[0]), valueSchema: inner(pair[1]) };
    return { keySchema: { type: "string", isOptional: false }, valueSchema: inner(given.additionalProperties) };
  }
  if (type !== "struct") return {};
  const required = new Set((given.required as readonly string[] | undefined) ?? []);
  const properties = Object.entries((given.properties ?? {}) as Readonly<Record<string, JsonSchema>>);
  const placeOf = (json: JsonSchema): number => Number(json["connect.index"] ?? properties.length);
  const fields = properties
    .toSorted(([, left], [, right]) => placeOf(left) - placeOf(right))
    .map(([name, json]): Field => {
      const schema = inner(json);
      // In a schema that no Connect converter has written, `required` says which properties may be missing. Those that may be missing become optional.
      const isMissable =
        (options.hasOptionalNonRequired === true || json["connect.index"] === undefined) && !required.has(name);
      if (!isMissable || schema.isOptional) return { name, schema };
      const mark =
        options.marksMissable === true ? { parameters: { ...schema.parameters, [missingParameter]: "" } } : {};
      return { name, schema: { ...schema, isOptional: true, ...mark } };
    });
  return { fields };
}
