// Reads and writes the Kafka topic with the schema history. It has one partition, and its records have no keys and are kept forever.
import {
  Admin,
  adminOptionsFromProperties,
  type ClientKind,
  type ClientOptions,
  Consumer,
  consumerOptionsFromProperties,
  Producer,
  producerOptionsFromProperties,
  settingsFor,
} from "@blumfeld/client";
import type { Config, OwnerLogin } from "@blumfeld/connect";

const prefix = "schema.history.internal.";

export interface HistoryTopic {
  /** Whether the topic exists. */
  exists(): Promise<boolean>;
  create(): Promise<void>;
  /** The values of all records that the topic has at the moment, in order. */
  read(): AsyncIterable<string>;
  /** Resolves when Kafka has stored these records. */
  append(values: readonly string[]): Promise<void>;
  close(): Promise<void>;
}

export function historyTopic(
  config: Config,
  logger: NonNullable<ClientOptions["logger"]>,
  ownerLogin?: OwnerLogin,
): HistoryTopic {
  return new KafkaHistoryTopic(config, logger, ownerLogin);
}

/** The schema history of a dry run, which never continues from an offset: it is empty, and it keeps nothing. */
export const noHistory: HistoryTopic = {
  exists: async () => true,
  create: async () => {},
  async *read() {},
  append: async () => {},
  close: async () => {},
};

/** The settings of a Kafka client: those whose names begin with `schema.history.internal.producer.` or the like, without that beginning. */
export function historyClientSettings(
  config: Config,
  kind: Extract<ClientKind, "admin" | "consumer" | "producer">,
): Map<string, string> {
  const settings = new Map([["bootstrap.servers", config[`${prefix}kafka.bootstrap.servers`] ?? ""]]);
  // Debezium has no separate settings for an admin client. As in Debezium, the admin client uses the settings of the producer.
  const start = `${prefix}${kind === "admin" ? "producer" : kind}.`;
  for (const [name, value] of Object.entries(config))
    if (name.startsWith(start)) settings.set(name.slice(start.length), value);
  for (const name of ["group.id", "group.instance.id", "enable.auto.commit", "transactional.id"]) settings.delete(name);
  return new Map(settingsFor(kind, settings).settings);
}

class KafkaHistoryTopic implements HistoryTopic {
  readonly #topic: string;
  readonly #config: Config;
  readonly #common: Pick<ClientOptions, "clientId" | "logger">;
  readonly #ownerLogin: OwnerLogin | undefined;
  #producer: Producer | null = null;

  constructor(config: Config, logger: NonNullable<ClientOptions["logger"]>, ownerLogin?: OwnerLogin) {
    this.#ownerLogin = ownerLogin;
    this.#topic = config[`${prefix}kafka.topic`] ?? "";
    this.#config = config;
    this.#common = { clientId: `${config["topic.prefix"]}-schemahistory`, logger };
  }

  #loginOf(kind: "admin" | "consumer" | "producer") {
    return this.#ownerLogin?.(historyClientSettings(this.#config, kind));
  }

  #admin(): Admin {
    const { options } = adminOptionsFromProperties(historyClientSettings(this.#config, "admin"));
    return new Admin({ ...this.#common, ...options, ...this.#loginOf("admin") });
  }

  async exists(): Promise<boolean> {
    await using admin = this.#admin();
    const [described] = await admin.describeTopics([this.#topic]);
    if (described!.error === null) return true;
    if (described!.error.code === "UNKNOWN_TOPIC_OR_PARTITION") return false;
    throw described!.error;
  }

  async create(): Promise<void> {
    await using admin = this.#admin();
    const configs = { "cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1" };
    const [created] = await admin.createTopics([{ name: this.#topic, partitions: 1, configs }]);
    const { error } = created!;
    if (error !== null && error.code !== "TOPIC_ALREADY_EXISTS") throw error;
  }

  async *read(): AsyncIterable<string> {
    const { options } = consumerOptionsFromProperties(historyClientSettings(this.#config, "consumer"));
    await using consumer = new Consumer({ ...this.#common, ...options, ...this.#loginOf("consumer") });
    consumer.assign([{ topic: this.#topic, partition: 0, startAt: "beginning" }]);
    for await (const message of consumer.messages({ until: "end" })) {
      const text = message.valueText();
      if (text !== null) yield text;
    }
  }

  async append(values: readonly string[]): Promise<void> {
    if (this.#producer === null) {
      const { options } = producerOptionsFromProperties(historyClientSettings(this.#config, "producer"));
      this.#producer = new Producer({ durable: true, ...this.#common, ...options, ...this.#loginOf("producer") });
    }
    const producer = this.#producer;
    // All records go to one partition, so they stay in the order in which they are sent.
    await Promise.all(values.map((value) => producer.send({ topic: this.#topic, partition: 0, value })));
  }

  async close(): Promise<void> {
    const producer = this.#producer;
    this.#producer = null;
    await producer?.close();
  }
}
