// Keeps the changes of a key in order after partitions were added to their topic. The key's older changes are then in
// another partition than its newer ones, and may be read later. Remembers the latest keys, in memory only.
import { partitionOfKey } from "@blumfeld/core/protocol";

export interface KeyedChange<Position> {
  readonly partition: number;
  readonly key: Uint8Array;
  /** The record's timestamp in Kafka. */
  readonly timestamp: number;
  readonly position: Position;
}

/** `outdated`: a later change of the key was applied. `unknown`: one may have been, by another task or earlier. */
export type KeyVerdict = "current" | "outdated" | "unknown";

/** Between this many keys and twice as many are remembered. */
const generationKeysMax = 20_000;

type Generation<Position> = Map<string, Omit<KeyedChange<Position>, "key"> & { readonly isHome: boolean }>;

/** For one topic. */
export class KeyOrder<Position> {
  readonly #isEarlier: (a: Position, b: Position) => boolean;
  /** For each partition that is read here, the time from which on no other reader has applied its records. */
  readonly #sinceMs = new Map<number, number>();
  #newer: Generation<Position> = new Map();
  #older: Generation<Position> = new Map();
  /** The latest timestamp among the changes that are forgotten. */
  #forgottenMs = Number.NEGATIVE_INFINITY;

  constructor(isEarlier: (a: Position, b: Position) => boolean) {
    this.#isEarlier = isEarlier;
  }

  /** `sinceMs`: −Infinity if the partition is read from its beginning. */
  onOpened(partition: number, sinceMs: number): void {
    this.#sinceMs.set(partition, sinceMs);
  }

  onClosed(partition: number): void {
    this.#sinceMs.delete(partition);
  }

  /** Judges a change, and remembers it unless it is outdated. */
  judge({ key, partition, position, timestamp }: KeyedChange<Position>, partitionCount: number): KeyVerdict {
    const name = Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
    const known = this.#newer.get(name) ?? this.#older.get(name);
    const home = partitionOfKey(key, partitionCount);
    if (known !== undefined && known.partition !== partition && this.#isEarlier(position, known.position))
      return "outdated";
    if (this.#newer.size === generationKeysMax) {
      // Only a change in its key's present partition can overtake another.
      for (const each of this.#older.values())
        if (each.isHome) this.#forgottenMs = Math.max(this.#forgottenMs, each.timestamp);
      [this.#older, this.#newer] = [this.#newer, new Map()];
    }
    this.#newer.set(name, { partition, position, timestamp, isHome: partition === home });
    if (partition === home) return "current";
    // A later change of the key was written after this one, and so it was read after this one was written.
    const sinceMs = this.#sinceMs.get(home) ?? Number.POSITIVE_INFINITY;
    const isForgotten = known === undefined && timestamp <= this.#forgottenMs;
    return timestamp > sinceMs && !isForgotten ? "current" : "unknown";
  }
}
