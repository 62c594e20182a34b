// Finds values that a session with `binlog_row_image` MINIMAL or NOBLOB has left out of a row's new state. A value of
// that time is known if a later change has it in its old row, or if no later change has touched it and the table still
// has it. So the table is queried first, and then the binlog is read ahead to its end. Anything else stays unknown.

import { isDeepStrictEqual } from "node:util";
import { mebibyte } from "@blumfeld/core/base";
import type { EventBody, EventHeader } from "../binlog/events.ts";
import type { Row, RowChange } from "../binlog/rows.ts";
import type { TableMap } from "../binlog/table-map.ts";
import type { LogStart } from "../position/log-position.ts";
import { ServerError } from "../protocol/errors.ts";
import type { TableDefinition } from "../tables/definitions.ts";
import { boundaryOf } from "../transactions/boundaries.ts";
import type { RowFormat } from "../values/table-format.ts";
import { yielding } from "./held-tables.ts";
import { deniedNumbers } from "./problems.ts";
import type { ServerFacts } from "./server-facts.ts";
import type { Sessions } from "./sessions.ts";
import { isMissing } from "./snapshot-schema.ts";
import { columnList, quoteName, quoteTable, quoteText } from "./sql-text.ts";
import { pastEvents } from "./stream.ts";

export interface ValueSearch {
  readonly definition: TableDefinition;
  readonly format: RowFormat;
  /** All changes of one event. */
  readonly changes: readonly (RowChange | null)[];
  /** For the changes that lack values, by their numbers: the columns that are wanted. */
  readonly wanted: ReadonlyMap<number, readonly number[]>;
  /** A position in the event's file, at the beginning of its transaction or before it. */
  readonly transaction: LogStart;
  readonly header: EventHeader;
}

/** For changes and columns by their numbers, values in the form of `RowFormat.fromLog`. */
export type FoundValues = ReadonlyMap<number, ReadonlyMap<number, unknown>>;

/** If the connector is further behind than this, reading ahead for each change would keep it from ever catching up. */
const aheadBytesMax = 64 * mebibyte;
const unknownColumnNumber = 1054;

interface Need {
  readonly change: number;
  readonly key: readonly unknown[];
  /** The columns that no later change has mentioned yet. */
  readonly open: Set<number>;
  readonly found: Map<number, unknown>;
}

export async function findValues(sessions: Sessions, facts: ServerFacts, search: ValueSearch): Promise<FoundValues> {
  const { changes, definition, format, wanted } = search;
  const keys = definition.keyColumns.map((name) => definition.columns.findIndex((column) => column.name === name));
  if (keys.length === 0 || definition.rowEndColumn !== undefined) return new Map();
  const needs: Need[] = [];
  const onLater = (change: RowChange | null): void => {
    if (change?.before == null) return;
    const { after, before } = change;
    const isRow = (row: Row | null, { key }: Need): boolean =>
      row !== null && keys.every((column, index) => isDeepStrictEqual(row[column], key[index]));
    for (const need of needs.filter((each) => each.open.size > 0 && isRow(before, each)))
      for (const column of need.open) {
        if (before[column] !== undefined) need.found.set(column, format.fromLog(before)[column]);
        if (before[column] !== undefined || after?.[column] !== undefined || !isRow(after, need))
          need.open.delete(column);
      }
  };
  for (const [index, change] of changes.entries()) {
    onLater(change);
    const key = keys.map((column) => change?.after?.[column]);
    if (wanted.has(index) && !key.includes(undefined))
      needs.push({ change: index, key, open: new Set(wanted.get(index)), found: new Map() });
  }
  const present = await presentRows(sessions, search, keys, needs);
  const isComplete = await readAhead(sessions, facts, search, onLater);
  for (const need of needs) {
    const row = isComplete ? present.get(need) : undefined;
    if (row !== undefined) for (const column of need.open) need.found.set(column, row[column]);
  }
  return new Map(needs.map(({ change, found }) => [change, found]));
}

/** The rows as they are now. The lock waits for a transaction that the binlog has already, and queries do not see yet. */
async function presentRows(
  sessions: Sessions,
  { changes, definition, format }: ValueSearch,
  keys: readonly number[],
  needs: readonly Need[],
) {
  const rows = new Map<Need, readonly unknown[]>();
  const connection = await sessions.connect();
  try {
    for (const need of needs) {
      const values = format.fromLog(changes[need.change]!.after!);
      const literals = keys.map((column) => literalOf(values[column], definition.columns[column]!.typeName));
      if (literals.includes(null)) continue;
      const conditions = definition.keyColumns.map((name, index) => `${quoteName(name)} = ${literals[index]}`);
      const sql = `SELECT ${columnList(definition)} FROM ${quoteTable(definition)} WHERE ${conditions.join(" AND ")} LOCK IN SHARE MODE`;
      await yielding(sessions, connection, definition, async () => {
        for await (const [row] of connection.rows(sql)) rows.set(need, format.fromText(row!));
      });
    }
  } catch (error) {
    // The table was dropped or altered since, or the user may not read it. The values then stay unknown.
    const number = error instanceof ServerError ? error.number : 0;
    if (!isMissing(error) && number !== unknownColumnNumber && !deniedNumbers.has(number)) throw error;
  } finally {
    sessions.end(connection);
  }
  return rows;
}

/** Null for a type other than integers, strings and bytes. */
function literalOf(value: unknown, typeName: string): string | null {
  if (typeof value === "string") return quoteText(value);
  if (Buffer.isBuffer(value) && /BINARY|BLOB/.test(typeName)) return `x'${value.toString("hex")}'`;
  if (!/^(\w*INT\w*|SERIAL)\b/.test(typeName) || /POINT/.test(typeName)) return null;
  return String(
    typeof value === "bigint" && /UNSIGNED|ZEROFILL|SERIAL/.test(typeName) ? BigInt.asUintN(64, value) : value,
  );
}

/** Calls `onLater` for the table's changes after the event. Resolves with false if there may be further ones. */
async function readAhead(
  sessions: Sessions,
  facts: ServerFacts,
  search: ValueSearch,
  onLater: (change: RowChange) => void,
): Promise<boolean> {
  const { definition, header: own, transaction } = search;
  const written = (name: string): string =>
    facts.variables.get("lower_case_table_names") === "0" ? name : name.toLowerCase();
  const isTable = (map: TableMap): boolean =>
    written(map.table) === definition.name && written(map.database) === definition.database;
  const wordsOf = (text: string): string[] => text.toLowerCase().match(/[\p{L}\p{N}_$]+/gu) ?? [];
  /** Whether a statement may alter the table or change its rows. */
  const isMentioned = (sql: Buffer): boolean => {
    const words = new Set(wordsOf(sql.toString("utf8")));
    return wordsOf(definition.name).every((word) => words.has(word));
  };
  const maps = new Map<number, TableMap>();
  let isBehindEvent = false;
  let bytes = 0;
  for await (const { body: outer, header } of pastEvents(sessions, facts, transaction, false)) {
    // The event is not found if it is part of a compressed transaction, or of an XA transaction that was prepared earlier.
    if (!isBehindEvent && header.endPosition > own.endPosition) return false;
    if (isBehindEvent) bytes += header.bytes;
    if (bytes > aheadBytesMax) return false;
    const bodies: readonly EventBody[] = outer.kind === "transaction" ? outer.events.map(({ body }) => body) : [outer];
    for (const body of bodies) {
      if (body.kind === "tableMap") maps.set(body.map.id, body.map);
      if (body.kind === "query" && isBehindEvent && boundaryOf(body) === null && isMentioned(body.sql)) return false;
      const map = body.kind === "rows" ? maps.get(body.tableId) : undefined;
      if (body.kind !== "rows" || map === undefined || !isTable(map)) continue;
      if (isBehindEvent && map.types.length !== definition.columns.length) return false;
      if (isBehindEvent) for (const change of body.rows(map)) onLater(change);
      else isBehindEvent = isDeepStrictEqual(header, own);
    }
  }
  return isBehindEvent;
}
