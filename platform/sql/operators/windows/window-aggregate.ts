// GROUP BY window_start, window_end: aggregates the rows of each window. The results of a window are sent once, when the watermark closes it.

import { sum } from "@blumfeld/core/base";
import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { LargeParts } from "../aggregates/large-parts.ts";
import type { Work } from "../base/backlog.ts";
import { areKeysEqual, keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import type { RecordGroups } from "../state/record-groups.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { TimeQueue } from "../state/time-queue.ts";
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

type Totals = Pick<SliceGroup, "groupBy" | "accumulators" | "count">;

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
  readonly #keyOfGroup: RowFunction<RowKey>;
  readonly #large: LargeParts;
  readonly #make = ([slice, groupBy, accumulators, count]: readonly unknown[]): SliceGroup => {
    this.#large.attach(accumulators as Accumulators, () => this.#keyOfGroup(groupBy as Row));
    return new SliceGroup(slice as number, groupBy as Row, accumulators as Accumulators, count as number);
  };

  constructor(options: WindowAggregateOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.groupBy);
    const keyOfGroup = keyOfColumns([...options.groupBy.keys()]);
    this.#keyOfGroup = keyOfGroup;
    const slices = this.#slices;
    const groups: RecordGroups = {
      keyOf: ([slice]) => slice as number,
      memberOf: ([, groupBy]) => keyOfGroup(groupBy as Row),
      mayBeLarge: true,
      clear: () => {
        for (const slice of this.#slices.values()) slice.clear();
      },
    };
    this.#state = new StateTable<SliceGroup>(this, {
      ttlMs: 0,
      *all() {
        for (const slice of slices.values()) yield* slice.values();
      },
      save: ({ accumulators, count, groupBy, slice }) => [slice, groupBy, accumulators, count],
      keyOf: ([, groupBy]) => keyOfGroup(groupBy as Row),
      groups,
      load: (values) => {
        const group = this.#make(values);
        this.#slice(group.slice).set(keyOfGroup(group.groupBy), group);
        return group;
      },
    });
    this.#large = new LargeParts(this, options.aggregates, { merges: options.windows.kind !== "TUMBLE" });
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
    const work = this.#large.adjust(group.accumulators, key, group.count);
    if (work !== null) this.backlog.run(work);
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time)) this.release(this.#closeUntil(time), time);
    else super.advance(time);
  }

  *#closeUntil(time: number): Work {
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

  *#close({ end, slices }: OpenWindow): Work {
    const { aggregates, hasOwnStart, retracts, windows, zone } = this.#options;
    this.#open.delete(end);
    const ordered = [...slices].sort((one, other) => one - other);
    const start = windows.startOf(end, ordered[0]!);
    const closesAt = zone.closesAt(end);
    const send = ({ accumulators, count, groupBy }: Totals): void => {
      if (retracts && count <= 0) return;
      const row = groupBy.slice();
      const ownStart = hasOwnStart ? row.pop() : start;
      for (let call = 0; call < aggregates.calls.length; call++) row.push(aggregates.result(accumulators, call));
      row.push(ownStart, end, closesAt);
      this.output.onRow(rowKinds.insert, row);
    };
    if (windows.kind === "CUMULATE") for (const slice of ordered.splice(1)) yield* this.#fold(slice, ordered[0]!);
    const ending = ordered.filter((slice) => windows.endsOf(slice).at(-1) === end);
    if (ordered.length === 1 && ending.length === 1) return yield* this.#removeSlice(ending[0]!, send);
    if (ordered.length === 1) for (const group of this.#groupsOf(ordered[0]!)) yield send(group);
    else if (this.#state.hasRecordsOnDisk || this.#large.hasSets)
      for (const groups of this.#byKey(ordered)) yield* this.#sendMerged(groups, send);
    else for (const totals of this.#mergeInMemory(ordered)) yield send(totals);
    for (const slice of ending) yield* this.#removeSlice(slice, () => {});
  }

  *#groupsOf(slice: number): Iterable<SliceGroup> {
    yield* this.#state.onDisk(slice, this.#make);
    yield* this.#slices.get(slice)!.values();
  }

  *#removeSlice(end: number, onGroup: (group: SliceGroup) => void): Work {
    for (const group of this.#groupsOf(end)) {
      this.#state.remove(group);
      yield onGroup(group);
      const work = this.#large.release(group.accumulators);
      if (work !== null) yield* work;
    }
    this.#slices.delete(end);
  }

  /** For each key, returns its groups in these slices, in the order of the slices. */
  *#byKey(slices: readonly number[]): Iterable<SliceGroup[]> {
    const inMemory = new Map<RowKey, SliceGroup[]>();
    for (const slice of slices)
      for (const [key, group] of this.#slices.get(slice)!)
        if (inMemory.get(key)?.push(group) === undefined) inMemory.set(key, [group]);
    const keyOf = ({ groupBy }: SliceGroup): RowKey => this.#keyOfGroup(groupBy);
    for (const [key, onDisk] of adjacentByKey(this.#state.eachOnDisk(slices, this.#make), keyOf)) {
      yield [...onDisk, ...(inMemory.get(key) ?? [])].sort((one, other) => one.slice - other.slice);
      inMemory.delete(key);
    }
    yield* inMemory.values();
  }

  /** The groups themselves do not change, because later windows contain some of their slices too. */
  *#sendMerged(groups: readonly SliceGroup[], send: (totals: Totals) => void): Work {
    const { groupBy } = groups[0]!;
    if (groups.length === 1) return yield send(groups[0]!);
    const accumulators = this.#options.aggregates.create();
    for (const group of groups) yield* this.#large.merge(accumulators, group.accumulators, this.#keyOfGroup(groupBy));
    yield send({ groupBy, accumulators, count: sum(groups, ({ count }) => count) });
    yield* this.#large.release(accumulators) ?? [];
  }

  /** Like `#byKey` and `#sendMerged` together, without a list and a generator for each key. */
  #mergeInMemory(slices: readonly number[]): Iterable<Totals> {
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
    return merged.values();
  }

  /**
   * Merges a slice into the first one of its window. Only for CUMULATE: there, every later window with the same start contains both slices, so they are not
   * needed separately any more.
   */
  *#fold(end: number, first: number): Work {
    const whole = this.#slices.get(first)!;
    for (const group of this.#groupsOf(end)) {
      const key = this.#keyOfGroup(group.groupBy);
      const known = whole.get(key) ?? this.#state.memberOnDisk(first, key, this.#make);
      if (known === undefined) {
        if (!this.#state.isOnDisk(group)) whole.set(key, group);
        this.#state.move(group, () => {
          group.slice = first;
        });
      } else {
        yield* this.#large.merge(known.accumulators, group.accumulators, key);
        known.count += group.count;
        this.#state.change(known);
        this.#state.remove(group);
        yield* this.#large.release(group.accumulators) ?? [];
      }
      yield;
    }
    this.#slices.delete(end);
    for (const open of this.#open.values()) open.slices.delete(end);
  }
}

function* adjacentByKey<Item>(items: Iterable<Item>, keyOf: (item: Item) => RowKey): Iterable<[RowKey, Item[]]> {
  let run: [RowKey, Item[]] | null = null;
  for (const item of items) {
    const key = keyOf(item);
    if (run !== null && areKeysEqual(run[0], key)) run[1].push(item);
    else {
      if (run !== null) yield run;
      run = [key, [item]];
    }
  }
  if (run !== null) yield run;
}
