// The store of a left or outer join of streams: records that wait for a match, by time, side and key. Each entry has a list of values.
import { asBuffer, MalformedMessage } from "@blumfeld/core/base";
import { decode, int32Of, readTime, requireBytes, timeBytes, timeOf, withLength } from "./reading.ts";

export type JoinSide = "left" | "right";

export interface OuterJoinKey {
  readonly key: Buffer;
  readonly timestamp: number;
  readonly side: JoinSide;
}

const sideByte = (side: JoinSide): number => (side === "left" ? 1 : 0);

function sideOf(byte: number, format: string): JoinSide {
  if (byte > 1) throw new MalformedMessage(`${format}: its side is ${byte}, but only 1 (left) and 0 (right) are known`);
  return byte === 1 ? "left" : "right";
}

/** Encodes the key of a record that waits for a match: its time, a byte for its side of the join (1 for left, 0 for right), and the record's key. */
export function encodeOuterJoinKey({ key, side, timestamp }: OuterJoinKey): Buffer {
  return Buffer.concat([timeOf(timestamp), Buffer.of(sideByte(side)), key]);
}

export function decodeOuterJoinKey(bytes: Buffer): OuterJoinKey {
  const format = "the key of a record that waits for a join";
  requireBytes(format, bytes, timeBytes + 1);
  return {
    key: bytes.subarray(timeBytes + 1),
    timestamp: readTime(bytes, 0),
    side: sideOf(bytes[timeBytes]!, format),
  };
}

/** Encodes a value and its side of the join: a byte for the side (1 for left, 0 for right), then the value. */
export function encodeOuterJoinValue(value: Uint8Array, side: JoinSide): Buffer {
  return Buffer.concat([Buffer.of(sideByte(side)), value]);
}

export function decodeOuterJoinValue(bytes: Buffer): { readonly value: Buffer; readonly side: JoinSide } {
  const format = "a value that waits for a join";
  requireBytes(format, bytes, 1);
  return { value: bytes.subarray(1), side: sideOf(bytes[0]!, format) };
}

/** The first byte of an encoded list of values. It means that each value has its own length in front of it. */
const ownLengths = 1;

/** Encodes a list of values: the byte 1, the number of values, and each value with its length in front of it. */
export function encodeValueList(values: readonly Uint8Array[]): Buffer {
  return Buffer.concat([
    Buffer.of(ownLengths),
    int32Of(values.length),
    ...values.flatMap((value) => withLength(asBuffer(value))),
  ]);
}

export function decodeValueList(bytes: Buffer): Buffer[] {
  return decode("a list of values that wait for a join", bytes, (reader) => {
    const kind = reader.int8();
    if (kind !== ownLengths) throw new MalformedMessage(`it begins with ${kind}, but only 1 is known`);
    return Array.from({ length: reader.arrayCount(4) }, () => reader.bytes());
  });
}
