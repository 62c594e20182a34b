// The base classes of SQL's operators. An operator gets rows, each with the kind of its change, and watermarks. It passes its results on to the next operator.
// It is synchronous and never reads a clock itself.
import type { StateGauge } from "../state/state-gauge.ts";
import { type StateOwner, StateRecord, StateTable } from "../state/state-table.ts";
import { Backlog, type Work } from "./backlog.ts";
import type { Row, RowKind } from "./row.ts";

/** Why an operator left a row out instead of processing it. */
export type RowDropReason =
  /** The row came after the watermark had closed its window, or had passed the time up to which the operator accepts it. */
  | "late"
  /** The row has no event time, so it belongs to no window. */
  | "nullTime"
  /** The row has a null in a column that is NOT NULL, and the setting `table.exec.sink.not-null-enforcer` is DROP. */
  | "nullInNotNull";

/** What operators need from the job that runs them. */
export interface RowHost {
  /** The wall clock, in milliseconds since 1970. The time to live of state is measured by it. */
  now(): number;
  onDropped(operator: RowOperator, reason: RowDropReason): void;
  /** Missing: any time is believed, and nobody is told about late rows. */
  readonly eventTimes?: EventTimes | undefined;
}

/** Keeps one wrong event time from doing lasting damage in silence. */
export interface EventTimes {
  /** Whether a row may raise a watermark to this time. `hasNoZone`: it may be the local time of any zone. */
  admits(watermark: number, hasNoZone: boolean): boolean;
  /** Called for each late row of an operator whose last `lateInRowMin` rows were all late. */
  onAllLate(watermark: number): void;
}

export const lateInRowMin = 20;

/** Receives the rows and watermarks of one input of an operator. */
export interface RowInput {
  onRow(kind: RowKind, row: Row): void;
  /**
   * Says that no row with this event time or an earlier one is expected any more. `endOfInput` says that no row will come at all. The watermarks of one input
   * only rise.
   */
  onWatermark(time: number): void;
  /** Says whether the input is idle. The watermark of an idle input does not hold back the operator's other inputs. */
  onIdle(isIdle: boolean): void;
  /** Set if the rows are the changes of a table whose current rows the job keeps. */
  readonly kept?: KeptTable | undefined;
}

/** What the source of a table of changes may know and do beside sending rows. */
export interface KeptTable {
  /** Whether the job has the row of every key that has one. With a time to live: whether none can have expired yet. */
  readonly isComplete: boolean;
  /** Whether changes were applied before this run. */
  readonly isResumed: boolean;
  /** How many splits were opened. */
  readonly splitCount: number;
  /** What was passed to `truncate` last; empty at first. It is part of the job's state. */
  readonly lastTruncate: string;
  /** Deletes all rows. */
  truncate(name: string): void;
}

/** The watermark that follows the last row of an input. */
export const endOfInput = Number.POSITIVE_INFINITY;

const nowhere: RowInput = { onRow() {}, onWatermark() {}, onIdle() {} };

const noHost: RowHost = { now: () => 0, onDropped() {} };

class SavedWatermark extends StateRecord {
  time = Number.NEGATIVE_INFINITY;
}

export abstract class RowOperator implements StateOwner {
  /** The next operator, which gets the results of this one. */
  output: RowInput = nowhere;
  host: RowHost = noHost;
  /** The tables with the operator's state, which must not be lost in a restart. */
  readonly tables: StateTable<StateRecord>[] = [];
  readonly backlog = new Backlog();
  /** A record has at most this many values or rows of one group. Further ones become records of their own. */
  inlineCountMax = 256;
  /** The last watermark. After a restart it is the saved one, so that the same rows are late as before. */
  watermark = Number.NEGATIVE_INFINITY;
  readonly #saved = new SavedWatermark();
  /** The state table with the watermark. It is the operator's first table, so that the watermark is restored before all other state. */
  readonly #savedState = new StateTable<SavedWatermark>(this, {
    ttlMs: 0,
    all: () => [this.#saved],
    save: ({ time }) => [time],
    load: ([time]) => {
      this.watermark = time as number;
      this.#saved.time = this.watermark;
      return this.#saved;
    },
  });

  #lateInRow = 0;

  constructor() {
    this.#savedState.add(this.#saved);
  }

  get gauges(): readonly StateGauge[] {
    return this.tables.map(({ gauge }) => gauge as StateGauge);
  }

  get recordsInMemory(): number {
    let count = 0;
    for (const table of this.tables) count += table.countInMemory;
    return count;
  }

  /** Called now and then with the wall clock's time, so that the operator can do the work that is due at that time. */
  onClock(_now: number): void {}

  /**
   * Called before the operator's state is saved. An operator that holds back results only to send fewer of them must send them now, because they are not part
   * of its state. Returns whether it has sent any.
   */
  sendHeldBack(): boolean {
    return false;
  }

  /** Raises the operator's watermark to the one that its copy in another subtask has reached. */
  catchUp(watermark: number): void {
    if (watermark > this.watermark) this.raiseWatermark(watermark);
  }

  /** An operator that leaves out late rows calls this for each row. Returns `isLate`. */
  protected noteLate(isLate: boolean): boolean {
    this.#lateInRow = isLate ? this.#lateInRow + 1 : 0;
    if (this.#lateInRow >= lateInRowMin) this.host.eventTimes?.onAllLate(this.watermark);
    return isLate;
  }

  protected drop(reason: RowDropReason): void {
    this.host.onDropped(this, reason);
  }

  /** Called when the operator's watermark has risen to `time`. */
  protected advance(time: number): void {
    this.output.onWatermark(time);
  }

  /** Sends the rows that a watermark has released, and then the watermark. `rows` yields after each, so that the operator can pause. */
  protected release(rows: Iterable<unknown>, time: number): void {
    this.backlog.run(this.#releasing(rows, time));
  }

  *#releasing(rows: Iterable<unknown>, time: number): Work {
    yield* rows;
    this.output.onWatermark(time);
  }

  /** Raises the operator's watermark to `time`, and stores the new watermark in the operator's state. */
  protected raiseWatermark(time: number): void {
    this.watermark = time;
    // The end of the input is not saved, because the input announces it again after a restart.
    if (time < endOfInput) {
      this.#saved.time = time;
      this.#savedState.change(this.#saved);
    }
    this.advance(time);
  }
}

/** The base class of operators with one input. The operator itself receives the rows. */
export abstract class SingleInput extends RowOperator implements RowInput {
  abstract onRow(kind: RowKind, row: Row): void;

  onWatermark(time: number): void {
    if (this.backlog.isPaused) return this.#holdWatermark(time);
    // After a restart, the input begins with lower watermarks than it had reached before. These are ignored.
    if (time >= this.watermark) this.raiseWatermark(time);
  }

  onIdle(isIdle: boolean): void {
    if (this.backlog.isPaused) this.backlog.hold(() => this.onIdle(isIdle));
    else this.output.onIdle(isIdle);
  }

  /** An operator that may pause before the end of its input calls this for a row that comes meanwhile. */
  protected holdRow(kind: RowKind, row: Row): void {
    this.backlog.hold(() => this.onRow(kind, row));
  }

  #holdWatermark(time: number): void {
    this.backlog.hold(() => this.onWatermark(time));
  }
}

/** The base class of operators with several inputs. The operator's watermark is the lowest one of the inputs that are not idle. */
export abstract class SeveralInputs extends RowOperator {
  readonly inputs: readonly RowInput[];
  readonly #watermarks: number[];
  readonly #areIdle: boolean[];
  #isIdle = false;

  constructor(inputCount: number) {
    super();
    this.#watermarks = new Array<number>(inputCount).fill(Number.NEGATIVE_INFINITY);
    this.#areIdle = new Array<boolean>(inputCount).fill(false);
    this.inputs = this.#watermarks.map((_, input) => ({
      onRow: (kind, row) => (this.backlog.isPaused ? this.#holdRow(input, kind, row) : this.onRow(input, kind, row)),
      onWatermark: (time) =>
        this.backlog.isPaused ? this.#holdWatermark(input, time) : this.#onWatermark(input, time),
      onIdle: (isIdle) =>
        this.backlog.isPaused ? this.backlog.hold(() => this.#onIdle(input, isIdle)) : this.#onIdle(input, isIdle),
    }));
  }

  abstract onRow(input: number, kind: RowKind, row: Row): void;

  // These two are methods, because a function that makes a closure allocates its variables on every call.
  #holdRow(input: number, kind: RowKind, row: Row): void {
    this.backlog.hold(() => this.onRow(input, kind, row));
  }

  #holdWatermark(input: number, time: number): void {
    this.backlog.hold(() => this.#onWatermark(input, time));
  }

  #onWatermark(input: number, time: number): void {
    this.#watermarks[input] = time;
    if (this.#isIdle) {
      // Quiet tables let time pass while they are idle, but not beyond one that is behind or cannot be reached.
      const lowest = Math.min(...this.#watermarks.filter((each) => each > Number.NEGATIVE_INFINITY));
      if (lowest > this.watermark && lowest < endOfInput) this.raiseWatermark(lowest);
    }
    this.#combine();
  }

  #onIdle(input: number, isIdle: boolean): void {
    this.#areIdle[input] = isIdle;
    this.#combine();
  }

  /**
   * Computes the operator's watermark from those of its inputs. Inputs that have ended are ignored. If all other inputs are idle, the watermark stays as it is:
   * they may still send rows, which must not be late.
   */
  #combine(): void {
    let lowest = endOfInput;
    let hasEnded = true;
    for (let input = 0; input < this.#watermarks.length; input++) {
      if (this.#watermarks[input] === endOfInput) continue;
      hasEnded = false;
      if (!this.#areIdle[input] && this.#watermarks[input]! < lowest) lowest = this.#watermarks[input]!;
    }
    const isIdle = lowest === endOfInput && !hasEnded;
    if (!isIdle && lowest > this.watermark) this.raiseWatermark(lowest);
    if (isIdle === this.#isIdle) return;
    this.#isIdle = isIdle;
    this.output.onIdle(isIdle);
  }
}
