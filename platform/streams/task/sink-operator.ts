// The operator of a sink: encodes records and gives them to the task's collector.

import type { Serde, SerdeContext } from "@blumfeld/client";
import { isPromise } from "@blumfeld/core/base";
import { computeBefore, refusePromise } from "../calls/promises.ts";
import { checkSettled, UndefinedError, withSettledFields } from "../calls/undefined-results.ts";
import { encodeChange } from "../codecs/index.ts";
import { refuseIdInHeader, withSerdeHeaders } from "../codecs/serde-headers.ts";
import type { WindowedSerde } from "../codecs/windowed-serdes.ts";
import { StreamsError } from "../errors.ts";
import { type Headers, Operator } from "../operators/index.ts";
import type { ChangelogRecord, RecordContext } from "../stores/context.ts";
import type { StreamPartitioner, TopicNameExtractor } from "../topology/extractors.ts";
import { missingSchemaOf } from "./fetching-serdes.ts";

/** A record's key or value as the producer gets it. Text is written as UTF-8. */
export type EncodedPart = Uint8Array | string | null;

/** Returns the partition of a record, or a list of partitions, which may be empty. Null: its key decides. */
export type ChoosePartition = (partitionCount: number) => number | readonly number[] | null;

/** Receives the records that a task writes. The records of a topic stay in their order. */
export interface RecordCollector {
  send(
    topic: string,
    key: EncodedPart,
    value: EncodedPart,
    time: number,
    headers: Headers,
    /** The partition's number, the bytes whose hash determines it, or a function that returns it. Null: the hash of the whole key determines it. */
    partition: number | Uint8Array | ChoosePartition | null,
  ): void;
  /** Takes dead letters and dropped records in place of `send`, if the topics have a retention that they must outlast. */
  sendLeftOut?(topic: string, key: EncodedPart, value: EncodedPart, time: number, headers: Headers): void;
  /** Takes a record for a store's changelog topic. The record is written to the partition with the same number as the task's. */
  log(topic: string, record: ChangelogRecord): void;
}

export interface SinkOptions {
  readonly key: Serde<unknown>;
  readonly value: Serde<unknown>;
  /** The topic's full name, or the function that chooses it. */
  readonly topic: string | TopicNameExtractor<unknown, unknown>;
  readonly partitionOf?: (value: unknown) => number | null;
  readonly partitioner?: StreamPartitioner<unknown, unknown>;
  /** Makes the record wait for a schema. It throws if it has to wait, and returns when the record is repeated. */
  readonly waitFor?: (fetched: Promise<void>) => unknown;
  readonly collector: RecordCollector;
  /** Returns where the record that is being processed comes from. */
  readonly recordContext: () => RecordContext;
}

/** How often one record waits for schemas. A serde that still lacks something then makes the task begin again. */
const waitsMax = 100;

export class SinkOperator extends Operator {
  readonly #options: SinkOptions;
  readonly #chooseTopic: TopicNameExtractor<unknown, unknown> | null;
  /** How many bytes at the end of a key are its window. 0: the keys have no windows. */
  readonly #windowBytes: number;
  /** The serdes' contexts for the topic of the last record, so that the next record of this topic needs no new objects. */
  #keyContext!: SerdeContext;
  #valueContext!: SerdeContext;

  constructor(options: SinkOptions) {
    super();
    this.#options = options;
    this.#windowBytes = (options.key as Partial<WindowedSerde<unknown>>).windowBytes ?? 0;
    this.#chooseTopic = typeof options.topic === "string" ? null : options.topic;
    this.#useTopic(typeof options.topic === "string" ? options.topic : "");
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    if (this.#chooseTopic !== null) this.#useTopic(this.#topicOf(key, value, this.#chooseTopic));
    const { collector, key: keySerde, partitioner, partitionOf, value: valueSerde } = this.#options;
    const keyBytes = this.#encode(keySerde, key, this.#keyContext);
    const { topic } = this.#keyContext;
    const partition =
      partitioner !== undefined
        ? (partitionCount: number) =>
            refusePromise(
              partitioner(topic, key, value, partitionCount),
              `the partitioner of ${this.name}`,
              computeBefore,
            )
        : partitionOf === undefined
          ? this.#ownKey(keyBytes)
          : partitionOf(value);
    const valueBytes = this.#encode(valueSerde, value, this.#valueContext);
    const ofKey = withSerdeHeaders(headers, keySerde, key, this.#keyContext);
    const all = withSerdeHeaders(ofKey, valueSerde, value, this.#valueContext);
    collector.send(this.#keyContext.topic, keyBytes, valueBytes, time, all, partition);
  }

  override onChange(key: unknown, value: unknown, old: unknown, time: number, headers: Headers): void {
    const { collector, key: keySerde, value: valueSerde } = this.#options;
    const newValue = toBytes(this.#encode(valueSerde, value, this.#valueContext));
    const oldValue = toBytes(this.#encode(valueSerde, old, this.#valueContext));
    const keyBytes = this.#encode(keySerde, key, this.#keyContext);
    refuseIdInHeader(keySerde, key, this.#keyContext);
    refuseIdInHeader(valueSerde, value, this.#valueContext);
    const partition = this.#ownKey(keyBytes);
    collector.send(this.#keyContext.topic, keyBytes, encodeChange({ newValue, oldValue }), time, headers, partition);
  }

  #encode(serde: Serde<unknown>, value: unknown, context: SerdeContext): EncodedPart {
    for (let waits = 0; ; waits++) {
      try {
        return encode(serde, value, context);
      } catch (error) {
        const missing = missingSchemaOf(error);
        if (missing === null || this.#options.waitFor === undefined || waits === waitsMax) throw error;
        this.#options.waitFor(missing.fetched);
      }
    }
  }

  /**
   * For a windowed key, returns the key without its window. This part alone chooses the partition, so that all windows of a key are in the same one. Null for
   * other keys.
   */
  #ownKey(key: EncodedPart): Uint8Array | null {
    if (this.#windowBytes === 0 || key === null || typeof key === "string") return null;
    return key.subarray(0, key.length - this.#windowBytes);
  }

  #topicOf(key: unknown, value: unknown, choose: TopicNameExtractor<unknown, unknown>): string {
    const topic: unknown = choose(key, value, this.#options.recordContext());
    if (typeof topic === "string" && topic !== "") return topic;
    refusePromise(topic, `the function that chooses the topic of ${this.name}`, computeBefore);
    throw new StreamsError(
      `the function that chooses the topic of ${this.name} returned ${topic}: it must return a name`,
    );
  }

  #useTopic(topic: string): void {
    if (topic === this.#keyContext?.topic) return;
    this.#keyContext = { topic, part: "key" };
    this.#valueContext = { topic, part: "value" };
  }
}

function encode(serde: Serde<unknown>, value: unknown, context: SerdeContext): EncodedPart {
  if (value === null) return null;
  try {
    checkSettled(value);
    return withSettledFields(value, serde.serialize(value, context));
  } catch (cause) {
    const { part, topic } = context;
    if (value === undefined) throw new UndefinedError(part, topic, cause);
    const reason = cause instanceof Error ? cause.message : cause;
    const nextStep = `. Correct the ${part}, or give the operation that writes it another ${part} serde`;
    throw new StreamsError(
      `the ${part} of a record for ${topic} cannot be written by the serde ${serde.name}: ${reason}${isPromise(value) ? "" : nextStep}`,
      { cause },
    );
  }
}

function toBytes(encoded: EncodedPart): Uint8Array | null {
  return typeof encoded === "string" ? Buffer.from(encoded) : encoded;
}
