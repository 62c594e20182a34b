// GROUP BY the windows of SESSION: a session has the rows that follow each other closely. Its result is sent once, when the watermark says that the session has
// ended.

import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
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
}

export class SessionAggregate extends SingleInput {
  readonly #options: SessionAggregateOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #keyOfGroup: RowFunction<RowKey>;
  /** The sessions that have not ended yet, by the columns of GROUP BY. */
  readonly #sessions = new Map<RowKey, Session[]>();
  readonly #due = new TimeQueue<Session>();
  readonly #state: StateTable<Session>;

  constructor(options: SessionAggregateOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.groupBy);
    this.#keyOfGroup = keyOfColumns([...options.groupBy.keys()]);
    this.#state = new StateTable<Session>(this, {
      ttlMs: 0,
      all: () => [...this.#sessions.values()].flat(),
      save: ({ accumulators, count, end, groupBy, start }) => [groupBy, start, end, accumulators, count],
      keyOf: ([groupBy]) => this.#keyOfGroup(groupBy as Row),
      load: ([groupBy, start, end, accumulators, count]) => {
        const session = new Session(
          groupBy as Row,
          start as number,
          end as number,
          accumulators as Accumulators,
          count as number,
        );
        this.#keep(session);
        return session;
      },
    });
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const { aggregates, gapMs, groupBy, timeOf, zone } = this.#options;
    const time = timeOf(row);
    if (time === null) return this.drop("nullTime");
    const start = zone.toLocal(time);
    const end = start + gapMs;
    const sessions = this.#sessions.get(this.#keyOf(row)) ?? [];
    const [touched, ...more] = sessions.filter((session) => session.start <= end && session.end >= start);
    // A row that the watermark has already passed still counts if it belongs to a session that has not ended.
    if (this.noteLate(touched === undefined && zone.closesAt(end) <= this.watermark)) return this.drop("late");
    let session = touched;
    if (session === undefined) {
      session = new Session(
        groupBy.map((column) => row[column]),
        start,
        end,
        aggregates.create(),
        0,
      );
      this.#keep(session);
      this.#state.add(session);
    } else this.#extend(session, start, end);
    for (const other of more) this.#join(session, other);
    if (isRemoval(kind)) {
      aggregates.retract(session.accumulators, row);
      session.count--;
    } else {
      aggregates.add(session.accumulators, row);
      session.count++;
    }
    this.#state.change(session);
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time)) this.release(this.#closeUntil(time), time);
    else super.advance(time);
  }

  *#closeUntil(time: number): Generator<void, void> {
    for (const { time: dueAt, what: session } of this.#due.takeUntil(time)) {
      if (session.id < 0) continue;
      const closesAt = this.#options.zone.closesAt(session.end);
      // More rows have come since the session was added to the queue, so it ends later.
      if (closesAt > dueAt) this.#due.add(closesAt, session);
      else this.#send(session);
      yield;
    }
  }

  #keep(session: Session): void {
    const key = this.#keyOfGroup(session.groupBy);
    const sessions = this.#sessions.get(key);
    if (sessions === undefined) this.#sessions.set(key, [session]);
    else sessions.push(session);
    this.#due.add(this.#options.zone.closesAt(session.end), session);
  }

  #extend(session: Session, start: number, end: number): void {
    session.start = Math.min(session.start, start);
    session.end = Math.max(session.end, end);
  }

  /** Merges two sessions, because a new row lies between them and closes the gap. */
  #join(session: Session, other: Session): void {
    this.#options.aggregates.merge(session.accumulators, other.accumulators);
    session.count += other.count;
    this.#extend(session, other.start, other.end);
    this.#remove(other);
  }

  #remove(session: Session): void {
    const key = this.#keyOfGroup(session.groupBy);
    const left = this.#sessions.get(key)!.filter((each) => each !== session);
    if (left.length === 0) this.#sessions.delete(key);
    else this.#sessions.set(key, left);
    this.#state.remove(session);
  }

  #send(session: Session): void {
    const { aggregates, retracts, zone } = this.#options;
    this.#remove(session);
    if (retracts && session.count <= 0) return;
    const row = session.groupBy.slice();
    for (let call = 0; call < aggregates.calls.length; call++) row.push(aggregates.result(session.accumulators, call));
    row.push(session.start, session.end, zone.closesAt(session.end));
    this.output.onRow(rowKinds.insert, row);
  }
}
