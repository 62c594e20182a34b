// Measures a running application. The metrics have the names and groups of Kafka Streams.
import type { Clock } from "@blumfeld/core/base";
import type { DroppedReason, DroppedRecords } from "../task/dropped-records.ts";

/** A metric as Kafka Streams names it, for example `process-total` in the group `stream-thread-metrics`. */
export interface StreamsMetric {
  readonly group: string;
  readonly name: string;
  /** What the metric is about, such as a thread and a task: `{ "thread-id": "…", "task-id": "0_1" }`. */
  readonly tags: Readonly<Record<string, string>>;
  readonly value: number | string;
}

/** Averages and rates are those of the last 30 to 60 seconds, as in Kafka Streams. */
const periodMs = 30_000;

interface Period {
  readonly beginMs: number;
  count: number;
  sum: number;
  max: number;
}

/** The values that were noted during the last 30 to 60 seconds. */
class RecentValues {
  readonly #clock: Clock;
  #before: Period | null = null;
  #present: Period;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#present = { beginMs: clock.monotonicMs(), count: 0, sum: 0, max: 0 };
  }

  add(value: number): void {
    const present = this.#at(this.#clock.monotonicMs());
    present.count++;
    present.sum += value;
    if (value > present.max) present.max = value;
  }

  get mean(): number {
    const periods = this.#periods();
    const count = periods.reduce((total, each) => total + each.count, 0);
    return count === 0 ? 0 : periods.reduce((total, { sum }) => total + sum, 0) / count;
  }

  get max(): number {
    return Math.max(...this.#periods().map(({ max }) => max));
  }

  /** The sum of the recently recorded values, divided by the number of seconds in which they were recorded. */
  get rate(): number {
    const periods = this.#periods();
    const seconds = Math.max(1, (this.#clock.monotonicMs() - periods[0]!.beginMs) / 1000);
    return periods.reduce((total, { sum }) => total + sum, 0) / seconds;
  }

  #periods(): readonly Period[] {
    const present = this.#at(this.#clock.monotonicMs());
    return this.#before === null ? [present] : [this.#before, present];
  }

  #at(now: number): Period {
    const age = now - this.#present.beginMs;
    if (age < periodMs) return this.#present;
    this.#before = age < 2 * periodMs ? this.#present : null;
    this.#present = { beginMs: now, count: 0, sum: 0, max: 0 };
    return this.#present;
  }
}

/** One kind of work that a thread does again and again. */
class MeasuredWork {
  readonly #latencies: RecentValues;
  readonly #counts: RecentValues;
  readonly #durations: RecentValues;
  #total = 0;

  constructor(clock: Clock) {
    this.#latencies = new RecentValues(clock);
    this.#counts = new RecentValues(clock);
    this.#durations = new RecentValues(clock);
  }

  /** Adds a measurement: the work was done `count` times, and took `durationMs` in total. */
  add(durationMs: number, count = 1): void {
    this.#durations.add(durationMs);
    if (count === 0) return;
    this.#total += count;
    this.#counts.add(count);
    this.#latencies.add(durationMs / count);
  }

  /**
   * Returns the metrics of one kind of work that a thread does, such as polling. Their names begin with `name`. The metric that ends with `-ratio` says which
   * part of its time the thread spends on this work.
   */
  values(name: string): (readonly [name: string, value: number])[] {
    return [
      [`${name}-total`, this.#total],
      [`${name}-rate`, this.#counts.rate],
      [`${name}-latency-avg`, this.#latencies.mean],
      [`${name}-latency-max`, this.#latencies.max],
      [`${name}-ratio`, Math.min(1, this.#durations.rate / 1000)],
    ];
  }
}

export class ThreadMeter {
  readonly #clock: Clock;
  readonly #startedMs: number;
  readonly #polls: MeasuredWork;
  readonly #polledRecords: RecentValues;
  readonly #processed: MeasuredWork;
  readonly #commits: MeasuredWork;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startedMs = clock.wallMs();
    this.#polls = new MeasuredWork(clock);
    this.#polledRecords = new RecentValues(clock);
    this.#processed = new MeasuredWork(clock);
    this.#commits = new MeasuredWork(clock);
  }

  now(): number {
    return this.#clock.monotonicMs();
  }

  /** `beginMs`: what `now` returned when the work began. */
  polled(beginMs: number, records: number): void {
    this.#polls.add(this.now() - beginMs);
    this.#polledRecords.add(records);
  }

  processed(beginMs: number, records: number): void {
    this.#processed.add(this.now() - beginMs, records);
  }

  committed(beginMs: number): void {
    this.#commits.add(this.now() - beginMs);
  }

  list(thread: string, others: Readonly<Record<string, number | string>>): StreamsMetric[] {
    const values = [
      ...this.#polls.values("poll"),
      ["poll-records-avg", this.#polledRecords.mean],
      ["poll-records-max", this.#polledRecords.max],
      ...this.#processed.values("process"),
      ...this.#commits.values("commit"),
      ["thread-start-time", this.#startedMs],
      ...Object.entries(others),
    ] as const;
    return metricsOf("stream-thread-metrics", { "thread-id": thread }, values);
  }
}

export function metricsOf(
  group: string,
  tags: StreamsMetric["tags"],
  values: readonly (readonly [name: string, value: number | string])[],
): StreamsMetric[] {
  return values.map(([name, value]) => ({ group, name, tags, value }));
}

/** Kafka Streams does not count these records as dropped. */
const uncounted: ReadonlySet<DroppedReason> = new Set(["nullKeyToRepartition", "outdatedInGroup", "expiredInSegment"]);

/** How many records were dropped. Does not include those that Kafka Streams does not count as dropped. */
export function droppedTotal(dropped: readonly DroppedRecords[]): number {
  return dropped.reduce((total, { count, reason }) => total + (uncounted.has(reason) ? 0 : count), 0);
}
