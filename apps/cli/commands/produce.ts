// `blum produce`: writes lines, JSON lines, tables or whole files to a topic as records. Reads the input only as fast as the brokers accept the records.

import type { ProducerRecord } from "@blumfeld/client";
import { withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { collect } from "@blumfeld/terminal/connection/flags";
import { durationMsOf, timeOption } from "@blumfeld/terminal/connection/place-options";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { produceAll } from "@blumfeld/terminal/records/produce-all";
import { Command } from "commander";
import { type PropertyFlags, propertiesOf, wholeNumberOption } from "../records/client-options.ts";
import { type InputFlags, openInput } from "../records/record-input.ts";
import { type NumberColumns, type SchemaInputFlags, withSchemas } from "../records/schema-input.ts";
import { withRegistryAddress } from "../schema/registry-flags.ts";

interface ProduceFlags extends PropertyFlags, InputFlags, Omit<SchemaInputFlags, "input"> {
  readonly header?: readonly string[];
  readonly partition?: string;
  readonly compression?: string;
  readonly acks?: string;
  readonly timestamp?: string;
  readonly deliverAt?: string;
  readonly deliverIn?: string;
}

const examples = `
Examples:
  echo hello | blum produce orders
  blum produce orders orders.txt -K :                      key and value divided by a colon, one record a line
  blum produce orders -k 42 -H source=import --input whole < order.json
  echo call | blum produce reminders --deliver-in 2h       seen in two hours
  blum produce sales sales.csv --input csv --key-column id --numbers id,amount
  blum produce images --input whole cat.jpg dog.jpg        each file is one record
  blum consume orders -e --json | blum produce copies --input json
  echo '{"id": 1}' | blum produce orders --schema order.avsc

If the Schema Registry has the subject TOPIC-value or TOPIC-key, the input is JSON and is encoded with its newest schema. Records that are encoded
already, and the lines of \`blum consume --json\`, keep their bytes.

JSON lines are records as \`blum consume --json\` and \`kcat -J\` write them: {"key":"42","value":{"amount":3}}. A value that is not a string is stored as
the JSON that stands there; the topic and the offset say where a line comes from, and have no effect. Rows of a table become JSON objects by the
names in its header. Their cells are strings, except in the columns of --numbers. With a schema, cells become the numbers, booleans and nulls that its fields need.`;

/** The name of the header that contains a record's delivery time: milliseconds since 1970, as text. */
const deliverAtHeader = "deliver-at";
const delaySetting = "blumfeld.delivery.delay.enable";

export function createProduceCommand(io: CliIo): Command {
  const command = new Command("produce")
    .description("Write records from standard input or files into a topic.")
    .argument("<topic>")
    .argument("[files...]", "files to read; - is standard input (default)")
    .option(
      "-i, --input <form>",
      "lines, json (one object per line), csv (a table with a header) or whole (each file is one record)",
      "lines",
    )
    .option(
      "--encoding <name>",
      "the encoding of text that is not UTF-8, such as windows-1252; binary keeps the bytes as they are",
    )
    .option("-D, --delimiter <text>", "the delimiter between records", "\\n")
    .option("-K, --key-delimiter <text>", "the delimiter between key and value")
    .option("--key-column <name>", "for csv: the column that holds the keys")
    .option("--numbers <columns>", "for csv: the columns to store as JSON numbers, separated by commas")
    .option("--decimal-comma", "for csv: numbers are written like 1.234,5")
    .option("--no-decimal-comma", "for csv: 1.234 is a fraction, although semicolons separate the cells")
    .option("--separator <text>", "for csv: the delimiter between cells (default: detected from the first lines)")
    .option("--totals <stop|keep|skip>", "for csv: what to do with rows that contain totals", "stop")
    .option("-k, --key <text>", "the key of records without one")
    .option("-H, --header <name=value>", "a header for every record; may be repeated", collect)
    .option("-p, --partition <number>", "the partition (default: chosen by the key, as by Java's clients)")
    .option("-z, --compression <codec>", "none, gzip, snappy, lz4 or zstd")
    .option("-a, --acks <acks>", "the acknowledgements to wait for: all, 1 or 0")
    .option(
      "-Z, --null-empty",
      "send empty keys and values as null (a null value deletes the key in a compacted topic)",
    )
    .option("--timestamp <@time>", "the timestamp of the records (default: now)")
    .option(
      "--deliver-at <@time>",
      "when consumers will see the records (needs a topic with blumfeld.delivery.delay.enable=true)",
    )
    .option("--deliver-in <duration>", "the same as a delay from now: 30s, 15m, 2h, 3d")
    .option("--schema <file|subject[@version]>", "the schema of the values; a file is registered as TOPIC-value")
    .option("--key-schema <file|subject[@version]>", "the schema of the keys; a file is registered as TOPIC-key")
    .option("--message-type <name>", "for Protobuf: the full name of the values' type (default: the first one)")
    .option("--raw", "send the input as it is, even if the topic has a schema")
    .option("-X, --property <name=value>", "a producer setting by Kafka's name; may be repeated", collect)
    .addHelpText("after", examples);
  return withRegistryAddress(withConnection(command)).action((topic: string, files: string[], flags: ProduceFlags) =>
    produce(io, topic, files, flags),
  );
}

async function produce(io: CliIo, topic: string, files: readonly string[], flags: ProduceFlags): Promise<void> {
  const properties = propertiesOf(io, flags, "max.block.ms");
  if (flags.compression !== undefined) properties["compression.type"] = flags.compression;
  if (flags.acks !== undefined) properties.acks = flags.acks;
  const textNumbers = new Set<string>();
  const schemaNumbers: NumberColumns = new Map();
  const input = await openInput(io, { topic, files, flags, textNumbers, schemaNumbers, complete: completer(flags) });
  if (flags.deliverAt !== undefined || flags.deliverIn !== undefined) await requireDelays(io, topic, flags);
  const records = await withSchemas(io, topic, flags, input, schemaNumbers);
  if (flags.decimalComma !== undefined && flags.numbers === undefined && schemaNumbers.size === 0)
    throw new CliFailure(
      `--${flags.decimalComma ? "" : "no-"}decimal-comma needs --numbers, or a schema with numeric fields`,
      "name the columns, as in --numbers amount",
      exitCode.usage,
    );
  await produceAll(io, properties, records, flags.json === true);
  // A schema has converted the cells to its own types.
  if (records !== input || textNumbers.size === 0) return;
  const columns = plainText([...textNumbers].join(","));
  io.error(`Numbers were stored as JSON strings. --numbers ${columns} would store them as numbers.\n`);
}

/** Returns a function that completes a record with the values that options such as --header and --partition set for all records. */
function completer(flags: ProduceFlags): (record: ProducerRecord) => ProducerRecord {
  const partition = wholeNumberOption("--partition", flags.partition, 0);
  const ownHeaders = (flags.header ?? []).map(headerOf);
  const timestamp = flags.timestamp === undefined ? undefined : timeOption("--timestamp", flags.timestamp);
  const dueMs = deliveryTime(flags);
  return (record) => {
    const { key, topic, value } = record;
    const given = record.headers as readonly Header[] | undefined;
    const due: readonly Header[] = dueMs === null ? [] : [[deliverAtHeader, String(dueMs())]];
    const headers = given === undefined && dueMs === null ? ownHeaders : [...(given ?? []), ...ownHeaders, ...due];
    // Fields are copied one by one: for short records the spread operator would take longer than everything else.
    return {
      topic,
      key,
      value,
      headers,
      partition: partition ?? record.partition,
      timestamp: timestamp ?? record.timestamp,
    };
  };
}

type Header = readonly [name: string, value: string | Uint8Array | null];

function headerOf(text: string): [string, string | null] {
  const at = text.indexOf("=");
  if (at === 0) throw new CliFailure(`--header ${text} has no name`, "write it as -H name=value", exitCode.usage);
  return at < 0 ? [text, null] : [text.slice(0, at), text.slice(at + 1)];
}

/** Returns a function that computes the delivery time of a record. Returns null if the options ask for no delay. */
function deliveryTime({ deliverAt, deliverIn }: ProduceFlags): (() => number) | null {
  if (deliverAt !== undefined && deliverIn !== undefined)
    throw new CliFailure(
      "--deliver-at and --deliver-in cannot be combined",
      "leave one of the two out",
      exitCode.usage,
    );
  if (deliverAt !== undefined) {
    const dueMs = timeOption("--deliver-at", deliverAt);
    return () => dueMs;
  }
  if (deliverIn === undefined) return null;
  const delayMs = durationMsOf(deliverIn);
  if (delayMs === null)
    throw new CliFailure(
      `--deliver-in ${deliverIn} is not a duration`,
      "write 30s, 15m, 2h, 3d or PT1H30M",
      exitCode.usage,
    );
  return () => Date.now() + delayMs;
}

/** Throws if the topic does not support delayed delivery. Such a topic would deliver the records at once, without an error. */
async function requireDelays(io: CliIo, topic: string, flags: ProduceFlags): Promise<void> {
  const [described] = await withAdmin(io, flags, (admin) => admin.describeConfigs([{ type: "topic", name: topic }]));
  if (described?.error != null) throw described.error;
  if (described?.entries.some(({ name, value }) => name === delaySetting && value === "true") === true) return;
  throw new CliFailure(
    `${topic} does not support delayed delivery`,
    `\`blum topic alter ${topic} --set ${delaySetting}=true\` enables it (on Blumfeld brokers)`,
  );
}
