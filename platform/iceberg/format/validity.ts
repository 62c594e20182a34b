// Checks metadata before a catalog stores it. One malformed member would make the table unreadable for everybody.

import { currentSchema, specOf, type TableMetadata } from "./metadata.ts";
import { nameCollisions } from "./names.ts";
import { partitioner } from "./partitions.ts";
import { allFields, childrenOf, columnsOf, parametersOf, type Schema, TableProblem, type Type } from "./types.ts";

const primitive =
  /^(boolean|int|long|float|double|date|time|timestamp(tz)?|string|uuid|binary|fixed\[\d+\]|decimal\(\s*\d+\s*,\s*\d+\s*\))$/;
const primitiveOfVersion3 = /^(timestamp(tz)?_ns|unknown|variant|(geometry|geography)(\(.*\))?)$/;

/** Throws a TableProblem with this message unless the condition holds. */
export function demand(isTrue: boolean, problem: string): asserts isTrue {
  if (!isTrue) throw new TableProblem(problem);
}

export const isLong = (value: unknown): boolean =>
  typeof value === "bigint" ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value);

export const isStringMap = (value: unknown): boolean =>
  typeof value === "object" &&
  value !== null &&
  !Array.isArray(value) &&
  Object.values(value).every((each) => typeof each === "string");

const areUnique = (values: readonly unknown[]): boolean => new Set(values).size === values.length;

/** Throws a TableProblem unless the type, with all inside it, is well-formed and exists in this format version. */
function checkType(type: Type, version: number): void {
  if (typeof type === "string") {
    const isKnown = primitive.test(type) || (version >= 3 && primitiveOfVersion3.test(type));
    demand(isKnown, `format version ${version} has no type ${type}`);
    demand(!type.startsWith("decimal") || parametersOf(type)[0]! <= 38, `${type} has more than 38 digits`);
    return;
  }
  demand(["struct", "list", "map"].includes(type?.type), "a type must be a name, a struct, a list or a map");
  const children = childrenOf(type);
  demand(areUnique(children.map(({ name }) => name)), "two fields of a struct have the same name");
  for (const { id, name, required, type: inner } of children) {
    // `id | 0` equals the id only if that is an integer of 32 bits.
    const isWellFormed = id === (id | 0) && typeof name === "string" && typeof required === "boolean";
    demand(isWellFormed, `the field ${name} needs an integer id, a name, and true or false for required`);
    checkType(inner, version);
  }
}

/** Throws a TableProblem unless the schema is a valid struct with unique ids, whose key columns are required. */
export function checkSchema(schema: Schema, version: number): void {
  demand(schema?.type === "struct" && Array.isArray(schema.fields), "a schema must be a struct with fields");
  checkType(schema, version);
  demand(areUnique(allFields(schema).map(({ id }) => id)), "two fields of the schema have the same id");
  const columns = columnsOf(schema);
  for (const id of schema["identifier-field-ids"] ?? [])
    demand(
      columns.some((column) => column.id === id && column.required),
      `the identifier field ${id} is not a required primitive column`,
    );
}

/**
 * Refuses names that readers cannot tell apart, unless the table has them already. These are full names, with dots
 * between the levels, that are equal if case is ignored. `former` has the table's earlier schemas.
 */
export function checkNames(schema: Schema, former: readonly Schema[]): void {
  const collisions = nameCollisions(schema);
  const formerCollisions = new Set(
    collisions.length === 0 ? [] : former.flatMap((earlier) => nameCollisions(earlier)).map(String),
  );
  const [one, other] = collisions.find((pair) => !formerCollisions.has(String(pair))) ?? [];
  demand(
    one === undefined,
    one === other
      ? `two fields have the full name ${one}, so readers could not load the table; rename one of them`
      : `the fields ${one} and ${other} differ only by case, so readers could not open the table; rename one of them`,
  );
}

/**
 * Throws a TableProblem unless the metadata is whole, and its current schema, partition spec and sort order fit
 * together.
 */
export function checkMetadata(metadata: TableMetadata): void {
  const { "format-version": version, location, properties, "table-uuid": uuid } = metadata;
  demand([1, 2, 3].includes(version), `format version ${version} is not supported; use 1, 2 or 3`);
  demand(
    /^[\da-f-]{36}$/i.test(uuid) && typeof location === "string" && location !== "",
    "a table needs a UUID and a location",
  );
  demand(isStringMap(properties), "the values of properties must be strings");
  const schema = currentSchema(metadata);
  const spec = specOf(metadata);
  const order = metadata["sort-orders"].find((each) => each["order-id"] === metadata["default-sort-order-id"]);
  demand(schema !== undefined, `there is no schema ${metadata["current-schema-id"]}`);
  demand(spec !== undefined, `there is no partition spec ${metadata["default-spec-id"]}`);
  demand(order !== undefined, `there is no sort order ${metadata["default-sort-order-id"]}`);
  checkSchema(schema, version);
  demand(areUnique(spec.fields.map(({ name }) => name)), "two partition fields have the same name");
  // This throws if a partition field has no column, or a transform that does not take the column's type.
  if (version < 3) partitioner(spec, schema);
  const ids = new Set(allFields(schema).map(({ id }) => id));
  for (const { "source-id": id } of order.fields) demand(ids.has(id), `the sort order has no column with the id ${id}`);
}
