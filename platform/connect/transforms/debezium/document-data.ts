// Converts a document in MongoDB's Extended JSON to a struct, with a schema from its values.
import {
  isIntegerText,
  isJsonArray,
  isJsonObject,
  type Json,
  JsonNumber,
  type JsonObject,
  parseJson,
} from "@blumfeld/core/json";
import { DataError } from "../../data/data-error.ts";
import { arrayOf, type Schema, schemaOf, timestamp } from "../../data/schema.ts";

export interface DocumentRules {
  readonly hasArrays: boolean;
  /** If set, nested documents are flattened, and this joins their names. */
  readonly delimiter: string | null;
  fieldName(name: string): string;
}

const optional = { isOptional: true };
const plain = (type: Parameters<typeof schemaOf>[0]) => schemaOf(type, optional);
const types = {
  string: plain("string"),
  int32: plain("int32"),
  int64: plain("int64"),
  float64: plain("float64"),
  boolean: plain("boolean"),
  bytes: plain("bytes"),
  time: timestamp(optional),
};
type Node = null | { schema: Schema; value: unknown } | Node[] | Map<string, Node>;

class RegexFields extends Map<string, Node> {}

/**
 * Matches a string up to its first unescaped quote, or a number that JSON lacks (group 1). The repetition is lazy, because
 * a greedy one overflows V8's stack on a large value. Even `[^"]+` does, in a process that has compiled many patterns.
 */
const stringOrNonFinite = /".*?(?:(?<!\\)(?:\\\\)*"|$)|(NaN|-?Infinity)/gs;

export function parseDocument(text: string): Json {
  if (!/NaN|Infinity/.test(text)) return parseJson(text);
  return parseJson(text.replace(stringOrNonFinite, (all, word) => (word ? `{"$numberDouble":"${word}"}` : all)));
}

function textOf(json: Json | undefined): string {
  if (isJsonObject(json)) return textOf(json.values().next().value);
  return json instanceof JsonNumber ? json.text : String(json);
}

function taggedNode(json: JsonObject): Node | undefined {
  const [tag] = json.keys();
  if (!tag?.startsWith("$")) return undefined;
  const text = textOf(json);
  switch (tag) {
    case "$oid":
    case "$numberDecimal":
    case "$code":
    case "$symbol":
      return { schema: types.string, value: text };
    case "$numberLong":
      return { schema: types.int64, value: BigInt(text) };
    case "$numberDouble":
      return { schema: types.float64, value: Number(text) };
    case "$binary":
      return { schema: types.bytes, value: Buffer.from(text, "base64") };
    case "$date":
      return { schema: types.time, value: new Date(text.includes("T") ? text : Number(text)) };
    case "$timestamp":
      return { schema: types.time, value: new Date(Number(text) * 1000) };
    case "$regex":
    case "$regularExpression": {
      const options = json.get("$options") ?? (json.get(tag) as JsonObject).get("options");
      return new RegexFields([
        ["regex", { schema: types.string, value: text }],
        ["options", { schema: types.string, value: options }],
      ]);
    }
    case "$minKey":
    case "$maxKey":
    case "$undefined":
      return null;
    default:
      return undefined;
  }
}

function nodeOf(json: Json, rules: DocumentRules): Node {
  if (json === null) return null;
  if (json instanceof JsonNumber) {
    const value = Number(json.text);
    if (!isIntegerText(json.text)) return { schema: types.float64, value };
    return value === (value | 0) ? { schema: types.int32, value } : { schema: types.int64, value: BigInt(json.text) };
  }
  if (isJsonArray(json))
    return rules.hasArrays
      ? json.map((item) => nodeOf(item, { ...rules, delimiter: null }))
      : nodeOf(new Map(json.map((item, index) => [`_${index}`, item])), rules);
  if (!isJsonObject(json)) return { schema: typeof json === "string" ? types.string : types.boolean, value: json };
  const tagged = taggedNode(json);
  if (tagged !== undefined) return tagged;
  const fields = new Map<string, Node>();
  const add = (name: string, node: Node): void => {
    if (fields.has(name))
      throw new DataError(
        `two fields both become ${name}; change flatten.struct.delimiter or field.name.adjustment.mode`,
      );
    fields.set(name, node);
  };
  for (const [key, item] of json) {
    const name = rules.fieldName(key);
    const node = nodeOf(item, rules);
    if (rules.delimiter === null || !(node instanceof Map)) add(name, node);
    else for (const [inner, each] of node) add(name + rules.delimiter + inner, each);
  }
  return fields;
}

/** The schema that fits all these values, such as the items of an array. */
function schemaOfAll(all: readonly Node[], name: string): Schema {
  const nodes = all.filter((node) => node !== null);
  if (nodes.length === 0) return types.string;
  if (nodes.every((node) => Array.isArray(node))) return arrayOf(schemaOfAll(nodes.flat(), name), optional);
  if (nodes.every((node) => node instanceof Map)) {
    const names = [...new Set(nodes.flatMap((node) => [...node.keys()]))];
    const fields = names.map((each) => ({
      name: each,
      schema: schemaOfAll(
        nodes.map((node) => node.get(each) ?? null),
        `${name}.${each}`,
      ),
    }));
    return {
      type: "struct",
      isOptional: true,
      name: nodes[0] instanceof RegexFields ? "io.debezium.mongodb.regex" : name,
      fields,
    };
  }
  const [schema, ...others] = new Set(nodes.map((node) => ("schema" in node ? node.schema : null)));
  if (!schema || others.length > 0)
    throw new DataError(`${name} has different types within an array; set array.encoding=document`);
  return schema;
}

function dataOf(node: Node, schema: Schema): unknown {
  if (Array.isArray(node)) return node.map((item) => dataOf(item, schema.valueSchema!));
  if (!(node instanceof Map)) return node?.value ?? null;
  return Object.fromEntries(
    schema.fields!.map((field) => [field.name, dataOf(node.get(field.name) ?? null, field.schema)]),
  );
}

function plainOf(node: Node): unknown {
  if (Array.isArray(node)) return node.map(plainOf);
  if (node instanceof Map) return Object.fromEntries([...node].map(([name, inner]) => [name, plainOf(inner)]));
  return node?.schema === types.int32 ? BigInt(node.value as number) : (node?.value ?? null);
}

/** A document as a value without a schema, in which integers are bigints. Its arrays may mix types. */
export const plainDocument = (json: Json): unknown =>
  plainOf(nodeOf(json, { hasArrays: true, delimiter: null, fieldName: (name) => name }));

export function documentData(json: Json, name: string, rules: DocumentRules) {
  const node = nodeOf(json, rules);
  const schema: Schema = { ...schemaOfAll([node], name), isOptional: false };
  return { schema, value: dataOf(node, schema) as Record<string, unknown> };
}
