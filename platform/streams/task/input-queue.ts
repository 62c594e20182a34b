// The records of one topic that a task has not processed yet. The first of them is decoded, because its time decides which topic's record comes next.

import { type MessageHeaders, type Serde, type SerdeContext, string } from "@blumfeld/client";
import { refusePromise } from "../calls/promises.ts";
import { decodeChange } from "../codecs/index.ts";
import type { Headers, Operator } from "../operators/index.ts";
import type { SourceDefinition } from "../topology/definition.ts";
import { carriedTimeReader } from "./carried-time.ts";

/** A record as it was fetched. The messages of a consumer are such records. */
export interface InputRecord extends MessageHeaders {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: Headers;
  /** Key and value as text, if the record can return that without making a buffer first. */
  keyText?(): string | null;
  valueText?(): string | null;
}

/** What the queue needs to read a source's records. The serdes are those of the source, or the application's default. */
export interface QueueSource {
  readonly definition: SourceDefinition;
  readonly operator: Operator;
  readonly key: Serde<unknown>;
  readonly value: Serde<unknown>;
}

/** Decides about records that cannot be used. `onUnreadable` throws if the task must stop. */
export interface QueueHost {
  onUnreadable(record: InputRecord, error: unknown): void;
  onUnusableTime(source: string, record: InputRecord, reason: "negativeTime" | "future"): void;
}

const nullValueProblem =
  "its value is null. To accept null, wrap the source's value serde in nullable(…), or read the topic as a table";

const { deserialize: readText } = string();

export class InputQueue {
  /** The decoded first record; null if the queue is empty. `key`, `value`, `old` and `time` belong to this record. */
  first: InputRecord | null = null;
  key: unknown = null;
  value: unknown = null;
  /** If the topic has changes of a table: the row's old value. */
  old: unknown = null;
  time = 0;
  /** The offset after the last record that was processed or dropped; -1 before the first. */
  nextOffset = -1;
  /** The highest time of the records that were processed; -1 before the first. */
  partitionTime = -1;

  readonly source: QueueSource;
  readonly #keyContext: SerdeContext;
  readonly #valueContext: SerdeContext;
  readonly #host: QueueHost;
  readonly #ownTimeOf: (record: InputRecord) => number;
  readonly #isFuture: ((time: number) => boolean) | null;
  /** Whether the keys are plain text, and whether the values are. Text can be read without the serde, which is faster. */
  readonly #hasTextKeys: boolean;
  readonly #hasTextValues: boolean;
  #records: readonly InputRecord[] = [];
  #position = 0;

  /** `isFuture` tells whether a record's time is so far in the future that the record is dropped. Null: no record is dropped for this reason. */
  constructor(
    topic: string,
    source: QueueSource,
    host: QueueHost,
    isFuture: ((time: number) => boolean) | null = null,
  ) {
    this.#isFuture = isFuture;
    this.#keyContext = { topic, part: "key" };
    this.#valueContext = { topic, part: "value" };
    this.source = source;
    this.#host = host;
    this.#ownTimeOf = carriedTimeReader(topic);
    this.#hasTextKeys = source.key.deserialize === readText;
    this.#hasTextValues = source.value.deserialize === readText && source.definition.content === "records";
  }

  /** How many records wait in addition to `first`. */
  get waitingCount(): number {
    return this.#records.length - this.#position;
  }

  /** Adds records in the order of their offsets. Returns whether the queue was empty and is not any more. */
  add(records: readonly InputRecord[]): boolean {
    this.#records =
      this.#position === this.#records.length ? records : [...this.#records.slice(this.#position), ...records];
    this.#position = 0;
    if (this.first !== null) return false;
    this.#decodeNext();
    return this.first !== null;
  }

  /** Removes the first record after it was processed. */
  shift(): void {
    this.nextOffset = this.first!.offset + 1;
    this.partitionTime = Math.max(this.partitionTime, this.time);
    this.#decodeNext();
  }

  #decodeNext(): void {
    this.first = null;
    while (this.first === null && this.#position < this.#records.length) {
      const record = this.#records[this.#position++]!;
      if (this.#decode(record)) this.first = record;
      else this.nextOffset = record.offset + 1;
    }
  }

  /** Decodes a record. Returns false if the record is dropped, for example because it cannot be decoded. */
  #decode(record: InputRecord): boolean {
    const { definition } = this.source;
    try {
      this.#decodeParts(record);
      this.time = this.#timeOf(record);
    } catch (error) {
      this.#host.onUnreadable(record, error);
      return false;
    }
    if (this.#isFuture?.(this.time)) {
      this.#host.onUnusableTime(definition.name, record, "future");
      return false;
    }
    if (this.time >= 0 && Number.isSafeInteger(this.time)) return true;
    if (definition.timestampExtractor === null) {
      const problem = `its timestamp is ${this.time}. Give the source a timestampExtractor that returns another time`;
      this.#host.onUnreadable(record, new Error(problem));
    } else if (!(this.time < 0)) {
      const problem = `the timestampExtractor returned ${this.time}. It must return an integer number of milliseconds below 2^53`;
      this.#host.onUnreadable(record, new Error(problem));
    } else this.#host.onUnusableTime(definition.name, record, "negativeTime");
    return false;
  }

  #decodeParts(record: InputRecord): void {
    const { definition, key, value } = this.source;
    this.old = null;
    if (this.#hasTextKeys && record.keyText !== undefined) this.key = record.keyText();
    else {
      const keyBytes = record.key;
      this.key = keyBytes === null ? null : key.deserialize(keyBytes, this.#keyContext, record);
    }
    if (this.#hasTextValues && record.valueText !== undefined) {
      this.value = record.valueText();
      if (this.value === null) this.#checkNull();
      return;
    }
    const valueBytes = record.value;
    if (valueBytes === null) {
      this.#checkNull();
      this.value = null;
    } else if (definition.content === "records") {
      this.value = value.deserialize(valueBytes, this.#valueContext, record);
    } else {
      const { newValue, oldValue } = decodeChange(valueBytes);
      this.value = newValue && value.deserialize(newValue, this.#valueContext, record);
      this.old = oldValue && value.deserialize(oldValue, this.#valueContext, record);
    }
  }

  /** Throws if the source does not take records whose value is null. */
  #checkNull(): void {
    const { definition, value } = this.source;
    if (!definition.acceptsNull && value.isNullable !== true) throw new TypeError(nullValueProblem);
  }

  #timeOf(record: InputRecord): number {
    const { timestampExtractor } = this.source.definition;
    if (timestampExtractor === null) return this.#ownTimeOf(record);
    const { headers, offset, partition, timestamp, topic } = record;
    const consumed = { topic, partition, offset, timestamp, headers, key: this.key, value: this.value };
    const time = timestampExtractor(consumed, this.partitionTime);
    return refusePromise(
      time,
      "the timestampExtractor",
      "It must be synchronous, because the time decides which record comes next",
    );
  }
}
