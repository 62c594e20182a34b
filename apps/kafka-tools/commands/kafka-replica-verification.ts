// `kafka-replica-verification`: reads all replicas of the partitions in parallel and reports where they differ.

import { type Admin, KafkaError } from "@blumfeld/client";
import { sleep, type Uuid } from "@blumfeld/core/base";
import { ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import { systemTimers } from "@blumfeld/host/process";
import { compareReplicas, type ReplicaRead } from "@blumfeld/operations/cluster/replica-comparison";
import { namedBootstrap, profileOption } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { type KafkaToolFlags, required, topicPattern, withVersion } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";

interface VerificationFlags extends KafkaToolFlags {
  readonly brokerList?: string;
  readonly topicsInclude: string;
  readonly fetchSize: string;
  readonly maxWaitMs: string;
  readonly reportIntervalMs: string;
  readonly time?: string;
  readonly once?: boolean;
}

/** Limits for one fetch: the bytes from each partition, and how long the broker may wait for records. */
interface FetchBounds {
  readonly partitionMaxBytes: number;
  readonly maxWaitMs: number;
}

/** How long to wait after a broker did not answer, before asking it again. */
const pauseMs = 1_000;

interface Progress {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly replicas: readonly number[];
  position: number;
  highWatermark: number;
  /** The offset at which the comparison of this partition ends: with `--once` the high watermark at the start, otherwise infinity. */
  end: number;
}

export function createKafkaReplicaVerificationCommand(io: CliIo): Command {
  return withVersion(new Command("kafka-replica-verification"))
    .description("Validate that all replicas for a set of topics have the same data.")
    .option("--broker-list <host:port,…>", "brokers to connect to first")
    .option("--command-config <file>", "a Java client's properties file with the login and encryption settings")
    .addOption(profileOption())
    .option("--topics-include <pattern>", "a regular expression for topic names", ".*")
    .option(
      "--time <time>",
      "where to start: -1 latest, -2 earliest, or a time in milliseconds (default: -1, with --once -2)",
    )
    .option("--fetch-size <bytes>", "the most bytes to fetch from each partition at a time", "1048576")
    .option("--max-wait-ms <ms>", "how long a broker may wait for records, in milliseconds", "1000")
    .option("--report-interval-ms <ms>", "how often to print the largest lag, in milliseconds", "30000")
    .option("--once", "compare the records that exist now, then end; the exit code is 1 if replicas differ")
    .action((flags: VerificationFlags) => run(io, flags));
}

async function run(io: CliIo, flags: VerificationFlags): Promise<void> {
  required(flags.brokerList ?? namedBootstrap(io, flags), "broker-list");
  const reportMs = parseWhole("--report-interval-ms", flags.reportIntervalMs, 1);
  const bounds = {
    partitionMaxBytes: parseWhole("--fetch-size", flags.fetchSize, 1),
    maxWaitMs: parseWhole("--max-wait-ms", flags.maxWaitMs, 0),
  };
  let isStopped = false;
  const stopListening = io.onStopSignal(() => {
    isStopped = true;
  });
  const print = (text: string): void =>
    io.out(`${new Date().toISOString().replace("T", " ").replace(".", ",").replace("Z", "")}: ${text}\n`);
  let differenceCount = 0;
  try {
    await withAdmin(io, { ...flags, ...(flags.brokerList && { bootstrapServer: flags.brokerList }) }, async (admin) => {
      const partitions = await beginningsOf(admin, flags);
      print("verification process is started");
      let reportedMs = performance.now();
      while (!isStopped && partitions.some(({ end, position }) => position < end)) {
        for (const difference of await compareOnce(admin, partitions, bounds, print)) {
          differenceCount++;
          print(difference);
        }
        if (performance.now() - reportedMs < reportMs) continue;
        reportedMs = performance.now();
        print(lagOf(partitions));
      }
      if (flags.once === true) print(lagOf(partitions));
    });
  } finally {
    stopListening();
  }
  if (differenceCount > 0) throw new CliFailure(`the replicas differ at ${differenceCount} positions`);
}

async function beginningsOf(admin: Admin, flags: VerificationFlags): Promise<Progress[]> {
  const wantedTopics = topicPattern(flags.topicsInclude);
  const names = (await admin.listTopics()).map(({ name }) => name).filter((name) => wantedTopics.test(name));
  const topics = await admin.describeTopics(names);
  const places = topics.flatMap(({ id, name, partitions }) =>
    partitions.map(({ partition, replicas }) => ({ topic: name, topicId: id, partition, replicas })),
  );
  if (places.length === 0) throw new CliFailure(`no topic matches ${flags.topicsInclude}`);
  const time = flags.time ?? (flags.once === true ? "-2" : "-1");
  const spec = time === "-1" ? "latest" : time === "-2" ? "earliest" : { timestamp: parseWhole("--time", time, 0) };
  const [starts, ends] = await Promise.all([
    admin.listOffsets(places.map((place) => ({ ...place, spec }))),
    admin.listOffsets(places.map((place) => ({ ...place, spec: "latest" }))),
  ]);
  return places.map((place, at) => {
    const highWatermark = ends[at]!.offset;
    const position = starts[at]!.offset < 0 ? highWatermark : starts[at]!.offset;
    return { ...place, position, highWatermark, end: flags.once === true ? highWatermark : Number.POSITIVE_INFINITY };
  });
}

/** Fetches once from each broker and compares the replicas. Followers answer consumers too, from Fetch version 11 on. */
async function compareOnce(
  admin: Admin,
  partitions: readonly Progress[],
  bounds: FetchBounds,
  print: (text: string) => void,
): Promise<string[]> {
  const open = partitions.filter(({ end, position }) => position < end);
  const brokers = [...new Set(open.flatMap(({ replicas }) => replicas))];
  const reads = new Map<Progress, ReplicaRead[]>(open.map((partition) => [partition, []]));
  const asked = brokers.map(async (brokerId) => {
    const here = open.filter(({ replicas }) => replicas.includes(brokerId));
    for (const [partition, read] of await readReplica(admin, brokerId, here, bounds)) reads.get(partition)!.push(read);
  });
  const failures = (await Promise.allSettled(asked)).flatMap((outcome) =>
    outcome.status === "rejected" ? [outcome.reason as Error] : [],
  );
  for (const failure of failures) {
    // Continue if the error is temporary, such as a broker that is down. Any other error ends the tool.
    if (!(failure instanceof KafkaError && failure.retriable)) throw failure;
    print(failure.message);
  }
  if (failures.length > 0) await sleep(systemTimers, pauseMs);
  return open.flatMap((progress) => {
    const found = reads.get(progress)!;
    // Compare a partition only if all of its replicas answered.
    if (found.length < progress.replicas.length) return [];
    found.sort((one, other) => one.brokerId - other.brokerId);
    const { differences, nextOffset } = compareReplicas(found, progress.position);
    progress.position = nextOffset;
    progress.highWatermark = Math.max(...found.map(({ highWatermark }) => highWatermark));
    return differences.map((difference) => `partition ${progress.topic}-${progress.partition}: ${difference}`);
  });
}

async function readReplica(
  admin: Admin,
  brokerId: number,
  partitions: readonly Progress[],
  { maxWaitMs, partitionMaxBytes }: FetchBounds,
): Promise<[Progress, ReplicaRead][]> {
  // The keys of this map contain a partition's topic both by name and by id, because old versions of the response have the name and newer ones the id.
  const asked = new Map(
    partitions.flatMap((each) => [each.topic, each.topicId].map((topic) => [`${topic} ${each.partition}`, each])),
  );
  const answer = await admin.request({ nodeId: brokerId }, ApiKey.Fetch, {
    maxWaitMs,
    minBytes: 1,
    topics: partitions.map(({ partition, position, topic, topicId }) => ({
      topic,
      topicId,
      partitions: [{ partition, fetchOffset: position, partitionMaxBytes }],
    })),
  });
  return answer.responses.flatMap(({ partitions: answers, topic, topicId }) =>
    answers.map(({ errorCode, highWatermark, partitionIndex, records }): [Progress, ReplicaRead] => {
      const progress = (asked.get(`${topicId} ${partitionIndex}`) ?? asked.get(`${topic} ${partitionIndex}`))!;
      if (errorCode !== ErrorCode.NONE) {
        const place = `${progress.topic}-${partitionIndex} from offset ${progress.position}`;
        const { name: code, retriable } = errorOf(errorCode);
        throw new KafkaError({ code, retriable, message: `broker ${brokerId} does not return ${place}: ${code}` });
      }
      return [progress, { brokerId, highWatermark: Number(highWatermark), records }];
    }),
  );
}

function lagOf(partitions: readonly Progress[]): string {
  const lag = ({ highWatermark, position }: Progress): number => highWatermark - position;
  const worst = partitions.reduce((one, other) => (lag(other) > lag(one) ? other : one));
  return `max lag is ${lag(worst)} for partition ${worst.topic}-${worst.partition} at offset ${worst.position} among ${partitions.length} partitions`;
}
