// DescribeLogDirs v1–5 (KIP-113): every log directory with its partitions, or with the requested ones. v3+ has an error for the whole request, v4+ the size of
// the file system (KIP-827), v5+ whether the directory is cordoned (KIP-1066). Other brokers ask with a tag of Blumfeld's own how far replicas are compacted.
import { DiskError } from "@blumfeld/core/base";
import { metadataVersions } from "@blumfeld/core/controller";
import type { PartitionLog } from "@blumfeld/core/log";
import { clusterMetadataTopic } from "@blumfeld/core/model";
import { type ApiKey, type DescribeLogDirsResponseInit, ErrorCode, type RequestOf } from "@blumfeld/core/protocol";
import type { Handler, RequestContext } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import type { ShareLosses } from "../coordinators/share-losses.ts";
import { answerComplaint, describeDamage, type HealingRequestParts } from "../healing/healing-requests.ts";
import type { BrokerParts } from "../parts.ts";
import { describeTiering, type TieringParts } from "../tiering/operator-requests.ts";

type Parts = Pick<
  BrokerParts,
  "replication" | "cleanedOffsets" | "authorizer" | "logManager" | "disk" | "metadata" | "coreLimit"
> &
  Pick<BrokerParts, "publishedPorts" | "unreachablePeers"> &
  TieringParts &
  HealingRequestParts;
type Directory = DescribeLogDirsResponseInit["results"][number];

/** Kafka's value for the size of a file system if that size is unknown. */
const bytesUnknown = -1;

export function createDescribeLogDirsHandler(
  parts: Parts,
  losses: ShareLosses,
): Handler<typeof ApiKey.DescribeLogDirs> {
  return (request, context) => {
    if (request.suspect !== null) return answerComplaint(parts, request, context as RequestContext);
    if (request.replicaId >= 0) {
      const { ClusterAction } = AclOperation;
      const isAllowed = parts.authorizer.authorize(context, ClusterAction, ResourceType.Cluster, clusterResourceName);
      // A refusal has the list too, because a response without it would tell the other broker not to wait for this one.
      const cleanedOffsets = (isAllowed && parts.cleanedOffsets?.reportsFor(request.replicaId)) || [];
      const errorCode = isAllowed ? ErrorCode.NONE : ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
      return { throttleTimeMs: 0, errorCode, results: [], cleanedOffsets };
    }
    if (!parts.authorizer.authorize(context, AclOperation.Describe, ResourceType.Cluster, clusterResourceName)) {
      return { throttleTimeMs: 0, errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, results: [] };
    }
    const isAskedFor = askedPartitions(request);
    const byDirectory = new Map<string, Map<string, PartitionLog[]>>();
    // A replica that is being moved appears in both directories (KIP-113). This map has the lag of its log in the new directory.
    const lagOf = new Map<PartitionLog, number>();
    for (const { future, lag } of parts.logManager.replicaMoves()) lagOf.set(future, lag);
    for (const log of [...parts.logManager.logs(), ...lagOf.keys()]) {
      const { topic } = log.topicPartition;
      if (topic === clusterMetadataTopic || !isAskedFor(log)) continue;
      let topics = byDirectory.get(log.directory);
      if (topics === undefined) {
        topics = new Map();
        byDirectory.set(log.directory, topics);
      }
      const logs = topics.get(topic);
      if (logs === undefined) topics.set(topic, [log]);
      else logs.push(log);
    }
    const results = parts.logManager.directories.map(({ isOffline, path }) =>
      isOffline ? offlineDirectory(path) : describedDirectory(parts, path, byDirectory.get(path) ?? new Map(), lagOf),
    );
    const bucket = parts.replication?.bucket;
    const ofBucket = bucket && { bucketProblem: bucket.problem, heldBackClientIds: bucket.heldBack.clientIds };
    const compactionWaits = parts.cleanedOffsets?.waits() ?? [];
    const shareLosses = losses
      .recent()
      .filter(({ groupId }) => parts.authorizer.authorize(context, AclOperation.Describe, ResourceType.Group, groupId));
    const response = {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      results,
      compactionWaits,
      shareLosses,
      coreLimit: parts.coreLimit?.() ?? null,
      publishedPorts: parts.publishedPorts?.list() ?? [],
      unreachablePeers: parts.unreachablePeers?.list() ?? [],
      ...ofBucket,
    };
    if (!request.describesTiering && !request.describesDamage) return response;
    return Promise.all([
      request.describesTiering ? describeTiering(parts, request.auditsBucket) : {},
      request.describesDamage ? describeDamage(parts) : null,
    ]).then(([tiering, damageReport]) => ({ ...response, ...tiering, damageReport }));
  };
}

/** Returns a function that says whether the request asks about the partition of a given log. */
function askedPartitions({ topics }: RequestOf<typeof ApiKey.DescribeLogDirs>): (log: PartitionLog) => boolean {
  if (topics === null) return () => true;
  const asked = new Map<string, Set<number>>();
  for (const { partitions, topic } of topics) asked.set(topic, new Set([...(asked.get(topic) ?? []), ...partitions]));
  return ({ topicPartition: { partition, topic } }) => asked.get(topic)?.has(partition) === true;
}

function offlineDirectory(logDir: string): Directory {
  return { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, logDir, topics: [] };
}

function describedDirectory(
  parts: Parts,
  logDir: string,
  byTopic: ReadonlyMap<string, readonly PartitionLog[]>,
  lagOf: ReadonlyMap<PartitionLog, number>,
): Directory {
  const isCordoningOn = parts.metadata.image.features.metadataVersion >= metadataVersions.cordonedDirectories;
  const outlook = parts.logManager.spaceOf(logDir).outlook();
  return {
    errorCode: ErrorCode.NONE,
    logDir,
    topics: [...byTopic].map(([name, logs]) => ({
      name,
      partitions: logs.map((log) => ({
        partitionIndex: log.topicPartition.partition,
        partitionSize: log.sizeBytes,
        offsetLag: lagOf.get(log) ?? Math.max(log.highWatermark - log.logEndOffset, 0),
        isFutureKey: lagOf.has(log),
      })),
    })),
    totalBytes: bytesOr(() => parts.disk.totalBytes(logDir)),
    // The reserve is not usable, so that tools which plan or forecast by this figure stop where producers do.
    usableBytes: outlook?.usableBytes ?? bytesOr(() => parts.disk.freeBytes(logDir)),
    isRefusingProducers: parts.logManager.isRefusingProducers(logDir),
    fullInMs: outlook?.fullInMs ?? -1,
    isCordoned: isCordoningOn && parts.logManager.isCordoned(logDir),
  };
}

function bytesOr(read: () => number): number {
  try {
    const bytes = read();
    // The size of a disk in memory is not limited, so it is reported as unknown.
    return bytes >= Number.MAX_SAFE_INTEGER ? bytesUnknown : bytes;
  } catch (error) {
    if (error instanceof DiskError) return bytesUnknown;
    throw error;
  }
}
