// PostgreSQL's part in reading one table again: a snapshot on a connection of its own, and its place in the log.
import { assert, backoffMs, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import {
  type Table,
  type TableId,
  type TableReading,
  type TableRecords,
  tableText,
  watchingLocks,
} from "../../cdc/index.ts";
import type { Session } from "../base/database.ts";
import { publicationOf } from "../base/settings.ts";
import { readPublication } from "../catalog/publication.ts";
import type { TableShape } from "../catalog/shapes.ts";
import type { TableCatalog, TableFacts } from "../catalog/tables.ts";
import type { ReplicationStream } from "../replication/replication-stream.ts";
import type { ChangeStream } from "./change-stream.ts";
import { blockingCheck, isLockFailure, lockWaitMsMax } from "./locks.ts";
import { asPublished, type Running } from "./running.ts";
import { readTables } from "./snapshot.ts";
import { checkRowSecurity, holdTables, TableAltered } from "./snapshot-guard.ts";
import { lacksColumns, momentOf, readOnly } from "./snapshots.ts";
import type { TableWatch } from "./table-watch.ts";
import type { UnseenCommits } from "./unseen-commits.ts";
import { withWatchdog } from "./watchdog.ts";

export interface ResyncParts {
  readonly running: Running;
  readonly watch: TableWatch;
  readonly stream: ReplicationStream;
  readonly changes: ChangeStream;
  readonly commits: UnseenCommits;
}

interface Sessions {
  /** Has the snapshot's transaction. */
  readonly session: Session;
  /** Runs the queries that must see the present state of the database, outside of that transaction. */
  readonly outside: Session;
  readonly catalog: TableCatalog;
}

const attemptsMax = 3;
const pauseMsMin = 5;
const pauseMsMax = 500;

const withoutColumns = (id: TableId): Table => ({ id, columns: [], keyColumns: [] });

/** Tells the resyncs how this connector names the topics and makes the records of tables. */
export function tableRecordsOf({ records, source }: Running): TableRecords {
  const place = { timeUs: 0n, snapshot: "false", txId: null, lsn: null, sequence: [null, null] } as const;
  return {
    partition: records.partition,
    topicOf: (id) => records.names.ofTable(id),
    unicodeStrategy: records.names.unicodeStrategy,
    sampleTruncate: (table) => records.ofReading(withoutColumns(table), null, source.at({ ...place, table })),
  };
}

/**
 * Sends all rows of a table again. It opens two sessions for that, and closes them at once if the reading is aborted.
 */
export async function readAgain(parts: ResyncParts, id: TableId, reading: TableReading): Promise<void> {
  const { catalog, database, logger } = parts.running;
  const opened: Session[] = [];
  const close = () => Promise.all(opened.splice(0).map((each) => each.close()));
  reading.signal.addEventListener("abort", close, { once: true });
  try {
    for (let count = 0; count < 2; count++) opened.push(await database.connect());
    reading.signal.throwIfAborted();
    const [session, outside] = opened as [Session, Session];
    // Queries of the catalog lock tables too. PostgreSQL would not see a deadlock that runs through both sessions.
    await outside.query(`SET lock_timeout = ${lockWaitMsMax}`);
    const isBlocking = await blockingCheck(session, outside);
    const readAndRelease = async (): Promise<void> => {
      await read(parts, id, reading, { session, outside, catalog: catalog.on(outside) });
      await session.close();
    };
    await watchingLocks({ ...reading.lockHolder, timers: systemTimers, logger, isBlocking }, () =>
      withWatchdog({ database, logger, session }, readAndRelease, "session"),
    );
  } finally {
    reading.signal.removeEventListener("abort", close);
    await close();
  }
}

/**
 * Takes the reading through its steps: holds the table's changes from the log's present end on, takes a snapshot, lets
 * the log reach the snapshot, and sends the rows. For a table that does not exist, it sends no rows.
 */
async function read(parts: ResyncParts, id: TableId, reading: TableReading, sessions: Sessions): Promise<void> {
  const { changes, commits, running } = parts;
  const { config, notices, records, source } = running;
  const { catalog, outside, session } = sessions;
  const shape = await shapeOf(parts, id);
  if (shape !== null) await untilWritersHaveEnded(outside, shape, reading.signal);
  await commits.untilAllSeen();
  const end = await waitForLogEnd(parts, outside, reading, () => {
    if (shape !== null) changes.renewKey(shape.oid);
    reading.hold();
  });
  await commits.untilAllSeen();
  const { facts, timeUs, txId, visible } = await takeSnapshot(parts, id, sessions);
  reading.setSnapshotFilter((_, group) => {
    const xid = group.at(-1)!.sourceOffset.txId;
    return typeof xid !== "number" || visible!.sees(xid);
  });
  await waitForLogEnd(parts, outside, reading);
  // Everything that was sent lies before this place, and each transaction that is still to come has it behind itself.
  const lsn = end - 1n;
  const at = source.at({ table: id, timeUs, snapshot: "incremental", txId, lsn, sequence: [lsn, lsn] });
  const table = facts === null ? withoutColumns(id) : await catalog.describe(facts);
  await reading.begin(records.ofReading(table, null, at), facts?.rowCount || null);
  await readTables({
    session,
    catalog,
    config,
    formats: records.formats,
    tables: facts === null ? [] : [facts],
    signal: reading.signal,
    onTable: async () => {},
    onMissing: (name, columns) => notices.lose(lacksColumns(name, columns)),
    onRow: ({ bytes, row, table: own }) => reading.add(records.ofReading(own, row, at), bytes * 2 + 1000),
  });
}

/**
 * Returns the table's present shape, or null if there is no such table. Throws if there is one whose changes the
 * connector does not get.
 */
async function shapeOf({ running, watch }: ResyncParts, id: TableId): Promise<TableShape | null> {
  await watch.check();
  // A table that was replaced a moment ago has left the publication, and the next upkeep may be seconds away.
  await watch.publishNew();
  const shape = running.resyncs.known<TableShape>()?.tables.get(tableText(id))?.shape ?? null;
  if (shape === null && watch.exists(id))
    throw new Error(
      `the connector does not get its changes; add it to table.include.list and to the publication ${publicationOf(running.config)}`,
    );
  return shape;
}

/**
 * Waits for the end of the transactions that are writing to the table now. One that wrote to it before the publication
 * had the table is in neither the log nor an earlier snapshot.
 */
async function untilWritersHaveEnded(outside: Session, { oid, parts }: TableShape, signal: AbortSignal): Promise<void> {
  const oids = `{${[oid, ...parts.map(([part]) => part)].join(",")}}`;
  const currentWriters = async (): Promise<string[]> => {
    const rows = await outside.query<{ id: string }>(
      `SELECT virtualtransaction AS id FROM pg_catalog.pg_locks WHERE relation = ANY ($1::oid[]) AND granted
         AND database = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database())
         AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock')`,
      [oids],
    );
    return rows.map(({ id }) => id);
  };
  let writers = await currentWriters();
  const awaited = new Set(writers);
  for (let attempt = 0; writers.some((id) => awaited.has(id)); attempt++) {
    await sleep(systemTimers, backoffMs(pauseMsMin, pauseMsMax, attempt), signal);
    signal.throwIfAborted();
    writers = await currentWriters();
  }
}

/**
 * Waits until the connector has read the log up to its present end, and calls `onReached` there, between two
 * transactions. Returns that place.
 */
async function waitForLogEnd(
  { changes, stream }: ResyncParts,
  outside: Session,
  { signal }: TableReading,
  onReached?: () => void,
): Promise<bigint> {
  // A transaction with a number writes its commit to the log. So the log moves, and no two readings have one place.
  const [row] = await outside.query<{ lsn: string }>(
    `SELECT (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() - '0/0'
       WHEN txid_current() > 0 THEN pg_current_wal_insert_lsn() - '0/0' + 1 END)::text AS lsn`,
  );
  let reached: bigint | undefined;
  assert(row !== undefined, "a SELECT without FROM has returned no row");
  changes.expect(BigInt(row.lsn), (lsn) => {
    reached = lsn;
    onReached?.();
  });
  for (let attempt = 0; ; attempt++) {
    signal.throwIfAborted();
    if (stream.isIdle && changes.isBetweenTransactions) changes.onBoundary(stream.receivedLsn);
    if (reached !== undefined) return reached;
    stream.sendStatus(true);
    await sleep(systemTimers, backoffMs(pauseMsMin, pauseMsMax, attempt), signal);
  }
}

/**
 * Begins the snapshot's transaction and locks the table. If the table is altered in between, it tries again a few
 * times. While a migration is in the way, it waits without a lock.
 * `facts` in the result is null if there is no such table.
 */
async function takeSnapshot(parts: ResyncParts, id: TableId, { catalog, outside, session }: Sessions) {
  // The other tables go on, so the lock may take as long as a migration does.
  const config = { ...parts.running.config, "snapshot.lock.timeout.ms": "0" };
  const running = { ...parts.running, config, session };
  let alteredCount = 0;
  for (let attempt = 0; ; attempt++) {
    const shape = await shapeOf(parts, id);
    await session.query(readOnly);
    const moment = await momentOf(session);
    if (shape === null) {
      // The snapshot would replace a new table's first changes, although none of its rows would be read.
      if ((await shapeOf(parts, id)) === null) return { ...moment, facts: null };
      throw new TableAltered(`${tableText(id)} was created while it was to be read again`);
    }
    const lookUp = async (): Promise<TableFacts> => {
      const facts = await catalog.one(shape.oid);
      if (facts !== null && tableText(facts) === tableText(id)) return facts;
      throw new TableAltered(`${tableText(id)} was dropped or renamed while it was to be read again`);
    };
    try {
      await holdTables(running, outside, [await lookUp()]);
      const facts = asPublished(await lookUp(), await readPublication(outside, publicationOf(config)));
      await checkRowSecurity(running, outside, [facts]);
      return { ...moment, facts };
    } catch (error) {
      if (error instanceof TableAltered) alteredCount++;
      else if (!isLockFailure(error)) throw error;
      if (alteredCount === attemptsMax) throw error;
      await session.query("ROLLBACK");
      await sleep(systemTimers, backoffMs(pauseMsMin, pauseMsMax, attempt));
    }
  }
}
