// GROUP BY the windows of SESSION: a session has the rows that follow each other closely. Its result is sent once, when the watermark says that the session has
// ended.

import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { LargeParts } from "../aggregates/large-parts.ts";
import { finish, holdsNoRecord, type Work } from "../base/backlog.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
import { RowsByTime } from "../state/rows-by-time.ts";
import { StateRecord } from "../state/state-table.ts";
import type { WindowZone } from "./windows.ts";

export interface SessionAggregateOptions {
  /**
   * The columns of GROUP BY, except those with the window's start and end. A result row has their values, then the results of the aggregate functions, and then
   * the start, the end and the last millisecond of the session.
   */
  readonly groupBy: readonly number[];
  readonly aggregates: Aggregates;
  /** Two consecutive rows of a session are at most this far apart. A session ends this long after its last row. */
  readonly gapMs: number;
  readonly zone: WindowZone;
  readonly timeOf: RowFunction<number | null>;
  readonly retracts: boolean;
}

class Session extends StateRecord {
  readonly groupBy: Row;
  start: number;
  end: number;
  accumulators: Accumulators;
  count: number;

  constructor(groupBy: Row, start: number, end: number, accumulators: Accumulators, count: number) {
    super();
    this.groupBy = groupBy;
    this.start = start;
    this.end = end;
    this.accumulators = accumulators;
    this.count = count;
  }

  /** The sessions of a key do not overlap, so their ends give their order. */
  get time(): number {
    return this.end;
  }
}

export class SessionAggregate extends SingleInput {
  readonly #options: SessionAggregateOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #keyOfGroup: RowFunction<RowKey>;
  /** The sessions that have not ended yet, by the columns of GROUP BY. */
  readonly #sessions: RowsByTime<Session>;
  /** Each timer has the key of a session, and a time within it. */
  readonly #due: TimeQueue<readonly [key: RowKey, time: number]>;
  readonly #large: LargeParts;

  constructor(options: SessionAggregateOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.groupBy);
    this.#keyOfGroup = keyOfColumns([...options.groupBy.keys()]);
    this.#sessions = RowsByTime.open<Session>(this, {
      save: ({ accumulators, count, end, groupBy, start }) => [groupBy, start, end, accumulators, count],
      make: (values) => new Session(...(values as ConstructorParameters<typeof Session>)),
      keyOf: ({ groupBy }) => this.#keyOfGroup(groupBy),
      onRestored: ({ end, groupBy }) => this.#closeLater(this.#keyOfGroup(groupBy), end),
    });
    this.#due = new TimeQueue({ evictedWith: this.#sessions.table.heaps });
    this.#large = new LargeParts(this, options.aggregates, { merges: true });
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const { aggregates, gapMs, groupBy, timeOf, zone } = this.#options;
    const time = timeOf(row);
    if (time === null) return this.drop("nullTime");
    const start = zone.toLocal(time);
    const end = start + gapMs;
    const key = this.#keyOf(row);
    let session = this.#joinTouched(key, start, end);
    // A row that the watermark has already passed still counts if it belongs to a session that has not ended.
    if (this.noteLate(session === undefined && zone.closesAt(end) <= this.watermark)) return this.drop("late");
    if (session === undefined) {
      session = new Session(
        groupBy.map((column) => row[column]),
        start,
        end,
        aggregates.create(),
        0,
      );
      this.#sessions.add(key, session);
      this.#closeLater(key, end);
    }
    if (isRemoval(kind)) {
      aggregates.retract(session.accumulators, row);
      session.count--;
    } else {
      aggregates.add(session.accumulators, row);
      session.count++;
    }
    finish(this.#large.adjust(session.accumulators, key));
    this.#sessions.table.change(session);
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time)) this.release(this.#closeUntil(time), time);
    else super.advance(time);
  }

  *#closeUntil(time: number): Work {
    for (const { time: dueAt, what } of this.#due.takeUntil(time)) {
      const [key, within] = what;
      const session = this.#touching(key, within, within);
      if (session === undefined) continue;
      // More rows have come since the timer was set, so the session ends later.
      if (this.#options.zone.closesAt(session.end) > dueAt) this.#closeLater(key, session.end);
      else {
        this.#sessions.remove(key, session);
        this.#send(session);
        const work = this.#large.release(session.accumulators);
        if (work !== null) yield* work;
      }
      yield holdsNoRecord;
    }
  }

  #closeLater(key: RowKey, end: number): void {
    this.#due.add(this.#options.zone.closesAt(end), [key, end]);
  }

  /** The first session that has any of these times. */
  #touching(key: RowKey, start: number, end: number): Session | undefined {
    const session = this.#sessions.first(key, start);
    if (session === undefined || session.start > end) return undefined;
    this.#large.attach(session.accumulators, () => key);
    return session;
  }

  /** Extends the session that a row touches. If the row closes the gap between two, they become one. */
  #joinTouched(key: RowKey, start: number, end: number): Session | undefined {
    const found = this.#touching(key, start, end);
    if (found === undefined) return undefined;
    // A session is at least as long as the gap, so a row cannot touch a third one.
    const next = found.end < end ? this.#touching(key, found.end + 1, end) : undefined;
    const [older, other] = next !== undefined && next.id < found.id ? [next, found] : [found, next];
    const session = this.#sessions.loaded(key, older);
    if (session !== older) this.#large.attach(session.accumulators, () => key);
    if (other !== undefined) {
      this.#sessions.remove(key, other);
      finish(this.#large.merge(session.accumulators, other.accumulators, key));
      finish(this.#large.release(other.accumulators));
      session.count += other.count;
    }
    session.start = Math.min(found.start, start);
    session.end = Math.max((next ?? found).end, end);
    return session;
  }

  #send(session: Session): void {
    const { aggregates, retracts, zone } = this.#options;
    if (retracts && session.count <= 0) return;
    const row = session.groupBy.slice();
    for (let call = 0; call < aggregates.calls.length; call++) row.push(aggregates.result(session.accumulators, call));
    row.push(session.start, session.end, zone.closesAt(session.end));
    this.output.onRow(rowKinds.insert, row);
  }
}
