// The options of a streams application that decide how its records are processed, such as serdes and error handlers. They apply on a cluster and in the test
// driver.

import type { PositionGap, Serde } from "@blumfeld/client";
import { mebibyte } from "@blumfeld/core/base";
import type { ProcessorWrapper } from "./processors/processor-wrapper.ts";
import type { BytesStoreSupplier } from "./stores/bytes-store.ts";
import type { StoreType } from "./stores/options.ts";

/** What becomes of the application after an error: it stops, or it leaves the record out, counts it, and goes on. */
export type ErrorDecision = "fail" | "continue";

interface RecordPlace {
  /** The topic of the record. Null if the error happened in a timer, and not for a record. */
  readonly topic: string | null;
  readonly partition: number;
  readonly offset: number;
}

/** A record that could not be decoded. */
export interface UnreadableRecord extends RecordPlace {
  readonly error: unknown;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/** A record for which a processor, or a function of the program, threw. */
export interface FailedRecord extends RecordPlace {
  readonly error: unknown;
  /** The name of the processor in which the error happened. */
  readonly processor: string;
  /** The key and value with which the processor was called. */
  readonly key: unknown;
  readonly value: unknown;
}

/** Returns `promiseTimeoutMs` or its default. Throws a RangeError if a timer cannot wait for this time. */
export function promiseTimeoutOf({ promiseTimeoutMs = 30_000 }: Partial<StreamsOptions>): number {
  if (typeof promiseTimeoutMs === "number" && promiseTimeoutMs >= 1 && promiseTimeoutMs < 2 ** 31)
    return promiseTimeoutMs;
  throw new RangeError(`promiseTimeoutMs is ${promiseTimeoutMs}: it must be from 1 to ${2 ** 31 - 1}`);
}

export const cacheBytesDefault = 10 * mebibyte;

export interface StreamsOptions {
  /** The application's name. It is the id of its consumer group, and stands before the names of its internal topics. Kafka's `application.id`. */
  readonly applicationId: string;
  /** The serdes of keys and values where the program gives none. Without these two options, the program must give serdes for every topic and store. */
  readonly defaultKeySerde?: Serde<unknown>;
  readonly defaultValueSerde?: Serde<unknown>;
  /**
   * Where a store keeps its entries if the program does not choose a place for them. A function makes an object of the program's own class that keeps them.
   * Default: "disk". Kafka's `dsl.store.suppliers.class`.
   */
  readonly defaultStoreType?: StoreType | BytesStoreSupplier;
  /**
   * What the stores of tables keep with each value: its time, or also a list of headers. Kafka's `dsl.store.format`. All instances need the same, and it cannot
   * be changed for state that is on disk. Default: "timestamped".
   */
  readonly defaultStoreFormat?: "timestamped" | "headers";
  /**
   * How long a task waits for new records of an empty input while another input has some. Waiting lets it process the records of all inputs in the order of
   * their times. With 0, it waits only for records that the broker already has. With a negative number, it never waits. Default: 0. Kafka's `max.task.idle.ms`.
   */
  readonly maxTaskIdleMs?: number;
  /**
   * How far a record's time may be ahead of the wall clock. Records with a later time are dropped, and counted with the reason `future`. Otherwise a single
   * record from a wrong clock would close all windows, and records with correct times would then be dropped as late. Default: any time is accepted, as in Kafka
   * Streams.
   */
  readonly futureMsMax?: number;
  /**
   * How far the timestamp of a record that is sent to the cluster may be ahead of the wall clock. A later one is
   * replaced by the present time, with a warning, so that aggregates go on after a fast clock is corrected. With
   * Infinity none is replaced, as in Kafka Streams. Default: each topic's `message.timestamp.after.max.ms`.
   */
  readonly resultAheadMsMax?: number;
  /**
   * How many bytes of updates the cache may keep back until the next commit. If a key is updated several times before that, only its last update is passed on.
   * 0: every update is passed on immediately. Default: 10 MiB. Kafka's `statestore.cache.max.bytes`.
   */
  readonly cacheBytesMax?: number;
  /**
   * How long the application waits for a promise that a function of the program has returned. After that, the call has
   * failed. `mapValuesAsync` and `foreachAsync` have their own `timeoutMs`. Default: 30,000.
   */
  readonly promiseTimeoutMs?: number;
  /**
   * Wraps each processor of the topology, those of the DSL's operations included, for example to measure or trace them. Kafka's `processor.wrapper.class`.
   */
  readonly processorWrapper?: ProcessorWrapper;
  /** Decides what happens after a record could not be decoded. Default: "fail". */
  readonly deserializationErrorHandler?: (record: UnreadableRecord) => ErrorDecision;
  /**
   * Called when records of an input are gone before the application has read them. The application waits for it, and
   * then continues with the records that are left. If it throws, the application fails. Without it, the application
   * also fails if it has processed records that a forced switch or a restore has lost (the reason `diverged`).
   */
  readonly lostInputHandler?: (gap: PositionGap) => Promise<void> | void;
  /**
   * Called before offsets are committed, and again when the cluster has all results. A commit waits for it, and fails if
   * it throws. So a program can store what its error handlers have noted before the application moves past those records.
   */
  readonly beforeCommit?: () => Promise<void> | void;
  /** Decides what happens after a processor, or a function of the program, threw. Default: "fail". */
  readonly processingErrorHandler?: (record: FailedRecord) => ErrorDecision;
  /**
   * Decides what happens after a record could not be written to a topic: because a serde threw, or because a broker has refused it, for example as too large.
   * With "exactly_once_v2" it decides only about errors of serdes, and a refused record is always a failure. Default: `processingErrorHandler` decides about
   * errors of serdes, and a refused record is a failure.
   */
  readonly productionErrorHandler?: (record: FailedRecord) => ErrorDecision;
  /**
   * The topic to which records are written that have caused an error, if the handler has decided to continue. They have the key and value that were read, and
   * headers with the error and the record's place. Kafka's `errors.dead.letter.queue.topic.name`.
   */
  readonly deadLetterTopic?: string;
  /**
   * The topic to which all dropped records are written, such as those that came too late for their window. Headers contain the reason, the name of the
   * processor, and the record's topic, partition and offset.
   */
  readonly droppedRecordsTopic?: string;
}
