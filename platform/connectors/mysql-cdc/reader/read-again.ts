// MySQL's part in reading one table again: a snapshot on a connection of its own, and its place in the binlog.

import { RetriableError, type SourceRecord } from "@blumfeld/connect";
import { backoffMs, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import {
  type ChangeRecords,
  type Table,
  type TableId,
  type TableReading,
  type TableRecords,
  watchingLocks,
} from "../../cdc/index.ts";
import { isAtOrBefore, type LogStart } from "../position/log-position.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import { withBooleans } from "../tables/definitions.ts";
import { HeldTables } from "./held-tables.ts";
import type { LogProgress } from "./log-progress.ts";
import { explained } from "./problems.ts";
import type { SchemaStore } from "./schema-store.ts";
import { definitionChanged, rowBytes, type SnapshotOptions } from "./snapshot.ts";
import { beginSnapshot, currentStart } from "./snapshot-lock.ts";
import { tableRows } from "./snapshot-query.ts";
import { type FoundTable, findTables, isMissing, readDefinitions } from "./snapshot-schema.ts";
import type { SourceFields } from "./source-fields.ts";
import { quoteTable } from "./sql-text.ts";
import { Watchdog } from "./watchdog.ts";

export interface ResyncParts {
  readonly options: SnapshotOptions;
  readonly progress: LogProgress;
  /** Returns an empty store that writes no history. */
  readonly scratchStore: () => SchemaStore;
}

const pauseMsMin = 5;
const pauseMsMax = 500;
/** The source fields of a record that has no place in the binlog. */
const noPlace = { serverId: 0, gtid: null, file: "", position: 0, thread: null, query: null, timeUs: 0n };

const withoutColumns = (id: TableId): Table => ({ id, columns: [], keyColumns: [] });

/** Tells the resyncs how this connector names the topics and makes the records of tables. */
export function tableRecordsOf(records: ChangeRecords, source: SourceFields): TableRecords {
  return {
    partition: records.partition,
    topicOf: (id) => records.names.ofTable(id),
    unicodeStrategy: records.names.unicodeStrategy,
    sampleTruncate: (id) =>
      records.ofReading(withoutColumns(id), null, source.of(noPlace, id.namespace, id.name, 0, "false")),
  };
}

/**
 * Sends all rows of a table again, on a connection of its own. Throws a RetriableError if the reading should begin
 * again, because the table was created, altered or dropped meanwhile.
 */
export async function readAgain(parts: ResyncParts, id: TableId, reading: TableReading): Promise<void> {
  const { choice, logger, sessions } = parts.options;
  if (!choice.has(id)) throw new Error("the connector does not get its changes; add it to table.include.list");
  let connection: ServerConnection | undefined;
  const held = new HeldTables(sessions);
  const watchdog = new Watchdog({ sessions, logger, timers: systemTimers });
  const close = (): void => {
    watchdog.close();
    held.close();
    if (connection !== undefined) sessions.end(connection);
  };
  reading.signal.addEventListener("abort", close, { once: true });
  const giveWay = (): void => {
    if (connection !== undefined) held.evict(sessions.idOf(connection));
    reading.lockHolder.giveWay();
  };
  try {
    await watchingLocks(
      // MySQL takes a second to show that a migration waits, which leaves no reading time to finish.
      {
        ...reading.lockHolder,
        isRepeatable: () => true,
        giveWay,
        timers: systemTimers,
        logger,
        isBlocking: held.isBlocking,
      },
      async () => {
        connection = await sessions.connect();
        await watchdog.watch(connection);
        await read(parts, id, reading, connection, held);
      },
    );
  } catch (error) {
    if (error instanceof ServerError && error.number === definitionChanged)
      throw new RetriableError(`a table was altered while it was read again: ${error.message}`, { cause: error });
    if (isMissing(error) && held.tables.length === 0)
      throw new RetriableError(`a table was dropped while it was read again: ${(error as Error).message}`);
    throw explained(error, null);
  } finally {
    reading.signal.removeEventListener("abort", close);
    close();
  }
}

/**
 * Takes the reading through its steps: holds the table's changes from the binlog's present end on, takes a snapshot,
 * lets the binlog reach the snapshot, and sends the rows. For a table that does not exist, it sends no rows.
 */
async function read(
  parts: ResyncParts,
  id: TableId,
  reading: TableReading,
  connection: ServerConnection,
  held: HeldTables,
) {
  const { options, progress } = parts;
  const { facts, formats, nowMs, records, source } = options;
  const sent = await progress.reach(await currentStart(connection, facts), reading.signal, () => reading.hold());
  const findTable = async () =>
    (await findTables(connection)).find(({ database, name }) => database === id.namespace && name === id.name);
  const found = await findTable();
  const start = await snapshotAfter(sent, found, connection, options, reading.signal);
  // The snapshot would replace the new table's first changes, although none of its rows would be read.
  if (found === undefined && (await findTable()) !== undefined)
    throw new RetriableError(`${id.namespace}.${id.name} was created while it was read again`);
  // A tombstone has no position, so that of its group's first record counts.
  reading.setSnapshotFilter((record, group) => isBefore(record.value === null ? group[0]! : record, start));
  const store = parts.scratchStore();
  if (found !== undefined) {
    // From this query on, nobody can alter the table, so the definition fits the rows.
    await connection.query(`SELECT 1 FROM ${quoteTable(found)} LIMIT 0`);
    held.tables.push(found);
    await readDefinitions(connection, [found], { facts, store, wantsDatabases: false });
  }
  await progress.reach(start, reading.signal);
  const described = found === undefined ? null : store.catalog.table(found);
  const definition = described && withBooleans(described, options.store.catalog.table(described));
  if (definition !== null) await formats.prepare(definition);
  const format = definition === null ? null : formats.of(definition);
  const place = { ...noPlace, file: start.file, position: start.position, timeUs: BigInt(nowMs()) * 1000n };
  // No change lies at this position, so the row's number is free to put two readings of an idle server in order.
  const at = source.of(place, id.namespace, id.name, reading.attempt, "incremental");
  await reading.begin(records.ofReading(format?.table ?? withoutColumns(id), null, at), found?.rowCount || null);
  if (definition === null || format === null) return;
  for await (const batch of tableRows(connection, definition, options))
    for (const text of batch) {
      const row = format.fromText(text);
      const room = reading.add(records.ofReading(format.table, row, at), rowBytes(row));
      if (room !== null) await room;
    }
}

/**
 * Begins a snapshot that sees every change up to `sent`, and returns its position. It may take several attempts,
 * because MariaDB sends a transaction a moment before queries see it.
 */
async function snapshotAfter(
  sent: LogStart,
  table: FoundTable | undefined,
  connection: ServerConnection,
  options: SnapshotOptions,
  signal: AbortSignal,
): Promise<LogStart> {
  const tables = table === undefined ? [] : [table];
  for (let attempt = 0; ; attempt++) {
    const start = await beginSnapshot(connection, { ...options, tables, locker: null, locksOnlyTables: true });
    if (isAtOrBefore({ ...sent, gtids: null }, start, options.facts.isMariadb)) return start;
    await connection.query("ROLLBACK");
    await sleep(systemTimers, backoffMs(pauseMsMin, pauseMsMax, attempt), signal);
    signal.throwIfAborted();
  }
}

/** Whether a change lies before this position in the binlog. */
function isBefore({ value }: SourceRecord, start: LogStart): boolean {
  const { file, pos } = (value as { readonly source: { readonly file: string; readonly pos: bigint } }).source;
  return !isAtOrBefore(start, { file, position: Number(pos), gtids: null, eventsDone: 0, rowsDone: 0 }, false);
}
