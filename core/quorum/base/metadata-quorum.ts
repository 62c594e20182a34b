// The quorum as the controller and the brokers see it: an ordered, durable log of metadata records with one leader at a time. Its users need not know how many
// nodes replicate the log.
import type { Uuid } from "../../base/index.ts";
import type { ErrorCode, MetadataRecord, MetadataRecordInit } from "../../protocol/index.ts";

export interface LeaderAndEpoch {
  /** The id of the node that leads; -1 if there is no leader. */
  readonly leaderId: number;
  readonly epoch: number;
}

/** A record in both forms: the bytes for the log, and the decoded record that readers of the log get. */
export interface PreparedRecord {
  readonly bytes: Buffer;
  readonly record: MetadataRecord;
}

export interface CommittedBatch {
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly epoch: number;
  readonly timestampMs: number;
  readonly sizeBytes: number;
  readonly records: readonly MetadataRecord[];
}

/** Identifies a snapshot, which holds the state of all records before `endOffset`. */
export interface SnapshotId {
  readonly endOffset: number;
  /** The epoch of the last record before `endOffset`. */
  readonly epoch: number;
}

/** Receives the committed metadata in log order. An exception stops the node, because a replica that skipped a record would have wrong metadata. */
export interface QuorumListener {
  /** Replaces the whole state with a snapshot's records, which are read piece by piece. */
  onSnapshot(id: SnapshotId, records: Iterable<MetadataRecord>): void;
  onCommit(batches: readonly CommittedBatch[]): void;
  onLeaderChange(leader: LeaderAndEpoch): void;
}

export interface AppendedRecords {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /**
   * Resolves when the records are committed and every listener of the quorum has received them. Rejects with NotLeader if this node stops leading before that,
   * or with the disk's error.
   */
  readonly committed: Promise<void>;
}

export interface VoterEndpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface Voter {
  readonly id: number;
  /** The id of the voter's metadata log directory. Null with kraft.version 0, which identifies voters by their node id alone. */
  readonly directoryId: Uuid | null;
  readonly endpoints: readonly VoterEndpoint[];
}

/** The outcome of a change of the voters. */
export interface VoterChangeAnswer {
  readonly errorCode: ErrorCode;
  readonly message: string | null;
}

export interface ReplicaProgress {
  readonly id: number;
  readonly directoryId: Uuid | null;
  /** The offset after the last record that the replica has; -1 if unknown. */
  readonly logEndOffset: number;
  readonly lastFetchMs: number;
  readonly lastCaughtUpMs: number;
}

/** The content of a response to DescribeQuorum. */
export interface QuorumDescription {
  readonly leader: LeaderAndEpoch;
  readonly highWatermark: number;
  readonly voters: readonly ReplicaProgress[];
  readonly observers: readonly ReplicaProgress[];
  readonly nodes: readonly Voter[];
}

export interface MetadataQuorum {
  readonly nodeId: number;
  readonly leaderAndEpoch: LeaderAndEpoch;
  /** The finalized kraft.version. */
  readonly kraftVersion: number;
  /** The offset that the next appended record gets. */
  readonly nextOffset: number;
  /** Every record below this offset is committed. */
  readonly highWatermark: number;
  readonly voters: readonly Voter[];
  /** Whether the next commit begins a snapshot. */
  readonly isSnapshotDue: boolean;
  /**
   * Queues the records for the next write to the metadata log, all of them or none. Calls in the same turn of Node's event loop share one write and one sync.
   * Only the leader may append.
   */
  append(records: readonly PreparedRecord[]): AppendedRecords;
  addListener(listener: QuorumListener): void;
  /**
   * The last leader that this node followed, when it last answered (monotonic clock), and whether its port has refused
   * since; null if this node has followed none.
   */
  readonly lastFollowed: { readonly leaderId: number; readonly heardMs: number; readonly isGone?: boolean } | null;
  /**
   * Upgrades kraft.version from 0 to 1 at the leader. An answer without an error means that the change is committed or, with `isValidateOnly`, that it would be
   * accepted.
   */
  upgradeKraftVersion(version: number, isValidateOnly: boolean): Promise<VoterChangeAnswer>;
  describe(nowMs: number): QuorumDescription;
  /** Stops the timers, writes queued records and closes the log. */
  close(): Promise<void>;
}

/** Thrown for an append on a node that does not lead. */
export class NotLeader extends Error {
  override name = "NotLeader";
  readonly leader: LeaderAndEpoch;
  constructor(leader: LeaderAndEpoch) {
    super(`this node does not lead the metadata quorum; the leader of epoch ${leader.epoch} is ${leader.leaderId}`);
    this.leader = leader;
  }
}

/** Returns the whole committed state as records for a snapshot; null inside a metadata transaction, when the state is incomplete. */
export type SnapshotSource = () => Iterable<MetadataRecordInit> | null;
