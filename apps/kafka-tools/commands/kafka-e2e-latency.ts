// `kafka-e2e-latency`: measures how long a record takes from a producer to a consumer, one record at a time.
import { randomBytes } from "node:crypto";
import {
  Consumer,
  consumerOptionsFromProperties,
  Producer,
  type ProducerRecord,
  producerOptionsFromProperties,
} from "@blumfeld/client";
import { asUsage } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { type KafkaToolFlags, required, usageFailure, withBootstrap, withVersion } from "../base/kafka-tool.ts";
import { clientProperties, withAdmin } from "./client-properties.ts";
import { Latencies } from "./latencies.ts";

interface LatencyFlags extends KafkaToolFlags {
  readonly topic?: string;
  readonly numRecords?: string;
  readonly producerAcks?: string;
  readonly recordSize?: string;
  /** This option and the next three may be given without a number. Their value is then true. */
  readonly recordKeySize?: string | true;
  readonly numHeaders?: string | true;
  readonly recordHeaderKeySize?: string | true;
  readonly recordHeaderSize?: string | true;
}

const answerMsMax = 60_000;
const lineEvery = 1000;

export function createKafkaE2eLatencyCommand(io: CliIo): Command {
  const tool = new Command("kafka-e2e-latency")
    .description("Measure the end to end latency of single records.")
    .argument(
      "[positions...]",
      "arguments in the older form: bootstrap topic num-records acks record-size [command-config]",
    )
    .option("--topic <topic>", "the topic; created if it does not exist")
    .option("--num-records <count>", "how many records to send, one after another")
    .option("--producer-acks <acks>", "the acknowledgements to wait for: 1 or all")
    .option("--record-size <bytes>", "how large")
    .option("--record-key-size [bytes]", "the size of the keys in bytes (default: no key)")
    .option("--num-headers [count]", "the number of headers (default: 0)")
    .option("--record-header-key-size [bytes]", "the size of a header's key in bytes (default: 0)")
    .option("--record-header-size [bytes]", "the size of a header's value in bytes; -1: null (default: 0)");
  return withBootstrap(withVersion(tool), ["config"]).action((positions: string[], flags: LatencyFlags) =>
    run(io, positions, flags),
  );
}

async function run(io: CliIo, positions: readonly string[], given: LatencyFlags): Promise<void> {
  const [bootstrapServer, topicName, numRecords, producerAcks, recordSize, commandConfig] = positions;
  const old = Object.entries({
    bootstrapServer,
    topic: topicName,
    numRecords,
    producerAcks,
    recordSize,
    commandConfig,
  });
  const flags: LatencyFlags = { ...Object.fromEntries(old.filter(([, value]) => value !== undefined)), ...given };
  const topic = required(flags.topic, "topic");
  const count = parseWhole("--num-records", required(flags.numRecords, "num-records"), 1);
  const recordOf = recordMaker(topic, flags);
  const acks = flags.producerAcks;
  if (acks !== "1" && acks !== "all")
    throw usageFailure(
      "Latency testing requires synchronous acknowledgement. Please use '1' or 'all' for producer_acks.",
    );
  const { options: ofProducer } = asUsage(() =>
    producerOptionsFromProperties(clientProperties(io, flags, "producer", { acks, "linger.ms": "0" })),
  );
  const { options: ofConsumer } = asUsage(() =>
    consumerOptionsFromProperties(clientProperties(io, flags, "consumer", { "group.id": undefined })),
  );
  await makeTopic(io, flags, topic);
  await using producer = new Producer(ofProducer);
  await using consumer = new Consumer({ fetchWaitMsMax: 1000, ...ofConsumer });
  await consumer.assignTopics([topic], "end");
  // Wait until the consumer knows where the partitions end. Otherwise it could miss the first record that is sent.
  for (const place of consumer.assignment()) await consumer.position(place);
  const latencies = new Latencies();
  for (let index = 0; index < count; index++) {
    const record = recordOf();
    const startMs = performance.now();
    await producer.send(record);
    const read = await consumer.poll(answerMsMax);
    if (read.length !== 1 || read[0]!.value?.equals(record.value as Buffer) !== true)
      throw new CliFailure(
        `${read.length} records arrived instead of the one that was sent`,
        "use a topic that nobody else writes to",
      );
    const ms = performance.now() - startMs;
    latencies.add(ms);
    if (index % lineEvery === 0) io.out(`${index}\t${ms}\n`);
  }
  const [half, most, nearly] = [0.5, 0.99, 0.999].map((fraction) => latencies.percentileMs(fraction));
  io.out(
    `Avg latency: ${latencies.averageMs.toFixed(4)} ms\nPercentiles: 50th = ${half}, 99th = ${most}, 99.9th = ${nearly}\n`,
  );
}

/** Creates records of random bytes, with the keys and headers that the options request. */
function recordMaker(topic: string, flags: LatencyFlags): () => ProducerRecord {
  const sizeOf = (name: string, value: string | true | undefined): number =>
    value === undefined || value === true ? 0 : parseWhole(name, value, 0);
  const valueSize = parseWhole("--record-size", required(flags.recordSize, "record-size"), 1);
  const keySize = sizeOf("--record-key-size", flags.recordKeySize);
  const headerCount = sizeOf("--num-headers", flags.numHeaders);
  const nameSize = sizeOf("--record-header-key-size", flags.recordHeaderKeySize);
  const headerSize = flags.recordHeaderSize === "-1" ? null : sizeOf("--record-header-size", flags.recordHeaderSize);
  const headerOf = (): [string, Buffer | null] => {
    const name = randomBytes(nameSize).toString("hex").slice(0, nameSize);
    return [name, headerSize === null ? null : randomBytes(headerSize)];
  };
  return () => ({
    topic,
    key: keySize === 0 ? null : randomBytes(keySize),
    value: randomBytes(valueSize),
    headers: Array.from({ length: headerCount }, headerOf),
  });
}

async function makeTopic(io: CliIo, flags: LatencyFlags, name: string): Promise<void> {
  await withAdmin(io, flags, async (admin) => {
    if ((await admin.listTopics()).some((topic) => topic.name === name)) return;
    io.out(`Topic "${name}" does not exist. Will create topic with 1 partition(s) and replication factor = 1\n`);
    await admin.createTopic({ name, partitions: 1, replicationFactor: 1 });
  });
}
