// The interface between a coordinator's shard and the code that runs it. A coordinator has one shard for each partition of its internal topic. For each
// request, the shard determines the records to write and the answer. Its persistent state comes only from replaying records, so it is the same after a start,
// after a failover and in normal operation.

import type { RecordCursor } from "../../model/index.ts";

/** A record of an internal topic as bytes. */
export interface EncodedRecord {
  readonly key: Buffer;
  /** The record's value; null for a tombstone. */
  readonly value: Buffer | null;
}

/** What a coordinator makes of a request or a timer: the records to write and the answer. */
export interface Decision<Answer, Entry> {
  /** The records to write: either all of them are appended or none. May be empty. */
  readonly records: readonly Entry[];
  readonly answer: Answer;
  /**
   * True if the shard has already changed its state while it made this decision. The records are then written but not replayed, because that would make the
   * same changes again. If the records cannot be appended, `settled` must undo the changes, also those of state that is in no record, such as waiting requests.
   */
  readonly isApplied?: boolean;
  /**
   * Called before the answer is sent: with null when the records are committed, or with the error code when they could not be appended and are undone. Its
   * purpose is to update state that is not in records, such as waiting members.
   */
  readonly settled?: (errorCode: number | null) => void;
}

/** The producer of transactional records, which stay pending until their marker comes. */
export interface TransactionalWriter {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/**
 * One coordinator's state for one partition of its internal topic. All methods are synchronous and get the time as an argument. `Entry` is the type of decoded
 * records, `Timer` that of timers.
 */
export interface Shard<Entry, Timer> {
  encode(entry: Entry): EncodedRecord;
  /**
   * Decodes a record. Returns null if this version does not know the key's type, because a newer broker wrote the record. The record is then skipped and
   * counted.
   */
  decode(key: Buffer, value: Buffer | null): Entry | null;
  /** Applies one record. `transaction` is set if the record belongs to an open transaction. */
  replay(entry: Entry, timestampMs: number, transaction: TransactionalWriter | null): void;
  /**
   * A cheaper way to apply a record that is similar to the last one and not transactional. If the record is of another kind, returns false and changes nothing:
   * the caller must then use `decode` and `replay`. Optional for coordinators with short logs.
   */
  replayInPlace?(record: RecordCursor): boolean;
  /** Ends a transaction whose records were replayed. */
  replayTransactionEnd(writer: TransactionalWriter, committed: boolean): void;
  /** Called when the whole log has been replayed. Sets timers and removes outdated state. */
  onLoaded(nowMs: number): void;
  /** Called when this node is no longer the leader. Answers waiting requests. */
  onUnloaded(): void;
  /** Handles a due timer. The returned records are written like those of a request, but there is no answer. Old state is deleted by `expiryMs`. */
  onTimer(timer: Timer, nowMs: number, expiryMs?: number): Decision<void, Entry>;
}
