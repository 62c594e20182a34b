// Joins two tables that change: stores the rows of both sides, and sends each change of the joined table. The kinds of these changes are those that Flink
// sends.

import type { RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SeveralInputs } from "../base/row-operator.ts";
import { spendSteps } from "../base/work-meter.ts";
import { areFew, type JoinRow, JoinSide, type JoinSideOptions } from "./join-side.ts";

export interface JoinOptions {
  readonly left: JoinSideOptions;
  readonly right: JoinSideOptions;
  /**
   * For outer joins. `keepsLeft`: whether rows of the left side that have no match are also sent, with nulls in place of the right side's columns.
   * `keepsRight`: the same for rows of the right side.
   */
  readonly keepsLeft: boolean;
  readonly keepsRight: boolean;
  /** The part of the join condition that does not just compare the keys, as a function of the joined row. Null: there is no such part. */
  readonly condition: RowFunction | null;
  /**
   * Whether an outer join sends an update as an update, as Flink's join of several tables at once does. If false, it sends the new row of an update as an
   * insert, as Flink's join of two tables does.
   */
  readonly keepsKinds?: boolean;
}

interface Side {
  readonly rows: JoinSide;
  readonly keepsAll: boolean;
  /** Joins a row of this side with one of the other side, with the left side's columns first. */
  readonly join: (own: Row, other: Row) => Row;
  /** Nulls in place of the columns of this side. */
  readonly nulls: Row;
}

export class Join extends SeveralInputs {
  readonly #sides: readonly [Side, Side];
  readonly #condition: RowFunction | null;
  readonly #keepsKinds: boolean;

  constructor({ condition, keepsKinds = false, keepsLeft, keepsRight, left, right }: JoinOptions) {
    super(2);
    this.#condition = condition;
    this.#keepsKinds = keepsKinds;
    this.#sides = [
      {
        rows: new JoinSide(this, left, keepsLeft),
        keepsAll: keepsLeft,
        join: concatenate,
        nulls: new Array(left.columnCount).fill(null),
      },
      {
        rows: new JoinSide(this, right, keepsRight),
        keepsAll: keepsRight,
        join: (own, other) => concatenate(other, own),
        nulls: new Array(right.columnCount).fill(null),
      },
    ];
  }

  override onRow(input: number, kind: RowKind, row: Row): void {
    const own = this.#sides[input]!;
    const key = own.rows.keyOf(row);
    const replaced = own.rows.replaced(key, kind, row);
    if (replaced !== undefined && own.keepsAll && replaced.matches === 0 && this.#condition !== null)
      this.output.onRow(rowKinds.delete, this.#padded(input, replaced.row));
    if (key === undefined) return this.#finish(input, kind, row, key, 0);
    const old = replaced?.row ?? null;
    const others = this.#sides[1 - input]!.rows.rowsWith(key);
    if (!areFew(others)) return this.backlog.run(this.#joinWithMany(input, kind, row, key, old, others));
    let matches = 0;
    for (let at = 0; at < others.length; at++) matches += this.#sendPair(input, kind, row, old, others[at]!);
    this.#finish(input, kind, row, key, matches);
    if (others.length < 2) return;
    spendSteps(others.length - 1);
    this.backlog.spend(others.length - 1);
  }

  *#joinWithMany(
    input: number,
    kind: RowKind,
    row: Row,
    key: RowKey,
    old: Row | null,
    others: Iterable<JoinRow>,
  ): Generator<void, void> {
    let matches = 0;
    for (const entry of others) {
      spendSteps();
      matches += this.#sendPair(input, kind, row, old, entry);
      yield;
    }
    this.#finish(input, kind, row, key, matches);
  }

  /** Sends the row alone if an outer join has found no match for it, and stores it. */
  #finish(input: number, kind: RowKind, row: Row, key: RowKey | undefined, matches: number): void {
    const own = this.#sides[input]!;
    if (matches === 0 && own.keepsAll)
      this.output.onRow(
        this.#keepsKinds ? kind : isRemoval(kind) ? rowKinds.delete : rowKinds.insert,
        this.#padded(input, row),
      );
    if (key === undefined) return;
    if (isRemoval(kind)) own.rows.remove(key, row);
    else own.rows.add(key, row, matches);
  }

  /**
   * Joins the row with `entry` of the other side if they match, and sends the results. Returns the number of matches. `old` is the row that this one replaces,
   * or null. For each row of the other side, the join counts the rows that match it. If both `old` and the new row match it, this count does not change.
   */
  #sendPair(input: number, kind: RowKind, row: Row, old: Row | null, entry: JoinRow): number {
    if (entry.count === 0) return 0;
    const own = this.#sides[input]!;
    const other = this.#sides[1 - input]!;
    const joined = own.join(row, entry.row);
    const isCounted = old !== null && this.#fits(own.join(old, entry.row));
    if (!this.#fits(joined)) {
      if (isCounted) this.#withdraw(input, own.join(old!, entry.row), entry);
      return 0;
    }
    const isGone = isRemoval(kind);
    // An update comes as two rows, the old one (-U) and the new one (+U). As in Flink, an outer join sends the results of the new row as inserts (+I). The
    // results of the old row are sent as deletes (-D) if the join also returns rows of this side that have no match, and otherwise as -U.
    let sentKind = kind;
    if (!this.#keepsKinds && (own.keepsAll || (other.keepsAll && !isGone)))
      sentKind = isGone ? rowKinds.delete : rowKinds.insert;
    for (let left = entry.count; left > 0; left--) {
      if (left > 1) spendSteps();
      if (other.keepsAll && !isGone && !isCounted && entry.matches === 0)
        this.output.onRow(rowKinds.delete, this.#padded(1 - input, entry.row));
      this.output.onRow(sentKind, joined);
      if (other.keepsAll && isGone && entry.matches === 1)
        this.output.onRow(rowKinds.insert, this.#padded(1 - input, entry.row));
    }
    if (other.keepsAll && !isCounted) other.rows.changeMatches(entry, isGone ? -1 : 1);
    return entry.count;
  }

  #fits(joined: Row): boolean {
    return this.#condition === null || this.#condition(joined) === true;
  }

  /**
   * Called after an update if `entry`, a row of the other side, has matched the old row but does not match the new one. Deletes `joined`, the result that was
   * made of `entry` and the old row.
   */
  #withdraw(input: number, joined: Row, entry: JoinRow): void {
    const other = this.#sides[1 - input]!;
    for (let left = entry.count; left > 0; left--) {
      this.output.onRow(rowKinds.delete, joined);
      if (other.keepsAll && entry.matches === 1) this.output.onRow(rowKinds.insert, this.#padded(1 - input, entry.row));
    }
    if (other.keepsAll) other.rows.changeMatches(entry, -1);
  }

  /** Joins a row of this side with nulls in place of the other side's columns. */
  #padded(input: number, row: Row): Row {
    return this.#sides[input]!.join(row, this.#sides[1 - input]!.nulls);
  }
}

/** Joins two rows. This loop is faster than a spread of both rows. */
export function concatenate(one: Row, other: Row): Row {
  const joined = new Array<unknown>(one.length + other.length);
  let to = 0;
  for (let at = 0; at < one.length; at++) joined[to++] = one[at];
  for (let at = 0; at < other.length; at++) joined[to++] = other[at];
  return joined;
}
