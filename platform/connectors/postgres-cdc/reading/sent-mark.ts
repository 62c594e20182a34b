// Keeps an outbox's newest events in the database's log after they were sent, because a forced switch or a restore takes
// a cluster's newest records. The slot is confirmed late, so a sequence beside the table says how far they were sent.
import { errorMessage, type Logger, mebibyte } from "@blumfeld/core/base";
import type { Session } from "../base/database.ts";
import { lsnText } from "../base/lsn.ts";
import { quoted } from "../base/sql.ts";
import type { SlotFacts } from "./slot.ts";

/** A standby or a backup that is further behind than this lacks events that cannot be sent again. */
export const sentKeptMs = 5 * 60_000;
/** A busy database must not fill its disk for this, or lose the slot to `max_slot_wal_keep_size`. */
const sentKeptBytesMax = 64 * mebibyte;
const stepMs = 1000;

/** `slotBytesMax` is the log at which the connector gives up its slot, so the kept events stay well below it. */
export const mayKeepSent = (lagBytes: number, slotBytesMax: number): boolean =>
  lagBytes <= Math.min(sentKeptBytesMax, slotBytesMax / 4);

export class SentMark {
  readonly #session: Pick<Session, "query">;
  readonly #logger: Logger;
  readonly #table: string;
  readonly #sequence: string;
  /** The stored positions that are not confirmed yet, the oldest first. */
  readonly #kept: { lsn: bigint; readonly sinceMs: number }[] = [];
  #wantedLsn = 0n;
  #isWriting = false;
  #hasFailed = false;

  /** `table` is SCHEMA.TABLE. */
  constructor(session: Pick<Session, "query">, table: string, logger: Logger) {
    const [namespace, name] = table.split(".");
    this.#session = session;
    this.#logger = logger;
    this.#table = `${quoted(namespace!)}.${quoted(name!)}`;
    this.#sequence = `${quoted(namespace!)}.${quoted(`${name}_sent`)}`;
  }

  /** Returns the slot as it would be if everything that was sent had been confirmed. */
  async open(slot: SlotFacts | null): Promise<SlotFacts | null> {
    const [found] = await this.#session.query("SELECT to_regclass($1)::text AS name", [this.#sequence]);
    if (!found?.name) {
      await this.#attempt(`CREATE SEQUENCE ${this.#sequence} OWNED BY ${this.#table}.timestamp_ms`);
      return slot;
    }
    if (slot?.confirmedLsn == null) return slot;
    const [mark] = await this.#attempt(`SELECT last_value::text AS lsn FROM ${this.#sequence}`);
    const markLsn = BigInt(mark?.lsn ?? 0);
    const aheadBytes = Number(markLsn - slot.confirmedLsn);
    // A mark beyond the log's end has come with a dump from another server.
    if (aheadBytes <= 0 || aheadBytes > slot.lagBytes) return slot;
    return { ...slot, confirmedLsn: markLsn, lagBytes: slot.lagBytes - aheadBytes };
  }

  /** Gives up the kept events. `sent` is the result of `open`. */
  async skipTo(name: string, { confirmedLsn }: SlotFacts): Promise<void> {
    await this.#session.query("SELECT pg_replication_slot_advance($1, $2)", [name, lsnText(confirmedLsn!)]);
  }

  /** Call this when the events after the stored offset are going to be sent, or the slot is new. */
  async reset(): Promise<void> {
    await this.#attempt("SELECT setval($1, 1)", [this.#sequence]);
  }

  /** `eventLsn` is the commit of the newest event that was read. Without events, an idle database gets no writes. */
  onStored(lsn: bigint, eventLsn: bigint, nowMs: number): void {
    const newest = this.#kept.at(-1);
    if (newest !== undefined && nowMs - newest.sinceMs < stepMs) newest.lsn = lsn;
    else this.#kept.push({ lsn, sinceMs: nowMs });
    if (eventLsn === 0n || eventLsn < this.#wantedLsn) return;
    this.#wantedLsn = lsn;
    if (!this.#isWriting) void this.#write();
  }

  /** The position that may be confirmed now, or null if it has not changed. Nothing is kept if it cannot be marked. */
  takeConfirmable(nowMs: number, keptMs: number): bigint | null {
    const count = this.#kept.findLastIndex(({ sinceMs }) => this.#hasFailed || nowMs - sinceMs >= keptMs) + 1;
    return this.#kept.splice(0, count).at(-1)?.lsn ?? null;
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    for (let lsn = 0n; lsn !== this.#wantedLsn;) {
      lsn = this.#wantedLsn;
      const statement = "SELECT set_config('synchronous_commit', 'off', true), setval($1, $2)";
      await this.#attempt(statement, [this.#sequence, String(lsn)]);
    }
    this.#isWriting = false;
  }

  async #attempt(statement: string, values: readonly string[] = []) {
    if (this.#hasFailed) return [];
    try {
      return await this.#session.query(statement, values);
    } catch (error) {
      this.#hasFailed = true;
      const fields = { sequence: this.#sequence, error: errorMessage(error) };
      this.#logger.warn(fields, "the relay cannot mark what it has sent, so it keeps no events for a forced switch");
      return [];
    }
  }
}
