// Aggregates over sessions: records of a key belong together while the gaps between them are short enough. A record between two sessions may merge them into
// one.
import { noHeaders } from "./operator.ts";
import { WindowedAggregate, type WindowedAggregateOptions } from "./windowed-aggregate.ts";
import type { SessionState, WindowRow } from "./windows.ts";

export interface SessionBounds {
  /** The longest time between two consecutive records of one session. */
  readonly inactivityGapMs: number;
  /** How long after the inactivity gap a session still takes late records. */
  readonly graceMs: number;
}

interface SessionOptions extends SessionBounds {
  /**
   * A record's time may be exactly one inactivity gap after the end of a session. True: the record always joins this session. False: as in Kafka Streams, it
   * does not join if a record with the same time but another key has come before it.
   */
  readonly lastsFullGap: boolean;
  /**
   * Only matters for sessions whose records all have the same time. True: when the result of such a session changes, the old result is sent with the new one.
   * False: only the new one is sent, as in Kafka Streams.
   */
  readonly replacesMoments: boolean;
}

/** Returns the aggregate of two sessions that become one. */
export type SessionMerger = (key: unknown, one: unknown, other: unknown) => unknown;

export class AggregateSessions extends WindowedAggregate<SessionState> {
  readonly #gapMs: number;
  readonly #lastsFullGap: boolean;
  readonly #replacesMoments: boolean;
  /** Sessions that end before this time were closed when the previous record was aggregated. */
  #closedBefore = Number.NEGATIVE_INFINITY;
  readonly #merge: SessionMerger;

  constructor(bounds: SessionOptions, merge: SessionMerger, options: WindowedAggregateOptions<SessionState>) {
    super(options, bounds.inactivityGapMs + bounds.graceMs);
    this.#gapMs = bounds.inactivityGapMs;
    this.#lastsFullGap = bounds.lastsFullGap;
    this.#replacesMoments = bounds.replacesMoments;
    this.#merge = merge;
  }

  override begin(): void {
    super.begin();
    this.#closedBefore = this.closeTime;
  }

  protected override aggregate(key: unknown, value: unknown, time: number): void {
    const sessions = [...this.state.around(key, this.#endMin(time), time + this.#gapMs)];
    let start = time;
    let end = time;
    let aggregate = this.initialize();
    for (const { key: session, value: other } of sessions) {
      aggregate = this.#merge(key, aggregate, other);
      start = Math.min(start, session.window.start);
      end = Math.max(end, session.window.end);
    }
    // A late record still counts if it joins a session that is open.
    const isLate = end < this.closeTime;
    if (!isLate) aggregate = this.add(key, value, aggregate);
    this.#closedBefore = this.closeTime;
    if (isLate) return this.dropLate();
    const isMoment = start === end;
    if (!isMoment) for (const session of sessions) this.#withdraw(session);
    const windowed = { key, window: { start, end } };
    const hasOld = isMoment && sessions.length > 0 && this.#replacesMoments;
    const old = hasOld ? this.sentOld(windowed, sessions[0]!.value) : null;
    this.update(windowed, aggregate, old, end, noHeaders);
  }

  /** The earliest end of the sessions that a record with this time can join. */
  #endMin(time: number): number {
    const endMin = time - this.#gapMs;
    // If sessions are sent only when they close (`isFinal`), the store keeps them one millisecond longer, so it may still have sessions that are closed. A new
    // record must not join these, so they are excluded here. Without `isFinal`, the store has usually dropped the closed sessions already.
    if (!this.isFinal) return endMin;
    return Math.max(endMin, this.closeTime, this.#lastsFullGap ? endMin : this.#closedBefore + 1);
  }

  protected override closedBetween(from: number, to: number): Iterable<WindowRow> {
    return to <= 0 ? [] : this.state.endingBetween(Math.max(0, from), to - 1);
  }

  /** Deletes a session that has become part of another one. */
  #withdraw({ key, value }: WindowRow): void {
    this.update(key, null, this.sentOld(key, value), key.window.end, noHeaders);
  }
}
