// A part of a store for one user, such as one operator of a job. Several parts share the store, its memory and its commits. Each sees only its own keys: in the
// store they begin with the part's prefix.
import {
  checkKey,
  type DeletedRangeOptions,
  type KeyRange,
  keyBytesMax,
  prefixEnd,
  type RangeOptions,
  type StateEntry,
  type StateStore,
} from "./store.ts";

const prefixBytes = 4;

/**
 * A part of a state store with keys of its own, for example for one operator. Each part has its own number, here 1.
 *
 * ```ts
 * const rows = new KeySpace(store, 1);
 * rows.put(key, value);
 * store.commit(offsets); // commits the changes of all key spaces together
 * ```
 */
export class KeySpace {
  readonly #store: StateStore;
  readonly #prefix: Buffer;
  readonly #end: Buffer | undefined;
  /**
   * A buffer for the key under which the store has an entry: the prefix of this key space, followed by the key that the caller has passed. The store copies
   * keys, so one buffer serves all calls.
   */
  #key: Buffer;

  /** `number` tells the key spaces of a store apart: an integer below 2^32. It must stay the same after a restart. */
  constructor(store: StateStore, number: number) {
    if (!(Number.isInteger(number) && number >= 0 && number < 2 ** 32))
      throw new RangeError(`key space ${number}: its number must be an integer from 0 to 2^32 - 1`);
    this.#store = store;
    this.#prefix = Buffer.alloc(prefixBytes);
    this.#prefix.writeUInt32BE(number);
    this.#end = prefixEnd(this.#prefix);
    this.#key = Buffer.from(this.#prefix);
  }

  get(key: Uint8Array): Buffer | null {
    return this.#store.get(this.#stored(key));
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#store.put(this.#stored(key), value);
  }

  delete(key: Uint8Array): void {
    this.#store.delete(this.#stored(key));
  }

  /** Deletes all keys of a range; without bounds, the whole key space. */
  deleteRange({ deletedBefore, ...range }: DeletedRangeOptions = {}): void {
    const before = deletedBefore === undefined ? {} : { deletedBefore: this.#copied(deletedBefore) };
    this.#store.deleteRange({ ...this.#storedRange(range), ...before });
  }

  /** The entries in the order of their keys. As with a store, the key space may be changed during the loop. */
  *range({ isReverse = false, ...range }: RangeOptions = {}): Iterable<StateEntry> {
    for (const { key, value } of this.#store.range({ ...this.#storedRange(range), isReverse }))
      yield { key: key.subarray(prefixBytes), value };
  }

  /** The entries whose keys begin with these bytes. */
  prefix(prefix: Uint8Array): Iterable<StateEntry> {
    const to = prefixEnd(prefix);
    return this.range(to === undefined ? { from: prefix } : { from: prefix, to });
  }

  #stored(key: Uint8Array): Buffer {
    const length = prefixBytes + key.length;
    if (this.#key.length !== length) {
      checkKey(key, keyBytesMax - prefixBytes);
      this.#key = Buffer.alloc(length);
      this.#key.set(this.#prefix);
    }
    this.#key.set(key, prefixBytes);
    return this.#key;
  }

  #copied(key: Uint8Array): Buffer {
    return Buffer.concat([this.#prefix, key]);
  }

  #storedRange({ from, to }: KeyRange): KeyRange {
    const end = to === undefined ? this.#end : this.#copied(to);
    return { from: from === undefined ? this.#prefix : this.#copied(from), ...(end === undefined ? {} : { to: end }) };
  }
}
