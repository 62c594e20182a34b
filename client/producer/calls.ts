// Settles the promises of `send`: one promise for a single record, one for a list. A batch has one entry (`Run`) for consecutive records of the same call, not
// one for each record, so a long list of records costs little.
import { errorFromCode, KafkaError } from "../base/errors.ts";
import type { RecordMetadata } from "../base/records.ts";

/** The outcome of a batch, from which each of its records gets its result. `delta` is the record's position in the batch. */
export interface BatchOutcome {
  resultOf(delta: number, timestamp: number): RecordMetadata | KafkaError;
}

/** The batch is in the log: its records have consecutive offsets. */
export class Delivered implements BatchOutcome {
  readonly #topic: string;
  readonly #partition: number;
  readonly #baseOffset: number;
  readonly #logAppendTimeMs: number;

  /** `baseOffset`: -1 if the broker did not report it. `logAppendTimeMs`: -1 if the records keep their own timestamps. */
  constructor(topic: string, partition: number, baseOffset: number, logAppendTimeMs: number) {
    this.#topic = topic;
    this.#partition = partition;
    this.#baseOffset = baseOffset;
    this.#logAppendTimeMs = logAppendTimeMs;
  }

  resultOf(delta: number, timestamp: number): RecordMetadata {
    return {
      topic: this.#topic,
      partition: this.#partition,
      offset: this.#baseOffset < 0 ? -1 : this.#baseOffset + delta,
      timestamp: this.#logAppendTimeMs >= 0 ? this.#logAppendTimeMs : timestamp,
    };
  }
}

export class Failed implements BatchOutcome {
  readonly error: KafkaError;
  constructor(error: KafkaError) {
    this.error = error;
  }
  resultOf(): KafkaError {
    return this.error;
  }
}

/** The broker has refused a batch because of some of its records, and said what is wrong with each (KIP-467). */
export class RecordsRefused extends Failed {
  readonly #where: string;
  readonly #messages: ReadonlyMap<number, string>;

  /** `messages`: what is wrong with a record, by its position in the batch. */
  constructor(error: KafkaError, where: string, messages: ReadonlyMap<number, string>) {
    super(error);
    this.#where = where;
    this.#messages = messages;
  }

  override resultOf(delta = 0): KafkaError {
    const { errorCode, message } = this.error;
    const own = this.#messages.get(delta);
    if (own !== undefined) return errorFromCode(errorCode!, this.#where, own);
    return new KafkaError({
      isCollateral: true,
      code: this.error.code,
      message: `this record was in a batch with others that the broker refused: ${message}`,
      retriable: false,
      nextStep: "Send the record again, without the refused ones.",
    });
  }
}

/**
 * The outcome of a batch that was too large and was therefore sent as two smaller ones. Each record gets its result from the smaller batch that contained it.
 */
export class Joined implements BatchOutcome {
  readonly #first: BatchOutcome;
  readonly #firstCount: number;
  readonly #second: BatchOutcome;

  constructor(first: BatchOutcome, firstCount: number, second: BatchOutcome) {
    this.#first = first;
    this.#firstCount = firstCount;
    this.#second = second;
  }

  resultOf(delta: number, timestamp: number): RecordMetadata | KafkaError {
    return delta < this.#firstCount
      ? this.#first.resultOf(delta, timestamp)
      : this.#second.resultOf(delta - this.#firstCount, timestamp);
  }
}

/** Consecutive records in one batch that come from the same `send` call. */
export interface Run {
  settle(outcome: BatchOutcome): void;
}

export interface SendCall {
  /**
   * Called when `count` consecutive records of the call have been put into a batch. The first of them is at `index` in the call and at `delta` in the batch.
   * `last` is the last run in the batch. Returns `last` if the records continue it, otherwise a new run.
   */
  place(last: Run | null, delta: number, index: number, timestamp: number, count: number): Run;
  /** Called when a record failed before it was put into a batch. */
  failRecord(index: number, error: KafkaError): void;
}

/**
 * A call of `send` with a single record. Its batch reports the record's outcome through the interface `Run`. This class implements `Run` itself, so that a
 * single record needs no second object.
 */
export class SingleCall implements SendCall, Run {
  readonly #resolve: (metadata: RecordMetadata) => void;
  readonly #reject: (error: KafkaError) => void;
  #delta = 0;
  #timestamp = 0;

  constructor(resolve: (metadata: RecordMetadata) => void, reject: (error: KafkaError) => void) {
    this.#resolve = resolve;
    this.#reject = reject;
  }

  place(_last: Run | null, delta: number, _index: number, timestamp: number): Run {
    this.#delta = delta;
    this.#timestamp = timestamp;
    return this;
  }

  settle(outcome: BatchOutcome): void {
    const result = outcome.resultOf(this.#delta, this.#timestamp);
    if (result instanceof KafkaError) this.#reject(result);
    else this.#resolve(result);
  }

  failRecord(_index: number, error: KafkaError): void {
    this.#reject(error);
  }
}

/** The error of a `send` with a list of records if some of them were refused. `results` has each record's offset or error, in the list's order. */
export class SendListError extends KafkaError {
  readonly results: readonly (RecordMetadata | KafkaError)[];
  constructor(first: KafkaError, results: readonly (RecordMetadata | KafkaError)[]) {
    const failed = results.filter((result) => result instanceof KafkaError).length;
    super({
      code: first.code,
      message: `${failed} of ${results.length} records failed; the first error is: ${first.message}`,
      retriable: first.retriable,
      recovery: first.recovery,
      nextStep: first.nextStep,
      cause: first,
    });
    this.results = results;
    // Node.js and loggers print an error's enumerable fields. With `results` among them, one failed list would fill thousands of lines.
    Object.defineProperty(this, "results", { enumerable: false });
  }
}

/** A call of `send` with a list of records, which returns one result for each. */
export class ListCall implements SendCall {
  readonly results: (RecordMetadata | KafkaError)[];
  readonly #resolve: (results: RecordMetadata[]) => void;
  readonly #reject: (error: KafkaError) => void;
  #left: number;
  #failure: KafkaError | null = null;

  constructor(count: number, resolve: (results: RecordMetadata[]) => void, reject: (error: KafkaError) => void) {
    this.results = new Array(count);
    this.#left = count;
    this.#resolve = resolve;
    this.#reject = reject;
  }

  place(last: Run | null, delta: number, index: number, timestamp: number, count: number): Run {
    if (last instanceof ListRun && last.call === this && last.tryAdd(index, timestamp, count)) return last;
    return new ListRun(this, delta, index, timestamp, count);
  }

  failRecord(index: number, error: KafkaError): void {
    this.done(index, error);
  }

  done(index: number, result: RecordMetadata | KafkaError): void {
    this.results[index] = result;
    if (result instanceof KafkaError) this.#failure ??= result;
    this.countDone(1);
  }

  /** Call this when `count` more of `results` have been filled in. Settles the promise after the last one. */
  countDone(count: number): void {
    this.#left -= count;
    if (this.#left > 0) return;
    if (this.#failure === null) this.#resolve(this.results as RecordMetadata[]);
    else this.#reject(new SendListError(this.#failure, this.results));
  }
}

/**
 * A run of at least this many records is never given lists of indexes or timestamps. Starting a new run costs less than filling such lists with an entry for
 * each record that the run already has.
 */
const longRunCountMin = 8;

/**
 * Consecutive records of a batch that come from the same list. If they are consecutive in the list too and share a timestamp, they are stored as a start and a
 * count, however many they are.
 */
class ListRun implements Run {
  readonly call: ListCall;
  readonly #firstDelta: number;
  readonly #firstIndex: number;
  readonly #timestamp: number;
  #count: number;
  /** The records' indexes in the list; null: they are consecutive, beginning with `#firstIndex`. */
  #indexes: number[] | null = null;
  /** The records' timestamps; null: every record has `#timestamp`. */
  #timestamps: number[] | null = null;

  constructor(call: ListCall, firstDelta: number, index: number, timestamp: number, count: number) {
    this.call = call;
    this.#count = count;
    this.#firstDelta = firstDelta;
    this.#firstIndex = index;
    this.#timestamp = timestamp;
  }

  /** Adds `more` records from `index` on. Returns false, and adds none, if they should be a run of their own. */
  tryAdd(index: number, timestamp: number, more: number): boolean {
    const count = this.#count;
    const hasLists = this.#indexes !== null || this.#timestamps !== null;
    if (!hasLists && index === this.#firstIndex + count && timestamp === this.#timestamp) {
      this.#count += more;
      return true;
    }
    if (more > 1 || (!hasLists && count >= longRunCountMin)) return false;
    this.#count++;
    if (this.#indexes === null && index !== this.#firstIndex + count) {
      this.#indexes = Array.from({ length: count }, (_, at) => this.#firstIndex + at);
    }
    if (this.#timestamps === null && timestamp !== this.#timestamp) {
      this.#timestamps = new Array<number>(count).fill(this.#timestamp);
    }
    this.#indexes?.push(index);
    this.#timestamps?.push(timestamp);
    return true;
  }

  settle(outcome: BatchOutcome): void {
    const indexes = this.#indexes;
    const timestamps = this.#timestamps;
    const { call } = this;
    const isDelivered = outcome instanceof Delivered;
    for (let at = 0; at < this.#count; at++) {
      const index = indexes === null ? this.#firstIndex + at : indexes[at]!;
      const timestamp = timestamps === null ? this.#timestamp : timestamps[at]!;
      const result = outcome.resultOf(this.#firstDelta + at, timestamp);
      if (isDelivered) call.results[index] = result;
      else call.done(index, result);
    }
    if (isDelivered) call.countDone(this.#count);
  }
}
