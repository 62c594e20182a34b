// `api/form`: the fields to fill in for a new record, from the newest schema of its topic.
import { parseExact } from "@blumfeld/core/json";
import type { RegistryClient } from "@blumfeld/registry/client";
import { AvroSchema, JsonSchema, type ProtobufSchema, schemaFormats } from "@blumfeld/schemas";
import type { FormField, RecordForm } from "../../contract/index.ts";
import { valueText } from "../decoding/value-text.ts";
import { avroField } from "./avro-form.ts";
import { jsonForm } from "./json-form.ts";
import { protobufField } from "./protobuf-form.ts";

export async function recordForm(
  registry: RegistryClient | null,
  topic: string,
  part: "key" | "value",
): Promise<RecordForm> {
  const subject = `${topic}-${part}`;
  if (registry === null || (await registry.versions(subject)).length === 0)
    return { schema: null, field: null, example: "" };
  const { id, references, text, type, version } = await registry.version(subject, "latest");
  const schema = schemaFormats[type].parse(text, await registry.resolve(references), { isNew: false });
  const field =
    schema instanceof AvroSchema
      ? avroField("", schema.root)
      : schema instanceof JsonSchema
        ? jsonForm(schema.text)
        : protobufField(schema as ProtobufSchema);
  const names = { AVRO: "avro", PROTOBUF: "protobuf", JSON: "json-schema" } as const;
  const shown = { type: names[type], name: `${subject} v${version}`, subject, version, id, text };
  return { schema: shown, field, example: valueText(exampleOf(field)) };
}

/** An example of a value that fits the field, with the schema's defaults. */
export function exampleOf(field: FormField): unknown {
  if (field.initial !== null) return parseExact(field.initial);
  switch (field.kind) {
    case "text":
    case "bytes":
      return "";
    case "whole":
    case "number":
      return 0;
    case "boolean":
      return false;
    case "choice":
      return field.options?.[0] ?? "";
    case "list":
      return [];
    case "map":
      return {};
    case "null":
      return null;
    case "record":
      return Object.fromEntries(
        (field.fields ?? []).filter(({ isRequired }) => isRequired).map((one) => [one.name, exampleOf(one)]),
      );
    case "union": {
      const [first] = field.fields ?? [];
      if (first === undefined) return null;
      return first.tag == null ? exampleOf(first) : { [first.tag]: exampleOf(first) };
    }
  }
}
