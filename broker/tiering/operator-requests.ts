// What `blum doctor` and `blum tier` ask of a broker, in Blumfeld's own tags of DescribeLogDirs and AlterReplicaLogDirs.
import { within } from "@blumfeld/core/base";
import type { ApiKey, DescribeLogDirsResponseInit, RequestOf } from "@blumfeld/core/protocol";
import type { BrokerParts } from "../parts.ts";

export type TieringParts = Pick<BrokerParts, "ownership" | "tieredStorage" | "timers">;

/** An audit that takes longer continues, and the response counts the partitions that it lacks. */
const auditMsMax = 3000;

/** `isAudit`: whether to look at the bucket first. Otherwise the broker tells what it knows. */
export async function describeTiering(
  { ownership, tieredStorage, timers }: TieringParts,
  isAudit: boolean,
): Promise<Partial<DescribeLogDirsResponseInit>> {
  if (ownership === null || tieredStorage === null) return {};
  const { audit, failures } = tieredStorage;
  if (isAudit) await within(timers, auditMsMax, Promise.all([ownership.refresh(), audit.runAll()]));
  const { place, problem, refusal } = ownership;
  const ofOwnership = problem === null ? [] : [{ task: "ownership", partitions: [], error: problem }];
  return {
    bucketPlace: place,
    bucketRefusal: refusal,
    tieringFailures: [...failures.current(), ...ofOwnership],
    tieringGaps: audit.gaps(),
    unauditedCount: audit.runningCount,
  };
}

/** Hands the bucket over to this cluster, or skips gaps. */
export async function changeBucket(
  { ownership, partitions, tieredStorage }: Pick<BrokerParts, "ownership" | "partitions" | "tieredStorage">,
  { skippedGaps, takesBucket }: RequestOf<typeof ApiKey.AlterReplicaLogDirs>,
): Promise<{ bucketChangeCount: number; bucketError: string | null }> {
  if (ownership === null || tieredStorage === null) return { bucketChangeCount: -1, bucketError: null };
  let bucketChangeCount = 0;
  try {
    if (takesBucket && (await ownership.takeOver())) bucketChangeCount++;
    for (const { endOffset, partition: index, startOffset, topic } of skippedGaps) {
      const partition = partitions.get(topic, index);
      if (partition?.isLeader !== true) return { bucketChangeCount, bucketError: `it does not lead ${topic}-${index}` };
      bucketChangeCount += await tieredStorage.audit.skip(partition, Number(startOffset), Number(endOffset));
    }
    return { bucketChangeCount, bucketError: null };
  } catch (error) {
    return { bucketChangeCount, bucketError: (error as Error).message };
  }
}
