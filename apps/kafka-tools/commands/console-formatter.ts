// Writes messages as the console consumers do, according to the properties of Kafka's DefaultMessageFormatter.
import type { Message } from "@blumfeld/client";
import { readEscapes } from "@blumfeld/terminal/records/delimited";
import type { OutputSink } from "@blumfeld/terminal/records/streams";
import { usageFailure } from "../base/kafka-tool.ts";
import { deserializerOf, type Formatter } from "./deserializers.ts";

/** The parts of a message, in the order in which they are printed. */
const columns = ["timestamp", "partition", "offset", "delivery", "epoch", "headers", "key", "value"] as const;
const known = [
  ...columns.map((name) => `print.${name}`),
  ...["key.separator", "line.separator", "headers.separator", "null.literal"],
  ...["key.deserializer", "value.deserializer", "headers.deserializer"],
];
/**
 * Matches the properties that are for a deserializer and not for the formatter, such as `key.deserializer.encoding`. The tool's help also names
 * `header.deserializer`, without the s, so that is matched too.
 */
const ofDeserializers = /^(?:key|value|headers?)\.deserializer(?:\.|$)/;

/** A message for a formatter. Only messages from a share consumer have `deliveryCount`. */
export type ShownMessage = Message & { readonly deliveryCount?: number };

export interface MessageFormatter {
  /** Throws if the formatter cannot read the message's bytes. In that case it has written no part of the message. */
  write(sink: OutputSink, message: ShownMessage): void | Promise<void>;
}

/** What to print instead of a message's key or value. */
interface Texts {
  readonly key?: string;
  readonly value?: string;
}

export class ConsoleFormatter implements MessageFormatter {
  readonly #shown: readonly (typeof columns)[number][];
  readonly #keySeparator: string;
  readonly #lineSeparator: string;
  readonly #headersSeparator: string;
  readonly #nullLiteral: string;
  readonly #keyText: Formatter;
  readonly #valueText: Formatter;
  readonly #headerText: Formatter;

  constructor(properties: Readonly<Record<string, string>>) {
    for (const name of Object.keys(properties))
      if (!known.includes(name) && !ofDeserializers.test(name))
        throw usageFailure(`--formatter-property ${name} does not exist; the properties are ${known.join(", ")}`);
    this.#shown = columns.filter((name) => {
      const given = properties[`print.${name}`];
      return given === undefined ? name === "value" : given.trim().toLowerCase() === "true";
    });
    this.#keySeparator = readEscapes(properties["key.separator"] ?? "\\t");
    this.#lineSeparator = readEscapes(properties["line.separator"] ?? "\\n");
    this.#headersSeparator = readEscapes(properties["headers.separator"] ?? ",");
    this.#nullLiteral = properties["null.literal"] ?? "null";
    const chooseFormatter = (className = "ByteArrayDeserializer"): Formatter => deserializerOf(className);
    this.#keyText = chooseFormatter(properties["key.deserializer"]);
    this.#valueText = chooseFormatter(properties["value.deserializer"]);
    this.#headerText = chooseFormatter(properties["headers.deserializer"] ?? properties["header.deserializer"]);
  }

  write(sink: OutputSink, message: ShownMessage, texts: Texts = {}): void {
    const cells = this.#shown.map((name) => this.#cell(name, message, texts));
    if (cells.length === 0) return;
    cells.forEach((cell, at) => {
      if (at > 0) sink.write(this.#keySeparator);
      for (const part of cell) sink.write(part);
    });
    sink.write(this.#lineSeparator);
  }

  #cell(name: (typeof columns)[number], message: ShownMessage, texts: Texts): (string | Uint8Array)[] {
    const { timestamp, timestampType } = message;
    switch (name) {
      case "timestamp":
        return [timestamp < 0 ? "NO_TIMESTAMP" : `${timestampType}:${timestamp}`];
      case "partition":
        return [`Partition:${message.partition}`];
      case "offset":
        return [`Offset:${message.offset}`];
      case "delivery":
        return [`Delivery:${message.deliveryCount ?? "NOT_PRESENT"}`];
      case "epoch":
        return ["Epoch:NOT_PRESENT"];
      case "headers":
        return this.#headers(message);
      case "key":
        return [texts.key ?? this.#textOr(message.key, this.#keyText)];
      case "value":
        return [texts.value ?? this.#textOr(message.value, this.#valueText)];
    }
  }

  #textOr(bytes: Buffer | null, format: Formatter): string | Uint8Array {
    return bytes === null ? this.#nullLiteral : format(bytes);
  }

  #headers({ headers }: Message): (string | Uint8Array)[] {
    if (headers.length === 0) return ["NO_HEADERS"];
    return headers.flatMap(({ key, value }, at) => {
      return [at === 0 ? "" : this.#headersSeparator, `${key}:`, this.#textOr(value, this.#headerText)];
    });
  }
}
