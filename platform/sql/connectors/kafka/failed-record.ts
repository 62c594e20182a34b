// The Kafka record at which a job has failed. An error's message begins with the record's position, which is all that
// arrives of an error in another subtask's thread.

import { isUtf8 } from "node:buffer";
import type { MessageBatch } from "@blumfeld/client";
import { isRecordsFault } from "@blumfeld/core/base";
import { isOfWatermark } from "../../operators/index.ts";

export interface RecordPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export interface FailedRecord extends RecordPosition {
  /** The beginning of the key and of the value, as text or in hexadecimal. Missing: another subtask has read it. */
  readonly key?: string | null;
  readonly value?: string | null;
}

/** The records that a job passes over. */
export interface RecordSkips {
  readonly records: readonly RecordPosition[];
  /** Set if a record that cannot be decoded is passed over at once. Resolves when its notice is stored. */
  readonly onUnreadable?: ((record: RecordPosition, error: Error) => Promise<void>) | undefined;
}

const shownBytesMax = 1000;
const records = new WeakMap<Error, FailedRecord>();

export const positionText = ({ offset, partition, topic }: RecordPosition): string =>
  `${topic}-${partition}, offset ${offset}`;

export function failedRecordOf(error: unknown): FailedRecord | null {
  if (!(error instanceof Error) || !isRecordsFault(error)) return null;
  const known = records.get(error);
  if (known !== undefined) return known;
  const [, topic, partition, offset] = /^([\w.-]+)-(\d+), offset (\d+): /.exec(error.message) ?? [];
  return topic === undefined ? null : { topic, partition: Number(partition), offset: Number(offset) };
}

/** For an error of a program's own code, which reaches that program unchanged. */
export function notePosition(error: unknown, { offset, partition, topic }: RecordPosition): void {
  if (error instanceof Error && !isOfWatermark(error)) records.set(error, { topic, partition, offset });
}

function shown(bytes: Buffer | null): string | null {
  if (bytes === null) return null;
  const start = bytes.subarray(0, shownBytesMax);
  const text = isUtf8(bytes) && !start.includes(0) ? start.toString() : `0x${start.toString("hex")}`;
  return start.length < bytes.length ? `${text}…` : text;
}

/** Remembers the key and the value of the batch's record that the error is about. */
export function noteContent(error: Error, record: RecordPosition, batch: MessageBatch): void {
  const cursor = batch.cursor();
  while (cursor.next())
    if (cursor.offset === record.offset)
      records.set(error, { ...record, key: shown(cursor.key), value: shown(cursor.value) });
}
