// Keeps writers waiting for the moment in which a snapshot begins. They also wait while the lock is only requested, so
// each attempt is short, and they get time to catch up before the next one.

import { RetriableError } from "@blumfeld/connect";
import { sleep, type Timers, timedOut, within } from "@blumfeld/core/base";
import type { LogStart } from "../position/log-position.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import type { TableName } from "../tables/definitions.ts";
import { deniedNumbers } from "./problems.ts";
import { patienceSeconds } from "./sessions.ts";
import { quoteTable } from "./sql-text.ts";

type Connection = Pick<ServerConnection, "query">;
type Request = readonly [locker: Connection, sql: string];

export interface WritePause {
  readonly timers: Pick<Timers, "after">;
  /** Gets the lock. The caller releases it, also after a failure. */
  readonly locker: Connection;
  /** Opens a further locker, which the caller closes. Without this, `locker` gets all locks, and may keep them. */
  readonly connect?: (() => Promise<Connection>) | undefined;
  /** An idle connection of the same user, which ends the locker's wait. */
  readonly other: Connection;
  readonly tables: readonly TableName[];
  /** Whether a lock on `tables` is tried before one on the whole server. */
  readonly prefersTables: boolean;
  /** For how long attempts are made. */
  readonly lockTimeoutMs: number;
  logEnd(): Promise<LogStart>;
  writtenBetween(from: LogStart, to: LogStart, tables: readonly TableName[]): Promise<readonly TableName[]>;
}

/** What the attempts have opened and learned so far. */
interface Plan {
  readonly lockers: Connection[];
  lockersMax: number;
  /** The busy tables come first, because only as many are locked as there are lockers. */
  tables: readonly TableName[];
}

interface Lock {
  /** The tables that have no lock. Queries see all their changes that lie before `since`. */
  readonly unlocked?: { readonly tables: readonly TableName[]; readonly since: LogStart };
}

/**
 * A connection that holds one table and waits for another can deadlock with a transaction, and MySQL then fails the
 * transaction. So each locked table has its own connection. The others must turn out to have been quiet.
 */
export const firstLockersMax = 16;
/** Each round that finds more busy tables may double the lockers. */
const roundsMax = 6;
/** The numbers of MySQL's errors for too many connections. */
const crowdedNumbers = new Set([1040, 1203, 1226]);
const waitMsMax = 500;
const holdMsMax = 1000;
/** The server closes a locker that is silent for this long, so that a frozen worker does not stop the writers. */
const silentSecondsMax = 2;
const retryMs = 1000;
const samplesMax = 50;
const sampleMs = 10;
/** The numbers of MySQL's errors for a lock timeout, a deadlock, and a statement that was ended. */
const busyNumbers = new Set([1205, 1213, 1317]);

/** Runs `begin` at a moment in which nobody writes to the tables. It may take several calls. */
export async function withWritesPaused(pause: WritePause, begin: () => Promise<LogStart>): Promise<LogStart> {
  const lockers = [pause.locker];
  const plan: Plan = { lockers, lockersMax: firstLockersMax, tables: pause.tables };
  for (let round = 1; ; round++) {
    const { unlocked } = await lock(pause, plan);
    const start = await within(pause.timers, holdMsMax, begin());
    if (start === timedOut)
      throw new RetriableError(`the snapshot begins again, because writers had waited for it for ${holdMsMax} ms`);
    // This fails if the server has closed a locker, so that writers may have gone on too early.
    await Promise.all(lockers.map((locker) => locker.query("SELECT 1")));
    if (unlocked === undefined) return start;
    await Promise.all(lockers.map(unlock));
    const written = await pause.writtenBetween(unlocked.since, start, unlocked.tables);
    if (written.length === 0) return start;
    if (round === roundsMax)
      throw new RetriableError(
        `the snapshot needs a connection for each busy table, and ${lockers.length} were too few to lock ${quoteTable(written[0]!)} too; it tries again. Grant RELOAD, raise max_connections or the user's limit, or set snapshot.locking.mode=none`,
      );
    plan.tables = [...new Set([...written, ...plan.tables])];
    plan.lockersMax = Math.min(2 * lockers.length, await spareConnections(pause.other, lockers.length));
    await sleep(pause.timers, retryMs);
  }
}

/** Half of the connections that others do not use. The application may need the rest while its writes wait. */
async function spareConnections(connection: Connection, ownCount: number): Promise<number> {
  const [limit] = await connection.query("SELECT @@max_connections");
  const [used] = await connection.query("SHOW GLOBAL STATUS LIKE 'Threads_connected'");
  return Math.floor((Number(limit![0]) - Number(used![1]) + ownCount) / 2);
}

async function unlock(locker: Connection): Promise<void> {
  await locker.query("UNLOCK TABLES");
  await locker.query(`SET SESSION wait_timeout=${patienceSeconds}`);
}

const isBusy = (error: unknown): boolean => error instanceof ServerError && busyNumbers.has(error.number);
const lockSql = (tables: readonly TableName[]): string =>
  `LOCK TABLES ${tables.map((table) => `${quoteTable(table)} READ`).join(", ")}`;

async function lock(pause: WritePause, plan: Plan): Promise<Lock> {
  const { locker, lockTimeoutMs, prefersTables, tables, timers } = pause;
  const lockTables = () => attemptTables(pause, plan);
  const lockServer = async (): Promise<Lock | null> =>
    (await areQueriesShort(pause)) ? attempt(pause, [[locker, "FLUSH TABLES WITH READ LOCK"]]) : null;
  const ways = prefersTables ? [lockTables, lockServer] : [lockServer, lockTables];
  let attemptsLeft = Math.max(ways.length, Math.ceil(lockTimeoutMs / (waitMsMax + retryMs)));
  while (attemptsLeft-- > 0) {
    const way = ways.shift()!;
    try {
      const granted = await way();
      if (granted !== null) return granted;
      if (tables.length > firstLockersMax) ways.unshift(way);
      else ways.push(way);
      await sleep(timers, retryMs);
    } catch (error) {
      if (!(error instanceof ServerError && deniedNumbers.has(error.number)) || ways.length === 0) throw error;
    }
  }
  throw new RetriableError(
    `the snapshot has not got its lock within snapshot.lock.timeout.ms=${lockTimeoutMs}, because long statements or transactions were running; it tries again. Grant both RELOAD and LOCK TABLES, or set snapshot.locking.mode=none`,
  );
}

/** Adds to `lockers` the connections that are missing, as far as the server allows. */
async function attemptTables(pause: WritePause, { lockers, lockersMax, tables }: Plan): Promise<Lock | null> {
  const { connect } = pause;
  if (tables.length === 0) return {};
  if (connect === undefined) return attempt(pause, [[pause.locker, lockSql(tables)]]);
  try {
    while (lockers.length < Math.min(tables.length, lockersMax)) lockers.push(await connect());
  } catch (error) {
    if (!(error instanceof ServerError && crowdedNumbers.has(error.number))) throw error;
  }
  const requests = lockers.map((locker, index): Request => [locker, lockSql([tables[index]!])]);
  if (lockers.length === tables.length) return attempt(pause, requests);
  const unlocked = { tables: tables.slice(lockers.length), since: await pause.logEnd() };
  if (!(await outwaitWriters(pause.locker, unlocked.tables))) return null;
  return (await attempt(pause, requests)) && { unlocked };
}

/**
 * Waits for the transactions that are writing to the tables, because the binlog has a commit before queries see it.
 * Each LOCK TABLES first releases the table before. Returns false if a transaction takes too long.
 */
async function outwaitWriters(locker: Connection, tables: readonly TableName[]): Promise<boolean> {
  await locker.query(`SET SESSION lock_wait_timeout=1, wait_timeout=${silentSecondsMax}`);
  try {
    for (const table of tables) await locker.query(lockSql([table]));
    return true;
  } catch (error) {
    if (!isBusy(error)) throw error;
    return false;
  } finally {
    await unlock(locker);
  }
}

/** Gets all locks or none. */
async function attempt({ connect, other, timers }: WritePause, requests: readonly Request[]): Promise<Lock | null> {
  const waitingIds = new Map<Connection, string>();
  for (const [locker] of requests) {
    // This limit holds if the worker stalls. It applies to each table anew, and cannot be shorter.
    await locker.query("SET SESSION lock_wait_timeout=1");
    waitingIds.set(locker, (await locker.query("SELECT CONNECTION_ID()"))[0]![0]!);
  }
  const allowSilence = (seconds: number) =>
    Promise.all(requests.map(([locker]) => locker.query(`SET SESSION wait_timeout=${seconds}`)));
  if (connect !== undefined) await allowSilence(silentSecondsMax);
  const locking = Promise.allSettled(
    requests.map(([locker, sql]) => locker.query(sql).finally(() => waitingIds.delete(locker))),
  );
  await within(timers, waitMsMax, locking);
  for (const id of waitingIds.values()) await other.query(`KILL QUERY ${id}`);
  const outcomes = await locking;
  const failures = outcomes.filter((outcome) => outcome.status === "rejected");
  if (failures.length === 0) return {};
  const granted = requests.filter((_, index) => outcomes[index]!.status === "fulfilled");
  await Promise.all(granted.map(([locker]) => locker.query("UNLOCK TABLES")));
  await allowSilence(patienceSeconds);
  for (const { reason } of failures) if (!isBusy(reason)) throw reason;
  return null;
}

/**
 * Whether each table is unused at some moment. FLUSH TABLES makes all statements on a table wait for the queries that
 * are running on it, and ending the FLUSH does not end that wait.
 */
async function areQueriesShort({ locker, timers }: WritePause): Promise<boolean> {
  const usedNow = async (): Promise<string[]> =>
    (await locker.query("SHOW OPEN TABLES WHERE In_use > 0")).map(([database, name]) => `${database}.${name}`);
  let used = await usedNow();
  for (let count = 0; count < samplesMax && used.length > 0; count++) {
    await sleep(timers, sampleMs);
    const stillUsed = new Set(await usedNow());
    used = used.filter((table) => stillUsed.has(table));
  }
  return used.length === 0;
}
