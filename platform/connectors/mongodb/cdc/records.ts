// Debezium's records and offsets for MongoDB's documents and change events.

import {
  arrayOf,
  type Header,
  type Position,
  type Schema,
  type SourceRecord,
  type SourceTaskContext,
  schemaOf,
  struct,
} from "@blumfeld/connect";
import { BSON } from "mongodb";
import { contextHeaders } from "../../cdc/records/context-headers.ts";
import { adjustedName, type NameAdjustment, TopicNames } from "../../cdc/records/names.ts";
import { type SnapshotMark, SourceBlock } from "../../cdc/records/source-block.ts";
import type { Namespace } from "../base/change-stream-follower.ts";
import { type JsonStyle, type RawBson, rawOf, relaxed } from "../base/raw-document.ts";
import { excludedPaths, pathsInEvent, withoutPaths } from "./excluded-fields.ts";
import type { cdcSettings } from "./settings.ts";

const compact: JsonStyle = { mode: "strict", comma: "," };
const formatsMax = 10_000;
const optional = { isOptional: true };
const text = schemaOf("string");
const long = schemaOf("int64");
const maybeLong = schemaOf("int64", optional);
const json = schemaOf("string", { ...optional, name: "io.debezium.data.Json", version: 1 });
const named = (name: string) => ({ name: `io.debezium.connector.mongodb.changestream.${name}`, version: 1 });
const updateDescription = struct(
  {
    removedFields: arrayOf(text, optional),
    updatedFields: json,
    truncatedArrays: arrayOf(struct({ field: text, size: schemaOf("int32") }, named("truncatedarray")), optional),
  },
  { ...optional, ...named("updatedescription") },
);
const transaction = struct(
  { id: text, total_order: long, data_collection_order: long },
  { ...optional, name: "event.block", version: 1 },
);

/**
 * Returns Debezium's offset for a resume token. The token is hexadecimal, and begins with a type byte and the cluster
 * time: four bytes of seconds, and four of a counter.
 */
export function offsetOf(token: string): Position {
  const resume_token = (BSON.serialize({ _data: token }) as Buffer).toString("base64");
  return { sec: Number.parseInt(token.slice(2, 10), 16), ord: Number.parseInt(token.slice(10, 18), 16), resume_token };
}

/**
 * Returns the resume token of a stored offset, or null if it has no position yet. The token may be stored as it is, or
 * as BSON in base64.
 */
export function tokenOf(offset: Position | null): string | null {
  const stored = offset?.resume_token;
  if (offset === null || (stored === undefined && offset.initsync)) return null;
  if (typeof stored !== "string")
    throw new TypeError("the offset has no resume_token; add one, or reset the connector's offsets");
  return /^[\dA-F]+$/.test(stored) ? stored : BSON.deserialize(Buffer.from(stored, "base64"))._data;
}

/** Converts an event's `updateDescription` to Debezium's struct, which has null in place of an empty list. */
function updateDescriptionOf(update: RawBson) {
  const nullIfEmpty = <Item>(items: Item[] | undefined) => (items?.length ? items : null);
  const truncationOf = (each: RawBson) => ({ field: each.get("field")!.text, size: each.get("newSize")!.int32 });
  return {
    removedFields: nullIfEmpty(update.get("removedFields")?.map((name) => name.text)),
    updatedFields: update.get("updatedFields")?.json(relaxed) ?? null,
    truncatedArrays: nullIfEmpty(update.get("truncatedArrays")?.map(truncationOf)),
  };
}

export class DocumentRecords {
  readonly names: TopicNames;
  readonly partition: Position;
  readonly #source: SourceBlock;
  readonly #headers: readonly Header[];
  readonly #adjustment: NameAdjustment;
  readonly #formats = new Map<
    string,
    { topic: string; keySchema: Schema; valueSchema: Schema; excluded: (readonly string[])[] }
  >();
  readonly #excludeList: string;

  constructor({ config, settings, task }: SourceTaskContext<typeof cdcSettings>) {
    this.names = new TopicNames(config, "mongodb");
    this.#excludeList = settings.get("field.exclude.list");
    const { prefix } = this.names;
    this.partition = { server_id: prefix };
    const fields = {
      collection: text,
      ord: schemaOf("int32"),
      lsid: schemaOf("string", optional),
      txnNumber: maybeLong,
      wallTime: maybeLong,
    };
    this.#source = new SourceBlock({ connector: "mongodb", prefix, fields });
    this.#headers = contextHeaders(config, "mongodb", task, Date.now());
    this.#adjustment = settings.get("schema.name.adjustment.mode").toLowerCase() as NameAdjustment;
  }

  /** Makes Debezium's record. `raw` is a document of a snapshot if `op` is `r`, and otherwise a change event. */
  record(
    op: string,
    raw: RawBson,
    namespace: Namespace,
    sourceOffset: Position,
    snapshot: SnapshotMark = "false",
  ): SourceRecord {
    const { excluded, keySchema, topic, valueSchema } = this.#format(namespace);
    // `excluded` has the paths of `field.exclude.list`, which are removed from each document in the event.
    const event = op === "r" ? undefined : withoutPaths(raw, excluded.flatMap(pathsInEvent));
    // A document of a snapshot has no place in the oplog, which the `ord` -1 says.
    const { i: ord, t: seconds } = event?.get("clusterTime")?.timestamp ?? { t: 0, i: -1 };
    const sourceFields = {
      collection: namespace.coll,
      ord,
      lsid: event?.get("lsid")?.json(relaxed) ?? null,
      txnNumber: event?.get("txnNumber")?.int64 ?? null,
      wallTime: event?.get("wallTime")?.int64 ?? null,
    };
    const update = event?.get("updateDescription");
    const document = event ? event.get("fullDocument") : withoutPaths(raw, excluded);
    const nowMs = BigInt(Date.now());
    const changedMs = sourceFields.wallTime ?? (event ? BigInt(seconds) * 1000n : nowMs);
    const value = {
      before: event?.get("fullDocumentBeforeChange")?.json(compact) ?? null,
      after: document?.json(compact) ?? null,
      updateDescription: update ? updateDescriptionOf(update) : null,
      source: this.#source.fill(sourceFields, {
        db: namespace.db,
        sequence: null,
        snapshot,
        timeUs: changedMs * 1000n,
      }),
      op,
      ts_ms: nowMs,
      transaction: null,
    };
    // Every event that changes a document has its `documentKey`.
    const documentKey = event ? event.get("documentKey")! : raw;
    const key = { id: documentKey.get("_id")?.json(compact) ?? "null" };
    return {
      topic,
      partition: null,
      timestamp: null,
      keySchema,
      key,
      valueSchema,
      value,
      headers: this.#headers,
      sourcePartition: this.partition,
      sourceOffset,
    };
  }

  /**
   * Makes a record for a resync, which reads a collection again as of `timeMs`. It looks like a record of Debezium's
   * incremental snapshot. If `document` is null, it is the truncate record, which tells sinks to empty their copies.
   */
  ofReading(namespace: Namespace, document: RawBson | null, timeMs: number): SourceRecord {
    const record = this.record("r", document ?? rawOf([]), namespace, {});
    const sourceFields = { collection: namespace.coll, ord: 0, lsid: null, txnNumber: null, wallTime: null };
    const timeUs = BigInt(timeMs) * 1000n;
    const source = this.#source.fill(sourceFields, {
      db: namespace.db,
      sequence: null,
      snapshot: "incremental",
      timeUs,
    });
    const value = { ...(record.value as object), source };
    if (document !== null) return { ...record, value };
    return { ...record, keySchema: null, key: null, value: { ...value, op: "t", after: null } };
  }

  /**
   * Returns the topic, the schemas and the excluded fields of a collection. They are cached, because every record needs
   * them.
   */
  #format({ coll, db }: Namespace) {
    const cached = this.#formats.get(`${db}.${coll}`);
    if (cached !== undefined) return cached;
    const topic = this.names.ofTable({ namespace: db, name: coll });
    const name = (end: string) => ({ name: adjustedName(`${topic}.${end}`, this.#adjustment) });
    const source = { ...this.#source.schema, name: "io.debezium.connector.mongo.Source" };
    const fields = {
      before: json,
      after: json,
      updateDescription,
      source,
      op: schemaOf("string", optional),
      ts_ms: maybeLong,
      transaction,
    };
    const format = {
      topic,
      excluded: excludedPaths(this.#excludeList, { coll, db }),
      keySchema: struct({ id: text }, name("Key")),
      valueSchema: struct(fields, name("Envelope")),
    };
    if (this.#formats.size >= formatsMax) this.#formats.clear();
    this.#formats.set(`${db}.${coll}`, format);
    return format;
  }
}
