// Where a damaged replica gets sound batches: from the other replicas, and from the bucket.
import type { Logger } from "@blumfeld/core/base";
import type { MetadataImage } from "@blumfeld/core/controller";
import { type PartitionLog, soundPrefix } from "@blumfeld/core/log";
import { offsetOf, storedLeaderEpoch, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import { RemoteStorageError } from "@blumfeld/core/tiering";
import type { Partition } from "../partition/partition.ts";
import type { PartitionManager } from "../partition/partition-manager.ts";
import { PeerFailure } from "../peers/peer-failure.ts";
import type { PeerAddress, Peers } from "../peers/peers.ts";
import { type OffsetRange, pieceBytesMax, type SoundPiece } from "./sound-batches.ts";

export interface SourceParts {
  readonly nodeId: number;
  readonly peers: Pick<Peers, "request"> | null;
  readonly partitions: Pick<PartitionManager, "remote">;
  readonly image: () => MetadataImage;
  readonly addressOf: (brokerId: number) => PeerAddress | null;
  readonly logger: Logger;
}

export interface SourcePiece extends SoundPiece, OffsetRange {}

export interface RepairSource {
  readonly name: string;
  /** True once a peer has turned out to be Apache Kafka or an earlier release, which does not check its log. */
  readonly isForeign: boolean;
  /** How far a peer has said that it is compacted. A disk that has gone back is behind the other replicas. */
  readonly cleanedOffset?: number;
  /** All that the source has of this range, in order. Rejects with SourceUnavailable if it cannot tell. */
  pieces(range: OffsetRange): AsyncGenerator<SourcePiece, void>;
}

export class SourceUnavailable extends Error {
  override name = "SourceUnavailable";
}

const repairRequestOptions = { timeoutMs: 15_000, lane: "repair" } as const;

/** Replicas in sync come first. The bucket is last, because its reads are billed. */
export function sourcesOf(parts: SourceParts, partition: Partition, log: PartitionLog): RepairSource[] {
  const ids = [...new Set([...partition.isr, ...partition.replicas])].filter((id) => id !== parts.nodeId);
  const peers = ids.map((id) => new PeerSource(parts, partition, log, id));
  return log.isTiered ? [...peers, bucketSource(parts, partition)] : peers;
}

function bucketSource({ partitions: { remote } }: SourceParts, partition: Partition): RepairSource {
  return {
    name: "the bucket",
    isForeign: false,
    async *pieces(range) {
      if (remote === null) throw new SourceUnavailable("this broker has no tiered storage");
      let { startOffset } = range;
      try {
        for await (const records of remote.copiedBatches(partition, offsetOf(startOffset), offsetOf(range.endOffset))) {
          const piece = pieceOf(startOffset, records, () => true);
          yield piece;
          startOffset = piece.endOffset;
        }
      } catch (error) {
        throw error instanceof RemoteStorageError ? new SourceUnavailable(error.message) : error;
      }
    },
  };
}

/** The batches before the first that is not accepted. */
function pieceOf(
  startOffset: number,
  records: Buffer,
  accepts: (epoch: number, lastOffset: number) => boolean,
): SourcePiece {
  let endOffset = startOffset;
  let at = 0;
  for (let size = wholeSizeAt(records, at); size > 0; size = wholeSizeAt(records, at)) {
    const nextOffset = storedNextOffset(records, at);
    if (!accepts(storedLeaderEpoch(records, at), nextOffset - 1)) break;
    endOffset = nextOffset;
    at += size;
  }
  return { startOffset, endOffset, records: records.subarray(0, at) };
}

class PeerSource implements RepairSource {
  readonly name: string;
  isForeign = false;
  cleanedOffset = 0;
  private readonly parts: SourceParts;
  private readonly partition: Partition;
  private readonly log: PartitionLog;
  private readonly brokerId: number;

  constructor(parts: SourceParts, partition: Partition, log: PartitionLog, brokerId: number) {
    this.name = `broker ${brokerId}`;
    this.parts = parts;
    this.partition = partition;
    this.log = log;
    this.brokerId = brokerId;
  }

  async *pieces({ endOffset, startOffset }: OffsetRange): AsyncGenerator<SourcePiece, void> {
    for (let from = startOffset; from < endOffset;) {
      const fetched = await this.fetch(from, endOffset);
      if (fetched === null) return;
      const { records } = fetched;
      const sound = records.subarray(0, soundPrefix(records, { nextOffset: 0 }).sizeBytes);
      if (sound.length === 0 && !this.isForeign) throw new SourceUnavailable("its batches were damaged on the way");
      const piece = pieceOf(fetched.startOffset, sound, (epoch, offset) => this.sharesHistory(epoch, offset));
      if (piece.endOffset > piece.startOffset) {
        yield piece;
        from = piece.endOffset;
      } else if (sound.length === 0 && wholeSizeAt(records, 0) > 0) {
        // This peer does not know of its own damage. Its next batch may be sound.
        from = Math.max(from + 1, storedNextOffset(records, 0));
      } else if (sound.length > 0 && this.isAheadInSync)
        throw new SourceUnavailable("its leader epochs prove nothing until this replica is in sync");
      else return;
    }
  }

  private get isAheadInSync(): boolean {
    const { isr } = this.partition;
    return isr.includes(this.brokerId) && !isr.includes(this.parts.nodeId);
  }

  /**
   * One leader writes an offset once, so two logs with the same epoch there have the same record. Old messages have no
   * epoch, and the damage may have taken one with it. Then it suffices that both replicas are in sync.
   */
  private sharesHistory(epoch: number, offset: number): boolean {
    const { brokerId, log, partition, parts } = this;
    if (epoch >= 0 && epoch === log.epochForOffset(offsetOf(offset))) return true;
    return offset < log.highWatermark && [brokerId, parts.nodeId].every((id) => partition.isr.includes(id));
  }

  /** Null if the peer has nothing from this offset on. */
  private async fetch(fetchOffset: number, repairEndOffset: number): Promise<SoundPiece | null> {
    const { brokerId, parts } = this;
    const { index, leaderEpoch, topic, topicId } = this.partition;
    const address = parts.image().cluster.isUnfenced(brokerId) ? parts.addressOf(brokerId) : null;
    if (address === null || parts.peers === null) throw new SourceUnavailable("it is not running");
    const partitions = [
      { partition: index, currentLeaderEpoch: leaderEpoch, fetchOffset, partitionMaxBytes: pieceBytesMax },
    ];
    const request = { maxWaitMs: 0, minBytes: 0, repairEndOffset, topics: [{ topic, topicId, partitions }] };
    const response = await parts.peers
      .request(address, ApiKey.Fetch, request, repairRequestOptions)
      .catch((error: unknown) => {
        throw error instanceof PeerFailure ? new SourceUnavailable(error.message) : error;
      });
    const fetched = response.responses[0]?.partitions[0];
    if (fetched === undefined)
      throw new SourceUnavailable(errorOf(response.errorCode || ErrorCode.THROTTLING_QUOTA_EXCEEDED).name);
    if (this.partition.leaderEpoch !== leaderEpoch) throw new SourceUnavailable("the leader has changed");
    const { errorCode, highWatermark, records, soundStartOffset } = fetched;
    this.isForeign = soundStartOffset < 0;
    this.cleanedOffset = Number(fetched.removals?.endOffset ?? 0);
    if (errorCode === ErrorCode.CORRUPT_MESSAGE || errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return null;
    if (errorCode !== ErrorCode.NONE) throw new SourceUnavailable(errorOf(errorCode).name);
    // The response's bytes are valid only in this round of the event loop.
    if (records?.length)
      return { startOffset: Math.max(fetchOffset, Number(soundStartOffset)), records: Buffer.from(records) };
    if (this.isForeign && (highWatermark > fetchOffset || this.partition.isr.includes(brokerId)))
      throw new SourceUnavailable("it does not serve these offsets yet");
    return null;
  }
}
