// The statements that write records themselves: INSERT … VALUES and DELETE.

import type { Serde } from "@blumfeld/client";
import { assert } from "@blumfeld/core/base";
import type { RegistryClient } from "@blumfeld/registry/client";
import type { Row, Value } from "@blumfeld/sql/values";
import { type Field, keyColumns, recordColumns, valueColumns } from "../base/columns.ts";
import { errorText, refusal, SqlError } from "../base/errors.ts";
import { isSameType } from "../base/types.ts";
import { sourceNamed } from "../catalog/catalog.ts";
import { type Source, sourceTitle } from "../catalog/source.ts";
import { repeatedIn } from "../catalog/types.ts";
import { constantOf } from "../expressions/index.ts";
import { inferFields, type Part, rowSerde, usesRegistry } from "../formats/index.ts";
import { NameResolver, querySource } from "../plan/analysis/names.ts";
import { needExtensions } from "../plan/base/environment.ts";
import { rowContextOf, scopeOf } from "../plan/base/layout.ts";
import type { PlanEnvironment, QueryRun } from "../plan/index.ts";
import { exactKeysOf } from "../plan/pull/look-ups.ts";
import type { RowValues, Statement, StatementOf } from "../syntax/statements.ts";
import { checkWritable, partColumns } from "./topics.ts";

/** A record for a source's topic. Without a timestamp, it gets the present time. */
export interface NewRecord {
  readonly key: Row;
  readonly value: Row | null;
  readonly timestamp?: number;
}

export interface Write {
  readonly source: Source;
  readonly records: readonly NewRecord[];
}

export type WriteStatement = StatementOf<"insertValues" | "delete">;

export const isWrite = (statement: Statement): statement is WriteStatement =>
  statement.kind === "insertValues" || statement.kind === "delete";

/** Computes the records of a statement. Throws an SqlError if it is refused. */
export function prepareWrite(statement: WriteStatement, environment: PlanEnvironment, run: QueryRun): Write {
  const source = sourceNamed(environment.catalog, statement.name, statement.at);
  checkInsertable(source, environment);
  if (statement.kind === "delete") return { source, records: tombstonesOf(statement, source, environment, run) };
  const ownColumns = [...keyColumns(source.columns), ...valueColumns(source.columns)];
  // Beside the source's own columns, the statement may name ROWTIME, the first of the record's system columns.
  const values = namedValues(statement, ownColumns, [recordColumns[0]!], environment, run);
  return { source, records: [recordOf(source, (name) => values.get(name))] };
}

/** Throws an SqlError unless statements may write rows to this stream or table. */
export function checkInsertable(source: Source, { settings }: Pick<PlanEnvironment, "settings">): void {
  if (!settings.get("ksql.insert.into.values.enabled"))
    throw refusal("Writing rows is switched off. Set ksql.insert.into.values.enabled to true.");
  checkWritable(source);
  if (source.window !== null)
    throw refusal(`The keys of ${sourceTitle(source)} have windows, so only a query can write to it.`);
}

/** Makes a record of the values of columns. A column without a value is null. */
export function recordOf(source: Source, given: (column: string) => Value | undefined): NewRecord {
  const rowOf = (fields: readonly Field[]) => fields.map(({ name }) => given(name) ?? null);
  const missing = keyColumns(source.columns).find(({ name }) => given(name) === undefined);
  const key = rowOf(keyColumns(source.columns));
  if (source.type === "TABLE" && (missing !== undefined || key.every((value) => value === null)))
    throw refusal(
      `A row of ${sourceTitle(source)} needs its primary key. Give ${(missing ?? keyColumns(source.columns)[0]!).name} a value.`,
    );
  const timestamp = given("ROWTIME") ?? undefined;
  if (timestamp !== undefined && !(typeof timestamp === "number" && timestamp >= 0))
    throw refusal(`ROWTIME is ${timestamp}. It must be from 0 to 2^53 milliseconds after 1970.`);
  return { key, value: rowOf(valueColumns(source.columns)), timestamp };
}

/**
 * Evaluates the VALUES of a statement, and returns them by the names of their columns. Without a list of columns, the
 * values are for `defaultFields`, in their order. A list may also name `extraFields`.
 */
export function namedValues(
  { at, columns, name, values }: RowValues & Pick<Statement, "at">,
  defaultFields: readonly Field[],
  extraFields: readonly Field[],
  environment: PlanEnvironment,
  run: QueryRun,
): Map<string, Value> {
  const names = columns.length > 0 ? columns : defaultFields.map((field) => field.name);
  if (names.length !== values.length)
    throw refusal(
      `${name} has the columns ${names.join(", ")}, but there are ${values.length} values. List the columns that you give.`,
      at,
    );
  const twice = repeatedIn(names);
  if (twice !== undefined) throw refusal(`The column ${twice} is listed twice. Remove one of them.`, at);
  const fields = [...defaultFields, ...extraFields];
  const entries = names.map((column, index) => {
    const field = fields.find((each) => each.name === column);
    if (field === undefined)
      throw refusal(
        `${column} cannot be given for ${name}. The columns that can are ${fields.map((each) => each.name).join(", ")}.`,
        at,
      );
    return [
      column,
      constantOf(values[index]!, field.type, scopeOf([], environment), rowContextOf(run, "Insert")),
    ] as const;
  });
  return new Map(entries);
}

/** Returns a tombstone for each key that the WHERE of a DELETE names. */
function tombstonesOf(
  { at, where }: StatementOf<"delete">,
  source: Source,
  environment: PlanEnvironment,
  run: QueryRun,
): NewRecord[] {
  needExtensions(environment, "DELETE", at);
  if (source.type === "STREAM")
    throw refusal(`${source.name} is a stream, and its records cannot be deleted. DELETE works on tables.`, at);
  if (source.isDerived)
    throw refusal(
      `A query keeps ${sourceTitle(source)}, and would still have the row. Delete it from the query's source.`,
      at,
    );
  const condition = new NameResolver([querySource(source, source.name, at)]).qualified(where, "WHERE");
  return exactKeysOf(condition, keyColumns(source.columns), scopeOf([], environment), run).map((key) => ({
    key,
    value: null,
  }));
}

export interface EncodedRecord {
  readonly topic: string;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly timestamp: number | undefined;
}

/**
 * Whether the subject's latest schema has all columns of the key or the value, so that records can be written with it
 * instead of registering a new one. False for a format without a registry or with a fixed schema id.
 */
async function fitsLatestSchema(
  { columns, formats, topic }: Source,
  part: Part,
  registry: RegistryClient | null,
): Promise<boolean> {
  const format = formats[part];
  const fields = partColumns(columns, part);
  if (!usesRegistry(format.name) || format.schemaId !== undefined || fields.length === 0) return false;
  const latest = await inferFields(format, part, topic, registry).catch((error: unknown) => {
    if (error instanceof SqlError) return null;
    throw error;
  });
  if (latest === null) return false;
  const firstType = latest.fields[0]!.type;
  // A single column without a record around it has no name in the schema, so only its type is compared.
  if (format.wrapsSingle === false) return isSameType(firstType, fields[0]!.type);
  // A key of several columns is inferred as a single STRUCT column.
  const schemaFields =
    latest.format.wrapsSingle === false && firstType.kind === "ROW" ? firstType.fields : latest.fields;
  return fields.every(({ name, type }) =>
    schemaFields.some((field) => field.name === name.toUpperCase() && isSameType(field.type, type)),
  );
}

async function writingSerde(source: Source, part: Part, registry: RegistryClient | null): Promise<Serde<Row>> {
  const writesLatest = await fitsLatestSchema(source, part, registry);
  return rowSerde(source.formats[part], part, partColumns(source.columns, part), registry, { writesLatest });
}

/**
 * For INSERT … SELECT, returns the id of the latest key schema of the sink's topic if the key columns fit it, and
 * otherwise undefined. The query writes its keys with that schema. One generated from the sink's columns would have
 * another name and id, so the registry might refuse it, and equal keys would get different bytes.
 */
export async function keySchemaIdOf(sink: Source, registry: RegistryClient | null): Promise<number | undefined> {
  if (!(await fitsLatestSchema(sink, "key", registry))) return undefined;
  assert(registry !== null, "a latest schema can only have come from a registry");
  return (await registry.version(`${sink.topic}-key`, "latest")).id;
}

/** Returns the function that encodes records for a source's topic. It rejects with an SqlError for one that does not fit. */
export function recordEncoder(
  source: Source,
  registry: RegistryClient | null,
): (record: NewRecord) => Promise<EncodedRecord> {
  const { topic } = source;
  const serdes: Partial<Record<Part, Promise<Serde<Row>>>> = {};
  const encode = async (part: Part, row: Row | null) => {
    if (row === null) return null;
    serdes[part] ??= writingSerde(source, part, registry);
    const serde = await serdes[part];
    try {
      await serde.prepareWrite?.(row, { topic, part });
      const bytes = serde.serialize(row, { topic, part }) as Uint8Array | string | null;
      return bytes === null ? null : Buffer.from(bytes);
    } catch (cause) {
      throw new SqlError("run", `The ${part} cannot be written to ${sourceTitle(source)}: ${errorText(cause)}`, null, {
        cause,
      });
    }
  };
  return async ({ key, timestamp, value }) => ({
    topic,
    key: await encode("key", key),
    value: await encode("value", value),
    timestamp,
  });
}
