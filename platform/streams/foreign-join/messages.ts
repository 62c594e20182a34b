// The serdes of the two topics of a foreign-key join.
import type { Serde } from "@blumfeld/client";
import {
  decodeAnswer,
  decodeSubscription,
  encodeAnswer,
  encodeSubscription,
  type Subscription,
  type SubscriptionAnswer,
} from "../codecs/index.ts";

/**
 * An answer to a subscription, and the partition of the answers' topic to which it is written. This is the partition of the left table's record for which the
 * answer is meant.
 */
export interface AddressedAnswer extends SubscriptionAnswer {
  /**
   * The partition to which the answer is written. Null: the answer's key decides it, because the subscription does not name a partition. Some versions of Kafka
   * Streams leave it out.
   */
  readonly partition: number | null;
}

export const subscriptionSerde: Serde<Subscription> = {
  name: "foreign-key subscription",
  serialize: encodeSubscription,
  deserialize: decodeSubscription,
};

export const answerSerde: Serde<SubscriptionAnswer> = {
  name: "response to a foreign-key subscription",
  serialize: (answer) => encodeAnswer(answer),
  deserialize: decodeAnswer,
};

/** Like `answerSerde`, but also tells an empty value from null. Kafka Streams cannot read an empty value in this form. */
export const exactAnswerSerde: Serde<SubscriptionAnswer> = {
  ...answerSerde,
  serialize: (answer) => encodeAnswer(answer, true),
};
