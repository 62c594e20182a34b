// Broker registrations: a broker registers as fenced, is unfenced when it has caught up, is fenced when it stops or its heartbeats stop, and may be
// unregistered. Every step also changes the leaders and ISRs of the affected partitions.
import type { Uuid } from "../../base/index.ts";
import { ErrorCode, type MetadataRecordInit } from "../../protocol/index.ts";
import {
  type BrokerRegistration,
  brokerRecord,
  type ControllerRegistration,
  controllerRecord,
  directoryLost,
  directoryMigrating,
  directoryUnassigned,
  metadataVersionFeature,
  metadataVersions,
  type RegisteredEndpoint,
  type SupportedRange,
} from "../image/index.ts";
import { type DecideContext, type Decision, decisionOf, type Refusal, refusal } from "./decision.ts";
import { kraftVersionFeature } from "./features-table.ts";
import { recordsWithBroker, recordsWithoutBroker } from "./leaders.ts";

export interface RegistrationRequest {
  readonly brokerId: number;
  readonly clusterId: string;
  readonly incarnationId: Uuid;
  readonly endpoints: readonly RegisteredEndpoint[];
  readonly features: ReadonlyMap<string, SupportedRange>;
  readonly rack: string | null;
  readonly directories: readonly Uuid[];
  readonly cordonedDirectories: readonly Uuid[] | null;
  /**
   * The broker epoch that the broker stored at its last clean shutdown; -1 if there is none. If it differs from the registered epoch, the broker did not stop
   * cleanly and may have lost records.
   */
  readonly previousBrokerEpoch: number;
  /**
   * True if the broker that is registered with this id is fenced, but has sent a heartbeat within the last broker.session.timeout.ms. Its process is then still
   * running, so no other process may register with this id.
   */
  readonly isOwnerHeard: boolean;
}

export type RegistrationAnswer = Refusal & { readonly brokerEpoch: number };

export function registerBroker(context: DecideContext, request: RegistrationRequest): Decision<RegistrationAnswer> {
  const problem = registrationRefusal(context, request);
  if (problem !== null) return decisionOf({ ...problem, brokerEpoch: -1 });
  const { image } = context;
  const existing = image.cluster.broker(request.brokerId);
  const records: MetadataRecordInit[] = [];
  const isSameIncarnation = existing?.incarnationId === request.incarnationId;
  if (existing !== undefined && !isSameIncarnation) {
    const wasUnclean = image.features.isElrEnabled && request.previousBrokerEpoch !== existing.epoch;
    records.push(...recordsWithoutBroker(context, request.brokerId, wasUnclean));
  }
  const { metadataVersion } = image.features;
  // A broker gets the offset of its registration record as its broker epoch, which makes the epoch unique. If the same process registers again, it keeps its
  // epoch.
  const epoch = isSameIncarnation ? existing!.epoch : context.nextOffset + records.length;
  const registration: BrokerRegistration = {
    id: request.brokerId,
    epoch,
    incarnationId: request.incarnationId,
    endpoints: new Map(request.endpoints.map((endpoint) => [endpoint.name, endpoint])),
    supportedFeatures: request.features,
    rack: request.rack,
    // The same process may register again because the response to its first request was lost. If the broker is already unfenced, it stays unfenced and keeps
    // the partitions that it leads.
    fenced: isSameIncarnation ? existing!.fenced : true,
    inControlledShutdown: isSameIncarnation && existing!.inControlledShutdown,
    isMigratingZkBroker: false,
    directories: request.directories,
    cordonedDirectories: request.cordonedDirectories,
  };
  records.push(brokerRecord(registration, metadataVersion));
  return decisionOf({ ...refusal(ErrorCode.NONE, null), brokerEpoch: epoch }, records);
}

function registrationRefusal(context: DecideContext, request: RegistrationRequest): Refusal | null {
  const { image } = context;
  if (request.clusterId !== context.clusterId) {
    const message = `The broker belongs to cluster ${request.clusterId}, but this is cluster ${context.clusterId}.`;
    return refusal(ErrorCode.INCONSISTENT_CLUSTER_ID, message);
  }
  const existing = image.cluster.broker(request.brokerId);
  const isOwnerAlive = existing !== undefined && (!existing.fenced || request.isOwnerHeard);
  if (isOwnerAlive && existing.incarnationId !== request.incarnationId) {
    const message = `Another active broker is registered with the id ${request.brokerId}.`;
    return refusal(ErrorCode.DUPLICATE_BROKER_REGISTRATION, message);
  }
  return featuresRefusal(context, request) ?? directoriesRefusal(context, request);
}

function featuresRefusal({ image, kraftVersion }: DecideContext, { features }: RegistrationRequest): Refusal | null {
  if (!features.has(metadataVersionFeature)) {
    const message = `The broker's registration does not contain its supported levels of ${metadataVersionFeature}.`;
    return refusal(ErrorCode.INVALID_REGISTRATION, message);
  }
  const levels = new Map([...image.features.finalized, [kraftVersionFeature, kraftVersion]]);
  for (const feature of new Set([...levels.keys(), ...features.keys()])) {
    // A feature that was never finalized is at level 0.
    const level = levels.get(feature) ?? 0;
    const range = features.get(feature);
    if (range === undefined ? level > 0 : level < range.minVersion || level > range.maxVersion) {
      const supported = range === undefined ? "no level of it" : `${range.minVersion} to ${range.maxVersion}`;
      const message = `The cluster has ${feature} at level ${level}; the broker supports ${supported}.`;
      return refusal(ErrorCode.UNSUPPORTED_VERSION, message);
    }
  }
  return null;
}

function directoriesRefusal(context: DecideContext, request: RegistrationRequest): Refusal | null {
  const { image } = context;
  if (image.features.metadataVersion < metadataVersions.directories) return null;
  if (request.directories.length === 0) {
    return refusal(ErrorCode.INVALID_REGISTRATION, "The broker's registration contains no log directory.");
  }
  const reserved = [directoryUnassigned, directoryLost, directoryMigrating].find((id) =>
    request.directories.includes(id),
  );
  if (reserved !== undefined) {
    return refusal(ErrorCode.INVALID_REGISTRATION, `The directory.id ${reserved} is reserved.`);
  }
  if (new Set(request.directories).size < request.directories.length) {
    return refusal(ErrorCode.INVALID_REGISTRATION, "The broker's registration contains the same directory.id twice.");
  }
  for (const other of image.cluster.brokers.values()) {
    if (other.id === request.brokerId) continue;
    const shared = request.directories.find((directory) => other.directories.includes(directory));
    if (shared !== undefined) {
      return refusal(
        ErrorCode.INVALID_REGISTRATION,
        `Broker ${other.id} is already registered with the directory.id ${shared}.`,
      );
    }
  }
  return null;
}

export function registerController(context: DecideContext, registration: ControllerRegistration): Decision<Refusal> {
  if (context.image.features.metadataVersion < metadataVersions.controllerRegistration) {
    const message = "The finalized metadata.version does not support controller registrations.";
    return decisionOf(refusal(ErrorCode.UNSUPPORTED_VERSION, message));
  }
  return decisionOf(refusal(ErrorCode.NONE, null), [controllerRecord(registration)]);
}

/** A refusal if `brokerEpoch` is not the epoch of the broker's current registration; otherwise null. */
export function staleBrokerRefusal(context: DecideContext, brokerId: number, brokerEpoch: number): Refusal | null {
  const broker = context.image.cluster.broker(brokerId);
  if (broker === undefined) return refusal(ErrorCode.STALE_BROKER_EPOCH, `Broker ${brokerId} is not registered.`);
  if (broker.epoch === brokerEpoch) return null;
  const message = `Broker ${brokerId} is registered with epoch ${broker.epoch}, not ${brokerEpoch}.`;
  return refusal(ErrorCode.STALE_BROKER_EPOCH, message);
}

interface RegistrationChange {
  readonly fenced?: boolean;
  readonly inControlledShutdown?: boolean;
  /** The ids of the broker's log directories, without those that have failed. */
  readonly directories?: readonly Uuid[];
  readonly cordonedDirectories?: readonly Uuid[];
}

const changeCode = (value: boolean): number => (value ? 1 : -1);

export function changeRecord(broker: BrokerRegistration, change: RegistrationChange): MetadataRecordInit {
  const { cordonedDirectories, directories, fenced, inControlledShutdown } = change;
  const version =
    cordonedDirectories !== undefined ? 3 : directories !== undefined ? 2 : inControlledShutdown !== undefined ? 1 : 0;
  return {
    type: "BrokerRegistrationChangeRecord",
    version,
    value: {
      brokerId: broker.id,
      brokerEpoch: BigInt(broker.epoch),
      fenced: fenced === undefined ? 0 : changeCode(fenced),
      inControlledShutdown: inControlledShutdown === undefined ? 0 : changeCode(inControlledShutdown),
      logDirs: directories ?? [],
      cordonedLogDirs: cordonedDirectories ?? null,
    },
  };
}

/** Unfences the broker; partitions without a leader may get one again. */
export function unfenceBroker(context: DecideContext, brokerId: number): Decision<void> {
  const broker = context.image.cluster.broker(brokerId);
  if (broker === undefined || !broker.fenced) return decisionOf(undefined);
  return decisionOf(undefined, [changeRecord(broker, { fenced: false }), ...recordsWithBroker(context, brokerId)]);
}

export function fenceBroker(context: DecideContext, brokerId: number): Decision<void> {
  const broker = context.image.cluster.broker(brokerId);
  if (broker === undefined || broker.fenced) return decisionOf(undefined);
  return decisionOf(undefined, [...recordsWithoutBroker(context, brokerId), changeRecord(broker, { fenced: true })]);
}

/** Begins the controlled shutdown of a broker. For each partition that the broker leads, another replica becomes the leader, if one can. */
export function beginControlledShutdown(context: DecideContext, brokerId: number): Decision<void> {
  const broker = context.image.cluster.broker(brokerId);
  if (broker === undefined || broker.fenced || broker.inControlledShutdown) return decisionOf(undefined);
  const change = changeRecord(broker, { inControlledShutdown: true });
  return decisionOf(undefined, [change, ...recordsWithoutBroker(context, brokerId)]);
}

export function cordonDirectories(
  context: DecideContext,
  brokerId: number,
  cordonedDirectories: readonly Uuid[],
): Decision<void> {
  const { image } = context;
  const broker = image.cluster.broker(brokerId);
  if (broker === undefined || image.features.metadataVersion < metadataVersions.cordonedDirectories) {
    return decisionOf(undefined);
  }
  const before = broker.cordonedDirectories;
  const isSame = before !== null && [...before].sort().join() === [...cordonedDirectories].sort().join();
  return decisionOf(undefined, isSame ? [] : [changeRecord(broker, { cordonedDirectories })]);
}

export function unregisterBroker(context: DecideContext, brokerId: number): Decision<Refusal> {
  const broker = context.image.cluster.broker(brokerId);
  if (broker === undefined) {
    return decisionOf(refusal(ErrorCode.BROKER_ID_NOT_REGISTERED, `Broker ID ${brokerId} is not currently registered`));
  }
  const value = { brokerId, brokerEpoch: BigInt(broker.epoch) };
  return decisionOf(refusal(ErrorCode.NONE, null), [
    ...recordsWithoutBroker(context, brokerId),
    { type: "UnregisterBrokerRecord", version: 0, value },
  ]);
}

/** Forgets a controller that has left, so that the features it supported no longer limit upgrades. */
export function unregisterController({ image, nodeId }: DecideContext, controllerId: number): Decision<Refusal> {
  if (controllerId === nodeId)
    return decisionOf(refusal(ErrorCode.INVALID_REQUEST, `Controller ${nodeId} is the active one; stop it first.`));
  if (image.features.metadataVersion < metadataVersions.controllerUnregistration)
    return decisionOf(
      refusal(ErrorCode.UNSUPPORTED_VERSION, "Unregistering a controller needs metadata.version 4.4-IV2."),
    );
  if (!image.cluster.controllers.has(controllerId))
    return decisionOf(
      refusal(ErrorCode.CONTROLLER_ID_NOT_REGISTERED, `Controller ID ${controllerId} is not currently registered.`),
    );
  return decisionOf(refusal(ErrorCode.NONE, null), [
    { type: "UnregisterControllerRecord", version: 0, value: { controllerId } },
  ]);
}
