// GROUP BY window_start, window_end: aggregates the rows of each window. The results of a window are sent once, when the watermark closes it.

import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
import type { RecordGroups } from "../state/record-groups.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import type { FixedWindows, WindowZone } from "./windows.ts";

export interface WindowAggregateOptions {
  /**
   * The columns of GROUP BY, except those with the window's start and end. A result row has their values, then the results of the aggregate functions, and then
   * the start, the end and the last millisecond of the window.
   */
  readonly groupBy: readonly number[];
  readonly aggregates: Aggregates;
  readonly windows: FixedWindows;
  readonly zone: WindowZone;
  /** Returns the event time in milliseconds since 1970. Null: the row has none, so it belongs to no window. */
  readonly timeOf: RowFunction<number | null>;
  /** Whether the input can delete and update rows. Groups that have no rows left are then not sent. */
  readonly retracts: boolean;
  /** Whether an earlier operator has already assigned the rows to windows. The last column of `groupBy` is then the start of the window. */
  readonly hasOwnStart: boolean;
}

/** The rows of one group in one slice, aggregated. A slice is a stretch of time of which windows are made. */
class SliceGroup extends StateRecord {
  /** The time at which the slice ends. A slice is a stretch of time from which windows are made, and this time identifies it. */
  slice: number;
  readonly groupBy: Row;
  accumulators: Accumulators;
  count: number;

  constructor(slice: number, groupBy: Row, accumulators: Accumulators, count: number) {
    super();
    this.slice = slice;
    this.groupBy = groupBy;
    this.accumulators = accumulators;
    this.count = count;
  }
}

const sliceGroupOf = ([slice, groupBy, accumulators, count]: readonly unknown[]): SliceGroup =>
  new SliceGroup(slice as number, groupBy as Row, accumulators as Accumulators, count as number);

type Slice = Map<RowKey, SliceGroup>;

/**
 * A window that is not closed yet. Its time is divided into slices, and rows are aggregated for each slice. `slices` contains the ends of the slices that have
 * rows.
 */
interface OpenWindow {
  readonly end: number;
  readonly slices: Set<number>;
}

export class WindowAggregate extends SingleInput {
  readonly #options: WindowAggregateOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #slices = new Map<number, Slice>();
  readonly #open = new Map<number, OpenWindow>();
  readonly #due = new TimeQueue<OpenWindow>();
  readonly #state: StateTable<SliceGroup>;

  constructor(options: WindowAggregateOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.groupBy);
    const keyOfGroup = keyOfColumns([...options.groupBy.keys()]);
    const groups: RecordGroups = {
      keyOf: ([slice]) => slice as number,
      memberOf: ([, groupBy]) => keyOfGroup(groupBy as Row),
      mayBeLarge: true,
      // A row needs only one member of a slice.
      isInMemory: () => false,
      clear: () => {
        for (const slice of this.#slices.values()) slice.clear();
      },
    };
    this.#state = new StateTable<SliceGroup>(this, {
      ttlMs: 0,
      all: () => [...this.#slices.values()].flatMap((slice) => [...slice.values()]),
      save: ({ accumulators, count, groupBy, slice }) => [slice, groupBy, accumulators, count],
      keyOf: ([, groupBy]) => keyOfGroup(groupBy as Row),
      // The other windows merge the groups of several slices.
      groups: options.windows.kind === "TUMBLE" ? groups : undefined,
      load: (values) => {
        const group = sliceGroupOf(values);
        this.#slice(group.slice).set(keyOfGroup(group.groupBy), group);
        return group;
      },
    });
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const { aggregates, groupBy, timeOf, windows, zone } = this.#options;
    const time = timeOf(row);
    if (time === null) return this.drop("nullTime");
    const end = windows.sliceOf(zone.toLocal(time));
    if (this.noteLate(!this.#isOpen(end))) return this.drop("late");
    const slice = this.#slice(end);
    const key = this.#keyOf(row);
    if (this.#state.hasRecordsOnDisk && !slice.has(key)) this.#state.useMember(end, key);
    let group = slice.get(key);
    if (group === undefined) {
      group = new SliceGroup(
        end,
        groupBy.map((column) => row[column]),
        aggregates.create(),
        0,
      );
      slice.set(key, group);
      this.#state.add(group);
    } else this.#state.change(group);
    if (isRemoval(kind)) {
      aggregates.retract(group.accumulators, row);
      group.count--;
    } else {
      aggregates.add(group.accumulators, row);
      group.count++;
    }
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time)) this.release(this.#closeUntil(time), time);
    else super.advance(time);
  }

  *#closeUntil(time: number): Generator<void, void> {
    for (const { what: window } of this.#due.takeUntil(time)) yield* this.#close(window);
  }

  /** Whether any window that contains this slice is not closed yet. A slice is a stretch of time from which windows are made. */
  #isOpen(slice: number): boolean {
    const { windows, zone } = this.#options;
    if (zone.closesAt(slice) > this.watermark) return true;
    return windows.endsOf(slice).some((end) => zone.closesAt(end) > this.watermark);
  }

  /**
   * Returns the groups of the slice that ends at `end`. (A window consists of slices, and windows that overlap share them.) A new slice is added to all of its
   * windows that are not closed yet.
   */
  #slice(end: number): Slice {
    let slice = this.#slices.get(end);
    if (slice !== undefined) return slice;
    slice = new Map();
    this.#slices.set(end, slice);
    const { windows, zone } = this.#options;
    for (const windowEnd of windows.endsOf(end)) {
      const closesAt = zone.closesAt(windowEnd);
      if (closesAt <= this.watermark) continue;
      let window = this.#open.get(windowEnd);
      if (window === undefined) {
        window = { end: windowEnd, slices: new Set() };
        this.#open.set(windowEnd, window);
        this.#due.add(closesAt, window);
      }
      window.slices.add(end);
    }
    return slice;
  }

  *#close({ end, slices }: OpenWindow): Generator<void, void> {
    const { aggregates, hasOwnStart, retracts, windows, zone } = this.#options;
    this.#open.delete(end);
    const ordered = [...slices].sort((one, other) => one - other);
    const groups = windows.kind === "CUMULATE" ? this.#fold(ordered) : this.#merge(ordered);
    const start = windows.startOf(end, ordered[0]!);
    const closesAt = zone.closesAt(end);
    const send = ({ accumulators, count, groupBy }: Pick<SliceGroup, "groupBy" | "accumulators" | "count">): void => {
      if (retracts && count <= 0) return;
      const row = groupBy.slice();
      const ownStart = hasOwnStart ? row.pop() : start;
      for (let call = 0; call < aggregates.calls.length; call++) row.push(aggregates.result(accumulators, call));
      row.push(ownStart, end, closesAt);
      this.output.onRow(rowKinds.insert, row);
    };
    for (const group of this.#state.onDisk(end, sliceGroupOf)) {
      this.#state.remove(group);
      yield send(group);
    }
    for (const group of groups.values()) yield send(group);
    for (const slice of ordered) if (windows.endsOf(slice).at(-1) === end) this.#removeSlice(slice);
  }

  #removeSlice(end: number): void {
    for (const group of this.#slices.get(end)?.values() ?? []) this.#state.remove(group);
    this.#slices.delete(end);
  }

  /**
   * Combines the groups of several slices. A slice is a part of a window. The slices themselves do not change, because later windows contain some of them too.
   */
  #merge(slices: readonly number[]): ReadonlyMap<RowKey, Pick<SliceGroup, "groupBy" | "accumulators" | "count">> {
    if (slices.length === 1) return this.#slices.get(slices[0]!)!;
    const { aggregates } = this.#options;
    const merged = new Map<RowKey, { groupBy: Row; accumulators: Accumulators; count: number; isOwn: boolean }>();
    for (const slice of slices)
      for (const [key, { accumulators, count, groupBy }] of this.#slices.get(slice)!) {
        const known = merged.get(key);
        if (known === undefined) {
          merged.set(key, { groupBy, accumulators, count, isOwn: false });
          continue;
        }
        if (!known.isOwn) {
          const own = aggregates.create();
          aggregates.merge(own, known.accumulators);
          known.accumulators = own;
          known.isOwn = true;
        }
        aggregates.merge(known.accumulators, accumulators);
        known.count += count;
      }
    return merged;
  }

  /**
   * Merges several slices into the first of them. A slice is a stretch of time from which windows are made. Only for CUMULATE: there, every later window with
   * the same start contains all these slices, so none of them is needed separately any more.
   */
  #fold([first, ...rest]: readonly number[]): Slice {
    const { aggregates } = this.#options;
    const whole = this.#slices.get(first!)!;
    for (const end of rest) {
      for (const [key, group] of this.#slices.get(end)!) {
        const known = whole.get(key);
        if (known === undefined) {
          group.slice = first!;
          whole.set(key, group);
          this.#state.change(group);
        } else {
          aggregates.merge(known.accumulators, group.accumulators);
          known.count += group.count;
          this.#state.change(known);
          this.#state.remove(group);
        }
      }
      this.#slices.delete(end);
      for (const open of this.#open.values()) open.slices.delete(end);
    }
    return whole;
  }
}
