// Encodes the values in two kinds of changelogs: that of `suppress`, and that of stream records that wait to be joined with a versioned table. The records of
// these changelogs have the header `v` = 3 and no timestamp.
import { asBuffer, ByteReader } from "@blumfeld/core/base";
import type { StoredHeaders } from "../stores/api.ts";
import { decode, int32Of, readTime, requireBytes, timeBytes, timeFrom, timeOf, withLength } from "./reading.ts";

/** A header of changelog records. It says that the value has version 3 of Kafka Streams' format for buffered values. */
export const bufferedValueHeader = { key: "v", value: Buffer.of(3) } as const;

export interface BufferedValue {
  /** The value that the key had before the first of its waiting changes. Null if it had none. */
  readonly priorValue: Buffer | null;
  readonly oldValue: Buffer | null;
  readonly newValue: Buffer | null;
  /** The time by which the buffer sorts its changes. */
  readonly bufferTime: number;
  /** The record that caused the last of the waiting changes, without its key and value. */
  readonly record: {
    readonly timestamp: number;
    readonly offset: number;
    readonly topic: string;
    readonly partition: number;
    readonly headers: StoredHeaders;
  };
}

/** Written in place of the length of `oldValue` if `oldValue` is the same as `priorValue`. The bytes of `oldValue` are then left out. */
const sameAsPrior = int32Of(-2);

export function encodeBufferedValue({ bufferTime, newValue, oldValue, priorValue, record }: BufferedValue): Buffer {
  const isSame = oldValue !== null && priorValue !== null && oldValue.equals(priorValue);
  const headers = record.headers.flatMap(({ key, value }) => [...withLength(Buffer.from(key)), ...withLength(value)]);
  return Buffer.concat([
    ...[timeOf(record.timestamp), timeOf(record.offset), ...withLength(Buffer.from(record.topic))],
    ...[int32Of(record.partition), int32Of(record.headers.length), ...headers],
    ...withLength(priorValue),
    ...(isSame ? [sameAsPrior] : withLength(oldValue)),
    ...withLength(newValue),
    timeOf(bufferTime),
  ]);
}

export function decodeBufferedValue(bytes: Buffer): BufferedValue {
  return decode("a value in the buffer of suppress", bytes, (reader) => {
    const record = readRecord(reader);
    const priorValue = reader.nullableBytes();
    const oldValue = readOldValue(reader, priorValue);
    return { record, priorValue, oldValue, newValue: reader.nullableBytes(), bufferTime: timeFrom(reader) };
  });
}

function readOldValue(reader: ByteReader, priorValue: Buffer | null): Buffer | null {
  const ahead = new ByteReader(reader.buffer, reader.position, reader.end);
  if (ahead.int32() !== -2) return reader.nullableBytes();
  reader.position = ahead.position;
  return priorValue;
}

function readRecord(reader: ByteReader): BufferedValue["record"] {
  const timestamp = timeFrom(reader);
  const offset = timeFrom(reader);
  const topic = reader.bytes().toString();
  const partition = reader.int32();
  const headers = Array.from({ length: reader.arrayCount(8) }, () => ({
    key: asBuffer(reader.bytes()).toString(),
    value: reader.nullableBytes(),
  }));
  return { timestamp, offset, topic, partition, headers };
}

/** The key under which a stream record is stored while it waits to be joined with a versioned table. */
export interface BufferKey {
  readonly time: number;
  readonly key: Buffer;
  /** A number that tells records with equal keys and times apart. */
  readonly sequence: number;
}

const sequenceBytes = 4;

/** Encodes the key as a zero byte ‖ time ‖ key ‖ sequence. */
export function encodeBufferKey({ key, sequence, time }: BufferKey): Buffer {
  return Buffer.concat([Buffer.of(0), timeOf(time), key, int32Of(sequence)]);
}

export function decodeBufferKey(bytes: Buffer): BufferKey {
  const format = "the key of a record that waits for a versioned table";
  requireBytes(format, bytes, 1 + timeBytes + sequenceBytes);
  const keyEnd = bytes.length - sequenceBytes;
  return {
    time: readTime(bytes, 1),
    key: bytes.subarray(1 + timeBytes, keyEnd),
    sequence: bytes.readInt32BE(keyEnd),
  };
}
