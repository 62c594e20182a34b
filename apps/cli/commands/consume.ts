// `blum consume`: writes a topic's records to standard output, as plain values, in a custom format, or as JSON lines with all fields. Ends after a number of
// records, at an offset or time, or with Ctrl-C.
import {
  Consumer,
  type ConsumerOptions,
  consumerOptionsFromProperties,
  type Message,
  type PartitionOffset,
  type StartAt,
  type TopicPartitionInput,
} from "@blumfeld/client";
import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { asUsage, timeoutMsOf, withConnection } from "@blumfeld/terminal/connection/connection";
import { collect } from "@blumfeld/terminal/connection/flags";
import { placeOption } from "@blumfeld/terminal/connection/place-options";
import { reportingRefusal } from "@blumfeld/terminal/connection/refusal";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { describeRate, OutputSink, ProgressLine } from "@blumfeld/terminal/records/streams";
import { Command } from "commander";
import { type PropertyFlags, propertiesOf, wholeNumberOption } from "../records/client-options.ts";
import { MessageFormat } from "../records/message-format.ts";
import { messageToJson } from "../records/message-json.ts";
import type { SchemaFlags } from "../records/schema-flags.ts";
import { type DecodedParts, SchemaOutput } from "../records/schema-output.ts";
import { withRegistryAddress } from "../schema/registry-flags.ts";

interface ConsumeFlags extends PropertyFlags, SchemaFlags {
  readonly decode?: boolean;
  readonly payload?: boolean;
  readonly from?: string;
  readonly until?: string;
  readonly exit?: boolean;
  readonly count?: string;
  readonly partition?: readonly string[];
  readonly format?: string;
  readonly keyDelimiter?: string;
  readonly nullText: string;
  readonly isolation?: string;
  readonly group?: string;
  readonly quiet?: boolean;
}

const examples = `
Examples:
  blum consume orders -e                                   all there is, then end
  blum consume orders --from end                           what comes from now on
  blum consume orders --from -10 -e                        the last ten of each partition
  blum consume orders --from @2024-03-01 --until @2024-03-02
  blum consume orders -c 5 -f '%t-%p@%o %k: %s (%T)\\n'
  blum consume orders -e --json --decode | jq .value
  blum consume orders -G billing -e                        what the group has not read yet; commits its offsets
  blum consume shop.public.products -e --payload           a connector's records without their schemas

Format: %t topic, %p partition, %o offset, %k key, %s value, %T timestamp, %h headers, %K %S lengths, %R length in 4 bytes.

Keys and values that name a schema of the registry (Avro, Protobuf, JSON Schema) are printed as JSON. --json and formats with %R are for exact copies,
so they keep the stored bytes unless --decode or --registry is given.`;

/** If the cluster does not know a topic, keep asking for this long, because the topic may just have been created. */
const topicWaitMsMax = 5000;
const commitMsMax = 5000;

export function createConsumeCommand(io: CliIo): Command {
  const command = new Command("consume")
    .description("Read records of topics.")
    .argument("<topics...>")
    .option("-o, --from <position>", "beginning, end, an offset, -N (before the end) or @time (default beginning)")
    .option("--until <position>", "stop before this position: end, an offset, -N or @time")
    .option("-e, --exit", "stop at the end that the partitions have now (--until end)")
    .option("-c, --count <number>", "stop after this many records")
    .option("-p, --partition <number>", "only this partition; may be repeated", collect)
    .option("-G, --group <id>", "join this group; --from then applies where it has no committed offset")
    .option("-f, --format <text>", "what to print for each record (default: the value and a line end)")
    .option("-K, --key-delimiter <text>", "print the key and this delimiter before the value")
    .option("--null-text <text>", "the text for a null key or value", "")
    .option("--isolation <level>", "read_committed or read_uncommitted (default)")
    .option("--raw", "print the stored bytes of keys and values that have a schema")
    .option("--decode", "decode them with --json too")
    .option("--payload", "of Connect's JSON with schemas, print only the payload, with readable decimals and dates")
    .option("-q, --quiet", "print only records")
    .option("-X, --property <name=value>", "a consumer setting by Kafka's name; may be repeated", collect)
    .addHelpText("after", examples);
  return withRegistryAddress(withConnection(command)).action((topics: string[], flags: ConsumeFlags) =>
    consume(io, topics, flags),
  );
}

async function consume(io: CliIo, topics: readonly string[], flags: ConsumeFlags): Promise<void> {
  const startAt = placeOption("--from", flags.from ?? "beginning");
  const until = flags.until !== undefined ? placeOption("--until", flags.until) : flags.exit === true ? "end" : null;
  const countMax = wholeNumberOption("--count", flags.count, 1) ?? Number.POSITIVE_INFINITY;
  const partitions = flags.partition?.map((text) => wholeNumberOption("--partition", text, 0)!);
  const { schemas, write } = writerOf(io, flags);
  const consumer = asUsage(() => new Consumer(reportingRefusal(io, consumerOptions(io, flags), timeoutMsOf(flags))));
  const stop = new AbortController();
  const stopListening = io.onStopSignal(() => stop.abort());
  const sink = new OutputSink(io);
  const progress = new ProgressLine(io, "consumed", flags.quiet !== true && !io.isTerminal);
  let count = 0;
  let bytes = 0;
  const written = new Map<string, PartitionOffset>();
  try {
    const assigned = flags.group === undefined ? await assign(consumer, topics, partitions, startAt) : [];
    if (flags.group !== undefined) {
      // Look up the topics first, so that a wrong topic name or broker address is reported soon. A group member would wait forever for a topic or broker that
      // does not exist.
      await partitionsOfEach(consumer, topics);
      consumer.subscribe(topics);
    }
    if (until !== null) await checkLeaders(consumer, assigned);
    const ends = until === null ? undefined : until === "end" ? until : await placesOf(consumer, assigned, until);
    const lastOf = ends === undefined || ends === "end" ? null : new Map(ends.map((end) => [keyOf(end), end.offset]));
    reading: for await (const batch of consumer.batches({ until: ends, signal: stop.signal })) {
      const last = lastOf?.get(keyOf(batch)) ?? Number.POSITIVE_INFINITY;
      const { topic, partition } = batch;
      for (const message of batch) {
        if (message.offset >= last || stop.signal.aborted) break;
        const decoding = schemas?.decode(message);
        write(sink, message, decoding == null ? undefined : await decoding);
        count++;
        bytes += Math.max(0, message.keyLength) + Math.max(0, message.valueLength);
        if (flags.group !== undefined) written.set(keyOf(batch), { topic, partition, offset: message.offset + 1 });
        if (count >= countMax) break reading;
        if (sink.isFull) await sink.flush();
      }
      await sink.flush();
      progress.update(count, bytes);
    }
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  } finally {
    await sink.flush();
    progress.end();
    // Commit the offsets of exactly those records that were written to standard output, so that the group continues after them.
    if (written.size > 0) {
      await consumer.commit([...written.values()], { signal: AbortSignal.timeout(commitMsMax) }).catch(() => {});
    }
    await consumer.close();
    stopListening();
  }
  if (flags.quiet !== true && !io.isTerminal && progress.elapsedMs > 1000 && process.stderr.isTTY) {
    io.error(`${describeRate(count, bytes, progress.elapsedMs)}\n`);
  }
}

function consumerOptions(io: CliIo, flags: ConsumeFlags): ConsumerOptions {
  const properties = propertiesOf(io, flags, "default.api.timeout.ms");
  if (flags.isolation !== undefined) properties["isolation.level"] = flags.isolation;
  if (flags.group !== undefined) {
    checkGroupFlags(flags);
    properties["group.id"] = flags.group;
    properties["auto.offset.reset"] ??= flags.from === "end" || flags.from === "latest" ? "latest" : "earliest";
  }
  const { options } = consumerOptionsFromProperties(properties);
  return { autoOffsetReset: "earliest", ...options };
}

/** Refuses options that make no sense in a group: the coordinator assigns the partitions, and the committed offsets say where to start. */
function checkGroupFlags({ from, until, partition }: ConsumeFlags): void {
  const refuse = (option: string): never => {
    throw new CliFailure(`${option} cannot be combined with --group`, "leave one of the two out", exitCode.usage);
  };
  if (partition !== undefined) refuse("--partition");
  if (until !== undefined && placeOption("--until", until) !== "end") refuse(`--until ${until}`);
  if (from !== undefined && !["beginning", "earliest", "end", "latest"].includes(from)) refuse(`--from ${from}`);
}

interface Writer {
  /** Null if nothing is to be decoded. */
  readonly schemas: SchemaOutput | null;
  readonly write: (sink: OutputSink, message: Message, decoded?: DecodedParts) => void;
}

function writerOf(io: CliIo, flags: ConsumeFlags): Writer {
  for (const other of ["decode", "payload"] as const)
    if (flags.raw === true && flags[other] === true)
      throw new CliFailure(`--raw cannot be combined with --${other}`, "leave one of the two out", exitCode.usage);
  const isAsked = flags.decode === true || flags.payload === true || flags.registry !== undefined;
  if (flags.json === true) {
    const schemas = isAsked && flags.raw !== true ? new SchemaOutput(io, flags, ["key", "value"]) : null;
    return { schemas, write: (sink, message, decoded) => sink.write(`${messageToJson(message, decoded)}\n`) };
  }
  const key = flags.keyDelimiter === undefined ? "" : `%k${flags.keyDelimiter.replaceAll("%", "%%")}`;
  const format = new MessageFormat(flags.format ?? `${key}%s\\n`, flags.nullText, io.isTerminal);
  const parts = (["key", "value"] as const).filter((part) => format.has(part === "key" ? "k" : "s"));
  const schemas = flags.raw === true || (format.has("R") && !isAsked) ? null : new SchemaOutput(io, flags, parts);
  return { schemas, write: (sink, message, decoded) => format.write(sink, message, decoded) };
}

async function assign(
  consumer: Consumer,
  topics: readonly string[],
  partitions: readonly number[] | undefined,
  startAt: StartAt,
): Promise<TopicPartitionInput[]> {
  const assigned: TopicPartitionInput[] = [];
  const known = await partitionsOfEach(consumer, topics);
  for (const [at, topic] of topics.entries()) {
    const all = known[at]!.map(({ partition }) => partition);
    for (const partition of partitions ?? all) {
      if (partition >= all.length) {
        throw new CliFailure(
          `topic ${topic} has no partition ${partition}`,
          `its partitions are 0 to ${all.length - 1}`,
          exitCode.failed,
        );
      }
      assigned.push({ topic, partition });
    }
  }
  consumer.assign(assigned.map((where) => ({ ...where, startAt })));
  return assigned;
}

/** Lookups that wait at the same time share a request. */
function partitionsOfEach(consumer: Consumer, topics: readonly string[]) {
  return sideBySide(topics, (topic) => consumer.partitionsFor(topic, { timeoutMs: topicWaitMsMax }), pipelinedCalls);
}

/**
 * Refuses partitions without a leader, because only the leader knows a partition's end offset. Waits a moment first, because a leader may be missing only
 * during an election.
 */
async function checkLeaders(consumer: Consumer, partitions: readonly TopicPartitionInput[]): Promise<void> {
  const leaderless: TopicPartitionInput[] = [];
  for (const topic of new Set(partitions.map((one) => one.topic))) {
    const known = await consumer.partitionsFor(topic, { timeoutMs: topicWaitMsMax });
    leaderless.push(...partitions.filter((one) => one.topic === topic && known[one.partition]!.leaderId < 0));
  }
  if (leaderless.length === 0) return;
  const signal = AbortSignal.timeout(topicWaitMsMax);
  await consumer.endOffsets(leaderless, { signal }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    throw new CliFailure(
      `${leaderless.map(keyOf).join(", ")} has no leader, so its end is not known`,
      "start the brokers that have its replicas, or choose other partitions with --partition",
      exitCode.failed,
    );
  });
}

/** Translates a place in the log, such as a time, to an offset in each partition. */
async function placesOf(
  consumer: Consumer,
  partitions: readonly TopicPartitionInput[],
  place: Exclude<StartAt, "end">,
): Promise<PartitionOffset[]> {
  if (typeof place === "number" && place >= 0) return partitions.map((where) => ({ ...where, offset: place }));
  if (place === "beginning") return consumer.beginningOffsets(partitions);
  const ends = await consumer.endOffsets(partitions);
  if (typeof place === "number") return ends.map((end) => ({ ...end, offset: Math.max(0, end.offset + place) }));
  const found = await consumer.offsetsForTimes(partitions.map((where) => ({ ...where, timestamp: place.timestamp })));
  return ends.map((end, index) => ({ ...end, offset: found[index]?.offset ?? end.offset }));
}

function keyOf({ topic, partition }: TopicPartitionInput): string {
  return `${topic}-${partition}`;
}
