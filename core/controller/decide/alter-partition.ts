// AlterPartition: a partition's leader asks for a new ISR (KIP-497). The request has the broker epoch of each ISR member (KIP-841) and the leader's recovery
// state (KIP-704). The controller grants the request if it fits the current metadata, and answers with the partition's new state.

import { type AlterPartitionResponseInit, ErrorCode, type MetadataRecordInit } from "../../protocol/index.ts";
import {
  leaderRecovered,
  leaderRecovering,
  leaderUnchanged,
  type PartitionImage,
  type TopicImage,
} from "../image/index.ts";
import { staleBrokerRefusal } from "./brokers.ts";
import { type DecideContext, type Decision, DecisionRefused, decisionOf } from "./decision.ts";
import { hasSickDirectory } from "./fitness.ts";
import { TopicRules } from "./leaders.ts";

export interface WantedIsrMember {
  readonly brokerId: number;
  /** The broker epoch that the partition's leader knows for this replica; -1 if the leader does not know it. The epoch is then not checked. */
  readonly brokerEpoch: number;
}

export interface WantedPartition {
  readonly partitionIndex: number;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly leaderRecoveryState: number;
  readonly isr: readonly WantedIsrMember[];
}

export interface AlterPartitionInput {
  readonly brokerId: number;
  readonly brokerEpoch: number;
  readonly topics: readonly { readonly topicId: TopicImage["id"]; readonly partitions: readonly WantedPartition[] }[];
}

type TopicAnswer = AlterPartitionResponseInit["topics"][number];
type PartitionAnswer = TopicAnswer["partitions"][number];

/** Handles an AlterPartition request. Throws DecisionRefused if the request's broker epoch is not that of the broker's current registration. */
export function alterPartition(
  context: DecideContext,
  input: AlterPartitionInput,
): Decision<AlterPartitionResponseInit> {
  const stale = staleBrokerRefusal(context, input.brokerId, input.brokerEpoch);
  if (stale !== null) throw new DecisionRefused(stale.errorCode, stale.errorMessage ?? "");
  const rules = new TopicRules(context);
  const records: MetadataRecordInit[] = [];
  const topics = input.topics.map(({ topicId, partitions }): TopicAnswer => {
    const topic = context.image.topicsById.get(topicId);
    return {
      topicId,
      partitions: partitions.map((wanted) =>
        topic === undefined
          ? refused(wanted, ErrorCode.UNKNOWN_TOPIC_ID)
          : alterOne(context, rules, input.brokerId, topic, wanted, records),
      ),
    };
  });
  return decisionOf({ throttleTimeMs: 0, errorCode: ErrorCode.NONE, topics }, records);
}

function refused({ partitionIndex }: WantedPartition, errorCode: ErrorCode): PartitionAnswer {
  return { partitionIndex, errorCode, leaderId: 0, leaderEpoch: 0, isr: [], leaderRecoveryState: 0, partitionEpoch: 0 };
}

function alterOne(
  context: DecideContext,
  rules: TopicRules,
  brokerId: number,
  topic: TopicImage,
  wanted: WantedPartition,
  records: MetadataRecordInit[],
): PartitionAnswer {
  const { partitionIndex } = wanted;
  const before = topic.partitions[partitionIndex];
  if (before === undefined) return refused(wanted, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const problem = problemOf(context, brokerId, before, wanted);
  if (problem !== null) return refused(wanted, problem);
  // `handOver` takes a replica with a sick disk out unless it is needed. It looks caught up whenever the partition is idle.
  const returnsSick = ({ brokerId: replica }: WantedIsrMember): boolean =>
    !before.isr.includes(replica) && hasSickDirectory(context, before, replica, "now");
  if (before.isr.length >= rules.minInsyncReplicasOf(topic) && wanted.isr.some(returnsSick))
    return refused(wanted, ErrorCode.INELIGIBLE_REPLICA);
  const record = rules.change(topic, partitionIndex, {
    targetIsr: wanted.isr.map((member) => member.brokerId),
    targetLeaderRecoveryState: wanted.leaderRecoveryState,
  });
  if (record === null || record.type !== "PartitionChangeRecord") return granted(partitionIndex, before);
  records.push(record);
  const { value } = record;
  const leader = value.leader ?? leaderUnchanged;
  // The new ISR completes a reassignment that makes another broker the leader. The requesting broker, which led until now, gets this error because it must
  // replay the change before it sends another request.
  if (leader !== leaderUnchanged && leader !== brokerId) return refused(wanted, ErrorCode.NEW_LEADER_ELECTED);
  return granted(partitionIndex, {
    leader: leader === leaderUnchanged ? before.leader : leader,
    leaderEpoch: leader === leaderUnchanged ? before.leaderEpoch : before.leaderEpoch + 1,
    partitionEpoch: before.partitionEpoch + 1,
    isr: value.isr ?? before.isr,
    leaderRecoveryState: value.leaderRecoveryState ?? before.leaderRecoveryState,
  });
}

function granted(
  partitionIndex: number,
  after: Pick<PartitionImage, "leader" | "leaderEpoch" | "partitionEpoch" | "isr" | "leaderRecoveryState">,
): PartitionAnswer {
  const { isr, leader, leaderEpoch, leaderRecoveryState, partitionEpoch } = after;
  const errorCode = ErrorCode.NONE;
  return { partitionIndex, errorCode, leaderId: leader, leaderEpoch, isr, leaderRecoveryState, partitionEpoch };
}

/**
 * The error code with which the new ISR is refused; null if the ISR is allowed. The checks are in Kafka's order. If the request has a newer leader epoch or
 * partition epoch than this node knows, another node has become the active controller, so the code is NOT_CONTROLLER.
 */
function problemOf(
  context: DecideContext,
  brokerId: number,
  partition: PartitionImage,
  wanted: WantedPartition,
): ErrorCode | null {
  if (wanted.leaderEpoch > partition.leaderEpoch || wanted.partitionEpoch > partition.partitionEpoch) {
    return ErrorCode.NOT_CONTROLLER;
  }
  if (wanted.leaderEpoch < partition.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH;
  if (brokerId !== partition.leader) return ErrorCode.INVALID_REQUEST;
  if (wanted.partitionEpoch < partition.partitionEpoch) return ErrorCode.INVALID_UPDATE_VERSION;
  const isr = wanted.isr.map((member) => member.brokerId);
  const isSubset = isr.every((replica) => partition.replicas.includes(replica));
  if (!isSubset || new Set(isr).size < isr.length || !isr.includes(partition.leader)) return ErrorCode.INVALID_REQUEST;
  const { leaderRecoveryState } = wanted;
  if (leaderRecoveryState !== leaderRecovered && leaderRecoveryState !== leaderRecovering) {
    return ErrorCode.INVALID_REQUEST;
  }
  if (leaderRecoveryState === leaderRecovering) {
    // While a leader recovers from an unclean election, no other replica can be in sync with it, so the ISR can have only one member. A leader that has
    // reported the end of its recovery cannot report that it is recovering again.
    if (isr.length > 1 || partition.leaderRecoveryState === leaderRecovered) return ErrorCode.INVALID_REQUEST;
  }
  return wanted.isr.every((member) => isEligible(context, member)) ? null : ErrorCode.INELIGIBLE_REPLICA;
}

/**
 * Whether this replica may be in the ISR. Its broker must be active. If the request names the broker's epoch, that must be the current one (KIP-841): after a
 * restart, a broker has a new epoch, and may have lost records that it had when it was in sync.
 */
function isEligible({ image }: DecideContext, { brokerEpoch, brokerId }: WantedIsrMember): boolean {
  if (!image.cluster.isActive(brokerId)) return false;
  return brokerEpoch === -1 || image.cluster.broker(brokerId)!.epoch === brokerEpoch;
}
