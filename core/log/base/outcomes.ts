// The results of a log's operations: append, read, search, deletion. They are plain values, and the log does not keep them.
import type { DiskFile } from "../../base/index.ts";
import type { LeaderEpoch, Offset, ProducerEpoch, ProducerId, TimestampMs } from "../../model/index.ts";
import type { ErrorCode } from "../../protocol/index.ts";

/**
 * Who appends. "client", "coordinator" and "quorum" append as the leader: the log assigns offsets and sets the leader epoch. "replication" keeps both as they
 * are in the batches. Only "client" must follow the rules for producers: one batch, sequences in order, no control records. "copy" appends
 * batches of another cluster's log as the leader: they keep their offsets, and get this leader's epoch.
 */
export type AppendOrigin = "client" | "coordinator" | "copy" | "quorum" | "replication";

export interface AppendOptions {
  readonly origin: AppendOrigin;
  /**
   * The leader epoch that the leader writes into the batches. If the origin is "replication", the latest accepted epoch: batches with a later one are not
   * appended, and -1 accepts all epochs.
   */
  readonly leaderEpoch: number;
  /** The current wall-clock time. It is the timestamp for LogAppendTime, and decides which timestamps are accepted and when a segment is old enough to roll. */
  readonly nowMs: number;
  /**
   * Whether the transaction coordinator has confirmed that this partition is part of the producer's transaction (KIP-890). With "unverified", a batch that
   * would begin a transaction in this partition is refused with the error INVALID_TXN_STATE. Default "not-needed".
   */
  readonly verification?: "not-needed" | "verified" | "unverified";
  /**
   * For a marker: the transaction.version with which its transaction ended. From version 2 on (KIP-890) a marker has a higher epoch than the transaction's
   * records. A marker with the same epoch repeats an earlier marker, and must not end the transaction that has begun since. Default 0.
   */
  readonly transactionVersion?: number;
  /**
   * The decompressed records of a compressed batch, if the caller has them already: at most `decompressedRecordsBytesMax`
   * bytes. The caller reuses this memory after the call, so the log copies whatever it keeps.
   */
  readonly decompressed?: Buffer;
  /**
   * Called for a client's batch that has passed all checks and is no duplicate. Delayed delivery uses this to take out the records that consumers must not see
   * yet.
   */
  readonly divide?: BatchDivider | undefined;
}

/**
 * What the log appends instead of a client's batch if some of its records are to be delivered later: first the batches in `ahead`, then `batch`. The log
 * accepts all of them or none, but a crash during the write may leave only the first ones.
 */
export interface DividedBatch {
  readonly kind: "divided";
  /**
   * Control batches with the records that have to wait for their delivery time. They are appended before the client's batch, and their offsets begin at
   * `firstOffset`.
   */
  readonly ahead: Buffer;
  readonly aheadCount: number;
  /** The client's batch without the records that have to wait for their delivery time. Relative offsets, producer and sequences are unchanged. */
  readonly batch: Buffer;
}

/**
 * Takes the records that have to wait for their delivery time out of a client's batch. Returns null if there are none. `decompressed` holds the batch's
 * decompressed records, if the caller of `append` had them.
 */
export type BatchDivider = (
  batch: Buffer,
  firstOffset: number,
  decompressed: Buffer | undefined,
) => DividedBatch | AppendRefused | null;

export interface RecordError {
  /** The record's index within its batch. */
  readonly batchIndex: number;
  readonly message: string | null;
}

export interface Appended {
  readonly kind: "appended" | "duplicate";
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  /** The timestamp that the log gave the batch; -1 if the topic uses CreateTime. A duplicate gets the timestamp of the stored batch, as in Kafka. */
  readonly logAppendTimeMs: number;
  readonly logStartOffset: Offset;
}

export interface AppendRefused {
  readonly kind: "refused";
  readonly errorCode: ErrorCode;
  /** What was wrong, for the broker's log output. */
  readonly message: string;
  /** The message for the client; null if Kafka sends only the code. */
  readonly clientMessage: string | null;
  readonly recordErrors: readonly RecordError[];
  /** The log start offset for the produce response. -1 for the errors with which Kafka does not send it. */
  readonly logStartOffset: number;
}

export type AppendOutcome = Appended | AppendRefused;

export interface ReadOptions {
  readonly bytesMax: number;
  /** Reads only below this offset: the high watermark, the last stable offset, or the end of the written records for a follower. */
  readonly upTo: Offset;
  /** Whether the first batch is returned whole, even if it is larger than `bytesMax`, so that the reader can get past it. */
  readonly minOneBatch: boolean;
}

/** A byte range of one segment. Because of `bytesMax` it may end within a batch, as in Kafka. */
export interface LogSlice {
  readonly kind: "slice";
  readonly file: Pick<DiskFile, "path" | "read" | "readAsync" | "lend">;
  readonly position: number;
  readonly sizeBytes: number;
  /** The base offset of the slice's first batch. Lower than the requested offset if that offset is inside the batch. */
  readonly firstBatchOffset: Offset;
  /** Whether these bytes contain the whole first batch. False if the first batch alone is larger than `bytesMax`. */
  readonly isFirstBatchWhole: boolean;
  /** True if this process wrote the bytes recently. They are then in the page cache, and a synchronous read will not wait for the device. */
  readonly isRecent: boolean;
  /**
   * Finds the aborted transactions between two offsets. Set only if the records come from remote storage, because the log's own transaction indexes do not
   * cover these.
   */
  readonly abortedTransactions?: (from: Offset, upTo: Offset) => AbortedTransaction[];
}

export type ReadOutcome =
  | LogSlice
  | { readonly kind: "empty" }
  | { readonly kind: "out-of-range" }
  /** The offset is in the log, but only in remote storage (KIP-405). */
  | { readonly kind: "tiered" };

export interface TimestampedOffset {
  readonly timestamp: TimestampMs;
  readonly offset: Offset;
  /** The leader epoch of the record's batch; -1 if the batch has none. */
  readonly leaderEpoch: LeaderEpoch;
}

/** The end of a leader epoch in a log. Both fields are -1 if the requested epoch is higher than any that the log knows. */
export interface EpochEndOffset {
  readonly epoch: LeaderEpoch;
  readonly endOffset: Offset;
}

export interface AbortedTransaction {
  readonly producerId: ProducerId;
  readonly firstOffset: Offset;
}

/** One producer of a partition, with the fields of a DescribeProducers response. */
export interface ActiveProducer {
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
  readonly lastSequence: number;
  readonly lastTimestamp: TimestampMs;
  readonly coordinatorEpoch: number;
  /** The first offset of the producer's open transaction; -1 if no transaction is open. */
  readonly currentTransactionStartOffset: Offset;
}

export type DeleteRecordsOutcome =
  | { readonly kind: "deleted"; readonly logStartOffset: Offset }
  /** DeleteRecords is refused because its offset is below the log start offset or above the high watermark. */
  | { readonly kind: "out-of-range" }
  /** DeleteRecords is refused because the topic is only compacted (no "delete" in cleanup.policy). */
  | { readonly kind: "policy-violation" };

/** A segment that retention deleted, and the reason. */
export interface SegmentDeletion {
  readonly baseOffset: Offset;
  readonly sizeBytes: number;
  readonly reason:
    | "log-start-offset"
    | "retention-bytes"
    | "retention-ms"
    | "local-retention-bytes"
    | "local-retention-ms";
}
