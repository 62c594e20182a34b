// Makes sure that a source's topics exist before their first records are sent. A producer without a time limit would wait for a missing topic forever.
import { type Admin, KafkaError, type Producer } from "@blumfeld/client";
import { RetriableError } from "../../api/connector.ts";
import type { TopicCreation } from "./topic-creation.ts";

export interface SourceTopicsOptions {
  /** How this worker creates missing topics. Null if it does not: the brokers may then create them. */
  readonly creation: TopicCreation | null;
  readonly admin: () => Admin;
  readonly producer: Producer;
  readonly signal: AbortSignal;
  onTopicUsed(topic: string): void;
}

export class SourceTopics {
  readonly #options: SourceTopicsOptions;
  readonly #known = new Set<string>();
  #last = "";

  constructor(options: SourceTopicsOptions) {
    this.#options = options;
  }

  /** Makes sure that the topic exists before a record is sent to it. Returns null if the topic is known already, which is the case for nearly every record. */
  ensure(topic: string): Promise<void> | null {
    if (topic === this.#last) return null;
    this.#last = topic;
    return this.#known.has(topic) ? null : this.#find(topic);
  }

  /** How many partitions the topic has now. By itself, the producer learns of new ones only minutes later. */
  async partitionCount(topic: string): Promise<number> {
    const { producer, signal } = this.#options;
    return (await producer.partitionsFor(topic, { refresh: true, signal })).length;
  }

  /** False also if the connector may not see the topic's settings: Kafka's refusal of a record then tells. */
  async isCompacted(topic: string): Promise<boolean> {
    return (await this.#setting(topic, "cleanup.policy"))?.includes("compact") === true;
  }

  /** The topic's `max.message.bytes`. Null if the connector may not see it. */
  async bytesMax(topic: string): Promise<number | null> {
    const value = await this.#setting(topic, "max.message.bytes");
    return value === null ? null : Number(value);
  }

  async #setting(topic: string, key: string): Promise<string | null> {
    try {
      return await this.#describe(topic, key);
    } catch (cause) {
      if (!(cause instanceof KafkaError && cause.retriable)) throw cause;
      throw new RetriableError(`the settings of the topic ${topic} cannot be read: ${cause.message}`, { cause });
    }
  }

  async #describe(topic: string, key: string): Promise<string | null> {
    if (!this.#known.has(topic)) await this.#find(topic);
    const resources = [{ type: "topic", name: topic }] as const;
    const [described] = await this.#options.admin().describeConfigs(resources, { keys: [key] });
    const { entries, error } = described!;
    if (error !== null && error.code !== "TOPIC_AUTHORIZATION_FAILED") throw error;
    return entries.find(({ name }) => name === key)?.value ?? null;
  }

  async #find(topic: string): Promise<void> {
    const { creation, producer, signal } = this.#options;
    try {
      if (creation !== null) await this.#create(creation, topic);
      await producer.partitionsFor(topic, { signal });
    } catch (error) {
      this.#last = "";
      throw error;
    }
    this.#known.add(topic);
    this.#options.onTopicUsed(topic);
  }

  async #create(creation: TopicCreation, topic: string): Promise<void> {
    const admin = this.#options.admin();
    const [described] = await admin.describeTopics([topic]);
    if (described!.error?.code !== "UNKNOWN_TOPIC_OR_PARTITION") return;
    const [created] = await admin.createTopics([creation.topic(topic)]);
    const error = created!.error;
    if (error === null || error.code === "TOPIC_ALREADY_EXISTS") return;
    throw new KafkaError({
      code: error.code,
      message: `topic ${topic} cannot be created: ${error.message}`,
      retriable: error.retriable,
      nextStep: "Create it, or change the connector's topic.creation settings.",
      cause: error,
    });
  }
}
