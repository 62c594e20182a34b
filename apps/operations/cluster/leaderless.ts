// Finds the partitions without a leader, asks each of their replicas what it has, and tells who was elected.
import type { Admin, TopicDescription, TopicPartitionInput } from "@blumfeld/client";
import { sleep, type Timers } from "@blumfeld/core/base";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { systemTimers } from "@blumfeld/host/process";
import { briefly } from "../diagnosis/sampling.ts";

export interface LeaderlessReplica {
  readonly topic: string;
  readonly partition: number;
  readonly brokerId: number;
  /** Whether the controller knows that the replica has every committed record. */
  readonly isComplete: boolean;
  /** Null if the broker does not respond, or has no log for the partition. */
  readonly endOffset: number | null;
  /** The record with the highest timestamp; null if there is none, or it is not known. */
  readonly newest: { readonly timestampMs: number; readonly leaderEpoch: number } | null;
}

type Place = Pick<LeaderlessReplica, "brokerId" | "isComplete" | "partition" | "topic">;

/** With this replica id, a broker responds to ListOffsets although it is not the leader. */
const debuggingReplicaId = -2;
const latest = -1n;
const maxTimestamp = -3n;
const lookMs = 100;
const looksMax = 50;

/** `topic` null: the partitions of all topics. */
export async function leaderlessReplicas(admin: Admin, topic: string | null): Promise<LeaderlessReplica[]> {
  const places: Place[] = [];
  const pages = topic === null ? admin.describeAllTopics() : [await admin.describeTopics([topic])];
  for await (const page of pages) for (const described of page) places.push(...placesOf(described));
  if (places.length === 0) return [];
  const running = (await admin.describeCluster()).nodes.map(({ nodeId }) => nodeId);
  const replicas = new Map<Place, LeaderlessReplica>();
  await Promise.all(
    running.map(async (brokerId) => {
      const own = places.filter((place) => place.brokerId === brokerId);
      const [ends, newest] = await Promise.all([ask(admin, own, latest), ask(admin, own, maxTimestamp)]);
      for (const place of own) {
        const end = ends.get(keyOf(place));
        const record = newest.get(keyOf(place));
        const hasRecord = record !== undefined && record.offset >= 0;
        replicas.set(place, {
          ...place,
          endOffset: end === undefined ? null : Number(end.offset),
          newest: hasRecord ? { timestampMs: Number(record.timestamp), leaderEpoch: record.leaderEpoch } : null,
        });
      }
    }),
  );
  return places.map((place) => replicas.get(place) ?? { ...place, endOffset: null, newest: null });
}

/** The leaders of partitions that have just got one. `leader` is null if the brokers name none within five seconds. */
export async function electedLeaders(
  admin: Admin,
  places: readonly TopicPartitionInput[],
  timers: Timers = systemTimers,
): Promise<(TopicPartitionInput & { readonly leader: number | null })[]> {
  if (places.length === 0) return [];
  for (let look = 1; ; look++) {
    const leaders = new Map<string, number>();
    for (const { name: topic, partitions } of await admin.describeTopics([...new Set(places.map((one) => one.topic))]))
      for (const { leader, partition } of partitions) if (leader >= 0) leaders.set(keyOf({ topic, partition }), leader);
    const elected = places.map((place) => ({ ...place, leader: leaders.get(keyOf(place)) ?? null }));
    // The broker that responds may learn of the election later than the controller has confirmed it.
    if (look === looksMax || elected.every(({ leader }) => leader !== null)) return elected;
    await sleep(timers, lookMs);
  }
}

function placesOf({ name: topic, partitions }: TopicDescription): Place[] {
  return partitions
    .filter(({ leader }) => leader < 0)
    .flatMap(({ eligibleLeaderReplicas, isr, partition, replicas }) => {
      const complete = [...isr, ...(eligibleLeaderReplicas ?? [])];
      return replicas.map((brokerId) => ({ topic, partition, brokerId, isComplete: complete.includes(brokerId) }));
    });
}

const keyOf = ({ partition, topic }: Pick<Place, "partition" | "topic">): string => `${topic}-${partition}`;

/** Asks the broker of these replicas. The result lacks those for which it has no answer. */
async function ask(admin: Admin, places: readonly Place[], timestamp: bigint) {
  const byTopic = new Map<string, { partitionIndex: number; currentLeaderEpoch: number; timestamp: bigint }[]>();
  for (const { partition, topic } of places) {
    const partitions = byTopic.get(topic) ?? [];
    partitions.push({ partitionIndex: partition, currentLeaderEpoch: -1, timestamp });
    byTopic.set(topic, partitions);
  }
  const topics = [...byTopic].map(([name, partitions]) => ({ name, partitions }));
  const request = { replicaId: debuggingReplicaId, isolationLevel: 0, topics };
  const nodeId = places[0]?.brokerId;
  // A broker that does not respond is a finding of this command, and no failure.
  const [response] = await Promise.allSettled(
    nodeId === undefined ? [] : [admin.request({ nodeId }, ApiKey.ListOffsets, request, briefly)],
  );
  const answers = (response?.status === "fulfilled" ? response.value.topics : []).flatMap(({ name, partitions }) =>
    partitions
      .filter(({ errorCode }) => errorCode === ErrorCode.NONE)
      .map((answer) => [keyOf({ topic: name, partition: answer.partitionIndex }), answer] as const),
  );
  return new Map(answers);
}
