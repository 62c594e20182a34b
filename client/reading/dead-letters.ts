// Reads dead letters of this client's consumers, of share groups and of Kafka Connect.
import { redeliveryTopic } from "@blumfeld/core/model";
import { Admin } from "../admin/admin.ts";
import type { ClientOptions } from "../connection/options.ts";
import { Consumer } from "../consumer/consumer.ts";
import type { Message } from "../consumer/message.ts";
import { type FailureOrigin, failureHeaderNames, failureOrigin } from "../retry/failure-headers.ts";
import { SentLetters } from "./sent-letters.ts";

/** Kafka Connect begins the names of the headers that describe a failure with this. */
export const connectPrefix = "__connect.errors.";

/** Where a dead letter of this client, a share group or Kafka Connect has failed; null if its headers do not say. */
export function deadLetterOrigin(letter: Message): FailureOrigin | null {
  const own = failureOrigin(letter);
  const topic = own === null ? letter.header(`${connectPrefix}topic`) : null;
  if (topic == null) return own;
  const number = (name: string): number => Number(letter.header(connectPrefix + name)?.toString() ?? 0) || 0;
  return { topic: topic.toString(), partition: number("partition"), offset: number("offset"), attempts: 1, dueMs: 0 };
}

/** A dead letter, and what its headers say. A field is null if they do not say it. */
export interface DeadLetter {
  readonly message: Message;
  readonly origin: FailureOrigin | null;
  /** The group that has failed. */
  readonly group: string | null;
  readonly error: string | null;
  /** The topic through which this group alone gets it again. Null if the consumer that failed did not read one. */
  readonly redeliveryTopic: string | null;
}

/** Reads the headers of a dead letter. */
export function describeDeadLetter(message: Message): DeadLetter {
  const text = (name: string): string | null => message.header(name)?.toString() ?? null;
  const connector = text(`${connectPrefix}connector.name`);
  const group = text(failureHeaderNames.group) ?? (connector === null ? null : `connect-${connector}`);
  return {
    message,
    origin: deadLetterOrigin(message),
    group,
    error: text(failureHeaderNames.message) ?? text(`${connectPrefix}exception.message`),
    redeliveryTopic: group !== null && text(failureHeaderNames.redelivery) === "true" ? redeliveryTopic(group) : null,
  };
}

/** Which dead letters are read. */
export interface DeadLetterOptions extends ClientOptions {
  readonly deadLetter: string;
  /** Only the letters of this group. The others keep waiting. */
  readonly failedGroup?: string;
  /**
   * The group that stores the progress, so that a second replay continues after the first. Default: the name of the
   * dead-letter topic followed by `.replay`.
   */
  readonly groupId?: string;
  readonly signal?: AbortSignal;
}

/** Lists the dead letters that have not been replayed. It changes nothing. */
export async function* listDeadLetters(options: DeadLetterOptions): AsyncGenerator<DeadLetter> {
  const { deadLetter, failedGroup, groupId, signal, ...client } = options;
  await using admin = new Admin(client);
  const sent = await SentLetters.read(admin, { client, deadLetter, failedGroup, groupId, signal });
  for await (const { letters } of waitingBatches(client, sent, signal)) yield* letters;
}

/** The letters that a replay still has to send, by the batches of their topic. */
export async function* waitingBatches(client: ClientOptions, sent: SentLetters, signal: AbortSignal | undefined) {
  // The letter of an aborted transaction does not count, because its message is handled again.
  await using consumer = new Consumer({ ...client, isolationLevel: "read_committed", autoOffsetReset: "earliest" });
  const { topic } = sent;
  const partitions = await consumer.partitionsFor(topic, { signal });
  consumer.assign(
    partitions.map(({ partition }) => ({ topic, partition, startAt: sent.reached(partition) || "beginning" })),
  );
  for await (const batch of consumer.batches({ until: "end", signal })) {
    const letters: DeadLetter[] = [];
    for (const message of batch) {
      const letter = describeDeadLetter(message);
      if (await sent.isWaiting(message, letter.group)) letters.push(letter);
    }
    yield { partition: batch.partition, nextOffset: batch.nextOffset, letters };
  }
}
