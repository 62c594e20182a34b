// The RabbitMQ source. A message is acknowledged only when Kafka has its record.
import { defineSource, type Header, pluginSetting, type SourceRecord, schemaOf } from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { high, list, required } from "@blumfeld/core/settings";
import { systemTimers } from "@blumfeld/host/process";
import type { Message } from "amqplib";
import { sameTasks } from "../base/same-tasks.ts";
import { count, flag, needed } from "../base/short-settings.ts";
import { connect, connectionSettings, places } from "./connection.ts";

const [keySchema, valueSchema] = [schemaOf("string", { isOptional: true }), schemaOf("bytes")];
const prefetchDefault = 1000;

export const rabbitmqSource = defineSource({
  kind: "source",
  name: "RabbitMQSource",
  otherNames: ["io.confluent.connect.rabbitmq.RabbitMQSourceConnector"],
  version: "1.0.0",
  settings: {
    "kafka.topic": needed("The topic.", { leadsTo: "topic" }),
    "rabbitmq.queue": pluginSetting(list(required, high), "The queues to read."),
    "rabbitmq.prefetch.count": count(0, 0, `The most unacknowledged messages of a queue. 0 means ${prefetchDefault}.`),
    "rabbitmq.prefetch.global": flag(false, "Whether that bound is for all queues together."),
    "rabbitmq.rounded.headers.allowed": flag(
      false,
      "Whether a number beyond 2^53 in a header may lose its last digits.",
    ),
    "batch.size": count(1024, 1, "The most records of one poll."),
    "backoff.time.ms": count(100, 1, "The wait when there is no message."),
    ...connectionSettings,
  },
  places,
  exactlyOnceSupport: () => false,
  start: () => sameTasks,
  async startTask({ config, isDryRun, settings, signal }) {
    const waiting: SourceRecord[] = [];
    let failure: string | null = null;
    const mayRound = settings.get("rabbitmq.rounded.headers.allowed");
    const link = await connect(settings, config, async (channel) => {
      await channel.prefetch(
        settings.get("rabbitmq.prefetch.count") || prefetchDefault,
        settings.get("rabbitmq.prefetch.global"),
      );
      for (const queue of settings.get("rabbitmq.queue"))
        await channel.consume(queue, (message) => {
          if (message === null)
            failure = `RabbitMQ has cancelled the consumer of ${queue}; check that the queue exists`;
          else if (!mayRound && isRounded(message.properties.headers))
            failure = `a message of ${queue} has a header with a number beyond 2^53, which the driver rounds; send it as a string, or set rabbitmq.rounded.headers.allowed=true`;
          else if (failure === null) waiting.push(recordOf(settings.get("kafka.topic"), queue, message));
        });
    });
    return {
      async poll() {
        link.check();
        if (failure !== null && waiting.length === 0) throw new Error(failure);
        if (waiting.length === 0) await sleep(systemTimers, Math.min(1000, settings.get("backoff.time.ms")), signal);
        return waiting.splice(0, settings.get("batch.size"));
      },
      committed({ sourceOffset }) {
        // RabbitMQ delivers a message again that can no longer be acknowledged.
        if (!isDryRun && link.isUsable()) link.channel.ack({ fields: sourceOffset } as unknown as Message);
      },
      close: link.close,
    };
  },
});

function isRounded(value: unknown): boolean {
  if (typeof value === "number") return Math.abs(value) >= 2 ** 53 && Math.abs(value) <= 2 ** 63;
  return typeof value === "object" && value !== null && !Buffer.isBuffer(value) && Object.values(value).some(isRounded);
}

function recordOf(topic: string, queue: string, { content, fields, properties }: Message): SourceRecord {
  const { headers: own = {}, ...rest } = properties;
  const facts = Object.entries({ ...fields, ...rest }).map(
    ([name, value]) => [`rabbitmq.${name.replace(/[A-Z]/g, ".$&").toLowerCase()}`, value] as const,
  );
  const headers = [...facts, ...Object.entries(own)]
    .filter(([, value]) => value !== undefined)
    .map(
      ([name, value]): Header =>
        Buffer.isBuffer(value)
          ? { name, schema: valueSchema, value }
          : {
              name,
              schema: keySchema,
              value: typeof value === "object" ? value && JSON.stringify(value) : String(value),
            },
    );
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
