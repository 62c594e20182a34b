// OVER in batch mode: waits for all rows before it computes the first result. So every frame and every function is possible, also those that look at later
// rows.
import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import type { Work } from "../base/backlog.ts";
import { areKeysEqual, compareKeys, keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";
import type { ScratchStore } from "../state/scratch-store.ts";
import { SortedRows } from "../state/sorted-rows.ts";
import { type FrameOptions, frameAt, type RowPlace } from "./frame.ts";
import { PagedRows, type RowList } from "./partition-rows.ts";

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
  readonly #rows: SortedRows;

  constructor(options: BatchOverOptions) {
    super();
    this.#options = options;
    const keyOf = keyOfColumns(options.partitionBy);
    this.#keyOf = keyOf;
    this.#rows = new SortedRows(
      this,
      (one, other) => compareKeys(keyOf(one), keyOf(other)) || options.order(one, other),
    );
  }

  override onRow(kind: RowKind, row: Row): void {
    this.#rows.add(kind, row);
  }

  protected override advance(time: number): void {
    if (time === endOfInput) this.release(this.#sendAll(), time);
    else super.advance(time);
  }

  *#sendAll(): Work {
    const { scratch } = this.#rows;
    yield* scratch === null ? this.#answerFromMemory() : this.#answerFromDisk(scratch);
    this.#rows.clear();
  }

  /** The partitions come in the order of their first rows. */
  *#answerFromMemory(): Work {
    const partitions = new Map<RowKey, Row[]>();
    for (const { row } of this.#rows.inMemory) {
      const key = this.#keyOf(row);
      if (partitions.get(key)?.push(row) === undefined) partitions.set(key, [row]);
    }
    for (const rows of partitions.values()) yield* this.#answer(rows.sort(this.#options.order));
  }

  *#answerFromDisk(scratch: ScratchStore): Work {
    const sorted = this.#rows.sorted()[Symbol.iterator]();
    for (let next = sorted.next(); next.done !== true;) {
      const key = this.#keyOf(next.value.row);
      const rows = new PagedRows(scratch, this.inlineCountMax);
      for (; next.done !== true && areKeysEqual(this.#keyOf(next.value.row), key); next = sorted.next())
        yield rows.push(next.value.row);
      yield* this.#answer(rows);
      rows.remove();
    }
  }

  *#answer(rows: RowList): Work {
    const { aggregates, calls, order } = this.#options;
    const frames = new FrameAggregates(this.#options);
    const place = { rows, at: 0, firstEqual: 0, afterEqual: 0, distinctCount: 0 };
    for (; place.at < rows.length; place.at++) {
      const row = rows.at(place.at)!;
      if (place.at === place.afterEqual) {
        place.firstEqual = place.afterEqual++;
        place.distinctCount++;
        while (place.afterEqual < rows.length && order(rows.at(place.afterEqual)!, row) === 0) yield place.afterEqual++;
      }
      if (aggregates.calls.length > 0) yield* frames.moveTo(place);
      const results = calls.map((call) =>
        typeof call === "number" ? aggregates.result(frames.accumulators, call) : placeResult(call, place),
      );
      yield this.output.onRow(rowKinds.insert, [...row, ...results]);
    }
  }
}

/**
 * Computes the aggregates of one row after the other, each over the row's frame. The frames of neighbouring rows overlap, so most of the work is done only
 * once.
 */
class FrameAggregates {
  accumulators: Accumulators;
  readonly #options: BatchOverOptions;
  #from = 0;
  /** The index after the last row that was added to the accumulators. */
  #end = 0;

  constructor(options: BatchOverOptions) {
    this.#options = options;
    this.accumulators = options.aggregates.create();
  }

  *moveTo(place: RowPlace): Work {
    const { aggregates } = this.#options;
    const [from, last] = frameAt(place, this.#options);
    const isAhead = from >= this.#from && last + 1 >= this.#end;
    if (!isAhead || from >= this.#end || (from > this.#from && !aggregates.canRetract)) {
      this.accumulators = aggregates.create();
      this.#from = from;
      this.#end = from;
    }
    for (; this.#end <= last; this.#end++) yield aggregates.add(this.accumulators, place.rows.at(this.#end)!);
    for (; this.#from < from; this.#from++) yield aggregates.retract(this.accumulators, place.rows.at(this.#from)!);
  }
}

interface Places extends RowPlace {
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
      return tileOf(at, rows.length, Number(args[0]!(rows.at(at)!)));
  }
  const distance = args[1] === undefined ? 1 : Number(args[1](rows.at(at)!));
  const otherAt = name === "LAG" ? at - distance : at + distance;
  const other = Number.isInteger(otherAt) && otherAt >= 0 ? rows.at(otherAt) : undefined;
  if (other !== undefined) return args[0]!(other);
  return args[2]?.(rows.at(at)!) ?? null;
}

/** NTILE: returns the number of the row's tile. If the rows cannot be divided evenly, the first tiles have one row more. */
function tileOf(at: number, rowCount: number, tileCount: number): number {
  const small = Math.floor(rowCount / tileCount);
  const largeCount = rowCount % tileCount;
  const inLarge = largeCount * (small + 1);
  return at < inLarge ? Math.floor(at / (small + 1)) + 1 : largeCount + Math.floor((at - inLarge) / small) + 1;
}
