// Writes the records of one Kafka partition to objects in a bucket. Several objects may be open at a time, and all of them end at the same offset. While they
// are uploaded, the next ones are already filled.
//
// After an error of the bucket, the worker hands over the same records again. Those that are already in an object are skipped, so nothing is written twice. To
// find them, the writer counts the records and does not compare offsets, because the offsets of a topic that was deleted and made again start over.
import { RetriableError, type SinkRecord } from "@blumfeld/connect";
import { failureClassOf, sideBySide } from "@blumfeld/core/base";
import { partBytesMin, type S3Objects } from "@blumfeld/host/remote";
import { UnfitValue } from "../formats/format.ts";
import { ObjectNames } from "./object-names.ts";
import { OpenObject } from "./open-object.ts";
import type { SinkPlan } from "./plan.ts";
import { Rotation } from "./rotation.ts";

/**
 * The open objects of a Kafka partition may keep this many times the size of a part (`partBytes`) in memory. Beyond this, some bytes are sent to the bucket
 * early.
 */
const waitingPartsMax = 4;
/** The partitions of a task share its connections. */
const uploadsMax = 16;

interface Ended {
  readonly objects: readonly OpenObject[];
  readonly firstOffset: number;
}

export class PartitionWriter {
  readonly #plan: SinkPlan;
  readonly #objects: S3Objects;
  readonly #onWritten: () => void;
  readonly #rotation: Rotation;
  readonly #names: ObjectNames;
  #open = new Map<string, OpenObject>();
  /** The offset of the first record in the open objects. Null if no object is open. */
  #firstOffset: number | null = null;
  #nextOffset = 0;
  /**
   * `#givenCount`: how many records of the current `put` were passed to `take`. `#doneCount`: how many of these, from the first one on, were written to an
   * object or reported as unwritable.
   */
  #givenCount = 0;
  #doneCount = 0;
  #ended: Ended | null = null;
  #upload: Promise<void> | null = null;
  #hasFailed = false;
  /**
   * The object to which the last record was written, if that record has left work to do, such as ending full objects or uploading a part. Null if there is no
   * such work, or once it is done.
   */
  #changed: OpenObject | null = null;

  constructor(plan: SinkPlan, objects: S3Objects, onWritten: () => void) {
    this.#plan = plan;
    this.#objects = objects;
    this.#onWritten = onWritten;
    this.#rotation = new Rotation(plan.rotation);
    this.#names = new ObjectNames(plan);
  }

  /** Call this when a `put` begins. `isRepeated`: it has the same records as the last one, which has failed. */
  begin(isRepeated: boolean): void {
    this.#givenCount = 0;
    if (!isRepeated) this.#doneCount = 0;
  }

  /**
   * Writes a record to its object, unless it was written before. Returns null if there is nothing to wait for, so that most records need no promise. Throws an
   * UnfitValue for a record that cannot be written, and a RetriableError if the bucket does not take the objects.
   */
  take(record: SinkRecord, nowMs: number): Promise<void> | null {
    return ++this.#givenCount <= this.#doneCount ? null : this.#write(record, nowMs);
  }

  /** Call this after a record that cannot be written was reported. If the `put` is repeated, `take` then skips this record, so it is not reported twice. */
  leftOut(): void {
    this.#doneCount = this.#givenCount;
  }

  #write(record: SinkRecord, nowMs: number): Promise<void> | null {
    if (this.#changed !== null) return this.#writeAfter(this.#follow(), record, nowMs);
    if (record.original.offset < this.#nextOffset) return this.#writeAfter(this.#beginAnew(), record, nowMs);
    if (record.value === null && this.#plan.onNull === "fail")
      throw new UnfitValue("has no value; set behavior.on.null.values=ignore to skip such records");
    const placement = this.#plan.partitioner(record, nowMs);
    const folder = record.value === null ? this.#plan.tombstoneFolder : placement.folder;
    const name = this.#names.of(record, folder);
    const known = this.#open.get(name);
    const ending = { timeMs: placement.timeMs, opensObject: known === undefined, openCount: this.#open.size };
    if (this.#rotation.endsBefore(ending)) return this.#writeAfter(this.#end(), record, nowMs);
    const object = known ?? new OpenObject(this.#plan, this.#objects, record, folder);
    object.add(record);
    if (known === undefined) this.#open.set(name, object);
    this.#firstOffset ??= record.original.offset;
    this.#nextOffset = record.original.offset + 1;
    this.#doneCount = this.#givenCount;
    this.#rotation.added(placement.timeMs, nowMs);
    if (!this.#rotation.isFull && !object.isMoveDue) return null;
    this.#changed = object;
    return this.#follow();
  }

  async #writeAfter(work: Promise<void>, record: SinkRecord, nowMs: number): Promise<void> {
    await work;
    await this.#write(record, nowMs);
  }

  /**
   * Called when the partition's offsets have gone back, which means that its topic was deleted and created again. Completes the objects with records of the
   * former topic, so that the offsets of that topic do not hold back any commit.
   */
  async #beginAnew(): Promise<void> {
    await this.#end();
    await this.#untilWritten();
    this.#nextOffset = 0;
  }

  /** Ends the open objects if the clock requires it (`rotate.schedule.interval.ms`), and repeats an upload that has failed. */
  async look(nowMs: number): Promise<void> {
    await this.#follow();
    if (this.#hasFailed) await this.#untilWritten();
    if (this.#rotation.isScheduled(nowMs)) await this.#end();
  }

  /** The first offset whose record is not in a finished object. Null if there is none. */
  get firstUnwritten(): number | null {
    return this.#ended?.firstOffset ?? this.#firstOffset;
  }

  /** Resolves when no upload is in progress, whether it succeeded or not. */
  async settled(): Promise<void> {
    await this.#upload?.catch(() => undefined);
  }

  /** Cancels the unfinished objects and forgets the records in them. Their offsets were not committed, so these records will be read again. */
  async drop(): Promise<void> {
    await this.settled();
    const objects = [...this.#open.values(), ...(this.#ended?.objects ?? [])];
    this.#open.clear();
    this.#changed = null;
    this.#ended = null;
    await Promise.all(objects.map((object) => object.abort()));
  }

  /**
   * Does the work that is due after a record was written, such as ending full objects. If this fails, the next call goes on with the same work before it writes
   * another record. So objects end at the same offsets as if nothing had failed.
   */
  async #follow(): Promise<void> {
    const object = this.#changed;
    if (object === null) return;
    await retriable(object.move());
    if (this.#rotation.isFull) await this.#end();
    else if (object.waitingBytes > 0) await this.#makeRoom();
    this.#changed = null;
  }

  /** Ends all open objects. Their upload goes on in the background. */
  async #end(): Promise<void> {
    await this.#untilWritten();
    if (this.#firstOffset === null) return;
    this.#ended = { objects: [...this.#open.values()], firstOffset: this.#firstOffset };
    this.#open = new Map();
    this.#firstOffset = null;
    this.#rotation.ended();
    this.#start(this.#ended);
  }

  #start({ objects }: Ended): void {
    this.#hasFailed = false;
    this.#upload = finishAll(objects).then(() => {
      this.#ended = null;
      this.#upload = null;
      this.#onWritten();
    });
    this.#upload.catch(() => {
      this.#hasFailed = true;
    });
  }

  async #untilWritten(): Promise<void> {
    if (this.#ended === null) return;
    if (this.#hasFailed) this.#start(this.#ended);
    await retriable(this.#upload!);
  }

  /**
   * Limits the memory for records that wait to be uploaded. Uploads a part of the largest open object; if even that is too small for a part, ends the open
   * objects early. This depends only on the records' sizes, so a task that repeats the work after a failure writes the same objects.
   */
  async #makeRoom(): Promise<void> {
    let waiting = 0;
    for (const object of this.#open.values()) waiting += object.waitingBytes;
    if (waiting < waitingPartsMax * this.#plan.partBytes) return;
    const largest = [...this.#open.values()].reduce((one, other) =>
      other.waitingBytes > one.waitingBytes ? other : one,
    );
    if (largest.waitingBytes >= partBytesMin) await retriable(largest.sendParts(partBytesMin));
    else await this.#end();
  }
}

async function finishAll(objects: readonly OpenObject[]): Promise<void> {
  await sideBySide(objects, (object) => object.finish(), { countMax: uploadsMax, bytesOf: (one) => one.waitingBytes });
}

async function retriable(work: Promise<void>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (failureClassOf(error) === "configuration") throw error;
    throw new RetriableError((error as Error).message, { cause: error });
  }
}
