// Writes TypeScript types for the values of a schema, so that a wrong field fails at compile time. The types describe the values that codecs return. A field
// with a default is not optional: defaults are for readers, and a program that forgets a field should get an error.
import { docComment } from "../base/doc-comment.ts";
import type { AvroSchema } from "./schema.ts";
import { type AvroType, type Field, innerTypes, isNamed, type NamedType, simpleName } from "./types.ts";
import { unionForm } from "./value-forms.ts";

/** The text of a module that exports a type for each record and enum. If the schema itself is neither of these, its type is exported as `Value`. */
export function typesOf({ root }: AvroSchema): string {
  const named = namedTypes(root);
  const writer = new TypeWriter(namesOf(named));
  const declarations = named.map((type) => writer.declaration(type)).filter((text) => text !== "");
  if (root.kind !== "record" && root.kind !== "enum") declarations.push(`export type Value = ${writer.type(root)};\n`);
  return declarations.join("\n");
}

/** The named types of a schema, each once, beginning with the schema's own type. */
function namedTypes(root: AvroType): readonly NamedType[] {
  const seen = new Set<AvroType>();
  const waiting = [root];
  for (let type = waiting.pop(); type !== undefined; type = waiting.pop()) {
    if (seen.has(type)) continue;
    seen.add(type);
    waiting.push(...innerTypes(type).toReversed());
  }
  const names = new Map([...seen].filter(isNamed).map((type) => [type.name, type]));
  return [...names.values()];
}

/** Names that a type cannot have, because they are reserved words or the generated text uses them itself. */
const taken = new Set([
  ..."any bigint boolean never null number object string symbol undefined unknown void Date Uint8Array Value".split(
    " ",
  ),
  ..."break case catch class const continue debugger default delete do else enum export extends false finally for".split(
    " ",
  ),
  ..."function if import in instanceof new return super switch this throw true try typeof var while with".split(" "),
  ..."implements interface let package private protected public static yield await".split(" "),
]);

/** The last part of each type's name. If two types would get the same name, the namespace is added: `shop.Order` becomes `Order` or `ShopOrder`. */
function namesOf(types: readonly NamedType[]): ReadonlyMap<string, string> {
  const counts = new Map<string, number>();
  for (const { name } of types) counts.set(simpleName(name), (counts.get(simpleName(name)) ?? 0) + 1);
  const used = new Set(taken);
  return new Map(
    types.map(({ name }) => {
      const isUnique = counts.get(simpleName(name)) === 1;
      const long = name.split(".").map((part) => part.charAt(0).toUpperCase() + part.slice(1));
      let identifier = (isUnique ? simpleName(name) : long.join("")).replace(/[^\p{ID_Continue}$]/gu, "_");
      if (!/^[\p{ID_Start}$_]/u.test(identifier)) identifier = `_${identifier}`;
      while (used.has(identifier)) identifier += "_";
      used.add(identifier);
      return [name, identifier];
    }),
  );
}

const primitives: Readonly<Record<string, string>> = {
  null: "null",
  boolean: "boolean",
  int: "number",
  long: "number | bigint",
  float: "number",
  double: "number",
  bytes: "Uint8Array",
  fixed: "Uint8Array",
  string: "string",
};

const logicalTypes: Readonly<Record<string, string>> = {
  "timestamp-millis": "Date",
  duration: "{ months: number; days: number; milliseconds: number }",
  "big-decimal": "Uint8Array",
};

const examples: Readonly<Record<string, string>> = {
  date: '"2026-02-28"',
  "time-millis": '"23:59:59.999"',
  "time-micros": '"23:59:59.999999"',
  "timestamp-micros": '"2026-02-28T12:00:00.000001Z"',
  "timestamp-nanos": '"2026-02-28T12:00:00.000000001Z"',
  "local-timestamp-millis": '"2026-02-28T12:00:00.001"',
  "local-timestamp-micros": '"2026-02-28T12:00:00.000001"',
  "local-timestamp-nanos": '"2026-02-28T12:00:00.000000001"',
};

class TypeWriter {
  readonly #names: ReadonlyMap<string, string>;

  constructor(names: ReadonlyMap<string, string>) {
    this.#names = names;
  }

  /** The TypeScript declaration of a named type. Empty for Avro's type `fixed`, which gets no name in TypeScript and is written out where it is used. */
  declaration(type: NamedType): string {
    if (type.kind === "fixed") return "";
    const name = this.#names.get(type.name)!;
    if (type.kind === "enum") {
      const symbols = type.symbols.map((symbol) => JSON.stringify(symbol)).join(" | ");
      return `${docComment("", type.doc)}export type ${name} = ${symbols === "" ? "never" : symbols};\n`;
    }
    const fields = type.fields.map((field) => this.#field(field));
    return `${docComment("", type.doc)}export interface ${name} {\n${fields.join("")}}\n`;
  }

  #field({ name, type, doc }: Field): string {
    const note = [doc, exampleOf(type)].filter((part) => part !== null && part !== "").join("\n");
    return `${docComment("  ", note)}  ${propertyName(name)}: ${this.type(type)};\n`;
  }

  type(type: AvroType): string {
    if (type.kind === "union") return this.#union(type);
    if (type.logical !== null) return logicalTypes[type.logical.name] ?? "string";
    if (type.kind === "array") return `(${this.type(type.items)})[]`.replace(/^\(([\w$]+)\)/, "$1");
    if (type.kind === "map") return `{ [key: string]: ${this.type(type.values)} }`;
    return this.#names.get(isNamed(type) && type.kind !== "fixed" ? type.name : "") ?? primitives[type.kind]!;
  }

  #union(type: Extract<AvroType, { kind: "union" }>): string {
    const { tags } = unionForm(type, false);
    const branches = type.branches.map((branch, index) => {
      const tag = tags[index]!;
      return tag === null ? this.type(branch) : `{ ${propertyName(tag)}: ${this.type(branch)} }`;
    });
    return branches.length === 0 ? "never" : branches.join(" | ");
  }
}

const propertyName = (name: string): string => (/^[A-Za-z_$][\w$]*$/.test(name) ? name : JSON.stringify(name));

/**
 * In the generated TypeScript, the values of most logical types, such as dates, are strings. Returns a comment that shows what such a string looks like; null
 * if no comment is needed. Also works for a union of a logical type and null.
 */
function exampleOf(type: AvroType): string | null {
  if (type.kind === "union") return type.branches.map(exampleOf).find((example) => example !== null) ?? null;
  if (type.logical === null) return null;
  if (type.logical.name === "decimal")
    return `A decimal number of at most ${type.logical.precision} digits, ${type.logical.scale} of them after the decimal point.`;
  const example = examples[type.logical.name];
  return example === undefined ? null : `Such as ${example}.`;
}
