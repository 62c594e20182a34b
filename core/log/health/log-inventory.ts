// What a log's files should be, as recorded by the process that wrote them, and what a start concludes if they are not.
import type { Uuid } from "../../base/index.ts";
import { crc32c, type Offset } from "../../model/index.ts";
import type { LeaderEpochEntry } from "../files/checkpoint-files.ts";
import { fileSuffix } from "../files/file-names.ts";
import { readIfThere } from "../files/sealed-file.ts";
import type { LogState } from "../log-state.ts";
import { abortedEntryBytes } from "../segment/aborted-entries.ts";
import type { Segment } from "../segment/segment.ts";

export type ListedSegment = readonly [baseOffset: Offset, sizeBytes: number, abortedChecksum?: number];

type ListedIndex = readonly [baseOffset: Offset, sizeBytes: number];

export interface LogInventory {
  readonly topicId: Uuid | null;
  readonly segments: readonly ListedSegment[];
  /** Where the last listed segment ends. */
  readonly endOffset: Offset;
  /** The transaction indexes of all closed segments, also of those that are not listed above. */
  readonly aborted?: readonly ListedIndex[] | undefined;
  /** Only after a clean stop, whose list of segments is complete and current. */
  readonly stop?: {
    readonly logStartOffset: Offset;
    readonly highWatermark: Offset;
    readonly cleanedOffset: Offset | null;
    readonly epochs: readonly LeaderEpochEntry[];
  };
}

export function abortedChecksum({ environment }: LogState, segment: Segment): number {
  if (!segment.indexes.mayHaveAborted) return 0;
  return crc32c(readIfThere(environment.disk, segment.pathOf(fileSuffix.transactionIndex)));
}

/** The inventory of a log that was closed; null if it never had a record. */
export function stoppedInventory(state: LogState): LogInventory | null {
  const { cleanedOffset, epochs, highWatermark, logEndOffset, logStartOffset, topicId } = state;
  if (logEndOffset === 0) return null;
  const segments = state.segments.map(
    (one): ListedSegment => [one.baseOffset, one.writtenBytes, abortedChecksum(state, one)],
  );
  const stop = { logStartOffset, highWatermark, cleanedOffset, epochs: epochs.entries };
  return { topicId, segments, aborted: listAborted(state), endOffset: logEndOffset, stop };
}

/** The segments of a running log that only retention will change, and its transaction indexes; null if there are none. */
export function runningInventory(state: LogState): LogInventory | null {
  const count = state.segmentIndexFor(Math.min(state.recoveryPoint, state.highWatermark));
  const { topicId } = state;
  const aborted = listAborted(state);
  if (count <= 0 || state.config.cleanupPolicy.compact)
    return aborted === undefined ? null : { topicId, segments: [], aborted, endOffset: 0 as Offset };
  const closed = state.segments.slice(0, count);
  const segments = closed.map((one): ListedSegment => [one.baseOffset, one.writtenBytes]);
  return { topicId, segments, aborted, endOffset: state.segments[count]!.baseOffset };
}

/** Whether the folder has records that the inventory does not know, because somebody has replaced its files. */
export function exceedsInventory({ segments }: LogState, inventory: LogInventory): boolean {
  const sizes = new Map(inventory.segments.map(([baseOffset, sizeBytes]) => [baseOffset, sizeBytes]));
  const first = inventory.segments[0]?.[0] ?? inventory.endOffset;
  const end = inventory.stop === undefined ? inventory.endOffset : Number.POSITIVE_INFINITY;
  return segments.some(
    ({ baseOffset, sizeBytes }) => baseOffset >= first && baseOffset < end && sizeBytes > (sizes.get(baseOffset) ?? 0),
  );
}

/** The base offsets of the listed segments that are missing or too short, as far as they end in `(from, upTo]`. */
export function shortSegments({ segments }: LogState, inventory: LogInventory, from: number, upTo: number): Offset[] {
  const sizes = new Map(segments.map(({ baseOffset, sizeBytes }) => [baseOffset, sizeBytes]));
  return inventory.segments.flatMap(([baseOffset, sizeBytes], index) => {
    const end = inventory.segments[index + 1]?.[0] ?? inventory.endOffset;
    return end > from && end <= upTo && (sizes.get(baseOffset) ?? 0) < sizeBytes ? [baseOffset] : [];
  });
}

function abortedFileBytes({ environment }: LogState, segment: Segment): number {
  return environment.disk.status(segment.pathOf(fileSuffix.transactionIndex))?.sizeBytes ?? 0;
}

function listAborted(state: LogState): ListedIndex[] | undefined {
  const segments = state.segments.slice(0, -1).filter(({ indexes }) => indexes.mayHaveAborted);
  if (segments.length === 0) return undefined;
  return segments.map((one) => [one.baseOffset, Math.max(abortedEntryBytes, abortedFileBytes(state, one))]);
}

/**
 * The segments whose transaction index is smaller than those listed for their offsets. Compaction may have merged and
 * thinned them since, but only the batches can tell that from a loss.
 */
export function withShortAborted(state: LogState, { aborted = [] }: LogInventory): Segment[] {
  const listed = new Map<Segment, number>();
  for (const [baseOffset, sizeBytes] of aborted) {
    const segment = state.segments[state.segmentIndexFor(baseOffset)];
    if (segment !== undefined && segment.baseOffset <= baseOffset)
      listed.set(segment, (listed.get(segment) ?? 0) + sizeBytes);
  }
  return [...listed].flatMap(([segment, sizeBytes]) => (abortedFileBytes(state, segment) < sizeBytes ? [segment] : []));
}
