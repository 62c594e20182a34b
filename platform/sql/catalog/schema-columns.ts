// The columns that a registered schema gives its topic.
import { type AvroSchema, avroFormat, type ProtobufSchema, protobufFormat, type SchemaType } from "@blumfeld/schemas";
import { columnsOfAvro } from "../formats/avro/columns-of.ts";
import { columnsOfJsonSchema } from "../formats/json/columns-of.ts";
import { columnsOfMessage } from "../formats/protobuf/columns-of.ts";
import type { Field } from "../types/index.ts";

type References = Parameters<typeof avroFormat.parse>[1];

function columnsOf(type: SchemaType, text: string, references: References): readonly Field[] | null {
  if (type === "JSON") return columnsOfJsonSchema(text);
  if (type === "AVRO") return columnsOfAvro(avroFormat.parse(text, references, { isNew: false }) as AvroSchema);
  const [message] = (protobufFormat.parse(text, references, { isNew: false }) as ProtobufSchema).file.messages;
  return message === undefined ? null : columnsOfMessage(message);
}

const pathsOf = ({ name, type }: Field): string[] => [
  name,
  ...(type.kind === "ROW" ? type.fields.flatMap(pathsOf).map((path) => `${name}.${path}`) : []),
];

/** The paths of all columns and of the fields in them, such as `address` and `address.city`. */
export const fieldPathsOf = (type: SchemaType, text: string, references: References): string[] =>
  (columnsOf(type, text, references) ?? []).flatMap(pathsOf);
