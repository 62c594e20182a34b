// Prepares a repartitioning: samples the source, and derives the settings of the target from it.
import type { Admin, ClientOptions, ConfigChange } from "@blumfeld/client";
import type { CodecName } from "@blumfeld/core/compression";
import { fittingLayouts, type PartitionerName, type PlacedKey, partitionerNames } from "@blumfeld/core/protocol";
import { OperationFailure } from "../base/failure.ts";
import { throwRefused } from "../base/refused-items.ts";
import type { Setup } from "./journal.ts";
import { batchesIn } from "./ranges.ts";
import { type SizedTopic, topicOffsets } from "./topic-offsets.ts";

/** How many offsets are sampled at each end of a partition. */
const sampleOffsetCount = 200;
const sampleBytesMax = 16 * 1024 * 1024;
const sampleEntryBytes = 100;
const codecsById: readonly CodecName[] = ["none", "gzip", "snappy", "lz4", "zstd"];
const int64Max = "9223372036854775807";

/** With other values, the target would change, refuse or delete records of the copy. */
const copySettings: Readonly<Record<string, string>> = {
  "message.timestamp.type": "CreateTime",
  "message.timestamp.before.max.ms": int64Max,
  "message.timestamp.difference.max.ms": int64Max,
  "retention.bytes": "-1",
};

/** The source may have records from a fast clock. A target with its own bound is fit all the same, as that is the default. */
const aheadSetting = "message.timestamp.after.max.ms";

export async function sampleSource(
  admin: Admin,
  client: ClientOptions,
  source: SizedTopic,
  given: PartitionerName | undefined,
): Promise<Pick<Setup, "layout" | "compression">> {
  const starts = await topicOffsets(admin, source, "earliest");
  const ends = await topicOffsets(admin, source, "stable");
  const headEnds = starts.map((start, partition) => Math.min(start + sampleOffsetCount, ends[partition]!));
  const tailStarts = ends.map((end, partition) => Math.max(end - sampleOffsetCount, headEnds[partition]!));
  const ranges = [
    { topic: source.name, from: starts, to: headEnds },
    { topic: source.name, from: tailStarts, to: ends },
  ];
  const keys: PlacedKey[] = [];
  let codecId = 0;
  for (const range of ranges) {
    const bytesLeft = starts.map(() => sampleBytesMax / source.count);
    for await (const batch of batchesIn(client, range)) {
      codecId = Math.max(codecId, batch.view.codecId);
      for (const { key, offset, partition } of batch) {
        if (offset >= range.to[partition]! || bytesLeft[partition]! <= 0) break;
        if (key === null) continue;
        keys.push({ key: Buffer.from(key), partition });
        bytesLeft[partition]! -= key.length + sampleEntryBytes;
      }
    }
  }
  const compression = codecsById[codecId]!;
  const layouts = fittingLayouts(keys, source.count, given === undefined ? partitionerNames : [given]);
  if (given !== undefined) {
    // With another partitioner for the target, the source's own still says whether the topic has grown.
    const counts = (layouts[0] ?? fittingLayouts(keys, source.count)[0])?.counts ?? [source.count];
    return { compression, layout: { partitioner: given, counts } };
  }
  const names = new Set(layouts.map(({ partitioner }) => partitioner));
  if (names.size === 1 || keys.length === 0) return { compression, layout: layouts[0]! };
  const choice = `name the one that producers will use with --partitioner (${partitionerNames.join(", ")})`;
  if (names.size > 1)
    throw new OperationFailure(`the keys of ${source.name} fit several partitioners: ${[...names].join(", ")}`, choice);
  throw new OperationFailure(
    `the keys of ${source.name} fit no known partitioner`,
    `${choice}; a key that is in several partitions keeps its order only within each of them`,
  );
}

/** The target's settings during the copy, and those that change when it is finished. */
export async function targetSettings(admin: Admin, source: SizedTopic, count: number) {
  const described = await admin.describeConfigs([{ type: "topic", name: source.name }]);
  throwRefused(described);
  const during: Record<string, string> = {};
  const after: Record<string, string> = {};
  for (const { name, source: origin, value } of described[0]!.entries) {
    // Throttles name partitions of the source.
    if (value === null || name.endsWith(".throttled.replicas")) continue;
    if (origin === "dynamic-topic") during[name] = value;
    if ((copySettings[name] ?? value) === value) continue;
    during[name] = copySettings[name]!;
    after[name] = name === "retention.bytes" ? scaledBytes(value, Math.ceil(source.count / count)) : value;
  }
  return { during: { ...during, [aheadSetting]: int64Max }, after };
}

/** Gives the finished target the source's bound for future timestamps, which it has lacked during the copy. */
export async function aheadBoundChanges(admin: Admin, source: string, target: string): Promise<ConfigChange[]> {
  const topics = [source, target].map((name) => ({ type: "topic" as const, name }));
  const described = await admin.describeConfigs(topics, { keys: [aheadSetting] });
  throwRefused(described);
  const [wanted, present] = described.map(({ entries }) => entries[0]);
  if (present?.value !== int64Max) return [];
  const isOwn = wanted?.source === "dynamic-topic";
  return [
    isOwn
      ? { name: aheadSetting, operation: "set", value: wanted.value! }
      : { name: aheadSetting, operation: "delete" },
  ];
}

/** The limit is for one partition, which now holds the records of several. */
function scaledBytes(value: string, factor: number): string {
  const bytes = BigInt(value) * BigInt(factor);
  return bytes > BigInt(int64Max) ? int64Max : String(bytes);
}
