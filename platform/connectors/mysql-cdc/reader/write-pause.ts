// Keeps writers waiting for the moment in which a snapshot begins. They also wait while the lock is only requested, so
// each attempt is short, and they get time to catch up before the next one.
import { RetriableError } from "@blumfeld/connect";
import { sleep, type Timers, timedOut, within } from "@blumfeld/core/base";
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
}

/**
 * A connection that holds one table and waits for another can deadlock with a transaction, and MySQL then fails the
 * transaction. So up to this many tables get a connection each. More are locked only if the server may not be.
 */
export const lockersMax = 16;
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

/** Runs `begin` while nobody can write to the tables. */
export async function withWritesPaused<Result>(pause: WritePause, begin: () => Promise<Result>): Promise<Result> {
  const lockers = [pause.locker];
  await lock(pause, lockers);
  const result = await within(pause.timers, holdMsMax, begin());
  if (result === timedOut)
    throw new RetriableError(`the snapshot begins again, because writers had waited for it for ${holdMsMax} ms`);
  // This fails if the server has closed a locker, so that writers may have gone on too early.
  await Promise.all(lockers.map((locker) => locker.query("SELECT 1")));
  return result;
}

async function lock(pause: WritePause, lockers: Connection[]): Promise<void> {
  const { locker, lockTimeoutMs, prefersTables, tables, timers } = pause;
  const lockTables = () => attemptTables(pause, lockers);
  const lockServer = async () =>
    (await areQueriesShort(pause)) && attempt(pause, [[locker, "FLUSH TABLES WITH READ LOCK"]]);
  const ways = prefersTables ? [lockTables, lockServer] : [lockServer, lockTables];
  let attemptsLeft = Math.max(ways.length, Math.ceil(lockTimeoutMs / (waitMsMax + retryMs)));
  while (attemptsLeft-- > 0) {
    const way = ways.shift()!;
    try {
      if (await way()) return;
      if (tables.length > lockersMax) ways.unshift(way);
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
async function attemptTables(pause: WritePause, lockers: Connection[]): Promise<boolean> {
  const { connect, tables } = pause;
  if (tables.length === 0) return true;
  try {
    while (connect !== undefined && lockers.length < Math.min(tables.length, lockersMax)) lockers.push(await connect());
  } catch (error) {
    if (!(error instanceof ServerError && crowdedNumbers.has(error.number))) throw error;
  }
  const requests = lockers.map((locker, index): Request => {
    const own = tables.filter((_, at) => at % lockers.length === index);
    return [locker, `LOCK TABLES ${own.map((table) => `${quoteTable(table)} READ`).join(", ")}`];
  });
  return attempt(pause, requests);
}

/** Gets all locks or none. */
async function attempt({ connect, other, timers }: WritePause, requests: readonly Request[]): Promise<boolean> {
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
  if (failures.length === 0) return true;
  const granted = requests.filter((_, index) => outcomes[index]!.status === "fulfilled");
  await Promise.all(granted.map(([locker]) => locker.query("UNLOCK TABLES")));
  await allowSilence(patienceSeconds);
  for (const { reason } of failures)
    if (!(reason instanceof ServerError && busyNumbers.has(reason.number))) throw reason;
  return false;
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
