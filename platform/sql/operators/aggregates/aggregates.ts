// The aggregate functions of one SELECT, such as COUNT and SUM, computed together for each group of rows.
import type { Row, RowFunction } from "../base/row.ts";
import type { LargeValues } from "./large-part.ts";

/**
 * An aggregate function such as SUM. It collects a group's rows in an accumulator, which consists of values that a snapshot can store. `add`, `retract` and
 * `merge` may change the accumulator that they get, and return it. They must not keep the list of arguments, because the next row uses it again.
 */
export interface Aggregation {
  create(): unknown;
  add(accumulator: unknown, args: Row): unknown;
  /** Removes a row's values from the accumulator. `add` has added them before. Null: the function cannot do this. */
  readonly retract: { of(accumulator: unknown, args: Row): unknown }["of"] | null;
  merge(accumulator: unknown, other: unknown): unknown;
  result(accumulator: unknown): unknown;
  /** Missing: an accumulator is always stored whole. */
  readonly large?: LargeValues | undefined;
}

export interface AggregateCall {
  readonly aggregation: Aggregation;
  readonly args: readonly RowFunction[];
  /** FILTER (WHERE …): the function sees only the rows for which this is true. */
  readonly filter: RowFunction | null;
  /** Whether the accumulator keeps the list of arguments, so that each row needs a new list. Otherwise all rows share one list. */
  readonly keepsArgs?: boolean;
}

/** The accumulators of one group, one for each function. */
export type Accumulators = unknown[];

export class Aggregates {
  readonly calls: readonly AggregateCall[];
  /** For each function, the list in which it gets its arguments. All rows use the same list. */
  readonly #args: readonly unknown[][];

  constructor(calls: readonly AggregateCall[]) {
    this.calls = calls;
    this.#args = calls.map(({ args }) => new Array<unknown>(args.length).fill(null));
  }

  /** Whether all functions can remove rows from their accumulators, as deletes and updates need it. */
  get canRetract(): boolean {
    return this.calls.every(({ aggregation }) => aggregation.retract !== null);
  }

  create(): Accumulators {
    return this.calls.map(({ aggregation }) => aggregation.create());
  }

  add(accumulators: Accumulators, row: Row): void {
    for (let at = 0; at < this.calls.length; at++) {
      const { aggregation, filter } = this.calls[at]!;
      if (filter !== null && filter(row) !== true) continue;
      accumulators[at] = aggregation.add(accumulators[at], this.#argsOf(at, row));
    }
  }

  /** Removes a row that was added to the accumulators before. */
  retract(accumulators: Accumulators, row: Row): void {
    for (let at = 0; at < this.calls.length; at++) {
      const { aggregation, filter } = this.calls[at]!;
      if (filter !== null && filter(row) !== true) continue;
      accumulators[at] = aggregation.retract!(accumulators[at], this.#argsOf(at, row));
    }
  }

  /** Adds all rows that are in the accumulators `other`. These do not change. */
  merge(accumulators: Accumulators, other: Accumulators): void {
    for (let at = 0; at < this.calls.length; at++)
      accumulators[at] = this.calls[at]!.aggregation.merge(accumulators[at], other[at]);
  }

  /** Returns the result of the aggregate function with the index `at`. */
  result(accumulators: Accumulators, at: number): unknown {
    return this.calls[at]!.aggregation.result(accumulators[at]);
  }

  #argsOf(at: number, row: Row): Row {
    const { args, keepsArgs } = this.calls[at]!;
    const values = keepsArgs === true ? new Array<unknown>(args.length) : this.#args[at]!;
    for (let arg = 0; arg < args.length; arg++) values[arg] = args[arg]!(row);
    return values;
  }
}
