// The newest changes of a store, in memory: one buffer with all keys and values, a hash table for single keys, and an order of the keys that is only made when
// a range is read or the table is written to a file. There is no object for an entry, so a million of them cost the garbage collector nothing.
//
// An entry is four numbers (its slot, the length of the key, the length of the value, and the room for the value), the key and the value. A value that fits is
// written over the old one. The slots number the entries in the order in which their keys first came.

import { valueBytesMax } from "../base/store.ts";
import { copyBytes, hashBytes, type MovingPiece, ownBytes } from "./bytes.ts";
import type { Cursor } from "./cursor.ts";
import { KeyOrder } from "./key-order.ts";
import type { KeySource } from "./sort-keys.ts";

const headerWords = 4;
const headerBytes = headerWords * 4;
/** An entry has this number in place of its value's length if the key is deleted. */
const deleted = -1;
/** A bit in the word that has the key's length. It is set if the entry was changed since the last commit. */
const changedFlag = 1 << 30;
const lengthMask = changedFlag - 1;
const wordsMin = 256;
/** 4 GiB, the largest buffer that Node.js 20 makes. */
const wordsMax = 2 ** 30;
const slotsMin = 32;
/**
 * How many new keys are sorted in one go. This takes less than 100 ms, in which nothing else runs. If fewer were sorted each time, they would have to be merged
 * more often.
 */
const sortedAtOnce = 128 * 1024;
/** The bytes of memory that an entry takes in addition to its own bytes: for its slot, and for its share of the hash table. */
const slotBytes = 24;

const tooLarge =
  "a state store has more than 4 GiB in memory: if it is a store in memory, keep it on disk; if it is on disk, commit more often";

/**
 * Reads the entries of a memtable. `Memtable` extends this class. An object of this class itself is a view of a memtable at one moment: later changes of the
 * memtable do not change it.
 */
export class MemtableView implements KeySource {
  bytes: Uint8Array;
  protected words: Int32Array;
  /** For each slot, the position at which its entry begins, counted in words of 4 bytes. */
  protected places: Int32Array;
  protected order: KeyOrder;

  constructor(words: Int32Array, places: Int32Array, order: KeyOrder) {
    this.words = words;
    this.bytes = new Uint8Array(words.buffer);
    this.places = places;
    this.order = order;
  }

  keyOf(slot: number, piece: MovingPiece): void {
    const place = this.places[slot]!;
    piece.bytes = this.bytes;
    piece.start = place * 4 + headerBytes;
    piece.end = piece.start + (this.words[place + 1]! & lengthMask);
  }

  /** The value of a key. Null if the key is deleted in this memtable, undefined if the memtable does not have it. */
  get(key: Uint8Array, _hash: number): Buffer | null | undefined {
    const cursor = this.cursor(key, undefined, false);
    const isFound =
      !cursor.isDone && cursor.end - cursor.start === key.length && Buffer.compare(key, keyIn(cursor)) === 0;
    if (!isFound) return undefined;
    return cursor.isDeleted ? null : ownBytes(this.bytes, cursor.valueStart, cursor.valueEnd);
  }

  /** A cursor from the first key that is not less than `from`; backwards from the last key that is less than `to`. */
  cursor(from: Uint8Array | undefined, to: Uint8Array | undefined, isReverse: boolean): Cursor {
    const bound = isReverse ? to : from;
    let position = isReverse ? this.order.end() : { block: 0, index: 0 };
    if (bound !== undefined) {
      position = this.order.seek(bound, this);
      if (isReverse) position.index--;
    }
    return new MemtableCursor(this.order, position, isReverse ? -1 : 1, this);
  }

  /** Sets the cursor to the entry in this slot. */
  show(slot: number, cursor: MemtableCursor): void {
    const place = this.places[slot]!;
    const valueLength = this.words[place + 2]!;
    cursor.bytes = this.bytes;
    cursor.start = place * 4 + headerBytes;
    cursor.end = cursor.start + (this.words[place + 1]! & lengthMask);
    cursor.valueStart = cursor.end;
    cursor.valueEnd = cursor.end + Math.max(0, valueLength);
    cursor.isDeleted = valueLength === deleted;
  }
}

const keyIn = ({ bytes, end, start }: Cursor): Uint8Array => bytes.subarray(start, end);

class MemtableCursor implements Cursor {
  bytes: Uint8Array = new Uint8Array(0);
  start = 0;
  end = 0;
  valueStart = 0;
  valueEnd = 0;
  isDeleted = false;
  isDone = false;
  age = 0;
  readonly #order: KeyOrder;
  readonly #position: { block: number; index: number };
  readonly #step: number;
  readonly #view: MemtableView;

  constructor(order: KeyOrder, position: { block: number; index: number }, step: number, view: MemtableView) {
    this.#order = order;
    this.#position = position;
    this.#step = step;
    this.#view = view;
    this.#show();
  }

  advance(): void {
    this.#position.index += this.#step;
    this.#show();
  }

  close(): void {}

  #show(): void {
    const slot = this.#order.at(this.#position);
    if (slot < 0) this.isDone = true;
    else this.#view.show(slot, this);
  }
}

export class Memtable extends MemtableView {
  /** The position after the last entry, counted in words of 4 bytes. */
  #usedWords = 0;
  /** The entries before this position may also be read by a snapshot, so their values are not overwritten. Counted in words of 4 bytes. */
  #frozenWords = 0;
  /**
   * Two numbers for each bucket: the position of its entry, counted in words of 4 bytes, plus one (0 if the bucket is empty), and the hash of the entry's key.
   */
  #buckets: Int32Array;
  #slotCount = 0;
  #deletedCount = 0;
  /** How much room is taken by deleted entries, and by old copies of entries that were written again elsewhere. Counted in words of 4 bytes. */
  #wastedWords = 0;
  /** The slots of the entries that were changed since the last commit. */
  #changed = new Int32Array(slotsMin);
  #changedCount = 0;
  #changedBytes = 0;

  /** `before` is the previous memtable. The new one begins with arrays of the same size, so that it need not copy its content to larger ones while it fills. */
  constructor(before?: Memtable, spareWords?: Int32Array) {
    const slots = Math.max(slotsMin, before?.places.length ?? 0);
    const length = Math.max(wordsMin, before?.words.length ?? 0);
    super(spareWords?.length === length ? spareWords : new Int32Array(length), new Int32Array(slots), new KeyOrder());
    this.#buckets = new Int32Array(before === undefined ? slotsMin * 4 : before.#buckets.length);
  }

  /** The buffer for a later table's `spareWords`, when nothing reads this one any more. */
  get spareWords(): Int32Array {
    return this.words;
  }

  get usedBytes(): number {
    return this.#usedWords * 4 + this.#slotCount * slotBytes;
  }

  /** The number of keys, deleted ones included. */
  get keyCount(): number {
    return this.#slotCount;
  }

  get deletedCount(): number {
    return this.#deletedCount;
  }

  /** How many bytes could be saved by copying the table without deleted keys and old values. */
  get wastedBytes(): number {
    return this.#wastedWords * 4 + this.#deletedCount * slotBytes;
  }

  get changedCount(): number {
    return this.#changedCount;
  }

  /** Roughly the bytes of the changes since the last commit. */
  get changedBytes(): number {
    return this.#changedBytes;
  }

  override get(key: Uint8Array, hash: number): Buffer | null | undefined {
    const place = this.#buckets[this.#bucketOf(key, hash)]! - 1;
    if (place < 0) return undefined;
    const length = this.words[place + 2]!;
    if (length === deleted) return null;
    const start = place * 4 + headerBytes + key.length;
    return ownBytes(this.bytes, start, start + length);
  }

  /** `isCommitted`: the change counts as committed already, so it is not part of the next commit. */
  put(key: Uint8Array, value: Uint8Array | null, isCommitted = false): void {
    const hash = hashBytes(key, 0, key.length);
    const bucket = this.#bucketOf(key, hash);
    const place = this.#buckets[bucket]! - 1;
    const length = value === null ? deleted : value.length;
    if (place < 0) {
      this.#add(key, value, hash, bucket);
      if (!isCommitted) this.#markChanged(this.places[this.#slotCount - 1]!);
      return;
    }
    const { words } = this;
    if (words[place + 2] === deleted) {
      this.#deletedCount--;
      this.#wastedWords -= this.#wordsOf(place);
    }
    let at = place;
    if (place >= this.#frozenWords && length <= words[place + 3]!) {
      words[place + 2] = length;
      if (value !== null) copyBytes(value, 0, length, this.bytes, place * 4 + headerBytes + key.length);
    } else {
      this.#wastedWords += this.#wordsOf(place);
      const slot = words[place]!;
      // A value that has grown gets more room than it needs now. Otherwise a value that grows with each change would be copied to a new place each time, and
      // the old copies would fill the memory of this table.
      const room = length > words[place + 3]! ? Math.min(length + (length >>> 1), valueBytesMax) : Math.max(0, length);
      at = this.#append(slot, key, value, room);
      const wasChanged = words[place + 1]! & changedFlag;
      this.words[at + 1]! |= wasChanged;
      if (wasChanged !== 0) this.#changedBytes += this.#wordsOf(at) * 4;
      this.places[slot] = at;
      this.#buckets[bucket] = at + 1;
    }
    if (value === null) {
      this.#deletedCount++;
      this.#wastedWords += this.#wordsOf(at);
    }
    if (!isCommitted) this.#markChanged(at);
  }

  /** Whether the table has a value for the key. */
  has(key: Uint8Array): boolean {
    const place = this.#buckets[this.#bucketOf(key, hashBytes(key, 0, key.length))]! - 1;
    return place >= 0 && this.words[place + 2] !== deleted;
  }

  /** Returns a new table with the current entries. Deleted entries and replaced values still take up memory in the old table, and are not copied. */
  copy(): Memtable {
    const copy = new Memtable();
    const cursor = new MemtableCursor(new KeyOrder(), { block: 0, index: 0 }, 1, this);
    for (let slot = 0; slot < this.#slotCount; slot++) {
      this.show(slot, cursor);
      const { bytes, end, isDeleted, start, valueEnd, valueStart } = cursor;
      if (!isDeleted) copy.put(bytes.subarray(start, end), bytes.subarray(valueStart, valueEnd), true);
    }
    return copy;
  }

  override cursor(from: Uint8Array | undefined, to: Uint8Array | undefined, isReverse: boolean): Cursor {
    this.order.include(this.#slotCount, this);
    return super.cursor(from, to, isReverse);
  }

  /** Sorts new keys if there are many, so that not all of the table is left to be sorted when it is full. */
  sortAhead(): void {
    if (this.#slotCount - this.order.count >= sortedAtOnce) this.order.include(this.#slotCount, this);
  }

  /** Returns a view of the table as it is now. Later changes of the table do not change the view. */
  view(): MemtableView {
    this.order.include(this.#slotCount, this);
    this.#frozenWords = this.#usedWords;
    return new MemtableView(this.words, this.places.slice(0, this.#slotCount), this.order.copy());
  }

  /** Passes the entries that were changed since the last commit to `take`, one after another, and marks them as committed. */
  takeChanges(take: (cursor: Cursor) => void): void {
    const cursor = new MemtableCursor(new KeyOrder(), { block: 0, index: 0 }, 1, this);
    for (let index = 0; index < this.#changedCount; index++) {
      const slot = this.#changed[index]!;
      this.words[this.places[slot]! + 1]! &= lengthMask;
      this.show(slot, cursor);
      take(cursor);
    }
    this.#changedCount = 0;
    this.#changedBytes = 0;
  }

  #add(key: Uint8Array, value: Uint8Array | null, hash: number, bucket: number): void {
    const slot = this.#slotCount;
    if (slot === this.places.length) this.places = enlarged(this.places, slot + 1);
    const place = this.#append(slot, key, value);
    this.places[slot] = place;
    this.#slotCount++;
    if (value === null) {
      this.#deletedCount++;
      this.#wastedWords += this.#wordsOf(place);
    }
    this.#buckets[bucket] = place + 1;
    this.#buckets[bucket + 1] = hash;
    // At most half of the buckets are used, so that a search for an empty one ends soon. Each bucket takes two elements of `#buckets`.
    if (this.#slotCount * 4 > this.#buckets.length) this.#enlargeTable();
  }

  #wordsOf(place: number): number {
    return headerWords + (((this.words[place + 1]! & lengthMask) + this.words[place + 3]! + 3) >>> 2);
  }

  #append(slot: number, key: Uint8Array, value: Uint8Array | null, room = value?.length ?? 0): number {
    const place = this.#usedWords;
    const valueLength = value?.length ?? 0;
    const end = place + headerWords + ((key.length + room + 3) >>> 2);
    if (end > this.words.length) {
      if (end > wordsMax) throw new RangeError(tooLarge);
      this.words = enlarged(this.words, end, wordsMax);
      this.bytes = new Uint8Array(this.words.buffer);
    }
    const { bytes, words } = this;
    words[place] = slot;
    words[place + 1] = key.length;
    words[place + 2] = value === null ? deleted : valueLength;
    words[place + 3] = room;
    const start = place * 4 + headerBytes;
    copyBytes(key, 0, key.length, bytes, start);
    if (value !== null) copyBytes(value, 0, valueLength, bytes, start + key.length);
    this.#usedWords = end;
    return place;
  }

  #markChanged(place: number): void {
    const lengths = this.words[place + 1]!;
    if ((lengths & changedFlag) !== 0) return;
    this.words[place + 1] = lengths | changedFlag;
    if (this.#changedCount === this.#changed.length) this.#changed = enlarged(this.#changed, this.#changedCount + 1);
    this.#changed[this.#changedCount++] = this.words[place]!;
    this.#changedBytes += lengths + this.words[place + 3]!;
  }

  /** Returns the bucket that has this key, or else the empty bucket in which the key has to be entered. */
  #bucketOf(key: Uint8Array, hash: number): number {
    const buckets = this.#buckets;
    const mask = buckets.length - 1;
    const { bytes, words } = this;
    for (let bucket = (hash << 1) & mask; ; bucket = (bucket + 2) & mask) {
      const place = buckets[bucket]! - 1;
      if (place < 0) return bucket;
      if (buckets[bucket + 1] !== hash || (words[place + 1]! & lengthMask) !== key.length) continue;
      const start = place * 4 + headerBytes;
      let at = 0;
      while (at < key.length && bytes[start + at] === key[at]) at++;
      if (at === key.length) return bucket;
    }
  }

  #enlargeTable(): void {
    const before = this.#buckets;
    const buckets = new Int32Array(before.length * 2);
    const mask = buckets.length - 1;
    for (let from = 0; from < before.length; from += 2) {
      if (before[from] === 0) continue;
      const hash = before[from + 1]!;
      let bucket = (hash << 1) & mask;
      while (buckets[bucket] !== 0) bucket = (bucket + 2) & mask;
      buckets[bucket] = before[from]!;
      buckets[bucket + 1] = hash;
    }
    this.#buckets = buckets;
  }
}

/** Returns a longer copy of the array: twice as long, or `lengthMin` if that is more, but never longer than `lengthMax`. */
function enlarged(
  numbers: Int32Array,
  lengthMin: number,
  lengthMax = Number.POSITIVE_INFINITY,
): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(Math.min(Math.max(numbers.length * 2, lengthMin), lengthMax));
  larger.set(numbers);
  return larger;
}
