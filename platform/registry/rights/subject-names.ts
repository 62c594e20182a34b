// What the name of a subject says about the topic that it describes, by the naming strategies of the serializers.
import { type ProtobufMessageType, ProtobufSchema, type Schema } from "@blumfeld/schemas";
import { recordName } from "../serdes/record-names.ts";
import { splitSubject } from "../state/subject.ts";

const keyOrValue = /-(key|value)$/;

/** The topic of `TOPIC-key` and `TOPIC-value`. For any other subject, the topic with the subject's own name. */
export const topicOf = (subject: string): string => splitSubject(subject).name.replace(keyOrValue, "");

/** Whether the subject is named as TopicNameStrategy does it. Such a subject belongs to no other topic. */
export const isKeyOrValue = (subject: string): boolean => keyOrValue.test(subject);

/**
 * The parts of `TOPIC-RECORD`, as TopicRecordNameStrategy names a subject. Records have no hyphens in their names, so
 * `orders-archive-shop.Order` belongs to `orders-archive` and never to `orders`.
 */
export function topicAndRecord(subject: string): { readonly topic: string; readonly record: string } | null {
  const { name } = splitSubject(subject);
  const hyphen = name.lastIndexOf("-");
  if (hyphen < 1 || isKeyOrValue(name)) return null;
  return { topic: name.slice(0, hyphen), record: name.slice(hyphen + 1) };
}

export const simpleName = (name: string): string => name.slice(name.lastIndexOf(".") + 1);

/** Whether the schema has a record of this name. Namespaces are not compared, since they say nothing about a topic. */
export function definesRecord(schema: Schema, name: string): boolean {
  const names = schema instanceof ProtobufSchema ? messageNames(schema.file.messages) : [recordNameOf(schema)];
  return names.some((one) => one !== null && simpleName(one) === simpleName(name));
}

const messageNames = (messages: readonly ProtobufMessageType[]): string[] =>
  messages.flatMap(({ name, nestedMessages }) => [name, ...messageNames(nestedMessages)]);

/** Whether the subject has the name that Protobuf's serializers give to an imported file. */
export const isImport = (subject: string, { type }: Pick<Schema, "type">): boolean =>
  type === "PROTOBUF" && subject.endsWith(".proto");

/** Whether the subject is named after its schema and after no topic: an imported file, or a record. */
export function isNamedAfter(subject: string, schema: Schema): boolean {
  const { name } = splitSubject(subject);
  return isImport(name, schema) || (!name.includes("-") && definesRecord(schema, name));
}

function recordNameOf(schema: Schema): string | null {
  try {
    return recordName(schema, []);
  } catch {
    // The schema has no name, as that of a string.
    return null;
  }
}
