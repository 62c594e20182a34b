// Requests of other nodes to the active controller: registrations, heartbeats, changes of in-sync replicas, replica directories. Each needs ClusterAction on
// the cluster.
import {
  adoptTopic,
  alterPartition,
  assignReplicasToDirectories,
  type RegisteredEndpoint,
  registerBroker,
  registerController,
  type SupportedRange,
} from "@blumfeld/core/controller";
import { type ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { RequestError } from "../../base/request-context.ts";
import { AclOperation } from "../../base/security-interfaces.ts";
import { type ControllerHandler, requireOnCluster } from "./controller-requests.ts";

const throttleTimeMs = 0;

interface RequestedFeature {
  readonly name: string;
  readonly minSupportedVersion: number;
  readonly maxSupportedVersion: number;
}

function rangesOf(features: readonly RequestedFeature[]): ReadonlyMap<string, SupportedRange> {
  return new Map(
    features.map(({ maxSupportedVersion, minSupportedVersion, name }) => [
      name,
      { minVersion: minSupportedVersion, maxVersion: maxSupportedVersion },
    ]),
  );
}

export const onBrokerRegistration: ControllerHandler<typeof ApiKey.BrokerRegistration> = async (
  request,
  origin,
  parts,
) => {
  requireOnCluster(parts, origin, AclOperation.ClusterAction);
  if (request.isMigratingZkBroker) {
    throw new RequestError(ErrorCode.BROKER_ID_NOT_REGISTERED, "brokers of ZooKeeper clusters cannot register");
  }
  const { brokerId, clusterId, incarnationId, listeners, logDirs, rack } = request;
  const answer = await parts.controller.execute((context) =>
    registerBroker(context, {
      brokerId,
      clusterId,
      incarnationId,
      rack,
      endpoints: listeners,
      features: rangesOf(request.features),
      directories: logDirs,
      cordonedDirectories: null,
      previousBrokerEpoch: Number(request.previousBrokerEpoch),
      isOwnerHeard: parts.watch.isFencedAndHeard(brokerId),
    }),
  );
  return { throttleTimeMs, errorCode: answer.errorCode, brokerEpoch: answer.brokerEpoch };
};

export const onBrokerHeartbeat: ControllerHandler<typeof ApiKey.BrokerHeartbeat> = async (request, origin, parts) => {
  requireOnCluster(parts, origin, AclOperation.ClusterAction);
  const { brokerId, cordonedLogDirs, offlineLogDirs, wantFence, wantShutDown } = request;
  const { isCaughtUp, isFenced, shouldShutDown } = await parts.watch.heartbeat(
    {
      brokerId,
      wantFence,
      wantShutDown,
      brokerEpoch: Number(request.brokerEpoch),
      currentMetadataOffset: Number(request.currentMetadataOffset),
      offlineDirectories: offlineLogDirs,
      cordonedDirectories: cordonedLogDirs,
    },
    origin,
    request.leaderlessLogs?.map((log) => ({ ...log, endOffset: Number(log.endOffset) })) ?? null,
  );
  const { damagedReplicas, sickLogDirs: sickDirectories, unreachableBrokers } = request;
  const cutOffFrom = parts.watch.onHealth(brokerId, { sickDirectories, unreachableBrokers, damagedReplicas });
  const heedsDamage = damagedReplicas.length > 0;
  const answer = { throttleTimeMs, errorCode: ErrorCode.NONE, isCaughtUp, isFenced, shouldShutDown };
  return { ...answer, cutOffFrom, heedsDamage, committedOffset: BigInt(parts.watch.committedOffset) };
};

export const onAlterPartition: ControllerHandler<typeof ApiKey.AlterPartition> = (request, origin, parts) => {
  requireOnCluster(parts, origin, AclOperation.ClusterAction);
  const topics = request.topics.map(({ partitions, topicId }) => ({
    topicId,
    partitions: partitions.map((partition) => ({
      ...partition,
      // AlterPartition v2 sends only the ids of the in-sync replicas, not their broker epochs (KIP-841). With the epoch -1, the controller does not check a
      // replica's broker epoch.
      isr: [
        ...partition.newIsr.map((brokerId) => ({ brokerId, brokerEpoch: -1 })),
        ...partition.newIsrWithEpochs.map((member) => ({ ...member, brokerEpoch: Number(member.brokerEpoch) })),
      ],
    })),
  }));
  const { brokerId } = request;
  return parts.controller.execute((context) =>
    alterPartition(context, { brokerId, brokerEpoch: Number(request.brokerEpoch), topics }),
  );
};

export const onControllerRegistration: ControllerHandler<typeof ApiKey.ControllerRegistration> = async (
  request,
  origin,
  parts,
) => {
  requireOnCluster(parts, origin, AclOperation.ClusterAction);
  const { controllerId, features, incarnationId, listeners, zkMigrationReady } = request;
  const answer = await parts.controller.execute((context) =>
    registerController(context, {
      id: controllerId,
      incarnationId,
      zkMigrationReady,
      endpoints: new Map(listeners.map((endpoint: RegisteredEndpoint) => [endpoint.name, endpoint])),
      supportedFeatures: rangesOf(features),
    }),
  );
  // On success, Kafka's error message is an empty string, not null.
  return { throttleTimeMs, errorCode: answer.errorCode, errorMessage: answer.errorMessage ?? "" };
};

export const onAssignReplicasToDirs: ControllerHandler<typeof ApiKey.AssignReplicasToDirs> = async (
  request,
  origin,
  parts,
) => {
  requireOnCluster(parts, origin, AclOperation.ClusterAction);
  if (request.adoptions !== null) {
    const adoptions = [];
    for (const topic of request.adoptions)
      adoptions.push(await parts.controller.execute((context) => adoptTopic(context, request.brokerId, topic)));
    return { throttleTimeMs, errorCode: ErrorCode.NONE, directories: [], adoptions };
  }
  return parts.controller.execute((context) =>
    assignReplicasToDirectories(context, { ...request, brokerEpoch: Number(request.brokerEpoch) }),
  );
};
