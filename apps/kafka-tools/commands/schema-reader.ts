// Encodes the keys and values of input lines as Confluent's line readers for Avro, Protobuf and JSON Schema do.
import { readFileSync } from "node:fs";
import { decodeText } from "@blumfeld/core/base";
import type { NewSchema, RegisteredSchema, RegistryClient } from "@blumfeld/registry/client";
import { jsonRecordWriter, parseSchema, recordName } from "@blumfeld/registry/json-records";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { InputFailure } from "@blumfeld/terminal/records/input-failure";
import type { RecordRead } from "@blumfeld/terminal/records/produce-all";
import { type KafkaToolFlags, usageFailure } from "../base/kafka-tool.ts";
import { isRegistryProperty, isTrue, type Properties, registryOf, type SchemaKind } from "./schema-properties.ts";

type Part = "key" | "value";
type Encode = (text: string) => Buffer;

const ofPart = ["schema", "schema.id", "schema.file", "schema.full.name", "refs", "subject.name.strategy"];
const known = [
  ...["key", "value"].flatMap((part) => ofPart.map((name) => `${part}.${name}`)),
  ...["auto.register", "auto.register.schemas", "use.latest.version", "normalize.schemas", "key.serializer"],
  ...["parse.key", "key.separator", "parse.headers", "headers.delimiter", "headers.separator"],
  ...["headers.key.separator", "ignore.error", "null.marker"],
];

/** Returns the records with their keys and values encoded. */
export async function withSchemas(
  io: CliIo,
  flags: KafkaToolFlags,
  kind: SchemaKind,
  topic: string,
  properties: Properties,
  records: AsyncIterable<RecordRead>,
): Promise<AsyncIterable<RecordRead>> {
  const unknown = Object.keys(properties).find((name) => !known.includes(name) && !isRegistryProperty(name));
  if (unknown !== undefined)
    throw usageFailure(`--reader-property ${unknown} does not exist; the properties are ${known.join(", ")}`);
  const client = await registryOf(io, flags, properties);
  const schemaWriter = (part: Part): Promise<Encode> =>
    writerOf(client, kind, topic, part, properties).catch((error: Error) => {
      throw error.name === "SchemaError" ? new CliFailure(`${part}.schema is invalid: ${error.message}`) : error;
    });
  const keyClass = properties["key.serializer"];
  const hasKeySchema = isTrue(properties["parse.key"]) && (keyClass?.startsWith("io.confluent.") ?? true);
  const writers = {
    key: hasKeySchema ? await schemaWriter("key") : serializerOf(keyClass),
    value: await schemaWriter("value"),
  };
  const encode = ({ place, record }: RecordRead, part: Part): Buffer | null => {
    try {
      return record[part] == null ? null : writers[part](record[part] as string);
    } catch (error) {
      const problem = `the ${part} cannot be serialized: ${(error as Error).message}`;
      throw new InputFailure(place!, problem, `write one JSON value on each line that fits the ${kind.label} schema`);
    }
  };
  return (async function* () {
    for await (const read of records)
      yield { ...read, record: { ...read.record, key: encode(read, "key"), value: encode(read, "value") } };
  })();
}

function serializerOf(className = "StringSerializer"): Encode {
  const name = className.trim().replace("org.apache.kafka.common.serialization.", "");
  if (name === "StringSerializer" || name === "ByteArraySerializer") return (text) => Buffer.from(text);
  const size = { ShortSerializer: 2, IntegerSerializer: 4, LongSerializer: 8 }[name];
  if (size === undefined)
    throw usageFailure(`key.serializer ${className} is not one of Kafka's for String, Short, Integer or Long`);
  return (text) => {
    if (!/^[-+]?\d+$/.test(text) || BigInt.asIntN(size * 8, BigInt(text)) !== BigInt(text))
      throw new RangeError(`${text} is not an integer of ${size * 8} bits`);
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64BE(BigInt(text));
    return bytes.subarray(8 - size);
  };
}

async function writerOf(
  client: RegistryClient,
  kind: SchemaKind,
  topic: string,
  part: Part,
  properties: Properties,
): Promise<Encode> {
  const [id, file, message] = ["id", "file", "full.name"].map((name) => properties[`${part}.schema.${name}`]);
  const text = properties[`${part}.schema`] ?? (file === undefined ? undefined : decodeText(readFileSync(file)));
  const usesLatest = isTrue(properties["use.latest.version"]);
  if (text === undefined && id === undefined && !usesLatest)
    throw usageFailure(
      `Must provide the ${kind.label} schema in ${part}.schema, ${part}.schema.id or ${part}.schema.file`,
    );
  if (id !== undefined && !/^\d{1,10}$/.test(id)) throw usageFailure(`${part}.schema.id ${id} is not a schema's id`);
  const byId = id === undefined ? null : { ...(await client.schema(Number(id), `${topic}-${part}`)), id: Number(id) };
  const given =
    byId ?? (text === undefined ? null : { type: kind.type, text, references: referencesOf(properties, part) });
  const subject = await subjectOf(client, topic, part, given, properties);
  const normalize = isTrue(properties["normalize.schemas"]);
  const registers = isTrue(properties["auto.register"] ?? properties["auto.register.schemas"] ?? "true");
  let stored: RegisteredSchema;
  if (byId !== null) stored = byId;
  else if (given === null || (usesLatest && !registers)) stored = await client.version(subject, "latest");
  else stored = await client[registers ? "register" : "lookUp"](subject, given, { normalize });
  if (stored.type !== kind.type)
    throw usageFailure(`The schema ${stored.id} has the type ${stored.type}, but this tool writes ${kind.label}`);
  return jsonRecordWriter(client, stored, subject, message);
}

function referencesOf(properties: Properties, part: Part): NewSchema["references"] {
  const text = properties[`${part}.refs`] ?? "[]";
  try {
    return [...JSON.parse(text)];
  } catch {
    throw usageFailure(`${part}.refs ${text} is not a list such as [{"name":"a.proto","subject":"a","version":1}]`);
  }
}

async function subjectOf(
  client: RegistryClient,
  topic: string,
  part: Part,
  given: NewSchema | null,
  properties: Properties,
): Promise<string> {
  const setting = `${part}.subject.name.strategy`;
  const strategy = (properties[setting] ?? "TopicNameStrategy").trim().replace(/^io\.confluent\..*\./, "");
  if (strategy === "TopicNameStrategy") return `${topic}-${part}`;
  if (strategy !== "RecordNameStrategy" && strategy !== "TopicRecordNameStrategy")
    throw usageFailure(
      `${setting} ${strategy} is not TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy`,
    );
  if (given === null) throw usageFailure(`${setting} ${strategy} needs ${part}.schema`);
  const schema = await parseSchema(client, given);
  try {
    const name = properties[`${part}.schema.full.name`] ?? recordName(schema, [0]);
    return strategy === "RecordNameStrategy" ? name : `${topic}-${name}`;
  } catch (error) {
    throw usageFailure(`${setting} ${strategy}: ${(error as Error).message}`);
  }
}
