// The RabbitMQ source. A message is acknowledged only when Kafka has its record.
//
// A quorum queue drops a message that it has delivered too often without an acknowledgement. So a message that is close
// to this *delivery limit* gets a *notice*: a warning for the user, which stays until the task withdraws it. A notice's
// *subject* is the key that identifies it.

import { createHash } from "node:crypto";
import {
  defineSource,
  type Header,
  type NoticeInit,
  pluginSetting,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
  schemaOf,
} from "@blumfeld/connect";
import { high, list, required } from "@blumfeld/core/settings";
import { systemClock } from "@blumfeld/host/process";
import type { Message } from "amqplib";
import { Change } from "../base/change.ts";
import { startMarking } from "../base/marking.ts";
import { sameTasks } from "../base/same-tasks.ts";
import { count, flag, needed } from "../base/short-settings.ts";
import { connect, connectionSettings, places } from "./connection.ts";
import { returnCountOf, subscribe } from "./deliveries.ts";
import { QueueMarks } from "./queue-marks.ts";
import { samplesOf } from "./samples.ts";

const keySchema = schemaOf("string", { isOptional: true });
const valueSchema = schemaOf("bytes");
const prefetchDefault = 1000;
/** From how many returns on a message gets a notice: half of RabbitMQ's default limit. */
const returnsNoticedMin = 10;

const sourceSettings = {
  "kafka.topic": needed("The topic.", { leadsTo: "topic" }),
  "rabbitmq.queue": pluginSetting(list(required, high), "The queues to read."),
  "rabbitmq.prefetch.count": count(0, 0, `The most unacknowledged messages of a queue. 0 means ${prefetchDefault}.`),
  "rabbitmq.prefetch.global": flag(false, "Whether that bound is for all queues together."),
  "rabbitmq.rounded.headers.allowed": flag(false, "Whether a number beyond 2^53 in a header may lose its last digits."),
  "batch.size": count(1024, 1, "The most records of one poll."),
  "backoff.time.ms": count(100, 1, "The wait when there is no message."),
  ...connectionSettings,
};
type Context = SourceTaskContext<typeof sourceSettings>;

export const rabbitmqSource = defineSource({
  kind: "source",
  name: "RabbitMQSource",
  otherNames: ["io.confluent.connect.rabbitmq.RabbitMQSourceConnector"],
  version: "1.0.0",
  settings: sourceSettings,
  places,
  exactlyOnceSupport: () => false,
  dryRunCost: () =>
    "The messages shown are back in their queue, marked as redelivered. A quorum queue counts that as one delivery of each, and drops a message at its delivery limit, which is 20 by default.",
  start: () => sameTasks,
  startTask: (context) => (context.isDryRun === true ? startDryRun(context) : startReading(context)),
});

/**
 * Starts the task that consumes the queues. Messages are pushed to it, wait for the next poll, and are acknowledged in
 * `committed`. After a failure, the messages that came before it are still delivered to Kafka.
 */
async function startReading({ config, logger, notices, settings, signal }: Context): Promise<SourceTask> {
  const waiting: SourceRecord[] = [];
  /** The notices of the messages that are close to the delivery limit, by their delivery tags. */
  const limitNotices = new Map<unknown, NoticeInit>();
  /** The subjects of the notices whose messages Kafka now has. The next poll withdraws them. */
  const subjectsToWithdraw: string[] = [];
  const marks = new QueueMarks(settings.get("rabbitmq.queue"));
  const arrival = new Change();
  let failure: string | null = null;
  /**
   * Queues a message for the next poll, and returns false if the task has failed instead. The message is null if
   * RabbitMQ has cancelled the consumer.
   */
  const onMessage = (queue: string, message: Message | null): boolean => {
    arrival.notify();
    if (message === null) {
      failure = `RabbitMQ has cancelled the consumer of ${queue}; check that the queue exists`;
      return false;
    }
    marks.onDelivered(queue, message.properties.headers?.["x-stream-offset"] !== undefined);
    if (returnCountOf(message) >= returnsNoticedMin)
      limitNotices.set(message.fields.deliveryTag, limitNotice(queue, message));
    failure ??= problemOf(queue, message, settings);
    if (failure === null) waiting.push(recordOf(settings.get("kafka.topic"), queue, message));
    return failure === null;
  };
  const connection = await connect(settings, config, async (channel) => {
    const queues = settings.get("rabbitmq.queue");
    const prefetch = settings.get("rabbitmq.prefetch.count") || prefetchDefault;
    const onError = (error: unknown): void => {
      failure ??= `RabbitMQ does not let the task continue to consume: ${(error as Error).message}`;
    };
    if (!settings.get("rabbitmq.prefetch.global")) return subscribe(channel, queues, { prefetch, onMessage, onError });
    // Only queues without a delivery limit accept a prefetch count for the whole channel (`true`). So the careful start
    // of `subscribe` is not needed here.
    await channel.prefetch(prefetch, true);
    for (const queue of queues) await channel.consume(queue, (message) => onMessage(queue, message));
  });
  const stopMarking = startMarking(logger, () => marks.take(connection.channel, systemClock));
  return {
    async poll() {
      connection.check();
      if (waiting.length === 0 && failure === null)
        await arrival.wait(Math.min(1000, settings.get("backoff.time.ms")), signal);
      const records = waiting.splice(0, settings.get("batch.size"));
      // Warn of each message that is close to the delivery limit and not in Kafka yet. Then withdraw the warnings about
      // those that have reached Kafka since the last poll.
      for (const notice of [...limitNotices.values()]) await notices?.raise(notice);
      const withdrawn = subjectsToWithdraw.splice(0);
      for (const subject of withdrawn) await notices?.withdraw(subject);
      // A failure is thrown only after the messages that came before it have been handed to the worker.
      if (failure !== null && records.length === 0) throw new Error(failure);
      marks.onPolled(records.length);
      return records;
    },
    completeUpToMs: () => marks.completeUpToMs(),
    get isEndHidden() {
      return marks.isEndHidden;
    },
    /** Called when Kafka has a record. Acknowledges its message, and lets the next poll withdraw its notice, if any. */
    committed({ sourceOffset }) {
      // On a lost channel the message cannot be acknowledged. RabbitMQ will deliver it again.
      if (!connection.isUsable()) return;
      connection.channel.ack({ fields: sourceOffset } as unknown as Message);
      const notice = limitNotices.get(sourceOffset.deliveryTag);
      if (notice !== undefined) subjectsToWithdraw.push(notice.subject);
      limitNotices.delete(sourceOffset.deliveryTag);
    },
    close() {
      stopMarking();
      return connection.close();
    },
  };
}

/**
 * Returns the notice about a message that is close to the delivery limit. Its subject names the message, so that it
 * stays if RabbitMQ drops the message and the next one arrives.
 */
function limitNotice(queue: string, message: Message): NoticeInit {
  const digest = createHash("sha256").update(message.content).digest("hex").slice(0, 12);
  return {
    subject: `delivery-limit:${queue}:${digest}`,
    kind: "doubtful",
    text: `A message of the queue ${queue} has come back ${returnCountOf(message)} times, and Kafka does not have it. RabbitMQ drops it at the queue's delivery limit, which is 20 by default. Remove the cause of the task's failures before you restart it, or look for the message in the queue's dead letter exchange.`,
  };
}

/** Starts a task that shows samples of the queues, one for each poll, and acknowledges none. */
async function startDryRun({ config, settings, signal }: Context): Promise<SourceTask> {
  const connection = await connect(settings, config, async () => {});
  // Samples are cached under the connection's settings, so that no user is shown what another one has read.
  const login = JSON.stringify(
    Object.entries(config)
      .filter(([name]) => name.startsWith("rabbitmq."))
      .sort(),
  );
  /** Yields null while all queues are empty, and ends after the first round that has found messages. */
  async function* records(): AsyncGenerator<SourceRecord | null, void> {
    while (!signal.aborted) {
      let count = 0;
      for (const queue of settings.get("rabbitmq.queue"))
        for await (const message of samplesOf(connection.channel, queue, login, signal)) {
          const problem = problemOf(queue, message, settings);
          if (problem !== null) throw new Error(problem);
          count++;
          yield recordOf(settings.get("kafka.topic"), queue, message);
        }
      if (count > 0) return;
      yield null;
    }
  }
  const samples = records();
  return {
    async poll() {
      const { value } = await samples.next();
      return value ? [value] : [];
    },
    close: connection.close,
  };
}

/** Returns why a message cannot become a record without losing data, or null if it can. */
function problemOf(queue: string, { properties }: Message, settings: Context["settings"]): string | null {
  return settings.get("rabbitmq.rounded.headers.allowed") || !isRounded(properties.headers)
    ? null
    : `a message of ${queue} has a header with a number beyond 2^53, which the driver rounds; send it as a string, or set rabbitmq.rounded.headers.allowed=true`;
}

/** Whether a header's value has a number that may be a 64-bit integer of which the driver has lost digits. */
function isRounded(value: unknown): boolean {
  if (typeof value === "number") return Math.abs(value) >= 2 ** 53 && Math.abs(value) <= 2 ** 63;
  return typeof value === "object" && value !== null && !Buffer.isBuffer(value) && Object.values(value).some(isRounded);
}

/**
 * Converts a property or a header of AMQP to a record's header. Bytes stay bytes, and any other value becomes an
 * optional string. The schemas of the record's value and key are reused, because they have just these types.
 */
function headerOf(name: string, value: unknown): Header {
  if (Buffer.isBuffer(value)) return { name, schema: valueSchema, value };
  if (value === null) return { name, schema: keySchema, value };
  return { name, schema: keySchema, value: typeof value === "object" ? JSON.stringify(value) : String(value) };
}

/**
 * Makes the record of a message. Its properties become headers such as `rabbitmq.routing.key`, before its own headers.
 */
function recordOf(topic: string, queue: string, { content, fields, properties }: Message): SourceRecord {
  const { headers: ownHeaders = {}, ...otherProperties } = properties;
  const metadata = Object.entries({ ...fields, ...otherProperties }).map(
    ([name, value]) => [`rabbitmq.${name.replace(/[A-Z]/g, ".$&").toLowerCase()}`, value] as const,
  );
  const headers = [...metadata, ...Object.entries(ownHeaders)]
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => headerOf(name, value));
  return {
    topic,
    partition: null,
    timestamp: null,
    keySchema,
    key: properties.messageId ?? null,
    valueSchema,
    value: content,
    headers,
    sourcePartition: { queue },
    sourceOffset: { deliveryTag: fields.deliveryTag },
  };
}
