// Lets every record that a source topic has accepted be copied to a topic for failed records, and back.
import { mebibyte } from "@blumfeld/core/base";
import type { Admin } from "../admin/admin.ts";
import { KafkaError } from "../base/errors.ts";
import type { ClientOptions } from "../connection/options.ts";
import type { Message } from "../consumer/message.ts";
import { Producer } from "../producer/producer.ts";

const setting = "max.message.bytes";
/** Room for the headers that describe a failure. */
const failureHeadersBytesMax = 32 * 1024;
const settingBytesMax = 2 ** 31 - 1;
/** The default of the brokers' socket.request.max.bytes. */
const copyBytesMax = 100 * mebibyte;
const sizeCodes: ReadonlySet<string> = new Set(["MESSAGE_TOO_LARGE", "CLIENT_RECORD_TOO_LARGE"]);

export const isTooLarge = (error: unknown): boolean => error instanceof KafkaError && sizeCodes.has(error.code);

async function limitsOf(admin: Admin, topics: readonly string[]) {
  const resources = topics.map((name) => ({ type: "topic", name }) as const);
  const described = await admin.describeConfigs(resources, { keys: [setting] }).catch((error: unknown) => {
    // `retainFailedRecords` warns of brokers that do not describe settings.
    if (error instanceof KafkaError) return [];
    throw error;
  });
  return described.flatMap(({ entries }) => entries.filter(({ name }) => name === setting));
}

/** The settings of a new topic for the failed records of `sources`. Empty if the brokers do not tell their limits. */
export async function sizeConfigs(admin: Admin, sources: readonly string[]): Promise<Record<string, string>> {
  const limits = (await limitsOf(admin, sources)).map(({ value }) => Number(value) + failureHeadersBytesMax);
  return limits.length === 0 ? {} : { [setting]: String(Math.min(settingBytesMax, Math.max(mebibyte, ...limits))) };
}

/** Returns whether the topic now has the limit that `source` needs. A limit that was set on the topic is not changed. */
export async function raiseSizeLimit(admin: Admin, topic: string, source: string): Promise<boolean> {
  const [own] = await limitsOf(admin, [topic]);
  const value = (await sizeConfigs(admin, [source]))[setting];
  if (own === undefined || value === undefined) return false;
  if (Number(own.value) >= Number(value)) return true;
  if (own.source === "dynamic-topic") return false;
  const changes = [{ name: setting, operation: "set", value }] as const;
  return (await admin.alterConfigs([{ type: "topic", name: topic, changes }]))[0]!.error === null;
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
    this.#producers[compression] ??= new Producer({ ...this.#options, ...limits, compression });
    return this.#producers[compression];
  }

  async close(): Promise<void> {
    await Promise.all(Object.values(this.#producers).map((producer) => producer.close()));
  }
}
