// Keeps the rows of the left side that have a match on the right (EXISTS, IN, INTERSECT), or those that have none (NOT EXISTS, NOT IN, EXCEPT).

import type { RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SeveralInputs } from "../base/row-operator.ts";
import { spendSteps } from "../base/work-meter.ts";
import { concatenate } from "./join.ts";
import { areFew, type JoinRow, JoinSide, type JoinSideOptions } from "./join-side.ts";

export interface SemiJoinOptions {
  readonly left: JoinSideOptions;
  readonly right: JoinSideOptions;
  /** True: keeps the rows without a match (NOT EXISTS). False: keeps the rows with a match (EXISTS). */
  readonly isAnti: boolean;
  /** The part of the join condition that does not just compare the keys, as a function of the joined row. Null: there is no such part. */
  readonly condition: RowFunction | null;
}

export class SemiJoin extends SeveralInputs {
  readonly #left: JoinSide;
  readonly #right: JoinSide;
  readonly #isAnti: boolean;
  readonly #condition: RowFunction | null;

  constructor({ condition, isAnti, left, right }: SemiJoinOptions) {
    super(2);
    this.#left = new JoinSide(this, left);
    this.#right = new JoinSide(this, right);
    this.#isAnti = isAnti;
    this.#condition = condition;
  }

  override onRow(input: number, kind: RowKind, row: Row): void {
    if (input === 0) this.#onLeft(kind, row);
    else this.#onRight(kind, row);
  }

  #onLeft(kind: RowKind, row: Row): void {
    const key = this.#left.keyOf(row);
    let matches = 0;
    const count = (entry: JoinRow): void => {
      if (this.#fits(row, entry.row)) matches += entry.count;
    };
    this.#visit(key === undefined ? [] : this.#right.rowsWith(key), count, () =>
      this.#finishLeft(kind, row, key, matches),
    );
  }

  #finishLeft(kind: RowKind, row: Row, key: RowKey | undefined, matches: number): void {
    const replaced = this.#left.replaced(key, kind, row);
    if (matches > 0 !== this.#isAnti) this.output.onRow(kind, row);
    else if (replaced !== undefined && replaced.matches > 0 !== this.#isAnti)
      this.output.onRow(rowKinds.delete, replaced.row);
    if (key === undefined) return;
    if (isRemoval(kind)) this.#left.remove(key, row);
    else this.#left.add(key, row, matches);
  }

  #onRight(kind: RowKind, row: Row): void {
    const key = this.#right.keyOf(row);
    if (key === undefined) return;
    const old = this.#right.replaced(key, kind, row);
    const store = (): void => (isRemoval(kind) ? this.#right.remove(key, row) : this.#right.add(key, row, 0));
    this.#visit(this.#left.rowsWith(key), (entry) => this.#changeMatches(entry, kind, row, old), store);
  }

  /** Applies the change of a right row to a left one. `old` is the right row that it replaces. */
  #changeMatches(entry: JoinRow, kind: RowKind, row: Row, old: JoinRow | undefined): void {
    const fits = this.#fits(entry.row, row);
    const isCounted = old !== undefined && this.#fits(entry.row, old.row);
    if (fits === isCounted) return;
    const isGone = isRemoval(kind) || isCounted;
    // A left row enters or leaves the result only when it gets its first match or loses its last one.
    if (entry.matches === (isGone ? 1 : 0)) {
      let sentKind = kind;
      if (this.#isAnti) sentKind = isGone ? rowKinds.insert : rowKinds.delete;
      else if (isGone && !isRemoval(kind)) sentKind = rowKinds.delete;
      for (let left = entry.count; left > 0; left--) this.output.onRow(sentKind, entry.row);
    }
    this.#left.changeMatches(entry, isGone ? -1 : 1);
  }

  /** Calls `visit` with each of the rows, and then `finish`. Among many rows, the join may pause. */
  #visit(rows: Iterable<JoinRow>, visit: (entry: JoinRow) => void, finish: () => void): void {
    if (!areFew(rows)) return this.backlog.run(visiting(rows, visit, finish));
    for (const entry of rows) if (entry.count > 0) visit(entry);
    finish();
    if (rows.length < 2) return;
    spendSteps(rows.length - 1);
    this.backlog.spend(rows.length - 1);
  }

  #fits(left: Row, right: Row): boolean {
    return this.#condition === null || this.#condition(concatenate(left, right)) === true;
  }
}

function* visiting(
  rows: Iterable<JoinRow>,
  visit: (entry: JoinRow) => void,
  finish: () => void,
): Generator<void, void> {
  for (const entry of rows) {
    spendSteps();
    if (entry.count > 0) visit(entry);
    yield;
  }
  finish();
}
