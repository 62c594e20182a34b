// Writes TypeScript types for the values of a schema, so that a wrong field fails at compile time. An object gets an index signature only if its schema says
// something about further properties: if every open object had one, any misspelt name would be accepted. Integers are numbers, and also bigints where the
// schema shows that they have 64 bits. What types cannot express (`pattern`, `not`, `if`) is checked by the codec.

import { isJsonArray, isJsonObject, type Json, JsonNumber, type JsonObject } from "@blumfeld/core/json";
import { docComment } from "../base/doc-comment.ts";
import { SchemaError } from "../schema.ts";
import type { JsonSchema } from "./json-schema.ts";
import { jsonSchemaLimits as limits } from "./limits.ts";
import type { Place, Resource } from "./resources.ts";
import { plainValue } from "./values.ts";

/**
 * The text of a module. Its first type is that of the whole schema, and is named after the schema's title, or `Value`. Throws a `SchemaError` if the module
 * would have too many types, or if a reference leads nowhere.
 */
export function typesOf(schema: JsonSchema): string {
  return new TypeWriter(schema).module();
}

const reserved = new Set(
  [
    "any bigint boolean break case catch class const continue debugger default delete do else enum export extends false finally for function if import in",
    "instanceof new never null number object return string super switch symbol this throw true try typeof undefined unknown var void while with",
    "implements interface let package private protected public static yield await",
  ]
    .join(" ")
    .split(" "),
);

/** Makes a type's name from a title. For example, "order line-item" becomes OrderLineItem. */
function identifierOf(name: string): string {
  const words = name.split(/[^\p{ID_Continue}$]+/u).filter((word) => word !== "");
  const identifier = words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join("");
  return /^[\p{ID_Start}$_]/u.test(identifier) && !reserved.has(identifier) ? identifier : `Type${identifier}`;
}

class TypeWriter {
  readonly #root: Place;
  readonly #schema: JsonSchema;
  readonly #names = new Map<JsonObject, string>();
  readonly #taken = new Set<string>();
  readonly #waiting: { readonly name: string; readonly schema: JsonObject; readonly resource: Resource }[] = [];

  constructor(schema: JsonSchema) {
    this.#schema = schema;
    this.#root = { schema: schema.json, resource: schema.resources.root };
  }

  module(): string {
    const { resource, schema } = this.#root;
    if (!isJsonObject(schema)) return `export type Value = ${schema === false ? "never" : "unknown"};\n`;
    this.#nameOf(schema, resource, "Value");
    const declarations: string[] = [];
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      const type = this.#type(next.schema, next.resource, "");
      const isInterface = type.startsWith("{\n") && type.indexOf("\n}") === type.length - 2;
      const start = isInterface ? `interface ${next.name} ` : `type ${next.name} = `;
      declarations.push(`${comment(next.schema, "")}export ${start}${type}${isInterface ? "" : ";"}\n`);
    }
    return declarations.join("\n");
  }

  /** Returns the name of the type for a schema that a `$ref` leads to. Such a schema has a type of its own, so that it can refer to itself. */
  #nameOf(schema: JsonObject, resource: Resource, fallback: string): string {
    const known = this.#names.get(schema);
    if (known !== undefined) return known;
    if (this.#names.size >= limits.typeCountMax)
      throw new SchemaError(`the schema has more than ${limits.typeCountMax} types`);
    const title = schema.get("title");
    const wanted = identifierOf(typeof title === "string" && /[\p{ID_Start}]/u.test(title) ? title : fallback);
    let name = wanted;
    for (let count = 2; this.#taken.has(name); count++) name = `${wanted}${count}`;
    this.#taken.add(name);
    this.#names.set(schema, name);
    this.#waiting.push({ name, schema, resource });
    return name;
  }

  #typeOf(schema: Json, outer: Resource, indent: string): string {
    if (!isJsonObject(schema)) return schema === false ? "never" : "unknown";
    return this.#type(schema, this.#schema.resources.placeOf(schema, outer).resource, indent);
  }

  #type(schema: JsonObject, resource: Resource, indent: string): string {
    const reference = schema.get("$ref") ?? schema.get("$dynamicRef");
    const parts: string[] = [];
    if (typeof reference === "string") parts.push(this.#referred(reference, resource));
    if (parts.length === 0 || resource.draft > 7) parts.push(...this.#ownParts(schema, resource, indent));
    const telling = [...new Set(parts)].filter((part) => part !== "unknown");
    if (telling.length < 2) return telling[0] ?? "unknown";
    return telling.map((part) => (isUnion(part) ? `(${part})` : part)).join(" & ");
  }

  #referred(reference: string, from: Resource): string {
    const { resource, schema } = this.#schema.resources.resolve(reference, from);
    if (!isJsonObject(schema)) return schema === false ? "never" : "unknown";
    const [address = "", fragment = ""] = reference.split("#", 2);
    const name = (fragment || address).split("/").findLast((part) => part !== "") ?? "Value";
    return this.#nameOf(schema, resource, decodeURIComponent(name).replace(/\.json$/, ""));
  }

  #ownParts(schema: JsonObject, resource: Resource, indent: string): string[] {
    const parts: string[] = [];
    const constant = schema.get("const");
    const values = schema.get("enum");
    if (constant !== undefined) parts.push(literal(constant));
    else if (isJsonArray(values)) parts.push(union(values.map(literal)));
    else parts.push(this.#named(schema, resource, indent));
    for (const keyword of ["oneOf", "anyOf"]) {
      const branches = schema.get(keyword);
      if (isJsonArray(branches)) parts.push(union(branches.map((branch) => this.#typeOf(branch, resource, indent))));
    }
    const all = schema.get("allOf");
    if (isJsonArray(all)) parts.push(...all.map((part) => this.#typeOf(part, resource, indent)));
    return parts;
  }

  /** The type that the keyword `type` names. Without this keyword, the type is derived from the keywords for objects and arrays. */
  #named(schema: JsonObject, resource: Resource, indent: string): string {
    const type = schema.get("type");
    if (isJsonArray(type)) return union(type.map((name) => this.#one(name, schema, resource, indent)));
    if (type !== undefined) return this.#one(type, schema, resource, indent);
    if (schema.has("properties") || schema.has("required")) return this.#object(schema, resource, indent);
    return schema.has("items") || schema.has("prefixItems") ? this.#array(schema, resource, indent) : "unknown";
  }

  #one(name: Json, schema: JsonObject, resource: Resource, indent: string): string {
    if (name === "object") return this.#object(schema, resource, indent);
    if (name === "array") return this.#array(schema, resource, indent);
    if (name === "integer") return isLong(schema) ? "number | bigint" : "number";
    return typeof name === "string" ? name : "unknown";
  }

  #object(schema: JsonObject, resource: Resource, indent: string): string {
    const given = schema.get("properties");
    const properties: JsonObject = isJsonObject(given) ? given : new Map();
    const listed = schema.get("required");
    const required = new Set(isJsonArray(listed) ? listed.filter((name) => typeof name === "string") : []);
    const inner = `${indent}  `;
    const lines = [...new Set([...properties.keys(), ...required])].map((name) => {
      const property = properties.get(name) ?? true;
      const key = /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u.test(name) ? name : JSON.stringify(name);
      const about = isJsonObject(property) ? comment(property, inner) : "";
      return `${about}${inner}${key}${required.has(name) ? "" : "?"}: ${this.#typeOf(property, resource, inner)};\n`;
    });
    const further = this.#further(schema, resource, inner);
    // In TypeScript, the type of the index signature must also fit every named property. So it is `unknown` if there are named properties.
    if (further !== null) lines.push(`${inner}[key: string]: ${lines.length === 0 ? further : "unknown"};\n`);
    if (lines.length > 0) return `{\n${lines.join("")}${indent}}`;
    return schema.get("additionalProperties") === false ? "{ [key: string]: never }" : "{ [key: string]: unknown }";
  }

  /** The type of the properties that the schema does not name. Null if the schema forbids them or says nothing about them. */
  #further(schema: JsonObject, resource: Resource, indent: string): string | null {
    const patterns = schema.get("patternProperties");
    const types = isJsonObject(patterns)
      ? [...patterns.values()].map((each) => this.#typeOf(each, resource, indent))
      : [];
    const additional = schema.get("additionalProperties");
    if (additional !== undefined && additional !== false) types.push(this.#typeOf(additional, resource, indent));
    return types.length === 0 ? null : union(types);
  }

  #array(schema: JsonObject, resource: Resource, indent: string): string {
    const items = schema.get("items");
    const tuple = isJsonArray(items) ? items : schema.get("prefixItems");
    if (!isJsonArray(tuple)) return arrayOf(this.#typeOf(items ?? true, resource, indent));
    const minimum = schema.get("minItems");
    const requiredCount = minimum instanceof JsonNumber ? Number(minimum.text) : 0;
    const types = tuple.map((item, index) => {
      const type = this.#typeOf(item, resource, indent);
      return index < requiredCount ? type : isUnion(type) ? `(${type})?` : `${type}?`;
    });
    const rest = (isJsonArray(items) ? schema.get("additionalItems") : items) ?? true;
    if (rest !== false) types.push(`...${arrayOf(this.#typeOf(rest, resource, indent))}`);
    return `[${types.join(", ")}]`;
  }
}

const isUnion = (type: string): boolean => / [|&] /.test(type);
const arrayOf = (type: string): string => (isUnion(type) ? `(${type})[]` : `${type}[]`);

function union(types: readonly string[]): string {
  const different = [...new Set(types)];
  if (different.includes("unknown")) return "unknown";
  return different.length === 0
    ? "never"
    : different.map((type) => (/ & /.test(type) ? `(${type})` : type)).join(" | ");
}

/** Whether the schema shows that an integer may be beyond 2^53. */
function isLong(schema: JsonObject): boolean {
  const bounds = [schema.get("maximum"), schema.get("minimum")];
  return (
    ["int64", "uint64"].includes(String(schema.get("format"))) ||
    bounds.some((bound) => bound instanceof JsonNumber && !Number.isSafeInteger(Math.trunc(Number(bound.text))))
  );
}

function literal(json: Json): string {
  if (json instanceof JsonNumber) {
    const number = plainValue(json);
    return typeof number === "bigint" ? `${number}n` : String(number);
  }
  if (isJsonArray(json)) return `[${json.map(literal).join(", ")}]`;
  if (isJsonObject(json))
    return `{ ${[...json].map(([key, member]) => `${JSON.stringify(key)}: ${literal(member)}`).join("; ")} }`;
  return JSON.stringify(json);
}

function comment(schema: JsonObject, indent: string): string {
  const text = schema.get("description") ?? schema.get("title");
  return docComment(indent, typeof text === "string" ? text : null);
}
