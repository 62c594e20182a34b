// The left table's side of a foreign-key join: it subscribes to rows of the right table, and joins the answers.

import { murmur3, type Subscription, type SubscriptionAnswer, type SubscriptionInstruction } from "../codecs/index.ts";
import { type Headers, Operator, type TableView } from "../operators/index.ts";
import type { StoreSerde } from "../stores/formats.ts";

export interface LeftSerdes {
  /** The serde of the left table's keys. */
  readonly primaryKey: StoreSerde<unknown>;
  /**
   * The serde of the left table's values. A hash of the serialized value shows whether a row has changed since its subscription was sent to the right table.
   */
  readonly value: StoreSerde<unknown>;
}

export interface SubscribeOptions {
  readonly serdes: LeftSerdes;
  /** The serde of the right table's keys. Two keys are the same if their bytes are the same. */
  readonly foreignKey: StoreSerde<unknown>;
  readonly foreignKeyOf: (value: unknown, key: unknown) => unknown;
  /** Whether a row without a match is part of the result. */
  readonly isLeftJoin: boolean;
  readonly partition: number;
}

/** When a row of the left table changes, subscribes it to the row of the right table to which its foreign key refers. */
export class SendSubscriptions extends Operator {
  readonly #options: SubscribeOptions;

  constructor(options: SubscribeOptions) {
    super();
    this.#options = options;
  }

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    if (!isLatest) return this.drop("outdated");
    if (value === null && old === null) return;
    const { foreignKeyOf, isLeftJoin, partition, serdes } = this.#options;
    const foreignKey = value === null ? null : foreignKeyOf(value, key);
    const oldForeignKey = old === null ? null : foreignKeyOf(old, key);
    const hash = value === null ? null : murmur3(serdes.value.write(value));
    const primaryKey = serdes.primaryKey.write(key);
    const send = (to: unknown, instruction: SubscriptionInstruction) => {
      const subscription: Subscription = { instruction, hash, primaryKey, partition };
      this.forward(to, subscription, time, headers);
    };
    const isMoved = oldForeignKey !== null && !this.#isSame(foreignKey, oldForeignKey);
    if (isLeftJoin) {
      if (isMoved) send(oldForeignKey, "DELETE_KEY_NO_PROPAGATE");
      send(foreignKey, "PROPAGATE_NULL_IF_NO_FK_VAL_AVAILABLE");
    } else if (foreignKey === null) {
      if (value !== null) this.drop("nullForeignKey");
      if (oldForeignKey !== null) send(oldForeignKey, "DELETE_KEY_AND_PROPAGATE");
    } else {
      if (isMoved) send(oldForeignKey, "DELETE_KEY_NO_PROPAGATE");
      // If the row's foreign key has changed, the old result must be deleted even if there is no new one.
      send(foreignKey, isMoved ? "PROPAGATE_NULL_IF_NO_FK_VAL_AVAILABLE" : "PROPAGATE_ONLY_IF_FK_VAL_AVAILABLE");
    }
  }

  /** Asks again for the match of a row, with an answer even if there is none. */
  override onRecord(key: unknown, row: unknown, time: number, headers: Headers): void {
    const { foreignKeyOf, partition, serdes } = this.#options;
    const foreignKey = row === null ? null : foreignKeyOf(row, key);
    const subscription: Subscription = {
      instruction: "PROPAGATE_NULL_IF_NO_FK_VAL_AVAILABLE",
      hash: row === null ? null : murmur3(serdes.value.write(row)),
      primaryKey: serdes.primaryKey.write(key),
      partition,
    };
    this.forward(foreignKey, subscription, time, headers);
  }

  #isSame(one: unknown, other: unknown): boolean {
    const { foreignKey } = this.#options;
    return one !== null && foreignKey.write(one).equals(foreignKey.write(other));
  }
}

export interface ResolveOptions {
  readonly serdes: LeftSerdes;
  readonly rightValue: StoreSerde<unknown>;
  readonly table: TableView;
  readonly join: (left: unknown, right: unknown, key: unknown) => unknown;
  readonly isLeftJoin: boolean;
  /**
   * The operator that sends the subscriptions. An inner join gets no answer for a new subscription without a match. So if
   * it ignores an outdated answer that would have deleted the result, it must ask again. Null: it does not ask.
   */
  readonly subscriber: Operator | null;
}

/**
 * Joins an answer of the right table with the left row. If the left row has changed since its subscription was sent, the answer is ignored, because another one
 * is on its way.
 */
export class ResolveAnswers extends Operator {
  readonly #options: ResolveOptions;

  constructor(options: ResolveOptions) {
    super();
    this.#options = options;
  }

  override onRecord(key: unknown, message: unknown, time: number, headers: Headers): void {
    const { isLeftJoin, join, rightValue, serdes, table } = this.#options;
    const { hash, value } = message as SubscriptionAnswer;
    const row = table.get(key);
    const rowHash = row === null ? null : murmur3(serdes.value.write(row));
    const isWanted = hash === null || rowHash === null ? hash === rowHash : hash.equals(rowHash);
    if (!isWanted) {
      const { subscriber } = this.#options;
      if (value === null && subscriber !== null) this.forwardTo(subscriber, key, row, time, headers);
      return;
    }
    const isJoined = value !== null || (isLeftJoin && row !== null);
    const result = isJoined ? join(row, value === null ? null : rightValue.read(value), key) : null;
    this.forward(key, result, time, headers);
  }
}
