// Computes the aggregates of one row after the other in batch mode, each over the row's frame. The frames of
// neighbouring rows overlap, so most of the work is done only once.
import { type Accumulators, type AggregateCall, Aggregates } from "../aggregates/aggregates.ts";
import type { Work } from "../base/backlog.ts";
import type { RowList } from "./partition-rows.ts";

/** The aggregates of a frame that moves over the rows of one partition. */
interface MovingFrame {
  readonly aggregates: Aggregates;
  readonly accumulators: Accumulators;
  /** `end` is the index after the frame's last row. */
  moveTo(rows: RowList, from: number, end: number): Work;
}

const isRounded = ({ aggregation }: AggregateCall): boolean => aggregation.isRounded === true;

export class FrameAggregates {
  readonly #frames: readonly MovingFrame[];
  /** For each call, the frame that computes it, and its index there. */
  readonly #places: readonly (readonly [MovingFrame, number])[];

  constructor({ calls }: Aggregates) {
    const exact = new RetractingFrame(new Aggregates(calls.filter((call) => !isRounded(call))));
    const rounded = new MergingFrame(new Aggregates(calls.filter(isRounded)));
    this.#frames = [exact, rounded].filter(({ aggregates }) => aggregates.calls.length > 0);
    this.#places = calls.map((call) => {
      const frame = isRounded(call) ? rounded : exact;
      return [frame, frame.aggregates.calls.indexOf(call)];
    });
  }

  *moveTo(rows: RowList, [from, last]: readonly [number, number]): Work {
    for (const frame of this.#frames) yield* frame.moveTo(rows, from, last + 1);
  }

  result(call: number): unknown {
    const [{ accumulators, aggregates }, index] = this.#places[call]!;
    return aggregates.result(accumulators, index);
  }
}

/** Takes the rows that leave the frame out of the accumulators again. */
class RetractingFrame implements MovingFrame {
  readonly aggregates: Aggregates;
  accumulators: Accumulators;
  #from = 0;
  #end = 0;

  constructor(aggregates: Aggregates) {
    this.aggregates = aggregates;
    this.accumulators = aggregates.create();
  }

  *moveTo(rows: RowList, from: number, end: number): Work {
    const { aggregates } = this;
    const isAhead = from >= this.#from && end >= this.#end;
    if (!isAhead || from >= this.#end || (from > this.#from && !aggregates.canRetract)) {
      this.accumulators = aggregates.create();
      this.#from = from;
      this.#end = from;
    }
    for (; this.#end < end; this.#end++) yield aggregates.add(this.accumulators, rows.at(this.#end)!);
    for (; this.#from < from; this.#from++) yield aggregates.retract(this.accumulators, rows.at(this.#from)!);
  }
}

/** Suffixes are kept for so many rows at the frame's start, and then for one row in so many. That bounds the memory. */
const blockRowCount = 1024;

/**
 * Never subtracts, because in floating point that cannot undo the addition of NaN, an infinity or a huge number. This is
 * the two-stack algorithm for sliding windows: the frame is a suffix of the rows before `#middle`, merged with the rows
 * from there on. A row is added at most three times, however wide the frame is.
 */
class MergingFrame implements MovingFrame {
  readonly aggregates: Aggregates;
  accumulators: Accumulators;
  #from = 0;
  #middle = 0;
  #end = 0;
  /** The rows from `#middle` to `#end`. */
  #newer: Accumulators;
  /** Each has the rows from its `from` to `#middle`. The longest is the last. */
  #suffixes: { readonly from: number; readonly accumulators: Accumulators }[] = [];

  constructor(aggregates: Aggregates) {
    this.aggregates = aggregates;
    this.#newer = aggregates.create();
    this.accumulators = this.#newer;
  }

  *moveTo(rows: RowList, from: number, end: number): Work {
    const isAhead = from >= this.#from && end >= this.#end;
    if (!isAhead || from >= this.#end) this.#splitAt(from);
    else if (from > this.#middle) this.#splitAt(this.#end);
    this.#from = from;
    for (; this.#end < end; this.#end++) yield this.aggregates.add(this.#newer, rows.at(this.#end)!);
    this.accumulators = this.#newer;
    if (from === this.#middle) return;
    yield* this.#computeSuffix(rows, from);
    this.accumulators = this.#merged(this.#suffixes.at(-1)!.accumulators, this.#newer);
  }

  #splitAt(middle: number): void {
    this.#middle = middle;
    this.#end = middle;
    this.#newer = this.aggregates.create();
    this.#suffixes = [];
  }

  /** Afterwards the last suffix begins at `from`. */
  *#computeSuffix(rows: RowList, from: number): Work {
    const suffixes = this.#suffixes;
    while (suffixes.length > 0 && suffixes.at(-1)!.from < from) suffixes.pop();
    const known = suffixes.at(-1) ?? { from: this.#middle, accumulators: this.aggregates.create() };
    if (known.from === from) return;
    const growing = this.#merged(known.accumulators);
    for (let at = known.from - 1; at >= from; at--) {
      yield this.aggregates.add(growing, rows.at(at)!);
      const isKept = at - from < blockRowCount || at % blockRowCount === 0;
      if (isKept) suffixes.push({ from: at, accumulators: this.#merged(growing) });
    }
  }

  #merged(...parts: readonly Accumulators[]): Accumulators {
    const merged = this.aggregates.create();
    for (const part of parts) this.aggregates.merge(merged, part);
    return merged;
  }
}
