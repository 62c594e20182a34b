// Runs single statements so that the application never waits long for them. If one takes a while, a second connection
// watches it, and cancels it as soon as another statement waits for it.
import { backoffMs, sleep, type Timers } from "@blumfeld/core/base";
import { GaveWay, lockCheckMs } from "../../cdc/index.ts";
import type { Session } from "./database.ts";

export interface Yielding {
  readonly database: { connect(): Promise<Pick<Session, "query" | "close">> };
  readonly session: Pick<Session, "alone" | "client" | "pid">;
  readonly timers: Pick<Timers, "after">;
  /** Called just before each statement. */
  readonly prepare?: () => Promise<void>;
}

const pauseMsMax = 2000;
/** With the pauses, these attempts take about ten minutes. */
const attemptsMax = 300;

/** The statements that wait for the backend $1: for a lock, or for its snapshot, as CREATE INDEX CONCURRENTLY does. */
export const waitingSql = `SELECT FROM pg_catalog.pg_locks
  WHERE CASE WHEN NOT granted THEN $1::int = ANY (pg_catalog.pg_blocking_pids(pid)) END`;

/**
 * Runs `statement`, which must have the session to itself. Rejects with a GaveWay if it was cancelled. A statement that
 * cannot be watched is ended with its connection.
 */
export async function yielding<Result>(parts: Yielding, statement: () => Promise<Result>): Promise<Result> {
  await parts.prepare?.();
  const ended = new AbortController();
  let failure: unknown = null;
  const watched = cancelWhenInTheWay(parts, ended.signal).catch(async (error: unknown) => {
    failure = error;
    if (!ended.signal.aborted) await parts.session.client.end();
    return false;
  });
  const [outcome] = await Promise.allSettled([statement()]);
  ended.abort();
  // A cancellation that is on its way must not hit the session's next statement.
  const isCancelled = await watched;
  if (outcome.status === "fulfilled") return outcome.value;
  if (!isCancelled) throw failure ?? outcome.reason;
  const message = "the query has given way to a statement such as ALTER TABLE that was waiting for it; try again";
  throw new GaveWay(message, { cause: outcome.reason });
}

async function cancelWhenInTheWay({ database, session, timers }: Yielding, ended: AbortSignal): Promise<boolean> {
  await sleep(timers, lockCheckMs, ended);
  if (ended.aborted) return false;
  const outside = await database.connect();
  const sql = `SELECT pg_catalog.pg_cancel_backend($1::int) WHERE EXISTS (${waitingSql})`;
  let isCancelled = false;
  try {
    while (!ended.aborted) {
      if ((await outside.query(sql, [session.pid])).length > 0) isCancelled = true;
      await sleep(timers, lockCheckMs, ended);
    }
    return isCancelled;
  } finally {
    await outside.close();
  }
}

/** Returns a `query` for a session without a transaction. A statement that has given way is repeated. */
export function yieldingQueries(parts: Yielding): Pick<Session, "query"> {
  const { session, timers } = parts;
  return {
    async query<Row extends object>(sql: string, values?: readonly (string | null)[]) {
      const statement = () => session.client.query<Row>(sql, values as string[] | undefined);
      for (let attempt = 1; ; attempt++) {
        try {
          return (await session.alone(() => yielding(parts, statement))).rows;
        } catch (error) {
          if (!(error instanceof GaveWay) || attempt === attemptsMax) throw error;
        }
        await sleep(timers, backoffMs(lockCheckMs, pauseMsMax, attempt));
      }
    },
  };
}
