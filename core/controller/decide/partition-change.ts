// Computes how one partition changes after an event (a broker becomes available, unavailable or shuts down; an election; a reassignment): the ISR, the eligible
// leader replicas and the leader. Follows Kafka's rules with KIP-966 (eligible leader replicas) and KIP-455 (reassignment). Returns one record or none.
import { rareBranch, type Uuid } from "../../base/index.ts";
import type { MetadataRecordInit, PartitionChangeRecordInit } from "../../protocol/index.ts";
import {
  leaderNone,
  leaderRecovering,
  leaderUnchanged,
  metadataVersions,
  type PartitionImage,
  partitionChangeVersion,
} from "../image/index.ts";
import { bestAvailableReplica, completeReplica, type ReplicaReport } from "./best-replica.ts";

/**
 * "preferred" may replace a working leader with the preferred one. "online" elects a leader only if the current one cannot lead. "unclean" is like "online",
 * but if necessary elects a replica that is not in sync. "fitter" replaces a leader that is sick, damaged or demoted with a replica in sync that is less so.
 */
export type ElectionKind = "fitter" | "preferred" | "online" | "unclean";

export interface PartitionChangeInput {
  readonly topicId: Uuid;
  readonly partitionId: number;
  readonly partition: PartitionImage;
  readonly metadataVersion: number;
  readonly isElrEnabled: boolean;
  readonly minInsyncReplicas: number;
  readonly election: ElectionKind;
  /** Whether an unclean election waits until the replicas that could lead have reported their logs. */
  readonly waitsForReports?: boolean;
  readonly reportOf: (replica: number) => ReplicaReport;
  readonly mayLead: (replica: number) => boolean;
  /** Of the replicas that may lead, those with the lowest number are preferred. */
  readonly unfitnessOf: (replica: number) => number;
  readonly isDamaged: (replica: number) => boolean;
  /** Returns the id of the log directory for a replica that is new to the partition. */
  readonly directoryOf: (replica: number) => Uuid;
  readonly targetIsr?: readonly number[];
  readonly targetReplicas?: readonly number[];
  readonly targetAdding?: readonly number[];
  readonly targetRemoving?: readonly number[];
  /** The recovery state that the partition's leader reports (KIP-704): whether it is still recovering from an unclean election. */
  readonly targetLeaderRecoveryState?: number;
  /** The directory that a broker reports for its replica (KIP-858). */
  readonly targetDirectory?: { readonly replica: number; readonly directory: Uuid };
  /** Replicas whose broker did not stop cleanly and may have lost records. */
  readonly uncleanReplicas?: readonly number[];
}

interface Targets {
  isr: readonly number[];
  replicas: readonly number[];
  adding: readonly number[];
  removing: readonly number[];
  elr: readonly number[];
  /** The id of the new leader; -1 if there is none, -2 if the leader does not change. */
  leader: number;
  leaderRecoveryState: number;
  isUncleanElection: boolean;
}

/** Returns a PartitionChangeRecord with only the changed fields; null if nothing changes. */
export function partitionChange(input: PartitionChangeInput): MetadataRecordInit | null {
  const { partition } = input;
  const target: Targets = {
    isr: input.targetIsr ?? partition.isr,
    replicas: input.targetReplicas ?? partition.replicas,
    adding: input.targetAdding ?? partition.addingReplicas,
    removing: input.targetRemoving ?? partition.removingReplicas,
    elr: partition.elr,
    leader: leaderUnchanged,
    leaderRecoveryState: input.targetLeaderRecoveryState ?? partition.leaderRecoveryState,
    isUncleanElection: false,
  };
  completeReassignment(input, target);
  collectEligible(input, target);
  elect(input, target);
  const value = changeRecord(input, target);
  return value === null
    ? null
    : { type: "PartitionChangeRecord", version: partitionChangeVersion(input.metadataVersion), value };
}

/** Ends the reassignment if every added replica is in sync: the removed replicas then leave the partition. */
function completeReassignment({ isDamaged }: PartitionChangeInput, target: Targets): void {
  if (target.adding.length === 0 && target.removing.length === 0) return;
  const isr = target.isr.filter((replica) => !target.removing.includes(replica));
  const replicas = target.replicas.filter((replica) => !target.removing.includes(replica));
  if (isr.length === 0 || replicas.length === 0) return;
  if (!target.adding.every((replica) => isr.includes(replica))) return;
  // A replica that leaves may have the last sound copy, even if it is damaged elsewhere.
  if (target.removing.length > 0 && isr.every(isDamaged)) return;
  target.isr = isr;
  target.replicas = replicas;
  target.adding = [];
  target.removing = [];
}

/**
 * Updates the eligible leader replicas: replicas that are not in the ISR, but still have every committed record. While the ISR is smaller than
 * min.insync.replicas, the high watermark cannot advance, so a replica that leaves the ISR becomes eligible. A replica that was removed from the partition is
 * never eligible. Otherwise, its broker could stay the leader of a partition that it no longer has.
 */
function collectEligible(input: PartitionChangeInput, target: Targets): void {
  if (!input.isElrEnabled) return;
  if (target.isr.length >= Math.min(input.minInsyncReplicas, target.replicas.length)) {
    target.elr = [];
    return;
  }
  const candidates = new Set([...target.elr, ...input.partition.isr]);
  const others = [target.isr, input.uncleanReplicas ?? []];
  target.elr = [...candidates].filter(
    (replica) => target.replicas.includes(replica) && !others.some((replicas) => replicas.includes(replica)),
  );
}

function elect(input: PartitionChangeInput, target: Targets): void {
  const { partition } = input;
  const [leader, isUnclean] = electedLeader(input, target);
  if (leader === partition.leader) return;
  target.leader = leader;
  if (target.elr.includes(leader)) {
    target.isr = [leader];
    target.elr = target.elr.filter((replica) => replica !== leader);
  }
  if (!isUnclean) return;
  // The new leader was not in sync, so other replicas may have records that it lacks. No other replica counts as in sync until it has truncated its own log.
  target.isUncleanElection = true;
  target.isr = [leader];
  target.leaderRecoveryState = leaderRecovering;
}

function electedLeader(input: PartitionChangeInput, target: Targets): readonly [leader: number, isUnclean: boolean] {
  const { partition, election } = input;
  // In-sync replicas have every record that eligible leader replicas have, and possibly more. Eligible leader replicas are therefore candidates only if the ISR
  // is empty.
  const candidates = target.isr.length > 0 || !input.isElrEnabled ? target.isr : target.elr;
  const isValid = (replica: number): boolean => candidates.includes(replica) && input.mayLead(replica);
  const isLeaderValid = isValid(partition.leader);
  if (isLeaderValid && election !== "preferred" && election !== "fitter") return [partition.leader, false];
  const valid = target.replicas.filter(isValid);
  const lowest = Math.min(...valid.map(input.unfitnessOf));
  const fittest = valid.filter((replica) => input.unfitnessOf(replica) === lowest);
  if (election === "preferred" && fittest.includes(target.replicas[0]!)) return [target.replicas[0]!, false];
  if (isLeaderValid && (election === "preferred" || fittest.includes(partition.leader)))
    return [partition.leader, false];
  if (fittest.length > 0) return [fittest[0]!, false];
  const recovered = recoveredLeader(input, target);
  if (recovered !== null) return [recovered, true];
  if (election === "unclean") {
    const { mayLead, reportOf, waitsForReports = false } = input;
    const best = bestAvailableReplica({ ids: fittestFirst(input, target), mayLead, reportOf }, waitsForReports);
    if (best !== null) return [best, true];
  }
  return [leaderNone, false];
}

/** Fitness only decides between equal logs: damage can be repaired, but the records that a shorter log lacks cannot. */
function fittestFirst({ unfitnessOf }: PartitionChangeInput, { replicas }: Targets): number[] {
  return [...replicas].sort((one, other) => unfitnessOf(one) - unfitnessOf(other));
}

/**
 * The leader of a partition that has no replica that is in sync or eligible; null if it has one, or has to wait. If a
 * broker does not report its log, Kafka's rule applies: the last leader leads again, whatever it has lost.
 */
function recoveredLeader(input: PartitionChangeInput, target: Targets): number | null {
  if (!input.isElrEnabled || target.isr.length > 0 || target.elr.length > 0) return null;
  const { mayLead, partition, reportOf } = input;
  const ids = fittestFirst(input, target);
  const lastLeader = partition.lastKnownElr.length === 1 ? partition.lastKnownElr[0]! : null;
  const areComparable = ids.length > 1 && ids.every((id) => reportOf(id) !== "unsupported");
  if (!areComparable) return lastLeader !== null && mayLead(lastLeader) ? lastLeader : null;
  // This change may take out the last eligible replica because it has just come back. Its report must then be awaited.
  const hasWaited = partition.isr.length === 0 && partition.elr.length === 0;
  const leader = completeReplica({ ids, mayLead, reportOf }, hasWaited ? lastLeader : null);
  if (leader !== null && leader !== lastLeader)
    rareBranch("sim-cluster", "the best log is not that of the last leader");
  return leader;
}

function changeRecord(input: PartitionChangeInput, target: Targets): PartitionChangeRecordInit | null {
  const { partition } = input;
  const changes: Mutable<PartitionChangeRecordInit> = { topicId: input.topicId, partitionId: input.partitionId };
  const fixed = Object.keys(changes).length;
  if (target.leader !== leaderUnchanged) changes.leader = target.leader;
  const mayBeEmpty = target.isr.length > 0 || input.isElrEnabled;
  if (mayBeEmpty && !sameList(target.isr, partition.isr)) changes.isr = target.isr;
  setEligible(input, target, changes);
  if (!sameList(target.replicas, partition.replicas)) changes.replicas = target.replicas;
  if (!sameList(target.removing, partition.removingReplicas)) changes.removingReplicas = target.removing;
  if (!sameList(target.adding, partition.addingReplicas)) changes.addingReplicas = target.adding;
  if (target.leaderRecoveryState !== partition.leaderRecoveryState) {
    changes.leaderRecoveryState = target.leaderRecoveryState;
  }
  bumpLeaderEpoch(input, target, changes);
  setDirectories(input, target, changes);
  return Object.keys(changes).length === fixed ? null : changes;
}

function setDirectories(
  input: PartitionChangeInput,
  target: Targets,
  changes: Mutable<PartitionChangeRecordInit>,
): void {
  if (input.metadataVersion < metadataVersions.directories) return;
  const { partition, targetDirectory } = input;
  const directories = target.replicas.map((replica) => {
    if (replica === targetDirectory?.replica) return targetDirectory.directory;
    const index = partition.replicas.indexOf(replica);
    return index < 0 ? input.directoryOf(replica) : partition.directories[index]!;
  });
  const isMoved = directories.some((directory, index) => directory !== partition.directories[index]);
  if (changes.replicas !== undefined || isMoved) changes.directories = directories;
}

type Mutable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] };

function setEligible(input: PartitionChangeInput, target: Targets, changes: Mutable<PartitionChangeRecordInit>): void {
  const { partition } = input;
  const elr = target.isUncleanElection || !input.isElrEnabled ? [] : target.elr;
  if (!sameList(elr, partition.elr)) changes.eligibleLeaderReplicas = elr;
  if (!input.isElrEnabled) return;
  const leader = target.leader === leaderUnchanged ? partition.leader : target.leader;
  if (changes.isr?.length === 0 && !sameList(partition.lastKnownElr, [partition.leader])) {
    // The partition loses its leader with this change. That leader is stored now as the last known one, because it cannot be found out after this change.
    if (partition.leader !== leaderNone) changes.lastKnownElr = [partition.leader];
  } else if (leader !== leaderNone && partition.lastKnownElr.length > 0) {
    changes.lastKnownElr = [];
  }
}

/**
 * Raises the leader epoch when a replica leaves the partition, so that this replica learns of its removal. Before metadata.version 3.6-IV0, the epoch also
 * rises when a replica leaves the ISR. To raise the epoch, the record names the current leader again.
 */
function bumpLeaderEpoch(
  input: PartitionChangeInput,
  target: Targets,
  changes: Mutable<PartitionChangeRecordInit>,
): void {
  const { partition } = input;
  if (target.leader !== leaderUnchanged || partition.leader === leaderNone) return;
  const lost = (before: readonly number[], after: readonly number[]): boolean =>
    before.some((replica) => !after.includes(replica));
  const isReplicaLost = lost(partition.replicas, target.replicas);
  const isIsrLost =
    input.metadataVersion < metadataVersions.noEpochBumpOnIsrShrink &&
    changes.isr !== undefined &&
    lost(partition.isr, target.isr);
  if (isReplicaLost || isIsrLost) changes.leader = partition.leader;
}

function sameList(one: readonly number[], other: readonly number[]): boolean {
  return one.length === other.length && one.every((element, index) => element === other[index]);
}
