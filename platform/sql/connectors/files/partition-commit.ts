// Decides when a partition of a table of files gets its success file, by the options `sink.partition-commit.*` and
// `partition.time-extractor.*`.

import { dateTimeReader, type LocalTime, timeZone } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import { parseTimestamp } from "../../values/date-time-text.ts";
import type { TableOptions } from "../table-options.ts";

export interface PartitionCommit {
  readonly fileName: string;
  /** The time from which the delay counts, for a partition with these values that gets its first row now. */
  timeOf(texts: readonly (string | null)[], nowMs: number): number;
  isDue(timeMs: number, nowMs: number, watermark: number): boolean;
}

/** Null: the table has no commit policy. */
export function partitionCommitOf(options: TableOptions, names: readonly string[]): PartitionCommit | null {
  const noJava = "Java classes cannot be loaded";
  options.refuse("sink.partition-commit.policy.class", noJava);
  options.refuse("sink.partition-commit.policy.class.parameters", noJava);
  options.refuse("partition.time-extractor.class", noJava);
  options.refuse("partition.time-extractor.kind", "set 'partition.time-extractor.timestamp-pattern'", "default");
  const policy = options.text("sink.partition-commit.policy.kind");
  if (policy !== null && policy.trim().toLowerCase() !== "success-file")
    options.problem(`'sink.partition-commit.policy.kind' = '${policy}': only success-file is supported`);
  const fileName = options.text("sink.partition-commit.success-file.name") ?? "_SUCCESS";
  if (!/^[^/\\]*[^/\\.][^/\\]*$/.test(fileName))
    options.problem(`'sink.partition-commit.success-file.name' = '${fileName}' is not the name of a file`);
  const trigger = options.choice("sink.partition-commit.trigger", ["process-time", "partition-time"], "process-time");
  const delayMs = options.duration("sink.partition-commit.delay", 0);
  const partitionTime = partitionTimeOf(options, names);
  if (policy === null) return null;
  // A table without partitions is complete when its input ends.
  if (names.length === 0) return { fileName, timeOf: () => 0, isDue: () => false };
  return trigger === "process-time"
    ? { fileName, timeOf: (_texts, nowMs) => nowMs, isDue: (timeMs, nowMs) => nowMs >= timeMs + delayMs }
    : { fileName, timeOf: partitionTime, isDue: (timeMs, _nowMs, watermark) => watermark > timeMs + delayMs };
}

function partitionTimeOf(options: TableOptions, names: readonly string[]): PartitionCommit["timeOf"] {
  const zoneName = options.text("sink.partition-commit.watermark-time-zone") ?? "UTC";
  const zone = timeZone(zoneName);
  if (zone === null) options.problem(`'sink.partition-commit.watermark-time-zone' = '${zoneName}' is not a time zone`);
  const pattern = options.text("partition.time-extractor.timestamp-pattern") ?? `$${names[0]}`;
  const formatter = options.text("partition.time-extractor.timestamp-formatter");
  let read: (text: string) => LocalTime | null = parseTimestamp;
  try {
    if (formatter !== null) read = dateTimeReader(formatter);
  } catch (error) {
    options.problem(`'partition.time-extractor.timestamp-formatter': ${(error as Error).message}`);
  }
  // Longer names come first, so that `$day` is not taken for `$d`.
  const order = [...names.keys()].sort((one, other) => names[other]!.length - names[one]!.length);
  return (texts) => {
    const text = order.reduce((made, at) => made.replaceAll(`$${names[at]}`, () => texts[at] ?? "null"), pattern);
    const local = read(text);
    if (local !== null) return zone!.fromLocal(local.ms);
    throw new SqlError(
      "run",
      `the partition's time '${text}' does not fit ${formatter ?? "yyyy-MM-dd[ HH:mm:ss]"}: set 'partition.time-extractor.timestamp-pattern' or 'partition.time-extractor.timestamp-formatter'`,
    );
  };
}
