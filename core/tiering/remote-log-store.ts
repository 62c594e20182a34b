// Keeps track of each partition's segments in remote storage by replaying the records of `__remote_log_metadata`. Brokers and `blum tier` read these records
// and pass them to this class.
import type { Uuid } from "../base/index.ts";
import { hashPositive, murmur2, type RemoteLogRecord } from "../protocol/index.ts";
import { type RemotePartition, remoteSegmentStates, segmentOf, skippedMark } from "./remote-segment.ts";
import { RemoteSegments } from "./remote-segments.ts";

export const remoteLogMetadataTopic = "__remote_log_metadata";

export interface RemoteLog {
  readonly of: RemotePartition;
  readonly segments: RemoteSegments;
  /**
   * The offset in `__remote_log_metadata` of the first record about the partition; 0 if `replay` is called without offsets. Shows whether the partition already
   * existed when a broker started: then `__remote_log_metadata` already had this record.
   */
  readonly firstRecordOffset: number;
}

export class RemoteLogStore {
  private readonly logs = new Map<string, RemoteLog>();

  all(): IterableIterator<RemoteLog> {
    return this.logs.values();
  }

  /** The partition's segments in remote storage; null if no metadata record has named the partition. */
  log(topicId: Uuid, partition: number): RemoteLog | null {
    return this.logs.get(`${topicId} ${partition}`) ?? null;
  }

  replay(record: RemoteLogRecord, offset = 0): void {
    switch (record.type) {
      case "RemoteLogSegmentMetadataRecord": {
        const of = partitionOf(record.value.remoteLogSegmentId.topicIdPartition);
        this.logOf(of, offset).segments.add(segmentOf(of, record.value));
        return;
      }
      case "RemoteLogSegmentMetadataUpdateRecord": {
        const { customMetadata, remoteLogSegmentId, remoteLogSegmentState } = record.value;
        const of = partitionOf(remoteLogSegmentId.topicIdPartition);
        const state = remoteSegmentStates[remoteLogSegmentState];
        if (customMetadata?.equals(skippedMark) === true)
          this.log(of.topicId, of.partition)?.segments.skip(remoteLogSegmentId.id);
        else if (state !== undefined) this.logOf(of, offset).segments.change(remoteLogSegmentId.id, state);
        return;
      }
      case "RemotePartitionDeleteMetadataRecord": {
        const { id, partition } = record.value.topicIdPartition;
        if (record.value.remotePartitionDeleteState === partitionDeletion.finished)
          this.logs.delete(`${id} ${partition}`);
        return;
      }
      default:
    }
  }

  private logOf(of: RemotePartition, offset: number): RemoteLog {
    const key = `${of.topicId} ${of.partition}`;
    let log = this.logs.get(key);
    if (log === undefined) {
      log = { of, segments: new RemoteSegments(), firstRecordOffset: offset };
      this.logs.set(key, log);
    }
    return log;
  }
}

/** Kafka's codes for the progress of deleting a whole partition. */
export const partitionDeletion = { marked: 0, started: 1, finished: 2 } as const;

function partitionOf({ id, name, partition }: { name: string; id: Uuid; partition: number }): RemotePartition {
  return { topic: name, topicId: id, partition };
}

/** The partition of `__remote_log_metadata` that has the records about a partition of another topic, as in Kafka's RemoteLogMetadataTopicPartitioner. */
export function metadataPartitionOf(topicId: Uuid, partition: number, metadataPartitionCount: number): number {
  const id = Buffer.from(topicId, "base64url");
  // As in Kafka, the partition depends on Java's Objects.hash of the topic id's two halves, the lower one first, and the partition number.
  let hash = 1;
  for (const part of [id.readInt32BE(8) ^ id.readInt32BE(12), id.readInt32BE(0) ^ id.readInt32BE(4), partition])
    hash = (Math.imul(31, hash) + part) | 0;
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeInt32BE(hash);
  return hashPositive(murmur2(bytes)) % metadataPartitionCount;
}
