// Moves leadership away from a broker that is alive, but sick, damaged or demoted. No data moves.

import type { MetadataRecordInit } from "../../protocol/index.ts";
import { replicaDirectory, type TopicImage } from "../image/index.ts";
import { type DecideContext, type Decision, decisionOf } from "./decision.ts";
import { hasSickDirectory, isSick } from "./fitness.ts";
import { TopicRules } from "./leaders.ts";

/**
 * Elects other leaders for the partitions that this broker should not lead. A replica on a full or hung disk also leaves
 * the ISR, if min.insync.replicas others remain, because every write with acks=all would wait for it.
 * The answer is the number of partitions that have got another leader.
 */
export function handOver(context: DecideContext, brokerId: number): Decision<number> {
  const rules = new TopicRules(context);
  const records: MetadataRecordInit[] = [];
  const isOther = (replica: number): boolean => replica !== brokerId && context.image.cluster.isActive(replica);
  let movedCount = 0;
  for (const topic of context.image.topics.byName.values())
    for (const [index, partition] of topic.partitions.entries()) {
      const { isr, leader } = partition;
      if (leader < 0 || !isr.includes(brokerId)) continue;
      const isAlone = isr.length === 1 && hasEligibleSuccessor(context, topic, index);
      const change = isAlone ? { targetIsr: [], mayLead: isOther } : { election: "fitter" as const };
      const election = leader === brokerId ? rules.change(topic, index, change) : null;
      const staysLeader = leader === brokerId && election === null;
      if (election !== null) movedCount++;
      const leavesIsr =
        !staysLeader &&
        hasSickDirectory(context, partition, brokerId, "now") &&
        isr.length > rules.minInsyncReplicasOf(topic);
      const targetIsr = isr.filter((replica) => replica !== brokerId);
      const record = leavesIsr ? rules.change(topic, index, { targetIsr }) : election;
      if (record !== null) records.push(record);
    }
  return decisionOf(movedCount, records);
}

/** Followers that cannot reach or read their leader soon leave the in-sync replicas. Those that are eligible can still lead. */
function hasEligibleSuccessor(context: DecideContext, topic: TopicImage, index: number): boolean {
  const partition = topic.partitions[index]!;
  const isDamaged = (replica: number): boolean => context.brokerHealth?.isDamaged(replica, topic.id, index) === true;
  const { cluster } = context.image;
  const isFit = (replica: number): boolean =>
    cluster.isActive(replica) &&
    cluster.isDirectoryOnline(replica, replicaDirectory(partition, replica)) &&
    !isSick(context, partition, replica, "recently");
  if (isSick(context, partition, partition.leader, "now")) return partition.elr.some(isFit);
  return isDamaged(partition.leader) && partition.elr.some((replica) => isFit(replica) && !isDamaged(replica));
}
