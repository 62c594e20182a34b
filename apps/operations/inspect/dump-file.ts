// Reads any file of a log directory as rows: batches and records of segments and snapshots, entries of indexes, lines of checkpoints. Decodes the records of
// internal topics. Rows are plain objects; the command formats them. Reads only.
import { basename, dirname, resolve } from "node:path";
import { type Disk, MalformedMessage } from "@blumfeld/core/base";
import { DecompressionProblem, readBatchRecords, storedBatch } from "@blumfeld/core/compression";
import { fileNameOffset, fileSuffix, parsePartitionFolder } from "@blumfeld/core/log";
import { decodeProducerSnapshotEntries, scanSegment, usedEntries } from "@blumfeld/core/log/inspect";
import {
  attributeBits,
  clusterMetadataTopic,
  consumerOffsetsTopic,
  isOldMessage,
  type LogRecord,
  messageAt,
  RecordBatchView,
  readInt64,
  shareGroupStateTopic,
  transactionStateTopic,
} from "@blumfeld/core/model";
import {
  decodeControlRecord,
  decodeMetadataRecord,
  groupCoordinatorRecords,
  shareCoordinatorRecords,
  transactionCoordinatorRecords,
} from "@blumfeld/core/protocol";

export interface DumpRow {
  /** What the row describes: "batch", "record", "entry", "producer", "line" or "damage". */
  readonly kind: string;
  readonly [field: string]: unknown;
}

const codecNames = ["none", "gzip", "snappy", "lz4", "zstd"];
const recordsBytesMax = 1 << 30;

/** Whether dumpFile can read a file with this name. */
export function isDumpable(name: string): boolean {
  return /(\.log|\.index|\.timeindex|\.txnindex|\.snapshot|\.checkpoint)(\.(deleted|cleaned|swap|part))?$|-checkpoint(\.sealed)?$|\.damage\.deleted$|^(partition\.metadata|meta\.properties|quorum-state|quorum-committed|log-inventory|bootstrap\.checkpoint|\.kafka_cleanshutdown)$/.test(
    name,
  );
}

/** Yields the rows that describe the file's content. Throws DiskError if the file cannot be read. */
export function* dumpFile(disk: Disk, path: string): Generator<DumpRow> {
  const name = basename(path).replace(/\.(deleted|cleaned|swap|part)$/, "");
  const topic = parsePartitionFolder(basename(dirname(resolve(path))))?.topicPartition.topic ?? "";
  if (name.endsWith(fileSuffix.log)) yield* dumpBatches(disk, path, topic);
  else if (name.endsWith(".checkpoint")) yield* dumpBatches(disk, path, clusterMetadataTopic);
  else if (name.endsWith(fileSuffix.offsetIndex)) yield* dumpOffsetIndex(disk.readFile(path), baseOf(name));
  else if (name.endsWith(fileSuffix.timeIndex)) yield* dumpTimeIndex(disk.readFile(path), baseOf(name));
  else if (name.endsWith(fileSuffix.transactionIndex)) yield* dumpTransactionIndex(disk.readFile(path));
  else if (name.endsWith(fileSuffix.producerSnapshot)) yield* dumpProducers(disk.readFile(path));
  else yield* dumpText(disk.readFile(path));
}

function baseOf(name: string): number {
  return fileNameOffset(name) ?? 0;
}

function* dumpBatches(disk: Disk, path: string, topic: string): Generator<DumpRow> {
  const file = disk.open(path, "read");
  try {
    const { batches, damaged } = scanSegment(file);
    const places = [
      ...batches.map(({ position, sizeBytes }) => ({ position, sizeBytes, what: null })),
      ...damaged.map(({ start, end, what }) => ({ position: start, sizeBytes: end - start, what })),
    ].sort((one, other) => one.position - other.position);
    for (const { position, sizeBytes, what } of places) {
      if (what !== null) {
        yield { kind: "damage", position, sizeBytes, problem: what };
        continue;
      }
      const bytes = Buffer.allocUnsafe(sizeBytes);
      file.read(bytes, position);
      if (isOldMessage(bytes, 0)) yield* dumpMessage(bytes, position, topic);
      else yield* dumpBatch(new RecordBatchView(bytes), position, topic);
    }
  } finally {
    file.close();
  }
}

/** Yields the rows for a message of format 0 or 1: one for the message, and one for each record in it. A compressed message may contain several. */
function* dumpMessage(bytes: Buffer, position: number, topic: string): Generator<DumpRow> {
  const batch = storedBatch(bytes, 0, { outputBytesMax: recordsBytesMax });
  if (batch instanceof DecompressionProblem) {
    yield { kind: "damage", position, sizeBytes: bytes.length, problem: `the message cannot be read: ${batch}` };
    return;
  }
  const { baseOffset, lastOffset, maxTimestamp, recordCount, timestampType } = batch;
  yield {
    kind: "batch",
    position,
    sizeBytes: bytes.length,
    magic: bytes[messageAt.magic],
    baseOffset,
    lastOffset,
    count: recordCount,
    codec: codecNames[bytes[messageAt.attributes]! & attributeBits.codecMask],
    timestampType,
    maxTimestamp,
    crc: bytes.readUInt32BE(messageAt.crc),
  };
  yield* dumpRecords(batch, position, topic);
}

function* dumpBatch(batch: RecordBatchView, position: number, topic: string): Generator<DumpRow> {
  yield {
    kind: "batch",
    position,
    sizeBytes: batch.sizeBytes,
    baseOffset: batch.baseOffset,
    lastOffset: batch.lastOffset,
    count: batch.recordCount,
    leaderEpoch: batch.leaderEpoch,
    codec: codecNames[batch.codecId] ?? `unknown ${batch.codecId}`,
    timestampType: batch.timestampType,
    maxTimestamp: batch.maxTimestamp,
    ...(batch.producerId < 0
      ? {}
      : { producerId: batch.producerId, producerEpoch: batch.producerEpoch, baseSequence: batch.baseSequence }),
    ...(batch.isTransactional ? { transactional: true } : {}),
    ...(batch.isControl ? { control: true } : {}),
    ...(batch.deleteHorizon === null ? {} : { deleteHorizonMs: batch.deleteHorizon }),
    crc: batch.crc,
  };
  yield* dumpRecords(batch, position, topic);
}

function* dumpRecords(batch: RecordBatchView, position: number, topic: string): Generator<DumpRow> {
  const records = readBatchRecords(batch, { outputBytesMax: recordsBytesMax });
  if (records instanceof DecompressionProblem || !Array.isArray(records)) {
    yield { kind: "damage", position, sizeBytes: batch.sizeBytes, problem: `the records cannot be read: ${records}` };
    return;
  }
  for (const record of records) yield recordRow(record, batch.isControl, topic);
}

function recordRow(record: LogRecord, isControl: boolean, topic: string): DumpRow {
  const { offset, timestamp, key, value, headers } = record;
  const head = { kind: "record", offset, timestamp };
  const decoded = decodedRecord(key, value, isControl, topic);
  if (decoded !== null) return { ...head, ...decoded };
  return {
    ...head,
    key: formatBytes(key),
    value: formatBytes(value),
    ...(headers.length === 0
      ? {}
      : { headers: headers.map((header) => ({ key: header.key, value: formatBytes(header.value) })) }),
  };
}

/**
 * Decodes a record of an internal topic. Returns null for other topics and unknown types of records. For a malformed record, returns a description of the
 * problem, and the record's key and value as text or hexadecimal digits.
 */
function decodedRecord(key: Buffer | null, value: Buffer | null, isControl: boolean, topic: string): object | null {
  try {
    if (isControl) return key === null || value === null ? null : { control: decodeControlRecord(key, value) };
    if (topic === clusterMetadataTopic) return value === null ? null : decodeMetadataRecord(value);
    if (key === null) return null;
    if (topic === consumerOffsetsTopic) return groupCoordinatorRecords.decode(key, value);
    if (topic === transactionStateTopic) return transactionCoordinatorRecords.decode(key, value);
    if (topic === shareGroupStateTopic) return shareCoordinatorRecords.decode(key, value);
    return null;
  } catch (error) {
    if (error instanceof MalformedMessage)
      return { problem: error.message, key: formatBytes(key), value: formatBytes(value) };
    throw error;
  }
}

/** Returns the bytes as text if they are text, otherwise as `0x` and hexadecimal digits. */
export function formatBytes(bytes: Buffer | null): string | null {
  if (bytes === null) return null;
  const text = bytes.toString("utf8");
  // Control characters other than tabs and line ends mean that this is not text.
  const isText = bytes.every((byte) => byte >= 0x20 || (byte >= 0x09 && byte <= 0x0d));
  return isText && Buffer.from(text, "utf8").equals(bytes) ? text : `0x${bytes.toString("hex")}`;
}

function* dumpOffsetIndex(bytes: Buffer, base: number): Generator<DumpRow> {
  const count = usedEntries(bytes, 8);
  for (let index = 0; index < count; index++)
    yield { kind: "entry", offset: base + bytes.readInt32BE(index * 8), position: bytes.readInt32BE(index * 8 + 4) };
}

function* dumpTimeIndex(bytes: Buffer, base: number): Generator<DumpRow> {
  const count = usedEntries(bytes, 12);
  for (let index = 0; index < count; index++)
    yield { kind: "entry", timestamp: readInt64(bytes, index * 12), offset: base + bytes.readInt32BE(index * 12 + 8) };
}

function* dumpTransactionIndex(bytes: Buffer): Generator<DumpRow> {
  for (let at = 0; at + 34 <= bytes.length; at += 34)
    yield {
      kind: "entry",
      version: bytes.readInt16BE(at),
      producerId: readInt64(bytes, at + 2),
      firstOffset: readInt64(bytes, at + 10),
      lastOffset: readInt64(bytes, at + 18),
      lastStableOffset: readInt64(bytes, at + 26),
    };
}

function* dumpProducers(bytes: Buffer): Generator<DumpRow> {
  const entries = decodeProducerSnapshotEntries(bytes);
  if (entries === null) {
    yield {
      kind: "damage",
      position: 0,
      sizeBytes: bytes.length,
      problem: "not a producer snapshot, or its checksum is wrong",
    };
    return;
  }
  for (const entry of entries) yield { kind: "producer", ...entry };
}

function* dumpText(bytes: Buffer): Generator<DumpRow> {
  for (const line of bytes.toString("utf8").split("\n")) if (line !== "") yield { kind: "line", text: line };
}
