// Takes the tables that refuse writes out of the publication, where no event trigger has done so. This has a
// connection of its own, because the connector's may be busy with a snapshot, or wait for Kafka or for a lock.
import { type Logger, sleep, type Timers } from "@blumfeld/core/base";
import type { Session } from "../base/database.ts";
import { quoted } from "../base/sql.ts";
import { refusingSql } from "./withdrawal.ts";

type Connection = Pick<Session, "query" | "close" | "version">;

export interface Polling {
  readonly database: { connect(): Promise<Connection> };
  readonly publication: string;
  readonly timers: Pick<Timers, "after">;
  readonly logger: Pick<Logger, "warn">;
  readonly signal: AbortSignal;
}

const pollMs = 1000;
/** A little above the default `deadlock_timeout`, after which autovacuum gives its lock to a waiting statement. */
const lockMsMax = 1200;

/** Resolves when the signal aborts. After an error it connects again. */
export async function pollPublication(polling: Polling): Promise<void> {
  const { database, logger, signal, timers } = polling;
  let session: Connection | null = null;
  while (!signal.aborted) {
    try {
      session ??= await database.connect();
      await withdrawRefusing(session, polling);
    } catch (error) {
      logger.warn({ err: error }, "the publication cannot be checked for tables that refuse writes");
      await session?.close();
      session = null;
    }
    await sleep(timers, pollMs, signal);
  }
  await session?.close();
}

/** Each table has its own transaction, so that one that is locked does not keep the others in. */
async function withdrawRefusing(session: Connection, { logger, publication }: Polling): Promise<void> {
  for (const { entry } of await session.query(refusingSql(session.version, publication))) {
    const statement = `ALTER PUBLICATION ${quoted(publication)} DROP TABLE ONLY ${entry}`;
    await session.query(`SET LOCAL lock_timeout = ${lockMsMax}; ${statement}`).then(
      () => logger.warn({ statement }, "a table has left the publication, because it refused updates and deletes"),
      (error: unknown) => logger.warn({ statement, err: error }, "a table that refuses writes is still published"),
    );
  }
}
