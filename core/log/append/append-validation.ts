// Validates a client's batch before a log takes it, in Kafka's order: size, magic, checksum, header, record count. Compressed records are decompressed for
// that, as Kafka does: a batch that cannot be decompressed would stop every consumer of the partition. Single records are checked only if the topic's settings
// require it. Returns the bytes to append: the client's own, with the timestamps in the header changed in place if necessary (as for LogAppendTime), or a
// recompressed copy if the topic's compression.type is another codec. Reads no file.

import { assertRising, mebibyte } from "../../base/index.ts";
import {
  batchRecordsBytes,
  type Codec,
  CodecUnavailable,
  codecById,
  codecByName,
  DecompressionProblem,
  repackBatch,
} from "../../compression/index.ts";
import {
  type BatchProblem,
  batchCodecId,
  batchDamage,
  batchHeaderBytes,
  batchIsLogAppendTime,
  batchMaxTimestamp,
  batchRecordCount,
  batchRefusal,
  batchSetCreateTime,
  batchSetLogAppendTime,
  batchSizeAt,
  RecordBatchView,
  type RecordRefusal,
  type TopicPartition,
  validateRecords,
} from "../../model/index.ts";
import { ErrorCode } from "../../protocol/index.ts";
import type { LogConfig } from "../base/log-config.ts";
import type { AppendRefused, RecordError } from "../base/outcomes.ts";

/**
 * The decompressed records of a batch may be this many times as large as max.message.bytes. The limit keeps a small batch that decompresses to very many bytes
 * from blocking the event loop.
 *
 * The number is well above 1 because Java's client limits a batch by its estimated compressed size. So the decompressed records of an ordinary batch may be
 * several times as large as max.message.bytes. Most other clients limit a batch before they compress it.
 */
const decompressedRatioMax = 16;
/** Whatever max.message.bytes is, a batch may always have `decompressedBytesMin` bytes of decompressed records, and never more than `decompressedBytesMax`. */
const decompressedBytesMin = 16 * mebibyte;
export const decompressedBytesMax = 256 * mebibyte;
assertRising({ decompressedBytesMin, decompressedBytesMax });

export type BatchVerdict = { readonly kind: "valid"; readonly bytes: Buffer } | AppendRefused;

export function refusal(
  errorCode: ErrorCode,
  message: string,
  details: { clientMessage?: string | null; recordErrors?: readonly RecordError[]; logStartOffset?: number } = {},
): AppendRefused {
  return {
    kind: "refused",
    errorCode,
    message,
    clientMessage: details.clientMessage ?? null,
    recordErrors: details.recordErrors ?? [],
    logStartOffset: details.logStartOffset ?? -1,
  };
}

export interface ValidationContext {
  readonly topicPartition: TopicPartition;
  readonly config: LogConfig;
  readonly nowMs: number;
  readonly logStartOffset: number;
  /** The decompressed records of a compressed batch, if the caller has them already. */
  readonly decompressed?: Buffer | undefined;
}

/** The most bytes that the records of a compressed batch may have when decompressed. */
export function decompressedRecordsBytesMax(config: LogConfig): number {
  return Math.min(Math.max(config.messageBytesMax * decompressedRatioMax, decompressedBytesMin), decompressedBytesMax);
}

/** Validates the bytes that a client wants to append. They must be exactly one batch. */
export function validateClientBatch(bytes: Buffer, context: ValidationContext): BatchVerdict {
  const { config } = context;
  const size = batchSizeAt(bytes, 0);
  if (size < 0 || size > bytes.length) {
    // The bytes hold no complete batch. Kafka refuses them with the message that a request must contain exactly one batch.
    return refusal(ErrorCode.INVALID_RECORD, "a produce request must contain exactly one complete record batch");
  }
  if (size > config.messageBytesMax) {
    return refusal(
      ErrorCode.MESSAGE_TOO_LARGE,
      `a batch of ${size} bytes is above max.message.bytes=${config.messageBytesMax}`,
    );
  }
  const damage = batchDamage(bytes, 0);
  if (damage !== null) return damageRefusal(damage, bytes);
  if (size < bytes.length) {
    return refusal(ErrorCode.INVALID_RECORD, "a produce request must contain exactly one record batch");
  }
  const wrong = batchRefusal(bytes, 0);
  if (wrong !== null) return headerRefusal(wrong, context);
  if (batchIsLogAppendTime(bytes, 0)) {
    const message = "a producer must not set the timestamp type to LogAppendTime";
    return refusal(ErrorCode.INVALID_TIMESTAMP, message, {
      clientMessage: message,
      recordErrors: [{ batchIndex: 0, message }],
      logStartOffset: context.logStartOffset,
    });
  }
  return validateContent(bytes, context);
}

function damageRefusal(damage: BatchProblem, bytes: Buffer): AppendRefused {
  if (damage === "magic-old") return refusal(ErrorCode.INVALID_RECORD, "messages with magic 0 and 1 are not accepted");
  if (damage === "magic-unknown") {
    const message = `Invalid magic found in record: ${bytes.readInt8(16)}`;
    return refusal(ErrorCode.CORRUPT_MESSAGE, message, { clientMessage: message });
  }
  return refusal(ErrorCode.CORRUPT_MESSAGE, `the batch is damaged: ${damage}`);
}

function headerRefusal(problem: BatchProblem, { logStartOffset }: ValidationContext): AppendRefused {
  const message = `the batch cannot be accepted: ${problem}`;
  const details = { clientMessage: message, logStartOffset };
  if (problem === "codec-unknown") return refusal(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, message, details);
  if (problem === "timestamp-out-of-range") return refusal(ErrorCode.INVALID_TIMESTAMP, message, details);
  return refusal(ErrorCode.INVALID_RECORD, message, details);
}

function validateContent(bytes: Buffer, context: ValidationContext): BatchVerdict {
  const { config, nowMs } = context;
  const codecId = batchCodecId(bytes, 0);
  const target = targetCodec(config, codecId);
  const isAppendTime = config.messageTimestampType === "LogAppendTime";
  if (target.id === codecId && !mustReadRecords(bytes, context)) {
    const wrong = recordsWrong(bytes, context);
    if (wrong !== null) return wrong;
    if (isAppendTime) batchSetLogAppendTime(bytes, 0, nowMs);
    return { kind: "valid", bytes };
  }
  return validateWithRecords(bytes, target, context);
}

/** The codec in which the log stores the batch: the topic's, or the producer's if compression.type is "producer". */
function targetCodec(config: LogConfig, codecId: number): Codec {
  if (config.compressionType === "producer") return codecById(codecId)!;
  return codecByName(config.compressionType)!;
}

function mustReadRecords(bytes: Buffer, { config, nowMs }: ValidationContext): boolean {
  if (config.cleanupPolicy.compact) return true;
  if (config.messageTimestampType === "LogAppendTime") return false;
  // A batch's header has its latest timestamp, but not its earliest. If the topic limits how old a timestamp may be, the records must be read.
  return (
    Number.isFinite(config.messageTimestampBeforeMsMax) ||
    batchMaxTimestamp(bytes, 0) - nowMs > config.messageTimestampAfterMsMax
  );
}

/** Returns null if the records match the count and the lengths that the batch states, otherwise the refusal for the client. */
function recordsWrong(bytes: Buffer, context: ValidationContext): AppendRefused | null {
  const isCompressed = batchCodecId(bytes, 0) !== 0;
  const records = isCompressed ? decompressedRecords(bytes, context) : bytes;
  if (records instanceof DecompressionProblem) return decompressionRefusal(records);
  if (recordLengthsFit(records, isCompressed ? 0 : batchHeaderBytes, batchRecordCount(bytes, 0)))
    return isCompressed ? recordTooLarge(bytes, records, context) : null;
  return refusal(ErrorCode.INVALID_RECORD, "the number or the size of the records does not match the batch's header", {
    logStartOffset: context.logStartOffset,
  });
}

function recordTooLarge(
  batch: Buffer,
  records: Buffer,
  { config, logStartOffset }: ValidationContext,
): AppendRefused | null {
  const bytesMax = config.decompressedMessageBytesMax;
  if (records.length <= bytesMax || batchCodecId(batch, 0) === 0) return null;
  const count = batchRecordCount(batch, 0);
  // Malformed records get a refusal of their own.
  if (recordLengthsFit(records, 0, count, bytesMax) || !recordLengthsFit(records, 0, count)) return null;
  const message = `a decompressed record is above max.decompressed.message.bytes=${bytesMax}`;
  return refusal(ErrorCode.INVALID_RECORD, message, { clientMessage: message, logStartOffset });
}

function decompressedRecords(bytes: Buffer, context: ValidationContext): Buffer | DecompressionProblem {
  if (context.decompressed !== undefined && batchCodecId(bytes, 0) !== 0) return context.decompressed;
  return batchRecordsBytes(new RecordBatchView(bytes, 0), {
    outputBytesMax: decompressedRecordsBytesMax(context.config),
  });
}

/**
 * Skips from record to record by their lengths, without reading what is in them (some nanoseconds a record). True if there are `count` records from `start` on,
 * and the last one ends where the bytes end, and none is longer than `lengthMax`.
 */
function recordLengthsFit(bytes: Buffer, start: number, count: number, lengthMax = bytes.length): boolean {
  const end = bytes.length;
  let at = start;
  for (let left = count; left > 0; left--) {
    if (at + 1 >= end) return false;
    const first = bytes[at]!;
    const second = bytes[at + 1]!;
    let zigzag: number;
    if (first < 0x80) {
      zigzag = first;
      at += 1;
    } else if (second < 0x80) {
      zigzag = (first & 0x7f) | (second << 7);
      at += 2;
    } else {
      zigzag = 0;
      let shift = 0;
      for (let byte = 0x80; byte >= 0x80; shift += 7) {
        if (at >= end || shift > 28) return false;
        byte = bytes[at++]!;
        zigzag |= (byte & 0x7f) << shift;
      }
    }
    // In zigzag encoding, odd values stand for negative numbers, which no record has as its length.
    const length = zigzag >>> 1;
    if ((zigzag & 1) !== 0 || length > end - at || length > lengthMax) return false;
    at += length;
  }
  return at === end;
}

function validateWithRecords(bytes: Buffer, target: Codec, context: ValidationContext): BatchVerdict {
  const { config, nowMs, logStartOffset } = context;
  const view = new RecordBatchView(bytes, 0);
  const records = decompressedRecords(bytes, context);
  if (records instanceof DecompressionProblem) return decompressionRefusal(records);
  const tooLarge = recordTooLarge(bytes, records, context);
  if (tooLarge !== null) return tooLarge;
  const isAppendTime = config.messageTimestampType === "LogAppendTime";
  const verdict = validateRecords(view, records, {
    keyRequired: config.cleanupPolicy.compact,
    timestampMin: nowMs - config.messageTimestampBeforeMsMax,
    timestampMax: nowMs + config.messageTimestampAfterMsMax,
    logAppendTime: isAppendTime,
  });
  if (verdict.type === "malformed") {
    return refusal(ErrorCode.INVALID_RECORD, `the records cannot be read: ${verdict.problem}`, { logStartOffset });
  }
  if (verdict.type === "refused") return recordsRefusal(verdict.refusals, context);
  if (target.id === view.codecId) {
    if (isAppendTime) batchSetLogAppendTime(bytes, 0, nowMs);
    else if (verdict.maxTimestamp !== view.maxTimestamp) batchSetCreateTime(bytes, 0, verdict.maxTimestamp);
    return { kind: "valid", bytes };
  }
  const level = levelOf(config, target);
  const times = isAppendTime ? { logAppendTimeMs: nowMs } : { maxTimestampMs: verdict.maxTimestamp };
  let recompressed: Buffer;
  try {
    recompressed = repackBatch(view, records, { codec: target, level, ...times });
  } catch (error) {
    if (!(error instanceof CodecUnavailable)) throw error;
    return unsupported(`the topic's compression.type is ${target.name}, and ${error.message}`);
  }
  if (recompressed.length > config.messageBytesMax) {
    const message = `the batch has ${recompressed.length} bytes in the topic's compression.type, which is above max.message.bytes=${config.messageBytesMax}`;
    return refusal(ErrorCode.MESSAGE_TOO_LARGE, message);
  }
  return { kind: "valid", bytes: recompressed };
}

function levelOf(config: LogConfig, codec: Codec): number | undefined {
  const { name } = codec;
  return name === "gzip" || name === "lz4" || name === "zstd" ? config.compressionLevels[name] : undefined;
}

export function decompressionRefusal(problem: DecompressionProblem): AppendRefused {
  const message = `the records cannot be decompressed: ${problem}`;
  if (problem.code === "unsupported") return unsupported(message);
  return refusal(problem.code === "too-large" ? ErrorCode.MESSAGE_TOO_LARGE : ErrorCode.CORRUPT_MESSAGE, message);
}

/**
 * Refuses a batch whose codec this broker cannot decompress. The error message for the client names the reason, because nothing is wrong with the client's
 * batch.
 */
function unsupported(message: string): AppendRefused {
  return refusal(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, message, { clientMessage: `on the broker: ${message}` });
}

function recordsRefusal(refusals: readonly RecordRefusal[], context: ValidationContext): AppendRefused {
  const { topicPartition, config, nowMs, logStartOffset } = context;
  const { topic, partition } = topicPartition;
  const recordErrors = refusals.map(({ code, recordIndex }) => ({
    batchIndex: recordIndex,
    message:
      code === "key-null"
        ? `a compacted topic accepts no record without a key (${topic}-${partition})`
        : code === "timestamp-out-of-range"
          ? `the timestamp is not between ${nowMs - config.messageTimestampBeforeMsMax} and ${nowMs + config.messageTimestampAfterMsMax}`
          : "the offset does not follow the previous offset",
  }));
  const message = `${recordErrors.length} records of the batch were rejected; record ${recordErrors[0]!.batchIndex}: ${recordErrors[0]!.message}`;
  const isTime = refusals.every(({ code }) => code === "timestamp-out-of-range");
  const errorCode = isTime ? ErrorCode.INVALID_TIMESTAMP : ErrorCode.INVALID_RECORD;
  // Clients get Apache Kafka's text for invalid timestamps, because one of its tests expects exactly this text.
  const clientMessage = isTime ? "One or more records have been rejected due to invalid timestamp" : message;
  return refusal(errorCode, message, { clientMessage, recordErrors, logStartOffset });
}
