// OVER in batch mode: waits for all rows before it computes the first result. So every frame and every function is possible, also those that look at later
// rows.
import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";
import { type FrameOptions, frameAt } from "./frame.ts";

/** A function whose result depends on the row's place in its partition and not on a frame, such as RANK. */
export interface PlaceFunction {
  readonly name: "ROW_NUMBER" | "RANK" | "DENSE_RANK" | "PERCENT_RANK" | "CUME_DIST" | "NTILE" | "LAG" | "LEAD";
  readonly args: readonly RowFunction[];
}

export interface BatchOverOptions extends FrameOptions {
  readonly partitionBy: readonly number[];
  /**
   * The results that are appended to each row. A number is the index of a function in `aggregates`. A `PlaceFunction` computes its result from the row's place
   * in the partition.
   */
  readonly calls: readonly (number | PlaceFunction)[];
  readonly aggregates: Aggregates;
}

export class BatchOver extends SingleInput {
  readonly #options: BatchOverOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #partitions = new Map<RowKey, Row[]>();
  #rowCount = 0;
  readonly #gauge = this.gaugeOfRows(() => this.#rowCount);

  constructor(options: BatchOverOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
  }

  override onRow(_kind: RowKind, row: Row): void {
    const key = this.#keyOf(row);
    const rows = this.#partitions.get(key);
    if (rows === undefined) this.#partitions.set(key, [row]);
    else rows.push(row);
    this.#rowCount++;
    this.#gauge.onAdded(row);
  }

  protected override advance(time: number): void {
    if (time === endOfInput) {
      for (const rows of this.#partitions.values()) this.#answer(rows.sort(this.#options.order));
      this.#partitions.clear();
      this.#rowCount = 0;
    }
    super.advance(time);
  }

  #answer(rows: readonly Row[]): void {
    const { aggregates, calls, order } = this.#options;
    const frames = new FrameAggregates(rows, this.#options);
    // The rows that are equal to the current one by ORDER BY: from `firstEqual` up to, but not including, `afterEqual`.
    let firstEqual = 0;
    let afterEqual = 0;
    let distinctCount = 0;
    for (const [at, row] of rows.entries()) {
      if (at === afterEqual) {
        firstEqual = at;
        distinctCount++;
        while (afterEqual < rows.length && order(rows[afterEqual]!, row) === 0) afterEqual++;
      }
      const places = { rows, at, firstEqual, afterEqual, distinctCount };
      const accumulators = aggregates.calls.length > 0 ? frames.at(at) : [];
      const results = calls.map((call) =>
        typeof call === "number" ? aggregates.result(accumulators, call) : placeResult(call, places),
      );
      this.output.onRow(rowKinds.insert, [...row, ...results]);
    }
  }
}

/**
 * Computes the aggregates of one row after the other, each over the row's frame. The frames of neighbouring rows overlap, so most of the work is done only
 * once.
 */
class FrameAggregates {
  readonly #rows: readonly Row[];
  readonly #options: BatchOverOptions;
  #accumulators: Accumulators;
  #from = 0;
  /** The index after the last row that was added to the accumulators. */
  #end = 0;

  constructor(rows: readonly Row[], options: BatchOverOptions) {
    this.#rows = rows;
    this.#options = options;
    this.#accumulators = options.aggregates.create();
  }

  at(at: number): Accumulators {
    const { aggregates } = this.#options;
    const [from, last] = frameAt(this.#rows, at, this.#options);
    const isAhead = from >= this.#from && last + 1 >= this.#end;
    if (!isAhead || from >= this.#end || (from > this.#from && !aggregates.canRetract)) {
      this.#accumulators = aggregates.create();
      this.#from = from;
      this.#end = from;
    }
    for (; this.#end <= last; this.#end++) aggregates.add(this.#accumulators, this.#rows[this.#end]!);
    for (; this.#from < from; this.#from++) aggregates.retract(this.#accumulators, this.#rows[this.#from]!);
    return this.#accumulators;
  }
}

interface Places {
  readonly rows: readonly Row[];
  readonly at: number;
  readonly firstEqual: number;
  readonly afterEqual: number;
  /** How many different values of ORDER BY there are up to this row: the result of DENSE_RANK. */
  readonly distinctCount: number;
}

function placeResult({ args, name }: PlaceFunction, places: Places): unknown {
  const { afterEqual, at, distinctCount, firstEqual, rows } = places;
  switch (name) {
    case "ROW_NUMBER":
      return at + 1;
    case "RANK":
      return firstEqual + 1;
    case "DENSE_RANK":
      return distinctCount;
    case "PERCENT_RANK":
      return rows.length === 1 ? 0 : firstEqual / (rows.length - 1);
    case "CUME_DIST":
      return afterEqual / rows.length;
    case "NTILE":
      return tileOf(at, rows.length, Number(args[0]!(rows[at]!)));
  }
  const distance = args[1] === undefined ? 1 : Number(args[1](rows[at]!));
  const other = rows[name === "LAG" ? at - distance : at + distance];
  if (other !== undefined) return args[0]!(other);
  return args[2]?.(rows[at]!) ?? null;
}

/** NTILE: returns the number of the row's tile. If the rows cannot be divided evenly, the first tiles have one row more. */
function tileOf(at: number, rowCount: number, tileCount: number): number {
  const small = Math.floor(rowCount / tileCount);
  const largeCount = rowCount % tileCount;
  const inLarge = largeCount * (small + 1);
  return at < inLarge ? Math.floor(at / (small + 1)) + 1 : largeCount + Math.floor((at - inLarge) / small) + 1;
}
