// The records of remote segments in memory. A *range* is the consecutive pieces of a segment that one download brings.
// It is *awaited* from when a fetch asks for it until a fetch has moved past it. Awaited ranges are evicted last, and
// the more of them there are, the smaller new ones get. So many partitions can be read without a second download.
import { type Clock, mebibyte } from "@blumfeld/core/base";
import { minuteMs } from "@blumfeld/core/java";
import { type RemoteSegment, remotePieceBytes, remoteRangeBytesMax } from "@blumfeld/core/tiering";
import type { RemoteReadQueue } from "./remote-cache.ts";

/** Above this size, the cache keeps only awaited ranges. */
export const remoteRecordBytesUsual = 64 * mebibyte;
/** While so many bytes are awaited, nothing is read ahead. */
const awaitedBytesMax = 128 * mebibyte;
/** Above this size, even awaited ranges are evicted. It has room for a batch of the usual limit in 100 partitions. */
export const remoteRecordBytesMax = 256 * mebibyte;
/** A new range takes this share of what may still be awaited. */
const roomShare = 1 / 24;
const rangeBytesMin = 2 * remotePieceBytes;
/** A consumer may have left. Its ranges no longer slow down the others after `active`, and may go after `kept`. */
const unusedMsMax = { active: 30_000, kept: 5 * minuteMs } as const;

export interface RemoteRecordsParts {
  readonly queue: RemoteReadQueue;
  readonly clock: Clock;
  /** The pause before a failed download may be retried. */
  readonly retryMs: () => number;
  readonly download: (segment: RemoteSegment, position: number, length: number) => Promise<Buffer>;
}

interface Range {
  readonly segment: RemoteSegment;
  readonly firstPiece: number;
  readonly endPiece: number;
  readonly sizeBytes: number;
  readonly loading: Promise<Buffer>;
  bytes: Buffer | null;
  failedMs: number | null;
  usedMs: number;
}

const keyOf = ({ id }: RemoteSegment, piece: number): string => `${id}:${piece}`;

function pieceIn({ firstPiece }: Range, bytes: Buffer, piece: number): Buffer {
  const start = (piece - firstPiece) * remotePieceBytes;
  return bytes.subarray(start, start + remotePieceBytes);
}

export class RemoteRecords {
  private readonly parts: RemoteRecordsParts;
  private readonly rangesByPiece = new Map<string, Range>();
  /** Each range is in one of these two sets, which have the least recently used first. */
  private readonly awaited = new Set<Range>();
  private readonly others = new Set<Range>();
  private heldBytes = 0;

  constructor(parts: RemoteRecordsParts) {
    this.parts = parts;
  }

  get sizeBytes(): number {
    return this.heldBytes;
  }

  /** Null if the piece is not in memory. "failed": its download has failed, and must not be retried yet. */
  peek(segment: RemoteSegment, piece: number, isAwaited: boolean): Buffer | "failed" | null {
    const range = this.use(segment, piece, isAwaited);
    if (range === null) return null;
    if (range.failedMs !== null) return "failed";
    return range.bytes && pieceIn(range, range.bytes, piece);
  }

  /** Returns the piece, and downloads it with the following ones if it is not in memory. */
  async load(segment: RemoteSegment, piece: number, isAwaited: boolean): Promise<Buffer> {
    const known = this.use(segment, piece, isAwaited);
    if (known?.failedMs != null) this.drop(known);
    const range = known?.failedMs === null ? known : this.begin(segment, piece, isAwaited);
    return pieceIn(range, await range.loading, piece);
  }

  /**
   * Downloads up to `count` ranges that follow the one with `piece`, or with -1 the segment's first ones, if there is
   * room. Returns how many of them lie beyond the segment's end.
   */
  readAhead(segment: RemoteSegment, piece: number, count: number): number {
    let next = this.rangesByPiece.get(keyOf(segment, piece))?.endPiece ?? piece + 1;
    for (let left = count; left > 0; left--) {
      if (next * remotePieceBytes >= segment.sizeBytes) return left;
      const known = this.use(segment, next, true);
      if (known === null && (this.parts.queue.waitingCount > 0 || this.roomBytes() <= 0)) break;
      next = (known ?? this.begin(segment, next, true)).endPiece;
    }
    return 0;
  }

  /** Call this when a fetch no longer needs the bytes before `position`. */
  pass(segment: RemoteSegment, position: number): void {
    const isEnd = position >= segment.sizeBytes;
    const endPiece = (isEnd ? Math.ceil : Math.floor)(position / remotePieceBytes);
    // This stops at a range that was passed before, because another consumer may await earlier ones.
    for (let piece = endPiece - 1; ;) {
      const range = this.rangesByPiece.get(keyOf(segment, piece));
      if (range === undefined || !this.awaited.has(range)) return;
      piece = range.firstPiece - 1;
      if (range.endPiece > endPiece) continue;
      this.awaited.delete(range);
      this.others.add(range);
      this.makeRoom(range);
    }
  }

  private use(segment: RemoteSegment, piece: number, isAwaited: boolean): Range | null {
    const range = this.rangesByPiece.get(keyOf(segment, piece));
    if (range === undefined) return null;
    const nowMs = this.parts.clock.monotonicMs();
    if (range.failedMs !== null) {
      if (nowMs - range.failedMs < this.parts.retryMs()) return range;
      this.drop(range);
      return null;
    }
    range.usedMs = nowMs;
    this.others.delete(range);
    (this.awaited.delete(range) || isAwaited ? this.awaited : this.others).add(range);
    return range;
  }

  private roomBytes(): number {
    const sinceMs = this.parts.clock.monotonicMs() - unusedMsMax.active;
    let room = awaitedBytesMax;
    for (const { sizeBytes, usedMs } of this.awaited) if (usedMs >= sinceMs) room -= sizeBytes;
    return room;
  }

  private begin(segment: RemoteSegment, firstPiece: number, isAwaited: boolean): Range {
    const { clock, download, queue } = this.parts;
    const position = firstPiece * remotePieceBytes;
    const wantedBytes = Math.min(remoteRangeBytesMax, Math.max(rangeBytesMin, this.roomBytes() * roomShare));
    const end = Math.min(segment.sizeBytes, position + wantedBytes);
    let endPiece = firstPiece + 1;
    while (endPiece * remotePieceBytes < end && !this.rangesByPiece.has(keyOf(segment, endPiece))) endPiece++;
    const sizeBytes = Math.max(0, Math.min(segment.sizeBytes, endPiece * remotePieceBytes) - position);
    const loading = queue.inTurn(() => download(segment, position, sizeBytes));
    const usedMs = clock.monotonicMs();
    const range: Range = { segment, firstPiece, endPiece, sizeBytes, loading, bytes: null, failedMs: null, usedMs };
    for (let piece = firstPiece; piece < endPiece; piece++) this.rangesByPiece.set(keyOf(segment, piece), range);
    (isAwaited ? this.awaited : this.others).add(range);
    loading.then(
      (bytes) => {
        range.bytes = bytes;
        this.heldBytes += bytes.length;
        this.makeRoom(range);
      },
      // The error goes to those who wait for the range. If it was only read ahead, a later attempt reports it.
      () => {
        range.failedMs = clock.monotonicMs();
        this.awaited.delete(range);
        this.others.add(range);
      },
    );
    return range;
  }

  private makeRoom(newest: Range): void {
    const keptSinceMs = this.parts.clock.monotonicMs() - unusedMsMax.kept;
    for (const ranges of [this.others, this.awaited])
      for (const range of ranges) {
        const isKept = ranges === this.awaited && range.usedMs >= keptSinceMs;
        if (this.heldBytes <= (isKept ? remoteRecordBytesMax : remoteRecordBytesUsual)) return;
        const isLoading = range.bytes === null && range.failedMs === null;
        if (range !== newest && !isLoading) this.drop(range);
      }
  }

  private drop(range: Range): void {
    for (let piece = range.firstPiece; piece < range.endPiece; piece++)
      this.rangesByPiece.delete(keyOf(range.segment, piece));
    this.awaited.delete(range);
    this.others.delete(range);
    this.heldBytes -= range.bytes?.length ?? 0;
  }
}
