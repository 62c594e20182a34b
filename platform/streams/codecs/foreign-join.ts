// The messages and the store keys of a foreign-key join. The left table subscribes to a key of the right table. The answer has the right table's value, and the
// hash of the left table's value for which the subscription was made.
import { asBuffer, MalformedMessage } from "@blumfeld/core/base";
import { murmur3Bytes } from "./murmur3.ts";
import { int32Of, requireBytes } from "./reading.ts";

/**
 * In a join by a foreign key, the left table's side sends subscriptions to the right table's side. These are the instructions that a subscription can have.
 */
const subscriptionInstructions = [
  "DELETE_KEY_NO_PROPAGATE",
  "DELETE_KEY_AND_PROPAGATE",
  "PROPAGATE_NULL_IF_NO_FK_VAL_AVAILABLE",
  "PROPAGATE_ONLY_IF_FK_VAL_AVAILABLE",
] as const;
export type SubscriptionInstruction = (typeof subscriptionInstructions)[number];

export interface Subscription {
  readonly instruction: SubscriptionInstruction;
  /** The hash of the left table's value. Null if the left table's row was deleted. */
  readonly hash: Buffer | null;
  readonly primaryKey: Buffer;
  /** The partition of the left record, to which the answer goes. Null in messages of Kafka Streams before 3.2. */
  readonly partition: number | null;
}

export interface SubscriptionAnswer {
  readonly hash: Buffer | null;
  /** The right table's value. In the messages of Kafka Streams an empty value cannot be told from null. */
  readonly value: Buffer | null;
}

/** This bit of a message's first byte is set if the message has no hash. The other bits are the version. */
const noHash = 0x80;
const subscriptionVersion = 1;
const partitionBytes = 4;

/**
 * Encodes a subscription: the message that the left table's side of a join by a foreign key sends to the right table's side. The format is version ‖
 * instruction ‖ hash ‖ primary key ‖ partition.
 */
export function encodeSubscription({ hash, instruction, partition, primaryKey }: Subscription): Buffer {
  const version = partition === null ? 0 : subscriptionVersion;
  const head = Buffer.of(version | (hash === null ? noHash : 0), subscriptionInstructions.indexOf(instruction));
  const tail = partition === null ? [] : [int32Of(partition)];
  return Buffer.concat([head, ...(hash === null ? [] : [hash]), primaryKey, ...tail]);
}

export function decodeSubscription(bytes: Buffer): Subscription {
  const format = "a foreign-key subscription";
  requireBytes(format, bytes, 2);
  const version = bytes[0]! & ~noHash;
  if (version > subscriptionVersion) throw new MalformedMessage(`${format}: version ${version} is not known`);
  const instruction = subscriptionInstructions[bytes[1]!];
  if (instruction === undefined) throw new MalformedMessage(`${format}: instruction ${bytes[1]} is not known`);
  const hashEnd = hasHash(bytes) ? 2 + murmur3Bytes : 2;
  const keyEnd = bytes.length - (version === 0 ? 0 : partitionBytes);
  requireBytes(format, bytes, hashEnd + bytes.length - keyEnd);
  return {
    instruction,
    hash: hasHash(bytes) ? bytes.subarray(2, hashEnd) : null,
    primaryKey: bytes.subarray(hashEnd, keyEnd),
    partition: version === 0 ? null : bytes.readInt32BE(keyEnd),
  };
}

/**
 * A bit in the first byte of a response to a foreign-key subscription. It is set if the response has a value of zero bytes, which is not the same as no value.
 * Kafka Streams does not know this bit, and refuses such a response.
 */
const emptyValue = 0x40;

/**
 * Encodes the response to a foreign-key subscription as version ‖ hash ‖ the right table's value. `marksEmpty`: whether a value of zero bytes is marked, so
 * that it can be told from null.
 */
export function encodeAnswer({ hash, value }: SubscriptionAnswer, marksEmpty = false): Buffer {
  const mark = marksEmpty && value?.length === 0 ? emptyValue : 0;
  return Buffer.concat([
    Buffer.of((hash === null ? noHash : 0) | mark),
    ...(hash === null ? [] : [hash]),
    value ?? Buffer.alloc(0),
  ]);
}

export function decodeAnswer(bytes: Buffer): SubscriptionAnswer {
  const format = "the response to a foreign-key subscription";
  requireBytes(format, bytes, 1);
  const hasEmptyValue = (bytes[0]! & emptyValue) !== 0;
  const version = bytes[0]! & ~(noHash | emptyValue);
  if (version !== 0) throw new MalformedMessage(`${format}: version ${version} is not known`);
  const hashEnd = hasHash(bytes) ? 1 + murmur3Bytes : 1;
  requireBytes(format, bytes, hashEnd);
  return {
    hash: hasHash(bytes) ? bytes.subarray(1, hashEnd) : null,
    value: bytes.length === hashEnd && !hasEmptyValue ? null : bytes.subarray(hashEnd),
  };
}

const hasHash = (bytes: Buffer): boolean => (bytes[0]! & noHash) === 0;

/** The key of a subscription in the right side's store: length of the foreign key ‖ foreign key ‖ primary key. */
export function encodeSubscriptionKey(foreignKey: Uint8Array, primaryKey: Uint8Array): Buffer {
  return Buffer.concat([subscriptionKeyPrefix(foreignKey), primaryKey]);
}

/** The bytes with which the keys of all subscriptions to one foreign key begin. */
export function subscriptionKeyPrefix(foreignKey: Uint8Array): Buffer {
  return Buffer.concat([int32Of(foreignKey.length), asBuffer(foreignKey)]);
}

export function decodeSubscriptionKey(bytes: Buffer): { readonly foreignKey: Buffer; readonly primaryKey: Buffer } {
  const format = "the key of a foreign-key subscription";
  requireBytes(format, bytes, 4);
  const length = bytes.readInt32BE(0);
  if (length < 0) throw new MalformedMessage(`${format}: the foreign key's length is ${length}`);
  requireBytes(format, bytes, 4 + length);
  return { foreignKey: bytes.subarray(4, 4 + length), primaryKey: bytes.subarray(4 + length) };
}
