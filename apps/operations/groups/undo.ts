// Stores what a reset overwrites, so that `--undo` can restore it later from any machine and for groups of any Kafka cluster. The storage is a second group,
// `blum.undo.<group>`, with a committed offset for each partition that was reset. The cluster keeps it as long as the offsets of any empty group
// (offsets.retention.minutes).
//
// Each of these committed offsets has two fields:
//   offset     the offset committed before the reset; if there was none, the one that the reset committed
//   metadata   `blum-undo 1 <kept|none> <time of the reset, ms>`, a newline, and the metadata committed before the reset
import type { Admin, GroupOffset, NewGroupOffset } from "@blumfeld/client";
import { OperationFailure } from "../base/failure.ts";
import type { Place } from "./offsets.ts";

export const undoGroupPrefix = "blum.undo.";

export interface Before extends Place {
  /** The offset that was committed before the reset, or -1 if none was. */
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly metadata: string;
}

const form = /^blum-undo 1 (kept|none) (\d+)\n/;

function undoGroupOf(groupId: string): string {
  return undoGroupPrefix + groupId;
}

/**
 * Stores the offsets that a reset is about to overwrite. They replace the offsets that were stored before an earlier reset. If this function throws, the caller
 * must not reset the group.
 */
export async function keepBefore(
  admin: Admin,
  groupId: string,
  before: readonly (GroupOffset & { readonly to: number })[],
  nowMs: number,
): Promise<void> {
  const undoGroup = undoGroupOf(groupId);
  const [deleted] = await admin.deleteGroups([undoGroup]);
  if (deleted!.error !== null && deleted!.error.code !== "GROUP_ID_NOT_FOUND")
    throw cannotKeep(groupId, deleted!.error);
  const offsets = before.map(({ leaderEpoch, metadata, offset, partition, to, topic }): NewGroupOffset => {
    const isKept = offset >= 0;
    const head = `blum-undo 1 ${isKept ? "kept" : "none"} ${nowMs}\n`;
    return {
      topic,
      partition,
      leaderEpoch,
      offset: isKept ? offset : to,
      metadata: head + (isKept ? (metadata ?? "") : ""),
    };
  });
  const results = await admin.alterGroupOffsets(undoGroup, offsets);
  const failed = results.find(({ error }) => error !== null);
  if (failed !== undefined) throw cannotKeep(groupId, failed.error!);
}

function cannotKeep(groupId: string, error: Error): OperationFailure {
  return new OperationFailure(
    `the offsets of group ${groupId} were not changed, because the old ones cannot be saved in ${undoGroupOf(groupId)}: ${error.message}`,
    "allow reading that group, or reset with --no-undo",
  );
}

/** Returns the offsets that the last reset overwrote, and when it took place. Throws if none are stored. */
export async function keptBefore(
  admin: Admin,
  groupId: string,
): Promise<{ readonly atMs: number; readonly before: readonly Before[] }> {
  const kept = await admin.listGroupOffsets(undoGroupOf(groupId));
  let atMs = 0;
  const before = kept.flatMap(({ leaderEpoch, metadata, offset, partition, topic }): Before[] => {
    const match = form.exec(metadata ?? "");
    if (match === null) return [];
    atMs = Math.max(atMs, Number(match[2]));
    const was = match[1] === "kept" ? offset : -1;
    return [{ topic, partition, leaderEpoch, offset: was, metadata: metadata!.slice(match[0].length) }];
  });
  if (before.length > 0) return { atMs, before };
  throw new OperationFailure(
    `no offsets are saved from an earlier reset of group ${groupId}`,
    `they are saved in the group ${undoGroupOf(groupId)} for as long as the cluster keeps offsets (offsets.retention.minutes)`,
  );
}
