// Turns Kafka records into rows with the columns that a query reads.

import type { MessageBatch, TopicPartitionInput } from "@blumfeld/client";
import { withoutByteOrderMark } from "@blumfeld/core/base";
import { cursorHeaders, type RecordCursor } from "@blumfeld/core/model";
import { RegistryClient } from "@blumfeld/registry/client";
import { HeaderIds, schemaHeader } from "@blumfeld/registry/header-ids";
import { type NoticeInit, ResyncWatch, resyncHeader } from "@blumfeld/service/notices";
import type { Format, RowReader } from "../../formats/format.ts";
import { truncateRefusal } from "../../formats/json/debezium-changes.ts";
import {
  asTombstone,
  isOfWatermark,
  type KeptTable,
  type RowInput,
  type RowKind,
  rowKinds,
  swapOrigin,
} from "../../operators/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { ConnectedTable, ConnectorHost, SourceOutput, TableStop } from "../connector.ts";
import { ArrivingFields } from "./arriving-fields.ts";
import { BatchPreparation } from "./batch-preparation.ts";
import { ChangeOrder } from "./change-order.ts";
import { positionText } from "./failed-record.ts";
import type { KafkaTableOptions } from "./kafka-options.ts";
import { columnPlaces, formatTable, metadataCaster, type Place, type RecordMetadata } from "./record-columns.ts";
import { splitName } from "./split-places.ts";
import { UpsertOrder } from "./upsert-order.ts";

const resyncName = Buffer.from(resyncHeader);

type Part =
  | { readonly from: "key" | "value"; readonly at: number }
  | { readonly from: "record"; readonly metadata: RecordMetadata; readonly cast: (value: Value) => Value };

export interface PartitionStop extends TableStop {
  readonly offset: number;
}

/** Decodes the records of a batch, and sends them to the job. */
export interface BatchReader {
  /** Set if the records are the changes of a table whose rows the job keeps, so that the oldest ones count too. */
  readonly keepsRows?: boolean;
  /** Called before the first partition is opened. */
  useNotes?(notes: SourceOutput["notes"]): void;
  /** Called before a partition is read. `isResumed`: an earlier run has read some of it. */
  onOpened?(place: TopicPartitionInput, isResumed: boolean, partitionCountOf: () => number): void;
  /** Fetches what is needed to decode the records before the offset `until`, such as schemas. Null: nothing is missing. */
  prepare(batch: MessageBatch, until: number): Promise<unknown> | null;
  /** Sends the rows of the records to `input`: those of all records whose offsets are at least `from` and less than `until`. */
  read(batch: MessageBatch, from: number, until: number, input: RowInput): void;
  /** Says at which record of this partition `read` has stopped, and why. Null: it has sent all records. */
  stopIn?(place: TopicPartitionInput): PartitionStop | null;
  /** Settles when the notices that `read` has raised for a topic are stored. Null: there are none. */
  stored?(topic: string): Promise<void> | null;
}

export class RecordReader implements BatchReader {
  readonly keepsRows: boolean;
  readonly #isUpsert: boolean;
  readonly #parts: readonly Part[];
  readonly #key: RowReader | null;
  readonly #value: RowReader;
  /** Reads the key of a record without a value. In a compacted topic, such a record may be all that is left of a delete. */
  readonly #tombstones: RowReader | null;
  /** Whether the query reads only columns of the record's value. Then the rows of the value's reader are passed on as they are. */
  readonly #isPlain: boolean;
  readonly #topic: string;
  /** For the keys and for the values. Null if their format has no Schema Registry. */
  readonly #headerIds: Readonly<Record<"key" | "value", HeaderIds | null>>;
  readonly #appliedKey: readonly string[] | undefined;
  /** Null unless the job keeps the rows of one topic of Debezium's messages. */
  readonly #order: ChangeOrder | null;
  /** By topic. Null unless the query applies upserts in the order in which it gets them. */
  readonly #upsertOrders: Map<string, UpsertOrder> | null;
  readonly #path: TableStop["path"];
  readonly #host: ConnectorHost;
  /** What a truncate does that the job cannot follow. A table with an end fails, because its result would be final. */
  readonly #unfollowed: "stops" | "fails" | "is dropped";
  readonly #stops = new Map<string, PartitionStop>();
  readonly #preparations = new WeakMap<MessageBatch, BatchPreparation>();
  /** Null unless each record is a new row. */
  readonly #resyncs: ResyncWatch | null;
  /** Null unless a lasting job reads JSON. */
  readonly #fields: ArrivingFields | null;
  #resyncNotice: NoticeInit | null = null;
  #isAtTruncate = false;

  constructor(
    table: ConnectedTable,
    columns: readonly number[],
    options: KafkaTableOptions,
    formats: { readonly key: Format | null; readonly value: Format },
    host: ConnectorHost,
  ) {
    const places = columnPlaces(table, options, formats.value);
    const fromKey: number[] = [];
    const fromValue: number[] = [];
    this.#isUpsert = options.isUpsert;
    this.#parts = columns.map((column): Part => {
      const inValue = places.inValue[column]!;
      const inKey = places.inKey[column]!;
      // In an `upsert-kafka` table, the record of a deleted row has a key but no value. So a column that is in both is read from the key.
      if (inKey >= 0 && (inValue < 0 || options.isUpsert)) return { from: "key", at: fromKey.push(inKey) - 1 };
      if (inValue >= 0) return { from: "value", at: fromValue.push(inValue) - 1 };
      const metadata = places.inRecord[column]!;
      const cast = metadataCaster(metadata.type, table.columns[column]!.type, host.timeZone);
      return { from: "record", metadata, cast };
    });
    const rest = {
      topic: options.topics[0] ?? null,
      timeZone: host.timeZone,
      dropped: (reason: string, sample: string) => host.dropped(reason, sample),
      changed: (reason: string, sample: string) => host.changed(reason, sample),
    };
    this.#key =
      fromKey.length === 0 || formats.key === null
        ? null
        : formats.key.reader(formatTable(places.keyColumns, options.key!.options, { ...rest, isKey: true }), fromKey);
    const appliedKey = table.applied && table.primaryKey.map((column) => table.columns[column]!.name);
    const isFollowed = appliedKey !== undefined && options.topics.length === 1 && options.topicPattern === null;
    const onTruncate = (): void => {
      this.#isAtTruncate = true;
    };
    const ignoresErrors = options.value.options.get("ignore-parse-errors")?.trim().toLowerCase() === "true";
    const canStop = options.end === null && host.onStop !== undefined;
    this.#unfollowed = ignoresErrors ? "is dropped" : canStop ? "stops" : "fails";
    this.#upsertOrders = options.isUpsert && table.readsOrigin !== true ? new Map() : null;
    this.#path = table.path;
    this.#host = host;
    this.#appliedKey = appliedKey;
    this.keepsRows = appliedKey !== undefined;
    this.#value = formats.value.reader(
      formatTable(places.valueColumns, options.value.options, {
        ...rest,
        appliedKey,
        isKey: false,
        onTruncate,
      }),
      fromValue,
    );
    const hasKeyInValue = table.primaryKey.every((column) => places.inValue[column]! >= 0);
    this.#tombstones = (table.applied && hasKeyInValue && this.#value.tombstones) || null;
    this.#isPlain = !options.isUpsert && this.#parts.every(({ from }) => from === "value");
    this.#topic = rest.topic ?? "";
    const sourceOf = (cursor: RecordCursor): unknown => this.#value.sourceOf?.(this.#prepared(cursor, "value")!);
    this.#order = isFollowed && this.#value.sourceOf ? new ChangeOrder(this.#topic, sourceOf, host) : null;
    this.#resyncs = options.isUpsert || this.#value.sourceOf ? null : new ResyncWatch();
    const watched = columns.map((column, at) => (this.#parts[at]!.from === "value" ? table.columns[column]! : null));
    const isWatched = /^json(-confluent)?$/.test(formats.value.name) && host.isQuery !== true && options.end === null;
    this.#fields = isWatched ? new ArrivingFields(table.path[2], watched) : null;
    const idsOf = (reader: RowReader | null) =>
      reader?.registry ? new HeaderIds(new RegistryClient(reader.registry)) : null;
    const hasOwnKey = this.#key?.registry !== undefined || this.#tombstones === null;
    this.#headerIds = { key: idsOf(hasOwnKey ? this.#key : this.#value), value: idsOf(this.#value) };
  }

  useNotes(notes: SourceOutput["notes"]): void {
    this.#fields?.useNotes(notes);
  }

  onOpened({ partition, topic }: TopicPartitionInput, isResumed: boolean, partitionCountOf: () => number): void {
    if (this.#upsertOrders === null) return;
    const order = this.#upsertOrders.get(topic) ?? new UpsertOrder(topic, partitionCountOf);
    this.#upsertOrders.set(topic, order);
    order.onOpened(partition, isResumed ? this.#host.now() : Number.NEGATIVE_INFINITY);
  }

  /** A record's key or value, with its schema's id in front if a header has that. A promise only before `prepare`. */
  #bytes(cursor: RecordCursor, part: "key" | "value"): Buffer | null | Promise<Buffer> {
    const bytes = part === "key" ? cursor.key : cursor.value;
    if (cursor.headerCount === 0 || bytes === null) return bytes;
    const ids = this.#headerIds[part];
    const header = ids && schemaHeader(cursorHeaders(cursor), part);
    return header === null ? bytes : ids!.framed(header, bytes, `${this.#topic}-${part}`);
  }

  #prepared(cursor: RecordCursor, part: "key" | "value"): Buffer | null {
    const bytes = this.#bytes(cursor, part);
    if (!(bytes instanceof Promise)) return bytes;
    bytes.catch(() => {});
    throw new Error("the headers of one batch name too many different schemas");
  }

  /** Fetches what the formats need to decode the records before the offset `until`, such as schemas. Null: nothing is missing. */
  prepare(batch: MessageBatch, until: number): Promise<unknown> | null {
    if (this.#value.prepare === undefined && this.#key?.prepare === undefined) return null;
    const preparation = new BatchPreparation();
    this.#preparations.set(batch, preparation);
    const cursor = batch.cursor();
    const preparer = (reader: RowReader | null, part: "key" | "value") => () => {
      const bytes = this.#bytes(cursor, part);
      if (bytes instanceof Promise) return bytes.then((framed) => reader?.prepare?.(framed));
      return bytes && reader?.prepare?.(bytes);
    };
    const ofKey = preparer(this.#key, "key");
    const ofValue = preparer(this.#value, "value");
    const ofTombstone = preparer(this.#tombstones, "key");
    while (cursor.next() && cursor.offset < until) {
      if (this.#key !== null) preparation.add(cursor.offset, ofKey);
      if (cursor.valueLength >= 0) preparation.add(cursor.offset, ofValue);
      if (this.#tombstones !== null && (cursor.valueLength < 0 || this.#isKeyChecked(cursor, batch)))
        preparation.add(cursor.offset, ofTombstone);
    }
    return preparation.ended();
  }

  /** Decodes the batch's records from the offset `from` to before the offset `until`, and sends their rows to `input`. */
  read(batch: MessageBatch, from: number, until: number, input: RowInput): void {
    const { partition, topic } = batch;
    const cursor = batch.cursor();
    const former = swapOrigin(() => positionText({ topic, partition, offset: cursor.offset }));
    try {
      this.#readRecords(batch, cursor, from, until, input);
    } finally {
      swapOrigin(former);
    }
  }

  #readRecords(batch: MessageBatch, cursor: RecordCursor, from: number, until: number, input: RowInput): void {
    const { partition, topic } = batch;
    const place = { topic, partition, leaderEpoch: batch.view.leaderEpoch };
    const { kept } = input;
    const upsertOrder = this.#upsertOrders?.get(topic);
    const failures = this.#preparations.get(batch)?.failures;
    const fields = this.#fields;
    // A timestamp in the future would make all later records look older.
    const timeMs = fields === null ? 0 : Math.min(batch.view.maxTimestamp, this.#host.now());
    const take = (kind: RowKind, row: Row): void => {
      if (fields !== null && kind !== rowKinds.delete) fields.onRow(row, timeMs);
      input.onRow(kind, row);
    };
    while (cursor.next()) {
      const { offset } = cursor;
      if (offset < from) continue;
      if (offset >= until) break;
      try {
        if (failures?.has(offset)) throw failures.get(offset);
        if (kept !== undefined && this.#order?.admits(cursor, partition, kept) === false) continue;
        if (upsertOrder?.admits(cursor, partition) === false) continue;
        if (cursor.headerCount > 0) this.#watchResyncs(cursor, place);
        if (this.#isPlain) {
          const value = this.#prepared(cursor, "value");
          if (value !== null) this.#value.read(value, take);
          else this.#tombstones?.read(this.#prepared(cursor, "key"), take);
        } else this.#readParts(cursor, place, take);
        if (this.#isAtTruncate) {
          if (!this.#passTruncate(cursor, batch, kept)) return;
        } else if (this.#isKeyChecked(cursor, batch)) this.#checkKey(cursor, partition);
      } catch (error) {
        const when = isOfWatermark(error) ? "the watermark after " : "";
        throw new Error(`${when}${positionText({ topic, partition, offset })}: ${(error as Error).message}`, {
          cause: error,
        });
      }
    }
    if (cursor.problem !== null) throw new Error(`${topic}-${partition}: ${cursor.problem.toString()}`);
  }

  stored(topic: string): Promise<void> | null {
    const { notices, onNotice } = this.#host;
    const board = notices ?? { raise: async (notice: NoticeInit) => onNotice?.(notice) };
    const resyncNotice = this.#resyncNotice;
    this.#resyncNotice = null;
    if (resyncNotice !== null) return board.raise(resyncNotice);
    const ofOrder = this.#upsertOrders?.get(topic)?.store(board) ?? this.#order?.takeStoring();
    const ofFields = this.#fields?.store(board);
    return ofOrder && ofFields ? Promise.all([ofOrder, ofFields]).then(() => {}) : (ofOrder ?? ofFields ?? null);
  }

  stopIn(place: TopicPartitionInput): PartitionStop | null {
    return this.#stops.size === 0 ? null : (this.#stops.get(splitName(place)) ?? null);
  }

  #watchResyncs(cursor: RecordCursor, { partition, topic }: TopicPartitionInput): void {
    const { buffer, headersPosition, offset, recordEnd } = cursor;
    // Searching the bytes spares other records the decoding of their headers.
    if (this.#resyncs === null || !buffer.subarray(headersPosition, recordEnd).includes(resyncName)) return;
    const header = cursorHeaders(cursor).findLast(({ key }) => key === resyncHeader)?.value;
    this.#resyncNotice = this.#resyncs.noticeOf({ topic, partition, offset }, header) ?? this.#resyncNotice;
  }

  /** Returns false if the partition stops at the truncate. */
  #passTruncate(cursor: RecordCursor, place: TopicPartitionInput, kept: KeptTable | undefined): boolean {
    this.#isAtTruncate = false;
    if (kept !== undefined && this.#order?.onTruncate(cursor, place.partition, kept) === true) return true;
    if (this.#unfollowed === "fails") throw new Error(truncateRefusal);
    const { offset } = cursor;
    const where = `${place.topic}-${place.partition}, offset ${offset}`;
    if (this.#unfollowed === "is dropped") {
      this.#host.dropped(truncateRefusal, where);
      return true;
    }
    const split = splitName(place);
    this.#stops.set(split, { path: this.#path, split, offset, cause: `${where}: ${truncateRefusal}` });
    return false;
  }

  /** The last key of a batch is compared with the table's. One of 8 bytes may be a number that looks like an id. */
  #isKeyChecked(cursor: RecordCursor, { nextOffset }: MessageBatch): boolean {
    return cursor.offset === nextOffset - 1 && this.#order !== null && cursor.keyLength > 0 && cursor.keyLength !== 8;
  }

  #checkKey(cursor: RecordCursor, partition: number): void {
    const key = this.#tombstones === null ? cursor.key! : this.#prepared(cursor, "key")!;
    const names = this.#tombstones?.fieldNamesOf?.(key) ?? jsonFieldNames(key);
    this.#order!.checkKey(names, this.#appliedKey!, partition);
  }

  #readParts(cursor: RecordCursor, place: Place, take: (kind: RowKind, row: Row) => void): void {
    let key: Row = [];
    if (this.#key !== null && cursor.key !== null)
      this.#key.read(this.#prepared(cursor, "key"), (_kind, row) => {
        key = row;
      });
    const value = this.#prepared(cursor, "value");
    if (value === null) {
      if (this.#isUpsert) take(rowKinds.delete, this.#row(cursor, place, key, []));
      this.#tombstones?.read(this.#prepared(cursor, "key"), (kind, row) =>
        take(kind, asTombstone(this.#row(cursor, place, key, row))),
      );
      return;
    }
    let isDeletion = this.#isUpsert && this.#value.readsNull === true;
    this.#value.read(value, (kind, row) => {
      isDeletion = false;
      take(this.#isUpsert ? rowKinds.updateAfter : kind, this.#row(cursor, place, key, row));
    });
    if (isDeletion) take(rowKinds.delete, this.#row(cursor, place, key, []));
  }

  #row(cursor: RecordCursor, place: Place, key: Row, value: Row): Row {
    return this.#parts.map((part): Value => {
      if (part.from === "record") return part.cast(part.metadata.read(cursor, place));
      return (part.from === "key" ? key : value)[part.at] ?? null;
    });
  }
}

/** The fields of a key in JSON, with or without its schema. None for any other key. */
function jsonFieldNames(key: Buffer): string[] {
  const text = withoutByteOrderMark(key.toString());
  if (!text.startsWith("{")) return [];
  try {
    const json = JSON.parse(text) as Readonly<Record<string, unknown>>;
    return Object.keys(("schema" in json && "payload" in json ? json.payload : json) ?? {});
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}
