// Lets every record that a source topic has accepted be copied to a topic for failed records, and back.

import { mebibyte } from "@blumfeld/core/base";
import type { Admin } from "../admin/admin.ts";
import type { NewTopic } from "../admin/topics.ts";
import { KafkaError } from "../base/errors.ts";
import type { ClientOptions } from "../connection/options.ts";
import type { Message } from "../consumer/message.ts";
import { Producer } from "../producer/producer.ts";
import type { FailureRetention } from "./failure-retention.ts";

const setting = "max.message.bytes";
/** Room for the headers that describe a failure. */
const failureHeadersBytesMax = 32 * 1024;
const settingBytesMax = 2 ** 31 - 1;
/** The default of the brokers' socket.request.max.bytes. */
const copyBytesMax = 100 * mebibyte;
const sizeCodes: ReadonlySet<string> = new Set(["MESSAGE_TOO_LARGE", "CLIENT_RECORD_TOO_LARGE"]);

export const isTooLarge = (error: unknown): boolean => error instanceof KafkaError && sizeCodes.has(error.code);

async function limitsOf(admin: Admin, topics: readonly string[], signal?: AbortSignal) {
  const resources = topics.map((name) => ({ type: "topic", name }) as const);
  const described = await admin.describeConfigs(resources, { keys: [setting], signal }).catch((error: unknown) => {
    // `retainFailedRecords` warns of brokers that do not describe settings.
    if (error instanceof KafkaError) return [];
    throw error;
  });
  return described.flatMap(({ entries, error }) =>
    error === null ? entries.filter(({ name }) => name === setting) : [],
  );
}

/** The settings of a new topic for the failed records of `sources`. Empty if the brokers do not tell their limits. */
export async function sizeConfigs(
  admin: Admin,
  sources: readonly string[],
  signal?: AbortSignal,
): Promise<Record<string, string>> {
  const limits = (await limitsOf(admin, sources, signal)).map(({ value }) => Number(value) + failureHeadersBytesMax);
  return limits.length === 0 ? {} : { [setting]: String(Math.min(settingBytesMax, Math.max(mebibyte, ...limits))) };
}

/** Returns whether the topic now has the limit that `sources` need. A limit that was set on the topic is not changed. */
export async function raiseSizeLimit(admin: Admin, topic: string, sources: readonly string[]): Promise<boolean> {
  const [own] = await limitsOf(admin, [topic]);
  const value = (await sizeConfigs(admin, sources))[setting];
  if (own === undefined || value === undefined) return false;
  if (Number(own.value) >= Number(value)) return true;
  if (own.source === "dynamic-topic") return false;
  const changes = [{ name: setting, operation: "set", value }] as const;
  return (await admin.alterConfigs([{ type: "topic", name: topic, changes }]))[0]!.error === null;
}

/**
 * Lets a topic for failed records accept what its sources do. An existing topic's lower `max.message.bytes` is raised
 * if it is the cluster's default, and otherwise causes a warning. Returns the topic as it is to be created if it is missing.
 */
export async function fitFailedRecords(
  admin: Admin,
  { logger, signal, sources, topic }: FailureRetention,
): Promise<NewTopic> {
  const { name } = topic;
  const configs = await sizeConfigs(admin, sources, signal);
  const value = configs[setting];
  if (value === undefined) return topic;
  const [own] = await limitsOf(admin, [name], signal);
  if (own === undefined) {
    const sized = { ...topic, configs: { ...configs, ...topic.configs } };
    const { error } = (await admin.createTopics([sized], { validateOnly: true, signal }))[0]!;
    // Hosted clusters may refuse the size limit.
    return error?.code === "POLICY_VIOLATION" || error?.code === "INVALID_CONFIG" ? topic : sized;
  }
  const isLower = Number(own.value) + failureHeadersBytesMax < Number(value);
  if (isLower && !(await raiseSizeLimit(admin, name, sources)))
    logger.warn(
      { topic: name },
      `${name} refuses failed records of more than ${own.value} bytes; set ${setting}=${value}`,
    );
  return topic;
}

/** Producers that leave the limit of a record's size to the brokers. */
export class CopyProducers {
  readonly #options: ClientOptions;
  readonly #producers: { none?: Producer; gzip?: Producer } = {};

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  /** A large message may have fitted into its topic only because it was compressed, so its copy is compressed too. */
  for(messages: readonly Message[]): Producer {
    const isLarge = ({ keyLength, valueLength }: Message): boolean => keyLength + valueLength > mebibyte / 2;
    const compression = messages.some(isLarge) ? "gzip" : "none";
    const limits = { requestBytesMax: copyBytesMax, bufferBytes: copyBytesMax };
    // The original's offset is committed next, and must not survive a power cut that takes the copy.
    this.#producers[compression] ??= new Producer({ ...this.#options, ...limits, compression, durable: true });
    return this.#producers[compression];
  }

  async close(): Promise<void> {
    await Promise.all(Object.values(this.#producers).map((producer) => producer.close()));
  }
}
