// The topics of a topology's test: the test writes typed records to input topics, and reads typed results from output topics.

import type { Serde } from "@blumfeld/client";
import { withSerdeHeaders } from "../codecs/serde-headers.ts";
import { type Headers, type KeyValue, noHeaders } from "../operators/index.ts";
import { allOf, type Missing, missingToRead } from "./driver-schemas.ts";
import { withHeaderLookUp } from "./driver-topics.ts";

export interface TestTopicOptions<K, V> {
  readonly key: Serde<K>;
  readonly value: Serde<V>;
}

/** A record with its key and value as bytes, as they are in the topic. */
export interface WrittenRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly timestamp: number;
  readonly headers: Headers;
}

export interface TestRecord<K, V> {
  readonly key: K | null;
  readonly value: V | null;
  readonly timestamp: number;
  readonly headers: Headers;
}

export interface TestInputOptions<K, V> extends TestTopicOptions<K, V> {
  /** The time of the first record for which the test gives no time, in milliseconds since 1970. Default: 0. */
  readonly startTime?: number;
  /** By how many milliseconds the time advances after each record for which the test gives no time. Default: 0. */
  readonly autoAdvanceMs?: number;
}

/** A record that a test writes. Without a timestamp, it gets the time that results from `startTime`, `autoAdvanceMs` and `advanceTime`. */
export interface PipedRecord<K, V> {
  readonly key?: K | null;
  readonly value: V | null;
  readonly timestamp?: number;
  readonly headers?: Headers;
}

/** `missing` tells what the serdes still have to fetch. `encode` may be called when that is nothing. */
type Pipe = (missing: () => Missing, encode: () => WrittenRecord) => void;

export class TestInputTopic<K, V> {
  readonly #topic: string;
  readonly #serdes: TestTopicOptions<K, V>;
  readonly #pipe: Pipe;
  readonly #advanceMs: number;
  #now: number;

  /** @internal */
  constructor(topic: string, options: TestInputOptions<K, V>, pipe: Pipe) {
    this.#topic = topic;
    this.#serdes = options;
    this.#pipe = pipe;
    this.#now = options.startTime ?? 0;
    this.#advanceMs = options.autoAdvanceMs ?? 0;
  }

  /** Writes a record, and processes everything that follows from it. */
  pipeInput(key: K | null, value: V | null, timestamp?: number, headers?: Headers): void {
    this.pipeRecord({ key, value, timestamp, headers });
  }

  /** Writes a record, and processes everything that follows from it. */
  pipeRecord({ headers = noHeaders, key = null, timestamp, value }: PipedRecord<K, V>): void {
    const encode = <T>(serde: Serde<T>, part: "key" | "value", of: T | null): Buffer | null => {
      if (of === null) return null;
      const encoded = serde.serialize(of, { topic: this.#topic, part });
      if (encoded === null) return null;
      return typeof encoded === "string" ? Buffer.from(encoded) : Buffer.from(encoded);
    };
    const { key: keySerde, value: valueSerde } = this.#serdes;
    const time = timestamp ?? this.#now;
    if (timestamp === undefined) this.#now += this.#advanceMs;
    const missing = <T>(serde: Serde<T>, part: "key" | "value", of: T | null) =>
      of === null ? null : serde.prepareWrite?.(of, { topic: this.#topic, part });
    this.#pipe(
      () => allOf([missing(keySerde, "key", key), missing(valueSerde, "value", value)]),
      () => ({
        key: encode(keySerde, "key", key),
        value: encode(valueSerde, "value", value),
        timestamp: time,
        headers: withSerdeHeaders(
          withSerdeHeaders(headers, keySerde, key, { topic: this.#topic, part: "key" }),
          valueSerde,
          value,
          { topic: this.#topic, part: "value" },
        ),
      }),
    );
  }

  /** Writes the records one after another. */
  pipeRecordList(records: Iterable<PipedRecord<K, V>>): void {
    for (const record of records) this.pipeRecord(record);
  }

  /** Writes records without keys. */
  pipeValueList(values: Iterable<V | null>): void {
    for (const value of values) this.pipeRecord({ value });
  }

  /** Advances the time that the next record gets if the test gives none. */
  advanceTime(milliseconds: number): void {
    this.#now += milliseconds;
  }
}

export class TestOutputTopic<K, V> {
  readonly #topic: string;
  readonly #serdes: TestTopicOptions<K, V>;
  readonly #records: () => WrittenRecord[];

  /** @internal */
  constructor(topic: string, serdes: TestTopicOptions<K, V>, records: () => WrittenRecord[]) {
    this.#topic = topic;
    this.#serdes = serdes;
    this.#records = records;
  }

  get isEmpty(): boolean {
    return this.size === 0;
  }

  /** The number of records that were not read yet. */
  get size(): number {
    return this.#records().length;
  }

  /** What the serdes still have to fetch for the first `count` records. @internal */
  missing(count = this.size): Missing {
    const serdes = this.#serdes as TestTopicOptions<unknown, unknown>;
    return allOf(
      this.#records()
        .slice(0, count)
        .map((record) => missingToRead(serdes, this.#topic, withHeaderLookUp(record))),
    );
  }

  /** Takes the next record. Throws if there is none. */
  readRecord(): TestRecord<K, V> {
    if (this.missing(1) !== null)
      throw new Error(`the schema for ${this.#topic} is not there yet: await driver.settled() after createOutputTopic`);
    const record = this.#records().shift();
    if (record === undefined) throw new Error(`the topology has written no more records to ${this.#topic}`);
    const { headers, timestamp } = record;
    const message = { header: (name: string) => headers.findLast((each) => each.key === name)?.value };
    const decode = <T>(serde: Serde<T>, part: "key" | "value", bytes: Buffer | null): T | null =>
      bytes === null ? null : serde.deserialize(bytes, { topic: this.#topic, part }, message);
    const { key, value } = this.#serdes;
    return { key: decode(key, "key", record.key), value: decode(value, "value", record.value), timestamp, headers };
  }

  /** Takes the next record, without its time and headers. */
  readKeyValue(): KeyValue<K | null, V | null> {
    const { key, value } = this.readRecord();
    return { key, value };
  }

  /** Takes the next record, and returns only its value. */
  readValue(): V | null {
    return this.readRecord().value;
  }

  /** Takes all records. */
  readRecordsToList(): TestRecord<K, V>[] {
    return Array.from({ length: this.size }, () => this.readRecord());
  }

  /** Takes all records, without their times and headers. */
  readKeyValuesToList(): KeyValue<K | null, V | null>[] {
    return Array.from({ length: this.size }, () => this.readKeyValue());
  }

  /** Takes all records, and returns their values. */
  readValuesToList(): (V | null)[] {
    return Array.from({ length: this.size }, () => this.readValue());
  }

  /** Takes all records, and returns the last value of each key. */
  readKeyValuesToMap(): Map<K | null, V | null> {
    return new Map(this.readKeyValuesToList().map(({ key, value }) => [key, value]));
  }
}
