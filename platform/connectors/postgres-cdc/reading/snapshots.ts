// Reads whole tables: in the first snapshot, and in those that a signal asks for, during which the connector reads no changes from the write-ahead log.
import type { Position } from "@blumfeld/connect";
import { systemTimers } from "@blumfeld/host/process";
import {
  GaveWay,
  type LockHolder,
  type Loss,
  NamePatterns,
  positionRecord,
  type SnapshotRequest,
  staleRows,
  tableText,
  watchingLocks,
} from "../../cdc/index.ts";
import type { Session } from "../base/database.ts";
import { snapshotOffset } from "../base/position.ts";
import { isFiltered, keepsLocks } from "../base/settings.ts";
import { literal } from "../base/sql.ts";
import { VisibleTransactions } from "../base/visible-transactions.ts";
import { TableCatalog, type TableFacts } from "../catalog/tables.ts";
import { blockingCheck } from "./locks.ts";
import { chosenTables, type Running } from "./running.ts";
import type { CreatedSlot, SlotFacts } from "./slot.ts";
import { readTables, type SnapshotRow } from "./snapshot.ts";
import { checkRowSecurity, holdTables, locksAtOnce, TableAltered } from "./snapshot-guard.ts";
import type { TableWatch } from "./table-watch.ts";
import { withWatchdog } from "./watchdog.ts";

export const readOnly = "BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY";
const attemptsMax = 3;

interface FirstSnapshot {
  readonly created: CreatedSlot | null;
  readonly slot: SlotFacts | null;
  /** Gets the tables as the snapshot sees them. Missing in a dry run. */
  readonly watch?: TableWatch;
  /** Ends the transaction that has exported the slot's snapshot. CREATE INDEX CONCURRENTLY would wait for it. */
  readonly endExport?: () => Promise<unknown>;
}

/**
 * Takes the first snapshot. Returns the offset at which the connector then continues in the write-ahead log.
 *
 * `prepared`: the tables for which the publication was made. More tables may have been created since then, while the replication slot waited for open
 * transactions to end. The snapshot reads those too if the publication includes them, because the log may lack their first rows.
 *
 * If the slot is older than the snapshot, the connector finds some changes in the log that the snapshot already contains.
 */
export async function readFirst(
  running: Running,
  prepared: readonly TableFacts[],
  { created, endExport, slot, watch }: FirstSnapshot,
): Promise<Position> {
  const { queue, records, resyncs, session, signal } = running;
  await session.query(readOnly);
  if (created !== null) await session.query(`SET TRANSACTION SNAPSHOT ${literal(created.snapshot)}`);
  await endExport?.();
  const now = await momentOf(session);
  const tables = (await chosenTables(running)).filter(
    ({ oid }) => !isFiltered(running.config) || prepared.some((table) => table.oid === oid),
  );
  await watch?.check({ isSnapshot: true });
  const visible = created === null && slot !== null ? now.visible : null;
  const place = { lsn: created?.lsn ?? slot?.confirmedLsn ?? now.lsn, timeUs: now.timeUs, txId: now.txId, visible };
  const offset = records.place(snapshotOffset(place, false));
  running.catalog.keys.expect(0n, tables);
  running.catalog.keys.onReached(0n);
  records.startAt(offset);
  const finish = (): Position => {
    const end = records.place(snapshotOffset(place, true));
    // Does not wait if the queue is full, because this is only one record. The reader waits for room when it adds the first change after the snapshot.
    queue.add([{ ...positionRecord(records, end), isMilestone: true }], 0);
    return end;
  };
  const unread = [...ordered(running, tables)];
  const isResumable =
    resyncs.isAutomatic &&
    watch !== undefined &&
    unread.every((table) => watch.isCaptured(table)) &&
    !/initial_only/i.test(running.config["snapshot.mode"] ?? "");
  const onRead = (name: string): void =>
    void unread.splice(0, unread.findIndex((each) => tableText(each) === name) + 1);
  try {
    await readAll(running, [...unread], { ...place, offset }, { isResumable, onRead });
  } catch (error) {
    // Beginning again might never end on a database with frequent migrations. Resyncs lock one table at a time.
    if (error instanceof GaveWay && isResumable && !signal.aborted) {
      await resyncs.report({ losses: unread.map(leftUnread) });
      finish();
    }
    throw error;
  }
  return signal.aborted ? offset : finish();
}

function leftUnread(table: TableFacts): Loss {
  const text = `The snapshot gave way to a migration before it had all rows of ${tableText(table)}.`;
  return staleRows(table, "snapshot", text);
}

/** Takes the snapshot of some tables that a signal asks for. `offset`: the place at which the connector continues in the write-ahead log afterwards. */
export async function readForSignal(running: Running, request: SnapshotRequest, offset: Position): Promise<void> {
  const patterns = new NamePatterns(request.tables);
  for (let attempt = 1; ; attempt++)
    try {
      const tables = (await chosenTables(running)).filter((table) => patterns.matches(TableCatalog.nameOf(table)));
      return await readRequested(running, tables, request, offset);
    } catch (error) {
      // A signal from a topic or a file does not come again after a reconnect, so the new attempt is made here.
      if (!(error instanceof TableAltered || error instanceof GaveWay) || attempt === attemptsMax) throw error;
    }
}

async function readRequested(
  running: Running,
  tables: readonly TableFacts[],
  request: SnapshotRequest,
  offset: Position,
): Promise<void> {
  const conditions = new Map(
    tables.flatMap((table) => {
      const name = TableCatalog.nameOf(table);
      const found = request.conditions.find((each) => new NamePatterns([each.table]).matches(name));
      return found === undefined ? [] : [[name, found.filter] as const];
    }),
  );
  // The snapshot gets a connection of its own, because closing the connection is the only way to stop reading a table.
  const session = await running.database.connect();
  try {
    await session.query(readOnly);
    const { lsn, timeUs, txId } = await momentOf(session);
    await readAll({ ...running, session }, tables, { lsn, timeUs, txId, offset }, { conditions });
  } finally {
    await session.close();
  }
}

/**
 * Returns the moment whose data the transaction sees, in all forms that are needed: as a place in the write-ahead log, a time and a set of transactions. Call
 * this before the transaction reads anything, because its first query may determine this moment.
 */
export async function momentOf(session: Session) {
  const lsn = "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END";
  const [row] = await session.query<Record<"lsn" | "seen" | "us", string>>(
    `SELECT (${lsn} - '0/0')::text AS lsn, txid_current_snapshot()::text AS seen, (extract(epoch FROM clock_timestamp()) * 1000000)::int8::text AS us`,
  );
  // Reading a table may take longer than the database's limit for statements.
  await session.query("SET LOCAL statement_timeout = 0");
  const { lsn: at, seen, us } = row!;
  return {
    lsn: BigInt(at),
    timeUs: BigInt(us),
    // The id of the newest transaction that had begun when the snapshot was taken. The snapshot's records have it in `source.txId`.
    txId: Number((BigInt(seen.split(":")[1]!) - 1n) & 0xffffffffn),
    visible: VisibleTransactions.parse(`${seen}/${at}`),
  };
}

export function lacksColumns(table: string, columns: readonly string[]): Loss {
  const text = `The query in snapshot.select.statement.overrides.${table} lacks ${columns.join(", ")}, so the snapshot's records have null or zero there. Add them to the query, or to column.exclude.list.`;
  return { table, about: "query", needs: "rows", kind: "missing", text };
}

function ordered({ config }: Running, tables: readonly TableFacts[]): readonly TableFacts[] {
  const included = NamePatterns.of(config["snapshot.include.collection.list"]);
  const chosen = tables.filter((table) => included.isEmpty || included.matches(TableCatalog.nameOf(table)));
  const order = (config["snapshot.tables.order.by.row.count"] ?? "disabled").trim().toLowerCase();
  if (order === "disabled") return chosen;
  const sign = order === "ascending" ? 1 : -1;
  return [...chosen].sort((one, other) => sign * (one.rowCount - other.rowCount));
}

interface SnapshotPlace {
  readonly lsn: bigint;
  readonly timeUs: bigint;
  readonly txId: number | null;
  readonly offset: Position;
}

interface ReadingOptions {
  readonly conditions?: ReadonlyMap<string, string>;
  /** Whether giving way loses little, because resyncs read the remaining tables. */
  readonly isResumable?: boolean;
  /** Called with a table's name when its last row is sent. */
  readonly onRead?: (table: string) => void;
}

/** Reads the tables, and ends the transaction. */
async function readAll(
  running: Running,
  tables: readonly TableFacts[],
  { lsn, offset, timeUs, txId }: SnapshotPlace,
  { conditions = new Map(), isResumable = false, onRead }: ReadingOptions,
): Promise<void> {
  const { catalog, config, logger, notices, queue, records, session, signal, source } = running;
  // The first change after the snapshot may have the very LSN at which the snapshot was taken. The snapshot's rows get a smaller one, so that consumers can
  // order them before the change.
  const before = lsn - 1n;
  let rowCount = 0;
  const onRow = ({ bytes, mark, row, table }: SnapshotRow): Promise<void> | null => {
    const place = { table: table.id, timeUs, snapshot: mark, txId, lsn: before, sequence: [null, before] } as const;
    rowCount++;
    if (mark === "last" || mark === "last_in_data_collection") onRead?.(tableText(table.id));
    return queue.add(
      records.of({ op: "r", table, before: null, after: row, source: source.at(place), offset }),
      bytes * 2 + 1000,
    );
  };
  const outside = await running.database.connect();
  const onTable = async (facts: TableFacts, number: string): Promise<void> => {
    const table = TableCatalog.nameOf(facts);
    if (!locksAtOnce(running)) await holdTables(running, outside, [facts]);
    logger.info({ table, number }, "the snapshot reads a table");
    if (!conditions.has(table)) notices.repair(table, "rows");
  };
  const onMissing = (table: string, columns: readonly string[]): void => notices.lose(lacksColumns(table, columns));
  try {
    await checkRowSecurity(running, outside, tables);
    const { formats } = records;
    const holder: LockHolder = {
      timers: systemTimers,
      logger,
      isBlocking: await blockingCheck(session, outside),
      isRepeatable: () => isResumable,
      keepsLocks: keepsLocks(config),
      rowCount: () => rowCount,
      giveWay: () => void session.close(),
    };
    const reading = {
      session,
      catalog,
      formats,
      tables,
      config,
      conditions,
      signal,
      onTable,
      onMissing,
      onRow,
    };
    const read = async (): Promise<number> => {
      if (locksAtOnce(running)) await holdTables(running, outside, tables);
      const count = await readTables(reading);
      if (!signal.aborted) await session.query("COMMIT");
      return count;
    };
    const rows = await watchingLocks(holder, () => (holder.keepsLocks === true ? read() : withWatchdog(running, read)));
    logger.info({ tables: tables.length, rows }, "the snapshot has ended");
  } finally {
    await outside.close();
  }
}
