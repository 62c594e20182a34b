// Appends the batches of a backup's files to the restored topics.
//
// A *chunk* is the batches of one partition in a backup file, and a *piece* is as many of them as fit into one request.
// A log's `sentOffset` is where it ends once all requests that were sent have succeeded.

import { groupBy, rareBranch, readAhead, sum } from "@blumfeld/core/base";
import { batchSizeAt, RecordBatchView, topicPartitionKey } from "@blumfeld/core/model";
import {
  fileName,
  firstReadBytes,
  orDamage,
  partitionKey,
  type ReadChunk,
  readFile,
  readHeader,
} from "../backup/index.ts";
import { type Cluster, CopyFailure, fillerBatch, turnIntoAbort } from "../base/index.ts";
import { type Append, appendAll, appendCopies, contiguousBuffers } from "../copy/index.ts";
import { type BackupStore, DamagedFile } from "../stores/store.ts";
import { FileMemory } from "./file-memory.ts";
import type { PlannedFile } from "./history.ts";
import type { PlannedPartition, RestorePlan } from "./plan.ts";
import type { RestoreOptions } from "./restore.ts";

export interface RestoredLog extends Pick<Append, "topic" | "partition" | "follows">, PlannedPartition {
  /** Where the log ends once the requests that were sent have succeeded. */
  sentOffset: number;
}

/** A broker reuses its buffers for requests up to a mebibyte, and allocates one for each larger request. */
const requestBytesMax = 960 * 1024;

/**
 * Reads the plan's files in their order, and appends their batches to the logs. A file's memory is reused once its
 * requests have ended. Returns the damages that were skipped.
 */
export async function copyRecords(
  store: BackupStore,
  cluster: Cluster,
  { files, generation, topics }: RestorePlan,
  logs: ReadonlyMap<string, RestoredLog>,
  { acceptsLoss, onProgress }: RestoreOptions,
): Promise<string[]> {
  const numbers = new Set(topics.map(({ number }) => number));
  const totalBytes = sum(files, ({ bytes }) => bytes);
  const damages: string[] = [];
  const onDamage = (damage: DamagedFile): void => {
    if (!acceptsLoss) throw damage;
    damages.push(damage.message);
  };
  const buffers = new FileMemory(files);
  /**
   * The plan has not read the headers of old files. They show which files need not be read. A small file takes no longer
   * than its header.
   */
  const look = async (planned: PlannedFile) => {
    const { bytes, isUnread, sequence } = planned;
    const header =
      isUnread && bytes > firstReadBytes ? await orDamage(readHeader(store, { generation, sequence })) : null;
    const isSkipped =
      header !== null &&
      !(header instanceof DamagedFile) &&
      !header.chunks.some(([topic, partition, endOffset]) => isNeeded({ topic, partition, endOffset }, logs));
    return { ...planned, isSkipped };
  };
  const read = async (planned: Awaited<ReturnType<typeof look>>) => {
    const { bytes, isSkipped, sequence } = planned;
    if (isSkipped) return { bytes, file: null, memory: undefined };
    const memory = buffers.take(planned);
    const file = await orDamage(readFile(store, { generation, sequence }, (topic) => numbers.has(topic), memory));
    return { bytes, file, memory };
  };
  let doneBytes = 0;
  // While the brokers write one file's batches, the next file's are already on their way.
  let sending: Promise<void> = Promise.resolve();
  let previousFileMemory: Buffer | undefined;
  try {
    for await (const { bytes, file, memory } of readAhead(readAhead(files, look), read, buffers.bounds)) {
      const previousFileSent = sending;
      if (file instanceof DamagedFile) onDamage(file);
      else if (file !== null) {
        const wanted = file.chunks.filter((chunk) => isNeeded(chunk, logs));
        if (wanted.some(({ batches }) => batches === null))
          onDamage(new DamagedFile(store, fileName(file.header), "has damaged records"));
        for (const pieces of requestsOf(takePieces(wanted, logs))) {
          sending = send(cluster, pieces, sending);
          // Its failure is thrown when the next request waits for it.
          sending.catch(() => {});
        }
      }
      await previousFileSent;
      // The previous file's requests have ended now, so the next read may overwrite its memory.
      buffers.giveBack(previousFileMemory);
      previousFileMemory = memory;
      doneBytes += bytes;
      onProgress?.(doneBytes, totalBytes);
    }
    await sending;
  } finally {
    await Promise.allSettled([sending]);
  }
  return damages;
}

/** Whether a chunk may have batches that its log still lacks. */
function isNeeded(
  { endOffset, partition, topic }: Pick<ReadChunk, "endOffset" | "partition" | "topic">,
  logs: ReadonlyMap<string, RestoredLog>,
): boolean {
  const log = logs.get(partitionKey(topic, partition));
  return log !== undefined && log.sentOffset < log.endOffset && endOffset > Math.max(log.sentOffset, log.startOffset);
}

/** Batches of one log that fit into one request. `nextOffset` is where the log ends after them. */
interface Piece extends Append {
  readonly views: readonly RecordBatchView[];
  readonly nextOffset: number;
}

/**
 * Divides the batches that the logs still lack into pieces, and advances each log's `sentOffset` to the end of its last
 * piece. The commit markers that the plan names are changed into abort markers.
 */
function takePieces(chunks: readonly ReadChunk[], logs: ReadonlyMap<string, RestoredLog>): Piece[] {
  const pieces: Piece[] = [];
  for (const [key, ofLog] of groupBy(chunks, ({ partition, topic }) => partitionKey(topic, partition))) {
    const log = logs.get(key);
    if (log === undefined) continue;
    const views = ofLog
      .flatMap(({ batches }) => (batches === null ? [] : viewsOf(batches)))
      .filter(
        ({ baseOffset, nextOffset }) =>
          baseOffset >= log.sentOffset && nextOffset > log.startOffset && baseOffset < log.endOffset,
      );
    for (const marker of views.filter(({ baseOffset }) => log.abortedOffsets.has(baseOffset))) {
      rareBranch("sim-standby", "a restore aborts a committed transaction");
      turnIntoAbort(marker);
    }
    for (const run of runsOf(views, ({ sizeBytes }) => sizeBytes)) {
      const { follows, partition, sentOffset, topic } = log;
      const nextOffset = run.at(-1)?.nextOffset ?? sentOffset;
      pieces.push({
        topic,
        partition,
        follows,
        endOffset: sentOffset,
        batches: contiguousBuffers(run),
        views: run,
        nextOffset,
      });
      log.sentOffset = nextOffset;
    }
  }
  return pieces;
}

/**
 * Packs pieces into requests. A request must not have a partition twice, and none does: a partition's batches are split
 * only where they do not fit into one request.
 */
const requestsOf = (pieces: readonly Piece[]): Piece[][] =>
  runsOf(pieces, ({ views }) => sum(views, ({ sizeBytes }) => sizeBytes));

/** Divides the items into runs that fit into one request. An item that is larger has a run of its own. */
function runsOf<Item>(items: readonly Item[], bytesOf: (item: Item) => number): Item[][] {
  const runs: Item[][] = [];
  // Infinity makes the first item begin a run.
  let bytes = Number.POSITIVE_INFINITY;
  for (const item of items) {
    bytes += bytesOf(item);
    if (bytes <= requestBytesMax) runs.at(-1)?.push(item);
    else {
      runs.push([item]);
      bytes = bytesOf(item);
    }
  }
  return runs;
}

/**
 * Returns the batches of a chunk without checking them. The chunk's checksum has shown that these are the ones that
 * were checked when they were copied.
 */
function viewsOf(batches: Buffer): RecordBatchView[] {
  const views: RecordBatchView[] = [];
  for (let at = 0; at < batches.length; at += batchSizeAt(batches, at)) views.push(new RecordBatchView(batches, at));
  return views;
}

/**
 * Sends the pieces without waiting for `earlier`, the previous request, so that several are in flight. A piece fails if
 * it overtakes the one before it, or after an error. So once `earlier` is done, this asks where the logs end, and sends
 * what they still lack until they have everything.
 */
async function send(cluster: Cluster, pieces: readonly Piece[], earlier: Promise<void>): Promise<void> {
  const results = await appendCopies(cluster, pieces);
  await earlier;
  let left = pieces.filter((piece) => results.get(piece) !== piece.nextOffset);
  while (left.length > 0) {
    // An append without batches asks where the log really ends.
    const ends = await appendAll(
      cluster,
      left.map((piece) => ({ topic: piece.topic, partition: piece.partition, follows: piece.follows, piece })),
    );
    left = [...ends].flatMap(([{ piece }, endOffset]) => remainderOf(piece, endOffset) ?? []);
    const again = await appendAll(cluster, left);
    left = left.filter((piece) => again.get(piece) !== piece.nextOffset);
  }
}

/**
 * Returns the part of a piece that a log with this end still lacks, or null if it has all. Throws if the log ends
 * before the piece.
 */
function remainderOf(piece: Piece, endOffset: number): Piece | null {
  if (endOffset >= piece.nextOffset) return null;
  if (endOffset < (piece.endOffset ?? 0))
    throw new CopyFailure(
      `${topicPartitionKey(piece.topic, piece.partition)} has lost restored records in an election`,
      "run the command again, which continues there",
    );
  const views = piece.views.filter(({ baseOffset }) => baseOffset >= endOffset);
  return { ...piece, endOffset, views, batches: contiguousBuffers(views) };
}

/**
 * Moves each log's end and start to those of the source, also where it had no records. An empty filler batch stands for
 * the offsets after the last restored record.
 */
export async function finishLogs(cluster: Cluster, logs: readonly RestoredLog[]): Promise<void> {
  const appends = logs.map(({ endOffset, follows, partition, sentOffset, startOffset, topic }) => ({
    topic,
    partition,
    follows,
    endOffset: sentOffset,
    batches: sentOffset < endOffset ? [fillerBatch(endOffset)] : [],
    logStartOffset: startOffset,
  }));
  await appendAll(cluster, appends);
}
