// Joins rows that belong to the same window, when the window closes. So the results never change, and no rows are kept afterwards.

import type { Work } from "../base/backlog.ts";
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
    this.#rows = new WindowRows(this, 2, (input, row) => (input === 0 ? options.left : options.right).keyOf(row));
  }

  override onRow(input: number, _kind: RowKind, row: Row): void {
    const closesAt = (input === 0 ? this.#options.left : this.#options.right).closesAt(row);
    if (this.noteLate(closesAt <= this.watermark)) return this.drop("late");
    this.#rows.add(input, row, closesAt);
  }

  protected override advance(time: number): void {
    if (!this.#rows.isDue(time)) return super.advance(time);
    this.release(
      this.#rows.close(time, ([left, right]) => this.#join(left!, right!)),
      time,
    );
  }

  *#join(left: Iterable<Row>, right: Iterable<Row>): Work {
    const { kind, left: leftSide, right: rightSide } = this.#options;
    const isRight = kind === "right";
    const isFilter = kind === "semi" || kind === "anti";
    const send = (row: Row): void => this.output.onRow(rowKinds.insert, row);
    const padLeft = (row: Row): Row => concatenate(new Array<unknown>(leftSide.columnCount).fill(null), row);
    const padRight = (row: Row): Row => concatenate(row, new Array<unknown>(rightSide.columnCount).fill(null));
    /** By their places, because the rows may be decoded again for each row of the other side. */
    const areMatched: boolean[] = [];
    for (const row of isRight ? right : left) {
      let isAlone = true;
      let place = 0;
      for (const other of isRight ? left : right) {
        if (place > 0) spendSteps();
        const joined = isRight ? this.#match(other, row) : this.#match(row, other);
        if (kind === "full") areMatched[place] ||= joined !== null;
        place++;
        isAlone &&= joined === null;
        if (joined !== null && isFilter) break;
        yield joined !== null && send(joined);
      }
      if (isFilter && isAlone === (kind === "anti")) yield send(row);
      else if (!isFilter && isAlone && kind !== "inner") yield send(isRight ? padLeft(row) : padRight(row));
    }
    if (kind !== "full") return;
    let place = 0;
    for (const other of right) yield areMatched[place++] !== true && send(padLeft(other));
  }

  #match(left: Row, right: Row): Row | null {
    const joined = concatenate(left, right);
    const { condition } = this.#options;
    return condition === null || condition(joined) === true ? joined : null;
  }
}
