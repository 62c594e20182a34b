// Estimates how many bytes of V8's heap a value takes. It looks at only a few elements of each collection, so its cost
// does not grow with the value. The sizes are those of a 64-bit V8 without pointer compression, as in Node.js.

const wordBytes = 8;
const objectBytes = 3 * wordBytes;
const listBytes = 6 * wordBytes;
const mapBytes = 23 * wordBytes;
const typedArrayBytes = 25 * wordBytes;
/** An entry of a Map takes 28 bytes, and its table is between half full and full. */
export const mapEntryBytes = 40;

/** Of a longer list, and of each Map and Set, this many elements are weighed. */
const weighedMax = 32;
/** After this many objects, the others of a value count as empty. */
const objectsMax = 2000;
const largeMapSize = 30_000;
const depthMax = 12;
/** A string of this length that occurs twice in a value is taken to be shared, as the result of MAX is. */
const sharedLengthMin = 16;
const readLengthMax = 4096;

/** An object with private fields lists their values here, so that they are weighed too. */
interface WithPrivateValues {
  readonly privateValues?: readonly unknown[];
}

export class Scale {
  /** The bytes that the Maps and Sets in the weighed values will soon ask for. */
  dueBytes = 0;
  readonly #seen = new Set<unknown>();

  /** The bytes of a value, without the word that points to it, and without what this scale has weighed before. */
  weigh(value: unknown, depth = 0): number {
    if (typeof value === "number") return value === (value | 0) ? 0 : 2 * wordBytes;
    if (typeof value === "bigint") return 3 * wordBytes;
    if (typeof value === "string") return this.#isShared(value) ? 0 : stringBytes(value);
    if (typeof value !== "object" || value === null || !this.#isNew(value)) return 0;
    if (depth > depthMax || this.#seen.size > objectsMax) return objectBytes;
    if (ArrayBuffer.isView(value)) return typedArrayBytes + value.byteLength;
    if (Array.isArray(value)) return listBytes + this.#weighList(value, depth + 1);
    if (value instanceof Map || value instanceof Set) return mapBytes + this.#weighMap(value, depth + 1);
    const { privateValues = [] } = value as WithPrivateValues;
    return objectBytes + this.#weighList([...Object.values(value), ...privateValues], depth + 1);
  }

  #weighList(list: readonly unknown[], depth: number): number {
    const count = Math.min(list.length, weighedMax);
    let bytes = 0;
    for (let at = 0; at < count; at++) bytes += this.weigh(list[Math.floor((at * list.length) / count)], depth);
    return count === 0 ? 0 : list.length * (wordBytes + bytes / count);
  }

  #weighMap(map: Map<unknown, unknown> | Set<unknown>, depth: number): number {
    this.dueBytes += doublingBytes(map.size);
    let bytes = 0;
    let count = 0;
    for (const [key, value] of map.entries()) {
      bytes += this.weigh(key, depth) + (value === key ? 0 : this.weigh(value, depth));
      if (++count === weighedMax) break;
    }
    return count === 0 ? 0 : map.size * (mapEntryBytes + bytes / count);
  }

  /** A long string is recognized by its length alone, which does not make V8 read it. */
  #isShared(text: string): boolean {
    return text.length >= sharedLengthMin && !this.#isNew(text.length > readLengthMax ? text.length : text);
  }

  #isNew(value: unknown): boolean {
    if (this.#seen.has(value)) return false;
    this.#seen.add(value);
    return true;
  }
}

/**
 * The bytes that a Map of this size will soon ask for at once. Its table has room for a power of two of entries, and V8
 * replaces a full one by one of twice the size. 0: it is small, or not almost full.
 */
export function doublingBytes(size: number): number {
  if (size < largeMapSize) return 0;
  const capacity = 2 ** Math.ceil(Math.log2(size));
  return capacity - size <= capacity / 16 ? 2 * capacity * 28 : 0;
}

/**
 * V8 needs one byte for each character of a string in Latin-1, and otherwise two. A long string is not looked into: it
 * may consist of pieces, which V8 would then copy into one.
 */
function stringBytes(text: string): number {
  const charBytes = text.length <= readLengthMax && /[^\x20-\xff\s]/.test(text) ? 2 : 1;
  return 2 * wordBytes + Math.ceil((text.length * charBytes) / wordBytes) * wordBytes;
}
