// Prints a segment's index files as `kafka-dump-log` does and checks that their entries match the segment.
import { decodeProducerSnapshotEntries } from "@blumfeld/core/log/inspect";
import { readInt64 } from "@blumfeld/core/model";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type PlacedBatch, type SegmentFile, segmentBatches } from "./segment-batches.ts";

export interface IndexTextOptions {
  /** If true, the tool only checks that a broker would accept the index when it starts. */
  readonly sanityOnly: boolean;
  /** Whether to leave out the index entries and print only mismatches between the index and the log. */
  readonly verifyOnly: boolean;
}

/** A line for standard output or standard error. */
export type IndexLine = { readonly out: string } | { readonly error: string };

const offsetEntryBytes = 8;
const timeEntryBytes = 12;

export function* offsetIndexLines(
  path: string,
  bytes: Buffer,
  base: number,
  segment: SegmentFile,
  options: IndexTextOptions,
): Generator<IndexLine> {
  const count = Math.floor(bytes.length / offsetEntryBytes);
  if (count === 0 || segment.sizeBytes() === 0) return yield { out: `${path} is empty.` };
  if (options.sanityOnly) return yield sane(path, bytes, offsetEntryBytes, bytes.readInt32BE((count - 1) * 8) >= 0);
  const mismatches: IndexLine[] = [];
  for (let at = 0; at < count; at++) {
    const offset = base + bytes.readInt32BE(at * offsetEntryBytes);
    const position = bytes.readInt32BE(at * offsetEntryBytes + 4);
    // An index file is longer than its entries, and the bytes after the last entry are zero. So an entry of zeros is the end of the entries, unless it is the
    // first one.
    if (offset === base && at > 0) break;
    const first = firstBatch(segment, path, position);
    if (first?.batch.lastOffset !== offset)
      mismatches.push({ error: `  Index offset: ${offset}, log offset: ${first?.batch.lastOffset ?? "none"}` });
    if (!options.verifyOnly) yield { out: `offset: ${offset} position: ${position}` };
  }
  if (mismatches.length > 0) yield { error: `Mismatches in :${path}` };
  yield* mismatches;
}

export function* timeIndexLines(
  path: string,
  bytes: Buffer,
  base: number,
  segment: SegmentFile,
  options: IndexTextOptions,
): Generator<IndexLine> {
  const count = Math.floor(bytes.length / timeEntryBytes);
  if (options.sanityOnly) {
    // The sanity check takes the last bytes of the file for the last entry. A killed broker leaves zeros there. The check reports them as damage, and the
    // broker's next start rebuilds the index.
    const last = (count - 1) * timeEntryBytes;
    return yield sane(path, bytes, timeEntryBytes, count === 0 || readInt64(bytes, last) >= readInt64(bytes, 0));
  }
  const problems: IndexLine[] = [];
  const batches = new Map<number, number>();
  if (count > 0)
    for (const { batch } of segmentBatches(segment, path, { withRecords: false }))
      batches.set(batch.lastOffset, batch.maxTimestamp);
  let before = -1;
  for (let at = 0; at < count; at++) {
    const timestamp = readInt64(bytes, at * timeEntryBytes);
    const offset = base + bytes.readInt32BE(at * timeEntryBytes + 8);
    if (offset === base && at > 0) break;
    const inLog = batches.get(offset);
    if (inLog === undefined) problems.push({ error: `Indexed offset: ${offset} is not found in the log` });
    else if (inLog !== timestamp) problems.push({ error: `Index timestamp: ${timestamp}, log timestamp: ${inLog}` });
    else if (before >= timestamp)
      problems.push({ error: `Index timestamp: ${timestamp}, Previously indexed timestamp: ${before}` });
    if (!options.verifyOnly) yield { out: `timestamp: ${timestamp} offset: ${offset}` };
    before = timestamp;
  }
  if (problems.length > 0) yield { error: `Mismatches in :${path}` };
  yield* problems;
}

function firstBatch(segment: SegmentFile, path: string, from: number): PlacedBatch | null {
  for (const placed of segmentBatches(segment, path, { from, withRecords: false })) return placed;
  return null;
}

function sane(path: string, bytes: Buffer, entryBytes: number, isInOrder: boolean): IndexLine {
  if (isInOrder && bytes.length % entryBytes === 0) return { out: `${path} passed sanity check.` };
  throw new CliFailure(`${path} is corrupt`, "a node rebuilds it at its next start; so does `blum fsck --repair`");
}

export function* transactionIndexLines(bytes: Buffer): Generator<string> {
  for (let at = 0; at + 34 <= bytes.length; at += 34) {
    const facts = {
      version: bytes.readInt16BE(at),
      producerId: readInt64(bytes, at + 2),
      firstOffset: readInt64(bytes, at + 10),
      lastOffset: readInt64(bytes, at + 18),
      lastStableOffset: readInt64(bytes, at + 26),
    };
    yield factsText(facts);
  }
}

export function* producerLines(path: string, bytes: Buffer): Generator<string> {
  const producers = decodeProducerSnapshotEntries(bytes);
  if (producers === null) throw new CliFailure(`${path} is not a complete producer snapshot`);
  for (const one of producers) {
    const open = one.transactionFirstOffset < 0 ? "OptionalLong.empty" : `OptionalLong[${one.transactionFirstOffset}]`;
    const head = {
      producerId: one.producerId,
      producerEpoch: one.epoch,
      coordinatorEpoch: one.coordinatorEpoch,
      currentTxnFirstOffset: open,
      lastTimestamp: one.lastTimestamp,
    };
    const span = one.lastSequence - one.firstSequence;
    const last = {
      firstSequence: one.firstSequence,
      lastSequence: one.lastSequence,
      lastOffset: one.lastOffset,
      offsetDelta: span < 0 ? span + 0x8000_0000 : span,
      timestamp: one.lastTimestamp,
    };
    yield factsText(one.lastOffset < 0 ? head : { ...head, ...last });
  }
}

function factsText(facts: Readonly<Record<string, unknown>>): string {
  return Object.entries(facts)
    .map(([name, value]) => `${name}: ${value}`)
    .join(" ");
}
