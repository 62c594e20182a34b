// Computes the aggregates of one row after the other in batch mode, each over the row's frame. The frames of
// neighbouring rows overlap, so most of the work is done only once.
import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import type { Work } from "../base/backlog.ts";
import type { Row } from "../base/row.ts";
import { type FrameOptions, frameAt, type RowPlace } from "./frame.ts";
import type { RowList } from "./partition-rows.ts";

/** A rounded result keeps the rounding errors of its largest value. Once it is so many times smaller, they would show. */
const shrinkageMax = 1024;
/** No sum of numbers up to this size overflows, not even as a FLOAT. */
const ordinarySizeMax = 1e28;

export class FrameAggregates {
  accumulators: Accumulators;
  readonly #options: FrameOptions & { readonly aggregates: Aggregates };
  /** The functions that compute in floating point, each with its largest result since the accumulators were created. */
  readonly #rounded: { readonly call: number; peak: number }[];
  #from = 0;
  /** The index after the last row that was added to the accumulators. */
  #end = 0;

  constructor(options: FrameOptions & { readonly aggregates: Aggregates }) {
    const { aggregates } = options;
    this.#options = options;
    this.accumulators = aggregates.create();
    this.#rounded = aggregates.calls.flatMap(({ aggregation }, call) =>
      aggregation.isRounded === true ? [{ call, peak: 0 }] : [],
    );
  }

  *moveTo(place: RowPlace): Work {
    const { aggregates } = this.#options;
    const [from, last] = frameAt(place, this.#options);
    const isAhead = from >= this.#from && last + 1 >= this.#end;
    if (!isAhead || from >= this.#end || (from > this.#from && !aggregates.canRetract)) this.#restartAt(from);
    yield* this.#addUpTo(last, place.rows);
    for (; this.#from < from && !this.#isExtreme(place.rows.at(this.#from)!); this.#from++)
      yield aggregates.retract(this.accumulators, place.rows.at(this.#from)!);
    if (this.#from < from || this.#rounded.some(({ call, peak }) => peak > shrinkageMax * this.#sizeOf(call))) {
      this.#restartAt(from);
      yield* this.#addUpTo(last, place.rows);
    }
    for (const each of this.#rounded) each.peak = Math.max(each.peak, this.#sizeOf(each.call));
  }

  *#addUpTo(last: number, rows: RowList): Work {
    for (; this.#end <= last; this.#end++) yield this.#options.aggregates.add(this.accumulators, rows.at(this.#end)!);
  }

  /** Whether the row can make a result NaN or infinite, which no subtraction undoes. */
  #isExtreme(row: Row): boolean {
    return this.#rounded.some(({ call }) => {
      const { args, filter } = this.#options.aggregates.calls[call]!;
      if (filter !== null && filter(row) !== true) return false;
      const size = Math.abs(Number(args[0]!(row)));
      return Number.isNaN(size) || size > ordinarySizeMax;
    });
  }

  #restartAt(from: number): void {
    this.accumulators = this.#options.aggregates.create();
    this.#from = from;
    this.#end = from;
    for (const each of this.#rounded) each.peak = 0;
  }

  #sizeOf(call: number): number {
    return Math.abs(Number(this.#options.aggregates.result(this.accumulators, call)));
  }
}
