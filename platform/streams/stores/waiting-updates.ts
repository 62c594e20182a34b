// The updates that a cache keeps back: for each key its last update, and the value before the first. Keys and values lie in one buffer, and everything else in
// lists of numbers. There is no object for an update: a cache has a hundred thousand of them, and the garbage collector would visit them again and again.
import { copyBytes, hashBytes, ownBytes } from "@blumfeld/state";
import type { StoredHeaders } from "./api.ts";
import type { RecordContext } from "./context.ts";

export interface WaitingUpdate {
  readonly key: Buffer;
  readonly newValue: Buffer | null;
  readonly oldValue: Buffer | null;
  readonly record: RecordContext;
}

/**
 * Each update is stored as eleven integers in one array, in this order. They say, among other things, where the update's key and values are in the buffer, how
 * long these are (-1 for null), and which updates come before and after it.
 */
const place = {
  hash: 0,
  keyAt: 1,
  keyLength: 2,
  oldLength: 3,
  newAt: 4,
  newLength: 5,
  newRoom: 6,
  source: 7,
  before: 8,
  after: 9,
  state: 10,
} as const;
const placeCount = 11;
/** Whether an update only waits, or its new value was read already, or it has been passed on. */
const states = { waiting: 0, promised: 1, taken: 2 } as const;
const updatesMin = 64;
const noHeaders: StoredHeaders = [];

export class WaitingUpdates {
  #count = 0;
  #bytes = Buffer.allocUnsafeSlow(4096);
  #usedBytes = 0;
  #numbers = new Int32Array(updatesMin * placeCount);
  /** The timestamp and the offset of each update's record. */
  #records = new Float64Array(updatesMin * 2);
  /** The hash table: for each bucket the number of its update plus one, or 0. At most half of the buckets are used. */
  #buckets = new Int32Array(updatesMin * 2);
  /** The partitions that the records come from. */
  readonly #sources: { readonly topic: string | null; readonly partition: number }[] = [];
  /** The headers of each update's record, by the index of the update. If the record has no headers, there is no entry. */
  readonly #headers = new Map<number, StoredHeaders>();
  /**
   * The updates are a linked list, and these are its first and its last one; -1 if it is empty. An update that replaces an older one of the same key moves to
   * the end.
   */
  #first = -1;
  #last = -1;

  get count(): number {
    return this.#count;
  }

  /** How many bytes of the buffer are used, also by values that were replaced since. Positions are numbers of 32 bits, so this must stay below 2^31. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Adds an update, or replaces the one that waits for the same key. Returns by how many bytes the keys and new values have grown. */
  add(key: Uint8Array, newValue: Uint8Array | null, oldValue: Uint8Array | null, record: RecordContext): number {
    const hash = hashBytes(key, 0, key.length);
    const found = this.#buckets[this.#bucketOf(key, hash)]! - 1;
    const update = found < 0 ? this.#begin(key, hash, oldValue) : found;
    const at = update * placeCount;
    const lengthBefore = found < 0 ? -key.length : Math.max(0, this.#numbers[at + place.newLength]!);
    if (found >= 0) this.#unlink(at);
    this.#append(update, at);
    this.#setValue(at, newValue);
    this.#setRecord(update, at, record);
    return (newValue?.length ?? 0) - lengthBefore;
  }

  /** The value that a key had before its update. Undefined if no update of this key is still to be passed on. */
  valueBefore(key: Uint8Array): Buffer | null | undefined {
    const at = this.#placeOf(key);
    if (at < 0 || this.#numbers[at + place.state] === states.taken) return undefined;
    const keyEnd = this.#numbers[at + place.keyAt]! + key.length;
    return copyOf(this.#bytes, keyEnd, this.#numbers[at + place.oldLength]!);
  }

  /** Notes that the new value of this key was read. Returns whether an update of the key waits. */
  promise(key: Uint8Array): boolean {
    const at = this.#placeOf(key);
    if (at >= 0) this.#numbers[at + place.state] = states.promised;
    return at >= 0;
  }

  isPromised(key: Uint8Array): boolean {
    const at = this.#placeOf(key);
    return at >= 0 && this.#numbers[at + place.state] === states.promised;
  }

  /** Where the numbers of the key's update begin. Negative if it has none. */
  #placeOf(key: Uint8Array): number {
    if (this.#count === 0) return -1;
    return (this.#buckets[this.#bucketOf(key, hashBytes(key, 0, key.length))]! - 1) * placeCount;
  }

  /** Passes all updates to `take`, in the order of the last update of each key. Afterwards the list is empty. */
  takeAll(take: (update: WaitingUpdate) => void): void {
    const numbers = this.#numbers;
    const bytes = this.#bytes;
    for (let update = this.#first; update >= 0; update = numbers[update * placeCount + place.after]!) {
      const at = update * placeCount;
      const keyAt = numbers[at + place.keyAt]!;
      const keyEnd = keyAt + numbers[at + place.keyLength]!;
      const { partition, topic } = this.#sources[numbers[at + place.source]!]!;
      numbers[at + place.state] = states.taken;
      take({
        key: ownBytes(bytes, keyAt, keyEnd),
        newValue: copyOf(bytes, numbers[at + place.newAt]!, numbers[at + place.newLength]!),
        oldValue: copyOf(bytes, keyEnd, numbers[at + place.oldLength]!),
        record: {
          topic,
          partition,
          offset: this.#records[update * 2 + 1]!,
          timestamp: this.#records[update * 2]!,
          headers: this.#headers.get(update) ?? noHeaders,
        },
      });
    }
    this.clear();
  }

  clear(): void {
    this.#buckets.fill(0);
    this.#headers.clear();
    this.#sources.length = 0;
    this.#count = 0;
    this.#usedBytes = 0;
    this.#first = -1;
    this.#last = -1;
  }

  /** Begins an update for a key that has none yet. `oldValue` is the value that the key had before. */
  #begin(key: Uint8Array, hash: number, oldValue: Uint8Array | null): number {
    if (this.#count * placeCount === this.#numbers.length) this.#enlarge();
    const update = this.#count++;
    this.#buckets[this.#bucketOf(key, hash)] = update + 1;
    const numbers = this.#numbers;
    const at = update * placeCount;
    const keyAt = this.#room(key.length + (oldValue?.length ?? 0));
    copyBytes(key, 0, key.length, this.#bytes, keyAt);
    if (oldValue !== null) copyBytes(oldValue, 0, oldValue.length, this.#bytes, keyAt + key.length);
    numbers[at + place.hash] = hash;
    numbers[at + place.keyAt] = keyAt;
    numbers[at + place.keyLength] = key.length;
    numbers[at + place.oldLength] = oldValue?.length ?? -1;
    numbers[at + place.newRoom] = 0;
    numbers[at + place.state] = states.waiting;
    return update;
  }

  #setValue(at: number, value: Uint8Array | null): void {
    const numbers = this.#numbers;
    numbers[at + place.newLength] = value?.length ?? -1;
    if (value === null) return;
    if (value.length > numbers[at + place.newRoom]!) {
      // A value that has grown gets more room than it needs, because it may grow with each update.
      const room = numbers[at + place.newRoom] === 0 ? value.length : value.length * 2;
      numbers[at + place.newAt] = this.#room(room);
      numbers[at + place.newRoom] = room;
    }
    copyBytes(value, 0, value.length, this.#bytes, numbers[at + place.newAt]!);
  }

  #setRecord(update: number, at: number, { headers, offset, partition, timestamp, topic }: RecordContext): void {
    const sources = this.#sources;
    let source = sources.length - 1;
    while (source >= 0 && (sources[source]!.partition !== partition || sources[source]!.topic !== topic)) source--;
    if (source < 0) source = sources.push({ topic, partition }) - 1;
    this.#numbers[at + place.source] = source;
    this.#records[update * 2] = timestamp;
    this.#records[update * 2 + 1] = offset;
    if (headers.length > 0) this.#headers.set(update, headers);
    else if (this.#headers.size > 0) this.#headers.delete(update);
  }

  #append(update: number, at: number): void {
    const numbers = this.#numbers;
    numbers[at + place.before] = this.#last;
    numbers[at + place.after] = -1;
    if (this.#last < 0) this.#first = update;
    else numbers[this.#last * placeCount + place.after] = update;
    this.#last = update;
  }

  #unlink(at: number): void {
    const numbers = this.#numbers;
    const before = numbers[at + place.before]!;
    const after = numbers[at + place.after]!;
    if (before < 0) this.#first = after;
    else numbers[before * placeCount + place.after] = after;
    if (after < 0) this.#last = before;
    else numbers[after * placeCount + place.before] = before;
  }

  /** Reserves `length` bytes in the buffer, and returns their position. */
  #room(length: number): number {
    const at = this.#usedBytes;
    this.#usedBytes += length;
    if (this.#usedBytes > this.#bytes.length) {
      const larger = Buffer.allocUnsafeSlow(this.#usedBytes * 2);
      this.#bytes.copy(larger, 0, 0, at);
      this.#bytes = larger;
    }
    return at;
  }

  /** Returns the bucket of this key, or else the empty bucket in which it has to be entered. */
  #bucketOf(key: Uint8Array, hash: number): number {
    const buckets = this.#buckets;
    const numbers = this.#numbers;
    const bytes = this.#bytes;
    const mask = buckets.length - 1;
    for (let bucket = hash & mask; ; bucket = (bucket + 1) & mask) {
      const at = (buckets[bucket]! - 1) * placeCount;
      if (at < 0) return bucket;
      if (numbers[at + place.hash] !== hash || numbers[at + place.keyLength] !== key.length) continue;
      const start = numbers[at + place.keyAt]!;
      let same = 0;
      while (same < key.length && bytes[start + same] === key[same]) same++;
      if (same === key.length) return bucket;
    }
  }

  /** Makes room for twice as many updates. */
  #enlarge(): void {
    const numbers = new Int32Array(this.#numbers.length * 2);
    numbers.set(this.#numbers);
    this.#numbers = numbers;
    const records = new Float64Array(this.#records.length * 2);
    records.set(this.#records);
    this.#records = records;
    const buckets = new Int32Array(this.#buckets.length * 2);
    const mask = buckets.length - 1;
    for (const entry of this.#buckets) {
      if (entry === 0) continue;
      let bucket = numbers[(entry - 1) * placeCount + place.hash]! & mask;
      while (buckets[bucket] !== 0) bucket = (bucket + 1) & mask;
      buckets[bucket] = entry;
    }
    this.#buckets = buckets;
  }
}

const copyOf = (bytes: Buffer, at: number, length: number): Buffer | null =>
  length < 0 ? null : ownBytes(bytes, at, at + length);
