// What takes the place of records that are given up: empty batches, like those that compaction leaves, and the markers of
// the transactions that ended among them. The log then has no gap that a later check could take for damage.
import {
  batchAt,
  batchHeaderBytes,
  batchLogOverheadBytes,
  batchMagic,
  batchProducerId,
  batchRefreshCrc,
  batchStamp,
  controlKey,
  endTxnMarkerValue,
  RecordBatchBuilder,
  storedSizeAt,
} from "../../model/index.ts";
import type { LogState } from "../log-state.ts";
import type { ProducerEntry } from "../producers/producer-row.ts";
import { abortedEntries } from "../read/log-read.ts";
import type { Hole, OffsetRange } from "../segment/holes.ts";

/** Empty batches that cover the offsets, one for each leader epoch. */
export function emptyBatches({ epochs }: LogState, startOffset: number, endOffset: number): Buffer {
  const batches: Buffer[] = [];
  for (let offset = startOffset; offset < endOffset;) {
    const end = Math.min(
      epochs.entries.find((entry) => entry.startOffset > offset)?.startOffset ?? endOffset,
      endOffset,
    );
    const batch = Buffer.alloc(batchHeaderBytes).fill(0xff, batchAt.baseTimestamp, batchAt.recordCount);
    batch.writeInt32BE(batchHeaderBytes - batchLogOverheadBytes, batchAt.batchLength);
    batch[batchAt.magic] = batchMagic;
    batch.writeInt32BE(end - offset - 1, batchAt.lastOffsetDelta);
    batchStamp(batch, 0, offset, epochs.epochForOffset(offset));
    batchRefreshCrc(batch, 0);
    batches.push(batch);
    offset = end;
  }
  return Buffer.concat(batches);
}

export interface Filler {
  readonly batches: Buffer;
  /** A sentence for each transaction whose outcome these batches may change. */
  readonly guesses: readonly string[];
}

/** `open`: the producers that have an open transaction at the start of the range. */
export function fillerBatches(state: LogState, hole: Hole, range: OffsetRange, open: readonly ProducerEntry[]): Filler {
  const { endOffset, startOffset } = range;
  const aborted = abortedEntries(state, startOffset, endOffset);
  const markers = new Map<number, Buffer>();
  for (const { lastOffset, producerId } of aborted) {
    const producer = open.find((one) => one.producerId === producerId);
    if (lastOffset < endOffset) markers.set(lastOffset, markerBatch("abort", producerId, producer));
  }
  // A transaction that is neither aborted nor still open was committed. If its own marker follows, a second does no harm.
  // But a recovery across the range has lost the outcome. Then it is aborted, or the producer's next commit would include it.
  const isKnown = state.damage.blindSpot === null;
  const guesses: string[] = [];
  let free: number = startOffset;
  for (const producer of isKnown ? open : mayHaveEnded(state, hole, open)) {
    const { producerId, transactionFirstOffset } = producer;
    if (aborted.some((entry) => entry.producerId === producerId && entry.firstOffset < startOffset)) continue;
    if (isKnown && state.producers.entry(producerId)?.transactionFirstOffset === transactionFirstOffset) continue;
    while (markers.has(free)) free++;
    if (free < endOffset) markers.set(free, markerBatch(isKnown ? "commit" : "abort", producerId, producer));
    if (isKnown) continue;
    const outcome =
      free < endOffset ? "is aborted, even if it was committed" : "ends as that producer's next marker says";
    guesses.push(`the transaction of producer ${producerId} from offset ${transactionFirstOffset} ${outcome}`);
  }
  const batches: Buffer[] = [];
  let nextOffset: number = startOffset;
  for (const [offset, marker] of [...markers].sort(([one], [other]) => one - other)) {
    batchStamp(marker, 0, offset, state.epochs.epochForOffset(offset));
    batches.push(emptyBatches(state, nextOffset, offset), marker);
    nextOffset = offset + 1;
  }
  return { batches: Buffer.concat([...batches, emptyBatches(state, nextOffset, endOffset)]), guesses };
}

/** The producers whose marker a recovery may have missed in the hole. A hole of one batch tells by its size and header. */
function mayHaveEnded(state: LogState, hole: Hole, open: readonly ProducerEntry[]): readonly ProducerEntry[] {
  if (hole.startOffset < state.damage.blindSpot!.offset) return [];
  if (hole.cause === "unreadable") return open;
  const segment = state.segments[state.segmentIndexFor(hole.startOffset)]!;
  const { endPosition, position } = hole;
  const header = Buffer.alloc(batchHeaderBytes);
  const sizeBytes = storedSizeAt(header, 0, segment.log.read(header, position));
  if (sizeBytes !== endPosition - position) return open;
  if (sizeBytes !== markerBatch("abort", 0, undefined).length) return [];
  const named = open.filter(({ producerId }) => producerId === batchProducerId(header, 0));
  return named.length > 0 ? named : open;
}

function markerBatch(type: "abort" | "commit", producerId: number, producer: ProducerEntry | undefined): Buffer {
  const { coordinatorEpoch = 0, epoch = 0, lastTimestamp = 0 } = producer ?? {};
  const builder = new RecordBatchBuilder();
  builder.append(lastTimestamp, controlKey(type), endTxnMarkerValue(Math.max(coordinatorEpoch, 0)));
  return builder.build({ transactional: true, control: true, producerId, producerEpoch: epoch, baseSequence: -1 });
}
