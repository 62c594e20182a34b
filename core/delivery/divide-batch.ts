// Divides a client's batch into the records that consumers see at once and those that wait for the time in their `deliver-at` header. Without the waiting
// records, the batch looks as if it had been compacted: it has the original header, and gaps in its offsets. The log can therefore treat offsets, sequences,
// duplicates and transactions as usual.
import { batchRecordsBytes, codecById, DecompressionProblem, repackBatch } from "../compression/index.ts";
import type { AppendRefused, DividedBatch, RecordError } from "../log/index.ts";
import { decompressionRefusal, refusal } from "../log/index.ts";
import {
  batchAt,
  batchHeaderBytes,
  cursorRawHeaders,
  type RawRecordHeader,
  RecordBatchView,
  RecordCursor,
  writeInt64,
} from "../model/index.ts";
import { ErrorCode } from "../protocol/index.ts";
import { type HeldRecord, heldBatch, heldRecordBytesMax } from "./held-record.ts";

/** The header in which a producer sets the time when consumers may see the record: milliseconds since 1970, as text. */
export const deliverAtHeader = "deliver-at";

export interface DelayRules {
  readonly nowMs: number;
  /** How far in the future a record's delivery time may be. */
  readonly delayMsMax: number;
  /** How many more records may wait for their delivery time in the partition. */
  readonly roomCount: number;
  readonly batchBytesMax: number;
  /** The most bytes that the decompressed records of a batch may have. */
  readonly decompressedBytesMax: number;
}

const headerName = Buffer.from(deliverAtHeader);

/**
 * Separates the records of `batch` that must wait for their delivery time from the others. Returns null if none must wait. `firstOffset` is the log's next
 * offset. The waiting records are written before the batch, in control records with offsets of their own.
 */
export function divideBatch(
  batch: Buffer,
  firstOffset: number,
  decompressed: Buffer | undefined,
  rules: DelayRules,
): DividedBatch | AppendRefused | null {
  const view = new RecordBatchView(batch);
  const records = decompressed ?? batchRecordsBytes(view, { outputBytesMax: rules.decompressedBytesMax });
  if (records instanceof DecompressionProblem) return decompressionRefusal(records);
  if (!records.includes(headerName)) return null;
  const cursor = new RecordCursor().openRecords(view, records);
  const producerId = view.isTransactional ? view.producerId : -1;
  const held: HeldRecord[] = [];
  const kept: Buffer[] = [];
  const wrong: RecordError[] = [];
  let maxTimestamp = -1;
  while (cursor.next()) {
    const headers = cursorRawHeaders(cursor);
    const due = dueOf(headers, rules);
    if (typeof due === "string") wrong.push({ batchIndex: cursor.index, message: due });
    else if (due > rules.nowMs) {
      const { key, value } = cursor;
      held.push({ dueMs: due, offset: cursor.offsetDelta, producerId, key, value, headers });
    } else {
      kept.push(records.subarray(cursor.recordPosition, cursor.recordEnd));
      maxTimestamp = Math.max(maxTimestamp, cursor.timestamp);
    }
  }
  if (cursor.problem !== null)
    return refusal(ErrorCode.INVALID_RECORD, `the records cannot be read: ${cursor.problem.code}`);
  if (wrong.length > 0) return timesRefused(wrong);
  if (held.length === 0) return null;
  const problem = sizeProblem(held, rules);
  if (problem !== null) return problem;
  // The log first gets one control record for each record in `held`, and then the batch. So the batch begins `held.length` offsets later. The offsets in `held`
  // are still relative to the beginning of the batch.
  const batchOffset = firstOffset + held.length;
  const placed = held.map((record) => ({ ...record, offset: batchOffset + record.offset }));
  return {
    kind: "divided",
    ahead: heldBatches(placed, rules),
    aheadCount: held.length,
    batch: restOf(view, kept, maxTimestamp),
  };
}

/**
 * Returns the delivery time in the record's `deliver-at` header: 0 if the record has no such header, an error message if its value is invalid. If there are
 * several such headers, the last one counts.
 */
function dueOf(headers: readonly RawRecordHeader[], { delayMsMax, nowMs }: DelayRules): number | string {
  const header = headers.findLast(({ key }) => key.equals(headerName));
  if (header === undefined) return 0;
  const text = header.value?.toString("latin1") ?? "";
  if (!/^\d{1,15}$/.test(text)) {
    const shown = text.length > 40 ? `${text.slice(0, 40)}…` : text;
    return `its header ${deliverAtHeader} is "${shown}"; it must be milliseconds since 1970 as a string, such as ${nowMs + 60_000}`;
  }
  const dueMs = Number(text);
  if (dueMs - nowMs <= delayMsMax) return dueMs;
  return `its header ${deliverAtHeader}=${text} is ${dueMs - nowMs} ms ahead; the maximum is blumfeld.delivery.delay.max.ms=${delayMsMax}`;
}

function timesRefused(recordErrors: readonly RecordError[]): AppendRefused {
  const [first] = recordErrors;
  const others = recordErrors.length === 1 ? "" : ` (and ${recordErrors.length - 1} more)`;
  const message = `record ${first!.batchIndex} of the batch cannot be delivered with a delay: ${first!.message}${others}`;
  return refusal(ErrorCode.INVALID_RECORD, message, { clientMessage: message, recordErrors });
}

function sizeProblem(held: readonly HeldRecord[], { batchBytesMax, roomCount }: DelayRules): AppendRefused | null {
  if (held.length > roomCount) {
    const message = `the batch contains ${held.length} delayed records, but the partition has room for ${roomCount} (blumfeld.delivery.delay.max.records)`;
    return refusal(ErrorCode.POLICY_VIOLATION, message, { clientMessage: message });
  }
  const largest = Math.max(...held.map(heldRecordBytesMax)) + batchHeaderBytes;
  if (largest <= batchBytesMax) return null;
  const message = `a delayed record has ${largest} bytes without compression, which is above max.message.bytes=${batchBytesMax}`;
  return refusal(ErrorCode.MESSAGE_TOO_LARGE, message, { clientMessage: message });
}

/**
 * Encodes the records that wait for their delivery time as control batches, which consumers do not see. Uses as many batches as are needed to keep each within
 * max.message.bytes.
 */
function heldBatches(records: readonly HeldRecord[], { batchBytesMax, nowMs }: DelayRules): Buffer {
  return Buffer.concat(
    groupsWithin(records, heldRecordBytesMax, batchBytesMax - batchHeaderBytes).map((group) =>
      heldBatch("held", group, nowMs),
    ),
  );
}

/** Divides the items into groups of at most `bytesMax` bytes, in order. An item that is larger gets a group of its own. */
export function groupsWithin<Item>(
  items: readonly Item[],
  bytesOf: (item: Item) => number,
  bytesMax: number,
): Item[][] {
  const groups: Item[][] = [];
  let left = -1;
  for (const item of items) {
    const bytes = bytesOf(item);
    if (bytes > left || groups.length === 0) {
      groups.push([]);
      left = bytesMax;
    }
    groups[groups.length - 1]!.push(item);
    left -= bytes;
  }
  return groups;
}

function restOf(view: RecordBatchView, kept: readonly Buffer[], maxTimestamp: number): Buffer {
  const header = Buffer.from(view.buffer.subarray(view.position, view.position + batchHeaderBytes));
  header.writeInt32BE(kept.length, batchAt.recordCount);
  const isStamped = view.timestampType === "LogAppendTime";
  if (kept.length === 0 && !isStamped) writeInt64(header, batchAt.baseTimestamp, -1);
  // `kept` is empty if all records of the batch wait for their delivery time. An empty batch needs no compression.
  const codec = codecById(kept.length === 0 ? 0 : view.codecId)!;
  const times = isStamped || kept.length === 0 ? {} : { maxTimestampMs: maxTimestamp };
  return repackBatch(new RecordBatchView(header), Buffer.concat(kept), { codec, ...times });
}
