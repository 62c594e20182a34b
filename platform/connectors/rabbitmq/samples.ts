// The messages for a dry run. RabbitMQ cannot show a message without delivering it, so a dry run takes only those that
// it shows, one at a time, and the worker remembers those whose deliveries are counted.
//
// A quorum queue counts each delivery of a message, and drops the message at a limit. So repeated dry runs must not
// fetch the same messages again and again.

import { createHash } from "node:crypto";
import { mebibyte } from "@blumfeld/core/base";
import type { Message } from "amqplib";
import { Change } from "../base/change.ts";
import { type QueueChannel, returnCountOf } from "./deliveries.ts";

const messageWaitMs = 200;
const rememberedMs = 24 * 3_600_000;
const rememberedQueuesMax = 16;
const rememberedBytesMax = 4 * mebibyte;

interface Remembered {
  readonly messages: Message[];
  /** How many messages the queue had. With fewer, somebody has consumed the remembered ones. */
  readonly messageCount: number;
  readonly untilMs: number;
}

/** By login and queue, the oldest first. */
const remembered = new Map<string, Remembered>();

/**
 * Yields the first messages of a queue without acknowledging them. Once the queue is seen to count their deliveries,
 * they are remembered, and later dry runs get them from memory. `login` has the server, the user and the password, so
 * that nobody sees what another user has read.
 */
export async function* samplesOf(
  channel: QueueChannel,
  queue: string,
  login: string,
  signal: AbortSignal,
): AsyncGenerator<Message> {
  const cacheKey = createHash("sha256").update(`${login}\n${queue}`).digest("hex");
  const { messageCount } = await channel.checkQueue(queue);
  const earlier = remembered.get(cacheKey);
  // If the queue has fewer messages than it had then, somebody has consumed the remembered ones.
  if (earlier !== undefined && messageCount >= earlier.messageCount && performance.now() < earlier.untilMs)
    return yield* earlier.messages;
  remembered.delete(cacheKey);
  const fresh: Remembered = { messages: [], messageCount, untilMs: performance.now() + rememberedMs };
  let bytes = 0;
  await channel.prefetch(1);
  while (!signal.aborted) {
    const message = await takeOne(channel, queue, signal);
    if (message === null) return;
    if (bytes < rememberedBytesMax) fresh.messages.push(message);
    bytes += message.content.length;
    // Only a quorum queue reports how often a message has come back, so this shows that deliveries are counted.
    if (returnCountOf(message) > 0) remembered.set(cacheKey, fresh);
    if (remembered.size > rememberedQueuesMax) remembered.delete(remembered.keys().next().value!);
    yield message;
  }
}

/**
 * Returns the next message, or null if none arrives soon. It uses a consumer, because a queue with a single active
 * consumer refuses `basic.get`.
 */
async function takeOne(channel: QueueChannel, queue: string, signal: AbortSignal): Promise<Message | null> {
  const arrival = new Change();
  let taken: Message | null = null;
  const { consumerTag } = await channel.consume(queue, (message) => {
    taken ??= message;
    arrival.notify();
  });
  if (taken === null) await arrival.wait(messageWaitMs, signal);
  await channel.cancel(consumerTag);
  return taken;
}
