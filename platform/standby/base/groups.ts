// Reads the positions of groups from any cluster, and commits them for topics that follow.
//
// A topic *follows* while it is a read-only copy of another log, which its setting `blumfeld.follows` names. Brokers
// take copied offsets for it only from a sender that names the same value.
import type { KafkaError } from "@blumfeld/client";
import { groupByTopic } from "@blumfeld/core/base";
import { commitMetadataOf, isCheckpointCommit, topicIdOfCommit } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, type OffsetCommitResponse } from "@blumfeld/core/protocol";
import { type Cluster, errorWithCode, type TopicPartition } from "./cluster.ts";
import { asKafkaError } from "./failure.ts";
import { commitShareGroup, readShareGroup } from "./share-groups.ts";

/** A range of records with the same delivery state, which has Kafka's code. */
export type Delivery = readonly [firstOffset: number, lastOffset: number, state: number, deliveryCount: number];

export interface GroupPosition extends TopicPartition {
  readonly offset: number;
  readonly metadata: string;
  /** What a share group has done from its start offset on. Missing if the cluster does not tell. */
  readonly deliveries?: readonly Delivery[];
}

/** Limits a position to a copy's end. Other records will get the later offsets, and must not count as processed. */
export function positionUpTo(position: GroupPosition, endOffset: number): GroupPosition {
  // Such an offset is the number of a SQL job's checkpoint, and no place in the log.
  if (isCheckpointCommit(position)) return position;
  const deliveries = position.deliveries
    ?.filter(([first]) => first < endOffset)
    .map(([first, last, state, count]): Delivery => [first, Math.min(last, endOffset - 1), state, count]);
  return { ...position, offset: Math.min(position.offset, endOffset), ...(deliveries && { deliveries }) };
}

export interface Group {
  readonly id: string;
  /** A share group's positions are its start offsets. */
  readonly isShare: boolean;
  readonly positions: readonly GroupPosition[];
}

/** Among the failures, this stands for the groups that a broker could not even list. */
export const unlistedGroups = "(names unknown)";

/** Whether a person should learn of this failure, because the next reading is unlikely to succeed. */
export const isLastingFailure = (id: string, { retriable }: KafkaError): boolean => !retriable || id === unlistedGroups;

export interface ReadGroups {
  readonly groups: readonly Group[];
  /** The groups that exist, but whose offsets could not be read. */
  readonly failures: ReadonlyMap<string, KafkaError>;
  /** The ids of the groups with members. */
  readonly active: ReadonlySet<string>;
}

const errorCodesOf = ({ topics }: OffsetCommitResponse): number[] =>
  topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode));
const commitForm = { versionMin: 8, versionMax: 9, errorCodesOf };

/**
 * Reads the committed offsets of all consumer groups and share groups in the wanted topics. Groups without any are
 * omitted.
 */
export async function readGroups(cluster: Cluster, isWanted: (topic: string) => boolean): Promise<ReadGroups> {
  const { admin } = cluster;
  const failures = new Map<string, KafkaError>();
  // A coordinator with a damaged partition may wait for an operator. The records must be copied meanwhile.
  const listed = await admin.listGroups({ onPartial: (error) => failures.set(unlistedGroups, error) });
  const idsOf = (isShare: boolean): string[] =>
    listed.filter(({ type }) => (type.toLowerCase() === "share") === isShare).map(({ groupId }) => groupId);
  const groups: Group[] = [];
  const add = (id: string, isShare: boolean, all: readonly (GroupPosition & { error: KafkaError | null })[]): void => {
    const wanted = all.filter(({ topic }) => isWanted(topic));
    const error = wanted.find((position) => position.error !== null)?.error;
    const positions = wanted
      .filter(({ offset }) => offset >= 0)
      .map(({ deliveries, metadata, offset, partition, topic }) => ({
        topic,
        partition,
        offset,
        metadata,
        ...(deliveries && { deliveries }),
      }));
    if (error) failures.set(id, error);
    else if (positions.length > 0) groups.push({ id, isShare, positions });
  };
  for (const { error, groupId, offsets } of await admin.listOffsetsOfGroups(idsOf(false))) {
    if (error !== null) {
      failures.set(groupId, error);
      continue;
    }
    const positions = offsets.map((one) => ({ ...one, metadata: one.metadata ?? "" }));
    add(groupId, false, positions);
  }
  const readShare = async (id: string) => [id, await readShareGroup(cluster, id).catch(asKafkaError)] as const;
  for (const [id, positions] of await Promise.all(idsOf(true).map(readShare))) {
    if (Array.isArray(positions)) add(id, true, positions);
    else failures.set(id, positions);
  }
  const active = listed.filter(({ state }) => !/^(empty|dead)$/i.test(state)).map(({ groupId }) => groupId);
  return { groups, failures, active: new Set(active) };
}

/**
 * Commits the offsets of a source's group in the cluster with the copies. They have no leader epochs, because the
 * source's mean nothing there. `followsOf` returns the value that a topic's `blumfeld.follows` must have. Returns the
 * error, or null.
 */
export async function commitGroup(
  target: Cluster,
  { id, isShare, positions }: Group,
  followsOf: (topic: string) => string,
): Promise<KafkaError | null> {
  try {
    if (isShare) return await commitShareGroup(target, id, positions, followsOf);
    const topics = [...groupByTopic(positions)].map(([name, list]) => ({
      name,
      follows: followsOf(name),
      partitions: list.map(({ metadata, offset, partition }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        // The offset has been limited to the copy's end, so it is now a position in the copy.
        committedMetadata:
          topicIdOfCommit(metadata) === "" ? metadata : commitMetadataOf(target.topics.get(name)?.id ?? ""),
      })),
    }));
    const request = { groupId: id, generationIdOrMemberEpoch: -1, memberId: "", topics };
    const response = await target.admin.request({ groupId: id }, ApiKey.OffsetCommit, request, commitForm);
    const code = errorCodesOf(response).find((one) => one !== ErrorCode.NONE);
    if (code === undefined) return null;
    const detail = code === ErrorCode.UNKNOWN_MEMBER_ID ? "it has members in this cluster" : null;
    return errorWithCode(code, `the group ${id}`, detail);
  } catch (error) {
    return asKafkaError(error);
  }
}
