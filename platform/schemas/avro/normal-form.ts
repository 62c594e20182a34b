// The form in which a registry compares schemas with `normalize=true`: attributes and aliases are sorted, empty documentation of types is left out, and each
// default is a value of its type, so that 1 and 1.0 are the same default for a double.
import { shortFloat } from "@blumfeld/core/java";
import { sorted } from "./check.ts";
import { isJsonArray, isJsonObject, type Json } from "./json.ts";
import { type Attributes, type AvroType, type Field, isNamed, type NamedType, namespaceOf } from "./types.ts";

/**
 * Returns the normal form as JSON. To get its final text, the caller has to parse this JSON as a schema, and then write the parsed schema with `writeSchema`.
 * `known`: types that are written only by their names.
 */
export function normalForm(type: AvroType, known: Iterable<string>): Json {
  return normal(type, new Set(known));
}

function normal(type: AvroType, written: Set<string>): Json {
  if (type.kind === "union") return type.branches.map((branch) => normal(branch, written));
  const result = new Map<string, Json>();
  if (isNamed(type)) {
    if (written.has(type.name)) return type.name;
    written.add(type.name);
    // Writes a name without a namespace as it is, even if the type is inside another type that has a namespace. This is a mistake: whoever reads the text will
    // take the name as one in that namespace. But registries make this mistake, and the text must be the same as theirs.
    result.set("name", type.name);
  }
  result.set("type", type.kind);
  if (type.kind === "array") result.set("items", normal(type.items, written));
  else if (type.kind === "map") result.set("values", normal(type.values, written));
  else if (isNamed(type)) addNamed(result, type, written);
  if (type.logical !== null) {
    result.set("logicalType", type.logical.name);
    if (type.logical.name === "decimal") {
      result.set("precision", BigInt(type.logical.precision));
      if (type.logical.scale !== 0) result.set("scale", BigInt(type.logical.scale));
    }
  }
  addSorted(result, type.attributes);
  return result;
}

function addNamed(result: Map<string, Json>, type: NamedType, written: Set<string>): void {
  if (type.kind === "fixed") result.set("size", BigInt(type.size));
  else if (type.kind === "enum") {
    result.set("symbols", type.symbols);
    if (type.defaultSymbol !== null) result.set("default", type.defaultSymbol);
  } else
    result.set(
      "fields",
      type.fields.map((field) => normalField(field, written)),
    );
  if (type.doc !== null && type.doc !== "") result.set("doc", type.doc);
  if (type.aliases.length > 0) result.set("aliases", type.aliases.map((alias) => aliasOf(type, alias)).sort());
}

/** Returns an alias as it has to be written. If it has no namespace but its type has one, a dot before the alias keeps it out of the type's namespace. */
const aliasOf = (type: NamedType, alias: string): string =>
  namespaceOf(alias) === null && namespaceOf(type.name) !== null ? `.${alias}` : alias;

function normalField(field: Field, written: Set<string>): Json {
  const result = new Map<string, Json>([
    ["name", field.name],
    ["type", normal(field.type, written)],
    ["order", field.order],
  ]);
  if (field.doc !== null) result.set("doc", field.doc);
  if (field.aliases.length > 0) result.set("aliases", [...field.aliases].sort());
  if (field.defaultValue !== undefined) result.set("default", normalDefault(field.defaultValue, field.type));
  addSorted(result, field.attributes);
  return result;
}

function addSorted(result: Map<string, Json>, attributes: Attributes): void {
  for (const [key, value] of sorted(attributes) as Attributes) result.set(key, value);
}

/** Registries look only at a union's first branch, and lose a default that belongs to another branch. This function keeps such a default as it was written. */
function normalDefault(value: Json, type: AvroType | undefined): Json {
  if (type?.kind === "union") return normalDefault(value, type.branches[0]);
  if (typeof value === "bigint" || typeof value === "number") {
    const float = Math.fround(Number(value));
    if (type?.kind === "float") return shortFloat(float, 1) ?? float;
    return type?.kind === "double" ? Number(value) : value;
  }
  if (isJsonArray(value))
    return value.map((item) => normalDefault(item, type?.kind === "array" ? type.items : undefined));
  if (!isJsonObject(value)) return value;
  const members = [...(sorted(value) as ReadonlyMap<string, Json>)].map(([key, member]) => {
    const inner = type?.kind === "record" ? type.fields.find(({ name }) => name === key)?.type : undefined;
    return [key, normalDefault(member, type?.kind === "map" ? type.values : inner)] as const;
  });
  return new Map(members);
}
