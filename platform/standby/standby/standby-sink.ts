// Appends copied batches to the standby, and finds out where its logs end.
//
// A *cursor* tracks the copy of one partition. A *slice* is the batches that continue one copy. An *append* is a request
// that keeps the batches' offsets and returns the log's end. Without batches, it only asks for that end or moves the log
// start offset.
import { KafkaError } from "@blumfeld/client";
import { mebibyte, rareBranch, uuidZero } from "@blumfeld/core/base";
import { type Cluster, type Fingerprint, fillerBatch, fingerprintOf, type TopicPartition } from "../base/index.ts";
import {
  appendCopies,
  type CopySink,
  type Cursor,
  type Slice,
  targetFailureClass,
  wholeBatches,
} from "../copy/index.ts";
import type { WithheldSlice } from "./withheld-slices.ts";

/** Decides what the standby may store already. */
export interface SliceGate {
  /** Returns the slices to append now, and withholds the others. */
  pass(slices: readonly Slice[]): Promise<readonly Slice[]>;
  /** The offset before which a copy's records may be deleted. */
  startOf(cursor: Cursor): number;
}

/** Withheld slices are added to a request until it has this size. */
const requestBytesUsual = 4 * mebibyte;
const lastBatchBytesMax = 16 * 1024;
const partitionsPerFetch = 250;

export class StandbySink implements CopySink {
  gate: SliceGate = { pass: async (slices) => slices, startOf: ({ sourceStart }) => sourceStart };
  readonly onGap: CopySink["onGap"];
  readonly #target: Cluster;
  readonly #followsOf: (cursor: Cursor) => string;
  /**
   * The log start offset that each partition's leader has been told, with the leader's epoch, as in "120 in epoch 3".
   * The epoch is included because a new leader may not have learnt the offset from the old one.
   */
  readonly #toldStarts = new WeakMap<Cursor, string>();

  constructor(target: Cluster, followsOf: (cursor: Cursor) => string, onGap: CopySink["onGap"]) {
    this.#target = target;
    this.#followsOf = followsOf;
    this.onGap = onGap;
  }

  /**
   * Appends the slices, and moves their cursors. A slice without batches is sent as an empty batch that fills its
   * offsets.
   */
  async append(slices: readonly Slice[]): Promise<void> {
    const appends = (await this.gate.pass(slices)).map((slice) => ({
      ...this.#appendOf(slice.cursor),
      slice,
      batches: slice.batches.length > 0 ? slice.batches : [fillerBatch(slice.endOffset)],
      logStartOffset: this.gate.startOf(slice.cursor),
    }));
    for (const [{ cursor, logStartOffset, slice }, endOrError] of await appendCopies(this.#target, appends)) {
      if (endOrError === slice.endOffset) {
        cursor.endOffset = endOrError;
        cursor.lastBatch = slice.lastBatch;
        // The append has carried the source's log start offset, so `followStarts` need not send that again.
        this.#toldStarts.set(cursor, this.#startInEpoch(cursor, logStartOffset));
      } else {
        rareBranch("sim-standby", "an append to the standby has an unknown outcome");
        this.#forgetEnd(cursor, endOrError);
      }
    }
  }

  /** Appends slices that were withheld, and returns whether all are stored. A cursor that fails fetches them again. */
  async appendWithheld(slices: ReadonlyMap<Cursor, readonly WithheldSlice[]>): Promise<boolean> {
    const queue = [...slices]
      .filter(([, list]) => list.length > 0)
      .map(([cursor, list]) => ({ cursor, left: [...list] }));
    let isStored = true;
    while (queue.length > 0) {
      const appends = [];
      for (let bytes = 0; queue.length > 0 && bytes < requestBytesUsual;) {
        const { cursor, left } = queue.shift()!;
        const slice = left.shift()!;
        bytes += slice.bytes.length;
        appends.push({ ...this.#appendOf(cursor), batches: [slice.bytes], slice, left });
      }
      for (const [{ cursor, left, slice }, endOrError] of await appendCopies(this.#target, appends)) {
        if (endOrError === slice.endOffset) {
          cursor.withheldCount = cursor.endOffset - endOrError;
          if (left.length > 0) queue.push({ cursor, left });
        } else {
          this.#forgetEnd(cursor, endOrError);
          isStored = false;
        }
      }
    }
    return isStored;
  }

  /**
   * Raises the copies' log start offsets to the source's, which deletes what the source has deleted. Appends of records
   * do that too, so this is for idle partitions. Each leader is told an offset only once: `#toldStarts` remembers it
   * together with the leader epoch.
   */
  async followStarts(cursors: readonly Cursor[]): Promise<void> {
    const leaderKnowsStart = (cursor: Cursor): boolean =>
      this.#toldStarts.get(cursor) === this.#startInEpoch(cursor, this.gate.startOf(cursor));
    const due = cursors.filter(
      (cursor) => cursor.state === "agreed" && this.gate.startOf(cursor) > 0 && !leaderKnowsStart(cursor),
    );
    // The source may have deleted records that were never copied. The copy's start is not raised beyond its end,
    // because the copy would then jump over that gap before the loss is reported.
    const appends = due.map((cursor) => ({
      ...this.#appendOf(cursor),
      logStartOffset: Math.min(this.gate.startOf(cursor), cursor.storedEnd),
    }));
    for (const [{ cursor, logStartOffset }, endOrError] of await appendCopies(this.#target, appends)) {
      if (endOrError === cursor.storedEnd) this.#toldStarts.set(cursor, this.#startInEpoch(cursor, logStartOffset));
      else this.#forgetEnd(cursor, endOrError);
    }
  }

  /** Reads the end and the last batch of each log whose end is unknown. */
  async locate(cursors: readonly Cursor[]): Promise<void> {
    const unknown = cursors.filter(({ endOffset }) => endOffset < 0);
    const ends: (TopicPartition & { cursor: Cursor; endOffset: number })[] = [];
    const probes = unknown.map((cursor) => this.#appendOf(cursor));
    for (const [append, endOrError] of await appendCopies(this.#target, probes)) {
      if (endOrError instanceof KafkaError) this.#forgetEnd(append.cursor, endOrError);
      else ends.push({ ...append, endOffset: endOrError });
    }
    for (const [{ cursor, endOffset }, lastBatch] of await lastBatches(this.#target, ends)) {
      if (lastBatch instanceof KafkaError) {
        this.#forgetEnd(cursor, lastBatch);
        continue;
      }
      cursor.endOffset = endOffset;
      cursor.lastBatch = lastBatch;
    }
  }

  /** Returns the entry of `#toldStarts` for this log start offset and the partition's present leader. */
  #startInEpoch(cursor: Cursor, logStartOffset: number): string {
    return `${logStartOffset} in epoch ${this.#target.leaderOf(cursor).leaderEpoch}`;
  }

  /**
   * Returns an append without batches for the cursor's partition. It names the end that the copy is believed to have.
   */
  #appendOf(cursor: Cursor) {
    const { partition, storedEnd, topic } = cursor;
    return { cursor, topic, partition, endOffset: storedEnd, follows: this.#followsOf(cursor) };
  }

  /**
   * Forgets where a copy ends, so that `locate` reads it again. After an error the records may have been appended or
   * not, and an unexpected end means that another process copies too.
   */
  #forgetEnd(cursor: Cursor, endOrError: number | KafkaError): void {
    cursor.forgetEnd();
    if (!(endOrError instanceof KafkaError)) return;
    const error = new KafkaError({
      code: endOrError.code,
      message: `In the standby, ${endOrError.message}`,
      retriable: targetFailureClass(endOrError) === "unavailable",
    });
    cursor.fail(error, this.#target.clock.monotonicMs());
  }
}

/**
 * Fetches the batch that has each log's offset `endOffset - 1`, or else the next one, so that a copy can be compared
 * with its source. Returns its fingerprint (its offsets, producer and checksum), or null if there is none. Only the
 * first partition of a fetch is certain to get a whole batch, so the others are asked again if they get none.
 */
export async function lastBatches<Item extends TopicPartition & { readonly endOffset: number }>(
  cluster: Cluster,
  items: readonly Item[],
): Promise<Map<Item, Fingerprint | null | KafkaError>> {
  const results = new Map<Item, Fingerprint | null | KafkaError>(items.map((item) => [item, null]));
  const queue = items.filter(({ endOffset }) => endOffset > 0);
  let bytesMax = lastBatchBytesMax;
  while (queue.length > 0) {
    const positions = queue.splice(0, partitionsPerFetch).map((item) => {
      const { endOffset, partition, topic } = item;
      return {
        item,
        topic,
        partition,
        topicId: cluster.topics.get(topic)?.id ?? uuidZero,
        offset: endOffset - 1,
        bytesMax,
      };
    });
    for (const [position, fetched] of await cluster.fetch(positions)) {
      const { item } = position;
      if (fetched instanceof KafkaError) {
        // A log that does not have the offset has no batch to compare, so its result stays null.
        if (fetched.code !== "OFFSET_OUT_OF_RANGE") results.set(item, fetched);
        continue;
      }
      const [batch] = wholeBatches(fetched.records).batches;
      if (batch !== undefined) results.set(item, fingerprintOf(batch));
      else if (position !== positions[0]) {
        queue.push(item);
        // The batch was cut off. Other partitions probably have large batches too, so all get twice the room from now
        // on.
        if (fetched.records.length > 0) bytesMax = Math.max(bytesMax, Math.min(2 * position.bytesMax, mebibyte));
      }
    }
  }
  return results;
}
