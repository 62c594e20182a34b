// The store of a left or outer join of streams, in which records wait for a match.

import {
  decodeOuterJoinKey,
  decodeOuterJoinValue,
  decodeValueList,
  encodeOuterJoinKey,
  encodeOuterJoinValue,
  encodeValueList,
  type JoinSide,
} from "../codecs/index.ts";
import { timeOf } from "../codecs/reading.ts";
import type { UnmatchedRecords, UnmatchedStore } from "../operators/index.ts";
import type { KeyValueStore } from "../stores/api.ts";
import type { StoreSerde } from "../stores/formats.ts";

export interface UnmatchedSerdes {
  readonly key: StoreSerde<unknown>;
  readonly left: StoreSerde<unknown>;
  readonly right: StoreSerde<unknown>;
}

export class StoredUnmatchedRecords implements UnmatchedStore {
  readonly #store: KeyValueStore<Uint8Array, Uint8Array>;
  readonly #serdes: UnmatchedSerdes;

  constructor(store: KeyValueStore<Uint8Array, Uint8Array>, serdes: UnmatchedSerdes) {
    this.#store = store;
    this.#serdes = serdes;
  }

  add(isLeft: boolean, key: unknown, time: number, value: unknown): void {
    const side = sideOf(isLeft);
    const storeKey = this.#keyOf(isLeft, key, time);
    const before = this.#store.get(storeKey);
    const values = before === null ? [] : decodeValueList(before as Buffer);
    this.#store.put(
      storeKey,
      encodeValueList([...values, encodeOuterJoinValue(this.#serdes[side].write(value), side)]),
    );
  }

  remove(isLeft: boolean, key: unknown, time: number): void {
    const storeKey = this.#keyOf(isLeft, key, time);
    if (this.#store.get(storeKey) !== null) this.#store.delete(storeKey);
  }

  *from(time: number): Iterable<UnmatchedRecords> {
    if (!Number.isFinite(time)) return;
    for (const { key: storeKey, value } of this.#store.range(timeOf(time), null)) {
      const { key, side, timestamp } = decodeOuterJoinKey(storeKey as Buffer);
      const read = () => ({
        key: this.#serdes.key.read(key),
        values: decodeValueList(value as Buffer).map((each) =>
          this.#serdes[side].read(decodeOuterJoinValue(each).value),
        ),
      });
      yield { isLeft: side === "left", time: timestamp, read };
    }
  }

  #keyOf(isLeft: boolean, key: unknown, timestamp: number): Buffer {
    return encodeOuterJoinKey({ key: this.#serdes.key.write(key), side: sideOf(isLeft), timestamp });
  }
}

const sideOf = (isLeft: boolean): JoinSide => (isLeft ? "left" : "right");
