// Makes Debezium's records of the changes that a database's connector hands over. One change may give several records: a delete also a tombstone, a change of
// the key a delete and an insert.
import { type Config, DataError, type Header, type Position, type SourceRecord, schemaOf } from "@blumfeld/connect";
import { positionRecord } from "../position-record.ts";
import { changeSkipped, keptByTruncate } from "../resync/losses.ts";
import { isResyncAutomatic } from "../settings/resync-mode.ts";
import { usesTransform } from "../settings/rules.ts";
import { type Row, type Table, tableText } from "../table.ts";
import { Notices } from "../task/notices.ts";
import { contextHeaders } from "./context-headers.ts";
import type { Fields } from "./fields.ts";
import { TopicNames } from "./names.ts";
import type { SourceBlock } from "./source-block.ts";
import { withSpareTypes } from "./spare-types.ts";
import { type TableFormat, TableFormats } from "./table-format.ts";
import { TransactionMetadata } from "./transaction-metadata.ts";

/** r: a snapshot has read the row, c: the row was inserted, u: updated, d: deleted, t: the table was truncated. */
export type Operation = "r" | "c" | "u" | "d" | "t";

export interface Change {
  readonly op: Operation;
  readonly table: Table;
  /**
   * The row before the change. Null if the database does not tell it, and for the operations `r` (read by a snapshot), `c` (inserted) and `t` (table
   * truncated).
   */
  readonly before: Row | null;
  /** The row after the change. Null for the operations `d` (deleted) and `t` (table truncated). */
  readonly after: Row | null;
  /** The value of the record's field `source`. `SourceBlock.fill` makes it. */
  readonly source: Fields;
  /** The source offset with which a restarted connector continues after this change. */
  readonly offset: Position;
  /** Set if the database has not told the row's key. The record then has no key, and a delete has no tombstone. */
  readonly isKeyUnknown?: boolean;
  /** The columns of `after` whose values are unknown, although their fields cannot say so. A header names them. */
  readonly missing?: readonly string[] | undefined;
}

export interface ChangeRecordsOptions {
  /** The connector's configuration. */
  readonly config: Config;
  readonly source: SourceBlock;
  /** The number of the Connect task. */
  readonly task: number;
  /** The source partition that all records of the connector have. */
  readonly partition: Position;
  /** The clock, in nanoseconds since 1970. */
  readonly nowNs: () => bigint;
  readonly notices?: Notices;
}

const isOn = (value: string | undefined, fallback: boolean): boolean =>
  value === undefined ? fallback : value.trim().toLowerCase() === "true";

export class ChangeRecords {
  readonly names: TopicNames;
  readonly formats: TableFormats;
  /** Numbers the records of each transaction. Null unless `provide.transaction.metadata` is set. */
  readonly transactions: TransactionMetadata | null;
  /** The headers that every record about a changed row gets. */
  readonly headers: readonly Header[];
  readonly partition: Position;
  /** Functions whose results are added to the offset of every record, such as the state of an incremental snapshot. */
  readonly positions: (() => Position)[] = [];
  readonly #nowNs: () => bigint;
  readonly #skipped: ReadonlySet<string>;
  readonly #hasTombstones: boolean;
  readonly #skipsUnchanged: boolean;
  readonly #notices: Notices;
  /** Why consumers do not learn of a TRUNCATE although the user has not asked to skip it. Null if they do. */
  readonly #truncateLoss: string | null;
  /** Whether the connector goes on after a value that its column's schema cannot hold. */
  readonly #survivesValues: boolean;
  #offset: Position | null = null;

  constructor({ config, notices = new Notices(), nowNs, partition, source, task }: ChangeRecordsOptions) {
    this.names = new TopicNames(config, source.connector);
    this.formats = new TableFormats(config, source.schema, this.names, notices);
    this.#notices = notices;
    this.partition = partition;
    this.transactions = isOn(config["provide.transaction.metadata"], false)
      ? new TransactionMetadata(this.names.transactions, partition)
      : null;
    if (this.transactions !== null) this.positions.push(this.transactions.position.bind(this.transactions));
    this.headers = contextHeaders(config, source.connector, task, Number(nowNs() / 1_000_000n));
    this.#nowNs = nowNs;
    const written = config["skipped.operations"];
    const formerly = config["truncate.handling.mode"]?.trim().toLowerCase();
    const skipped = (written ?? "t").split(",").map((each) => each.trim());
    this.#skipped = new Set(skipped.filter((op) => op !== "t" || written !== undefined || formerly !== "include"));
    if (this.#skipped.has("t"))
      this.#truncateLoss =
        written === undefined && formerly === undefined
          ? "by default it gives no record (skipped.operations=none sends one, and with skipped.operations=t this is not reported)"
          : null;
    else
      this.#truncateLoss = usesTransform(config, "ExtractNewRecordState")
        ? "ExtractNewRecordState drops its record"
        : null;
    this.#survivesValues = isResyncAutomatic(config) && config["event.processing.failure.handling.mode"] === undefined;
    this.#hasTombstones = isOn(config["tombstones.on.delete"], true);
    this.#skipsUnchanged = isOn(config["skip.messages.without.change"], false);
  }

  /**
   * Returns the records of a change, none if the settings skip it. They belong together: give them to the worker in one poll. Only the last record has the
   * offset of this change. The records before it have the offset of the previous change, so a worker that stops between them sends all of them again.
   */
  of(change: Change): SourceRecord[] {
    try {
      return this.#recordsOf(change);
    } catch (error) {
      const table = this.#variantAfter(error, change.table, [change.before, change.after]);
      if (table !== null) return this.of({ ...change, table });
      const reason = `${(error as Error).message}. Correct that before the resync`;
      this.#notices.lose(changeSkipped(change.table.id, reason));
      // The offset may be the one that ends a snapshot.
      return [positionRecord(this, this.place(change.offset))];
    }
  }

  /** The table with types for these rows, or null if it has none. Throws the error if the task has to fail. */
  #variantAfter(error: unknown, table: Table, rows: readonly (Row | null)[]): Table | null {
    if (!(this.#survivesValues && error instanceof DataError)) throw error;
    return withSpareTypes(table, this.formats.of(table).keyColumns, rows);
  }

  #recordsOf(change: Change): SourceRecord[] {
    const { after, before, op, table } = change;
    const format = this.formats.of(table);
    const records: SourceRecord[] = [];
    if (op === "u" && before !== null && after !== null && change.isKeyUnknown !== true) {
      const oldKey = format.key(before);
      const newKey = format.key(after);
      if (oldKey !== null && !sameKey(format, oldKey, newKey!)) {
        this.#keyChange(records, change, format, oldKey, newKey!);
        return this.#placed(records, change.offset);
      }
      if (this.#skipsUnchanged && format.isSame(before, after)) return records;
    }
    if (op === "t" && this.#truncateLoss !== null)
      this.#notices.lose(keptByTruncate(table.id, format.topic, this.#truncateLoss));
    if (this.#skipped.has(op)) return records;
    if (op === "t")
      return this.#placed(
        [{ ...this.#envelope(change, format, null, this.headers), isForEveryPartition: true }],
        change.offset,
      );
    const key = change.isKeyUnknown === true ? null : format.key((after ?? before)!);
    records.push(this.#envelope(change, format, key, this.headers));
    if (op === "d" && this.#hasTombstones && change.isKeyUnknown !== true)
      records.push(this.#record(format, key, null, this.headers));
    return this.#placed(records, change.offset);
  }

  /**
   * Returns a record of a table that is read again: a row, or with null the truncate record before the rows. It belongs
   * to no transaction, `skipped.operations` does not apply to it, and the reading gives it its offset.
   */
  ofReading(table: Table, row: Row | null, source: Fields): SourceRecord {
    const format = this.formats.of(table);
    const change = { op: row === null ? "t" : "r", table, before: null, after: row, source, offset: {} } as const;
    try {
      return this.#envelope(change, format, row === null ? null : format.key(row), this.headers, null);
    } catch (error) {
      const variant = this.#variantAfter(error, table, [row]);
      if (variant === null) throw error;
      return this.ofReading(variant, row, source);
    }
  }

  /**
   * Adds the records for a change of the key: a delete of the old key and an insert of the new one. Each of the two records has a header with the key of the
   * other one.
   */
  #keyChange(records: SourceRecord[], change: Change, format: TableFormat, oldKey: Fields, newKey: Fields): void {
    const header = (name: string, value: Fields): Header => ({ name, schema: format.keySchema, value });
    if (!this.#skipped.has("d")) {
      const headers = [header("__debezium.newkey", newKey), ...this.headers];
      records.push(this.#envelope({ ...change, op: "d", after: null }, format, oldKey, headers));
      if (this.#hasTombstones) records.push(this.#record(format, oldKey, null, headers));
    }
    if (this.#skipped.has("c")) return;
    const headers = [header("__debezium.oldkey", oldKey), ...this.headers];
    records.push(this.#envelope({ ...change, op: "c", before: null }, format, newKey, headers));
  }

  #envelope(
    { after, before, missing, op, source, table }: Change,
    format: TableFormat,
    key: Fields | null,
    headers: readonly Header[],
    transactions = this.transactions,
  ): SourceRecord {
    const nowNs = this.#nowNs();
    const nowUs = nowNs / 1000n;
    return this.#record(
      format,
      key,
      {
        before: before === null ? null : format.row(before),
        after: after === null ? null : format.row(after),
        source,
        transaction: transactions?.next(tableText(table.id)) ?? null,
        op,
        ts_ms: nowUs / 1000n,
        ts_us: nowUs,
        ts_ns: nowNs,
      },
      missing === undefined || after === null
        ? headers
        : [...headers, { name: "__blumfeld.unavailable", schema: optionalText, value: missing.join(",") }],
    );
  }

  #record(format: TableFormat, key: Fields | null, value: Fields | null, headers: readonly Header[]): SourceRecord {
    return {
      topic: format.topic,
      partition: null,
      timestamp: null,
      keySchema: key === null ? null : format.keySchema,
      key,
      valueSchema: value === null ? null : format.envelopeSchema,
      value,
      headers,
      sourcePartition: this.partition,
      sourceOffset: this.#offset ?? {},
    };
  }

  /** Whether `skipped.operations` leaves out this kind of change. */
  skips(op: Operation): boolean {
    return this.#skipped.has(op);
  }

  /** Whether the user has asked to skip TRUNCATE, so that it needs no notice. */
  get ignoresTruncates(): boolean {
    return this.skips("t") && this.#truncateLoss === null;
  }

  /** The offset of the last change. */
  get lastOffset(): Position {
    return this.#offset ?? {};
  }

  /**
   * Returns the offset for a record: `changeOffset`, together with the fields that the functions in `positions` return. Call this only for records that are not
   * about a changed row, such as heartbeats. The offset is also remembered: if the next change has several records, all but the last one get it (see
   * `startAt`).
   */
  place(changeOffset: Position): Position {
    const offset =
      this.positions.length === 0
        ? changeOffset
        : (Object.assign({}, changeOffset, ...this.positions.map((position) => position())) as Position);
    this.#offset = offset;
    return offset;
  }

  #placed(records: SourceRecord[], changeOffset: Position): SourceRecord[] {
    const offset = this.place(changeOffset);
    const last = records.length - 1;
    if (last >= 0) records[last] = { ...records[last]!, sourceOffset: offset };
    return records;
  }

  /**
   * Call this before the first change. `offset` is the offset at which the run begins. If a change has several records, only the last one gets the offset of
   * this change. The records before it get the offset of the previous change or, in the first change, `offset`.
   */
  startAt(offset: Position): void {
    this.#offset = offset;
    this.transactions?.restore(offset);
  }
}

function sameKey({ keySchema }: TableFormat, one: Fields, other: Fields): boolean {
  return keySchema!.fields!.every(({ name }) => sameValue(one[name], other[name]));
}

function sameValue(one: unknown, other: unknown): boolean {
  if (one === other || Object.is(one, other)) return true;
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) return false;
  if (Buffer.isBuffer(one) && Buffer.isBuffer(other)) return one.equals(other);
  if (one instanceof Date && other instanceof Date) return one.getTime() === other.getTime();
  const names = Object.keys(one);
  return (
    names.length === Object.keys(other).length &&
    names.every((name) => sameValue((one as Fields)[name], (other as Fields)[name]))
  );
}

/** The schema of an optional text. The databases' connectors use it for fields of their own. */
export const optionalText = schemaOf("string", { isOptional: true });
