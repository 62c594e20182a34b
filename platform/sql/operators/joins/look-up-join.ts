// FOR SYSTEM_TIME AS OF a processing time: for each left row, looks up the matching rows of a table as they are now. A lookup may take a while. Results and
// watermarks are sent in the order of the input all the same.
import { type CallLimits, CallQueue } from "../base/call-queue.ts";
import { keyOfRow, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { concatenate } from "./join.ts";

/** Looks up the rows that have these values in the key columns. Calls either `answer` or `fail`, during the call or later. */
export type LookUpRows = (key: Row, answer: (rows: readonly Row[]) => void, fail: (error: unknown) => void) => void;

export interface LookUpJoinOptions {
  /** Computes the key values to look up. If one of them is null, there is no match. */
  readonly keyOf: RowFunction<Row>;
  readonly lookUp: LookUpRows;
  /** The part of the join condition that does not just compare the keys, as a function of the joined row. Null: there is no such part. */
  readonly condition: RowFunction | null;
  /** The part of the join condition that needs only the left row. If it is not true, nothing is looked up for the row. Null: there is no such part. */
  readonly leftCondition: RowFunction | null;
  readonly rightColumnCount: number;
  readonly keepsLeft: boolean;
  /** Whether left rows can be deleted or updated. Then the result of each lookup is kept, because the table may have changed before the left row is deleted. */
  readonly retracts: boolean;
  readonly ttlMs: number;
  /** How lookups run. If rows of the left table can be deleted or updated, the results always come in the order of the input. */
  readonly limits: CallLimits;
  /** How often the table is searched again, and after which pause, if it has no matching row. Missing or null: it is not searched again. */
  readonly misses?: { readonly retriesMax: number; readonly retryDelayMs: number } | null;
}

/** A left row with the joined rows that were sent for it. */
class Answered extends StateRecord {
  readonly row: Row;
  readonly results: readonly Row[];

  constructor(row: Row, results: readonly Row[]) {
    super();
    this.row = row;
    this.results = results;
  }
}

export class LookUpJoin extends SingleInput {
  readonly #options: LookUpJoinOptions;
  readonly #nulls: Row;
  readonly #calls: CallQueue;
  /**
   * For each left row, the joined rows that were sent for it. Equal left rows may have been joined with different right rows, because the right table changes.
   */
  readonly #answers = new Map<RowKey, Answered[]>();
  readonly #state: StateTable<Answered>;

  constructor(options: LookUpJoinOptions) {
    super();
    this.#options = options;
    const { limits, retracts } = options;
    this.#calls = new CallQueue({ ...limits, isOrdered: limits.isOrdered || retracts }, () => this.host.now());
    this.#nulls = new Array(options.rightColumnCount).fill(null);
    this.#state = new StateTable<Answered>(this, {
      ttlMs: options.ttlMs,
      all: () => [...this.#answers.values()].flat(),
      save: ({ results, row }) => [row, results],
      load: ([row, results]) => {
        const answered = new Answered(row as Row, results as readonly Row[]);
        this.#remember(answered);
        return answered;
      },
      forget: (answered) => this.#forget(answered),
    });
  }

  /** How many rows wait for their lookup. A checkpoint can only be taken when this is 0. Throws the error of a lookup that has failed. */
  get waitingCount(): number {
    return this.#calls.waitingCount;
  }

  override onRow(kind: RowKind, row: Row): void {
    if (isRemoval(kind)) return this.#calls.signal(() => this.#takeBack(kind, row));
    const { keyOf, leftCondition, lookUp, misses } = this.#options;
    const key = leftCondition === null || leftCondition(row) === true ? keyOf(row) : null;
    if (key === null || key.includes(null)) return this.#calls.signal(() => this.#send(kind, row, []));
    let missCount = 0;
    this.#calls.add((answer, fail, again) => {
      const onFound = (found: readonly Row[]): void => {
        if (found.length === 0 && misses && missCount++ < misses.retriesMax) again(misses.retryDelayMs);
        else answer(() => this.#send(kind, row, found));
      };
      lookUp(key, onFound, fail);
    });
  }

  override onWatermark(time: number): void {
    this.#calls.signal(() => super.onWatermark(time));
  }

  /** Treats lookups that take too long as failed, and repeats failed ones. Must also be called while a checkpoint waits for the results. */
  override onClock(now: number): void {
    this.#calls.onClock(now);
  }

  #send(kind: RowKind, row: Row, found: readonly Row[]): void {
    const { condition, keepsLeft, retracts } = this.#options;
    let results = found.map((right) => concatenate(row, right));
    if (condition !== null) results = results.filter((joined) => condition(joined) === true);
    if (results.length === 0 && keepsLeft) results = [concatenate(row, this.#nulls)];
    if (retracts) {
      const answered = new Answered(row, results);
      this.#remember(answered);
      this.#state.add(answered);
    }
    for (const result of results) this.output.onRow(kind, result);
  }

  #takeBack(kind: RowKind, row: Row): void {
    const answered = this.#answers.get(keyOfRow(row))?.at(-1);
    if (answered === undefined) return;
    this.#forget(answered);
    this.#state.remove(answered);
    for (const result of answered.results) this.output.onRow(kind, result);
  }

  #remember(answered: Answered): void {
    const key = keyOfRow(answered.row);
    const known = this.#answers.get(key);
    if (known === undefined) this.#answers.set(key, [answered]);
    else known.push(answered);
  }

  #forget(answered: Answered): void {
    const key = keyOfRow(answered.row);
    const left = (this.#answers.get(key) ?? []).filter((each) => each !== answered);
    if (left.length === 0) this.#answers.delete(key);
    else this.#answers.set(key, left);
  }
}
