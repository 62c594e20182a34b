// The keywords of JSON Schema: which values each may have, and where it contains further schemas.
import { isJsonArray, isJsonObject, type Json, JsonNumber, type JsonObject } from "@blumfeld/core/json";
import { SchemaError } from "../schema.ts";
import { decimalOf, isWhole } from "./decimal.ts";

export type Draft = 4 | 6 | 7 | 2019 | 2020;

/** The draft that applies to a schema without `$schema`. Other registries use the same one. */
export const defaultDraft: Draft = 7;

const metaSchema = /^https?:\/\/json-schema\.org\/(?:draft-0([467])\/schema|draft\/(2019-09|2020-12)\/schema)#?$/;

export function draftOf(schema: JsonObject): Draft | undefined {
  const uri = schema.get("$schema");
  const found = typeof uri === "string" ? metaSchema.exec(uri) : null;
  return found === null ? undefined : (Number((found[1] ?? found[2]!).slice(0, 4)) as Draft);
}

type Content =
  | "schema"
  | "schemas"
  | "schema or schemas"
  | "schemas by name"
  | "schemas or names by name"
  | "names by name"
  | "text"
  | "texts"
  | "count"
  | "number"
  | "positive number"
  | "number or boolean"
  | "boolean"
  | "list"
  | "type";

const contents: ReadonlyMap<string, Content> = new Map<string, Content>([
  ["additionalItems", "schema"],
  ["additionalProperties", "schema"],
  ["not", "schema"],
  ["contains", "schema"],
  ["propertyNames", "schema"],
  ["if", "schema"],
  ["then", "schema"],
  ["else", "schema"],
  ["unevaluatedItems", "schema"],
  ["unevaluatedProperties", "schema"],
  ["contentSchema", "schema"],
  ["items", "schema or schemas"],
  ["allOf", "schemas"],
  ["anyOf", "schemas"],
  ["oneOf", "schemas"],
  ["prefixItems", "schemas"],
  ["properties", "schemas by name"],
  ["patternProperties", "schemas by name"],
  ["definitions", "schemas by name"],
  ["$defs", "schemas by name"],
  ["dependentSchemas", "schemas by name"],
  ["dependencies", "schemas or names by name"],
  ["dependentRequired", "names by name"],
  ["type", "type"],
  ["enum", "list"],
  ["required", "texts"],
  ["$ref", "text"],
  ["$id", "text"],
  ["$anchor", "text"],
  ["$dynamicRef", "text"],
  ["$dynamicAnchor", "text"],
  ["pattern", "text"],
  ["title", "text"],
  ["description", "text"],
  ["format", "text"],
  ["maxLength", "count"],
  ["minLength", "count"],
  ["maxItems", "count"],
  ["minItems", "count"],
  ["maxProperties", "count"],
  ["minProperties", "count"],
  ["maxContains", "count"],
  ["minContains", "count"],
  ["maximum", "number"],
  ["minimum", "number"],
  ["exclusiveMaximum", "number or boolean"],
  ["exclusiveMinimum", "number or boolean"],
  ["multipleOf", "positive number"],
  ["uniqueItems", "boolean"],
]);

export const typeNames = ["null", "boolean", "integer", "number", "string", "array", "object"];

/** Calls `visit` with each schema directly inside this one, and with the JSON pointer that leads from this schema to it. */
export function eachSubschema(schema: JsonObject, visit: (subschema: Json, pointer: string) => void): void {
  for (const [keyword, value] of schema) {
    const content = contents.get(keyword);
    if (content === undefined || !content.startsWith("schema")) continue;
    if (isJsonArray(value)) {
      if (content !== "schema") for (const [index, item] of value.entries()) visit(item, `${keyword}/${index}`);
    } else if (content === "schema" || content === "schema or schemas") visit(value, keyword);
    else if (isJsonObject(value))
      for (const [name, member] of value) if (!isJsonArray(member)) visit(member, `${keyword}/${escapePointer(name)}`);
  }
}

const escapePointer = (name: string): string => name.replaceAll("~", "~0").replaceAll("/", "~1");

/** Throws a `SchemaError` if a keyword of this schema has an invalid value. */
export function checkKeywords(schema: JsonObject, draft: Draft, path: string): void {
  for (const [keyword, value] of schema) {
    const content = contents.get(keyword);
    const wanted = content === undefined ? null : complaint(content, value, draft);
    if (wanted !== null)
      throw new SchemaError(`${keyword} is ${describe(value)}, but must be ${wanted}`, `${path}/${keyword}`);
  }
}

const isSchema = (json: Json): boolean => typeof json === "boolean" || isJsonObject(json);
const isNameList = (json: Json): boolean => isJsonArray(json) && json.every((name) => typeof name === "string");
const isMapOf = (json: Json, isMember: (member: Json) => boolean): boolean =>
  isJsonObject(json) && [...json.values()].every(isMember);
const isTypeName = (json: Json): boolean => typeof json === "string" && typeNames.includes(json);

/** Returns a text that says what the keyword's value must be. Null if the value is valid. */
function complaint(content: Content, value: Json, draft: Draft): string | null {
  switch (content) {
    case "schema":
      return isSchema(value) ? null : "a schema: an object or a boolean";
    case "schemas":
      return isJsonArray(value) && value.length > 0 && value.every(isSchema) ? null : "a list of one or more schemas";
    case "schema or schemas":
      return isSchema(value) || (isJsonArray(value) && value.every(isSchema)) ? null : "a schema or a list of schemas";
    case "schemas by name":
      return isMapOf(value, isSchema) ? null : "an object of schemas";
    case "schemas or names by name":
      return isMapOf(value, (member) => isSchema(member) || isNameList(member))
        ? null
        : "an object of schemas or of lists of properties";
    case "names by name":
      return isMapOf(value, isNameList) ? null : "an object of lists of properties";
    case "text":
      return typeof value === "string" ? null : "a string";
    case "texts":
      return isNameList(value) ? null : "a list of properties";
    case "count":
      return value instanceof JsonNumber && isCount(value) ? null : "an integer of at least 0";
    case "number":
      return value instanceof JsonNumber ? null : "a number";
    case "positive number":
      return value instanceof JsonNumber && decimalOf(value.text).digits > 0n ? null : "a number above 0";
    case "number or boolean":
      if (draft === 4) return typeof value === "boolean" ? null : "true or false in draft 4";
      return value instanceof JsonNumber ? null : "a number; true and false belong to draft 4";
    case "boolean":
      return typeof value === "boolean" ? null : "true or false";
    case "list":
      return isJsonArray(value) ? null : "a list of values";
    case "type":
      return isTypeName(value) || (isJsonArray(value) && value.length > 0 && value.every(isTypeName))
        ? null
        : `one or several of ${typeNames.join(", ")}`;
  }
}

function isCount({ text }: JsonNumber): boolean {
  const number = decimalOf(text);
  return number.digits >= 0n && isWhole(number);
}

const excerptLengthMax = 60;

function describe(value: Json): string {
  if (isJsonObject(value)) return "an object";
  if (isJsonArray(value)) return value.length === 0 ? "an empty list" : "a list";
  const text = value instanceof JsonNumber ? value.text : JSON.stringify(value);
  return text.length > excerptLengthMax ? `${text.slice(0, excerptLengthMax)}…` : text;
}
