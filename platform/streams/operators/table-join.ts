// Joins two tables by their keys. For each side, one operator takes its changes and looks up the other side's row. A third operator takes the results of both
// sides, and stores them if the joined table is to be stored.
import { comparableKey } from "./changes-under-way.ts";
import { type Headers, Operator } from "./operator.ts";
import { TableOperator } from "./table-operator.ts";
import type { TableView } from "./table-state.ts";

export interface TableJoinSide {
  /**
   * Makes the joined value from this side's value and that of the other side. One of them is null if its table has no such row, which happens only in left and
   * outer joins.
   */
  readonly join: (own: unknown, other: unknown, key: unknown) => unknown;
  readonly other: TableView;
  /**
   * Whether the other side may have had a row whose deletion it has not sent yet. That deletion will find no row on this
   * side if this one was deleted too, so this side must delete the result.
   */
  readonly mayHaveHadOther: (key: unknown) => boolean;
  /** Whether the result has only keys that have a row in this side's table. */
  readonly needsOwn: boolean;
  /** Whether there is a result only for keys that have a row on the other side. */
  readonly needsOther: boolean;
  readonly sendsOld: boolean;
  /**
   * Set if old values are sent and one change may reach both sides, as when a table is joined with itself. `otherBefore`
   * reads the other side without that change.
   */
  readonly related?: { readonly otherBefore: TableView; readonly results: RecentResults };
}

/** The results that both sides of a join have sent for the current record. Each is the old value of the next one. */
export class RecentResults {
  readonly #results = new Map<unknown, unknown>();
  readonly #recordNumber: () => number;
  #number = -1;

  constructor(recordNumber: () => number) {
    this.#recordNumber = recordNumber;
  }

  /** Notes the new result of a key. Returns the one before it, or undefined if there is none. */
  replace(key: unknown, result: unknown): unknown {
    if (this.#number !== this.#recordNumber()) this.#results.clear();
    this.#number = this.#recordNumber();
    const id = comparableKey(key);
    const before = this.#results.get(id);
    this.#results.set(id, result ?? null);
    return before;
  }
}

/** Joins the changes of one side with the rows of the other one. A result has the later time of the two rows. */
export class JoinTableSide extends Operator {
  readonly #side: TableJoinSide;

  constructor(side: TableJoinSide) {
    super();
    this.#side = side;
  }

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    if (key === null) return this.drop("nullKey");
    if (!isLatest) return this.drop("outdated");
    const { needsOther, other, related, sendsOld } = this.#side;
    const otherValue = other.get(key);
    const resultTime = otherValue === null ? time : Math.max(time, other.time);
    if (related !== undefined) {
      const result = this.#join(value, otherValue, key);
      let before = related.results.replace(key, result);
      if (before === undefined) before = this.#join(old, related.otherBefore.get(key), key);
      if (result !== null || before !== null) this.forwardChange(key, result, before, resultTime, headers, true);
      return;
    }
    // Usually there was no result before, and there is none now, so nothing is sent.
    if (otherValue === null && (needsOther || (value === null && old === null))) {
      if (value === null && needsOther && this.#side.mayHaveHadOther(key))
        this.forwardChange(key, null, null, time, headers, true);
      return;
    }
    const oldResult = sendsOld ? this.#join(old, otherValue, key) : null;
    this.forwardChange(key, this.#join(value, otherValue, key), oldResult, resultTime, headers, true);
  }

  #join(own: unknown, other: unknown, key: unknown): unknown {
    const { join, needsOther, needsOwn } = this.#side;
    if (other === null && needsOther) return null;
    return own === null && (needsOwn || other === null) ? null : join(own, other, key);
  }
}

/** Receives the joined rows from the operators of the left and the right table. Writes them to the joined table's store, if it has one, and passes them on. */
export class MergeTableSides extends TableOperator {
  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    this.change(key, value, this.sendsOld ? old : null, time, headers, isLatest);
  }
}

/** Reads a joined table that is not stored: each row is joined when it is read. */
export class JoinedView implements TableView {
  time = 0;
  readonly #left: TableView;
  readonly #right: TableView;
  readonly #join: (left: unknown, right: unknown, key: unknown) => unknown;
  readonly #needs: { readonly left: boolean; readonly right: boolean };

  constructor(
    left: TableView,
    right: TableView,
    join: (left: unknown, right: unknown, key: unknown) => unknown,
    needs: { readonly left: boolean; readonly right: boolean },
  ) {
    this.#left = left;
    this.#right = right;
    this.#join = join;
    this.#needs = needs;
  }

  get(key: unknown): unknown {
    const left = this.#left.get(key);
    const leftTime = left === null ? -1 : this.#left.time;
    const right = this.#right.get(key);
    const rightTime = right === null ? -1 : this.#right.time;
    const isMissing = (left === null && (this.#needs.left || right === null)) || (right === null && this.#needs.right);
    if (isMissing) return null;
    this.time = Math.max(leftTime, rightTime);
    return this.#join(left, right, key);
  }

  isWaiting(key: unknown): boolean {
    return [this.#left, this.#right].some((side) => side.isWaiting?.(key));
  }

  /** A joined table keeps no old versions of its rows, so this returns the present row. */
  getAsOf(key: unknown): unknown {
    return this.get(key);
  }
}
