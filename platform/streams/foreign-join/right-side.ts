// The right table's side of a foreign-key join. With its foreign key, a row of the left table subscribes to a row of the right table. This side stores the
// subscriptions. It answers each with the right row: when the subscription arrives, and whenever that row changes.

import {
  decodeSubscription,
  decodeSubscriptionKey,
  encodeSubscription,
  encodeSubscriptionKey,
  type Subscription,
  subscriptionKeyPrefix,
} from "../codecs/index.ts";
import { type Headers, Operator, type TableView } from "../operators/index.ts";
import type { TimestampedKeyValueStore } from "../stores/api.ts";
import type { StoreSerde } from "../stores/formats.ts";
import type { AddressedAnswer } from "./messages.ts";

export type SubscriptionStore = TimestampedKeyValueStore<Uint8Array, Uint8Array>;

/**
 * Stores the subscription of a left row to a right row, or deletes it if the subscription's field `instruction` says so. Then passes the subscription on to the
 * next operator.
 */
export class ReceiveSubscriptions extends Operator {
  readonly #store: SubscriptionStore;
  readonly #foreignKey: StoreSerde<unknown>;

  constructor(store: SubscriptionStore, foreignKey: StoreSerde<unknown>) {
    super();
    this.#store = store;
    this.#foreignKey = foreignKey;
  }

  override onRecord(key: unknown, message: unknown, time: number, headers: Headers): void {
    const subscription = message as Subscription;
    const { instruction } = subscription;
    if (key !== null) {
      const storeKey = encodeSubscriptionKey(this.#foreignKey.write(key), subscription.primaryKey);
      if (instruction === "DELETE_KEY_AND_PROPAGATE" || instruction === "DELETE_KEY_NO_PROPAGATE")
        this.#store.delete(storeKey);
      else this.#store.put(storeKey, { value: encodeSubscription(subscription), timestamp: time, headers });
    } else if (instruction !== "PROPAGATE_NULL_IF_NO_FK_VAL_AVAILABLE") return this.drop("nullForeignKey");
    this.forward(key, subscription, time, headers);
  }
}

export interface AnswerSerdes {
  readonly primaryKey: StoreSerde<unknown>;
  /** The serde of the right table's values. */
  readonly value: StoreSerde<unknown>;
}

/**
 * Part of a foreign-key join: a row of the left table sends its foreign key to the right table in a message (a subscription). This operator answers the message
 * with the right table's present row for that key.
 */
export class AnswerSubscriptions extends Operator {
  readonly #table: TableView;
  readonly #serdes: AnswerSerdes;

  constructor(table: TableView, serdes: AnswerSerdes) {
    super();
    this.#table = table;
    this.#serdes = serdes;
  }

  override onRecord(key: unknown, message: unknown, time: number, headers: Headers): void {
    const { hash, instruction, partition, primaryKey } = message as Subscription;
    if (instruction === "DELETE_KEY_NO_PROPAGATE") return;
    const row = key === null ? null : this.#table.get(key);
    if (row === null && instruction === "PROPAGATE_ONLY_IF_FK_VAL_AVAILABLE") return;
    const isDeleted = instruction === "DELETE_KEY_AND_PROPAGATE";
    const value = row === null || isDeleted ? null : this.#serdes.value.write(row);
    const answer: AddressedAnswer = { hash, value, partition };
    const resultTime = row === null ? time : Math.max(time, this.#table.time);
    this.forward(this.#serdes.primaryKey.read(primaryKey), answer, resultTime, headers);
  }
}

/** Part of a foreign-key join: when a row of the right table changes, sends the new row to all rows of the left table that refer to it. */
export class AnswerChanges extends Operator {
  readonly #store: SubscriptionStore;
  readonly #foreignKey: StoreSerde<unknown>;
  readonly #serdes: AnswerSerdes;

  constructor(store: SubscriptionStore, foreignKey: StoreSerde<unknown>, serdes: AnswerSerdes) {
    super();
    this.#store = store;
    this.#foreignKey = foreignKey;
    this.#serdes = serdes;
  }

  override onChange(
    key: unknown,
    row: unknown,
    _old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    if (key === null) return this.drop("nullKey");
    if (!isLatest) return this.drop("outdated");
    const value = row === null ? null : this.#serdes.value.write(row);
    const prefix = subscriptionKeyPrefix(this.#foreignKey.write(key));
    for (const { key: storeKey, value: stored } of this.#store.prefixScan(prefix, rawBytes)) {
      const { primaryKey } = decodeSubscriptionKey(storeKey as Buffer);
      const { hash, partition } = decodeSubscription(stored.value as Buffer);
      const answer: AddressedAnswer = { hash, value, partition };
      this.forward(this.#serdes.primaryKey.read(primaryKey), answer, time, headers);
    }
  }
}

const rawBytes = { name: "bytes", serialize: (value: Uint8Array) => value, deserialize: (value: Buffer) => value };
