// What a node has lost, judging by its loaded files, and what it does about that before it takes its first role.
import type { QuorumCore } from "../quorum-core.ts";
import type { LoadedQuorum } from "../quorum-loader.ts";
import type { QuorumOptions } from "../quorum-options.ts";
import { writeCommitMark } from "../storage/commit-mark.ts";
import { type StorageRefusal, storageRefusal } from "../storage/storage-directories.ts";
import { lostRecordsRefusal } from "./folder-inspection.ts";
import { keepCopy } from "./kept-files.ts";

function hasLostVote({ mark, state, stateRefusal }: LoadedQuorum): boolean {
  return stateRefusal !== null || (state?.leaderEpoch ?? 0) < (mark?.epoch ?? 0);
}

export function hasLostSomething({ hasPartitions, log }: QuorumOptions, loaded: LoadedQuorum): boolean {
  const { damagedPaths, mark } = loaded;
  if (hasLostVote(loaded) || damagedPaths.length > 0) return true;
  if (mark === null) return hasPartitions === true && log.logEndOffset === 0;
  return mark.isIncomplete || log.logEndOffset < mark.storedEnd;
}

/** Why a node without peers cannot start; null if it can, or has peers. */
export function lossRefusal(core: QuorumCore, { mark, stateRefusal }: LoadedQuorum): StorageRefusal | null {
  const { logEndOffset, path } = core.log;
  if (core.peerIds !== null) return null;
  if (mark !== null && logEndOffset < mark.storedEnd) return lostRecordsRefusal(path, logEndOffset, mark.storedEnd);
  if (logEndOffset > 0 || core.guard.mayFound()) return stateRefusal;
  return storageRefusal(
    "metadata-missing",
    `${path} has no records, but the log directories have partitions. Restore the folder from a backup. To begin a new cluster and set those partitions aside, set blumfeld.quorum.empty.voter.wait.ms=0.`,
  );
}

/** Stores the doubt first, so that another restart does not make the node look complete. */
export function recordLosses(core: QuorumCore, loaded: LoadedQuorum): void {
  const { log, memory, options } = core;
  for (const path of loaded.damagedPaths) {
    options.logger.error({ path }, "a file of the metadata is damaged: it is written again");
    keepCopy(options, path);
  }
  if (!core.isIncomplete) return;
  options.logger.warn(
    { path: log.path },
    "this node has lost a part of its metadata or its last vote, and counts as incomplete until it has caught up",
  );
  writeCommitMark(options.disk, log.path, memory.mark);
  // The node may have voted in this epoch. A vote for itself, for which it never asks, prevents a second one.
  if (hasLostVote(loaded)) core.voteFor(core.ownKey);
}
