// The data that members of a classic consumer group exchange through the coordinator: subscriptions and assignments, each after an int16 version. A
// newer version is read as the newest known one and its additional bytes are ignored, as in Kafka's clients.
import { ByteReader, ByteWriter, MalformedMessage } from "../base/index.ts";
import {
  type ConsumerProtocolAssignment,
  type ConsumerProtocolAssignmentInit,
  type ConsumerProtocolSubscription,
  type ConsumerProtocolSubscriptionInit,
  decodeConsumerProtocolAssignment,
  decodeConsumerProtocolSubscription,
  encodeConsumerProtocolAssignment,
  encodeConsumerProtocolSubscription,
} from "./generated/data/consumer-protocol.ts";

/** The newest version of the subscription and of the assignment, which always have the same versions. */
const consumerProtocolVersionMax = 3;

/** Reads the version before the body, and returns the version with which to decode the body. */
function readVersion(reader: ByteReader): number {
  const version = reader.int16();
  if (version < 0) throw new MalformedMessage(`consumer protocol version ${version}`);
  return Math.min(version, consumerProtocolVersionMax);
}

export function readConsumerSubscription(bytes: Buffer): ConsumerProtocolSubscription & { readonly version: number } {
  const reader = new ByteReader(bytes);
  const version = readVersion(reader);
  try {
    return { ...decodeConsumerProtocolSubscription(reader, version), version };
  } catch (error) {
    if (version === 0 || !(error instanceof MalformedMessage)) throw error;
    // The bytes name a later version, but may have only the fields of version 0, so they are decoded again as version 0. kafkajs always writes only these
    // fields, but names the version that its assigner gives. The consumers with which NestJS waits for replies send such subscriptions.
    const oldest = new ByteReader(bytes);
    oldest.int16();
    const subscription = decodeConsumerProtocolSubscription(oldest, 0);
    if (oldest.rest > 0) throw error;
    return { ...subscription, version: 0 };
  }
}

export function writeConsumerSubscription(
  subscription: ConsumerProtocolSubscriptionInit,
  version = consumerProtocolVersionMax,
): Buffer {
  const writer = new ByteWriter(256);
  writer.int16(version);
  encodeConsumerProtocolSubscription(writer, subscription, version);
  return writer.finishContiguous();
}

/** Decodes the assignment of a classic group's member. Empty bytes, which a member without an assignment gets, are read as an empty assignment. */
export function readConsumerAssignment(bytes: Buffer): ConsumerProtocolAssignment {
  if (bytes.length === 0) return { assignedPartitions: [], userData: null };
  const reader = new ByteReader(bytes);
  return decodeConsumerProtocolAssignment(reader, readVersion(reader));
}

export function writeConsumerAssignment(
  assignment: ConsumerProtocolAssignmentInit,
  version = consumerProtocolVersionMax,
): Buffer {
  const writer = new ByteWriter(256);
  writer.int16(version);
  encodeConsumerProtocolAssignment(writer, assignment, version);
  return writer.finishContiguous();
}
