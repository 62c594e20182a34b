// The records of the topic `_standby`. A key is `KIND/NAME`, and a value is JSON.
import type { Acl } from "@blumfeld/client";
import { continuedOffset, type StoredLog } from "@blumfeld/core/model";
import type { CutObstacle, Problem, Selection } from "../base/index.ts";

/** What a standby and a backup both report. */
export interface CopyStatus {
  readonly updatedMs: number;
  /** How often the process reports. */
  readonly intervalMs: number;
  /** How long a backup took for its last checkpoint. */
  readonly checkpointDurationMs?: number;
  /** True if the process has ended on request. */
  readonly isStopped: boolean;
  /** The copy has all that the source had at this time. Null until the first copy is complete. */
  readonly completeMs: number | null;
  /** How many offsets the copy lacked when the source was last asked. */
  readonly behindCount: number;
  readonly topicCount: number;
  /** What is wrong now. These end with their causes, and cannot be dismissed. */
  readonly problems: readonly Problem[];
}

export interface TopicStatus {
  readonly name: string;
  readonly partitionCount: number;
  readonly behindCount: number;
  readonly completeMs: number | null;
  readonly stoppedCount: number;
}

export interface StandbyStatus extends CopyStatus {
  readonly sourceAddress: string;
  readonly selection: Selection;
  readonly copiesAcls: boolean;
  /** When the groups had the offsets that were last copied. */
  readonly groupsMs: number | null;
  /** Missing if the process is of release 0.4, which copies on without renewing the record of the kind `cut`. */
  readonly knowsCuts?: boolean;
  readonly sourceEpochMax: number;
  /** The topics that are furthest behind. */
  readonly topics: readonly TopicStatus[];
}

export interface BackupStatus extends CopyStatus {
  /** The earliest time that a restore can reach exactly. */
  readonly oldestMs: number | null;
}

/** A known or possible loss. It stands until it is dismissed or repaired. */
export interface StoredNotice extends Problem {
  /** The id of the source cluster, the place of the backup, or `restore`. */
  readonly owner: string;
  readonly sinceMs: number;
}

export interface Promotion {
  readonly sourceId: string;
  readonly sourceTopicId: string;
  /** The topic's id in this cluster. */
  readonly topicId: string;
  readonly atMs: number;
  /** For each partition, the offset up to which both clusters have the same records. */
  readonly ends: readonly number[];
  /** For each partition, where the first transaction began that the promotion has aborted. The same as its end if there was none. */
  readonly stableEnds: readonly number[];
  /** Whether the switch was planned, so that nothing was lost. Releases before 0.6 do not store this. */
  readonly isComplete?: true;
}

/** The offset up to which a promoted topic has the records of a partition of the old cluster, which ends at `old.offset`. */
export function sharedEndAfter(
  { ends, sourceTopicId, topicId }: Promotion,
  old: StoredLog & { readonly offset: number },
): number {
  // If the old cluster has created the topic again since, it shares nothing with the promoted one.
  return continuedOffset(old, { id: topicId, ancestors: [{ id: sourceTopicId, ends }] }) ?? 0;
}

export interface StateValues {
  /** By the id of the source cluster. */
  readonly standby: StandbyStatus;
  /** By the id of the source cluster: why transactions and offsets are not copied at one point, or null if they are. */
  readonly cut: { readonly obstacle: CutObstacle | null; readonly hasJournal: boolean };
  /** By place. */
  readonly backup: BackupStatus;
  /** The restore with which `blum start` has filled this cluster, by the id of its original. */
  readonly restored: { readonly atMs: number };
  /** By topic. */
  readonly promotion: Promotion;
  /** The ACLs that a standby has created, and so may delete. By the source's id and the ACL's fields. */
  readonly acl: Acl;
  /** What this cluster has in common with a source. See `inventory/shared-items.ts`. */
  readonly shared: { readonly value: string };
}

export interface StateRecord {
  readonly key: string;
  /** Null deletes the key. */
  readonly value: string | null;
}

/** A process that has missed this many reports counts as dead. */
const missedReportsMax = 3;
const silentMsMin = 15_000;

export const isRunning = ({ intervalMs, isStopped, updatedMs }: CopyStatus, nowMs: number): boolean =>
  !isStopped && nowMs - updatedMs < Math.max(silentMsMin, missedReportsMax * intervalMs);
