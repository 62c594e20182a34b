// Records on their way between Kafka and another system. Transforms change them by making new ones: a record and what it holds is never changed.
import type { Schema } from "../data/schema.ts";

export interface Header {
  readonly name: string;
  readonly schema: Schema | null;
  readonly value: unknown;
}

export interface ConnectRecord {
  readonly topic: string;
  /** The record's partition. A source connector may leave it null: Kafka's partitioner then chooses the partition by the key. */
  readonly partition: number | null;
  /** The record's timestamp in milliseconds since 1970. Null: Kafka gives the record the time at which it is written. */
  readonly timestamp: number | null;
  /** The schema of the record's key; null if the key has none. */
  readonly keySchema: Schema | null;
  readonly key: unknown;
  readonly valueSchema: Schema | null;
  readonly value: unknown;
  readonly headers: readonly Header[];
}

/**
 * A source partition or a source offset. Both are stored as JSON. When they are read back, integers up to 2^53 are JavaScript numbers, and larger ones are
 * bigints.
 */
export type Position = Readonly<Record<string, unknown>>;

/** A record that a source connector has read from another system. */
export interface SourceRecord extends ConnectRecord {
  /** What the record was read from, such as `{ filename: "/var/log/app.log" }`. Offsets are stored for each source partition. */
  readonly sourcePartition: Position;
  /** Where to continue after this record, such as `{ position: 1024 }`. */
  readonly sourceOffset: Position;
  /**
   * Set for a record that only stores its source offset. The record is not written to a topic. A source returns such a record after it has read more data and
   * found nothing to send in it.
   */
  readonly isOffsetOnly?: boolean;
  /** For the error if the record is refused: what it is in the other system, and a sentence on how to get past it. */
  readonly origin?: { readonly name: string; readonly nextStep: string };
  /**
   * Set for a record after which a restart must not go back, such as the last one of a snapshot. The worker stores its
   * source offset as soon as Kafka has it, and polls again only then.
   */
  readonly isMilestone?: boolean;
  /**
   * Set for a record that concerns all keys, such as a truncate. The worker writes it to each partition of its topic.
   */
  readonly isForEveryPartition?: boolean;
}

/** The place of a record in Kafka, after the record was written. */
export interface WrittenPlace {
  readonly topic: string;
  readonly partition: number;
  /** -1 if the broker did not report the offset. */
  readonly offset: number;
}

/** A record from a topic, for a sink connector. */
export interface SinkRecord extends ConnectRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestampType: "create" | "append" | "none";
  /** The record's topic, partition and offset before any transform has changed them. Offsets are committed for this topic and partition. */
  readonly original: {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
    /** The bytes of the key, by which the producer has chosen the partition. Valid only during `put`. */
    readonly key?: Uint8Array | null;
    readonly headers?: readonly { readonly key: string }[];
  };
  /** For a sink with `followsChanges` and transforms: the change record that the transforms have made this one from. */
  readonly untransformed?: ConnectRecord;
}
