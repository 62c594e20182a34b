// The replacement of a damaged segment while it is written. It has the old segment's sound batches, and whatever fills its holes.
import { DiskError, mebibyte } from "../../base/index.ts";
import {
  batchHeaderBytes,
  batchSizeAt,
  isOldMessage,
  storedMaxTimestamp,
  storedNextOffset,
  storedSizeAt,
} from "../../model/index.ts";
import { discardSegment } from "../append/segment-swap.ts";
import { fileSuffix } from "../files/file-names.ts";
import { type AbortedEntry, decodeAborted } from "../segment/aborted-entries.ts";
import type { ByteSpan, Hole } from "../segment/holes.ts";
import { Segment, segmentBytesMax } from "../segment/segment.ts";
import { soundPrefix } from "../segment/sound-prefix.ts";
import { SectorReader } from "./sector-reader.ts";
import { LogChanged, type SegmentPass } from "./segment-pass.ts";
import { mergeAborted, ProducerReplay, snapshotEntries } from "./transaction-check.ts";

export class SegmentDraft {
  readonly segment: Segment;
  /** The producers as of the batches that were added. */
  replay: ProducerReplay;
  nextOffset: number;
  private readonly pass: SegmentPass;
  private readonly sectors = new SectorReader();
  private readonly aborted: AbortedEntry[] = [];

  constructor(pass: SegmentPass) {
    const { segment: old, state } = pass;
    this.pass = pass;
    this.segment = new Segment(state.environment, state.folder, old.baseOffset, null, fileSuffix.repaired);
    this.replay = new ProducerReplay(snapshotEntries(state, old.baseOffset) ?? []);
    this.nextOffset = old.baseOffset;
    this.discard();
  }

  /** `batches` are whole and checked. */
  async add(batches: Buffer): Promise<void> {
    const { indexIntervalBytes } = this.pass.state.config;
    for (let at = 0; at < batches.length; at += batchSizeAt(batches, at)) {
      this.nextOffset = storedNextOffset(batches, at);
      this.segment.noteBatch(
        batchSizeAt(batches, at),
        this.nextOffset - 1,
        storedMaxTimestamp(batches, at),
        indexIntervalBytes,
      );
      const aborted = isOldMessage(batches, at) ? null : this.replay.visit(batches.subarray(at));
      if (aborted !== null) this.aborted.push(aborted);
    }
    await this.write(batches);
  }

  /** Copies a sound span of the old segment. Throws LogChanged if it is no longer sound. */
  async copy({ endPosition, position }: ByteSpan): Promise<void> {
    for (let at = position; at < endPosition;) {
      let piece = await this.read(at, Math.min(mebibyte, endPosition - at));
      const firstBytes = storedSizeAt(piece, 0);
      if (firstBytes > piece.length && firstBytes <= endPosition - at) piece = await this.read(at, firstBytes);
      const { sizeBytes } = soundPrefix(piece, { nextOffset: this.nextOffset });
      if (sizeBytes === 0) {
        this.pass.state.damage.suspect(this.pass.segment);
        throw new LogChanged();
      }
      await this.add(piece.subarray(0, sizeBytes));
      at += sizeBytes;
    }
  }

  /** Carries a hole over, with its bytes. Zeros precede them, so that nothing that walks through the file takes it for a gap or a batch. */
  async keep(hole: Hole): Promise<void> {
    const { segment } = this;
    const position = segment.sizeBytes;
    await this.write(Buffer.alloc(batchHeaderBytes));
    for (let at = hole.position; at < hole.endPosition; at += mebibyte)
      await this.write(await this.read(at, Math.min(mebibyte, hole.endPosition - at)));
    segment.sizeBytes = segment.writtenBytes;
    const cause = hole.cause === "unreadable" ? "checksum" : hole.cause;
    segment.holes = [...segment.holes, { ...hole, cause, position, endPosition: segment.sizeBytes }];
    this.nextOffset = hole.endOffset;
    // Any transaction may have ended in the hole.
    this.replay = new ProducerReplay([]);
  }

  /** Completes the indexes, and syncs all files. */
  async seal(): Promise<void> {
    const { pass, segment } = this;
    const stored = decodeAborted(pass.segment.indexes.inspect().image.aborted);
    for (const entry of mergeAborted(stored, this.aborted)) segment.indexes.addAborted(entry);
    segment.closeTimeIndex();
    segment.indexLastBatch(pass.state.config);
    await segment.log.syncAsync();
    pass.checkStill();
    await segment.indexes.syncAsync();
    pass.checkStill();
    segment.modifiedMs = pass.segment.modifiedMs;
    segment.recentFrom = segment.writtenBytes;
  }

  discard(): void {
    this.segment.moveTo(this.pass.state.folder);
    discardSegment(this.pass.state, this.segment);
  }

  private async read(position: number, length: number): Promise<Buffer> {
    const target = Buffer.allocUnsafe(length);
    this.pass.checkStill();
    return target.subarray(0, await this.sectors.read({ file: this.pass.segment.log, target, position }));
  }

  private async write(bytes: Buffer): Promise<void> {
    const { pass, segment } = this;
    const { folder, space } = pass.state;
    pass.checkStill();
    if (segment.writtenBytes + bytes.length > segmentBytesMax) throw new DiskError("EFBIG", folder, "repair");
    if (!space.admits("cleaner", bytes.length)) throw new DiskError("ENOSPC", folder, "repair");
    await segment.log.writeAsync([bytes], segment.writtenBytes);
    segment.writtenBytes += bytes.length;
    pass.checkStill();
  }
}
