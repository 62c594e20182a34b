// The admin client's functions for the cluster: its nodes, metadata quorum, features and log directories.
import type { Uuid } from "@blumfeld/core/base";
import { type ClusterRole, numberFromInt64 } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { KafkaError } from "../base/errors.ts";
import { controllerEndpoints } from "../connection/cluster-client.ts";
import { type AdminCalls, type CallOptions, type ItemResult, itemError, orOlder, throwCode } from "./calls.ts";
import { operationBits, serverTimeoutMs } from "./topics.ts";

/** One broker or controller. */
export interface NodeDescription {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  /** Whether the broker is fenced. Null if `includeFencedBrokers` was not set, or if the cluster is older than Kafka 4.0. */
  readonly isFenced: boolean | null;
}

/** The cluster as described by a broker. */
export interface ClusterDescription {
  readonly clusterId: string;
  /** The id of a broker that accepts the requests for the controller. With KRaft, that broker forwards them to the active controller. -1: none. */
  readonly controllerId: number;
  readonly nodes: readonly NodeDescription[];
  /**
   * The operations that this user may do on the cluster, as a bit mask: bit N stands for the operation with the number N in `aclOperations`. Null if not
   * requested.
   */
  readonly authorizedOperations: number | null;
  /** Only a Blumfeld cluster that is not a primary has this. A program should then change nothing outside the cluster. */
  readonly role?: ClusterRole;
}

export interface DescribeClusterOptions extends CallOptions {
  readonly includeFencedBrokers?: boolean;
  readonly includeAuthorizedOperations?: boolean;
}

/** A voter or observer of the metadata quorum. */
export interface QuorumReplica {
  readonly replicaId: number;
  readonly directoryId: Uuid;
  readonly logEndOffset: number;
  /** When this replica last fetched from the quorum's leader, in milliseconds since 1970; -1 if not reported. */
  readonly lastFetchMs: number;
  readonly lastCaughtUpMs: number;
}

/** The metadata quorum: its leader, voters and observers, and how far each has read the log. */
export interface QuorumDescription {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  readonly voters: readonly QuorumReplica[];
  readonly observers: readonly QuorumReplica[];
  readonly nodes: readonly {
    readonly nodeId: number;
    readonly listeners: readonly { readonly name: string; readonly host: string; readonly port: number }[];
  }[];
}

/** A feature of the cluster: its levels that the answering node supports, and its finalized level. */
export interface FeatureDescription {
  readonly name: string;
  /** The levels that the answering node supports; null if that node does not know the feature. */
  readonly supported: { readonly min: number; readonly max: number } | null;
  /** The finalized level, which is in effect in the whole cluster; 0: the feature is off. */
  readonly finalized: number;
}

/** All features of the cluster. */
export interface FeaturesDescription {
  readonly epoch: number;
  readonly features: readonly FeatureDescription[];
}

/** The new level for a feature. */
export interface FeatureUpdate {
  readonly feature: string;
  /** The new level; 0 turns the feature off. */
  readonly level: number;
  /**
   * Whether the level may become lower. "upgrade" (default): no. "safe-downgrade": only if no metadata is lost. "unsafe-downgrade": even if metadata is lost.
   */
  readonly upgradeType?: "upgrade" | "safe-downgrade" | "unsafe-downgrade";
}

/** A log directory of a broker: its disk space and its replicas. */
export interface LogDirDescription extends ItemResult {
  readonly brokerId: number;
  readonly path: string;
  /** The size of the directory's volume in bytes; null if the broker does not report it. */
  readonly totalBytes: number | null;
  readonly usableBytes: number | null;
  /** Whether the directory gets no new replicas (`cordoned.log.dirs`, KIP-1066). False if the broker is too old to report it. */
  readonly isCordoned: boolean;
  readonly replicas: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly sizeBytes: number;
    readonly offsetLag: number;
    /** Whether the replica is still being moved into this directory from another one. */
    readonly isFuture: boolean;
  }[];
}

/** Which replicas to describe. */
export interface DescribeLogDirsOptions extends CallOptions {
  /**
   * Describes only the replicas of these partitions. With an empty list, the result has the directories and their disk space, but no replicas. Default: all
   * partitions.
   */
  readonly topics?: readonly { readonly name: string; readonly partitions: readonly number[] }[];
}

const upgradeTypes = { upgrade: 1, "safe-downgrade": 2, "unsafe-downgrade": 3 } as const;
const clusterMetadataTopic = "__cluster_metadata";

/**
 * Converts a 64-bit integer from an answer, such as an offset, a time or a size. Returns -1 if it is too large for a JavaScript number, which never happens
 * with these values.
 */
function toNumber(value: bigint): number {
  return numberFromInt64(value) ?? -1;
}

export function describeCluster(calls: AdminCalls, options: DescribeClusterOptions): Promise<ClusterDescription> {
  const plain = () =>
    orOlder(
      () => describeByItself(calls, options, false),
      () => describeByMetadata(calls, options),
    );
  return options.includeFencedBrokers === true ? orOlder(() => describeByItself(calls, options, true), plain) : plain();
}

async function describeByItself(
  calls: AdminCalls,
  options: DescribeClusterOptions,
  includeFencedBrokers: boolean,
): Promise<ClusterDescription> {
  const isController = calls.cluster.context.options.endpointType === "controller";
  const body = {
    includeClusterAuthorizedOperations: options.includeAuthorizedOperations === true,
    includeFencedBrokers,
    ...(isController ? { endpointType: controllerEndpoints } : {}),
  };
  const answer = await calls.any(ApiKey.DescribeCluster, body, options, (all) =>
    throwCode(all.errorCode, "DescribeCluster", all.errorMessage),
  );
  return {
    ...(answer.role ? { role: answer.role as ClusterRole } : {}),
    clusterId: answer.clusterId,
    controllerId: answer.controllerId,
    nodes: answer.brokers
      .map(({ brokerId, host, port, rack, isFenced }) => ({
        nodeId: brokerId,
        host,
        port,
        rack,
        isFenced: includeFencedBrokers ? isFenced : null,
      }))
      .sort((one, other) => one.nodeId - other.nodeId),
    authorizedOperations: operationBits(answer.clusterAuthorizedOperations),
  };
}

/** Describes the cluster with a Metadata request, for brokers before Kafka 2.8, which do not support DescribeCluster. */
async function describeByMetadata(calls: AdminCalls, options: DescribeClusterOptions): Promise<ClusterDescription> {
  const includeClusterAuthorizedOperations = options.includeAuthorizedOperations === true;
  const answer = await calls.any(ApiKey.Metadata, { topics: [], includeClusterAuthorizedOperations }, options);
  return {
    clusterId: answer.clusterId ?? "",
    controllerId: answer.controllerId,
    nodes: answer.brokers
      .map(({ nodeId, host, port, rack }) => ({ nodeId, host, port, rack, isFenced: null }))
      .sort((one, other) => one.nodeId - other.nodeId),
    authorizedOperations: operationBits(answer.clusterAuthorizedOperations),
  };
}

export async function describeQuorum(calls: AdminCalls, options: CallOptions): Promise<QuorumDescription> {
  const body = { topics: [{ topicName: clusterMetadataTopic, partitions: [{ partitionIndex: 0 }] }] };
  const answer = await calls.any(ApiKey.DescribeQuorum, body, options, (all) => {
    throwCode(all.errorCode, "DescribeQuorum", all.errorMessage);
    const partition = all.topics[0]?.partitions[0];
    throwCode(partition?.errorCode ?? -1, "DescribeQuorum", partition?.errorMessage);
  });
  const partition = answer.topics[0]!.partitions[0]!;
  const replicas = (states: typeof partition.currentVoters): QuorumReplica[] =>
    states.map((state) => ({
      replicaId: state.replicaId,
      directoryId: state.replicaDirectoryId,
      logEndOffset: toNumber(state.logEndOffset),
      lastFetchMs: toNumber(state.lastFetchTimestamp),
      lastCaughtUpMs: toNumber(state.lastCaughtUpTimestamp),
    }));
  return {
    leaderId: partition.leaderId,
    leaderEpoch: partition.leaderEpoch,
    highWatermark: toNumber(partition.highWatermark),
    voters: replicas(partition.currentVoters),
    observers: replicas(partition.observers),
    nodes: answer.nodes,
  };
}

export async function describeFeatures(
  calls: AdminCalls,
  options: CallOptions & { readonly nodeId?: number },
): Promise<FeaturesDescription> {
  const body = { clientSoftwareName: "blumfeld", clientSoftwareVersion: calls.cluster.context.softwareVersion };
  const check = (all: { readonly errorCode: number }): void => throwCode(all.errorCode, "ApiVersions");
  const answer = await (options.nodeId === undefined
    ? calls.any(ApiKey.ApiVersions, body, options, check)
    : calls.broker(options.nodeId, ApiKey.ApiVersions, body, options, check));
  const levels = new Map(answer.finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel]));
  const supported = new Map(
    answer.supportedFeatures.map(({ name, minVersion, maxVersion }) => [name, { min: minVersion, max: maxVersion }]),
  );
  const names = [...new Set([...levels.keys(), ...supported.keys()])].sort();
  return {
    epoch: toNumber(answer.finalizedFeaturesEpoch),
    features: names.map((name) => ({
      name,
      supported: supported.get(name) ?? null,
      finalized: levels.get(name) ?? 0,
    })),
  };
}

/** Upgrades or downgrades features. Applies all updates or none. Rejects with the error of the first feature that is refused. */
export async function updateFeatures(
  calls: AdminCalls,
  updates: readonly FeatureUpdate[],
  options: CallOptions & { readonly validateOnly?: boolean },
): Promise<void> {
  const body = {
    timeoutMs: serverTimeoutMs(calls, options),
    featureUpdates: updates.map(({ feature, level, upgradeType }) => ({
      feature,
      maxVersionLevel: level,
      upgradeType: upgradeTypes[upgradeType ?? "upgrade"],
    })),
    validateOnly: options.validateOnly ?? false,
  };
  await calls.controller(ApiKey.UpdateFeatures, body, options, (all) => {
    throwCode(all.errorCode, "UpdateFeatures", all.errorMessage);
    for (const result of all.results) throwCode(result.errorCode, `feature ${result.feature}`, result.errorMessage);
  });
}

/** Describes the log directories of these brokers; null: of all brokers. For a broker that cannot be reached, the result has one entry with the error. */
export async function describeLogDirs(
  calls: AdminCalls,
  brokerIds: readonly number[] | null,
  options: DescribeLogDirsOptions,
): Promise<LogDirDescription[]> {
  const ids = brokerIds ?? (await calls.brokerIds(options));
  const topics = options.topics?.map(({ name, partitions }) => ({ topic: name, partitions })) ?? null;
  await calls.learnBrokers(options);
  const described = await Promise.all(
    ids.map(async (brokerId): Promise<LogDirDescription[]> => {
      try {
        const answer = await calls.broker(brokerId, ApiKey.DescribeLogDirs, { topics }, options, (all) =>
          throwCode(all.errorCode, `log directories of broker ${brokerId}`),
        );
        return answer.results.map((dir) => ({
          brokerId,
          path: dir.logDir,
          totalBytes: dir.totalBytes < 0n ? null : Number(dir.totalBytes),
          usableBytes: dir.usableBytes < 0n ? null : Number(dir.usableBytes),
          isCordoned: dir.isCordoned,
          error: itemError(dir.errorCode, `${dir.logDir} of broker ${brokerId}`),
          replicas: dir.topics.flatMap((topic) =>
            topic.partitions.map((partition) => ({
              topic: topic.name,
              partition: partition.partitionIndex,
              sizeBytes: toNumber(partition.partitionSize),
              offsetLag: toNumber(partition.offsetLag),
              isFuture: partition.isFutureKey,
            })),
          ),
        }));
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        return [{ brokerId, path: "", totalBytes: null, usableBytes: null, isCordoned: false, replicas: [], error }];
      }
    }),
  );
  return described.flat();
}
