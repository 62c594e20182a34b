// Counts the results that are not written: those that brokers have refused, for example as too large, if the program's handler chooses to go on without them,
// and those for which the program's partitioner has chosen no partition. Makes the records that are written instead.
import type { Logger } from "@blumfeld/core/base";
import type { Headers } from "../operators/index.ts";
import type { StreamsOptions } from "../options.ts";
import { DropCounter, type DroppedRecords, sampleOf } from "./dropped-records.ts";
import { dropHeader, errorFields, errorHeader, headersOf } from "./left-out-records.ts";

/** A record that a task has sent to a topic. */
export interface SentRecord {
  readonly topic: string;
  readonly key: Buffer | string | null;
  readonly value: Buffer | string | null;
  readonly timestamp: number | undefined;
  readonly headers: Headers | undefined;
}

const unknownPlace = { topic: null, partition: -1, offset: -1 };

export class UnwrittenRecords {
  readonly #streams: StreamsOptions;
  readonly #counter = new DropCounter();
  readonly #logger: Logger | undefined;
  /** How many refused records were skipped, by their topic. */
  readonly #skippedCounts = new Map<string, number>();

  constructor(streams: StreamsOptions, logger?: Logger) {
    this.#streams = streams;
    this.#logger = logger;
  }

  /** Returns the records to write instead, for the topics of dead letters and of dropped records. Null if the application must stop. */
  onRefused(record: SentRecord, error: unknown): readonly SentRecord[] | null {
    const { deadLetterTopic, productionErrorHandler } = this.#streams;
    const { headers = [], key, timestamp, topic, value } = record;
    if (productionErrorHandler?.({ ...unknownPlace, processor: topic, error, key, value }) !== "continue") return null;
    this.#logSkipped(topic, error);
    const dropped = this.#drop(record, "refused");
    if (deadLetterTopic === undefined || deadLetterTopic === topic) return dropped;
    const all = [...headers, ...headersOf(errorHeader, errorFields(error))];
    return [{ topic: deadLetterTopic, key, value, timestamp, headers: all }, ...dropped];
  }

  /** Returns the record to write instead, if the application has a topic for dropped records. */
  onNoPartition(record: SentRecord): readonly SentRecord[] {
    return this.#drop(record, "noPartition");
  }

  list(): DroppedRecords[] {
    return this.#counter.list();
  }

  /** Logs a topic's 1st, 10th, 100th skipped record and so on, because a topic may refuse every record. */
  #logSkipped(topic: string, error: unknown): void {
    const count = (this.#skippedCounts.get(topic) ?? 0) + 1;
    this.#skippedCounts.set(topic, count);
    if (!Number.isInteger(Math.log10(count))) return;
    const message = "a record was refused, and is skipped as productionErrorHandler has decided";
    this.#logger?.warn({ topic, count, error: String(error) }, message);
  }

  #drop(record: SentRecord, reason: "refused" | "noPartition"): readonly SentRecord[] {
    const { droppedRecordsTopic } = this.#streams;
    const { headers = [], timestamp, topic } = record;
    const bytesOf = (part: SentRecord["key"]) => (typeof part === "string" ? Buffer.from(part) : part);
    const parts = { key: bytesOf(record.key), value: bytesOf(record.value) };
    const whole = { ...unknownPlace, ...parts, topic, timestamp: timestamp ?? -1 };
    this.#counter.add(topic, reason, unknownPlace, whole);
    if (droppedRecordsTopic === undefined || droppedRecordsTopic === topic) return [];
    // A broker may have refused the record as too large, and would then refuse a whole copy too.
    const { key, value } = reason === "refused" ? sampleOf(whole) : whole;
    const all = [...headers, ...headersOf(dropHeader, { processor: topic, reason })];
    return [{ topic: droppedRecordsTopic, key, value, timestamp, headers: all }];
  }
}
