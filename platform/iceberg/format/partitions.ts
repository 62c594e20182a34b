// Iceberg's partition transforms, which compute a row's partition from its columns, and the specs that users write as
// `day(created), bucket(id, 16)`.
import { dateOf } from "@blumfeld/core/java";
import type { PartitionField, PartitionSpec } from "./metadata.ts";
import { columnNamed, columnsOf, kindOf, parametersOf, type Row, type Schema, TableProblem } from "./types.ts";
import { hashOf, truncated } from "./values.ts";

const hourMicros = 3_600_000_000n;
const timestamps = ["timestamp", "timestamptz"];
const truncatable = ["int", "long", "decimal", "string", "binary"];
/** For each transform, the kinds of columns that it takes. */
const sourceKinds = new Map([
  ...["year", "month", "day"].map((name): [string, string[]] => [name, ["date", ...timestamps]]),
  ["hour", timestamps],
  ["truncate", truncatable],
  ["bucket", [...truncatable, ...timestamps, "date", "time", "uuid", "fixed"]],
]);

/** Rounds down to a multiple of `unit`, also below zero: -1 becomes -10 for the unit 10. */
const roundedDown = (value: bigint, unit: bigint): bigint => value - (((value % unit) + unit) % unit);
const unitsIn = (micros: unknown, unit: bigint): number => Number(roundedDown(micros as bigint, unit) / unit);

/** Returns the function that applies a transform to values that are not null. */
export function transformOf(transform: string, type: string): (value: unknown) => unknown {
  if (transform === "identity") return (value) => value;
  if (transform === "void") return () => null;
  const kind = kindOf(transform);
  const [width = 1] = parametersOf(transform);
  if (sourceKinds.get(kind)?.includes(kindOf(type)) !== true || width < 1)
    throw new TableProblem(
      `a column of type ${type} cannot be partitioned by ${transform}; choose another column or transform`,
    );
  // The specification counts hours, days, months and years from 1970, and takes a bucket from the hash without its
  // sign.
  const days = (value: unknown): number => (type === "date" ? (value as number) : unitsIn(value, 24n * hourMicros));
  switch (kind) {
    case "bucket":
      return (value) => (hashOf(type, value) & 0x7fffffff) % width;
    case "hour":
      return (value) => unitsIn(value, hourMicros) | 0;
    case "day":
      return days;
    case "year":
      return (value) => dateOf(days(value)).year - 1970;
    case "month":
      return (value) => {
        const { month, year } = dateOf(days(value));
        return (year - 1970) * 12 + month - 1;
      };
  }
  // What remains is `truncate`. Rounding the lowest integers down overflows, and wraps around as it does in the
  // readers.
  if (type === "int") return (value) => (Math.floor((value as number) / width) * width) | 0;
  if (type === "long") return (value) => BigInt.asIntN(64, roundedDown(value as bigint, BigInt(width)));
  return (value) => (typeof value === "bigint" ? roundedDown(value, BigInt(width)) : truncated(value as string, width));
}

/**
 * The type of each field of a partition spec. `schemas` are the table's, the newest first: a source column that was
 * widened counts with its newest type, and one that was dropped is found in an older schema.
 */
export function partitionTypes(spec: PartitionSpec, schemas: readonly Schema[]): string[] {
  const columns = spec.fields.length === 0 ? [] : schemas.flatMap(columnsOf);
  return spec.fields.map(({ "source-id": sourceId, transform }) => {
    // These transforms return a value of their column's type. The others return a count or a bucket's number.
    const keepsType = /^(identity|void|truncate)/.test(transform);
    if (!keepsType) return transform === "day" ? "date" : "int";
    return columns.find(({ id }) => id === sourceId)?.type ?? "int";
  });
}

/** Returns the function that computes a row's partition. */
export function partitioner(spec: PartitionSpec, schema: Schema): (row: Row) => Row {
  const columns = columnsOf(schema);
  const parts = spec.fields.map(({ name, "source-id": sourceId, transform }) => {
    if (transform === "void") return () => null;
    const column = columns.find(({ id }) => id === sourceId);
    if (column === undefined)
      throw new TableProblem(`the partition field ${name} has no column with the id ${sourceId}`);
    const apply = transformOf(transform, column.type);
    return (row: Row) => {
      const value = column.read(row);
      return value === null ? null : apply(value);
    };
  });
  return (row) => parts.map((part) => part(row));
}

/** Parses a list such as `region, day(created), bucket(id, 16)`. */
export function parsePartitionBy(text: string): { column: string; transform: string; name: string }[] {
  // The commas inside parentheses do not separate terms.
  const terms = text.split(/,(?![^()]*\))/).map((term) => term.trim());
  return terms.filter(Boolean).map((term) => {
    if (!/[()]/.test(term)) return { column: term, transform: "identity", name: term };
    const [, kind, written = "", width] =
      /^(year|month|day|hour)s?\(([^(),]+)\)$/.exec(term) ??
      /^(bucket|truncate)\(([^(),]+),\s*([1-9]\d{0,8})\s*\)$/.exec(term) ??
      [];
    if (kind === undefined)
      throw new TableProblem(
        `${term} is not a valid partition; write COLUMN, year(COLUMN), month(…), day(…), hour(…), bucket(COLUMN, 16) or truncate(COLUMN, 4)`,
      );
    const column = written.trim();
    return {
      column,
      transform: width === undefined ? kind : `${kind}[${width}]`,
      name: `${column}_${kind === "truncate" ? "trunc" : kind}`,
    };
  });
}

/**
 * Makes the partition spec of a new table from a list such as `day(created), bucket(id, 16)`. Iceberg numbers partition
 * fields from 1000.
 */
export function partitionSpec(partitionBy: string, schema: Schema): PartitionSpec {
  const fields = parsePartitionBy(partitionBy).map(({ column, name, transform }, at): PartitionField => {
    const { id, type } = columnNamed(schema, column, "partition");
    // This throws if the transform does not take the column's type.
    transformOf(transform, type);
    return { name, transform, "source-id": id, "field-id": 1000 + at };
  });
  return { "spec-id": 0, fields };
}
