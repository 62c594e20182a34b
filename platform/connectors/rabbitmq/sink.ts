// The RabbitMQ sink. A batch counts as written when RabbitMQ has confirmed it and has found a queue for it.
import { defineSink, type SinkRecord } from "@blumfeld/connect";
import { otherOptions } from "@blumfeld/core/settings";
import { bytesOf } from "../base/records.ts";
import { sameTasks } from "../base/same-tasks.ts";
import { choice, count, flag, needed } from "../base/short-settings.ts";
import { connect, connectionSettings, places } from "./connection.ts";

export const rabbitmqSink = defineSink({
  kind: "sink",
  name: "RabbitMQSink",
  otherNames: ["io.confluent.connect.rabbitmq.sink.RabbitMQSinkConnector"],
  version: "1.0.0",
  settings: {
    "rabbitmq.exchange": needed("The exchange."),
    "rabbitmq.routing.key": needed("The routing key."),
    "rabbitmq.delivery.mode": choice(["PERSISTENT", "TRANSIENT"], "Whether RabbitMQ stores the messages on disk."),
    "rabbitmq.forward.kafka.key": flag(false, "Whether the key becomes the correlation id."),
    "rabbitmq.forward.kafka.headers": flag(false, "Whether the record's headers are sent."),
    "rabbitmq.forward.kafka.metadata": flag(
      false,
      "Whether to add the headers KAFKA_TOPIC, KAFKA_PARTITION and KAFKA_OFFSET.",
    ),
    "rabbitmq.publish.max.batch.size": count(100, 1, "The most unconfirmed messages."),
    ...connectionSettings,
    ...otherOptions({
      withoutEffect: {
        "rabbitmq.publish.ack.timeout": "the task waits for confirmations as long as heartbeats arrive",
        "rabbitmq.publish.max.retries": "the worker restarts a failed task",
      },
    }),
  },
  places,
  start: () => sameTasks,
  async startTask({ config, settings }) {
    const [exchange, route] = [settings.get("rabbitmq.exchange"), settings.get("rabbitmq.routing.key")];
    const link = await connect(settings, config, async (channel) => exchange === "" || channel.checkExchange(exchange));
    let isReturned = false;
    link.channel.on("return", () => {
      isReturned = true;
    });
    const persistent = settings.get("rabbitmq.delivery.mode").toUpperCase() === "PERSISTENT";
    const publish = (record: SinkRecord): void => {
      const own = settings.get("rabbitmq.forward.kafka.headers") ? record.headers : [];
      const headers = Object.fromEntries(
        own.map(({ name, schema, value }) => [
          name,
          value === null || Buffer.isBuffer(value) ? value : `${bytesOf(value, schema)}`,
        ]),
      );
      if (settings.get("rabbitmq.forward.kafka.metadata"))
        Object.assign(headers, {
          KAFKA_TOPIC: record.topic,
          KAFKA_PARTITION: record.partition,
          KAFKA_OFFSET: record.offset,
        });
      const options = { persistent, mandatory: true, headers };
      if (settings.get("rabbitmq.forward.kafka.key") && record.key !== null)
        Object.assign(options, { correlationId: `${bytesOf(record.key, record.keySchema)}` });
      link.channel.publish(exchange, route, bytesOf(record.value ?? "", record.valueSchema), options);
    };
    const size = settings.get("rabbitmq.publish.max.batch.size");
    return {
      async put(records) {
        for (let at = 0; at < records.length; at += size) {
          link.check();
          records.slice(at, at + size).forEach(publish);
          await link.channel.waitForConfirms().finally(link.check);
          if (isReturned)
            throw new Error(`the exchange "${exchange}" has no queue for the routing key "${route}"; bind one`);
        }
      },
      stop: link.close,
    };
  },
});
