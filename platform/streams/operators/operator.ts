// An operator is one step of a stream program. It gets records, or changes of a table, and sends its results to its outputs, which are the next operators. It
// is synchronous and never reads a clock. Key, value, time and headers are passed as arguments, so that no step makes an object or a promise for a record.
//
// An operator calls its outputs in order. Each output finishes with everything behind it before the next one begins, so it sees the state that the outputs
// before it have written. All outputs but the last get copies, because a function of the program may change its arguments.
import { copied } from "@blumfeld/core/base";
import type { RecordHeader } from "@blumfeld/core/model";

/** A record's headers, in order. The list is never changed in place: an operator that adds a header makes a new list. */
export type Headers = readonly RecordHeader[];

export const noHeaders: Headers = [];

/**
 * A function that an operator calls throws this if its result is not there yet. The operator must then have written and
 * sent nothing for its input, because it gets the same input again.
 */
export const interruption: unique symbol = Symbol("interruption");

/**
 * A store throws this for a key that its serde writes as null. The key then counts as null: unless the operator catches
 * the error, its host drops the record. So no key has to be encoded once more only to find this out.
 */
export class NullKeyError extends TypeError {}

/** Why an operator dropped a record. */
export type DropReason =
  | "nullKey"
  | "nullValue"
  /** The record came after its window had closed. */
  | "late"
  /** A store did not keep the value, because it is older than the store's retention. */
  | "expired"
  /**
   * A store did not keep the value, because it is older than the store's retention. But Kafka Streams does not count it as dropped: its stores on disk delete
   * values in segments, each for a period of time, and the segment for this value still exists.
   */
  | "expiredInSegment"
  /** The change is older than the latest version of its row in a versioned table, so a join with another table ignores it. */
  | "outdated"
  /**
   * A versioned table is being grouped by another key, and the change is older than the latest version of its row. Such a change is ignored. Kafka Streams does
   * not count these changes.
   */
  | "outdatedInGroup"
  /** The record's bytes are not what the serde expects. */
  | "unreadable"
  /** The timestamp extractor returned a negative time. */
  | "negativeTime"
  /** The record's time is further ahead of the wall clock than the program allows. */
  | "future"
  /** An operator threw, and the program's error handler chose to continue. */
  | "failed"
  /** A broker has refused the record, and the program's error handler chose to continue. */
  | "refused"
  /** The program's partitioner has chosen no partition for the record. */
  | "noPartition"
  /** The record has no key, so it belongs to no partition of a repartition topic. Kafka Streams does not count such a record as dropped. */
  | "nullKeyToRepartition"
  /** A row of the left table in a foreign-key join has no foreign key. */
  | "nullForeignKey";

/** Runs the operators. It decides what happens when one of them fails, and counts the records that they drop. */
export interface OperatorHost {
  onDropped(operator: Operator, reason: DropReason): void;
  /** A record is dropped once for each closed window. This many of those drops do not stand for a lost record. */
  onSurplusDrops?(count: number): void;
  /**
   * Called when `operator` threw for this record. If `onFailure` returns, `operator` skips the record and everything else continues. To stop the program,
   * `onFailure` throws.
   */
  onFailure(operator: Operator, error: unknown, key: unknown, value: unknown): void;
}

const noHost: OperatorHost = {
  onDropped: () => {},
  onFailure: (_operator, error) => {
    throw error;
  },
};

export abstract class Operator {
  /** The name of the operator's node in the graph. */
  name = "";
  protected outputs: readonly Operator[] = [];
  protected host: OperatorHost = noHost;

  /** Connects the operator to its outputs. Called once, before the first record. */
  connect(name: string, outputs: readonly Operator[], host: OperatorHost): void {
    this.name = name;
    this.outputs = outputs;
    this.host = host;
  }

  /** Called once, when the stores are ready and before the first record. It may return a promise. */
  begin(): unknown {
    return undefined;
  }

  /** Called once, when no more records will come. The stores are still open. It may return a promise. */
  end(): unknown {
    return undefined;
  }

  /** Handles a record of a stream. Each record stands for itself: it does not replace an earlier one with the same key. */
  onRecord(_key: unknown, _value: unknown, _time: number, _headers: Headers): void {
    throw new Error(`${this.name} takes changes of a table, not records`);
  }

  /**
   * Handles a change of a table's row. `value` is the key's new value; null deletes the row. `old` is the value before the change if the input sends old values
   * (`ChangelogMode` "retract"), otherwise null. `isLatest` is false if the table already has a newer version of the row, which happens only in versioned
   * tables.
   */
  onChange(_key: unknown, _value: unknown, _old: unknown, _time: number, _headers: Headers, _isLatest: boolean): void {
    throw new Error(`${this.name} takes records, not changes of a table`);
  }

  protected forward(key: unknown, value: unknown, time: number, headers: Headers): void {
    const { outputs } = this;
    const last = outputs.length - 1;
    for (let at = 0; at < last; at++) this.forwardTo(outputs[at]!, copied(key), copied(value), time, headers);
    if (last >= 0) this.forwardTo(outputs[last]!, key, value, time, headers);
  }

  protected forwardTo(output: Operator, key: unknown, value: unknown, time: number, headers: Headers): void {
    try {
      output.onRecord(key, value, time, headers);
    } catch (error) {
      this.host.onFailure(output, error, key, value);
    }
  }

  protected forwardChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    const { outputs } = this;
    for (let at = 0; at < outputs.length; at++) {
      const output = outputs[at]!;
      try {
        if (at === outputs.length - 1) output.onChange(key, value, old, time, headers, isLatest);
        else output.onChange(copied(key), copied(value), copied(old), time, headers, isLatest);
      } catch (error) {
        this.host.onFailure(output, error, key, value);
      }
    }
  }

  protected drop(reason: DropReason): void {
    this.host.onDropped(this, reason);
  }
}
