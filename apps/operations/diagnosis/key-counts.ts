// Counts the keys of a partition in bounded memory (Misra and Gries). A count is low by at most a thousandth of all.
import { murmur2, partitionOfKey } from "@blumfeld/core/protocol";

const keysMax = 1_000;
const keyBytesMax = 80;

export class KeyCounts {
  readonly partition: number;
  /** By the key's bytes as Latin-1; a long key is cut, and followed by its hash. */
  readonly counts = new Map<string, number>();
  records = 0;
  keyless = 0;
  /** Records whose key murmur2 puts into another partition. */
  misplaced = 0;
  /** At least so many different keys were seen. */
  distinct = 0;
  readonly #partitionCount: number;

  constructor(partition: number, partitionCount: number) {
    this.partition = partition;
    this.#partitionCount = partitionCount;
  }

  add(key: Buffer | null): void {
    this.records++;
    if (key === null) {
      this.keyless++;
      return;
    }
    if (partitionOfKey(key, this.#partitionCount) !== this.partition) this.misplaced++;
    const { counts } = this;
    const id = key.toString("latin1", 0, keyBytesMax) + (key.length > keyBytesMax ? murmur2(key) : "");
    if (counts.has(id) || counts.size < keysMax) counts.set(id, (counts.get(id) ?? 0) + 1);
    else
      for (const [other, count] of counts)
        if (count === 1) counts.delete(other);
        else counts.set(other, count - 1);
    this.distinct = Math.max(this.distinct, counts.size);
  }

  /** The most frequent key, as printable text or in hexadecimal, and its share of the records. */
  top(): { readonly key: string; readonly share: number } {
    const [id, count] = [...this.counts].reduce((most, one) => (one[1] > most[1] ? one : most), ["", 0]);
    const bytes = Buffer.from(id.slice(0, keyBytesMax), "latin1");
    const isCut = id.length > keyBytesMax;
    const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes, { stream: isCut });
    const key = /[\p{C}\ufffd`]/u.test(text) ? `0x${bytes.toString("hex")}` : text;
    return { key: isCut ? `${key}…` : key, share: count / this.records };
  }
}
