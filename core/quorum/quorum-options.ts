// What a quorum node is started with: its disk, clock and timers, its settings, and the way to send requests to other nodes.
import { type Clock, type Disk, type Logger, mebibyte, type Random, type Timers, type Uuid } from "../base/index.ts";
import type { BrokerSettings } from "../model/settings/index.ts";
import type { ApiKey, RequestInitOf, ResponseOf } from "../protocol/index.ts";
import type { QuorumListener, SnapshotSource, Voter, VoterEndpoint } from "./base/metadata-quorum.ts";
import type { QuorumLog } from "./base/quorum-log.ts";
import type { SnapshotLimits } from "./snapshot-keeper.ts";

/** The address of another node. */
export interface QuorumAddress {
  /** The node's id; negative if only the address is known, as for a bootstrap server. */
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

/**
 * Sends a request to another node. Resolves in the turn of Node's event loop in which the answer arrives. The answer's buffers are valid only during that turn.
 * Rejects if there is no answer. An error whose `kind` is "unsupported-version" means that the node does not support the request.
 */
export type QuorumSend = <Key extends ApiKey>(
  to: QuorumAddress,
  key: Key,
  request: RequestInitOf<Key>,
  timeoutMs: number,
) => Promise<ResponseOf<Key>>;

/** The controller.quorum.* settings. */
export interface QuorumSettings {
  readonly electionTimeoutMs: number;
  readonly fetchTimeoutMs: number;
  readonly electionBackoffMsMax: number;
  readonly requestTimeoutMs: number;
  readonly retryBackoffMs: number;
  readonly fetchBytesMax: number;
  readonly fetchSnapshotBytesMax: number;
  readonly autoJoin: boolean;
  /** blumfeld.quorum.empty.voter.wait.ms */
  readonly emptyVoterWaitMs: number;
}

export const quorumSettingsDefault: QuorumSettings = {
  electionTimeoutMs: 1000,
  fetchTimeoutMs: 2000,
  electionBackoffMsMax: 1000,
  requestTimeoutMs: 2000,
  retryBackoffMs: 20,
  fetchBytesMax: mebibyte,
  fetchSnapshotBytesMax: mebibyte,
  autoJoin: false,
  emptyVoterWaitMs: 30_000,
};

export interface QuorumOptions {
  readonly nodeId: number;
  /** The id of the log directory that holds the metadata log. */
  readonly directoryId: Uuid;
  /** The id of this node's cluster. Null if the caller checks the cluster ids of requests itself. */
  readonly clusterId?: string | null;
  /** Whether this node has the controller role and may be a voter. Default: true. */
  readonly isController?: boolean;
  /** The voters in controller.quorum.voters; null if it is not set, as in dynamic quorums. */
  readonly staticVoters: readonly Voter[] | null;
  /** The addresses in controller.quorum.bootstrap.servers. */
  readonly bootstrapServers?: readonly QuorumAddress[];
  /**
   * This node's current addresses. In a dynamic quorum, they replace the addresses that are recorded for this voter. Null leaves the recorded addresses
   * unchanged.
   */
  readonly endpoints?: readonly VoterEndpoint[] | null;
  /** The listener that voters use among themselves (the first of controller.listener.names). Default: the first endpoint of each voter. */
  readonly listenerName?: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly log: QuorumLog;
  readonly limits: SnapshotLimits;
  readonly settings?: QuorumSettings;
  readonly listeners: readonly QuorumListener[];
  /** Returns the committed metadata as records, for a snapshot. */
  readonly snapshotSource: SnapshotSource;
  /** Whether a snapshot is due after the next commit, whatever the limits say. */
  readonly needsSnapshot?: () => boolean;
  /** Whether this node has replicas of partitions, which proves that its cluster has been founded. */
  readonly hasPartitions?: boolean;
  /** How often and how fast the files are checked in the background. Without this, or at a rate of 0, they are not. */
  readonly scrubbing?: () => { readonly intervalMs: number; readonly bytesPerSecond: number };
  /** Sends requests to other nodes. Null if this node cannot reach others; it can then only be a quorum's single voter. */
  readonly send?: QuorumSend | null;
  /** Called when another node says that it belongs to a different cluster. This node continues to send requests to that node. */
  readonly onForeignCluster?: () => void;
  /** Called when the log or its disk has failed: this node must leave the quorum. */
  readonly onFailure: (error: unknown) => void;
}

/** Reads the settings from the node's configuration. */
export function quorumSettingsOf(settings: BrokerSettings): QuorumSettings {
  return {
    electionTimeoutMs: settings.get("controller.quorum.election.timeout.ms"),
    fetchTimeoutMs: settings.get("controller.quorum.fetch.timeout.ms"),
    electionBackoffMsMax: settings.get("controller.quorum.election.backoff.max.ms"),
    requestTimeoutMs: settings.get("controller.quorum.request.timeout.ms"),
    retryBackoffMs: settings.get("controller.quorum.retry.backoff.ms"),
    fetchBytesMax: settings.get("controller.quorum.fetch.max.bytes"),
    fetchSnapshotBytesMax: settings.get("controller.quorum.fetch.snapshot.max.bytes"),
    autoJoin: settings.get("controller.quorum.auto.join.enable"),
    emptyVoterWaitMs: settings.get("blumfeld.quorum.empty.voter.wait.ms"),
  };
}
