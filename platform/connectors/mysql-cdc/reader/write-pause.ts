// Keeps writers waiting for the moment in which a snapshot begins. They also wait while the lock is only requested, so
// each attempt is short, and they get time to catch up before the next one.
import { RetriableError } from "@blumfeld/connect";
import { sleep, type Timers, timedOut, within } from "@blumfeld/core/base";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import type { TableName } from "../tables/definitions.ts";
import { deniedNumbers } from "./problems.ts";
import { quoteTable } from "./sql-text.ts";

type Connection = Pick<ServerConnection, "query">;

export interface WritePause {
  readonly timers: Pick<Timers, "after">;
  /** Gets the lock. The caller releases it, also after a failure. */
  readonly locker: Connection;
  /** An idle connection of the same user, which ends the locker's wait. */
  readonly other: Connection;
  readonly tables: readonly TableName[];
  /** Whether a lock on `tables` is tried before one on the whole server. */
  readonly prefersTables: boolean;
  /** For how long attempts are made. */
  readonly lockTimeoutMs: number;
}

const waitMsMax = 500;
const holdMsMax = 1000;
const retryMs = 1000;
const samplesMax = 50;
const sampleMs = 10;
/** The numbers of MySQL's errors for a lock timeout, a deadlock, and a statement that was ended. */
const busyNumbers = new Set([1205, 1213, 1317]);

/** Runs `begin` while nobody can write to the tables. */
export async function withWritesPaused<Result>(pause: WritePause, begin: () => Promise<Result>): Promise<Result> {
  await lock(pause);
  const result = await within(pause.timers, holdMsMax, begin());
  if (result !== timedOut) return result;
  throw new RetriableError(`the snapshot begins again, because writers had waited for it for ${holdMsMax} ms`);
}

async function lock(pause: WritePause): Promise<void> {
  const { locker, lockTimeoutMs, prefersTables, tables, timers } = pause;
  const names = tables.map((table) => `${quoteTable(table)} READ`).join(", ");
  const lockTables = async () => tables.length === 0 || attempt(pause, `LOCK TABLES ${names}`);
  const lockServer = async () => (await areQueriesShort(pause)) && attempt(pause, "FLUSH TABLES WITH READ LOCK");
  const ways = prefersTables ? [lockTables, lockServer] : [lockServer, lockTables];
  // This limit holds if the worker stalls. It applies to each table anew, and cannot be shorter.
  await locker.query("SET SESSION lock_wait_timeout=1");
  let attemptsLeft = Math.max(ways.length, Math.ceil(lockTimeoutMs / (waitMsMax + retryMs)));
  while (attemptsLeft-- > 0) {
    const way = ways.shift()!;
    try {
      if (await way()) return;
      ways.push(way);
      await sleep(timers, retryMs);
    } catch (error) {
      if (!(error instanceof ServerError && deniedNumbers.has(error.number)) || ways.length === 0) throw error;
    }
  }
  throw new RetriableError(
    `the snapshot has not got its lock within snapshot.lock.timeout.ms=${lockTimeoutMs}, because long statements or transactions were running; it tries again. Grant both RELOAD and LOCK TABLES, or set snapshot.locking.mode=none`,
  );
}

async function attempt({ locker, other, timers }: WritePause, sql: string): Promise<boolean> {
  const [[id]] = (await locker.query("SELECT CONNECTION_ID()")) as [[string]];
  const locking = locker.query(sql).then(
    () => true,
    (error: unknown) => {
      if (error instanceof ServerError && busyNumbers.has(error.number)) return false;
      throw error;
    },
  );
  const isLocked = await within(timers, waitMsMax, locking);
  if (isLocked !== timedOut) return isLocked;
  await other.query(`KILL QUERY ${id}`);
  // The lock may have been granted just before.
  return locking;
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
