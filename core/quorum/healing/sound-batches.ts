// Tells sound batches of the metadata log from damaged ones. The rules are stricter than those for partitions: there
// are no gaps and no old formats, and only a control batch begins an epoch.
import { type DiskFile, mebibyte } from "../../base/index.ts";
import { batchDamage, batchLogOverheadBytes, batchSizeAt, RecordBatchView } from "../../model/index.ts";
import type { BatchFacts, Lineage } from "../base/lineage.ts";
import { metadataBatchBytesMax } from "../base/snapshot-reader.ts";

export interface WholeBatch extends BatchFacts {
  readonly isControl: boolean;
  readonly view: RecordBatchView;
}

/** The batches at the beginning of `bytes` that are complete, and whose checksums are right. */
export function* wholeBatches(bytes: Buffer): Generator<WholeBatch> {
  for (let at = 0; batchDamage(bytes, at) === null; at += batchSizeAt(bytes, at)) {
    const view = new RecordBatchView(bytes, at);
    const { baseOffset, crc, isControl, lastOffset } = view;
    yield { baseOffset, lastOffset, crc, isControl, view, epoch: view.leaderEpoch, timestampMs: view.maxTimestamp };
  }
}

/** The same for a file, which is read in pieces. */
export function* wholeBatchesOf(file: DiskFile, start = 0): Generator<WholeBatch> {
  const end = file.sizeBytes();
  const head = Buffer.alloc(batchLogOverheadBytes);
  for (let position = start, before = -1; position > before && position < end;) {
    before = position;
    file.read(head, position);
    const piece = pieceFor(head, end - position);
    for (const batch of wholeBatches(piece.subarray(0, file.read(piece, position)))) {
      position += batch.view.sizeBytes;
      yield batch;
    }
  }
}

/** Room for the next piece of a file, and at least for the batch that begins with `head`. */
export function pieceFor(head: Buffer, restBytes: number): Buffer {
  return Buffer.allocUnsafeSlow(Math.min(Math.max(mebibyte, batchSizeAt(head, 0)), metadataBatchBytesMax, restBytes));
}

/** The page cache would hide damage until the next start of the machine. */
export function readFromDevice(
  file: Pick<DiskFile, "readAsync" | "readUncached">,
  target: Buffer,
  position: number,
): Promise<number> {
  return file.readUncached?.(target, position) ?? file.readAsync(target, position);
}

/** Finds a whole batch by its offset, also behind damage. Returns its position, or -1. */
export function findBatch(bytes: Buffer, baseOffset: number): number {
  const pattern = Buffer.alloc(8);
  pattern.writeBigInt64BE(BigInt(baseOffset));
  let at = bytes.indexOf(pattern);
  while (at >= 0 && batchDamage(bytes, at) !== null) at = bytes.indexOf(pattern, at + 1);
  return at;
}

/** Checks the offsets and epochs of consecutive batches, which their checksums do not cover. */
export class BatchChain {
  endOffset: number;
  /** The epoch of the last record; null if it is unknown. */
  epoch: number | null;
  private readonly known: Lineage;

  constructor(end: { readonly endOffset: number; readonly epoch: number | null }, known: Lineage) {
    this.endOffset = end.endOffset;
    this.epoch = end.epoch;
    this.known = known;
  }

  /** Whether the batch continues the chain, which then ends behind it. */
  takes(batch: BatchFacts & { readonly isControl: boolean }): boolean {
    const epoch = this.epoch ?? batch.epoch;
    const isEpochRight = batch.isControl ? batch.epoch >= epoch : batch.epoch === epoch;
    if (batch.baseOffset !== this.endOffset || !isEpochRight || !this.known.admits(batch)) return false;
    this.endOffset = batch.lastOffset + 1;
    this.epoch = batch.epoch;
    return true;
  }
}
