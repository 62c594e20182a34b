// Estimates how many bytes some records take in memory, from a sample of them, and tells a watcher now and then that
// they have grown. For most rows it only counts down.
import { doublingBytes, mapEntryBytes, Scale } from "./scale.ts";

export interface GaugeOptions<Entry> {
  /** How many records are in memory. */
  count(): number;
  /** The bytes of a record's values in the heap. */
  weigh(record: Entry, scale: Scale): number;
  /** Whether a record was removed. Default: none is. */
  isGone?(record: Entry): boolean;
  /** How many entries the largest Map has in which the operator finds the records. Default: `count`. */
  keyCount?(): number;
  /** The bytes in the heap that do not depend on `count`. Default: 0. */
  otherBytes?(): number;
  /** The bytes of the records that are outside of the heap. Default: 0. */
  packedBytes?(): number;
}

interface Sample<Entry> {
  readonly record: Entry;
  /** How many records this one stands for. */
  readonly weight: number;
}

/** The bytes of a record without its values: its fields, its key, and its entry in a Map. */
export const recordBytes = 64 + mapEntryBytes;

/** About this many samples are taken while the number of records grows by the factor e. */
const sampleDensity = 32;
const samplesMax = 1024;
/** The watcher is called after this many new or changed records, or earlier if they are large. */
const writesMax = 1024;
const writtenBytesMax = 256 * 1024;

export class StateGauge<Entry = unknown> {
  /** Is called in the middle of the operator's work. It may throw. */
  watcher: (() => void) | null = null;
  readonly #options: GaugeOptions<Entry>;
  #samples: Sample<Entry>[] = [];
  #addedCount = 0;
  #sampledAt = 0;
  #nextSampleAt = 1;
  /** The weights of the samples, and the sum of their bytes times their weights. */
  #weight = 0;
  #weightedBytes = 0;
  #meanBytes = 0;
  /** The record that was written before the watcher's last call. It may be much larger than all samples. */
  #latest: Entry | null = null;
  #latestBytes = 0;
  #dueInRecords = 0;
  #writesPerCall = 1;
  #writesLeft = 1;

  constructor(options: GaugeOptions<Entry>) {
    this.#options = options;
  }

  /** The estimated bytes in the heap. What samples have gained since the last `measure` is missing. */
  get heapBytes(): number {
    const count = this.#options.count();
    const ofRecords = count === 0 ? 0 : this.#meanBytes * (count - 1) + Math.max(this.#meanBytes, this.#latestBytes);
    return ofRecords + (this.#options.otherBytes?.() ?? 0);
  }

  get packedBytes(): number {
    return this.#options.packedBytes?.() ?? 0;
  }

  /** The bytes that a Map which is almost full will soon ask for at once, because V8 doubles its table. */
  get dueBytes(): number {
    const { count, keyCount = count } = this.#options;
    return doublingBytes(keyCount()) + this.#dueInRecords;
  }

  onAdded(record: Entry): void {
    if (++this.#addedCount === this.#nextSampleAt) this.#sample(record);
    if (--this.#writesLeft <= 0) this.#checkAdded(record);
  }

  /** `writeCount`: how many rows the change has added to the record, if there may be several. */
  onChanged(record: Entry, writeCount = 1): void {
    this.#writesLeft -= writeCount;
    if (this.#writesLeft <= 0) this.#checkChanged(record);
  }

  /** Makes the watcher's next calls come sooner, because the records may hold more than their estimate. */
  hurry(): void {
    this.#writesPerCall = Math.ceil(this.#writesPerCall / 4);
    this.#writesLeft = Math.min(this.#writesLeft, this.#writesPerCall);
  }

  /** Weighs the samples again, because records grow and go. */
  measure(): void {
    const { isGone } = this.#options;
    const samples = this.#samples.filter(({ record }) => isGone?.(record) !== true);
    const latest = this.#latest;
    this.forgetSamples();
    this.#samples = samples;
    for (const sample of samples) this.#count(sample);
    if (latest !== null && isGone?.(latest) !== true) this.#weighLatest(latest);
  }

  /** Call this when records have left the memory without being removed. Their mean size is remembered. */
  forgetSamples(): void {
    this.#samples = [];
    this.#weight = 0;
    this.#weightedBytes = 0;
    this.#latest = null;
    this.#latestBytes = 0;
    this.#dueInRecords = 0;
  }

  #checkAdded(record: Entry): void {
    const bytes = this.#weighLatest(record);
    this.#writesPerCall = Math.min(Math.ceil(writtenBytesMax / bytes), writesMax, this.#writesPerCall * 2);
    this.#callWatcher();
  }

  #checkChanged(record: Entry): void {
    const before = this.#latest;
    const bytesBefore = this.#latestBytes;
    const grownBytes = this.#weighLatest(record) - bytesBefore;
    if (record === before && grownBytes > 2 * writtenBytesMax) this.#writesPerCall = Math.ceil(this.#writesPerCall / 2);
    else this.#writesPerCall = Math.min(this.#writesPerCall + 1, writesMax);
    this.#callWatcher();
  }

  #sample(record: Entry): void {
    const sample = { record, weight: this.#addedCount - this.#sampledAt };
    this.#sampledAt = this.#addedCount;
    // If records come and go, their count stays small, and sampling by it alone would be slow.
    const span = Math.max(this.#options.count(), Math.min(this.#addedCount, writesMax * sampleDensity));
    this.#nextSampleAt = this.#addedCount + Math.ceil(span / sampleDensity);
    if (this.#samples.push(sample) > samplesMax) this.#samples.shift();
    this.#count(sample);
  }

  #count({ record, weight }: Sample<Entry>): void {
    this.#weight += weight;
    this.#weightedBytes += weight * this.#weigh(record);
    this.#meanBytes = this.#weightedBytes / this.#weight;
  }

  #weighLatest(record: Entry): number {
    this.#latest = record;
    this.#latestBytes = this.#weigh(record);
    return this.#latestBytes;
  }

  #weigh(record: Entry): number {
    const scale = new Scale();
    const bytes = recordBytes + this.#options.weigh(record, scale);
    this.#dueInRecords = Math.max(this.#dueInRecords, scale.dueBytes);
    return Math.max(bytes, 1);
  }

  #callWatcher(): void {
    this.#writesLeft = this.#writesPerCall;
    this.watcher?.();
  }
}
