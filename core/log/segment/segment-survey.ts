// Reads a whole segment, and tells its sound batches from its holes. Unlike recovery, it continues behind damage.
import { type DiskFile, mebibyte } from "../../base/index.ts";
import {
  batchAt,
  batchBaseOffset,
  batchHeaderBytes,
  batchIsControl,
  batchLastOffset,
  batchMagic,
  type Offset,
  storedSizeAt,
} from "../../model/index.ts";
import { firstOffsetOf } from "./batch-order.ts";
import type { DamageCause, Hole } from "./holes.ts";
import { checkBatches, headBytes, type Reading } from "./segment-reader.ts";

export interface SurveyedFile {
  readonly file: DiskFile;
  /** The size that the file should have. */
  readonly sizeBytes: number;
  readonly baseOffset: number;
  /** No batch may reach this offset. */
  readonly endOffset: number;
  readonly isGapless: boolean;
}

export interface Survey {
  readonly holes: Hole[];
  /** The offset behind the last sound batch. */
  readonly nextOffset: number;
  /** Whether offsets are left out between sound batches, as compaction does. */
  readonly hasGaps: boolean;
}

/** Gets a sound batch's header (with the record, for a control batch), which is valid during the call. */
export type BatchVisitor = (head: Buffer, position: number, sizeBytes: number) => void;

export function surveySegment(subject: SurveyedFile, visit: BatchVisitor): Reading<Survey> {
  return new Surveyor(subject, visit).run();
}

interface HeldBatch {
  readonly position: number;
  readonly sizeBytes: number;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

class Surveyor {
  private readonly subject: SurveyedFile;
  private readonly visit: BatchVisitor;
  private readonly holes: Hole[] = [];
  private readonly head = Buffer.allocUnsafe(headBytes);
  /** The latest batch. It is held back because only its successor reveals an offset that is too high. */
  private held: HeldBatch | null = null;
  private nextOffset: number;
  private soundEnd = 0;
  private cause: DamageCause | null = null;
  private hasGaps = false;

  constructor(subject: SurveyedFile, visit: BatchVisitor) {
    this.subject = subject;
    this.visit = visit;
    this.nextOffset = subject.baseOffset;
  }

  *run(): Reading<Survey> {
    const { endOffset, file, sizeBytes } = this.subject;
    let position = 0;
    const take = (head: Buffer, at: number, batchBytes: number): boolean => {
      this.take(head, at, position, batchBytes);
      position += batchBytes;
      return true;
    };
    while (position < sizeBytes) {
      yield* checkBatches(file, sizeBytes, take, position);
      this.accept();
      if (position === sizeBytes) break;
      this.cause ??= "checksum";
      position = yield* this.nextCandidate(position);
    }
    if (this.soundEnd < sizeBytes && file.sizeBytes() < sizeBytes) this.cause = "missing";
    if (this.soundEnd < sizeBytes) this.addHole(sizeBytes, endOffset);
    return { holes: this.holes, nextOffset: this.nextOffset, hasGaps: this.hasGaps };
  }

  private take(head: Buffer, at: number, position: number, sizeBytes: number): void {
    const { held } = this;
    const firstOffset = firstOffsetOf(head, at, held?.nextOffset ?? this.nextOffset);
    const nextOffset = batchLastOffset(head, at) + 1;
    const fitsGap = held !== null && held.firstOffset > this.nextOffset && firstOffset >= this.nextOffset;
    if (fitsGap && firstOffset < held.nextOffset) {
      this.held = null;
      this.cause ??= "order";
      // Either of the two may be the wrong one, unless the earlier one would exactly fill the room before this one.
      if (firstOffset - this.nextOffset !== held.nextOffset - held.firstOffset) return;
    }
    this.accept();
    const isGapWrong = this.subject.isGapless && firstOffset > this.nextOffset && position === this.soundEnd;
    const endOffset = Math.min(this.subject.endOffset, Number.MAX_SAFE_INTEGER);
    if (!(firstOffset >= this.nextOffset && nextOffset <= endOffset) || isGapWrong) {
      this.cause ??= "order";
      return;
    }
    head.copy(this.head, 0, at, at + (batchIsControl(head, at) ? Math.min(sizeBytes, headBytes) : batchHeaderBytes));
    this.held = { position, sizeBytes, firstOffset, nextOffset };
  }

  private accept(): void {
    const { held } = this;
    if (held === null) return;
    // A compressed message of magic 0 or 1 names only its last offset, so the hole before it is taken to reach that far.
    if (held.position > this.soundEnd) this.addHole(held.position, batchBaseOffset(this.head, 0));
    else if (held.firstOffset > this.nextOffset) this.hasGaps = true;
    this.visit(this.head, held.position, held.sizeBytes);
    this.nextOffset = held.nextOffset;
    this.soundEnd = held.position + held.sizeBytes;
    this.held = null;
  }

  private addHole(endPosition: number, endOffset: number): void {
    const offsets = { startOffset: this.nextOffset as Offset, endOffset: endOffset as Offset };
    this.holes.push({ ...offsets, cause: this.cause!, position: this.soundEnd, endPosition });
    this.cause = null;
  }

  /** Where the next batch may begin behind the damaged one at `damagedAt`; the file's end if none does. */
  private *nextCandidate(damagedAt: number): Reading<number> {
    const { sizeBytes } = this.subject;
    const claimedEnd = damagedAt + storedSizeAt(yield* this.read(damagedAt, batchHeaderBytes), 0);
    for (let start = damagedAt + 1; start < sizeBytes; start += mebibyte) {
      const piece = yield* this.read(start, mebibyte + batchHeaderBytes);
      // A preallocated file may end with a gigabyte of zeros.
      if (piece.equals(Buffer.alloc(piece.length))) continue;
      for (let at = 0; at < Math.min(mebibyte, piece.length); at++) {
        const size = this.plausibleSize(piece, at, start + at);
        if (size > 0 && (start + at === claimedEnd || (yield* this.isChained(start + at + size)))) return start + at;
      }
    }
    return sizeBytes;
  }

  /** Whether another batch or the end follows. That is not so for a batch that is only the value of a record. */
  private *isChained(position: number): Reading<boolean> {
    const header = yield* this.read(position, batchHeaderBytes);
    const isEnd = position === this.subject.sizeBytes || (header.length > batchAt.magic && !header.some(Boolean));
    // The following batch may be torn or damaged itself, so its size does not count.
    return isEnd || this.plausibleSize(header, 0, Number.NEGATIVE_INFINITY) > 0;
  }

  private plausibleSize(bytes: Buffer, at: number, position: number): number {
    if (bytes[at + batchAt.magic]! > batchMagic) return -1;
    const size = storedSizeAt(bytes, at);
    if (size < 0 || position + size > this.subject.sizeBytes) return -1;
    const offset = batchBaseOffset(bytes, at);
    return offset >= Math.max(this.nextOffset, 1) && offset < this.subject.endOffset ? size : -1;
  }

  private *read(position: number, bytesMax: number): Reading<Buffer> {
    const { file, sizeBytes } = this.subject;
    const target = Buffer.allocUnsafe(Math.min(bytesMax, sizeBytes - position));
    yield { file, target, position };
    return target.subarray(0, yield null);
  }
}
