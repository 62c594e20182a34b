// Takes a sample for `blum top`: the offsets of a cluster's partitions and groups at one moment. Two samples give a rate. Sends only requests that any Kafka
// cluster answers.

import type { Admin, GroupOffset, ListedGroup } from "@blumfeld/client";
import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { positionsAmong } from "@blumfeld/core/model";
import { callHttp } from "@blumfeld/host/http";
import { offsetsAt, offsetsOfGroups } from "@blumfeld/operations/groups/offsets";
import { undoGroupPrefix } from "@blumfeld/operations/groups/undo";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import type { CliIo } from "@blumfeld/terminal/io";
import { lagsOf, type PartitionLag } from "../groups/lag.ts";

export interface SampledPartition {
  readonly topic: string;
  readonly partition: number;
  /** The id of the broker that leads the partition. -1 if there is no leader. */
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** The partition's end offset. -1 if unknown. */
  readonly endOffset: number;
}

export interface SampledGroup {
  readonly groupId: string;
  /** "classic", "consumer", "share", "streams", or "" if the brokers do not tell. */
  readonly type: string;
  readonly state: string;
  readonly partitions: readonly PartitionLag[];
}

export interface TopicBytes {
  readonly in: number;
  readonly out: number;
}

export interface Sample {
  readonly atMs: number;
  readonly clusterId: string;
  readonly controllerId: number;
  readonly brokers: readonly { readonly id: number; readonly address: string }[];
  readonly partitions: readonly SampledPartition[];
  readonly groups: readonly SampledGroup[];
  /** The bytes written to and read from each topic since the brokers started. Null if `blum top` was started without --metrics. */
  readonly bytes: ReadonlyMap<string, TopicBytes> | null;
  /** True if the cluster has more partitions or groups than the sample contains. */
  readonly isPartial: boolean;
}

/** A sample contains at most this many partitions. This limits the load that `blum top` itself causes. */
export const partitionsMax = 20_000;
export const groupsMax = 200;
const pageMsMax = 5000;

export interface SampleOptions {
  /** Whether to include internal topics. */
  readonly withInternal: boolean;
  /** The addresses of the brokers' metrics pages. */
  readonly metrics: readonly string[];
}

export async function takeSample(
  admin: Admin,
  io: CliIo,
  flags: ConnectionFlags,
  options: SampleOptions,
): Promise<Sample> {
  const [cluster, listed, allGroups, bytes] = await Promise.all([
    admin.describeCluster(),
    admin.listTopics(),
    admin.listGroups(),
    options.metrics.length === 0 ? null : readBytes(options.metrics),
  ]);
  const topics = listed.filter(({ isInternal }) => options.withInternal || !isInternal);
  let partitionCount = 0;
  const named = topics.filter(({ partitions }) => {
    partitionCount += partitions;
    return partitionCount <= partitionsMax;
  });
  const groups = allGroups.filter(({ groupId }) => !groupId.startsWith(undoGroupPrefix));
  const asked = groups.slice(0, groupsMax);
  const [partitions, lags] = await Promise.all([
    samplePartitions(
      admin,
      named.map(({ name }) => name),
    ),
    sampleLags(admin, io, flags, asked),
  ]);
  return {
    atMs: Date.now(),
    clusterId: cluster.clusterId,
    controllerId: cluster.controllerId,
    brokers: cluster.nodes.map(({ host, nodeId, port }) => ({ id: nodeId, address: `${host}:${port}` })),
    partitions,
    groups: asked.map(({ groupId, state, type }, at) => ({ groupId, type, state, partitions: lags[at]! })),
    bytes,
    isPartial: named.length < topics.length || asked.length < groups.length,
  };
}

async function samplePartitions(admin: Admin, topics: readonly string[]): Promise<SampledPartition[]> {
  if (topics.length === 0) return [];
  const described = await admin.describeTopics(topics);
  const places = described.flatMap(({ error, name, partitions }) =>
    error === null ? partitions.map((one) => ({ ...one, topic: name })) : [],
  );
  // Only a leader can return the end offset of a partition.
  const led = places.filter(({ leader }) => leader >= 0);
  const ends = await offsetsAt(admin, led, "latest");
  const endOf = new Map(led.map((place, at) => [place, ends[at]!]));
  return places.map((place) => {
    const { isr, leader, partition, replicas, topic } = place;
    return { topic, partition, leader, replicas, isr, endOffset: endOf.get(place) ?? -1 };
  });
}

/** How far a group has come in a partition: its committed offset or, for a share group, its start offset. */
interface Standing extends GroupOffset {
  /**
   * Only for share groups: the number of records that the group still has to process. The offsets do not show this number, because a share group may process
   * records out of order.
   */
  readonly openCount?: number | null;
}

async function shareStandingsOf(admin: Admin, groupId: string): Promise<Standing[]> {
  const offsets = await admin.describeShareGroupOffsets(groupId);
  return offsets.map(({ error, lag, leaderEpoch, partition, startOffset, topic }) => ({
    topic,
    partition,
    offset: startOffset,
    leaderEpoch,
    metadata: null,
    error,
    openCount: lag,
  }));
}

async function sampleLags(
  admin: Admin,
  io: CliIo,
  flags: ConnectionFlags,
  groups: readonly ListedGroup[],
): Promise<PartitionLag[][]> {
  const idsOf = (isShare: boolean) =>
    groups.filter(({ type }) => (type === "share") === isShare).map(({ groupId }) => groupId);
  // The user may lack the permission to describe a group, or it was deleted meanwhile. It is shown without its lag.
  const ofShareGroup = async (groupId: string) =>
    [groupId, await shareStandingsOf(admin, groupId).catch(() => [])] as const;
  const [committed, started] = await Promise.all([
    offsetsOfGroups(admin, idsOf(false)),
    sideBySide(idsOf(true), ofShareGroup, pipelinedCalls),
  ]);
  const byGroup = new Map<string, readonly Standing[]>(started);
  for (const { groupId, offsets } of committed) byGroup.set(groupId, positionsAmong(offsets));
  const standings = groups.map(({ groupId }) => byGroup.get(groupId)!);
  const lags = await lagsOf(admin, io, flags, standings, Date.now());
  return lags.map((partitions, group) =>
    partitions.map((one, at) => ({ ...one, lag: standings[group]![at]!.openCount ?? one.lag })),
  );
}

const byteSeries = /^kafka_server_brokertopicmetrics_bytes(in|out)_total\{[^}]*topic="([^"]+)"[^}]*\} (\S+)/gm;

/** The bytes by topic, summed over all metrics pages. A page that does not answer is skipped. */
async function readBytes(pages: readonly string[]): Promise<Map<string, TopicBytes>> {
  const texts = await Promise.all(
    pages.map(async (address) => {
      const url = /^https?:/.test(address) ? address : `http://${address}/metrics`;
      return callHttp(url, { timeoutMs: pageMsMax }).then(
        (answer) => answer.text(),
        () => "",
      );
    }),
  );
  return bytesIn(texts);
}

export function bytesIn(pages: readonly string[]): Map<string, TopicBytes> {
  const bytes = new Map<string, TopicBytes>();
  for (const page of pages)
    for (const [, direction, topic, value] of page.matchAll(byteSeries)) {
      const before = bytes.get(topic!) ?? { in: 0, out: 0 };
      const key = direction as keyof TopicBytes;
      bytes.set(topic!, { ...before, [key]: before[key] + Number(value) });
    }
  return bytes;
}
