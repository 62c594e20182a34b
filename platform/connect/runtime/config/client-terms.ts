// The errors of our Kafka client name its options, such as `requestBytesMax`. Users of Connect can set only Java's
// properties, so a connector's status and log name those.
import { propertyNamesOf } from "@blumfeld/client";

const prefixed = (kind: "producer" | "consumer"): [string, string][] =>
  [...propertyNamesOf(kind)].map(([option, property]) => [option, `${kind}.override.${property}`]);

/** Options of both producers and consumers get no prefix. */
const settings = new Map([
  ...prefixed("consumer"),
  ...prefixed("producer"),
  ...propertyNamesOf("admin"),
  ["compressionLevel", "producer.override.compression.CODEC.level"],
]);

/** The client ends each message with the error's code. Without one, a name such as `groupId` may be a user's field. */
const errorCode = /\([A-Z]+(_[A-Z]+)+\)/;

/** Replaces the client's options in the text of an error by the settings of a connector. */
export function inConnectTerms(text: string): string {
  if (!errorCode.test(text)) return text;
  return text.replace(
    /^\s+at .*|(?<![\w.-])(?:[a-z]+[A-Z]\w*|idempotent(?==))/gm,
    (word) => settings.get(word) ?? word,
  );
}
