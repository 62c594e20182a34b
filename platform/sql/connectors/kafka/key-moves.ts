// Finds out whether a key has records in two partitions, whichever partitioner has placed them. It keeps hashes, so it
// remembers far more keys than their order does. A key is forgotten when another takes its slot.

const slotBits = 20;

export class KeyMoves {
  readonly #fingerprints = new Int32Array(2 ** slotBits);
  readonly #partitions = new Uint16Array(2 ** slotBits);

  /** Notes the key's partition, and returns whether it was in another one before. */
  hasMoved(key: Uint8Array, partition: number): boolean {
    const slot = hashOf(key, 0x9e3779b1) >>> (32 - slotBits);
    // Zero marks an empty slot.
    const fingerprint = hashOf(key, 0x85ebca6b) || 1;
    const isKnown = this.#fingerprints[slot] === fingerprint;
    const former = this.#partitions[slot];
    this.#fingerprints[slot] = fingerprint;
    this.#partitions[slot] = partition;
    return isKnown && former !== this.#partitions[slot];
  }
}

function hashOf(key: Uint8Array, factor: number): number {
  let hash = factor;
  for (let at = 0; at < key.length; at++) {
    hash = Math.imul(hash ^ key[at]!, factor);
    hash ^= hash >>> 15;
  }
  return hash;
}
