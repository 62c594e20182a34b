// Loads a metadata log at the start of a node. Passes the newest snapshot to the quorum's listeners, which follow the metadata. Finds the voters in the
// snapshot and the log, and checks that snapshot, log and quorum-state file fit together. Never replays records of the log, because they may not be committed.
// Changes the log only by removing records that a newer snapshot replaces, that precede the oldest snapshot, or that follow a gap.

import { type Disk, DiskError, MalformedMessage, mebibyte } from "../base/index.ts";
import type { Offset } from "../model/index.ts";
import type { MetadataRecord } from "../protocol/index.ts";
import { Lineage } from "./base/lineage.ts";
import type { QuorumListener, SnapshotId } from "./base/metadata-quorum.ts";
import type { QuorumLog } from "./base/quorum-log.ts";
import { listSnapshots, removeSnapshotRemains, snapshotFileName } from "./base/snapshot-id.ts";
import { readMetadataBatches, readSnapshot, SnapshotDamaged } from "./base/snapshot-reader.ts";
import type { VoterHistory } from "./base/voter-set.ts";
import { BatchChain } from "./healing/sound-batches.ts";
import { type CommitMark, commitMarkName, readCommitMark } from "./storage/commit-mark.ts";
import { type QuorumState, type QuorumStateOutcome, quorumStateName, readQuorumState } from "./storage/quorum-state.ts";
import { type StorageRefusal, storageRefusal } from "./storage/storage-directories.ts";

export interface LoadedQuorum {
  readonly kind: "loaded";
  /** The content of the quorum-state file; null before the first election. */
  readonly state: QuorumState | null;
  /** Why a node without peers cannot start, if quorum-state is damaged or missing. `state` is then null. */
  readonly stateRefusal: StorageRefusal | null;
  readonly mark: CommitMark | null;
  /** The paths of quorum-state and quorum-committed, if they are damaged. */
  readonly damagedPaths: readonly string[];
  readonly lineage: Lineage;
  readonly snapshots: readonly SnapshotId[];
  /** The end offset of the newest snapshot and the epoch of its last record; both 0 if there is no snapshot. */
  readonly snapshotEnd: SnapshotId;
  /** The epoch of the last record in the log, or in the snapshot if the log is empty. */
  readonly lastEpoch: number;
  /** How many bytes of the log come after the newest snapshot. */
  readonly bytesAfterSnapshot: number;
}

/** How many bytes of the log are read at a time. */
const loadPieceBytes = 4 * mebibyte;

export function loadQuorum(
  disk: Disk,
  log: QuorumLog,
  listeners: readonly QuorumListener[],
  history: VoterHistory,
): LoadedQuorum | StorageRefusal {
  try {
    return load(disk, log, listeners, history);
  } catch (error) {
    const refusal = loadRefusal(log, error);
    if (refusal === null) throw error;
    return refusal;
  }
}

/** Converts an error into a refusal to start, if damaged or unreadable files caused it. Null if they did not. */
export function loadRefusal(log: Pick<QuorumLog, "path">, error: unknown): StorageRefusal | null {
  if (error instanceof SnapshotDamaged || error instanceof MalformedMessage) {
    return storageRefusal(
      "damaged",
      `The cluster's metadata cannot be read: ${error.message}. Restore ${log.path} from a backup or from another node of the quorum.`,
    );
  }
  if (error instanceof DiskError) return storageRefusal("disk", `${error.path} cannot be read: ${error.code}.`);
  return null;
}

function load(
  disk: Disk,
  log: QuorumLog,
  listeners: readonly QuorumListener[],
  history: VoterHistory,
): LoadedQuorum | StorageRefusal {
  const state = readQuorumState(disk, log.path);
  const stateRefusal = refusalOfState(state, log);
  const foundMark = readCommitMark(disk, log.path);
  const mark = typeof foundMark === "string" ? null : foundMark;
  removeSnapshotRemains(disk, log.path);
  const found = listSnapshots(disk, log.path);
  const newest = found.at(-1);
  if (newest !== undefined) loadSnapshot(disk, log, newest, listeners, history);
  const lineage = mark?.lineage.committed ?? new Lineage();
  if (newest !== undefined) {
    const path = `${log.path}/${snapshotFileName(newest)}`;
    const ofSnapshot = snapshotLineage(disk, path, newest);
    const contradiction = lineage.contradiction(ofSnapshot);
    if (contradiction !== null)
      return storageRefusal(
        "damaged",
        `${path} contradicts what this node knew to be committed: ${contradiction}. Restore the whole folder, or remove ${commitMarkName} there to accept the snapshot.`,
      );
    lineage.onSnapshot(ofSnapshot);
  }
  const start = newest?.endOffset ?? 0;
  if (log.logStartOffset > start) {
    return storageRefusal(
      "damaged",
      `${log.path} begins at offset ${log.logStartOffset}, but its newest snapshot ends at ${start}: records are missing. Restore the folder from a backup or from another node of the quorum.`,
    );
  }
  // True if all records of the log are older than the newest snapshot. This happens if the node crashed after it had renamed a downloaded snapshot to its final
  // name, and before it had truncated the log that the snapshot replaces.
  const isBehind =
    newest !== undefined && log.logEndOffset > log.logStartOffset && newest.epoch > log.latestLeaderEpoch;
  if (log.logEndOffset < start || (isBehind && start > 0)) log.truncateFullyAndStartAt(start as Offset);
  // Snapshots that end before the log start offset are removed, because the log no longer has the records that follow them.
  const snapshots = found.filter(({ endOffset }) => endOffset >= log.logStartOffset);
  for (const id of found) if (!snapshots.includes(id)) disk.removeFile(`${log.path}/${snapshotFileName(id)}`);
  raiseStart(log, snapshots[0]?.endOffset ?? 0, start);
  const scanned = scanLog(log, newest ?? { endOffset: 0, epoch: 0 }, history, lineage);
  return {
    kind: "loaded",
    snapshots,
    stateRefusal,
    mark,
    damagedPaths: [
      ...(state.kind === "damaged" ? [`${log.path}/${quorumStateName}`] : []),
      ...(foundMark === "damaged" ? [`${log.path}/${commitMarkName}`] : []),
    ],
    lineage,
    snapshotEnd: newest ?? { endOffset: 0, epoch: 0 },
    state: state.kind === "read" ? state.state : null,
    lastEpoch: Math.max(scanned.lastEpoch, newest?.epoch ?? 0),
    bytesAfterSnapshot: scanned.bytes,
  };
}

function refusalOfState(state: QuorumStateOutcome, log: QuorumLog): StorageRefusal | null {
  if (state.kind === "damaged") {
    const path = `${log.path}/${quorumStateName}`;
    return storageRefusal("damaged", `${path} cannot be used: ${state.problem}. Restore it from a backup.`);
  }
  if (state.kind === "missing" && log.logEndOffset > log.logStartOffset) {
    return storageRefusal(
      "quorum-state-missing",
      `${log.path} contains records up to offset ${log.logEndOffset}, but no ${quorumStateName}: this node may have forgotten a vote. Restore the file from a backup, or restore the whole folder.`,
    );
  }
  return null;
}

/** A snapshot of Apache Kafka or of an earlier release tells only the epoch and the time of its last record. */
export function snapshotLineage(disk: Disk, path: string, { endOffset, epoch }: SnapshotId): Lineage {
  const [first] = readSnapshot(disk, path);
  const header = first?.controls[0];
  if (header?.type !== "SnapshotHeader" || endOffset === 0) return new Lineage();
  const { lastContainedLogTimestamp, lineage: bytes } = header.value;
  const lineage = bytes === null ? new Lineage() : Lineage.decode(bytes);
  lineage.add({
    epoch,
    startOffset: endOffset - 1,
    endOffset,
    crc: -1,
    timestampMs: Number(lastContainedLogTimestamp),
  });
  lineage.commit(endOffset);
  return lineage;
}

/**
 * Raises the log start offset to the end of the oldest snapshot or, if that is later, to the first record whose epoch is known. The log may still have earlier
 * records whose epochs are no longer known, and a replica that diverges there would not be detected.
 */
function raiseStart(log: QuorumLog, oldestEnd: number, newestEnd: number): void {
  const floor = Math.min(Math.max(oldestEnd, log.leaderEpochs[0]?.startOffset ?? 0), newestEnd) as Offset;
  if (floor <= log.logStartOffset) return;
  log.setHighWatermark(floor);
  log.deleteRecordsBefore(floor);
}

/** Passes a snapshot's records to every listener, and replaces the voters in `history` with those of the snapshot. Reads the file once for each listener. */
export function loadSnapshot(
  disk: Disk,
  log: Pick<QuorumLog, "path">,
  id: SnapshotId,
  listeners: readonly QuorumListener[],
  history: VoterHistory,
): void {
  const path = `${log.path}/${snapshotFileName(id)}`;
  const records = function* (): Generator<MetadataRecord> {
    history.reset();
    for (const batch of readSnapshot(disk, path)) {
      for (const control of batch.controls) history.onControl(control, -1);
      yield* batch.records;
    }
  };
  if (listeners.length === 0) for (const _ of records());
  for (const listener of listeners) listener.onSnapshot(id, records());
}

/** Reads a part of the log from `offset` on. Null if the segment is damaged at this offset. */
function sliceAt(log: QuorumLog, offset: number, upTo: Offset): ReturnType<QuorumLog["read"]> | null {
  try {
    return log.read(offset as Offset, { bytesMax: loadPieceBytes, upTo, minOneBatch: true });
  } catch (error) {
    if (error instanceof DiskError && error.code === "EBADMSG") return null;
    throw error;
  }
}

/**
 * Finds the voters that the log names, committed or not. A power failure may remove the end of one segment and leave the next segment. The log is truncated at
 * such a gap, because the records after it had not been synced either. It is also truncated at a batch with a wrong epoch.
 */
function scanLog(
  log: QuorumLog,
  snapshot: SnapshotId,
  history: VoterHistory,
  lineage: Lineage,
): { lastEpoch: number; bytes: number } {
  const start = snapshot.endOffset;
  const chain = new BatchChain(snapshot, lineage);
  let next = start;
  let lastEpoch = 0;
  let bytes = 0;
  while (next < log.logEndOffset) {
    const end = log.logEndOffset;
    const slice = sliceAt(log, next, end);
    if (slice?.kind !== "slice") {
      log.truncateTo(next as Offset);
      break;
    }
    const { file, position, sizeBytes } = slice;
    const from = next;
    // A slice of the log may end inside a batch. Only the whole batches before that one are read.
    for (const batch of readMetadataBatches(file, position, position + sizeBytes, file.path, true, true)) {
      const isControl = batch.controls.length > 0;
      const { crc, epoch, lastOffset, timestampMs } = batch;
      // A snapshot may end inside a batch.
      const facts = { baseOffset: Math.max(batch.baseOffset, start), lastOffset, epoch, crc, timestampMs, isControl };
      if (!chain.takes(facts)) {
        log.truncateTo(next as Offset);
        break;
      }
      lineage.onBatch(facts);
      // A controller writes metadata only when the first record of its epoch is committed.
      if (!isControl) lineage.commit(lineage.spanAt(lastOffset)!.startOffset + 1);
      bytes += batch.sizeBytes;
      lastEpoch = batch.epoch;
      batch.controls.forEach((control, index) => {
        if (batch.baseOffset + index >= start) history.onControl(control, batch.baseOffset + index);
      });
      next = batch.lastOffset + 1;
    }
    if (next <= from && next < log.logEndOffset) {
      throw new SnapshotDamaged(file.path, position, `there is no batch with offset ${from}`);
    }
  }
  return { lastEpoch, bytes };
}
