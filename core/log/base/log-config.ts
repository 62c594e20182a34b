// The settings of one topic's logs, with units in their names and Kafka's defaults. Plain values: other files parse the settings and know their broker-wide
// names.
import { mebibyte } from "../../base/index.ts";
import type { CodecName } from "../../compression/index.ts";

/** Used in place of Kafka's Long.MAX_VALUE (2^63-1): a bound that is never reached. */
export const unlimited = Number.POSITIVE_INFINITY;

export interface LogConfig {
  readonly segmentBytes: number;
  readonly segmentMs: number;
  readonly segmentJitterMs: number;
  /**
   * segment.index.bytes, the largest size of an index file. Kafka allocates its index files at this size. Here this size only limits how many entries an index
   * has, at 8 bytes for an offset and 12 for a timestamp.
   */
  readonly segmentIndexBytes: number;
  readonly indexIntervalBytes: number;
  /** retention.ms: the age at which segments are deleted; -1 means no limit by age. */
  readonly retentionMs: number;
  /** retention.bytes: the size above which a partition's oldest segments are deleted; -1 means no limit by size. */
  readonly retentionBytes: number;
  /** local.retention.ms: the retention.ms for the broker's own disk, if old segments are in remote storage. -2 means the value of retentionMs. */
  readonly localRetentionMs: number;
  /** local.retention.bytes: the retention.bytes for the broker's own disk, if old segments are in remote storage. -2 means the value of retentionBytes. */
  readonly localRetentionBytes: number;
  readonly cleanupPolicy: { readonly delete: boolean; readonly compact: boolean };
  /** compression.type: "producer" keeps the producer's codec; "none" is Kafka's `uncompressed`. */
  readonly compressionType: "producer" | CodecName;
  /** The compression level for each codec. If undefined, the codec's default level. */
  readonly compressionLevels: { readonly gzip?: number; readonly lz4?: number; readonly zstd?: number };
  readonly messageBytesMax: number;
  readonly messageTimestampType: "CreateTime" | "LogAppendTime";
  readonly messageTimestampBeforeMsMax: number;
  readonly messageTimestampAfterMsMax: number;
  readonly flushMessages: number;
  readonly flushMs: number;
  /** A background flush is due when the active segment has grown by this much since the last one began. */
  readonly flushBytes: number;
  readonly fileDeleteDelayMs: number;
  /** Whether the active segment's file is allocated at full length from the start. */
  readonly preallocate: boolean;
  readonly deleteRetentionMs: number;
  readonly minCleanableDirtyRatio: number;
  readonly minCompactionLagMs: number;
  readonly maxCompactionLagMs: number;
  readonly minInsyncReplicas: number;
  readonly remoteStorageEnable: boolean;
  readonly remoteLogCopyDisable: boolean;
  /** remote.copy.lag.ms: a closed segment is copied at this age. -1 means the local retention. */
  readonly remoteCopyLagMs: number;
  /** remote.copy.lag.bytes: it is also copied when this many bytes follow it. -1 means the local retention. */
  readonly remoteCopyLagBytes: number;
  /** max.decompressed.message.bytes: the largest record in a compressed batch. */
  readonly decompressedMessageBytesMax: number;
  readonly remoteLogDeleteOnDisable: boolean;
  /** The settings of delayed delivery; null if the topic does not set blumfeld.delivery.delay.enable. */
  readonly delayedDelivery: DelayedDeliveryConfig | null;
  /** How producers' records are checked against the schemas of a Schema Registry; null if they are not. */
  readonly schemaValidation: SchemaValidationConfig | null;
  /** blumfeld.follows: if it is not empty, the log takes copies of another log, and nothing from producers. */
  readonly follows: string;
  /** blumfeld.promoted.leader.epoch: the records of all earlier leader epochs are copies. -1 if the log has never followed. */
  readonly promotedLeaderEpoch: number;
}

/**
 * How a topic's keys and values are checked against the schemas of a Schema Registry. The log does not use these settings: the broker checks records before it
 * appends them.
 */
export interface SchemaValidationConfig {
  readonly key: PartValidation | null;
  readonly value: PartValidation | null;
}

/** How the keys or the values of a topic are checked against schemas. Null keys and values are always accepted. */
export interface PartValidation {
  /**
   * True: each key or value must be valid for its schema. False: it is enough that each key or value begins with the id of a schema that belongs to the topic.
   */
  readonly isDecoded: boolean;
  /** The subject that must have the schema: `TOPIC-value`, the record's full name, or `TOPIC-` and that name. */
  readonly subject: "topic" | "record" | "topic-record";
  /** True: as long as the registry does not have this subject, the keys or values are not checked. */
  readonly isOnlyIfRegistered: boolean;
}

export interface DelayedDeliveryConfig {
  /** True if new records can be delayed. If false, consumers see new records at once, and records that already wait are delivered at once too. */
  readonly isOpen: boolean;
  /** How far in the future the time in a record's header `deliver-at` may be. */
  readonly delayMsMax: number;
  /** How many records of one partition may wait for their delivery time. */
  readonly recordsMax: number;
}

const dayMs = 24 * 60 * 60 * 1000;

export const logConfigDefaults: LogConfig = {
  segmentBytes: mebibyte * 1024,
  segmentMs: 7 * dayMs,
  segmentJitterMs: 0,
  segmentIndexBytes: 10 * mebibyte,
  indexIntervalBytes: 4096,
  retentionMs: 7 * dayMs,
  retentionBytes: -1,
  localRetentionMs: -2,
  localRetentionBytes: -2,
  cleanupPolicy: { delete: true, compact: false },
  compressionType: "producer",
  compressionLevels: {},
  messageBytesMax: mebibyte + 12,
  messageTimestampType: "CreateTime",
  messageTimestampBeforeMsMax: unlimited,
  messageTimestampAfterMsMax: 60 * 60 * 1000,
  flushMessages: unlimited,
  flushMs: unlimited,
  flushBytes: unlimited,
  fileDeleteDelayMs: 60_000,
  preallocate: false,
  deleteRetentionMs: dayMs,
  minCleanableDirtyRatio: 0.5,
  minCompactionLagMs: 0,
  maxCompactionLagMs: unlimited,
  minInsyncReplicas: 1,
  remoteStorageEnable: false,
  remoteLogCopyDisable: false,
  remoteCopyLagMs: 0,
  remoteCopyLagBytes: -1,
  decompressedMessageBytesMax: 2_147_483_639,
  remoteLogDeleteOnDisable: false,
  delayedDelivery: null,
  schemaValidation: null,
  follows: "",
  promotedLeaderEpoch: -1,
};

/** The age at which a segment is closed. In a compacted topic it is at most max.compaction.lag.ms, because only closed segments are compacted. */
export function segmentMsMax(config: LogConfig): number {
  const { cleanupPolicy, maxCompactionLagMs, segmentMs } = config;
  return cleanupPolicy.compact && maxCompactionLagMs > 0 ? Math.min(maxCompactionLagMs, segmentMs) : segmentMs;
}
