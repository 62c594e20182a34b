// Takes messages from queues without using up their deliveries. A quorum queue counts how often a message was handed
// out and came back, and drops it at its delivery limit, which is 20 unless the queue has another.

import { OneAtATime } from "@blumfeld/core/base";
import type { Channel, Message } from "amqplib";

export type QueueChannel = Pick<Channel, "cancel" | "checkQueue" | "consume" | "prefetch">;

/** How often a quorum queue has got this message back. 0 for other queues. */
export function returnCountOf({ fields, properties }: Message): number {
  return fields.redelivered ? Number(properties.headers?.["x-delivery-count"] ?? 0) : 0;
}

/** A message that came back once was in flight at an ordinary restart. More often means that tasks keep failing. */
const returnsHarmlessMax = 1;

export interface Subscription {
  readonly prefetch: number;
  /** Gets null if RabbitMQ has cancelled the consumer. Returns false if the task fails at the message. */
  onMessage(queue: string, message: Message | null): boolean;
  onError(error: unknown): void;
}

/**
 * Consumes the queues, at first with a prefetch count of 1. A queue gets the full count as soon as it delivers a
 * message that has not been redelivered repeatedly. So if a task fails again and again, only the message at which it
 * fails gets closer to the delivery limit, and not all that were prefetched behind it.
 */
export async function subscribe(
  channel: QueueChannel,
  queues: readonly string[],
  subscription: Subscription,
): Promise<void> {
  // A prefetch count applies to all consumers that begin after it is set. So the changes of the count run one after
  // another, and begin only when every queue has its first consumer.
  let onAllSubscribed = (): void => {};
  const prefetchChanges = new OneAtATime();
  const allSubscribed = new Promise<void>((resolve) => {
    onAllSubscribed = resolve;
  });
  const raisePrefetch = async (queue: string, consumerTag: string): Promise<void> => {
    await allSubscribed;
    await channel.cancel(consumerTag);
    await channel.prefetch(subscription.prefetch);
    await channel.consume(queue, (message) => subscription.onMessage(queue, message));
  };
  await channel.prefetch(1);
  for (const queue of queues) {
    let isOneAtATime = subscription.prefetch > 1;
    await channel.consume(queue, (message) => {
      const isAccepted = subscription.onMessage(queue, message);
      if (!isAccepted || message === null) return;
      if (!isOneAtATime || returnCountOf(message) > returnsHarmlessMax) return;
      isOneAtATime = false;
      prefetchChanges.run(() => raisePrefetch(queue, message.fields.consumerTag!)).catch(subscription.onError);
    });
  }
  onAllSubscribed();
}
