// Sends records as fast as the cluster acknowledges them. Records that arrive in quick succession are sent together, a single record is sent at once. If the
// input becomes unreadable or the cluster refuses a record, everything read before is still sent. The error message names the lines that failed and the line to
// continue with.
import {
  KafkaError,
  Producer,
  type ProducerOptions,
  type ProducerRecord,
  producerOptionsFromProperties,
} from "@blumfeld/client";
import { asUsage } from "../connection/connection.ts";
import { reportingRefusal } from "../connection/refusal.ts";
import { CliFailure, printFailure } from "../failure.ts";
import { type CliIo, exitCode, report } from "../io.ts";
import { goOnWith, InputFailure, type InputPlace, placeText } from "./input-failure.ts";
import { describeRate, ProgressLine } from "./streams.ts";

/** The most records that are sent but not acknowledged yet. The client's buffer limits them too. */
const unconfirmedMax = 20_000;
/** The most records that are passed to the client in one call. */
const groupMax = 500;
const flushMsMax = 5000;

/** An error message names at most this many failed lines. For the others, it only says how many there are. */
const namedLinesMax = 10;

export interface RecordRead {
  readonly record: ProducerRecord;
  readonly bytes: number;
  /** Where in the input the record was. Missing if the record is the whole content of a file or of standard input. */
  readonly place?: InputPlace;
}

/**
 * Sends all records. `properties` have Java's names; with a `transactional.id` all records are in one transaction. Ends after the last record or on a signal.
 */
export async function produceAll(
  io: CliIo,
  properties: Readonly<Record<string, string>>,
  records: AsyncIterable<RecordRead>,
  isJson: boolean,
  more: Pick<ProducerOptions, "partitioner"> = {},
): Promise<void> {
  const { options } = asUsage(() => producerOptionsFromProperties(properties));
  const waitMs = Number(properties["max.block.ms"] ?? 0);
  const producer = asUsage(() => new Producer(reportingRefusal(io, { ...options, ...more }, waitMs)));
  const run = new ProduceRun(io, producer);
  const isTransactional = properties["transactional.id"] !== undefined;
  const stopListening = io.onStopSignal(() => {
    run.stop();
    // Stop reading standard input, because it may stay silent for hours.
    if (io.input === undefined) process.stdin.destroy();
  });
  try {
    const all = async (): Promise<void> => {
      try {
        for await (const read of records) {
          if (run.isStopped || run.isRefused) break;
          await run.add(read);
        }
      } catch (error) {
        // A stop closes the input, which its reader reports as an error.
        if (!run.isStopped) run.failReading(error);
      }
      await run.finish();
      // After a signal or an error, throw, so that the client aborts the transaction and no consumer sees a part of it.
      if (isTransactional && !run.isWhole) throw new Error("the transaction was aborted");
    };
    await (isTransactional ? producer.transaction(all) : all());
  } catch (error) {
    if (run.isWhole) throw error;
  } finally {
    stopListening();
    await producer.close({ timeoutMs: run.isStopped ? flushMsMax : undefined });
  }
  run.print(isJson, isTransactional);
}

/** One run of a command that reads records, sends them to the cluster and counts the results. */
class ProduceRun {
  readonly #io: CliIo;
  readonly #producer: Producer;
  readonly #progress: ProgressLine;
  readonly #underWay = new Set<Promise<void>>();
  #group: RecordRead[] = [];
  #unconfirmed = 0;
  #confirmed = 0;
  #bytes = 0;
  #failed = 0;
  #failure: KafkaError | null = null;
  readonly #failedPlaces: InputPlace[] = [];
  #lastPlace: InputPlace | null = null;
  #readingFailure: { readonly error: unknown } | null = null;
  #wakeReader: (() => void) | null = null;
  #onStopped: () => void = () => {};
  readonly #stopped = new Promise<void>((resolve) => {
    this.#onStopped = resolve;
  });
  readCount = 0;
  isStopped = false;

  constructor(io: CliIo, producer: Producer) {
    this.#io = io;
    this.#producer = producer;
    this.#progress = new ProgressLine(io, "produced", true);
  }

  stop(): void {
    this.isStopped = true;
    this.#onStopped();
    this.#wakeReader?.();
  }

  /** True if the cluster has refused a record for a reason that a retry does not fix. No more records are read then. */
  get isRefused(): boolean {
    return this.#failure !== null && !this.#failure.retriable;
  }

  /** True as long as no record has failed, the input was readable, and the user has not stopped the command. */
  get isWhole(): boolean {
    return !this.isStopped && this.#failure === null && this.#readingFailure === null;
  }

  failReading(error: unknown): void {
    this.#readingFailure = { error };
  }

  async add(read: RecordRead): Promise<void> {
    this.readCount++;
    this.#bytes += read.bytes;
    this.#lastPlace = read.place ?? null;
    this.#group.push(read);
    if (this.#group.length >= groupMax) this.#send();
    while (this.#unconfirmed >= unconfirmedMax && !this.isStopped && !this.isRefused) {
      await new Promise<void>((resolve) => {
        this.#wakeReader = resolve;
      });
    }
    if (this.#group.length > 0) this.#sendSoon();
  }

  async finish(): Promise<void> {
    this.#send();
    while (this.#underWay.size > 0 && !this.isStopped) await Promise.race([...this.#underWay, this.#stopped]);
  }

  print(isJson: boolean, isTransactional: boolean): void {
    this.#progress.end();
    if (this.#failure !== null) throw this.#refusal(this.#failure, isTransactional);
    if (this.#readingFailure !== null) throw this.#unread(this.#readingFailure.error, isTransactional);
    const { elapsedMs } = this.#progress;
    const answer = { records: this.#confirmed, bytes: this.#bytes, elapsedMs: Math.round(elapsedMs) };
    if (isJson) report(this.#io, { json: true }, answer, () => "");
    else if (this.#io.isTerminal) this.#io.error(`${describeRate(this.#confirmed, this.#bytes, elapsedMs)}\n`);
    if (this.isStopped) {
      throw new CliFailure(
        `stopped after ${this.#confirmed} of ${this.readCount} records were acknowledged`,
        null,
        exitCode.interrupted,
      );
    }
  }

  #refusal(failure: KafkaError, isTransactional: boolean): CliFailure {
    const lines = this.#failedPlaces.map(placeText).join("; ");
    const others = this.#failed - this.#failedPlaces.length;
    // If all records failed, the cause is not in a particular line, so the message names no lines.
    const where = lines === "" || this.#confirmed === 0 ? "" : ` (${lines}${others > 0 ? `; ${others} more` : ""})`;
    const message = `${this.#failed} of ${this.readCount} records failed${where}: ${failure.message}`;
    const steps = [failure.nextStep];
    if (isTransactional) steps.push(nothingSent);
    else if (this.#confirmed > 0)
      steps.push(`The other ${this.#confirmed} records were sent: send the failed ones again`);
    if (!isTransactional && this.#confirmed > 0 && this.isRefused && this.#lastPlace !== null)
      steps.push(
        `Nothing after ${placeText(this.#lastPlace)} was read: ${goOnWith({ ...this.#lastPlace, line: this.#lastPlace.line + 1 })}`,
      );
    return new CliFailure(message, steps.join("\n"));
  }

  /** Returns the error to report if the input became unreadable. The error says what was sent before and where to continue. */
  #unread(error: unknown, isTransactional: boolean): unknown {
    if (this.readCount === 0) return error;
    const { exitCode: code, message, nextStep } = printFailure(error);
    const last = this.#lastPlace;
    const place = error instanceof InputFailure ? error.place : last === null ? null : { ...last, line: last.line + 1 };
    const rest = place === null ? "" : `; after correcting it, ${goOnWith(place)}`;
    const sent = isTransactional ? nothingSent : `The ${this.#confirmed} records before it were sent${rest}.`;
    return new CliFailure(message, nextStep === null ? sent : `${nextStep}\n${sent}`, code);
  }

  /** Sends a single record at the end of the current round of Node.js's event loop. If more records arrive before that, they are sent together with it. */
  #sendSoon(): void {
    if (this.#group.length !== 1) return;
    setImmediate(() => this.#send());
  }

  #send(): void {
    const group = this.#group;
    if (group.length === 0) return;
    this.#group = [];
    this.#unconfirmed += group.length;
    const sent = this.#producer.send(group.map(({ record }) => record)).then(
      (results) => {
        this.#confirmed += results.length;
      },
      (error: KafkaError & { readonly results?: readonly unknown[] }) => {
        const failed =
          error.results === undefined ? group : group.filter((_, at) => error.results![at] instanceof Error);
        this.#confirmed += group.length - failed.length;
        this.#failed += failed.length;
        for (const { place } of failed)
          if (place !== undefined && this.#failedPlaces.length < namedLinesMax) this.#failedPlaces.push(place);
        // If a call with several records fails, `cause` is the error of the first record that failed.
        this.#failure ??= error.cause instanceof KafkaError ? error.cause : error;
      },
    );
    const settled = sent.then(() => {
      this.#underWay.delete(settled);
      this.#unconfirmed -= group.length;
      this.#progress.update(this.#confirmed, this.#bytes);
      if (this.#unconfirmed < unconfirmedMax || this.#failure !== null) this.#wakeReader?.();
    });
    this.#underWay.add(settled);
  }
}

const nothingSent = "All records were in one transaction, which was aborted.";
