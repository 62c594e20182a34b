// The interfaces of processors, which a program writes when the operations of the DSL are not enough. Names and their meaning are those of Kafka Streams'
// Processor API.

import type { Headers, Timer } from "../operators/index.ts";

import type { StateStore } from "../stores/api.ts";
import type { FixedKeyRecord } from "./fixed-key-record.ts";
import type { StoreBuilder } from "./store-builder.ts";

/** A record as a processor gets it. */
export interface ProcessorRecord<K, V> {
  readonly key: K;
  readonly value: V;
  /** The record's time, in milliseconds since 1970. */
  readonly timestamp: number;
  readonly headers: Headers;
}

/**
 * A record that a processor sends. To change only a part of the received record, write `{ ...record, value: 1 }`. If the timestamp or the headers are left out,
 * those of the record that is being processed are used. In a timer, the defaults are the timer's time and no headers.
 */
export interface ForwardedRecord<K, V> {
  readonly key: K;
  readonly value: V;
  readonly timestamp?: number;
  readonly headers?: Headers;
}

/** Where a record was read from. */
export interface RecordMetadata {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** By which clock a timer runs. "streamTime": by the highest timestamp of the task's records. "wallClock": by the machine's clock. */
export type PunctuationType = "streamTime" | "wallClock";

/** Called with the time as it is now, which may be later than the time at which the call was due. */
export type Punctuator = (timestamp: number) => void;

export interface PunctuationOptions {
  /** The time of the first call. Default: for "streamTime" that of the first record, for "wallClock" one interval from now. */
  readonly startTime?: number;
}

/** What every processor can do, whether it may change keys or not. */
export interface ProcessingContext {
  readonly applicationId: string;
  /** The task's id: the numbers of its subtopology and its partition, such as `0_3`. */
  readonly taskId: string;
  /** Returns where the record that is being processed comes from. Null in a timer. */
  recordMetadata(): RecordMetadata | null;
  /**
   * A store that is connected to the processor, or any global store, which can only be read. If you pass a `StoreBuilder`, the result has the type of its
   * store. If you pass a name, give the type yourself.
   */
  getStateStore<Store extends StateStore>(store: StoreBuilder<Store> | string): Store;
  /** Calls back every `intervalMs`. If more than one interval has passed since the last call, there is still only one call. */
  schedule(intervalMs: number, type: PunctuationType, punctuator: Punctuator, options?: PunctuationOptions): Timer;
  /** Asks for a commit as soon as possible. The commit happens after the record that is being processed. */
  commit(): void;
  /** The highest timestamp of the task's records so far; -1 before the first. */
  currentStreamTimeMs(): number;
  /** The time of the wall clock when the task last read it. */
  currentSystemTimeMs(): number;
}

/** The context of a processor that sends records with keys of type `K` and values of type `V`. */
export interface ProcessorContext<K, V> extends ProcessingContext {
  /**
   * Sends a record to all children, or only to the one with this name. When the call returns, the children and all operations after them have processed the
   * record.
   */
  forward(record: ForwardedRecord<K, V>, childName?: string): void;
}

/** The context of a processor that cannot change keys. */
export interface FixedKeyProcessorContext<K, V> extends ProcessingContext {
  /**
   * Sends a record to all children, or only to the one with this name. When the call returns, the children and all operations after them have processed the
   * record.
   */
  forward(record: FixedKeyRecord<K, V>, childName?: string): void;
}

interface Lifecycle<Context, Input> {
  /** Called once, when the stores are ready and before the first record. A promise is awaited, as is that of `close`. */
  readonly init?: (context: Context) => void;
  /** Called for each record. It is synchronous: when it returns, the record counts as processed. */
  readonly process: (record: Input) => void;
  /** Called when the task ends. The stores are still open, but nothing can be sent any more. */
  readonly close?: () => void;
}

/**
 * ```ts
 * class Doubler implements Processor<string | null, number, string | null, number> {
 *   #context!: ProcessorContext<string | null, number>;
 *   init(context: ProcessorContext<string | null, number>): void {
 *     this.#context = context;
 *   }
 *   process(record: ProcessorRecord<string | null, number>): void {
 *     this.#context.forward({ ...record, value: 2 * record.value });
 *   }
 * }
 * ```
 */
export interface Processor<KIn, VIn, KOut = unknown, VOut = unknown>
  extends Lifecycle<ProcessorContext<KOut, VOut>, ProcessorRecord<KIn, VIn>> {}

/** A processor that keeps the keys of its records, so that what follows needs no repartition topic. */
export interface FixedKeyProcessor<K, VIn, VOut = unknown>
  extends Lifecycle<FixedKeyProcessorContext<K, VOut>, FixedKeyRecord<K, VIn>> {}

/** Computes the values of a table's rows, for `KTable.transformValues`. It may read and write stores. */
export interface ValueTransformer<K, V, R> {
  /** Called once, when the stores are ready and before the first row. */
  readonly init?: (context: ProcessingContext) => void;
  /** Returns the row's new value. `value` is null if the row was deleted. If this function returns null, the new table does not have the row. */
  readonly transform: (value: V | null, key: K) => R | null;
  /** Called when the task ends. */
  readonly close?: () => void;
}

/** Makes a new transformer for each task. */
export type ValueTransformerSupplier<K, V, R> = () => ValueTransformer<K, V, R>;

/** Makes a new processor for each task. */
export type ProcessorSupplier<KIn, VIn, KOut = unknown, VOut = unknown> = () => Processor<KIn, VIn, KOut, VOut>;

/** Makes a new processor for each task. */
export type FixedKeyProcessorSupplier<K, VIn, VOut = unknown> = () => FixedKeyProcessor<K, VIn, VOut>;
