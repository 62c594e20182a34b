// Counts consumed data and prints it in the columns of Kafka's consumer performance tools: totals and rates, overall and for each interval.
import type { CliIo } from "@blumfeld/terminal/io";
import { dateText } from "./java-date-format.ts";

export interface PerfFlags {
  readonly numRecords?: string;
  /** The value of `--timeout` in ms. True if the option was given without a number. */
  readonly timeout: string | true;
  readonly dateFormat: string;
  readonly fetchSize?: string;
  readonly reportingInterval: string;
  readonly showDetailedStats?: boolean;
  readonly hideHeader?: boolean;
  readonly printMetrics?: boolean;
}

export const dateFormatDefault = "yyyy-MM-dd HH:mm:ss:SSS";

export function rate(amount: number, ms: number): string {
  return (ms <= 0 ? 0 : (amount * 1000) / ms).toFixed(4);
}

export class Consumption {
  readonly startMs = Date.now();
  /** How long the consumer waited for its first partitions, in ms. */
  joinMs = 0;
  count = 0;
  bytes = 0;
  readonly #io: CliIo;
  readonly #intervalMs: number | null;
  readonly #dateFormat: string;
  #before = { ms: this.startMs, count: 0, bytes: 0 };

  /** `intervalMs`: the time between two lines of output. Null: nothing is printed before the end. */
  constructor(io: CliIo, intervalMs: number | null, dateFormat: string) {
    this.#io = io;
    this.#dateFormat = dateFormat;
    this.#intervalMs = intervalMs;
  }

  get megabytes(): number {
    return this.bytes / 1024 / 1024;
  }

  add(count: number, bytes: number): void {
    this.count += count;
    this.bytes += bytes;
    const nowMs = Date.now();
    if (this.#intervalMs === null || nowMs - this.#before.ms < this.#intervalMs) return;
    const ms = nowMs - this.#before.ms;
    const fetchMs = Math.max(1, this.#before.count === 0 ? ms - this.joinMs : ms);
    const newMegabytes = (this.bytes - this.#before.bytes) / 1024 / 1024;
    const newCount = this.count - this.#before.count;
    const cells = [
      ...[
        dateText(nowMs, this.#dateFormat),
        0,
        this.megabytes.toFixed(4),
        rate(newMegabytes, ms),
        this.count,
        rate(newCount, ms),
      ],
      ...[this.#before.count === 0 ? this.joinMs : 0, fetchMs, rate(newMegabytes, fetchMs), rate(newCount, fetchMs)],
    ];
    this.#io.out(`${cells.join(", ")}\n`);
    this.#before = { ms: nowMs, count: this.count, bytes: this.bytes };
  }

  warnOfTimeout(timeoutMs: number): void {
    this.#io.out(
      `WARNING: Exiting before consuming the expected number of records: timeout (${timeoutMs} ms) exceeded. You can use the --timeout option to increase the timeout.\n`,
    );
  }
}
