// Adds and removes voters of the metadata quorum (KIP-853), and unregisters brokers that will not return.
import type { Uuid } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import { type AdminCalls, type CallOptions, throwCode } from "./calls.ts";
import { serverTimeoutMs } from "./topics.ts";

/** A voter, identified by its node id and its log directory: a node that returns with an empty disk is a different voter. */
export interface Voter {
  readonly nodeId: number;
  /** The id of the voter's metadata log directory, which `blum storage info` shows. */
  readonly directoryId: Uuid;
}

/** A controller that is to become a voter, and the addresses where other nodes reach it. */
export interface NewVoter extends Voter {
  readonly listeners: readonly { readonly name: string; readonly host: string; readonly port: number }[];
}

/** Makes a controller a voter. The controller must be running and have the cluster's metadata. */
export async function addVoter(calls: AdminCalls, voter: NewVoter, options: CallOptions): Promise<void> {
  const body = {
    clusterId: null,
    timeoutMs: serverTimeoutMs(calls, options),
    voterId: voter.nodeId,
    voterDirectoryId: voter.directoryId,
    listeners: voter.listeners,
  };
  await calls.any(ApiKey.AddRaftVoter, body, options, (whole) =>
    throwCode(whole.errorCode, `add controller ${voter.nodeId}`, whole.errorMessage),
  );
}

export async function removeVoter(calls: AdminCalls, voter: Voter, options: CallOptions): Promise<void> {
  const body = { clusterId: null, voterId: voter.nodeId, voterDirectoryId: voter.directoryId };
  await calls.any(ApiKey.RemoveRaftVoter, body, options, (whole) =>
    throwCode(whole.errorCode, `remove controller ${voter.nodeId}`, whole.errorMessage),
  );
}

/** Removes a broker from the cluster's metadata. Call this after the broker has been shut down and its replicas have been moved to other brokers. */
export async function unregisterBroker(calls: AdminCalls, brokerId: number, options: CallOptions): Promise<void> {
  await calls.any(ApiKey.UnregisterBroker, { brokerId }, options, (whole) =>
    throwCode(whole.errorCode, `unregister broker ${brokerId}`, whole.errorMessage),
  );
}

export async function unregisterController(
  calls: AdminCalls,
  controllerId: number,
  options: CallOptions,
): Promise<void> {
  await calls.any(ApiKey.UnregisterController, { controllerId }, options, (whole) =>
    throwCode(whole.errorCode, `unregister controller ${controllerId}`, whole.errorMessage),
  );
}
