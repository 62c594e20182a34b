// Handles the records that a task drops and those that cause an error: counts the dropped ones, and writes each kind to the topic that the application's
// options name for it.
import type { DropReason, Headers } from "../operators/index.ts";
import type { StreamsOptions } from "../options.ts";
import type { RecordContext } from "../stores/context.ts";
import { DropCounter, type DroppedRecords } from "./dropped-records.ts";
import type { InputRecord } from "./input-queue.ts";
import type { RecordCollector } from "./sink-operator.ts";

/** The names of the headers of dead letters begin with this text, as in Kafka Streams. */
export const errorHeader = "__streams.errors.";
export const dropHeader = "__streams.dropped.";

export class LeftOutRecords {
  readonly #options: StreamsOptions;
  readonly #collector: RecordCollector;
  readonly #counter = new DropCounter();

  constructor(options: StreamsOptions, collector: RecordCollector) {
    this.#options = options;
    this.#collector = collector;
  }

  /**
   * Counts a record that a processor has dropped, and writes it to the topic `droppedRecordsTopic` if this option is set. `input`: the record from which the
   * dropped one was made, as the task has read it. Null if it was not made from a single record.
   */
  add(processor: string, reason: DropReason, place: RecordContext, input: InputRecord | null): void {
    this.#counter.add(processor, reason, place, input);
    const { droppedRecordsTopic } = this.#options;
    if (droppedRecordsTopic !== undefined)
      this.#write(droppedRecordsTopic, place, input, dropHeader, { processor, reason });
  }

  /** Counts records that the brokers have deleted before they were read. `last` is the place of the last one. */
  addDeleted(source: string, last: Omit<RecordContext, "timestamp" | "headers">, count: number): void {
    this.#counter.add(source, "deletedUnread", last, null, count);
  }

  /** Writes a record that has caused an error to the topic for dead letters, if there is one. */
  addDeadLetter(error: unknown, place: RecordContext, input: InputRecord | null): void {
    const { deadLetterTopic } = this.#options;
    if (deadLetterTopic !== undefined) this.#write(deadLetterTopic, place, input, errorHeader, errorFields(error));
  }

  list(): DroppedRecords[] {
    return this.#counter.list();
  }

  #write(
    topic: string,
    { headers, offset, partition, timestamp, topic: source }: RecordContext,
    input: InputRecord | null,
    prefix: string,
    fields: Readonly<Record<string, string>>,
  ): void {
    const all = { ...fields, ...(source === null ? {} : { topic: source, partition, offset }) };
    const added = headersOf(prefix, all);
    const { key = null, value = null } = input ?? {};
    if (this.#collector.sendLeftOut !== undefined)
      return this.#collector.sendLeftOut(topic, key, value, timestamp, [...headers, ...added]);
    // A record may have been left out just because its time is negative or too large. Producers refuse such a time, so 0 is written instead.
    const time = timestamp >= 0 && Number.isSafeInteger(timestamp) ? timestamp : 0;
    this.#collector.send(topic, key, value, time, [...headers, ...added], null);
  }
}

/**
 * The options of the task that fills the global tables. This task counts the records that it leaves out, but writes them to no topic: every instance reads the
 * same records, and does so again at each start.
 */
export function globalTaskOptions(options: StreamsOptions): StreamsOptions {
  return { ...options, deadLetterTopic: undefined, droppedRecordsTopic: undefined };
}

/** Makes a header of each field. The header's name is `prefix` followed by the field's name. */
export function headersOf(prefix: string, fields: Readonly<Record<string, string | number>>): Headers {
  return Object.entries(fields).map(([name, value]) => ({
    key: `${prefix}${name}`,
    value: Buffer.from(String(value)),
  }));
}

export function errorFields(error: unknown): Readonly<Record<string, string>> {
  if (!(error instanceof Error)) return { exception: typeof error, message: String(error) };
  return { exception: error.name, message: error.message, stacktrace: error.stack ?? error.message };
}
