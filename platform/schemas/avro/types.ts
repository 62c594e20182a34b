// The types of an Avro schema as objects. The parser creates them, and the code for text, comparison and codecs reads them. A type that is named twice in a
// schema is one object; each mention of a primitive type is an object of its own.
import type { Json } from "./json.ts";
import type { LogicalType } from "./logical-types.ts";

const primitiveKinds = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"] as const;
export type PrimitiveKind = (typeof primitiveKinds)[number];
const primitiveNames: ReadonlySet<string> = new Set(primitiveKinds);
export const isPrimitiveKind = (name: string): name is PrimitiveKind => primitiveNames.has(name);

export type NamedType = RecordType | EnumType | FixedType;
export type AvroType = PrimitiveType | NamedType | ArrayType | MapType | UnionType;
export type Kind = AvroType["kind"];

/** The attributes of a schema that Avro does not define, in the order of the text. */
export type Attributes = ReadonlyMap<string, Json>;

interface WithAttributes {
  readonly attributes: Attributes;
  /** The logical type, such as a date. Null if the schema names none, or one that does not fit the type, because readers ignore it then. */
  readonly logical: LogicalType | null;
}

export interface PrimitiveType extends WithAttributes {
  readonly kind: PrimitiveKind;
}

interface WithName extends WithAttributes {
  /** The type's full name, including the namespace. */
  readonly name: string;
  readonly doc: string | null;
  /** Other names of the type, with their namespaces. */
  readonly aliases: readonly string[];
}

export interface RecordType extends WithName {
  readonly kind: "record";
  readonly isError: boolean;
  readonly fields: readonly Field[];
}

export interface Field {
  readonly name: string;
  readonly type: AvroType;
  readonly doc: string | null;
  /** The field's default. Undefined if it has none. */
  readonly defaultValue: Json | undefined;
  readonly order: "ascending" | "descending" | "ignore";
  readonly aliases: readonly string[];
  readonly attributes: Attributes;
}

export interface EnumType extends WithName {
  readonly kind: "enum";
  readonly symbols: readonly string[];
  /** The enum's default: readers get this symbol instead of one that they do not know. */
  readonly defaultSymbol: string | null;
}

export interface FixedType extends WithName {
  readonly kind: "fixed";
  readonly size: number;
}

export interface ArrayType extends WithAttributes {
  readonly kind: "array";
  readonly items: AvroType;
}

export interface MapType extends WithAttributes {
  readonly kind: "map";
  readonly values: AvroType;
}

export interface UnionType {
  readonly kind: "union";
  readonly branches: readonly AvroType[];
}

export const isNamed = (type: AvroType): type is NamedType =>
  type.kind === "record" || type.kind === "enum" || type.kind === "fixed";

/** The name of a union's branch, as in Avro's JSON encoding. */
export const branchName = (type: AvroType): string => (isNamed(type) ? type.name : type.kind);

/** The name without its namespace: `Order` for `shop.Order`. */
export const simpleName = (name: string): string => name.slice(name.lastIndexOf(".") + 1);

/** The namespace of a name: `shop` for `shop.Order`; null if it has none. */
export function namespaceOf(name: string): string | null {
  const dot = name.lastIndexOf(".");
  return dot < 0 ? null : name.slice(0, dot);
}

/** The name with its namespace. If the name contains a dot, `namespace` is not used; `.Order` means `Order` without a namespace. */
export function fullName(name: string, namespace: string | null): string {
  const dot = name.lastIndexOf(".");
  if (dot === 0) return name.slice(1);
  return dot > 0 || namespace === null || namespace === "" ? name : `${namespace}.${name}`;
}

/** Returns the types that are directly inside this one, such as those of a record's fields. */
export function innerTypes(type: AvroType): readonly AvroType[] {
  switch (type.kind) {
    case "record":
      return type.fields.map((field) => field.type);
    case "array":
      return [type.items];
    case "map":
      return [type.values];
    case "union":
      return type.branches;
    default:
      return [];
  }
}
