// Takes PostgreSQL's locks so that the application neither waits long for the connector nor loses a deadlock to it.
import { RetriableError } from "@blumfeld/connect";
import { backoffMs, sleep, type Timers } from "@blumfeld/core/base";
import type { Session } from "../base/database.ts";
import { waitingSql } from "../base/yielding.ts";

type Queries = Pick<Session, "query">;

/** Far below `deadlock_timeout`, after which PostgreSQL would end a migration that waits for the connector. */
export const lockWaitMsMax = 50;
const pauseMsMax = 1000;

/** Whether a statement has ended with a lock timeout or a deadlock. */
export const isLockFailure = (error: unknown): boolean => /SQLSTATE (55P03|40P01)/.test(String(error));

export interface LockAttempts {
  readonly session: Queries;
  readonly timers: Pick<Timers, "after">;
  /** How long one attempt waits for a lock. */
  readonly waitMs: number;
  /** How long all attempts may take. 0: no limit. */
  readonly timeoutMs: number;
}

/**
 * Calls `lock` within the session's transaction until it gets all its locks. Between the attempts, it holds none of
 * them. Closing the session ends the attempts.
 */
export async function lockAllOrNone(attempts: LockAttempts, lock: () => Promise<unknown>): Promise<void> {
  const { session, timeoutMs, timers, waitMs } = attempts;
  await session.query(`SET LOCAL lock_timeout = ${waitMs}; SAVEPOINT locks`);
  let waitedMs = 0;
  for (let attempt = 0; ; attempt++) {
    try {
      await lock();
      await session.query("RELEASE locks");
      return;
    } catch (error) {
      waitedMs += waitMs;
      if (!isLockFailure(error) || (timeoutMs > 0 && waitedMs >= timeoutMs)) throw error;
    }
    await session.query("ROLLBACK TO locks");
    const pauseMs = backoffMs(waitMs, pauseMsMax, attempt);
    await sleep(timers, pauseMs);
    waitedMs += pauseMs;
  }
}

/** Returns a function that asks through `outside` whether a statement waits for `session`. */
export async function blockingCheck(session: Queries, outside: Queries): Promise<() => Promise<boolean>> {
  const [own] = await session.query<{ pid: string }>("SELECT pg_catalog.pg_backend_pid() AS pid");
  return async () => {
    try {
      return (await outside.query(waitingSql, [own!.pid])).length > 0;
    } catch (error) {
      // The connection does not come back, and nobody would see a waiting statement for the rest of the snapshot.
      if (error instanceof RetriableError) return true;
      throw error;
    }
  };
}
