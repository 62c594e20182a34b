// Samples a topic's partitions and their keys, for `blum topic hot`, the doctor and the console.
import type { Admin } from "@blumfeld/client";
import { mebibyte, sideBySide } from "@blumfeld/core/base";
import { type Finding, ok } from "@blumfeld/core/base/findings";
import { OperationFailure } from "../base/failure.ts";
import { type Place, partitionsOf } from "../groups/offsets.ts";
import {
  busiestFirst,
  byteHeats,
  type Heat,
  heatFinding,
  heatOf,
  hotPartitions,
  hotRecordsMin,
  sumOf,
} from "./heat.ts";
import { KeyCounts } from "./key-counts.ts";
import { bytesOf, diskBytesByName, probedRecordBytes, recordBytesByName } from "./partition-bytes.ts";
import { briefly, nameOf, offsetsByName, type SampleOptions, waitForSample } from "./sampling.ts";

export interface TopicDiagnosis {
  readonly topic: string;
  /** Whether `records` counts what was written during the sample or, if that was too little, what is stored. */
  readonly basis: "written" | "stored";
  readonly partitions: readonly PartitionLoad[];
  readonly verdict: Heat | null;
  readonly findings: readonly Finding[];
}

export interface PartitionLoad {
  readonly partition: number;
  readonly records: number;
  /** Of these records; null if the user may neither describe the cluster nor read the topic. */
  readonly bytes: number | null;
  readonly perSecond: number | null;
  readonly isHot: boolean;
}

const sampleBytesMax = 4 * mebibyte;
const sampleRecordsMax = 50_000;
const sampledPartitionsMax = 8;

export async function diagnoseTopic(admin: Admin, topic: string, options: SampleOptions): Promise<TopicDiagnosis> {
  const places = (await partitionsOf(admin, [topic])).sort((one, other) => one.partition - other.partition);
  const read = async (which: "earliest" | "latest"): Promise<number[]> => {
    const found = await offsetsByName(admin, places, which);
    const missing = places.find((place) => !found.has(nameOf(place)));
    if (missing === undefined) return places.map((place) => found.get(nameOf(place))!);
    throw new OperationFailure(`${nameOf(missing)} does not respond`, "`blum doctor` shows whether it has a leader");
  };
  const [before, diskBefore] = await Promise.all([read("latest"), diskBytesByName(admin, places)]);
  const startedMs = performance.now();
  await waitForSample(options);
  const ends = options.sampleMs === 0 ? before : await read("latest");
  const seconds = (performance.now() - startedMs) / 1000;
  const written = ends.map((end, at) => Math.max(0, end - before[at]!));
  const basis = isFlowing(written) ? "written" : "stored";
  const disk = options.sampleMs === 0 ? diskBefore : await diskBytesByName(admin, places);
  const firsts = await read("earliest");
  const counts = basis === "written" ? written : firsts.map((first, at) => Math.max(0, ends[at]! - first));
  const extents = places.map((place, at) => ({ ...place, first: firsts[at]!, end: ends[at]! }));
  const recordBytes = await (disk.size > 0
    ? recordBytesByName(admin, extents, disk)
    : probedRecordBytes(admin, extents));
  for (const [at, name] of basis === "written" ? places.map(nameOf).entries() : []) {
    // New records may have another size than the stored ones. A deleted segment spoils the difference.
    const grown = (disk.get(name) ?? 0) - (diskBefore.get(name) ?? Number.POSITIVE_INFINITY);
    if (grown > 0 && written[at]! > 0) recordBytes.set(name, grown / written[at]!);
  }
  const bytes = bytesOf(places, counts, recordBytes);
  const byBytes = byteHeats(counts, bytes);
  const hot = new Set([...hotPartitions(counts), ...byBytes.map(({ partition }) => partition)]);
  const partitions = counts.map((records, partition) => {
    const perSecond = options.sampleMs === 0 ? null : written[partition]! / seconds;
    return { partition, records, bytes: bytes?.[partition] ?? null, perSecond, isHot: hot.has(partition) };
  });
  const heats = [await readHeat(admin, { topic, counts, ends }, options), byBytes[0]].filter((heat) => heat != null);
  const findings = heats.map((heat) => heatFinding(topic, heat));
  if (findings.length === 0) findings.push(ok("hot topics", `no partition of ${topic} is hot`));
  return { topic, basis, partitions, verdict: heats[0] ?? null, findings };
}

export const isFlowing = (written: readonly number[]): boolean => written.some((count) => count >= hotRecordsMin);

/** For each partition of a topic: how many of its last records are judged, and where it ends. */
export interface TopicLoad {
  readonly topic: string;
  readonly counts: readonly number[];
  readonly ends: readonly number[];
}

export async function readHeat(admin: Admin, load: TopicLoad, options: SampleOptions): Promise<Heat | null> {
  const { counts, ends, topic } = load;
  if (counts.length < 2) return null;
  // The hottest partition decides. Without one, several are compared, to find keys that are in two of them.
  const sampled = busiestFirst(counts).slice(0, hotPartitions(counts).length > 0 ? 1 : sampledPartitionsMax);
  const samples = await sideBySide(sampled, async (partition) => {
    options.signal?.throwIfAborted();
    const keys = new KeyCounts(partition, counts.length);
    if (counts[partition]! > 0)
      await countKeys(admin, { topic, partition }, ends[partition]!, counts[partition]!, keys);
    return keys;
  });
  const heat = heatOf(counts, samples);
  return heat?.kind === "oneKey" && options.isMasked?.(topic) ? { ...heat, key: null } : heat;
}

/** Counts nothing if the user may not read the topic. */
async function countKeys(admin: Admin, place: Place, end: number, count: number, keys: KeyCounts): Promise<void> {
  const read = async (offset: number, bytesMax: number) => {
    const { batches, error, nextOffset } = (await admin.readLogs([{ ...place, offset, bytesMax }], briefly))[0]!;
    if (error !== null && error.code !== "TOPIC_AUTHORIZATION_FAILED") throw error;
    return { batches, nextOffset, bytes: sumOf(batches.map(({ view }) => view.sizeBytes)) };
  };
  const probe = await read(end - Math.min(count, 10), 65_536);
  if (probe.bytes === 0) return;
  const fitting = Math.ceil((sampleBytesMax / probe.bytes) * sumOf(probe.batches.map(({ view }) => view.recordCount)));
  let offset = end - Math.min(count, fitting, sampleRecordsMax);
  for (let left = sampleBytesMax; left > 0 && offset < end;) {
    const { batches, bytes, nextOffset } = await read(offset, left);
    if (nextOffset <= offset) return;
    for (const batch of batches) {
      if (batch.mark !== null) continue;
      for (const cursor = batch.cursor(); cursor.next() && cursor.offset < end;)
        if (cursor.offset >= offset) keys.add(cursor.key);
    }
    left -= bytes;
    offset = nextOffset;
  }
}
