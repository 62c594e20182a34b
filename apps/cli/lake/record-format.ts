// Finds out from a topic's first records which converters read it, and whether it has the changes of a database.

import { type ClientOptions, Consumer, type Message } from "@blumfeld/client";
import { groupBy, withoutByteOrderMark } from "@blumfeld/core/base";
import type { NewSchema, RegistryClient } from "@blumfeld/registry/client";
import { isForPlainJson } from "@blumfeld/registry/framing";

const converters = {
  json: { "": "JsonConverter", ".schemas.enable": "false" },
  "json-with-schemas": { "": "JsonConverter", ".schemas.enable": "true", ".replace.null.with.default": "false" },
  avro: { "": "AvroConverter" },
  protobuf: { "": "ProtobufConverter" },
  "json-schema": { "": "JsonSchemaConverter" },
  string: { "": "StringConverter" },
  bytes: { "": "ByteArrayConverter" },
};
export type Format = keyof typeof converters;
export const formats = Object.keys(converters);

export interface Sample {
  readonly format: Format;
  readonly isChange: boolean;
  /** Whether tombstones are among the sampled records. */
  readonly hasTombstones?: boolean;
}

/** Says what a topic's keys or values are. Null: that is not known. */
export type Sampler = (part: "key" | "value") => Promise<Sample | null>;

const registered = { AVRO: "avro", PROTOBUF: "protobuf", JSON: "json-schema" } as const;
const envelopeFields = ["before", "after", "source", "op"];
const samplesMax = 20;

export const converterOptions = (part: "key" | "value", format: Format): Record<string, string> =>
  Object.fromEntries(Object.entries(converters[format]).map(([name, value]) => [`${part}.converter${name}`, value]));

/** What an existing sink takes the keys or values for. Null if its settings do not tell. */
export function sampleOfSink(config: Readonly<Record<string, string>>, part: "key" | "value"): Sample | null {
  const isUpsert = config["iceberg.tables.upsert-mode-enabled"] === "true";
  const format = (formats as Format[]).find((one) =>
    Object.entries(converterOptions(part, one)).every(([name, value]) => config[name] === value),
  );
  if (format === undefined || (part === "key" && !isUpsert)) return null;
  const followsKeys = !("iceberg.tables.default-id-columns" in config) || "iceberg.tables.source-connector" in config;
  return { format, isChange: isUpsert && followsKeys };
}

export const sampleOfSchema = ({ text, type }: NewSchema): Sample => ({
  format: isForPlainJson({ text, type }) ? "json" : registered[type],
  isChange: ["Envelope", ...envelopeFields].every((name) => text.split(/\W/).includes(name)),
});

async function sampleOf(bytes: Buffer, subject: string, registry: () => Promise<RegistryClient>): Promise<Sample> {
  if (bytes[0] === 0 && bytes.length >= 5 && bytes.readInt32BE(1) > 0) {
    return sampleOfSchema(await (await registry()).schema(bytes.readInt32BE(1), subject));
  }
  const text = bytes.toString();
  let json: Record<string, unknown> | null = null;
  try {
    if (text.trimStart().startsWith("{")) json = JSON.parse(withoutByteOrderMark(text));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  if (json === null) return { format: Buffer.from(text).equals(bytes) ? "string" : "bytes", isChange: false };
  const hasSchema = Object.keys(json).sort().join() === "payload,schema";
  const value = Object(hasSchema ? json.payload : json);
  return { format: hasSchema ? "json-with-schemas" : "json", isChange: envelopeFields.every((name) => name in value) };
}

/** Returns the function that says what most keys or values are. It resolves with null if there are none. */
export async function sampleTopic(cluster: ClientOptions, topic: string, registry: () => Promise<RegistryClient>) {
  await using consumer = new Consumer({ ...cluster, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const messages: Message[] = [];
  let hasTombstones = false;
  for await (const message of consumer.messages({ until: "end" })) {
    hasTombstones ||= message.valueLength <= 0 && message.key !== null;
    if (message.value !== null && messages.push(message) === samplesMax) break;
  }
  return async (part: "key" | "value"): Promise<Sample | null> => {
    const samples = await Promise.all(
      messages.flatMap((one) => (one[part] === null ? [] : [sampleOf(one[part], `${topic}-${part}`, registry)])),
    );
    const [most] = [...groupBy(samples, ({ format }) => format).values()].sort(
      (one, other) => other.length - one.length,
    );
    return most === undefined ? null : { ...most[0]!, ...(hasTombstones && { hasTombstones }) };
  };
}
