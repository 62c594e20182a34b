// Asks the brokers how their tiering does, and has them take a bucket over or skip gaps. Only Blumfeld's brokers can.
import type { Admin } from "@blumfeld/client";
import { ApiKey, ErrorCode, errorOf, type RequestInitOf } from "@blumfeld/core/protocol";
import type { RemoteGap } from "@blumfeld/core/tiering";
import { OperationFailure } from "../base/failure.ts";
import { briefly } from "../diagnosis/sampling.ts";

export interface TieringState {
  readonly brokerId: number;
  /** The bucket or directory. */
  readonly place: string;
  /** Why the broker only reads the bucket; null if it does not. */
  readonly refusal: string | null;
  readonly failures: readonly {
    readonly task: string;
    readonly partitions: readonly string[];
    readonly error: string;
  }[];
  /** In the partitions that the broker leads. */
  readonly gaps: readonly RemoteGap[];
  /** The partitions whose comparison with the bucket has not ended yet. */
  readonly unauditedCount: number;
}

export interface TieringStates {
  /** Those of the brokers that have a bucket. */
  readonly states: readonly TieringState[];
  /** Why each of the brokers that did not tell has not. */
  readonly errors: readonly string[];
}

/** A broker checks each segment of a gap, and writes a record for it. */
const changeMsMax = 120_000;

/** `auditsBucket`: whether the brokers list the bucket first. Otherwise they tell what they know. */
export async function describeTiering(admin: Admin, auditsBucket: boolean): Promise<TieringStates> {
  const { nodes } = await admin.describeCluster();
  const states: TieringState[] = [];
  const errors: string[] = [];
  const ask = async (brokerId: number): Promise<void> => {
    const request = { topics: [], describesTiering: true, auditsBucket };
    const told = await admin.request({ nodeId: brokerId }, ApiKey.DescribeLogDirs, request, briefly);
    if (told.errorCode !== ErrorCode.NONE) throw new Error(errorOf(told.errorCode).name);
    if (told.bucketPlace === null) return;
    states.push({
      brokerId,
      place: told.bucketPlace,
      refusal: told.bucketRefusal,
      failures: told.tieringFailures,
      gaps: told.tieringGaps.map((gap) => ({
        ...gap,
        startOffset: Number(gap.startOffset),
        endOffset: Number(gap.endOffset),
      })),
      unauditedCount: told.unauditedCount,
    });
  };
  await Promise.all(
    nodes.map(({ nodeId }) => ask(nodeId).catch((error: Error) => errors.push(`broker ${nodeId}: ${error.message}`))),
  );
  return { states: states.sort((one, other) => one.brokerId - other.brokerId), errors };
}

/** Resolves with false if the broker's cluster owned the bucket already. */
export async function takeBucketOver(admin: Admin, brokerId: number): Promise<boolean> {
  return (await change(admin, brokerId, "take the bucket over", { dirs: [], takesBucket: true })) > 0;
}

/** Resolves with the number of segments that were still missing, and are skipped now. */
export function skipGaps(admin: Admin, brokerId: number, gaps: readonly RemoteGap[]): Promise<number> {
  return change(admin, brokerId, "skip the gaps", { dirs: [], skippedGaps: gaps });
}

async function change(
  admin: Admin,
  nodeId: number,
  what: string,
  request: RequestInitOf<typeof ApiKey.AlterReplicaLogDirs>,
): Promise<number> {
  const told = await admin.request({ nodeId }, ApiKey.AlterReplicaLogDirs, request, { timeoutMs: changeMsMax });
  if (told.bucketError !== null)
    throw new OperationFailure(
      `broker ${nodeId} could not ${what}: ${told.bucketError}`,
      "`blum doctor` shows the state of the store; then run the command again",
    );
  // A refusal for lack of permission is told for each partition, and this request names none.
  if (told.bucketChangeCount < 0)
    throw new OperationFailure(
      `broker ${nodeId} refused to ${what}`,
      "ask as a user with the Alter permission on the cluster",
    );
  return told.bucketChangeCount;
}
