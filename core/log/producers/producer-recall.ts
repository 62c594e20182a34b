// Finds earlier batches of producers in the log. A producer snapshot has only the last batch of each producer, so after a restart an earlier batch that a
// client repeats is not recognised at first. The newest part of the log is then searched for the earlier batches of all producers. This happens at most once
// after a log was loaded. (Apache Kafka answers OUT_OF_ORDER_SEQUENCE_NUMBER, and its client then writes the batch a second time.)
import { mebibyte } from "../../base/index.ts";
import {
  batchBaseSequence,
  batchIsControl,
  batchLastSequence,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
} from "../../model/index.ts";
import type { LogState } from "../log-state.ts";
import { HeaderWalk } from "../segment/segment-reader.ts";
import { type ProducerBatch, producerBatchCountMax } from "./producer-row.ts";

/**
 * How many of the log's newest bytes are searched for a producer's latest batches. This is enough for five batches of the default maximum size, even if other
 * producers have written as many bytes in between. Only batch headers are read.
 */
const recallBytesMax = 10 * mebibyte;

/**
 * Restores what the log knows about the last five batches of each producer. Only the newest `recallBytesMax` bytes of the log are searched, so older batches
 * are not restored.
 */
export function recallBatches(state: LogState): void {
  const found = new Map<number, ProducerBatch[]>();
  for (const walk of newestBatches(state)) {
    const producerId = batchProducerId(walk.piece, walk.at);
    const entry = producerId < 0 ? null : state.producers.entry(producerId);
    if (entry === null || batchProducerEpoch(walk.piece, walk.at) !== entry.epoch) continue;
    const [oldest] = entry.batches;
    const isOlder = oldest === undefined || walk.lastOffset < oldest.lastOffset;
    if (!isOlder || batchIsControl(walk.piece, walk.at)) continue;
    const batches = found.get(producerId) ?? [];
    found.set(producerId, batches);
    batches.push({
      firstSequence: batchBaseSequence(walk.piece, walk.at),
      lastSequence: batchLastSequence(walk.piece, walk.at),
      lastOffset: walk.lastOffset,
      offsetDelta: walk.lastOffset - walk.baseOffset,
      timestamp: batchMaxTimestamp(walk.piece, walk.at),
    });
    if (batches.length + entry.batches.length > producerBatchCountMax) batches.shift();
  }
  state.producers.recalled(found);
}

/** Yields the log's newest batches, from the oldest of them to the log's end. */
function* newestBatches({ segments }: LogState): Generator<HeaderWalk> {
  let first = segments.length;
  let bytes = 0;
  while (first > 0 && bytes < recallBytesMax) bytes += segments[--first]!.writtenBytes;
  let skippedBytes = Math.max(bytes - recallBytesMax, 0);
  for (const segment of segments.slice(first)) {
    if (segment.writtenBytes === 0) continue;
    const walk = new HeaderWalk(segment.log, segment.batchStartBefore(skippedBytes), segment.writtenBytes);
    skippedBytes = 0;
    while (walk.next()) yield walk;
  }
}
