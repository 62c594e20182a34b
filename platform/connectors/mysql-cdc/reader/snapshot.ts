// Takes a snapshot: reads the definitions and rows of the tables as they were at one moment, and finds the position of this moment in the binlog.

import type { Position, SourceRecord } from "@blumfeld/connect";
import { RetriableError } from "@blumfeld/connect";
import type { Logger } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type {
  ChangeRecords,
  ColumnRules,
  RecordQueue,
  Row,
  SchemaChangeRecords,
  SnapshotMark,
  TableChoice,
} from "../../cdc/index.ts";
import { heartbeatRecord, type LockHolder, type NamePatterns, watchingLocks } from "../../cdc/index.ts";
import type { SchemaChange } from "../ddl/statements.ts";
import { shownChanges } from "../history/history-record.ts";
import { originField } from "../position/log-origin.ts";
import type { LogStart } from "../position/log-position.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import type { TableDefinition, TableName } from "../tables/definitions.ts";
import type { RowFormats } from "../values/table-format.ts";
import { HeldTables } from "./held-tables.ts";
import { idOf, type SchemaStore } from "./schema-store.ts";
import type { ServerFacts } from "./server-facts.ts";
import { originAt, serverLog } from "./server-history.ts";
import type { Sessions } from "./sessions.ts";
import { beginSnapshot } from "./snapshot-lock.ts";
import { tableRows } from "./snapshot-query.ts";
import {
  databaseDefinitions,
  type FoundTable,
  findTables,
  isMissing,
  isUnchanged,
  readDefinitions,
} from "./snapshot-schema.ts";
import type { ChangePlace, SourceFields } from "./source-fields.ts";
import { quoteTable } from "./sql-text.ts";
import { type Queries, Watchdog } from "./watchdog.ts";

export interface SnapshotOptions {
  readonly sessions: Sessions;
  readonly facts: ServerFacts;
  readonly store: SchemaStore;
  readonly choice: TableChoice;
  readonly columns: ColumnRules;
  readonly formats: RowFormats;
  readonly source: SourceFields;
  readonly records: ChangeRecords;
  readonly schemaRecords: SchemaChangeRecords | null;
  readonly hasComments: boolean;
  readonly queue: RecordQueue;
  readonly logger: Logger;
  readonly nowMs: () => number;
  /** Whether the binlog before this snapshot is lost, so that the schema history may have tables that are gone. */
  readonly followsGap?: boolean;
  readonly isUnlocked: boolean;
  /** `snapshot.locking.mode=extended`: writers wait until the snapshot has ended. */
  readonly isLockKept: boolean;
  /** Sends the deletions of rows of `tables` that earlier records may lack, up to the snapshot's position `end`. */
  readonly sendRemovals: (tables: readonly TableName[], end: LogStart) => Promise<void>;
  /** Called when the store has the definitions, with the tables whose rows are read next. */
  readonly onTables: (tables: readonly TableName[]) => Promise<void>;
  readonly lockTimeoutMs: number;
  /** Whether the schema history gets the definitions of all tables, and not only of those that the connector reads. */
  readonly wantsAllDefinitions: boolean;
  readonly order: "disabled" | "ascending" | "descending";
  /** The query that `snapshot.select.statement.overrides.TABLE` sets for the rows of a table. Undefined if there is none. */
  readonly queryOf: (table: string) => string | undefined;
}

/** The number of MySQL's error for reading a table whose definition has changed since the transaction began. */
export const definitionChanged = 1412;
const again = "the snapshot begins again, because";

/** The connections and the progress of one attempt. */
interface SnapshotRun {
  readonly reader: ServerConnection;
  readonly guard: ServerConnection;
  readonly locker: ServerConnection | null;
  readonly held: HeldTables;
  readonly watchdog: Watchdog;
  rowCount: number;
}

export class Snapshot {
  readonly #options: SnapshotOptions;

  constructor(options: SnapshotOptions) {
    this.#options = options;
  }

  /**
   * Reads the definitions of the tables, and the rows of those that match `rowsOf`; with null, no rows. Returns the position at which the connector continues
   * in the binlog.
   */
  async read(rowsOf: NamePatterns | null): Promise<LogStart> {
    const { logger, sessions } = this.#options;
    const reader = await sessions.connect();
    const guard = await sessions.connect();
    const locker = this.#options.isLockKept ? await sessions.connect() : null;
    const watchdog = new Watchdog({ sessions, logger, timers: systemTimers });
    const run: SnapshotRun = { reader, guard, locker, watchdog, held: new HeldTables(sessions), rowCount: 0 };
    const close = (): void => {
      run.held.close();
      watchdog.close();
      for (const connection of [guard, reader, locker]) if (connection !== null) sessions.end(connection);
    };
    const holder: LockHolder = {
      timers: systemTimers,
      logger,
      isBlocking: run.held.isBlocking,
      isRepeatable: () => true,
      rowCount: () => run.rowCount,
      giveWay() {
        run.held.evict(sessions.idOf(reader));
        close();
      },
    };
    try {
      return await watchingLocks(holder, () => this.#read(run, rowsOf));
    } catch (error) {
      if (error instanceof ServerError && error.number === definitionChanged)
        throw new RetriableError(`${again} a table was altered meanwhile: ${error.message}`, { cause: error });
      throw error;
    } finally {
      close();
    }
  }

  async #read(run: SnapshotRun, rowsOf: NamePatterns | null): Promise<LogStart> {
    const { facts, logger, sessions, source } = this.#options;
    const { locker, reader, watchdog } = run;
    const guard = await watchdog.pulseOn(run.guard);
    await watchdog.watch(reader, guard);
    const found = await findTables(guard);
    const captured = await this.#hold(guard, run.held, found);
    const place = await beginSnapshot(reader, { ...this.#options, tables: captured, locker });
    if (locker !== null) await watchdog.pulseOn(locker);
    await reader.query("SAVEPOINT unlocked");
    const start = { ...place, origin: await originAt(serverLog(sessions, facts), place, source.block.epoch) };
    await this.#checkNoneIsNew(guard, found);
    logger.info(
      { file: start.file, position: start.position, gtids: start.gtids, tables: captured.length },
      "the snapshot begins",
    );
    const offset = { ...this.#offsetOf(start), [originField]: start.origin };
    const changes = await this.#readSchema(reader, found, offset);
    await guard.query("ROLLBACK AND NO CHAIN NO RELEASE");
    await releaseTables(run);
    const wanted =
      rowsOf === null
        ? []
        : captured.filter(({ database, name }) => rowsOf.isEmpty || rowsOf.matches(`${database}.${name}`));
    await this.#options.onTables(wanted);
    if (wanted.length > 0) await this.#options.sendRemovals(wanted, start);
    await this.#sendSchema(changes, start, offset, rowsOf === null);
    await this.#readTables(run, this.#ordered(wanted), start, offset);
    logger.info({}, "the snapshot is complete");
    return start;
  }

  /** A table that was created between the listing and the snapshot's position is in neither the snapshot nor the binlog. */
  async #checkNoneIsNew(connection: Queries, found: readonly FoundTable[]): Promise<void> {
    const known = new Set(found.map(quoteTable));
    const added = (await findTables(connection)).find(
      (table) => this.#options.store.reads(table) && !known.has(quoteTable(table)),
    );
    if (added !== undefined) throw new RetriableError(`${again} ${added.database}.${added.name} was created meanwhile`);
  }

  /**
   * Begins a transaction on the connection `guard`, and queries each table that the connector reads. Returns the tables that exist. Until the transaction ends,
   * the server lets nobody alter these tables, so that their definitions fit the rows.
   */
  async #hold(guard: Queries, held: HeldTables, found: readonly FoundTable[]): Promise<FoundTable[]> {
    const existing: FoundTable[] = [];
    // The guard must not wait long for one table while it holds others.
    await guard.query("SET SESSION lock_wait_timeout=1");
    await guard.query("START TRANSACTION");
    for (const table of found.filter((each) => this.#options.choice.has(idOf(each))))
      try {
        await guard.query(`SELECT 1 FROM ${quoteTable(table)} LIMIT 0`);
        existing.push(table);
        held.tables.push(table);
      } catch (error) {
        // A table that was dropped after the tables were listed is not part of the snapshot.
        if (!isMissing(error)) throw error;
      }
    return existing;
  }

  /**
   * Reads only the definitions of the tables, because the schema history has lost them. They are stored for the position `at`, from which the binlog is read
   * on. This is right only if no table was altered since then.
   */
  async recoverDefinitions(at: Position): Promise<void> {
    const { logger, sessions } = this.#options;
    const reader = await sessions.connect();
    const found = await findTables(reader);
    await this.#readSchema(reader, found, at);
    sessions.end(reader);
    logger.info({ tables: found.length }, "the definitions of tables were read again");
  }

  #offsetOf({ file, gtids, position }: LogStart): Position {
    const seconds = Math.floor(this.#options.nowMs() / 1000);
    return { ts_sec: seconds, file, pos: position, ...(gtids === null ? {} : { gtids }), snapshot: "INITIAL" };
  }

  #placeOf({ file, position }: LogStart, timeUs: number): ChangePlace {
    return { serverId: 0, gtid: null, file, position, thread: null, query: null, timeUs: BigInt(timeUs) };
  }

  #ordered(tables: readonly FoundTable[]): readonly FoundTable[] {
    const { order } = this.#options;
    if (order === "disabled") return tables;
    const sign = order === "ascending" ? 1 : -1;
    return [...tables].sort((one, other) => sign * (one.rowCount - other.rowCount));
  }

  /** Reads the definitions into the catalog and the schema history. Returns those for the topic with schema changes. */
  async #readSchema(reader: ServerConnection, found: readonly FoundTable[], offset: Position): Promise<SchemaChange[]> {
    const { choice, facts, nowMs, store, wantsAllDefinitions } = this.#options;
    const tables = wantsAllDefinitions ? found : found.filter((table) => store.reads(table));
    const changes = await readDefinitions(reader, tables, { facts, store, wantsDatabases: wantsAllDefinitions });
    const withTables = new Set(tables.map(({ database }) => database));
    const isLacking = (name: string, charset: string): boolean =>
      choice.hasNamespace(name) &&
      (wantsAllDefinitions ? !withTables.has(name) : charset !== facts.variables.get("character_set_server"));
    const others = await databaseDefinitions(reader, isLacking, store);
    const drops = this.#options.followsGap === true ? await store.dropsOfAll() : [];
    await store.record([...drops, ...changes, ...others], offset, nowMs());
    return changes;
  }

  /** `isAll`: no rows follow, so the last of these records ends the snapshot. */
  async #sendSchema(
    changes: readonly SchemaChange[],
    start: LogStart,
    offset: Position,
    isAll: boolean,
  ): Promise<void> {
    const { nowMs, queue, records } = this.#options;
    const place = this.#placeOf(start, nowMs() * 1000);
    const shown = changes.filter((change) => this.#isShown(change));
    if (shown.length > 0) records.place(offset);
    for (const change of shown) {
      const mark = isAll && change === shown.at(-1) ? "last" : "true";
      await queue.add([this.#schemaRecordOf(change, place, offset, mark)], 4096);
    }
  }

  #isShown({ changes, database }: SchemaChange): boolean {
    const { choice, schemaRecords, store } = this.#options;
    if (schemaRecords === null) return false;
    if (changes.length > 0) return changes.some((change) => store.isCaptured(change));
    return database === "" || choice.hasNamespace(database);
  }

  #schemaRecordOf(
    { changes, database, ddl }: SchemaChange,
    place: ChangePlace,
    offset: Position,
    mark: SnapshotMark,
  ): SourceRecord {
    const { hasComments, nowMs, schemaRecords, source } = this.#options;
    const table = changes[0]?.table.name ?? null;
    return schemaRecords!.of(
      {
        databaseName: database,
        schemaName: null,
        ddl,
        tableChanges: shownChanges(changes, hasComments),
        source: source.of(place, database, table, 0, mark),
        offset,
      },
      nowMs(),
    );
  }

  async #readTables(run: SnapshotRun, tables: readonly TableName[], start: LogStart, offset: Position): Promise<void> {
    const { facts, formats, logger, store } = this.#options;
    const { reader } = run;
    const place = this.#placeOf(start, Number(offset.ts_sec) * 1_000_000);
    const rows = new SnapshotRows(this.#options, place, offset);
    for (const table of tables) {
      const definition = store.catalog.table(table);
      if (definition === null) continue;
      const name = `${table.database}.${table.name}`;
      await releaseTables(run);
      // An ALTER TABLE that copies no rows, and a RENAME TABLE, give no error when the table is read.
      if (!(await isUnchanged(reader, definition, facts)))
        throw new RetriableError(`${again} ${name} was altered meanwhile`);
      run.held.tables.push(table);
      const format = formats.of(definition);
      let count = 0;
      for await (const batch of tableRows(reader, definition, this.#options)) {
        count += batch.length;
        for (const row of batch) {
          run.rowCount++;
          const wait = rows.add(definition, format.fromText(row));
          if (wait !== null) await wait;
        }
      }
      logger.info({ table: name, rows: count }, "the snapshot has read a table");
    }
    run.held.tables = [];
    this.#options.sessions.end(reader);
    await rows.end();
  }
}

/** Lets migrations alter the tables that were read. The transaction keeps its view of the others. */
async function releaseTables({ held, reader }: SnapshotRun): Promise<void> {
  held.tables = [];
  await reader.query("ROLLBACK TO SAVEPOINT unlocked");
}

/** Makes records of a snapshot's rows. Each row waits for the next one, because the record of the last row has to say that it is the last. */
class SnapshotRows {
  readonly #options: SnapshotOptions;
  readonly #place: ChangePlace;
  readonly #offset: Position;
  #last: { readonly table: TableDefinition; readonly row: Row; readonly isFirst: boolean } | null = null;
  #isFirst = true;

  constructor(options: SnapshotOptions, place: ChangePlace, offset: Position) {
    this.#options = options;
    this.#place = place;
    this.#offset = offset;
  }

  add(table: TableDefinition, row: Row): Promise<void> | null {
    const last = this.#last;
    const isFirst = last?.table !== table;
    this.#last = { table, row, isFirst };
    if (last === null) return null;
    const inner = last.isFirst ? "first_in_data_collection" : "true";
    const mark = this.#isFirst ? "first" : isFirst ? "last_in_data_collection" : inner;
    return this.#send(last.table, last.row, mark, this.#offset);
  }

  /** Sends the last row, with the offset that says that the snapshot is complete. If there were no rows, a heartbeat has this offset. */
  async end(): Promise<void> {
    const { nowMs, queue, records } = this.#options;
    const { snapshot: _, ...complete } = this.#offset;
    if (this.#last !== null) return void (await this.#send(this.#last.table, this.#last.row, "last", complete));
    const place = { partition: records.partition, offset: records.place(complete) };
    await queue.add([{ ...heartbeatRecord(records.names, place, nowMs()), isMilestone: true }], 512);
  }

  #send(definition: TableDefinition, row: Row, mark: SnapshotMark, offset: Position): Promise<void> | null {
    const { formats, queue, records, source } = this.#options;
    // The first offset is stored at once, so that another attempt knows since when rows may have been deleted.
    const isMilestone = this.#isFirst || mark === "last";
    this.#isFirst = false;
    const { database, name } = definition;
    const made = records.of({
      op: "r",
      table: formats.of(definition).table,
      before: null,
      after: row,
      source: source.of(this.#place, database, name, 0, mark),
      offset,
    });
    const marked = isMilestone ? made.map((record) => ({ ...record, isMilestone: true })) : made;
    return queue.add(marked, rowBytes(row));
  }
}

export function rowBytes(row: Row): number {
  let bytes = 512;
  for (const value of row)
    bytes += typeof value === "string" ? value.length * 2 : Buffer.isBuffer(value) ? value.length : 16;
  return bytes;
}
