// Schemas in the JSON form of Connect's JsonConverter: {"type":"int32","optional":false}.
import { Decimal } from "@blumfeld/core/java";
import { utf8JsonString } from "@blumfeld/core/json";
import { DataError } from "../data-error.ts";
import type { Field, Schema, SchemaType } from "../schema.ts";
import { defaultJsonOptions, type JsonOptions, schemaDepthMax } from "./options.ts";
import { type Json, parseExactly } from "./parse-json.ts";
import { jsonReader } from "./read-plan.ts";
import { jsonWriter } from "./write-plan.ts";

const jsonNames: Partial<Record<SchemaType, string>> = { float32: "float", float64: "double" };
const types = new Map<string, SchemaType>(
  (
    [
      "int8",
      "int16",
      "int32",
      "int64",
      "float32",
      "float64",
      "boolean",
      "string",
      "bytes",
      "array",
      "map",
      "struct",
    ] as const
  ).map((type) => [jsonNames[type] ?? type, type]),
);

/** The schema as JSON, with its properties in the order in which Java writes them. Null is `null`. */
export function schemaToJson(schema: Schema | null, options: JsonOptions = defaultJsonOptions): string {
  return schema === null ? "null" : written(schema, options, null, 0);
}

function written(schema: Schema, options: JsonOptions, field: string | null, depth: number): string {
  if (depth > schemaDepthMax) throw new DataError(`the schema is nested in more than ${schemaDepthMax} levels`);
  const inner = (each: Schema | undefined): string =>
    each === undefined ? "null" : written(each, options, null, depth + 1);
  const parts = [`"type":"${jsonNames[schema.type] ?? schema.type}"`];
  if (schema.type === "array") parts.push(`"items":${inner(schema.valueSchema)}`);
  if (schema.type === "map") parts.push(`"keys":${inner(schema.keySchema)}`, `"values":${inner(schema.valueSchema)}`);
  if (schema.type === "struct")
    parts.push(
      `"fields":[${schema.fields!.map((each) => written(each.schema, options, each.name, depth + 1)).join(",")}]`,
    );
  parts.push(`"optional":${schema.isOptional}`);
  if (schema.name !== undefined) parts.push(`"name":${utf8JsonString(schema.name)}`);
  if (schema.version !== undefined) parts.push(`"version":${schema.version}`);
  if (schema.doc !== undefined) parts.push(`"doc":${utf8JsonString(schema.doc)}`);
  if (schema.parameters !== undefined && Object.keys(schema.parameters).length > 0) {
    const entries = Object.entries(schema.parameters).map(
      ([name, text]) => `${utf8JsonString(name)}:${utf8JsonString(text)}`,
    );
    parts.push(`"parameters":{${entries.join(",")}}`);
  }
  if (schema.defaultValue !== undefined && schema.defaultValue !== null)
    parts.push(`"default":${jsonWriter(schema, options)(schema.defaultValue)}`);
  if (field !== null) parts.push(`"field":${utf8JsonString(field)}`);
  return `{${parts.join(",")}}`;
}

/** Reads a schema from its JSON text. Throws a DataError that says what is wrong. */
export function schemaFromText(text: string): Schema | null {
  return schemaFromJson(parseExactly(text));
}

/** Reads a schema from parsed JSON. Null if the JSON is null. */
export function schemaFromJson(json: Json | undefined, depth = 0): Schema | null {
  if (json === null || json === undefined) return null;
  if (typeof json !== "object" || Array.isArray(json) || json instanceof Decimal)
    throw new DataError('a schema must be a JSON object such as {"type":"int32"}');
  if (depth > schemaDepthMax) throw new DataError(`the schema is nested in more than ${schemaDepthMax} levels`);
  const given = json as { readonly [name: string]: Json };
  const own = (name: string): Json | undefined => (Object.hasOwn(given, name) ? given[name] : undefined);
  const typeName = own("type");
  if (typeof typeName !== "string") throw new DataError('a schema has no "type"');
  const type = types.get(typeName);
  if (type === undefined)
    throw new DataError(
      `there is no schema type ${JSON.stringify(typeName.slice(0, 80))}; there are ${[...types.keys()].join(", ")}`,
    );
  const version = own("version");
  const schema: Schema = {
    type,
    isOptional: own("optional") === true,
    ...readStringField("name", own("name")),
    ...(typeof version === "bigint" || Number.isInteger(version) ? { version: Number(version) } : {}),
    ...readStringField("doc", own("doc")),
    ...parametersOf(own("parameters")),
    ...innerSchemas(type, own, depth),
  };
  const fallback = own("default");
  return fallback === undefined || fallback === null
    ? schema
    : { ...schema, defaultValue: jsonReader(schema, defaultJsonOptions)(fallback) };
}

function readStringField<Name extends "name" | "doc">(
  name: Name,
  json: Json | undefined,
): { readonly [N in Name]?: string } {
  return typeof json === "string" ? ({ [name]: json } as { readonly [N in Name]: string }) : {};
}

function parametersOf(json: Json | undefined): Pick<Schema, "parameters"> {
  if (json === undefined || json === null) return {};
  const entries = typeof json === "object" && !Array.isArray(json) ? Object.entries(json) : [];
  if (entries.length === 0 || entries.some(([, value]) => typeof value !== "string"))
    throw new DataError('"parameters" of a schema must be a JSON object whose values are strings');
  return { parameters: json as unknown as Readonly<Record<string, string>> };
}

function innerSchemas(type: SchemaType, own: (name: string) => Json | undefined, depth: number): Partial<Schema> {
  const inner = (name: string): Schema => {
    const schema = schemaFromJson(own(name), depth + 1);
    if (schema === null)
      throw new DataError(`the schema of ${type === "array" ? "an array" : "a map"} has no "${name}"`);
    return schema;
  };
  if (type === "array") return { valueSchema: inner("items") };
  if (type === "map") return { keySchema: inner("keys"), valueSchema: inner("values") };
  if (type !== "struct") return {};
  const fields = own("fields");
  if (!Array.isArray(fields)) throw new DataError('the schema of a struct has no list "fields"');
  return { fields: (fields as readonly Json[]).map((field) => fieldFromJson(field, depth)) };
}

function fieldFromJson(json: Json, depth: number): Field {
  const name = (json as { readonly field?: Json } | null)?.field;
  if (typeof name !== "string") throw new DataError('a field of a struct has no "field", which is its name');
  return { name, schema: schemaFromJson(json, depth + 1)! };
}
