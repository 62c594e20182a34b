// Damaged replicas and their repair, in Blumfeld's own tags of DescribeLogDirs and AlterReplicaLogDirs.
import { ApiKey, type RequestInitOf } from "@blumfeld/core/protocol";
import type { TopicPartitionInput } from "../base/records.ts";
import { type AdminCalls, type CallOptions, throwCode } from "./calls.ts";

/** Offsets of one partition. */
export interface PartitionRange extends TopicPartitionInput {
  readonly startOffset: number;
  /** The first offset after the range. */
  readonly endOffset: number;
}

/**
 * "repairing": the broker is looking for a sound copy. "waiting": a replica or bucket that may have one cannot be read,
 * or the copy cannot be written. "lost": there is none. "repaired" and "given-up" ranges are listed for a week.
 */
export type DamageState = "repairing" | "waiting" | "lost" | "repaired" | "given-up";

/** Offsets that a replica cannot read, or could not. The metadata log has the topic `__cluster_metadata`. */
export interface DamagedRange extends PartitionRange {
  readonly state: DamageState;
  /** When the damage was found, or when it was repaired or given up. */
  readonly sinceMs: number;
  /** What is wrong, what the repair waits for, or where the copy came from. */
  readonly detail: string;
}

/** A partition's folder that the broker has set aside, because the metadata does not know it. */
export interface StrayFolder {
  readonly path: string;
  readonly sizeBytes: number;
}

/** A move of a replica to another log directory that the broker has abandoned. */
export interface FailedMove extends TopicPartitionInput {
  /** The log directory that was the move's target. */
  readonly path: string;
  readonly reason: string;
}

/** What a broker knows about the soundness of its replicas. */
export interface DamageReport {
  /** Whether a check that `scrub` has asked for is running. The bytes are those of the latest such check. */
  readonly isScrubbing: boolean;
  readonly checkedBytes: number;
  readonly totalBytes: number;
  /** When the broker last finished checking all of its replicas; null if it never has. */
  readonly lastPassMs: number | null;
  readonly ranges: readonly DamagedRange[];
  readonly strayFolders: readonly StrayFolder[];
  readonly failedMoves: readonly FailedMove[];
}

/** Options of `scrub`. */
export interface ScrubOptions extends CallOptions {
  /** Default: all topics, and the metadata log. */
  readonly topics?: readonly string[];
}

/** Options of `giveUpRange`. */
export interface GiveUpOptions extends CallOptions {
  /** Also gives up a range that is "waiting", although an absent replica may have it, or one with unknown transaction markers. Default: false. */
  readonly isForced?: boolean;
}

/** The offset at which a reader has got a corrupt batch. */
export interface SuspectOffset extends TopicPartitionInput {
  readonly offset: number;
}

/** "damaged": a repair is possible. "busy": the broker has had too many such requests. "unsupported": it cannot check. */
export type OffsetVerdict = "sound" | "damaged" | "lost" | "busy" | "unsupported";

export async function describeDamage(
  calls: AdminCalls,
  brokerId: number,
  options: CallOptions,
): Promise<DamageReport | null> {
  await calls.learnBrokers(options);
  const body = { topics: [], describesDamage: true };
  const { damageReport: report, errorCode } = await calls.broker(brokerId, ApiKey.DescribeLogDirs, body, options);
  throwCode(errorCode, `describe the damage on broker ${brokerId}`);
  if (report === null) return null;
  return {
    isScrubbing: report.isScrubbing,
    checkedBytes: Number(report.checkedBytes),
    totalBytes: Number(report.totalBytes),
    lastPassMs: report.lastPassMs < 0 ? null : Number(report.lastPassMs),
    ranges: report.ranges.map((range) => ({
      ...range,
      startOffset: Number(range.startOffset),
      endOffset: Number(range.endOffset),
      state: range.state as DamageState,
      sinceMs: Number(range.sinceMs),
    })),
    strayFolders: report.strayFolders.map(({ path, sizeBytes }) => ({ path, sizeBytes: Number(sizeBytes) })),
    failedMoves: report.failedMoves,
  };
}

export async function checkOffset(
  calls: AdminCalls,
  brokerId: number,
  suspect: SuspectOffset,
  options: CallOptions,
): Promise<OffsetVerdict> {
  await calls.learnBrokers(options);
  const { errorCode, verdict } = await calls.broker(brokerId, ApiKey.DescribeLogDirs, { topics: [], suspect }, options);
  // A broker that skips the tag may refuse the rest of the request, which needs another permission.
  if (verdict === null) return "unsupported";
  throwCode(errorCode, `check offset ${suspect.offset} of ${suspect.topic}-${suspect.partition} on broker ${brokerId}`);
  return verdict as OffsetVerdict;
}

export function scrub(calls: AdminCalls, brokerId: number, options: ScrubOptions): Promise<void> {
  const body = { dirs: [], scrub: { topics: options.topics ?? null } };
  return change(calls, brokerId, body, "check the replicas", options);
}

export function giveUpRange(
  calls: AdminCalls,
  brokerId: number,
  range: PartitionRange,
  options: GiveUpOptions,
): Promise<void> {
  const body = { dirs: [], givenUp: { ...range, isForced: options.isForced === true } };
  const what = `give up offsets ${range.startOffset} to ${range.endOffset - 1} of ${range.topic}-${range.partition}`;
  return change(calls, brokerId, body, what, options);
}

async function change(
  calls: AdminCalls,
  brokerId: number,
  body: RequestInitOf<typeof ApiKey.AlterReplicaLogDirs>,
  what: string,
  options: CallOptions,
): Promise<void> {
  await calls.learnBrokers(options);
  const answer = await calls.broker(brokerId, ApiKey.AlterReplicaLogDirs, body, options);
  throwCode(answer.healingOutcome, `${what} on broker ${brokerId}`, answer.healingError);
}
