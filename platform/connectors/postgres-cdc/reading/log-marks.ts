// Finds out up to when the connector has read the write-ahead log.
import type { Clock } from "@blumfeld/core/base";
import { type Mark, PendingMarks } from "@blumfeld/core/freshness";
import type { Session } from "../base/database.ts";

/**
 * The server sends only log that it has flushed. With `synchronous_commit=off`, a commit may be flushed up to three times
 * `wal_writer_delay` after it has returned.
 */
const endSql = `SELECT
  CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0' AS lsn,
  3000 * extract(epoch FROM current_setting('wal_writer_delay')::interval) AS "unflushedMs"`;

export class LogMarks {
  readonly #pending = new PendingMarks<Mark & { readonly lsn: bigint }>();
  readonly #onComplete: (timeMs: number) => void;

  constructor(onComplete: (timeMs: number) => void) {
    this.#onComplete = onComplete;
  }

  async take(session: Pick<Session, "query">, clock: Pick<Clock, "wallMs">): Promise<void> {
    const askedMs = clock.wallMs();
    const [end] = await session.query<{ lsn: string; unflushedMs: string }>(endSql);
    this.#pending.add({ timeMs: askedMs - Number(end!.unflushedMs), lsn: BigInt(end!.lsn) });
  }

  /** Call this when the queue has the records of all transactions that were committed before `lsn`. */
  onReached(lsn: bigint): void {
    const { oldest } = this.#pending;
    if (oldest === null || lsn < oldest.lsn) return;
    this.#onComplete(this.#pending.take((mark) => mark.lsn <= lsn)!.timeMs);
  }
}
