// A Bloom filter of the groups that a table has evicted. The store has such filters only for whole keys, and searching
// all of its files for a group takes ten times as long as asking this one. When it is full, each group is searched.

const bitCount = 2 ** 25;

export class GroupFilter {
  /** The system gives it memory only where bits are set. */
  readonly #bits = new Uint8Array(bitCount / 8);

  /** The group is the first `length` bytes of the key. */
  add(key: Uint8Array, length: number): void {
    const hash = hashOf(key, length);
    this.#bits[byteOf(hash)]! |= maskOf(hash);
  }

  mayHave(key: Uint8Array, length: number): boolean {
    const hash = hashOf(key, length);
    return (this.#bits[byteOf(hash)]! & maskOf(hash)) === maskOf(hash);
  }
}

const byteOf = (hash: number): number => (hash >>> 6) % (bitCount / 8);
const maskOf = (hash: number): number => (1 << (hash & 7)) | (1 << ((hash >>> 3) & 7));

function hashOf(key: Uint8Array, length: number): number {
  let hash = 0;
  for (let at = 0; at < length; at++) {
    hash = Math.imul(hash ^ key[at]!, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash;
}
