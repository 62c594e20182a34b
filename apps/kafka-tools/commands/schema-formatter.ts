// Writes messages as Confluent's formatters for Avro, Protobuf and JSON Schema do: values, and keys without a
// `key.deserializer`, are decoded with the Schema Registry and printed as JSON.
import { JsonRecordReader } from "@blumfeld/registry/json-records";
import type { CliIo } from "@blumfeld/terminal/io";
import { readEscapes } from "@blumfeld/terminal/records/delimited";
import { type KafkaToolFlags, usageFailure } from "../base/kafka-tool.ts";
import { ConsoleFormatter, type MessageFormatter } from "./console-formatter.ts";
import { isRegistryProperty, isTrue, type Properties, registryOf, type SchemaKind } from "./schema-properties.ts";

export async function schemaFormatter(
  io: CliIo,
  flags: KafkaToolFlags,
  kind: SchemaKind,
  properties: Properties,
): Promise<MessageFormatter> {
  const { "print.schema.ids": printsIds, "schema.id.separator": idSeparator = "\\t", ...others } = properties;
  const { "key.deserializer": keyClass, "value.deserializer": valueClass } = others;
  if (valueClass !== undefined && !valueClass.startsWith("io.confluent."))
    throw usageFailure(`value.deserializer cannot be ${valueClass}: values are read with their ${kind.label} schema`);
  const hasKeySchema = keyClass === undefined || keyClass.startsWith("io.confluent.");
  const plain = new ConsoleFormatter(
    Object.fromEntries(
      Object.entries(others).filter(
        ([name]) =>
          !isRegistryProperty(name) && name !== "value.deserializer" && !(hasKeySchema && name === "key.deserializer"),
      ),
    ),
  );
  const reader = new JsonRecordReader(await registryOf(io, flags, properties), "tagged");
  const parts = hasKeySchema && isTrue(others["print.key"]) ? (["key", "value"] as const) : (["value"] as const);
  return {
    async write(sink, message) {
      const texts: { key?: string; value?: string } = {};
      for (const part of parts) {
        if (message[part] === null) continue;
        const { id, text } = await reader.read(message, part);
        texts[part] = isTrue(printsIds) ? `${text}${readEscapes(idSeparator)}${id}` : text;
      }
      plain.write(sink, message, texts);
    },
  };
}
