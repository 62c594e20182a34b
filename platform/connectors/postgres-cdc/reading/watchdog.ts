// Makes a snapshot give way although its worker is frozen or cut off. A loop in the server ends the snapshot's connection
// when statements have waited for it. The server's timeouts would not do: they also end a snapshot that nobody waits
// for, and a connection whose rows nobody takes does not count as idle.
import type { Logger } from "@blumfeld/core/base";
import type { Session } from "../base/database.ts";
import { literal } from "../base/sql.ts";
import { waitingSql } from "../base/yielding.ts";

export interface Watched {
  readonly database: { connect(): Promise<Pick<Session, "query" | "close">> };
  /** Has the snapshot's open transaction. */
  readonly session: Pick<Session, "query" | "version">;
  readonly logger: Pick<Logger, "warn">;
}

const checkMs = 250;
/** A worker that runs gives way long before, and then need not begin again. */
const blockedMsMax = 5000;

/** The loop ends with the watched transaction. It commits each turn, or CREATE INDEX CONCURRENTLY would wait for it. */
const loopSql = (pid: string, transaction: string): string => `DO $$
DECLARE blocked_ms int := 0;
BEGIN
  WHILE EXISTS (SELECT FROM pg_catalog.pg_locks WHERE pid = ${pid} AND virtualtransaction = ${literal(transaction)}) LOOP
    IF EXISTS (${waitingSql.replace("$1", pid)}) THEN blocked_ms := blocked_ms + ${checkMs}; END IF;
    IF blocked_ms >= ${blockedMsMax} THEN PERFORM pg_catalog.pg_terminate_backend(${pid}); END IF;
    PERFORM pg_catalog.pg_sleep(${checkMs / 1000});
    COMMIT;
  END LOOP;
END $$`;

/** Runs `read` under the server's watch. If that cannot be had, the worker's own watch remains. */
export async function withWatchdog<Result>(watched: Watched, read: () => Promise<Result>): Promise<Result> {
  const { database, logger, session } = watched;
  // Before PostgreSQL 11, a loop cannot commit.
  if (session.version < 110_000) return read();
  const [own] = await session.query<Record<"pid" | "id", string>>(
    "SELECT pid, virtualtransaction AS id FROM pg_catalog.pg_locks WHERE pid = pg_catalog.pg_backend_pid() LIMIT 1",
  );
  let hasEnded = false;
  const warn = (error: unknown): void => {
    if (!hasEnded) logger.warn({ err: error }, "the snapshot cannot give way if this worker freezes");
  };
  let watchdog: Pick<Session, "query" | "close"> | undefined;
  try {
    watchdog = await database.connect();
    await watchdog.query("SET statement_timeout = 0");
    watchdog.query(loopSql(own!.pid, own!.id)).catch(warn);
  } catch (error) {
    warn(error);
  }
  try {
    return await read();
  } finally {
    hasEnded = true;
    await watchdog?.close();
  }
}
