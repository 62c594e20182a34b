// `kafka-console-producer`: sends lines of standard input to a topic, according to the properties of Kafka's LineMessageReader.
// Confluent's `kafka-avro-console-producer` and its siblings are the same tool with another line reader.
import type { ProducerRecord } from "@blumfeld/client";
import { collect } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { readEscapes } from "@blumfeld/terminal/records/delimited";
import { produceAll, type RecordRead } from "@blumfeld/terminal/records/produce-all";
import { inputOf } from "@blumfeld/terminal/records/streams";
import { readPieces } from "@blumfeld/terminal/records/text-input";
import type { Command } from "commander";
import { required, usageFailure, withOlderName } from "../base/kafka-tool.ts";
import { type ClientFlags, clientProperties, propertiesWithFile, withProperties } from "./client-properties.ts";
import { ownClass } from "./deserializers.ts";
import { consoleTool, kindOfClass, type SchemaKind } from "./schema-properties.ts";

interface ConsoleFlags extends ClientFlags {
  readonly topic?: string;
  readonly lineReader: string;
  readonly readerConfig?: string;
  readonly readerProperty: readonly string[];
  readonly compressionCodec?: string | true;
}

const lineReader = "LineMessageReader";

/** Options of this tool, each with the producer setting that it sets. */
const settingOf = {
  requestRequiredAcks: "acks",
  requestTimeoutMs: "request.timeout.ms",
  timeout: "linger.ms",
  batchSize: "batch.size",
  maxPartitionMemoryBytes: "batch.size",
  maxMemoryBytes: "buffer.memory",
  maxBlockMs: "max.block.ms",
  messageSendMaxRetries: "retries",
  retryBackoffMs: "retry.backoff.ms",
  metadataExpiryMs: "metadata.max.age.ms",
} as const;

export function createKafkaConsoleProducerCommand(io: CliIo, kind?: SchemaKind): Command {
  const tool = consoleTool("producer", kind, "Read data from standard input and publish it to Kafka.")
    .option("--topic <topic>", "the topic to produce messages to")
    .option(
      "--reader-property <name=value>",
      "a property of the line reader, such as parse.key=true; may be repeated",
      collect,
      [],
    )
    .option("--reader-config <file>", "a file with properties of the line reader; --reader-property overrides them")
    .option(
      "--line-reader <class>",
      "the class that turns lines into records; only Kafka's and Confluent's own",
      kind === undefined ? lineReader : `${kind.prefix}MessageReader`,
    )
    .option("--compression-codec [codec]", "none, gzip (if no codec is named), snappy, lz4 or zstd")
    .option("--sync", "accepted; this command always waits until every record is acknowledged")
    .option("--socket-buffer-size <bytes>", "accepted; has no effect");
  for (const [flag, setting] of Object.entries(settingOf))
    tool.option(
      `--${flag.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)} <value>`,
      `the producer's ${setting}`,
    );
  withOlderName(tool, "--reader-property", "--property");
  if (kind !== undefined) withOlderName(tool, "--bootstrap-server", "--broker-list");
  return withProperties(tool, "producer").action((flags: ConsoleFlags) => produce(io, flags));
}

async function produce(io: CliIo, flags: ConsoleFlags): Promise<void> {
  const topic = required(flags.topic, "topic");
  const kind = kindOfClass(flags.lineReader, "MessageReader");
  if (kind === undefined && ownClass(flags.lineReader, { [lineReader]: true }) === undefined)
    throw new CliFailure(
      `--line-reader ${flags.lineReader} is a Java class that cannot run here`,
      `omit it to use Kafka's own ${lineReader}; \`blum produce --help\` shows other input formats`,
    );
  const given = flags as unknown as Readonly<Record<string, string | undefined>>;
  const own: Record<string, string | undefined> = {
    "compression.type": flags.compressionCodec === true ? "gzip" : flags.compressionCodec,
  };
  for (const [flag, setting] of Object.entries(settingOf)) own[setting] = given[flag] ?? own[setting];
  const properties = { "client.id": "console-producer", ...clientProperties(io, flags, "producer", own) };
  const readerProperties = propertiesWithFile(flags.readerConfig, flags.readerProperty);
  const reader = new LineReader(topic, readerProperties);
  const lines = readPieces(inputOf(io), { nextStep: "convert it: iconv -f WINDOWS-1252 -t UTF-8" });
  let records: AsyncIterable<RecordRead> = reader.read(lines);
  if (kind !== undefined)
    records = await (await import("./schema-reader.ts")).withSchemas(io, flags, kind, topic, readerProperties, records);
  await produceAll(io, properties, records, false);
}

class LineReader {
  readonly #topic: string;
  readonly #properties: Readonly<Record<string, string>>;

  constructor(topic: string, properties: Readonly<Record<string, string>>) {
    this.#topic = topic;
    this.#properties = properties;
    if (this.#text("headers.delimiter", "\t") === this.#text("headers.separator", ","))
      throw usageFailure("headers.delimiter and headers.separator may not be equal");
  }

  async *read(lines: AsyncIterable<Buffer>): AsyncGenerator<RecordRead> {
    let number = 0;
    for await (const line of lines)
      yield { record: this.#recordOf(line.toString(), ++number), bytes: line.length, place: { line: number } };
  }

  #recordOf(line: string, number: number): ProducerRecord {
    let rest = line.replace(/\r$/, "");
    const headers = this.#is("parse.headers") ? this.#cut(rest, "headers.delimiter", "\t", number) : null;
    if (headers !== null) rest = headers.rest;
    const key = this.#is("parse.key") ? this.#cut(rest, "key.separator", "\t", number) : null;
    if (key !== null) rest = key.rest;
    return {
      topic: this.#topic,
      key: key?.head === undefined ? null : this.#nullOr(key.head),
      value: this.#nullOr(rest),
      headers: headers?.head === undefined || headers.head === "" ? [] : this.#headersOf(headers.head, number),
    };
  }

  /** Splits the text at a separator. `name` is the property that sets the separator, such as `key.separator`. */
  #cut(
    text: string,
    name: string,
    byDefault: string,
    number: number,
  ): { readonly head?: string; readonly rest: string } {
    const separator = this.#text(name, byDefault);
    const at = text.indexOf(separator);
    if (at >= 0) return { head: text.slice(0, at), rest: text.slice(at + separator.length) };
    if (this.#is("ignore.error")) return { rest: text };
    throw new CliFailure(
      `No ${name === "key.separator" ? "key separator" : "headers delimiter"} found on line number ${number}: '${text}'`,
    );
  }

  #headersOf(text: string, number: number): [string, string | null][] {
    if (this.#nullOr(text) === null) return [];
    const separator = this.#text("headers.key.separator", ":");
    return text.split(this.#text("headers.separator", ",")).map((pair) => {
      const at = pair.indexOf(separator);
      if (at < 0 && !this.#is("ignore.error"))
        throw new CliFailure(`No header key separator found in pair '${pair}' on line number ${number}`);
      return at < 0 ? [pair, null] : [pair.slice(0, at), this.#nullOr(pair.slice(at + separator.length))];
    });
  }

  #nullOr(text: string): string | null {
    return text === this.#properties["null.marker"] ? null : text;
  }

  #is(name: string): boolean {
    return this.#properties[name]?.trim().toLowerCase() === "true";
  }

  #text(name: string, byDefault: string): string {
    const given = this.#properties[name];
    return given === undefined ? byDefault : readEscapes(given);
  }
}
