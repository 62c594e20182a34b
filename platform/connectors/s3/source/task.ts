// A task of the S3 source: looks for objects, reads them record by record, and looks again after a while.
//
// Source partition: `{ bucket, series }`. Offset: `{ object, record, isComplete }`, the object that was read last, how
// many of its records were read, and whether these were all.
import {
  type Position,
  RetriableError,
  type SchemaAndValue,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
} from "@blumfeld/connect";
import { failureClassOf, mebibyte, readAhead } from "@blumfeld/core/base";
import { RemoteStorageError } from "@blumfeld/core/tiering";
import type { S3Objects } from "@blumfeld/host/remote";
import { Change } from "../../base/change.ts";
import { decompressed, type ObjectReader } from "./formats.ts";
import { type ObjectNames, taskOf } from "./object-names.ts";
import { type FoundObject, objectsInOrder } from "./objects-in-order.ts";

export interface SourcePlan {
  readonly bucket: string;
  /** Only objects whose keys begin with this text are listed. */
  readonly keyStart: string;
  readonly names: ObjectNames;
  readonly read: ObjectReader;
  /** The pause between two listings of the bucket. */
  readonly listIntervalMs: number;
  readonly recordsMax: number;
  readonly taskNumber: number;
  readonly taskCount: number;
}

/** How far a series has been read. This is the source offset. */
interface SeriesOffset {
  readonly object: string;
  readonly record: number;
  readonly isComplete: boolean;
}

/** `poll` returns within a second, so that the worker can do other things between. */
const idleMsMax = 900;
/** An object up to this size is downloaded before its turn. A larger one is read as a stream. */
const smallBytesMax = 4 * mebibyte;
/** A reader decodes all records of a chunk at once. */
const chunkBytes = 64 * 1024;

const preloadedBytesOf = ({ bytes }: FoundObject): number => (bytes > smallBytesMax ? 0 : bytes);

export class S3SourceTask implements SourceTask {
  readonly #plan: SourcePlan;
  readonly #objects: S3Objects;
  readonly #context: Pick<SourceTaskContext, "offsets" | "signal">;
  readonly #pauses = new Change();
  /**
   * How far each series of objects has been read. A series is a group of objects that are read in order, such as those
   * of one Kafka partition. Null if reading the series has not begun.
   */
  readonly #offsets = new Map<string, SeriesOffset | null>();
  /** The pass through the bucket that is in progress. Null between two passes. */
  #records: AsyncIterator<SourceRecord | null> | null = null;
  #nextListingMs = 0;
  #completeUpToMs: number | null = null;

  constructor(plan: SourcePlan, objects: S3Objects, context: Pick<SourceTaskContext, "offsets" | "signal">) {
    this.#plan = plan;
    this.#objects = objects;
    this.#context = context;
    context.signal.addEventListener("abort", () => objects.close(), { once: true });
  }

  /** Continues the present pass through the bucket, or begins the next one when it is due. */
  async poll(): Promise<readonly SourceRecord[]> {
    const nowMs = performance.now();
    if (this.#records === null && nowMs < this.#nextListingMs) {
      await this.#pauses.wait(Math.min(idleMsMax, this.#nextListingMs - nowMs), this.#context.signal);
      return [];
    }
    this.#records ??= this.#newRecords();
    const records: SourceRecord[] = [];
    try {
      while (records.length < this.#plan.recordsMax) {
        const { done, value } = await this.#records.next();
        if (done === true) {
          this.#records = null;
          this.#nextListingMs = performance.now() + this.#plan.listIntervalMs;
          break;
        }
        if (value !== null) records.push(value);
        else if (performance.now() - nowMs > idleMsMax) break;
      }
    } catch (error) {
      this.#records = null;
      if (this.#context.signal.aborted) return [];
      // An object that was deleted since the listing is not in the next one.
      const mayPass =
        error instanceof RemoteStorageError && (error.isMissing || failureClassOf(error) !== "configuration");
      if (records.length === 0) throw mayPass ? new RetriableError(error.message, { cause: error }) : error;
      // Some records were read before the error. Return these first; the next call meets the same error again and
      // throws it.
    }
    return records;
  }

  get pollIntervalMs(): number {
    return this.#plan.listIntervalMs;
  }

  completeUpToMs(): number | null {
    return this.#completeUpToMs;
  }

  async close(): Promise<void> {
    this.#objects.close();
  }

  /**
   * Goes once through all objects of the bucket that belong to this task, and yields their new records. Yields null in
   * between, while it looks for more objects.
   */
  async *#newRecords(): AsyncGenerator<SourceRecord | null> {
    const beganMs = Date.now();
    for await (const objects of objectsInOrder((after) => this.#newObjects(after))) {
      for await (const { object, whole } of readAhead(objects, (one) => this.#preload(one), {
        bytesOf: preloadedBytesOf,
      }))
        yield* this.#recordsOf(object, whole);
      yield null;
    }
    this.#completeUpToMs = beganMs;
  }

  async #preload(object: FoundObject): Promise<{ object: FoundObject; whole: Buffer | null }> {
    if (object.bytes > smallBytesMax) return { object, whole: null };
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of this.#objects.read(object.key)) {
      bytes += chunk.length;
      // The object was replaced by a larger one since the listing.
      if (bytes > object.bytes) return { object, whole: null };
      chunks.push(chunk);
    }
    return { object, whole: Buffer.concat(chunks) };
  }

  /** Lists one page of keys, and returns the objects on it that belong to this task and have unread records. */
  async #newObjects(after: string | null) {
    const listed = await this.#objects.list(this.#plan.keyStart, after);
    const own = listed.flatMap(({ bytes, key }): FoundObject[] => {
      const named = this.#plan.names(key);
      const isOwn = named !== null && taskOf(named.series, this.#plan.taskCount) === this.#plan.taskNumber;
      return isOwn ? [{ ...named, key, bytes }] : [];
    });
    await this.#loadOffsets(own.map(({ series }) => series));
    return { lastKey: listed.at(-1)?.key ?? null, objects: own.filter((object) => this.#isNew(object)) };
  }

  /** Whether an object has records beyond the offset of its series. */
  #isNew({ key, order, series }: FoundObject): boolean {
    const place = this.#offsets.get(series) ?? null;
    if (place === null) return true;
    if (place.object === key) return !place.isComplete;
    const lastOrder = this.#plan.names(place.object)?.order ?? place.object;
    return order > lastOrder;
  }

  /** Gets the stored offsets of those series that this task meets for the first time. */
  async #loadOffsets(series: readonly string[]): Promise<void> {
    const unknown = [...new Set(series)].filter((each) => !this.#offsets.has(each));
    if (unknown.length === 0) return;
    const offsets = await this.#context.offsets(unknown.map((each) => this.#partition(each)));
    for (const [index, each] of unknown.entries()) this.#offsets.set(each, seriesOffsetFrom(offsets[index] ?? null));
  }

  /** Yields the records of an object that were not read yet, and moves the offset of its series behind each. */
  async *#recordsOf(
    { key, partition, series, topic }: FoundObject,
    whole: Buffer | null,
  ): AsyncGenerator<SourceRecord> {
    const place = this.#offsets.get(series) ?? null;
    const skipped = place?.object === key ? place.record : 0;
    const sourcePartition = this.#partition(series);
    let count = 0;
    for await (const { isLast, value: read } of withLast(this.#read(key, whole))) {
      count++;
      if (count <= skipped) continue;
      const next: SeriesOffset = { object: key, record: count, isComplete: isLast };
      const record = {
        topic,
        partition,
        timestamp: null,
        keySchema: null,
        key: null,
        headers: [],
        valueSchema: read.schema,
        value: read.value,
        sourcePartition,
        sourceOffset: { ...next },
      };
      yield record;
      this.#offsets.set(series, next);
    }
    this.#offsets.set(series, { object: key, record: count, isComplete: true });
  }

  /** Yields the values of an object. An error in its contents gets the object's name. */
  async *#read(key: string, whole: Buffer | null): AsyncGenerator<SchemaAndValue> {
    try {
      yield* this.#plan.read(decompressed(key, this.#bytesOf(key, whole)));
    } catch (error) {
      if (error instanceof RemoteStorageError) throw error;
      throw new Error(`the object ${this.#objects.place}${key} ${(error as Error).message}`, { cause: error });
    }
  }

  async *#bytesOf(key: string, whole: Buffer | null): AsyncGenerator<Buffer> {
    if (whole === null) yield* this.#objects.read(key);
    else for (let at = 0; at < whole.length; at += chunkBytes) yield whole.subarray(at, at + chunkBytes);
  }

  #partition(series: string): Position {
    return { bucket: this.#plan.bucket, series };
  }
}

/** Yields each value together with whether it is the last one. */
async function* withLast<Value>(values: AsyncIterable<Value>): AsyncGenerator<{ value: Value; isLast: boolean }> {
  let held: { readonly value: Value } | null = null;
  for await (const value of values) {
    if (held !== null) yield { value: held.value, isLast: false };
    held = { value };
  }
  if (held !== null) yield { value: held.value, isLast: true };
}

/** Reads a source offset. Throws if it is invalid, as one that a user has written may be. */
export function seriesOffsetFrom(offset: Position | null): SeriesOffset | null {
  if (offset === null) return null;
  const { isComplete, object, record } = offset;
  if (typeof object !== "string" || typeof record !== "number" || !Number.isSafeInteger(record) || record < 0)
    throw new Error(
      'an offset needs an object and the number of its records that are done: {"object": "…", "record": 0}',
    );
  return { object, record, isComplete: isComplete === true };
}
