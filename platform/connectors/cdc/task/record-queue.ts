// The queue between the reader, which adds a task's records, and the Connect worker, which polls for them. Its limits bound the memory: while it is full, the
// reader waits.
import type { Position, SourceRecord } from "@blumfeld/connect";
import { Gathering } from "@blumfeld/core/base";
import { systemClock } from "@blumfeld/host/process";

export interface QueueLimits {
  /** `max.batch.size`: how many records a poll returns at most. */
  readonly batchMax: number;
  /** `max.queue.size`: how many records wait in the queue at most. */
  readonly recordsMax: number;
  /**
   * How much memory the records of one poll take at most. The limit keeps batches small. A small batch is usually no longer needed when the garbage collector
   * runs, so the collector need not copy it.
   */
  readonly batchBytesMax: number;
  /** `max.queue.size.in.bytes`: how much memory the records in the queue take at most. A single change may be larger than this. */
  readonly bytesMax: number;
  /** How long the records of a steady stream gather, unless they fill a poll before. Default 0. */
  readonly gatherMsMax?: number | undefined;
}

interface Group {
  readonly records: readonly SourceRecord[];
  readonly bytes: number;
}

/** Replaces a group of records that the worker has taken, so that the records do not stay in memory. */
const takenGroup: Group = { records: [], bytes: 0 };

/** Sees the records of the log before the queue does, and passes on with `push` those that are to be sent now. */
export type Detour = (records: readonly SourceRecord[], bytes: number) => Promise<void> | null;

export class RecordQueue {
  /** Set while a table is read again. */
  detour: Detour | null = null;
  /** How far the reader has come. Records that are not from the log get this offset. Null: nothing is read yet. */
  lastOffset: Position | null = null;
  /** How many records were pushed so far. Those that a closed queue drops count too, since nobody has got them. */
  pushedCount = 0;
  readonly #limits: QueueLimits;
  #groups: Group[] = [];
  #first = 0;
  #recordCount = 0;
  #byteCount = 0;
  #onRoom: (() => void) | null = null;
  #room: Promise<void> | null = null;
  #onRecords: (() => void) | null = null;
  #isClosed = false;
  readonly #gathering: Gathering;
  #isGathering = false;
  /** Whether polls must not wait until the queue has been emptied. */
  #isUrgent = false;

  constructor(limits: QueueLimits) {
    this.#limits = limits;
    this.#gathering = new Gathering(limits.gatherMsMax ?? 0);
  }

  get recordCount(): number {
    return this.#recordCount;
  }

  /**
   * Adds the records of one change, which the worker gets in the same poll. `bytes` is roughly the memory that they take. Returns null, or a promise if the
   * queue is full: wait for it before you add more.
   */
  add(records: readonly SourceRecord[], bytes: number): Promise<void> | null {
    if (records.length > 0) this.lastOffset = records[records.length - 1]!.sourceOffset;
    return this.detour === null ? this.push(records, bytes) : this.detour(records, bytes);
  }

  /** Like `add`, for records that take no detour and do not move `lastOffset`. */
  push(records: readonly SourceRecord[], bytes: number): Promise<void> | null {
    this.pushedCount += records.length;
    if (this.#isClosed) return null;
    if (records.length > 0) {
      this.#groups.push({ records, bytes });
      this.#recordCount += records.length;
      this.#byteCount += bytes;
      this.#isUrgent ||= records.at(-1)!.isMilestone === true;
      if (!this.#isGathering || this.#isPollDue) this.#onRecords?.();
    }
    const { bytesMax, recordsMax } = this.#limits;
    if (this.#recordCount < recordsMax && this.#byteCount < bytesMax) return null;
    this.#room ??= new Promise((resolve) => {
      this.#onRoom = resolve;
    });
    return this.#room;
  }

  /**
   * Returns the next records, at most `batchMax` of them and at most `batchBytesMax` of memory. The records of one change are never divided, so a single change
   * may exceed these limits. Returns an empty list if no record comes within `waitMs`, or if they gather for longer.
   */
  async take(waitMs: number, signal: AbortSignal): Promise<SourceRecord[]> {
    const gatheringMs = this.#gathering.endMs - systemClock.monotonicMs();
    this.#isGathering = gatheringMs > 0 && !this.#isPollDue && !signal.aborted;
    if (this.#isGathering) await this.#wait(Math.min(Math.ceil(gatheringMs), waitMs), signal);
    const gathersOn = this.#isGathering && gatheringMs > waitMs && !this.#isPollDue;
    this.#isGathering = false;
    if (gathersOn) return [];
    if (this.#recordCount === 0 && !this.#isUrgent && !signal.aborted) await this.#wait(waitMs, signal);
    const { batchBytesMax, batchMax, bytesMax, recordsMax } = this.#limits;
    const taken: SourceRecord[] = [];
    let takenBytes = 0;
    while (this.#first < this.#groups.length) {
      const { bytes, records } = this.#groups[this.#first]!;
      takenBytes += bytes;
      if (taken.length > 0 && (taken.length + records.length > batchMax || takenBytes > batchBytesMax)) break;
      for (const record of records) taken.push(record);
      this.#groups[this.#first++] = takenGroup;
      this.#byteCount -= bytes;
    }
    this.#recordCount -= taken.length;
    this.#isUrgent &&= this.#recordCount > 0;
    if (taken.length > 0) this.#gathering.onBatch(systemClock.monotonicMs());
    if (this.#first === this.#groups.length) {
      this.#groups = [];
      this.#first = 0;
    } else if (this.#first > 1024) {
      this.#groups = this.#groups.slice(this.#first);
      this.#first = 0;
    }
    if (this.#onRoom !== null && this.#recordCount < recordsMax / 2 && this.#byteCount < bytesMax) {
      this.#onRoom();
      this.#onRoom = null;
      this.#room = null;
    }
    return taken;
  }

  /** Call this when the task ends. Nobody takes records any more, so the queue drops further ones, and a reader that waits for room goes on. */
  close(): void {
    this.#isClosed = true;
    this.#onRoom?.();
  }

  /** Lets `take` return what is there now, for example because the reader has failed, or waits for it to be stored. */
  wake(): void {
    this.#isUrgent = true;
    this.#onRecords?.();
  }

  get #isPollDue(): boolean {
    const { batchBytesMax, batchMax, bytesMax, recordsMax } = this.#limits;
    if (this.#isUrgent || this.#room !== null) return true;
    if (this.#recordCount >= Math.min(batchMax, recordsMax)) return true;
    return this.#byteCount >= Math.min(batchBytesMax, bytesMax);
  }

  async #wait(waitMs: number, signal: AbortSignal): Promise<void> {
    await new Promise<void>((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        signal.removeEventListener("abort", end);
        this.#onRecords = null;
        resolve();
      };
      const timer = setTimeout(end, waitMs);
      signal.addEventListener("abort", end, { once: true });
      this.#onRecords = end;
    });
  }
}
