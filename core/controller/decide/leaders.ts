// Changes the leaders and ISRs of partitions: when a broker becomes available or unavailable, for ElectLeaders, and for reassignments.

import type { Uuid } from "../../base/index.ts";
import {
  type AlterPartitionReassignmentsRequest,
  type AlterPartitionReassignmentsResponseInit,
  type ElectLeadersResponseInit,
  ErrorCode,
  errorOf,
  type MetadataRecordInit,
} from "../../protocol/index.ts";
import { leaderNone, type PartitionImage, replicaDirectory, type TopicImage } from "../image/index.ts";
import type { ReplicaReport } from "./best-replica.ts";
import { type DecideContext, type Decision, DecisionRefused, decisionOf, type Refusal, refusal } from "./decision.ts";
import { unfitness } from "./fitness.ts";
import { defaultDirectory } from "./new-partition.ts";
import { type ElectionKind, type PartitionChangeInput, partitionChange } from "./partition-change.ts";
import { assignmentProblem } from "./replica-placement.ts";

/** Kafka's codes for the election types. */
export const electionType = { preferred: 0, unclean: 1 } as const;

type Change = Pick<
  PartitionChangeInput,
  | "targetIsr"
  | "targetReplicas"
  | "targetAdding"
  | "targetRemoving"
  | "targetLeaderRecoveryState"
  | "targetDirectory"
  | "uncleanReplicas"
> & { readonly election?: ElectionKind; readonly mayLead?: (replica: number) => boolean };

/**
 * Creates the metadata records that change partitions, according to the settings of their topics, such as `min.insync.replicas`. Reads each topic's settings
 * only once, however many of its partitions change.
 */
export class TopicRules {
  private readonly context: DecideContext;
  private topic: TopicImage | null = null;
  private minInsyncReplicas = 1;
  private isUncleanAllowed = false;

  constructor(context: DecideContext) {
    this.context = context;
  }

  private of(topic: TopicImage): void {
    if (this.topic === topic) return;
    this.topic = topic;
    const settings = this.context.settings.topic(this.context.image.configs.topic(topic.name));
    this.minInsyncReplicas = settings.get("min.insync.replicas");
    this.isUncleanAllowed = settings.get("unclean.leader.election.enable");
  }

  minInsyncReplicasOf(topic: TopicImage): number {
    this.of(topic);
    return this.minInsyncReplicas;
  }

  isUncleanElectionAllowed(topic: TopicImage): boolean {
    this.of(topic);
    return this.isUncleanAllowed;
  }

  isDamaged(topic: TopicImage, partitionId: number, replica: number): boolean {
    const { brokerHealth } = this.context;
    if (brokerHealth?.hasReported(replica) !== false)
      return brokerHealth?.isDamaged(replica, topic.id, partitionId) === true;
    // A new controller has no reports yet. If a reassignment has nothing left to add, it may be waiting for a repair.
    const { addingReplicas, isr, removingReplicas } = topic.partitions[partitionId]!;
    return removingReplicas.length > 0 && addingReplicas.every((added) => isr.includes(added));
  }

  change(topic: TopicImage, partitionId: number, change: Change): MetadataRecordInit | null {
    const { image } = this.context;
    this.of(topic);
    const partition = topic.partitions[partitionId]!;
    const mayLead = change.mayLead ?? ((replica: number) => image.cluster.isActive(replica));
    // A replica in a failed directory cannot lead, even if its broker is active. It can as soon as its broker reports
    // a new directory for it, because nothing else would start another election then.
    const isOnline = (replica: number): boolean =>
      image.cluster.isDirectoryOnline(replica, replicaDirectory(partition, replica)) ||
      (replica === change.targetDirectory?.replica &&
        image.cluster.isDirectoryOnline(replica, change.targetDirectory.directory));
    return partitionChange({
      election: this.isUncleanAllowed ? "unclean" : "online",
      waitsForReports: change.election === undefined,
      reportOf: replicaReports(this.context, topic, partitionId),
      unfitnessOf: (replica) => unfitness(this.context, topic, partitionId, replica),
      isDamaged: (replica) => this.isDamaged(topic, partitionId, replica),
      ...change,
      mayLead: (replica) => mayLead(replica) && isOnline(replica),
      topicId: topic.id,
      partitionId,
      partition,
      metadataVersion: image.features.metadataVersion,
      isElrEnabled: image.features.isElrEnabled,
      minInsyncReplicas: this.minInsyncReplicas,
      directoryOf: (replica) => defaultDirectory(image.cluster, replica),
    });
  }
}

/** Returns a function that tells what a replica's broker has reported about its log of this partition. */
export function replicaReports(
  { image, replicaReports: reports }: DecideContext,
  topic: TopicImage,
  partitionId: number,
): (replica: number) => ReplicaReport {
  return (replica) => {
    if (reports === undefined) return "unsupported";
    const broker = image.cluster.broker(replica);
    if (broker === undefined) return "unknown";
    return reports.reportOf(broker, topic.id, partitionId, topic.partitions[partitionId]!);
  };
}

/** Elects leaders for those of these partitions that have only waited for reports. Null stands for all partitions. */
export function electAfterReports(
  context: DecideContext,
  reported: readonly { readonly topicId: Uuid; readonly partitionId: number }[] | null,
): Decision<void> {
  const isLeaderless = (partition: PartitionImage | undefined): boolean => partition?.leader === leaderNone;
  if (reported === null)
    return decisionOf(
      undefined,
      changesWhere(context, isLeaderless, () => ({})),
    );
  const rules = new TopicRules(context);
  // A partition that a request names twice must not get two elections.
  const records = new Map<string, MetadataRecordInit>();
  for (const { partitionId, topicId } of reported) {
    const topic = context.image.topics.byId.get(topicId);
    if (topic === undefined || !isLeaderless(topic.partitions[partitionId])) continue;
    const record = rules.change(topic, partitionId, {});
    if (record !== null) records.set(`${topicId} ${partitionId}`, record);
  }
  return decisionOf(undefined, [...records.values()]);
}

/** The records to write when `broker` becomes unavailable: the broker loses the leadership of its partitions, and leaves every ISR that has another member. */
export function recordsWithoutBroker(context: DecideContext, broker: number, wasUnclean = false): MetadataRecordInit[] {
  const { image } = context;
  const change = {
    mayLead: (replica: number) => replica !== broker && image.cluster.isActive(replica),
    uncleanReplicas: wasUnclean ? [broker] : [],
  };
  return changesWhere(
    context,
    (partition) => partition.isr.includes(broker) || (wasUnclean && partition.elr.includes(broker)),
    (partition) => ({ ...change, targetIsr: partition.isr.filter((replica) => replica !== broker) }),
  );
}

/** The records to write when some replicas of `broker` become unavailable because their directory has failed; the broker itself stays active. */
export function recordsWithoutReplicas(
  context: DecideContext,
  broker: number,
  isOut: (partition: PartitionImage) => boolean,
): MetadataRecordInit[] {
  const mayLead = (replica: number): boolean => replica !== broker && context.image.cluster.isActive(replica);
  return changesWhere(
    context,
    (partition) => partition.isr.includes(broker) && isOut(partition),
    (partition) => ({ mayLead, targetIsr: partition.isr.filter((replica) => replica !== broker) }),
  );
}

/** The records to write when `broker` becomes available: partitions without a leader may get one again. */
export function recordsWithBroker(context: DecideContext, broker: number): MetadataRecordInit[] {
  const { image } = context;
  const mayLead = (replica: number): boolean => replica === broker || image.cluster.isActive(replica);
  return changesWhere(
    context,
    (partition) => partition.leader === leaderNone,
    () => ({ mayLead }),
  );
}

/** Completes the reassignments that have only waited for the repair of a replica on `broker`. */
export function resumeReassignments(context: DecideContext, broker: number): Decision<void> {
  const mayHaveWaited = ({ isr, leader, removingReplicas }: PartitionImage): boolean =>
    removingReplicas.length > 0 && leader !== leaderNone && isr.includes(broker) && !removingReplicas.includes(broker);
  return decisionOf(
    undefined,
    changesWhere(context, mayHaveWaited, () => ({})),
  );
}

function changesWhere(
  context: DecideContext,
  isAffected: (partition: PartitionImage) => boolean,
  changeOf: (partition: PartitionImage) => Change,
): MetadataRecordInit[] {
  const rules = new TopicRules(context);
  const records: MetadataRecordInit[] = [];
  for (const topic of context.image.topics.byName.values()) {
    const { partitions } = topic;
    for (let index = 0; index < partitions.length; index++) {
      const partition = partitions[index]!;
      if (!isAffected(partition)) continue;
      const record = rules.change(topic, index, changeOf(partition));
      if (record !== null) records.push(record);
    }
  }
  return records;
}

type TopicPartitions = readonly { readonly topic: string; readonly partitions: readonly number[] }[];

/** Handles ElectLeaders. If `topicPartitions` is null, every partition is considered, and the answer leaves out those that needed no election. */
export function electLeaders(
  context: DecideContext,
  type: number,
  topicPartitions: TopicPartitions | null,
): Decision<ElectLeadersResponseInit["replicaElectionResults"]> {
  if (type !== electionType.preferred && type !== electionType.unclean) {
    throw new DecisionRefused(
      ErrorCode.INVALID_REQUEST,
      `Unknown election type ${type}; the election types are 0 and 1.`,
    );
  }
  const rules = new TopicRules(context);
  const records: MetadataRecordInit[] = [];
  const results: { topic: string; partitionResult: ({ partitionId: number } & Refusal)[] }[] = [];
  for (const { topic, partitions } of topicPartitions ?? everyPartition(context)) {
    const partitionResult: ({ partitionId: number } & Refusal)[] = [];
    for (const partitionId of partitions) {
      const outcome = electLeader(context, rules, type, topic, partitionId);
      if ("type" in outcome) records.push(outcome);
      else if (topicPartitions === null && outcome.errorCode === ErrorCode.ELECTION_NOT_NEEDED) continue;
      partitionResult.push({ partitionId, ...("type" in outcome ? refusal(ErrorCode.NONE, null) : outcome) });
    }
    if (partitionResult.length > 0 || topicPartitions !== null) results.push({ topic, partitionResult });
  }
  return decisionOf(results, records);
}

function* everyPartition(context: DecideContext): Generator<TopicPartitions[number]> {
  for (const { name, partitions } of context.image.topics.byName.values()) {
    yield { topic: name, partitions: [...partitions.keys()] };
  }
}

function electLeader(
  context: DecideContext,
  rules: TopicRules,
  type: number,
  name: string,
  partitionId: number,
): MetadataRecordInit | Refusal {
  const topic = context.image.topics.get(name);
  const partition = topic?.partitions[partitionId];
  if (topic === undefined || partition === undefined) {
    return refusal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The partition ${name}-${partitionId} does not exist.`);
  }
  const isPreferred = type === electionType.preferred;
  const isDone = isPreferred ? partition.leader === partition.preferredLeader : partition.leader !== leaderNone;
  if (isDone) return refusal(ErrorCode.ELECTION_NOT_NEEDED, errorOf(ErrorCode.ELECTION_NOT_NEEDED).message);
  const record = rules.change(topic, partitionId, { election: isPreferred ? "preferred" : "unclean" });
  if (record !== null) return record;
  const code = isPreferred ? ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE : ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE;
  return refusal(code, errorOf(code).message);
}

export function alterPartitionReassignments(
  context: DecideContext,
  request: AlterPartitionReassignmentsRequest,
): Decision<AlterPartitionReassignmentsResponseInit> {
  const rules = new TopicRules(context);
  const records: MetadataRecordInit[] = [];
  const responses = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex, replicas }) => {
      const outcome = reassign(context, rules, name, partitionIndex, replicas, request.allowReplicationFactorChange);
      if (outcome !== null && "errorCode" in outcome) return { partitionIndex, ...outcome };
      if (outcome !== null) records.push(outcome);
      return { partitionIndex, ...refusal(ErrorCode.NONE, null) };
    }),
  }));
  const { allowReplicationFactorChange } = request;
  return decisionOf(
    { throttleTimeMs: 0, allowReplicationFactorChange, errorCode: ErrorCode.NONE, errorMessage: null, responses },
    records,
  );
}

function reassign(
  context: DecideContext,
  rules: TopicRules,
  name: string,
  index: number,
  target: readonly number[] | null,
  mayChangeCount: boolean,
): MetadataRecordInit | Refusal | null {
  const topic = context.image.topics.get(name);
  const partition = topic?.partitions[index];
  if (topic === undefined || partition === undefined) {
    return refusal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The partition ${name}-${index} does not exist.`);
  }
  if (target === null) return cancelReassignment(rules, topic, index, partition);
  const problem = assignmentProblem(context.image.cluster, target, null, partition.replicas);
  if (problem !== null) return problem;
  // The partition's replicas as they were before the reassignment that is now running: without those that it is adding, but with those that it is removing.
  const own = partition.replicas.filter((replica) => !partition.addingReplicas.includes(replica));
  if (!mayChangeCount && target.length !== own.length) {
    const message = `The replication factor would change from ${own.length} to ${target.length}, which the request does not allow.`;
    return refusal(ErrorCode.INVALID_REPLICATION_FACTOR, message);
  }
  // A replica that the running reassignment has added may lead already, or be the only one with all records. So it
  // leaves as the others do, when the new replicas are in sync.
  const mayHaveRecords = (replica: number): boolean =>
    own.includes(replica) ||
    partition.isr.includes(replica) ||
    partition.elr.includes(replica) ||
    partition.leader === leaderNone;
  const removing = partition.replicas.filter((replica) => !target.includes(replica) && mayHaveRecords(replica));
  const adding = target.filter((replica) => !own.includes(replica));
  return rules.change(topic, index, {
    targetReplicas: [...target, ...removing],
    targetAdding: adding,
    targetRemoving: removing,
  });
}

function cancelReassignment(
  rules: TopicRules,
  topic: TopicImage,
  index: number,
  partition: PartitionImage,
): MetadataRecordInit | Refusal | null {
  if (!partition.isReassigning) return refusal(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, null);
  const replicas = partition.replicas.filter((replica) => !partition.addingReplicas.includes(replica));
  const isr = partition.isr.filter((replica) => !partition.addingReplicas.includes(replica));
  if (isr.length === 0 && !rules.isUncleanElectionAllowed(topic)) {
    return refusal(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `The reassignment of ${topic.name}-${index} cannot be cancelled: none of the previous replicas is in sync.`,
    );
  }
  const dropsCopy = isr.length > 0 && isr.length < partition.isr.length;
  if (dropsCopy && isr.every((replica) => rules.isDamaged(topic, index, replica))) {
    return refusal(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `The reassignment of ${topic.name}-${index} cannot be cancelled: the previous replicas in sync are damaged. Wait for their repair.`,
    );
  }
  return rules.change(topic, index, {
    targetIsr: isr.length > 0 ? isr : replicas.slice(0, 1),
    targetReplicas: replicas,
    targetAdding: [],
    targetRemoving: [],
  });
}
