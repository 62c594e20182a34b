// Iceberg's types, as they are written in a table's metadata. Their values look like this:
//
//   boolean, string                      boolean, string
//   int, float, double, date (days)      number
//   long, decimal (unscaled)             bigint
//   time, timestamp, timestamptz         bigint, in microseconds
//   uuid, fixed, binary                  Uint8Array
//   struct, list                         array; a struct's fields are in the order of its type
//   map                                  array of [key, value]

/** A primitive type is a name, such as `long` or `decimal(10, 2)`. */
export type Type = string | StructType | ListType | MapType;

export interface Field {
  readonly id: number;
  readonly name: string;
  readonly required: boolean;
  readonly type: Type;
  readonly doc?: string;
}

export interface StructType {
  readonly type: "struct";
  readonly fields: readonly Field[];
}

export interface ListType {
  readonly type: "list";
  readonly "element-id": number;
  readonly element: Type;
  readonly "element-required": boolean;
}

export interface MapType {
  readonly type: "map";
  readonly "key-id": number;
  readonly key: Type;
  readonly "value-id": number;
  readonly value: Type;
  readonly "value-required": boolean;
}

export interface Schema extends StructType {
  readonly "schema-id"?: number;
  readonly "identifier-field-ids"?: readonly number[];
}

export type Row = readonly unknown[];

/** A table, or a request about one, breaks the format's rules or is not supported. Another attempt would not help. */
export class TableProblem extends Error {
  override readonly name = "TableProblem";
}

/** The type's name without its parameters, such as `decimal` or `list`. */
export const kindOf = (type: Type): string => (typeof type === "string" ? type.replace(/[([].*/, "") : type.type);

/** The precision and the scale of a decimal, or the length of a `fixed`. */
export const parametersOf = (type: string): number[] => (type.match(/\d+/g) ?? []).map(Number);

/** The fewest bytes that hold all decimals of this precision: log2(10) bits for each digit, and one for the sign. */
export const decimalBytes = (precision: number): number => Math.ceil((precision * Math.log2(10) + 1) / 8);

/** A struct's fields, a list's element, or a map's key and value. */
export function childrenOf(type: Type): readonly Field[] {
  if (typeof type === "string") return [];
  if (type.type === "struct") return type.fields;
  if (type.type === "list")
    return [{ id: type["element-id"], name: "element", required: type["element-required"], type: type.element }];
  return [
    { id: type["key-id"], name: "key", required: true, type: type.key },
    { id: type["value-id"], name: "value", required: type["value-required"], type: type.value },
  ];
}

/**
 * Builds a struct from its fields, a list from its element, or a map from its key and value: the reverse of
 * `childrenOf`.
 */
export function nestedType(kind: string, children: readonly Field[]): Type {
  if (kind === "struct") return { type: "struct", fields: children };
  const first = children[0]!;
  const last = children.at(-1)!;
  if (kind === "list")
    return { type: "list", "element-id": last.id, element: last.type, "element-required": last.required };
  return {
    type: "map",
    "key-id": first.id,
    key: first.type,
    "value-id": last.id,
    value: last.type,
    "value-required": last.required,
  };
}

/** The fields at all depths. */
export const allFields = (type: Type): Field[] =>
  childrenOf(type).flatMap((field) => [field, ...allFields(field.type)]);

/** Gives all fields new ids in the order of Iceberg's library: those of one level first, then those inside each. */
export function renumbered(type: Type, nextId: (old: number) => number): Type {
  if (typeof type === "string") return type;
  const level = childrenOf(type).map((field) => ({ ...field, id: nextId(field.id) }));
  return nestedType(
    type.type,
    level.map((field) => ({ ...field, type: renumbered(field.type, nextId) })),
  );
}

/** A primitive field outside of lists and maps. Only these have bounds, and can be keys or partition a table. */
export interface Column {
  readonly id: number;
  /** The names on the way to it, with dots between them. */
  readonly name: string;
  readonly type: string;
  /** Whether it and all structs around it are required. */
  readonly required: boolean;
  read(row: Row): unknown;
}

/** The columns of a struct, including those in nested structs. */
export function columnsOf({ fields }: StructType): Column[] {
  return fields.flatMap(({ id, name, required, type }, at): Column[] => {
    if (typeof type === "string") return [{ id, name, type, required, read: (row) => row[at] }];
    return (type.type === "struct" ? columnsOf(type) : []).map((inner) => ({
      ...inner,
      name: `${name}.${inner.name}`,
      required: required && inner.required,
      read: (row) => (row[at] === null ? null : inner.read(row[at] as Row)),
    }));
  });
}

/** Finds a column, or throws a TableProblem that lists the choices. `use` says what it is wanted for, such as "key". */
export function columnNamed(schema: StructType, name: string, use: string): Column {
  const columns = columnsOf(schema);
  const found = columns.find((column) => column.name === name);
  if (found !== undefined) return found;
  const choices = columns.slice(0, 30).map((column) => column.name);
  throw new TableProblem(`the ${use} column ${name} does not exist; choose among ${choices.join(", ")}`);
}

/** The struct with only these fields and the structs around them. */
export function selected({ fields }: StructType, ids: readonly number[]): StructType {
  const kept = fields.flatMap((field) => {
    if (ids.includes(field.id)) return [field];
    const type = kindOf(field.type) === "struct" ? selected(field.type as StructType, ids) : null;
    return type !== null && type.fields.length > 0 ? [{ ...field, type }] : [];
  });
  return { type: "struct", fields: kept };
}
