// Creates an outbox table, and keeps it small: deletes its rows once their records are in Kafka.

import type { Position } from "@blumfeld/connect";
import { counted, someOf } from "@blumfeld/core/base";
import type { Session } from "../base/database.ts";
import { parseLsn } from "../base/lsn.ts";
import type { OutboxSettings } from "../base/settings.ts";
import { quoted } from "../base/sql.ts";

/**
 * How many rows are deleted at a time. A deletion is possible only after the connector's offset was stored, by default once a minute. So one deletion has to be
 * enough for all rows that are inserted in a minute.
 */
const rowsMax = 100_000;

const rowColumns =
  "id uuid PRIMARY KEY, aggregatetype varchar(255) NOT NULL, aggregateid varchar(255) NOT NULL, type varchar(255) NOT NULL, payload jsonb";
/**
 * A snapshot has no order of commits, and an interrupted one starts over. So this constraint keeps a table of records
 * empty until Kafka has a position in the log. The client's `Outbox` knows its name.
 */
const gate = "relay_has_not_started";
const recordColumns = `id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, topic text NOT NULL, key bytea, value bytea,
  headers text NOT NULL, timestamp_ms bigint NOT NULL, CONSTRAINT ${gate} CHECK (false)`;
/** The slot belongs to the database and the offsets to a name, so the table's comment says whose they are. */
const senderPrefix = "Sent by the Blumfeld relay ";

const idsShownMax = 5;

/**
 * The transaction since which the publication $2 sends the inserts into the table $1. The result has no row if it does
 * not. The log has only the rows of later transactions for the connector, however far that has read.
 */
const publishedSince = `SELECT coalesce(r.xmin, p.xmin) AS xid FROM pg_catalog.pg_publication p
  LEFT JOIN pg_catalog.pg_publication_rel r ON r.prpubid = p.oid AND r.prrelid = to_regclass($1)
  WHERE p.pubname = $2 AND p.pubinsert AND EXISTS (SELECT 1 FROM pg_catalog.pg_publication_tables t
    WHERE t.pubname = p.pubname AND format('%I.%I', t.schemaname, t.tablename) = (SELECT format('%I.%I', n.nspname, c.relname)
      FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = to_regclass($1)))`;

// A type, because an interface does not count as a record of strings.
type OutboxRow = {
  readonly id: string;
  /** The transaction that has inserted it. */
  readonly xid: string;
  /** The result of `publishedSince`. */
  readonly published: string | null;
  /** "true" if the row was inserted while the table was published. */
  readonly logged: string | null;
};

export class Outbox {
  readonly #settings: OutboxSettings;
  #mayBeClosed: boolean;
  readonly #session: Session;
  readonly #table: string;
  /**
   * The rows to delete next, and a position in the database's log that comes after all their inserts. They are deleted once Kafka has everything up to this
   * position.
   */
  #seen: { readonly rows: readonly OutboxRow[]; readonly lsn: bigint } | null = null;
  /** The result of `publishedSince` at the last snapshot. Null if none is known. */
  #publishedAtSnapshot: string | null;
  #notice: string | null = null;

  constructor(session: Session, settings: OutboxSettings, from: Position | null = null) {
    const [namespace, name] = settings.table.split(".");
    this.#settings = settings;
    this.#publishedAtSnapshot = typeof from?.outbox_published === "string" ? from.outbox_published : null;
    this.#mayBeClosed = settings.hasRecords;
    this.#session = session;
    this.#table = `${quoted(namespace!)}.${quoted(name!)}`;
  }

  /** What the connector's offsets keep for the next run. */
  position(): Position {
    return this.#publishedAtSnapshot === null ? {} : { outbox_published: this.#publishedAtSnapshot };
  }

  /** Call this before a snapshot, which also sends the rows from before the publication. */
  async onSnapshot(publication: string): Promise<void> {
    const [found] = await this.#session.query(`SELECT xid::text AS xid FROM (${publishedSince}) AS published`, [
      this.#table,
      publication,
    ]);
    this.#publishedAtSnapshot = found?.xid ?? null;
  }

  /** Creates the table, unless it exists. */
  async create(): Promise<void> {
    const [found] = await this.#session.query("SELECT to_regclass($1)::text AS name", [this.#table]);
    if (found?.name) return;
    await this.#session.query(
      `CREATE TABLE IF NOT EXISTS ${this.#table} (${this.#settings.hasRecords ? recordColumns : rowColumns})`,
    );
  }

  /** The relay that has stored a position in the present slot of a table of records. Null if none has. */
  async sender(): Promise<string | null> {
    if (!this.#settings.hasRecords) return null;
    const [found] = await this.#session.query("SELECT obj_description(to_regclass($1), 'pg_class') AS comment", [
      this.#table,
    ]);
    return found?.comment?.startsWith(senderPrefix) ? found.comment.slice(senderPrefix.length) : null;
  }

  async setSender(relay: string | null): Promise<void> {
    const comment = relay === null ? "NULL" : this.#session.client.escapeLiteral(senderPrefix + relay);
    await this.#session.query(`COMMENT ON TABLE ${this.#table} IS ${comment}`);
  }

  /** Lets programs write to a new table of records once an offset is stored. Call this regularly. */
  async open(storedLsn: bigint): Promise<void> {
    if (!this.#mayBeClosed) return;
    const gates = await this.#session.query(
      "SELECT 1 FROM pg_constraint WHERE conrelid = to_regclass($1) AND conname = $2",
      [this.#table, gate],
    );
    const { relay } = this.#settings;
    if (gates.length === 0 && (await this.sender()) === relay) this.#mayBeClosed = false;
    // An idle database gives the connector no position to store, so this writes a commit into its log.
    else if (storedLsn === 0n) await this.#session.query("SELECT txid_current()");
    else {
      await this.setSender(relay);
      if (gates.length > 0) await this.#session.query(`ALTER TABLE ${this.#table} DROP CONSTRAINT ${gate}`);
    }
  }

  /**
   * Deletes rows whose records are in Kafka. Call this from time to time; `storedLsn` is the place in the write-ahead log up to which Kafka has everything.
   * Returns a notice if rows stay because the connector has never got them, and otherwise null.
   */
  async clean(storedLsn: bigint, publication: string): Promise<string | null> {
    if (this.#seen !== null) {
      if (storedLsn < this.#seen.lsn) return this.#notice;
      const { rows } = this.#seen;
      this.#seen = null;
      // A table that was created again may have given the same id to another row.
      await this.#session.query(
        `DELETE FROM ${this.#table} AS o USING unnest($1::text[], $2::text[]) AS stored (id, xid)
         WHERE o.id::text = stored.id AND o.xmin::text = stored.xid`,
        [textArray(rows.map(({ id }) => id)), textArray(rows.map(({ xid }) => xid))],
      );
    }
    const all = await this.#session.query<OutboxRow>(
      `WITH published AS (${publishedSince})
       SELECT id::text AS id, xmin::text AS xid, (SELECT xid::text FROM published) AS published,
         (SELECT age(xid) NOT BETWEEN 0 AND age(o.xmin) FROM published)::text AS logged
       FROM ${this.#table} AS o ORDER BY logged DESC LIMIT ${rowsMax}`,
      [this.#table, publication],
    );
    // A snapshot has sent the rows from before the publication, unless the table has joined that anew since.
    const isSent = ({ logged, published }: OutboxRow): boolean =>
      logged === "true" || (published !== null && published === this.#publishedAtSnapshot);
    const open = all.filter(({ id }) => !this.#settings.skippedIds.includes(id));
    this.#notice = unsentNotice(
      this.#settings.table,
      open.filter((row) => !isSent(row)),
    );
    const rows = open.filter(isSent);
    if (rows.length === 0) return this.#notice;
    const [now] = await this.#session.query<{ lsn: string }>("SELECT pg_current_wal_insert_lsn() AS lsn");
    this.#seen = { rows, lsn: parseLsn(now!.lsn) };
    return this.#notice;
  }
}

const textArray = (texts: readonly string[]): string =>
  `{${texts.map((text) => `"${text.replace(/["\\]/g, "\\$&")}"`).join(",")}}`;

function unsentNotice(table: string, rows: readonly OutboxRow[]): string | null {
  if (rows.length === 0) return null;
  const ids = someOf(
    rows.map(({ id }) => id),
    idsShownMax,
  );
  return (
    `The outbox ${table} has ${counted(rows.length, "row")} from a time when its publication lacked the table, as after a restore of a dump: ${ids}. ` +
    "The relay keeps these rows, because it may not have sent them. Once the publication has the table, delete them, and insert those again that their topics lack."
  );
}
