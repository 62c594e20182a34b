// Looks up unknown positions: the beginning or end of a log, an offset counted from the end, or the offset for a timestamp. Each partition's `reset` says
// which.

import { KafkaError } from "../base/errors.ts";
import { type LookupOptions, lookUpOffsets, offsetSpecs } from "../base/offset-lookup.ts";
import { passedOverWarning } from "../base/passed-over.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { AssignedPartition, ResetTarget } from "./assigned-partition.ts";
import { gapBetween, type PositionGap } from "./position-gap.ts";

/**
 * Looks up the offset at which each partition should continue, and sets the partition's position to it. Resolves with the number of buffered bytes dropped, or
 * with the error; after an error the offsets are looked up again later.
 */
export async function lookUpPositions(
  cluster: ClusterClient,
  partitions: readonly AssignedPartition[],
  options: LookupOptions,
  onGap?: (gap: PositionGap) => void,
): Promise<number | KafkaError> {
  const { context, metadata } = cluster;
  const asked = partitions.map((partition) => ({
    partition,
    generation: partition.generation,
    leaderEpoch: metadata.partition(partition.topic, partition.partition)?.leaderEpoch ?? -1,
  }));
  for (const partition of partitions) partition.isResetting = true;
  try {
    const questions = partitions.map(({ topic, partition, reset }) => ({
      topic,
      partition,
      timestamp: specOf(reset!),
    }));
    const answers = await lookUpOffsets(cluster, questions, options);
    // Partitions without a record at or after the timestamp start at the end.
    const missing = questions.filter((_, index) => answers[index]!.offset < 0);
    const toEnd = missing.map((question) => ({ ...question, timestamp: offsetSpecs.latest }));
    const ends = await lookUpOffsets(cluster, toEnd, options);
    const passesOver = (index: number): boolean => isPassingOver(partitions[index]!) && answers[index]!.offset > 0;
    const fromEnd = questions.filter((_, index) => beforeEndOf(partitions[index]!.reset) > 0 || passesOver(index));
    const toBeginning = fromEnd.map((question) => ({ ...question, timestamp: offsetSpecs.earliest }));
    const beginnings = await lookUpOffsets(cluster, toBeginning, options);
    let freedBytes = 0;
    const passedCounts = new Map<string, number>();
    asked.forEach(({ partition, generation, leaderEpoch }, index) => {
      if (partition.isRevoked || partition.generation !== generation) return;
      const { lost } = partition;
      const at = missing.indexOf(questions[index]!);
      const found = at < 0 ? answers[index]! : ends[at]!;
      if (partition.mayBeAdded && partition.reset === "latest" && found.offset > 0)
        context.programLogger.warn({ topic: partition.topic }, skipWarning(partition, found.offset));
      const beginning = beginnings[fromEnd.indexOf(questions[index]!)];
      if (beginning !== undefined && passesOver(index))
        passedCounts.set(partition.topic, (passedCounts.get(partition.topic) ?? 0) + found.offset - beginning.offset);
      if (beginning === undefined || passesOver(index))
        freedBytes += partition.seek(found.offset, found.leaderEpoch, true);
      else freedBytes += partition.seek(Math.max(beginning.offset, found.offset - beforeEndOf(partition.reset)));
      partition.leaderEpochChecked = leaderEpoch;
      const gap = lost === null ? null : gapBetween(partition, lost, partition.position);
      try {
        if (gap !== null) onGap?.(gap);
      } catch (error) {
        context.programLogger.warn({ error: String(error) }, "onGap has thrown");
      }
    });
    const groupId = partitions[0]?.client.groupId;
    for (const [topic, count] of passedCounts)
      if (count > 0) context.programLogger.warn({ groupId, topic, count }, passedOverWarning(groupId!, topic, count));
    return freedBytes;
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    for (const { partition, generation } of asked) {
      if (partition.generation !== generation) continue;
      partition.isResetting = false;
      partition.notBeforeMs = context.clock.monotonicMs() + context.options.retryBackoffMs;
    }
    return error;
  }
}

/** A partition that may have been added has a warning of its own. */
const isPassingOver = ({ isStartUnchosen, mayBeAdded, reset }: AssignedPartition): boolean =>
  isStartUnchosen && reset === "latest" && !mayBeAdded;

function skipWarning({ key }: AssignedPartition, offset: number): string {
  return (
    `the records before offset ${offset} of ${key} are skipped, because autoOffsetReset is "latest" and the group ` +
    "has offsets only in other partitions; if this one was added while the group was stopped, reset its offset to 0"
  );
}

function specOf(target: ResetTarget): number {
  if (target === "earliest") return offsetSpecs.earliest;
  return target === "latest" || "beforeEnd" in target ? offsetSpecs.latest : target.timestamp;
}

function beforeEndOf(target: ResetTarget | null): number {
  return target !== null && typeof target === "object" && "beforeEnd" in target ? target.beforeEnd : 0;
}
