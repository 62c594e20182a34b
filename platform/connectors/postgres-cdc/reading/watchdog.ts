// Makes a reading give way although its worker is frozen or cut off. A loop in the server ends the reading's connection
// when statements have waited for it. The server's timeouts would not do: they also end a reading that nobody waits
// for, and a connection whose rows nobody takes does not count as idle.
import type { Logger } from "@blumfeld/core/base";
import type { Session } from "../base/database.ts";
import { waitingSql, type Yielding, yieldingQueries } from "../base/yielding.ts";

export interface Watched {
  readonly database: { connect(): Promise<Pick<Session, "query" | "close">> };
  readonly session: Pick<Session, "pid" | "version">;
  readonly logger: Pick<Logger, "warn">;
}

const checkMs = 250;
/** A worker that runs gives way long before, and then need not begin again. */
const blockedMsMax = 5000;

/** The statements that begin within this time share one loop. */
const sharedMs = 5000;

/**
 * The loop runs for `msMin`, and then until the watched connection has no lock. It commits each turn, or CREATE INDEX
 * CONCURRENTLY would wait for it.
 */
const loopSql = (pid: string, msMin: number): string => `DO $$
DECLARE blocked_ms int := 0; passed_ms float8 := 0;
BEGIN
  WHILE EXISTS (SELECT FROM pg_catalog.pg_stat_get_activity(${pid}))
    AND (passed_ms < '${msMin}' OR EXISTS (SELECT FROM pg_catalog.pg_locks WHERE pid = ${pid})) LOOP
    IF EXISTS (${waitingSql.replace("$1", pid)}) THEN blocked_ms := blocked_ms + ${checkMs}; END IF;
    IF blocked_ms >= ${blockedMsMax} THEN PERFORM pg_catalog.pg_terminate_backend(${pid}); END IF;
    PERFORM pg_catalog.pg_sleep(${checkMs / 1000});
    passed_ms := passed_ms + ${checkMs};
    COMMIT;
  END LOOP;
END $$`;

type StopLoop = () => Promise<void>;

/** If the loop cannot be had, the worker's own watch remains. */
async function startLoop({ database, logger, session }: Watched, msMin: number): Promise<StopLoop> {
  let watchdog: Pick<Session, "query" | "close"> | undefined;
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopped ??= Promise.resolve(watchdog?.close());
    return stopped;
  };
  const fail = (error: unknown): Promise<void> => {
    if (stopped === undefined) logger.warn({ err: error }, "the reading cannot give way if this worker freezes");
    return stop();
  };
  // Before PostgreSQL 11, a loop cannot commit.
  if (session.version < 110_000) return stop;
  try {
    watchdog = await database.connect();
    await watchdog.query("SET statement_timeout = 0");
    void watchdog.query(loopSql(session.pid, msMin)).then(stop, fail);
  } catch (error) {
    await fail(error);
  }
  return stop;
}

/**
 * Runs `read` under the server's watch. Not every server notices that the loop's connection is closed, so the loop also
 * ends by itself: with the open transaction, or with the session.
 */
export async function withWatchdog<Result>(
  watched: Watched,
  read: () => Promise<Result>,
  span: "transaction" | "session" = "transaction",
): Promise<Result> {
  const stop = await startLoop(watched, span === "session" ? Number.POSITIVE_INFINITY : 0);
  try {
    return await read();
  } finally {
    await stop();
  }
}

/** Returns a function to call just before each statement. A connection for each would take longer than most of them. */
export function statementWatch(watched: Watched, nowMs = () => performance.now()): () => Promise<void> {
  let renewsAtMs = 0;
  let stop: StopLoop | undefined;
  return async () => {
    if (nowMs() < renewsAtMs) return;
    renewsAtMs = nowMs() + sharedMs;
    await stop?.();
    stop = await startLoop(watched, sharedMs + 2 * checkMs);
  };
}

/** Like `yieldingQueries`, and under the server's watch. */
export const watchedQueries = (parts: Watched & Yielding): Pick<Session, "query"> =>
  yieldingQueries({ ...parts, prepare: statementWatch(parts) });
