// What operators and readers ask about damage, in Blumfeld's own tags of DescribeLogDirs and AlterReplicaLogDirs.
import { type Disk, DiskError, sum } from "@blumfeld/core/base";
import { parsePartitionFolder } from "@blumfeld/core/log";
import { clusterMetadataTopic } from "@blumfeld/core/model";
import {
  type AlterReplicaLogDirsRequest,
  type DescribeLogDirsRequest,
  type DescribeLogDirsResponseInit,
  ErrorCode,
} from "@blumfeld/core/protocol";
import { type RequestContext, RequestError } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";

export type HealingRequestParts = Pick<
  BrokerParts,
  "healing" | "authorizer" | "cluster" | "metadata" | "partitions" | "logManager" | "disk"
>;
type Report = NonNullable<DescribeLogDirsResponseInit["damageReport"]>;

export async function describeDamage({ cluster, disk, healing, logManager }: HealingRequestParts): Promise<Report> {
  const { journal, repairs, scrubber } = healing;
  const online = logManager.directories.filter(({ isOffline }) => !isOffline);
  const strayFolders = (await Promise.all(online.map(({ path }) => strayFoldersIn(disk, path)))).flat();
  const ofMetadata = (cluster.metadataDamage?.() ?? []).map((range) => ({
    ...range,
    topic: clusterMetadataTopic,
    partition: 0,
  }));
  return {
    ...scrubber.progress,
    isScrubbing: healing.isScrubbing,
    lastPassMs: Math.floor(journal.lastPassMs),
    ranges: [...ofMetadata, ...repairs.ranges(), ...scrubber.failures(), ...journal.recent()],
    strayFolders,
    failedMoves: [...logManager.health.failedMoves.values()].map(({ directory, reason, topicPartition }) => ({
      ...topicPartition,
      path: directory,
      reason,
    })),
  };
}

async function strayFoldersIn(disk: Disk, directory: string): Promise<{ path: string; sizeBytes: number }[]> {
  const found = [];
  for (const { isDirectory, name } of await disk.listDirectoryAsync(directory)) {
    const folder = isDirectory ? parsePartitionFolder(name) : null;
    // `blum cluster recover` keeps the earlier metadata under such a name.
    if (folder?.state !== "stray" || folder.topicPartition.topic === clusterMetadataTopic) continue;
    const path = `${directory}/${name}`;
    try {
      const segments = (await disk.listDirectoryAsync(path)).filter((file) => file.name.endsWith(".log"));
      found.push({ path, sizeBytes: sum(segments, (file) => disk.status(`${path}/${file.name}`)?.sizeBytes ?? 0) });
    } catch (error) {
      if (!(error instanceof DiskError && error.code === "ENOENT")) throw error;
    }
  }
  return found;
}

/** Every response has a verdict, because its absence tells the reader that this broker cannot check. */
export async function answerComplaint(
  { authorizer, healing, partitions }: HealingRequestParts,
  { replicaId, suspect }: DescribeLogDirsRequest,
  context: RequestContext,
): Promise<DescribeLogDirsResponseInit> {
  const { offset, partition: index, topic } = suspect!;
  const response = (errorCode: number, verdict = "busy") => ({ throttleTimeMs: 0, errorCode, results: [], verdict });
  const isFollower = replicaId >= 0;
  const isAllowed = isFollower
    ? authorizer.authorize(context, AclOperation.ClusterAction, ResourceType.Cluster, clusterResourceName)
    : authorizer.authorize(context, AclOperation.Read, ResourceType.Topic, topic);
  if (!isAllowed) return response(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  if (offset < 0 || offset > Number.MAX_SAFE_INTEGER) return response(ErrorCode.OFFSET_OUT_OF_RANGE);
  const partition = partitions.get(topic, index);
  const problem = partition?.fetchProblem(-1, false) ?? ErrorCode.NOT_LEADER_OR_FOLLOWER;
  if (problem !== ErrorCode.NONE || !(isFollower || healing.complaints.admit())) return response(problem);
  return response(ErrorCode.NONE, await healing.complaints.check(partition!, Number(offset)));
}

/** Begins a check, or gives a range up. */
export async function changeReplicas(
  { healing, metadata, partitions }: Pick<BrokerParts, "healing" | "metadata" | "partitions">,
  { givenUp, scrub }: AlterReplicaLogDirsRequest,
): Promise<void> {
  const unknown = scrub?.topics?.find((topic) => metadata.image.topics.get(topic) === undefined);
  if (unknown !== undefined)
    throw new RequestError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `the topic ${unknown} does not exist`);
  if (scrub !== null) healing.scrub(scrub.topics);
  if (givenUp === null) return;
  const { endOffset, isForced, partition: index, startOffset, topic } = givenUp;
  const partition = partitions.get(topic, index);
  if (!partition?.log)
    throw new RequestError(ErrorCode.REPLICA_NOT_AVAILABLE, `it has no online replica of ${topic}-${index}`);
  await healing.repairs.giveUp(partition, { startOffset: Number(startOffset), endOffset: Number(endOffset) }, isForced);
}
