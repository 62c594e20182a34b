// Decides whether an active replica should not lead: its disk is sick, its followers cannot reach it, its log is
// damaged, or the operator has demoted its broker. Such a replica still leads if no other one can.
import { demotionSetting, isDemoting } from "../../model/settings/index.ts";
import { type MetadataImage, type PartitionImage, replicaDirectory, type TopicImage } from "../image/index.ts";
import type { DecideContext, HealthSpan } from "./decision.ts";

const demotedUnfitness = 1;
const damagedUnfitness = 2;
const sickUnfitness = 4;

export function isDemoted(image: MetadataImage, brokerId: number): boolean {
  return isDemoting(image.configs.broker(String(brokerId)).get(demotionSetting));
}

export function hasSickDirectory(
  { brokerHealth }: DecideContext,
  partition: PartitionImage,
  replica: number,
  span: HealthSpan,
): boolean {
  const directory = replicaDirectory(partition, replica);
  return directory !== null && brokerHealth?.isDirectorySick(replica, directory, span) === true;
}

export function isSick(context: DecideContext, partition: PartitionImage, replica: number, span: HealthSpan): boolean {
  if (hasSickDirectory(context, partition, replica, span)) return true;
  // If only some followers cannot reach it, the fault is probably theirs, and they will leave the in-sync replicas.
  const others = (partition.isr.length > 1 ? partition.isr : [...partition.isr, ...partition.elr]).filter(
    (other) => other !== replica,
  );
  const isCutOff = (other: number): boolean => context.brokerHealth?.isUnreachable(replica, other, span) === true;
  return others.length > 0 && others.every(isCutOff);
}

/**
 * The higher, the less the replica should lead; 0 if nothing speaks against it. A leader gives way only to a replica
 * with a lower number. A sickness counts for a while after its end, except for the leader, so that leadership does not flap.
 */
export function unfitness(context: DecideContext, topic: TopicImage, partitionId: number, replica: number): number {
  const partition = topic.partitions[partitionId]!;
  // A damaged replica still takes writes and serves most of its log, so it is better than a sick one.
  const ofDamage = context.brokerHealth?.isDamaged(replica, topic.id, partitionId) === true ? damagedUnfitness : 0;
  if (isSick(context, partition, replica, replica === partition.leader ? "now" : "recently"))
    return sickUnfitness + ofDamage;
  return ofDamage + (isDemoted(context.image, replica) ? demotedUnfitness : 0);
}
