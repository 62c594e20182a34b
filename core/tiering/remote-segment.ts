// One segment in remote storage, as described in the records of `__remote_log_metadata` (KIP-405). Also finds out up to which offset a segment and a log have
// the same records.
//
//   (none) → copying: it is being copied      copying → copied: all its files are in remote storage
//   copying, copied → deleting                deleting → (none): its files are deleted
import type { Uuid } from "../base/index.ts";
import type { LeaderEpochEntry } from "../log/index.ts";
import type { LeaderEpoch, Offset } from "../model/index.ts";
import type { RemoteLogRecordInit, RemoteLogSegmentMetadataRecord } from "../protocol/index.ts";

/** The states of a segment in remote storage. The index of each state in this list is Kafka's code for it. */
export const remoteSegmentStates = ["copying", "copied", "deleting", "deleted"] as const;
export type RemoteSegmentState = (typeof remoteSegmentStates)[number];

/**
 * The partition that a segment belongs to. The topic's id is needed too: if a topic is deleted and created again with the same name, it gets another id, and
 * old segments do not belong to the new topic.
 */
export interface RemotePartition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
}

export interface RemoteSegment {
  readonly id: Uuid;
  readonly of: RemotePartition;
  readonly startOffset: Offset;
  /** The offset after the segment's last offset. The records in the topic `__remote_log_metadata` contain the last offset itself. */
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** The highest timestamp among the segment's records. */
  readonly maxTimestampMs: number;
  /** The leader epochs of the segment's records. The first entry begins at the start offset. */
  readonly epochs: readonly LeaderEpochEntry[];
  readonly hasAborted: boolean;
  /** The broker that copied the segment. */
  readonly brokerId: number;
  readonly state: RemoteSegmentState;
  /** Its objects are lost, and the operator has told the brokers to read past it. It expires like any other. */
  readonly isSkipped?: boolean;
}

/** The epoch at `offset`, and where it ends: at the next entry's start. */
function epochAt(epochs: readonly LeaderEpochEntry[], offset: number): { epoch: number; endOffset: number } {
  let low = 0;
  let high = epochs.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (epochs[middle]!.startOffset <= offset) low = middle + 1;
    else high = middle;
  }
  return { epoch: epochs[low - 1]?.epoch ?? -1, endOffset: epochs[low]?.startOffset ?? Number.POSITIVE_INFINITY };
}

/**
 * Returns the offset up to which a segment and a log have the same records, beginning at `from`. The records are the same where both have the same leader
 * epoch. The result is therefore the first offset at which the epochs differ (`from` itself if they differ there), or the segment's end.
 */
export function sharedEnd(segment: RemoteSegment, from: number, logEpochs: readonly LeaderEpochEntry[]): Offset {
  let at = from;
  while (at < segment.endOffset) {
    const own = epochAt(segment.epochs, at);
    const logs = epochAt(logEpochs, at);
    // A log forgets the epochs of deleted records. A crash can bring such records back, with an older log start offset.
    const isForgotten = at < (logEpochs[0]?.startOffset ?? 0);
    if (own.epoch !== logs.epoch && !isForgotten) return at as Offset;
    at = Math.min(own.endOffset, logs.endOffset, segment.endOffset);
  }
  return Math.max(at, from) as Offset;
}

/** The first metadata record about a segment: it is being copied. Later records only change its state. */
export function segmentRecord(segment: RemoteSegment, nowMs: number): RemoteLogRecordInit {
  return {
    type: "RemoteLogSegmentMetadataRecord",
    version: 0,
    value: {
      remoteLogSegmentId: idEntry(segment),
      startOffset: BigInt(segment.startOffset),
      endOffset: BigInt(segment.endOffset - 1),
      brokerId: segment.brokerId,
      maxTimestampMs: BigInt(segment.maxTimestampMs),
      eventTimestampMs: BigInt(nowMs),
      segmentLeaderEpochs: segment.epochs.map(({ epoch, startOffset }) => ({
        leaderEpoch: epoch,
        offset: BigInt(startOffset),
      })),
      segmentSizeInBytes: segment.sizeBytes,
      customMetadata: null,
      remoteLogSegmentState: remoteSegmentStates.indexOf(segment.state),
      txnIndexEmpty: !segment.hasAborted,
    },
  };
}

/** The custom metadata with which a copied segment is marked as skipped. Kafka's states have none for that. */
export const skippedMark = Buffer.from("blumfeld.skipped");

export function updateRecord(
  segment: RemoteSegment,
  state: RemoteSegmentState,
  brokerId: number,
  nowMs: number,
  customMetadata: Buffer | null = null,
): RemoteLogRecordInit {
  return {
    type: "RemoteLogSegmentMetadataUpdateRecord",
    version: 0,
    value: {
      remoteLogSegmentId: idEntry(segment),
      brokerId,
      eventTimestampMs: BigInt(nowMs),
      customMetadata,
      remoteLogSegmentState: remoteSegmentStates.indexOf(state),
    },
  };
}

function idEntry({ id, of }: RemoteSegment) {
  return { topicIdPartition: { name: of.topic, id: of.topicId, partition: of.partition }, id };
}

export function segmentOf(of: RemotePartition, value: RemoteLogSegmentMetadataRecord): RemoteSegment {
  return {
    of,
    id: value.remoteLogSegmentId.id,
    startOffset: Number(value.startOffset) as Offset,
    endOffset: (Number(value.endOffset) + 1) as Offset,
    sizeBytes: value.segmentSizeInBytes,
    maxTimestampMs: Number(value.maxTimestampMs),
    epochs: value.segmentLeaderEpochs
      .map(({ leaderEpoch, offset }) => ({ epoch: leaderEpoch as LeaderEpoch, startOffset: Number(offset) as Offset }))
      .sort((one, other) => one.startOffset - other.startOffset),
    hasAborted: !value.txnIndexEmpty,
    brokerId: value.brokerId,
    state: remoteSegmentStates[value.remoteLogSegmentState] ?? "copying",
  };
}
