// Joins rows that belong to the same window, when the window closes. So the results never change, and no rows are kept afterwards.

import type { RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SeveralInputs } from "../base/row-operator.ts";
import { spendSteps } from "../base/work-meter.ts";
import { WindowRows } from "../windows/window-rows.ts";
import { concatenate } from "./join.ts";

export interface WindowJoinSide {
  /** Returns the row's join key. Undefined: the row cannot match any other, because a column of its key is null. */
  readonly keyOf: RowFunction<RowKey | undefined>;
  /** Returns the watermark that closes the row's window. */
  readonly closesAt: RowFunction<number>;
  readonly columnCount: number;
}

export type WindowJoinKind = "inner" | "left" | "right" | "full" | "semi" | "anti";

export interface WindowJoinOptions {
  readonly kind: WindowJoinKind;
  readonly left: WindowJoinSide;
  readonly right: WindowJoinSide;
  /** The part of the join condition that does not just compare the keys, as a function of the joined row. Null: there is no such part. */
  readonly condition: RowFunction | null;
}

export class WindowJoin extends SeveralInputs {
  readonly #options: WindowJoinOptions;
  readonly #rows: WindowRows;

  constructor(options: WindowJoinOptions) {
    super(2);
    this.#options = options;
    this.#rows = new WindowRows(this, 2, (input, row) => this.#keyOf(input, row));
  }

  override onRow(input: number, _kind: RowKind, row: Row): void {
    const closesAt = (input === 0 ? this.#options.left : this.#options.right).closesAt(row);
    if (this.noteLate(closesAt <= this.watermark)) return this.drop("late");
    this.#rows.add(input, this.#keyOf(input, row), row, closesAt);
  }

  protected override advance(time: number): void {
    this.#rows.close(time, ([left, right]) => this.#join(left!, right!));
    super.advance(time);
  }

  /** Returns the row's join key. If a null in the key makes any match impossible, returns the row itself, which equals no other row's key. */
  #keyOf(input: number, row: Row): unknown {
    const key = (input === 0 ? this.#options.left : this.#options.right).keyOf(row);
    return key === undefined ? row : key;
  }

  #join(left: readonly Row[], right: readonly Row[]): void {
    const { kind, left: leftSide, right: rightSide } = this.#options;
    const send = (row: Row): void => this.output.onRow(rowKinds.insert, row);
    if (kind === "semi" || kind === "anti") {
      for (const row of left)
        if (right.some((other) => this.#match(row, other) !== null) === (kind === "semi")) send(row);
      return;
    }
    if (kind === "right") {
      const nulls = new Array<unknown>(leftSide.columnCount).fill(null);
      for (const row of right) {
        const joined = left.map((other) => this.#match(other, row)).filter((each) => each !== null);
        if (joined.length === 0) send(concatenate(nulls, row));
        joined.forEach(send);
      }
      return;
    }
    const matched = new Set<Row>();
    const nulls = new Array<unknown>(rightSide.columnCount).fill(null);
    for (const row of left) {
      let isAlone = true;
      if (right.length > 1) spendSteps(right.length);
      for (const other of right) {
        const joined = this.#match(row, other);
        if (joined === null) continue;
        isAlone = false;
        matched.add(other);
        send(joined);
      }
      if (isAlone && kind !== "inner") send(concatenate(row, nulls));
    }
    if (kind !== "full") return;
    const leftNulls = new Array<unknown>(leftSide.columnCount).fill(null);
    for (const other of right) if (!matched.has(other)) send(concatenate(leftNulls, other));
  }

  #match(left: Row, right: Row): Row | null {
    const joined = concatenate(left, right);
    const { condition } = this.#options;
    return condition === null || condition(joined) === true ? joined : null;
  }
}
