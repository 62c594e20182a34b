// Records as objects, for code that reads few of them or passes them on: loading coordinators, tools, tests, consumers. Keys, values and header
// values are views into the record bytes, which belong to the caller. Code that keeps a record longer must copy it.
import type { Offset, TimestampMs } from "./ids.ts";
import type { RecordBatchView } from "./record-batch.ts";
import { RecordCursor } from "./record-cursor.ts";
import { MalformedRecords, type RecordProblem } from "./record-problem.ts";

export interface RecordHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

export interface LogRecord {
  readonly offset: Offset;
  readonly timestamp: TimestampMs;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
}

const noHeaders: readonly RecordHeader[] = [];

/** The headers of the cursor's current record, which the cursor has validated. */
export function cursorHeaders(
  cursor: Pick<RecordCursor, "buffer" | "headersPosition" | "headerCount">,
): readonly RecordHeader[] {
  return headersFrom(cursor.buffer, cursor.headersPosition, cursor.headerCount);
}

/** A record header whose name is kept as the original bytes, for code that writes the record again and must not change them. */
export interface RawRecordHeader {
  readonly key: Buffer;
  readonly value: Buffer | null;
}

/** The headers of the cursor's current record. Names and values are views of the original bytes. */
export function cursorRawHeaders(
  cursor: Pick<RecordCursor, "buffer" | "headersPosition" | "headerCount">,
): readonly RawRecordHeader[] {
  return readHeaders(cursor.buffer, cursor.headersPosition, cursor.headerCount, keyBytes);
}

/** The number of headers of a record. `position` is where the record's header count begins, directly after its value. */
export function headerCountAt(buffer: Buffer, position: number): number {
  return varintAt(buffer, position);
}

/** The headers of a record that a cursor has validated. `position` is where the record's header count begins, directly after its value. */
export function headersAt(buffer: Buffer, position: number): readonly RecordHeader[] {
  return headersFrom(buffer, varintEnd(buffer, position), varintAt(buffer, position));
}

/** The value of the last header with this name, or undefined. It decodes no other header. See `headersAt`. */
export function lastHeaderAt(buffer: Buffer, position: number, name: string): Buffer | null | undefined {
  const count = varintAt(buffer, position);
  if (count === 0) return undefined;
  const nameLength = Buffer.byteLength(name);
  let found: Buffer | null | undefined;
  let at = varintEnd(buffer, position);
  for (let index = 0; index < count; index++) {
    const keyStart = varintEnd(buffer, at);
    const keyEnd = keyStart + varintAt(buffer, at);
    const valueLength = varintAt(buffer, keyEnd);
    const valueStart = varintEnd(buffer, keyEnd);
    at = valueStart + Math.max(valueLength, 0);
    if (keyEnd - keyStart === nameLength && keyText(buffer, keyStart, keyEnd) === name)
      found = valueLength < 0 ? null : buffer.subarray(valueStart, at);
  }
  return found;
}

/** Reads `count` headers. All records without headers share one empty array. */
function headersFrom(buffer: Buffer, position: number, count: number): readonly RecordHeader[] {
  return count === 0 ? noHeaders : readHeaders(buffer, position, count, keyText);
}

function keyText(buffer: Buffer, start: number, end: number): string {
  return buffer.toString("utf8", start, end);
}

function keyBytes(buffer: Buffer, start: number, end: number): Buffer {
  return buffer.subarray(start, end);
}

function readHeaders<Key>(
  buffer: Buffer,
  position: number,
  count: number,
  keyOf: (buffer: Buffer, start: number, end: number) => Key,
): { key: Key; value: Buffer | null }[] {
  const headers: { key: Key; value: Buffer | null }[] = [];
  let at = position;
  const length = (): number => {
    const value = varintAt(buffer, at);
    at = varintEnd(buffer, at);
    return value;
  };
  for (let index = 0; index < count; index++) {
    const keyLength = length();
    const key = keyOf(buffer, at, at + keyLength);
    at += keyLength;
    const valueLength = length();
    const value = valueLength < 0 ? null : buffer.subarray(at, at + valueLength);
    if (valueLength > 0) at += valueLength;
    headers.push({ key, value });
  }
  return headers;
}

/**
 * The position after the varint at `position`. Looks for the varint's last byte instead of computing the size from the value, because a writer may have used
 * more bytes than necessary.
 */
export function varintEnd(buffer: Buffer, position: number): number {
  let at = position;
  while (buffer[at]! >= 0x80) at++;
  return at + 1;
}

/** The value of the zigzag varint at `position`. Only for bytes that have been validated. */
function varintAt(buffer: Buffer, position: number): number {
  let value = 0;
  for (let at = position, shift = 0; ; shift += 7) {
    const byte = buffer[at++]!;
    value |= (byte & 0x7f) << shift;
    if (byte < 0x80) return (value >>> 1) ^ -(value & 1);
  }
}

/** The cursor's current record as an object. */
export function cursorRecord(cursor: RecordCursor): LogRecord {
  return {
    offset: cursor.offset,
    timestamp: cursor.timestamp,
    key: cursor.key,
    value: cursor.value,
    headers: cursorHeaders(cursor),
  };
}

/**
 * The records of `batch`. `records` are its decompressed record bytes; without them the batch must be uncompressed. Throws MalformedRecords at the
 * first malformed record, after it has returned those before it.
 */
export function* iterateRecords(
  batch: RecordBatchView,
  records: Buffer = batch.recordsBytes,
): Generator<LogRecord, void, undefined> {
  const cursor = new RecordCursor().openRecords(batch, records);
  while (cursor.next()) yield cursorRecord(cursor);
  if (cursor.problem !== null) throw new MalformedRecords(cursor.problem);
}

/** All records of `batch`, or the reason why they cannot be read. */
export function readRecords(batch: RecordBatchView, records: Buffer = batch.recordsBytes): LogRecord[] | RecordProblem {
  const cursor = new RecordCursor().openRecords(batch, records);
  const all: LogRecord[] = [];
  while (cursor.next()) all.push(cursorRecord(cursor));
  return cursor.problem ?? all;
}
