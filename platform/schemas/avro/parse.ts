// Creates types from the JSON of a schema, by the rules of Apache Avro's Java library: names may be used before they are defined, and a type may be defined
// again if nothing but its documentation differs. Checks that need all names are in check.ts.
import { SchemaError } from "../schema.ts";
import { isJsonArray, isJsonObject, type Json, type JsonObject, writeJson } from "./json.ts";
import { avroLimits } from "./limits.ts";
import { logicalTypeOf } from "./logical-types.ts";
import {
  type ArrayType,
  type Attributes,
  type AvroType,
  type EnumType,
  type Field,
  type FixedType,
  fullName,
  isPrimitiveKind,
  type MapType,
  type NamedType,
  namespaceOf,
  type RecordType,
  simpleName,
  type UnionType,
} from "./types.ts";

/** The named types that a schema's text may use, by their full names. */
export type Names = ReadonlyMap<string, NamedType>;

export interface ParsedTypes {
  readonly root: AvroType;
  /** The named types that can be used after this schema's text: those that the text itself could use, and those that it defines. */
  readonly names: Names;
  /** Types that were defined twice, each with both definitions. check.ts compares these. */
  readonly definedTwice: readonly (readonly [first: NamedType, again: NamedType])[];
}

export function parseTypes(json: Json, known: Names, options: { readonly areNamesChecked: boolean }): ParsedTypes {
  const parser = new TypeParser(known, options.areNamesChecked);
  return parser.parse(json);
}

type Writable<Type> = { -readonly [Key in keyof Type]: Type[Key] };
type Use = (type: AvroType) => void;

const noAttributes: Attributes = new Map();
const noNames: readonly string[] = [];
const typeReserved = new Set([
  ...["doc", "fields", "items", "name", "namespace", "size", "symbols", "values", "type", "aliases"],
]);
const enumReserved = new Set([...typeReserved, "default"]);
const fieldReserved = new Set(["default", "doc", "name", "order", "type", "aliases"]);
const orders: readonly string[] = ["ascending", "descending", "ignore"];
const fixedSizeMax = 2 ** 31 - 9;

class TypeParser {
  readonly #names: Map<string, NamedType>;
  readonly #areNamesChecked: boolean;
  readonly #definedTwice: (readonly [NamedType, NamedType])[] = [];
  /** The uses of names that were not defined yet. When a name has been defined, its `use` is called with the type. */
  readonly #unresolved: { readonly name: string; readonly path: string; readonly use: Use }[] = [];
  #typeCount = 0;

  constructor(known: Names, areNamesChecked: boolean) {
    this.#names = new Map(known);
    this.#areNamesChecked = areNamesChecked;
  }

  parse(json: Json): ParsedTypes {
    let root: AvroType | undefined;
    this.#type(json, null, "$", (type) => {
      root = type;
    });
    for (const { name, path, use } of this.#unresolved) {
      const type = this.#names.get(name);
      if (type === undefined) throw new SchemaError(`no type has the name ${JSON.stringify(name)}`, path, name);
      use(type);
    }
    return { root: root!, names: this.#names, definedTwice: this.#definedTwice };
  }

  /** Finds the type that `json` names or describes, and calls `use` with it: immediately, or when the type's name has been defined. */
  #type(json: Json, namespace: string | null, path: string, use: Use): void {
    if (++this.#typeCount > avroLimits.typeCountMax)
      throw new SchemaError(`the schema has more than ${avroLimits.typeCountMax} types`, path);
    if (typeof json === "string") this.#named(json, namespace, path, use);
    else if (isJsonArray(json)) use(this.#union(json, namespace, path));
    else if (isJsonObject(json)) this.#described(json, namespace, path, use);
    else throw new SchemaError(`${writeJson(json)} is not a valid type: a name, an object or a list is expected`, path);
  }

  #named(name: string, namespace: string | null, path: string, use: Use): void {
    if (isPrimitiveKind(name)) return use({ kind: name, attributes: noAttributes, logical: null });
    const full = fullName(name, namespace);
    const found = this.#names.get(full) ?? this.#names.get(name);
    if (found === undefined) this.#unresolved.push({ name: full, path, use });
    else use(found);
  }

  #described(json: JsonObject, namespace: string | null, path: string, use: Use): void {
    const kind = json.get("type");
    if (typeof kind !== "string")
      throw new SchemaError(
        'a type has no "type", or one that is not a string. A type inside a type needs no object',
        path,
      );
    if (isPrimitiveKind(kind)) {
      const attributes = attributesOf(json, typeReserved);
      return use({ kind, attributes, logical: logicalTypeOf(kind, 0, attributes) });
    }
    switch (kind) {
      case "record":
      case "error":
        return use(this.#record(json, namespace, path, kind === "error"));
      case "enum":
        return use(this.#enum(json, namespace, path));
      case "fixed":
        return use(this.#fixed(json, namespace, path));
      case "array":
      case "map":
        return use(this.#container(json, kind, namespace, path));
      default:
        this.#named(kind, namespace, path, use);
    }
  }

  #union(json: readonly Json[], namespace: string | null, path: string): UnionType {
    const branches: AvroType[] = [];
    json.forEach((branch, index) => {
      this.#type(branch, namespace, `${path}[${index}]`, (type) => {
        branches[index] = type;
      });
    });
    return { kind: "union", branches };
  }

  #container(json: JsonObject, kind: "array" | "map", namespace: string | null, path: string): ArrayType | MapType {
    const key = kind === "array" ? "items" : "values";
    const inner = json.get(key);
    if (inner === undefined) throw new SchemaError(`${kind === "array" ? "an array" : "a map"} has no "${key}"`, path);
    const attributes = attributesOf(json, typeReserved);
    const result = { kind, attributes, logical: null } as unknown as Record<string, AvroType>;
    this.#type(inner, namespace, `${path}.${key}`, (type) => {
      result[key] = type;
    });
    return result as unknown as ArrayType | MapType;
  }

  #record(json: JsonObject, namespace: string | null, path: string, isError: boolean): RecordType {
    const name = this.#nameOf(json, namespace, path);
    const list = json.get("fields");
    if (!isJsonArray(list)) throw new SchemaError(`the record ${name} has no list "fields"`, path);
    const fields = list.map((field, index) => this.#field(field, namespaceOf(name), `${path}.fields[${index}]`));
    const seen = new Set<string>();
    for (const field of fields) {
      if (seen.has(field.name)) throw new SchemaError(`the record ${name} has two fields ${field.name}`, path);
      seen.add(field.name);
    }
    return this.#define({ kind: "record", ...this.#nameParts(json, name, path), isError, fields }, json, path);
  }

  #field(json: Json, namespace: string | null, path: string): Field {
    if (!isJsonObject(json))
      throw new SchemaError(`${writeJson(json)} is not a valid field: an object is expected`, path);
    const name = json.get("name");
    if (typeof name !== "string") throw new SchemaError("a field has no name", path);
    this.#checkName(name, "field", path);
    const type = json.get("type");
    if (type === undefined) throw new SchemaError(`the field ${name} has no type`, path);
    const order = json.get("order") ?? "ascending";
    if (typeof order !== "string" || !orders.includes(order.toLowerCase()))
      throw new SchemaError(
        `the order of the field ${name} is ${writeJson(order)}, not one of ${orders.join(", ")}`,
        path,
      );
    const field: Writable<Field> = {
      name,
      type: undefined as unknown as AvroType,
      doc: readStringField(json, "doc"),
      defaultValue: json.get("default"),
      order: order.toLowerCase() as Field["order"],
      aliases: aliasesOf(json, path),
      attributes: attributesOf(json, fieldReserved),
    };
    this.#type(type, namespace, `${path}.type`, (found) => {
      field.type = found;
      if (found.kind === "float" || found.kind === "double") field.defaultValue = numberInText(field.defaultValue);
    });
    return field;
  }

  #enum(json: JsonObject, namespace: string | null, path: string): EnumType {
    const name = this.#nameOf(json, namespace, path);
    const symbols = json.get("symbols");
    if (!isJsonArray(symbols)) throw new SchemaError(`the enum ${name} has no list "symbols"`, path);
    const seen = new Set<string>();
    for (const symbol of symbols) {
      if (typeof symbol !== "string")
        throw new SchemaError(`the enum ${name} has the symbol ${writeJson(symbol)}, which is not a string`, path);
      this.#checkName(symbol, "symbol", path);
      if (seen.has(symbol)) throw new SchemaError(`the enum ${name} has the symbol ${symbol} twice`, path);
      seen.add(symbol);
    }
    const defaultSymbol = readStringField(json, "default");
    if (defaultSymbol !== null && !seen.has(defaultSymbol))
      throw new SchemaError(`the default ${defaultSymbol} of the enum ${name} is not one of its symbols`, path);
    const parts = this.#nameParts(json, name, path);
    return this.#define({ kind: "enum", ...parts, symbols: [...seen], defaultSymbol }, json, path);
  }

  #fixed(json: JsonObject, namespace: string | null, path: string): FixedType {
    const name = this.#nameOf(json, namespace, path);
    const size = json.get("size");
    if (typeof size !== "bigint" || size < 0n || size > fixedSizeMax)
      throw new SchemaError(`the fixed type ${name} has no "size" from 0 to ${fixedSizeMax}`, path);
    return this.#define({ kind: "fixed", ...this.#nameParts(json, name, path), size: Number(size) }, json, path);
  }

  #nameOf(json: JsonObject, namespace: string | null, path: string): string {
    const name = json.get("name");
    if (typeof name !== "string") throw new SchemaError(`a type ${json.get("type") as string} has no name`, path);
    const full = fullName(name, readStringField(json, "namespace") ?? namespace);
    if (isPrimitiveKind(full)) throw new SchemaError(`a type has the name ${full}, which is Avro's own`, path);
    for (const part of full.split(".")) this.#checkName(part, "type", path);
    return full;
  }

  #nameParts(json: JsonObject, name: string, path: string): Omit<EnumType, "kind" | "symbols" | "defaultSymbol"> {
    const aliases = aliasesOf(json, path).map((alias) => fullName(alias, namespaceOf(name)));
    for (const alias of aliases) this.#checkName(simpleName(alias), "alias", path);
    const attributes = attributesOf(json, json.get("type") === "enum" ? enumReserved : typeReserved);
    return { name, doc: readStringField(json, "doc"), aliases: [...new Set(aliases)], attributes, logical: null };
  }

  #define<Type extends NamedType>(type: Type, json: JsonObject, path: string): Type {
    const size = type.kind === "fixed" ? type.size : 0;
    const defined = { ...type, logical: logicalTypeOf(type.kind, size, type.attributes) };
    const first = this.#names.get(type.name);
    if (first === undefined) this.#names.set(type.name, defined);
    else if (first.kind === type.kind) this.#definedTwice.push([first, defined]);
    else
      throw new SchemaError(
        `the name ${type.name} stands for a ${first.kind} and for a ${json.get("type") as string}`,
        path,
      );
    return defined;
  }

  #checkName(name: string, what: string, path: string): void {
    if (!this.#areNamesChecked || /^[A-Za-z_][A-Za-z0-9_]*$/.test(name)) return;
    throw new SchemaError(
      `the ${what} name ${JSON.stringify(name)} must start with a letter or "_" and have only letters A to Z, digits and "_"`,
      path,
    );
  }
}

function readStringField(json: JsonObject, key: string): string | null {
  const value = json.get(key);
  return typeof value === "string" ? value : null;
}

function attributesOf(json: JsonObject, reserved: ReadonlySet<string>): Attributes {
  let attributes = noAttributes as Map<string, Json>;
  for (const [key, value] of json) {
    if (reserved.has(key)) continue;
    if (attributes === noAttributes) attributes = new Map();
    attributes.set(key, value);
  }
  return attributes;
}

function aliasesOf(json: JsonObject, path: string): readonly string[] {
  const aliases = json.get("aliases");
  if (aliases === undefined) return noNames;
  if (!isJsonArray(aliases) || aliases.some((alias) => typeof alias !== "string"))
    throw new SchemaError(`"aliases" is ${writeJson(aliases)}, not a list of names`, path);
  return [...new Set(aliases as readonly string[])];
}

/** Converts the default of a float or a double if it is text, such as "NaN", for which JSON has no number. */
function numberInText(value: Json | undefined): Json | undefined {
  if (typeof value !== "string") return value;
  const text = value.trim();
  return /^([+-]?(Infinity|(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?)|[+-]?NaN)$/.test(text)
    ? Number(text.replace(/^[+-](?=NaN)/, ""))
    : value;
}
