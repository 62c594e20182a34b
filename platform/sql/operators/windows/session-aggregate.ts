// GROUP BY the windows of SESSION: a session has the rows that follow each other closely. Its result is sent once, when the watermark says that the session has
// ended.

import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { LargeParts } from "../aggregates/large-parts.ts";
import { finish, holdsNoRecord, type Work } from "../base/backlog.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { RowsByTime } from "../state/rows-by-time.ts";
import { StateRecord } from "../state/state-table.ts";
import { TimeQueue } from "../state/time-queue.ts";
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
  /** Each timer has the key of a session, a time within it, and its id. */
  readonly #due: TimeQueue<readonly [key: RowKey, time: number, id: number]>;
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
      onRestored: (session) => this.#closeLater(this.#keyOfGroup(session.groupBy), session),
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
    const found = this.#touching(key, start, end);
    // A session is at least as long as the gap, so a row cannot touch a third one.
    const next = found !== undefined && found.end < end ? this.#touching(key, found.end + 1, end) : undefined;
    if (next !== undefined) return this.backlog.run(this.#join(key, found!, next, () => this.onRow(kind, row)));
    let session = found && this.#extended(key, found, start, end);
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
      this.#closeLater(key, session);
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
      const [key, within, id] = what;
      const session = this.#touching(key, within, within);
      // The session has become part of another one.
      if (session?.id !== id) continue;
      // More rows have come since the timer was set, so the session ends later.
      if (this.#options.zone.closesAt(session.end) > dueAt) this.#closeLater(key, session);
      else {
        this.#sessions.remove(key, session);
        this.#send(session);
        const work = this.#large.release(session.accumulators);
        if (work !== null) yield* work;
      }
      yield holdsNoRecord;
    }
  }

  #closeLater(key: RowKey, { end, id }: Session): void {
    this.#due.add(this.#options.zone.closesAt(end), [key, end, id]);
  }

  /** The first session that has any of these times. */
  #touching(key: RowKey, start: number, end: number): Session | undefined {
    const session = this.#sessions.first(key, start);
    if (session === undefined || session.start > end) return undefined;
    this.#large.attach(session.accumulators, () => key);
    return session;
  }

  #extended(key: RowKey, found: Session, start: number, end: number): Session {
    const session = this.#sessions.loaded(key, found);
    if (session !== found) this.#large.attach(session.accumulators, () => key);
    session.start = Math.min(session.start, start);
    session.end = Math.max(session.end, end);
    return session;
  }

  /** Merges two sessions, because a new row lies between them and closes the gap. `addRow` is called afterwards. */
  *#join(key: RowKey, one: Session, next: Session, addRow: () => void): Work {
    const [older, younger] = one.id < next.id ? [one, next] : [next, one];
    // Merging takes as long as the large sets of the session that is given up.
    const keepsYounger = this.#large.sizeOf(younger.accumulators) > this.#large.sizeOf(older.accumulators);
    const [kept, other] = keepsYounger ? [younger, older] : [older, younger];
    this.#sessions.remove(key, other);
    const session = this.#extended(key, kept, other.start, other.end);
    session.count += other.count;
    yield* this.#large.merge(session.accumulators, other.accumulators, key);
    yield* this.#large.release(other.accumulators) ?? [];
    addRow();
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
