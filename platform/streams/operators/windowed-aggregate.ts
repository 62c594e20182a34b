// What the aggregates over all kinds of windows have in common: how their time advances, and when they send their results.
//
// The time of such an operator is the highest time of the records that it has accepted. A window closes when this time passes the window's end plus the grace
// period. From then on no record can change the window.

import { Aggregate, type AggregateOptions, type AggregateStep } from "./aggregate.ts";
import { IdleClock, type IdleOptions } from "./idle-clock.ts";
import type { KeptTime } from "./kept-time.ts";
import { type Headers, interruption, noHeaders } from "./operator.ts";
import type { TableState } from "./table-state.ts";
import type { Windowed, WindowRow } from "./windows.ts";

/** The options of an operator that sends each window only once, when the window has closed. */
export interface FinalResults {
  /** The time up to which closed windows were sent. Without it, windows would be sent again after a restart. */
  readonly sentTime: KeptTime;
  /**
   * True: when a record closes windows, they are sent before the record is added, so none is missing. False, as in Kafka Streams: they are sent after the
   * record was added, when the state may have dropped some of them.
   */
  readonly isComplete: boolean;
  /** Whether results have the headers of the record that closed their window. */
  readonly hasHeaders: boolean;
  /** Closes windows by the wall clock if no record comes for `waitMs`. Null: a window closes only when a later record comes. */
  readonly idle: IdleOptions | null;
  /** Whether the wall clock only sends windows. They then take further records, each of which sends a corrected result. */
  readonly staysOpenWhenIdle?: boolean;
}

export interface WindowedAggregateOptions<State extends TableState> extends AggregateOptions {
  readonly state: State;
  /** The highest time of the records that the operator has accepted. */
  readonly streamTime: KeptTime;
  readonly initialize: () => unknown;
  readonly add: AggregateStep;
  /** Whether records with a null value are aggregated. If not, they are dropped. */
  readonly takesNull: boolean;
  /** The options for sending each window only once, when it has closed. Null: every change of a window is sent. */
  readonly finalResults: FinalResults | null;
  /** Whether the aggregate's functions may throw an `interruption`. */
  readonly isInterruptible: boolean;
}

export abstract class WindowedAggregate<State extends TableState> extends Aggregate {
  protected override readonly state: State;
  protected readonly initialize: () => unknown;
  protected readonly add: AggregateStep;
  /** Windows that end before this time are closed. Those that end exactly at it are closed too, unless the end is part of the window. */
  protected closeTime = Number.NEGATIVE_INFINITY;
  /** Whether a window is sent at the moment it closes, so that it must not change afterwards. */
  protected readonly isFinal: boolean;
  readonly #closesAfterMs: number;
  readonly #takesNull: boolean;
  readonly #keptTime: KeptTime;
  #streamTime = -1;
  /** For how many windows the present record was late, and whether another one has taken it. */
  #lateCount = 0;
  #isTaken = false;
  readonly #final: FinalResults | null;
  readonly #idleClock: IdleClock | null;
  /**
   * A record may change several windows, with calls of the functions for each. If a call may be interrupted, the changes
   * wait here until all calls have ended. Null: they are made at once.
   */
  readonly #effects: (() => void)[] | null;

  /** `closesAfterMs` is how long after a window's end it still takes records. */
  constructor(options: WindowedAggregateOptions<State>, closesAfterMs: number) {
    super(options);
    const { add, finalResults, initialize, state, takesNull } = options;
    this.state = state;
    this.initialize = initialize;
    this.add = add;
    this.#closesAfterMs = closesAfterMs;
    this.#takesNull = takesNull;
    this.#keptTime = options.streamTime;
    this.#effects = options.isInterruptible ? [] : null;
    this.#final = finalResults;
    this.isFinal = finalResults?.isComplete ?? false;
    const idle = finalResults?.idle ?? null;
    this.#idleClock = idle && new IdleClock(idle, (time) => this.#onIdle(time - closesAfterMs));
  }

  /** Windows that were closed before a restart stay closed. */
  override begin(): void {
    const sentTime = this.isFinal && this.#final!.staysOpenWhenIdle !== true ? this.#final!.sentTime.get() : -1;
    if (sentTime >= 0) this.closeTime = sentTime;
    this.#streamTime = this.#keptTime.get();
    if (this.#streamTime < 0) return;
    this.closeTime = Math.max(this.closeTime, this.#streamTime - this.#closesAfterMs);
    this.#idleClock?.resume(this.#streamTime);
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    if (key === null) return this.drop("nullKey");
    if (value === null && !this.#takesNull) return this.drop("nullValue");
    this.#idleClock?.onRecord(time);
    if (time > this.#streamTime) {
      this.#streamTime = time;
      this.#keptTime.set(time);
    }
    const closeTime = time - this.#closesAfterMs;
    if (this.isFinal) this.#closeBefore(closeTime, headers);
    else if (closeTime > this.closeTime) this.closeTime = closeTime;
    this.#lateCount = 0;
    this.#isTaken = false;
    if (this.#effects === null) this.aggregate(key, value, time, headers);
    else this.#aggregateWhole(this.#effects, key, value, time, headers);
    if (this.#lateCount > 0) this.host.onSurplusDrops?.(this.#isTaken ? this.#lateCount : this.#lateCount - 1);
    if (this.#final !== null && !this.isFinal) this.#sendClosed(this.#final, headers);
  }

  protected abstract aggregate(key: unknown, value: unknown, time: number, headers: Headers): void;

  /** Returns the windows that were closed when `closeTime` moved from `from` to `to`. Windows that end before `closeTime` are closed. */
  protected abstract closedBetween(from: number, to: number): Iterable<WindowRow>;

  /** The lowest `closeTime` at which a window is closed. By default its end is a part of it. */
  protected closesAt({ window }: Windowed<unknown>): number {
    return window.end + 1;
  }

  /** Writes a window, and sends the change unless only final results are sent. */
  protected update(key: Windowed<unknown>, value: unknown, old: unknown, time: number, headers: Headers): void {
    if (this.#effects === null) this.#write(key, value, old, time, headers);
    else this.#effects.push(() => this.#write(key, value, old, time, headers));
  }

  /** Counts the record as late for one of its windows. */
  protected dropLate(): void {
    this.#lateCount++;
    if (this.#effects === null) this.drop("late");
    else this.#effects.push(() => this.drop("late"));
  }

  #write(key: Windowed<unknown>, value: unknown, old: unknown, time: number, headers: Headers): void {
    const final = this.#final;
    if (final === null) return this.change(key, value, old, time, headers, true);
    this.state.put(key, value, time);
    const wasSent = final.staysOpenWhenIdle === true && this.closesAt(key) <= final.sentTime.get();
    if (wasSent) this.forwardChange(key, value, old, time, noHeaders, true);
  }

  #aggregateWhole(effects: (() => void)[], key: unknown, value: unknown, time: number, headers: Headers): void {
    try {
      this.aggregate(key, value, time, headers);
    } catch (error) {
      // After any other error, the windows before the failed one have the record, as in Kafka Streams.
      if (error === interruption) effects.length = 0;
      throw error;
    } finally {
      for (const effect of effects.splice(0)) effect();
    }
  }

  /** Adds a record to the aggregate of a window. `aggregate` is null if the window has none yet. */
  protected addTo(
    key: Windowed<unknown>,
    aggregate: unknown,
    aggregateTime: number,
    value: unknown,
    time: number,
    headers: Headers,
  ): void {
    this.#isTaken = true;
    if (aggregate === null) {
      const first = this.add(key.key, value, this.initialize());

      return this.update(key, first, this.replacesInitial ? this.initialize() : null, time, headers);
    }
    const result = this.add(key.key, value, aggregate);
    this.update(key, result, this.sentOld(key, aggregate), Math.max(time, aggregateTime), headers);
  }

  #onIdle(closeTime: number): void {
    const { sentTime, staysOpenWhenIdle } = this.#final!;
    if (staysOpenWhenIdle !== true) return this.#closeBefore(closeTime, noHeaders);
    let sentUntil = sentTime.get();
    if (closeTime <= sentUntil) return;
    // Only the windows that exist count as sent. Later ones are still sent once, when they close.
    for (const { key, time, value } of this.closedBetween(sentUntil, closeTime)) {
      this.forwardChange(key, value, null, time, noHeaders, true);
      sentUntil = Math.max(sentUntil, this.closesAt(key));
    }
    if (sentUntil >= 0) sentTime.set(sentUntil);
  }

  #closeBefore(closeTime: number, headers: Headers): void {
    if (closeTime <= this.closeTime) return;
    this.closeTime = closeTime;
    this.#sendClosed(this.#final!, headers);
  }

  #sendClosed({ hasHeaders, sentTime }: FinalResults, headers: Headers): void {
    const from = sentTime.get();
    const to = this.closeTime;
    if (to <= from) return;
    for (const { key, time, value } of this.closedBetween(from, to))
      this.forwardChange(key, value, null, time, hasHeaders ? headers : noHeaders, true);
    sentTime.set(to);
  }
}
