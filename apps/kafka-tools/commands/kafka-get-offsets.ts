// `kafka-get-offsets`: prints partitions' first and last offsets, or those for a time.
import type { OffsetSpec } from "@blumfeld/client";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { type KafkaToolFlags, kafkaTool, topicPattern, usageFailure } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";
import { partitionFilter, partitionList } from "./offset-filters.ts";

interface OffsetsFlags extends KafkaToolFlags {
  readonly topic?: string;
  readonly partitions?: string;
  readonly topicPartitions?: string;
  readonly time: string;
  readonly excludeInternalTopics?: boolean;
}

export function createKafkaGetOffsetsCommand(io: CliIo): Command {
  return kafkaTool("kafka-get-offsets", "Get topic-partition offsets.")
    .option("--topic <pattern>", "a regular expression for topic names")
    .option("--partitions <0,2,4-6>", "only these partitions")
    .option("--topic-partitions <t1:1,t2:0-3>", "topics with their partitions; replaces --topic and --partitions")
    .option(
      "--time <time>",
      "latest, earliest, max-timestamp, earliest-local, latest-tiered, earliest-pending-upload or milliseconds",
      "latest",
    )
    .option("--exclude-internal-topics", "exclude internal topics")
    .action((flags: OffsetsFlags) => run(io, flags));
}

async function run(io: CliIo, flags: OffsetsFlags): Promise<void> {
  const spec = specOf(flags.time);
  if (flags.topicPartitions !== undefined && (flags.topic !== undefined || flags.partitions !== undefined))
    throw usageFailure("--topic-partitions cannot be used with --topic or --partitions");
  const matches = filterOf(flags);
  const lines = await withAdmin(io, flags, async (admin) => {
    const places = (await admin.listTopics())
      .filter(({ isInternal }) => !(flags.excludeInternalTopics === true && isInternal))
      .sort((one, other) => (one.name < other.name ? -1 : 1))
      .flatMap(({ name, partitions }) =>
        Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition })),
      )
      .filter(({ partition, topic }) => matches(topic, partition));
    if (places.length === 0) throw new CliFailure("Could not match any topic-partitions with the specified filters");
    const answers = await admin.listOffsets(places.map((place) => ({ ...place, spec })));
    return answers
      .filter(({ offset }) => offset >= 0)
      .map(({ offset, partition, topic }) => `${topic}:${partition}:${offset}\n`);
  });
  io.out(lines.join(""));
}

function filterOf({ partitions, topic, topicPartitions }: OffsetsFlags): (topic: string, partition: number) => boolean {
  if (topicPartitions !== undefined) return partitionFilter(topicPartitions);
  const pattern = topic === undefined ? null : topicPattern(topic);
  const isListed = partitions === undefined ? () => true : partitionList(partitions);
  return (name, partition) => (pattern === null || pattern.test(name)) && isListed(partition);
}

/** Kafka's special timestamp that asks for the first offset that is not in remote storage yet (KIP-1023). */
const earliestPendingUpload: OffsetSpec = { timestamp: -6 };
const specs: Readonly<Record<string, OffsetSpec>> = {
  "-1": "latest",
  "-2": "earliest",
  "-3": "max-timestamp",
  "-4": "earliest-local",
  "-5": "latest-tiered",
  "-6": earliestPendingUpload,
  latest: "latest",
  earliest: "earliest",
  "max-timestamp": "max-timestamp",
  "earliest-local": "earliest-local",
  "latest-tiered": "latest-tiered",
  "earliest-pending-upload": earliestPendingUpload,
};

function specOf(text: string): OffsetSpec {
  const spec = specs[text.toLowerCase()];
  if (spec !== undefined) return spec;
  if (/^\d+$/.test(text)) return { timestamp: Number(text) };
  throw usageFailure(
    `Malformed time argument ${text}. Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified long format timestamp`,
  );
}
