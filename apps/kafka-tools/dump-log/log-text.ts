// Prints a segment or a metadata snapshot as `kafka-dump-log` does: a line for each batch and one for each of its records.

import { basename } from "node:path";
import { type OldMessage, readBatchRecords, readOldMessages } from "@blumfeld/core/compression";
import { fileNameOffset } from "@blumfeld/core/log";
import { batchDamage, type LogRecord, type RecordBatchView } from "@blumfeld/core/model";
import { decodeControlRecord } from "@blumfeld/core/protocol";
import { protocolJson } from "@blumfeld/operations/inspect/protocol-json";
import { CliFailure } from "@blumfeld/terminal/failure";
import { messageLine, messageRecordHead } from "./message-text.ts";
import type { DecodedRecord, RecordDecoder } from "./record-decoders.ts";
import { type SegmentFile, segmentBatches } from "./segment-batches.ts";

export interface LogTextOptions {
  /** Whether to print the records of each batch too, and not only the batch. */
  readonly isDeep: boolean;
  /** Decodes the keys and values to print. Null: print none. */
  readonly decoder: RecordDecoder | null;
  readonly skipRecordMetadata: boolean;
  /** At most this many bytes of the file are read. */
  readonly bytesMax: number;
}

const codecNames = ["none", "gzip", "snappy", "lz4", "zstd"];
const recordsBytesMax = 1 << 30;

/** Yields the lines for standard output. Adds each gap between two offsets to `gaps`. The caller reports the gaps on standard error. */
export function* logLines(
  file: SegmentFile,
  path: string,
  options: LogTextOptions,
  gaps: [before: number, after: number][],
): Generator<string> {
  const name = basename(path);
  yield titleOf(name);
  let validBytes = 0;
  let before = -1;
  for (const { batch, message, position } of segmentBatches(file, path, { end: options.bytesMax })) {
    yield message === null ? batchLine(batch, position) : messageLine(message, position);
    validBytes = position + batch.sizeBytes;
    if (!options.isDeep) continue;
    if (message !== null) {
      const messages: OldMessage[] = [];
      const problem = readOldMessages(message, 0, { outputBytesMax: recordsBytesMax }, (one) => messages.push(one));
      if (problem !== null) throw new CliFailure(`${path}: the message at ${position} cannot be unpacked: ${problem}`);
      for (const record of messages) {
        if (record.offset !== before + 1) gaps.push([before, record.offset]);
        before = record.offset;
        yield withContent(options.skipRecordMetadata ? "" : messageRecordHead(record), record, options);
      }
      continue;
    }
    const records = readBatchRecords(batch, { outputBytesMax: recordsBytesMax });
    if (!Array.isArray(records))
      throw new CliFailure(`${path}: the records of the batch at ${position} cannot be read: ${records}`);
    for (const record of records) {
      if (record.offset !== before + 1) gaps.push([before, record.offset]);
      before = record.offset;
      yield recordLine(record, batch, options);
    }
  }
  const rest = file.sizeBytes() - validBytes;
  if (rest > 0 && options.bytesMax >= file.sizeBytes()) yield `Found ${rest} invalid bytes at the end of ${name}`;
}

function titleOf(name: string): string {
  if (name.endsWith(".log")) return `Log starting offset: ${fileNameOffset(name) ?? 0}`;
  if (name === "bootstrap.checkpoint") return "KRaft bootstrap snapshot";
  const [offset, epoch] = name.split(/[-.]/).map(Number);
  return `Snapshot end offset: ${offset}, epoch: ${epoch}`;
}

function batchLine(batch: RecordBatchView, position: number): string {
  const horizon = batch.deleteHorizon === null ? "OptionalLong.empty" : `OptionalLong[${batch.deleteHorizon}]`;
  const facts: Readonly<Record<string, unknown>> = {
    baseOffset: batch.baseOffset,
    lastOffset: batch.lastOffset,
    count: batch.recordCount,
    baseSequence: batch.baseSequence,
    lastSequence: batch.lastSequence,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    partitionLeaderEpoch: batch.leaderEpoch,
    isTransactional: batch.isTransactional,
    isControl: batch.isControl,
    deleteHorizonMs: horizon,
    position,
    [batch.timestampType]: batch.maxTimestamp,
    size: batch.sizeBytes,
    magic: batch.magic,
    compresscodec: codecNames[batch.codecId],
    crc: batch.crc,
    isvalid: batchDamage(batch.buffer, 0) === null,
  };
  return Object.entries(facts)
    .map(([name, value]) => `${name}: ${value}`)
    .join(" ");
}

function recordLine(record: LogRecord, batch: RecordBatchView, options: LogTextOptions): string {
  const head = options.skipRecordMetadata ? "" : recordHead(record, batch);
  return batch.isControl ? head : withContent(head, record, options);
}

function withContent(head: string, record: DecodedRecord, options: LogTextOptions): string {
  if (options.decoder === null) return head;
  const { key, value } = options.decoder(record);
  const parts = [...(key === null ? [] : [`key: ${key}`]), ...(value === null ? [] : [`payload: ${value}`])];
  const lead = options.skipRecordMetadata ? "| " : " ";
  return parts.length === 0 ? head : `${head}${lead}${parts.join(" ")}`;
}

function recordHead(record: LogRecord, batch: RecordBatchView): string {
  const { headers, key, offset, timestamp, value } = record;
  const sizes = `keySize: ${key?.length ?? -1} valueSize: ${value?.length ?? -1}`;
  const sequence = batch.baseSequence < 0 ? -1 : (batch.baseSequence + offset - batch.baseOffset) % 0x8000_0000;
  const names = headers.map((header) => header.key).join(",");
  const head = `| offset: ${offset} ${batch.timestampType}: ${timestamp} ${sizes} sequence: ${sequence} headerKeys: [${names}]`;
  return batch.isControl && key !== null && value !== null ? `${head} ${controlText(key, value)}` : head;
}

function controlText(key: Buffer, bytes: Buffer): string {
  const record = decodeControlRecord(key, bytes);
  switch (record.type) {
    case "Abort":
    case "Commit":
      return `endTxnMarker: ${record.type.toUpperCase()} coordinatorEpoch: ${record.value.coordinatorEpoch}`;
    case "LeaderChange":
      return `LeaderChange: ${protocolJson("LeaderChangeMessage", record.value, record.value.version)}`;
    case "SnapshotHeader":
      return `SnapshotHeader ${protocolJson("SnapshotHeaderRecord", { ...record.value, lineage: null }, record.value.version)}`;
    case "SnapshotFooter":
      return `SnapshotFooter ${protocolJson("SnapshotFooterRecord", record.value, record.value.version)}`;
    case "KRaftVersion":
      return `KRaftVersion ${protocolJson("KRaftVersionRecord", record.value, record.value.version)}`;
    case "Voters":
      return `KRaftVoters ${protocolJson("VotersRecord", record.value, record.value.version)}`;
    default:
      return `controlType: UNKNOWN(${record.key})`;
  }
}
