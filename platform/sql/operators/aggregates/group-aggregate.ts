// GROUP BY: keeps the accumulators of each group, and sends the group's result row whenever it has changed.
import { finish } from "../base/backlog.ts";
import { areEqual, keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowKind, rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";
import { onePerKey } from "../state/record-groups.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import type { Accumulators, Aggregates } from "./aggregates.ts";
import { LargeParts } from "./large-parts.ts";

export interface GroupAggregateOptions {
  /** The columns of GROUP BY. A result row begins with their values. The results of the aggregate functions follow. */
  readonly groupBy: readonly number[];
  readonly aggregates: Aggregates;
  /** Whether the input can delete and update rows. A group is then deleted together with its last row. */
  readonly retracts: boolean;
  /** Whether an update is sent as two rows, -U with the old values and then +U. If false, only +U is sent. */
  readonly sendsBefore: boolean;
  readonly ttlMs: number;
  /** Whether groups are sent only once, at the end of the input, as in batch mode. Without GROUP BY there is then always one row, even for an empty input. */
  readonly isBatch: boolean;
  /**
   * For an input with one row in each group. `all`: the update of a row is sent as -U and +U. `after`: as +U alone.
   * Missing: it is sent as -D and +I, because the group ends and begins again.
   */
  readonly keptUpdates?: "all" | "after" | undefined;
}

/** In batch mode without GROUP BY: the value of `count` after the result was sent. */
const sentCount = -1;

/** A group, with the result row that was last sent for it. */
export class Group extends StateRecord {
  accumulators: Accumulators;
  row: Row;
  /** How many rows the group has. Used only if the input can delete and update rows. */
  count: number;

  constructor(accumulators: Accumulators, row: Row, count: number) {
    super();
    this.accumulators = accumulators;
    this.row = row;
    this.count = count;
  }
}

export class GroupAggregate extends SingleInput {
  protected readonly options: GroupAggregateOptions;
  protected readonly groups = new Map<RowKey, Group>();
  protected readonly state: StateTable<Group>;
  protected readonly keyOf: (row: Row) => RowKey;
  readonly #keyOfResult: (row: Row) => RowKey;
  readonly #large: LargeParts;
  readonly #groupOf = ([accumulators, row, count]: readonly unknown[]): Group => {
    this.#large.attach(accumulators as Accumulators, () => this.#keyOfResult(row as Row));
    return new Group(accumulators as Accumulators, row as Row, count as number);
  };

  constructor(options: GroupAggregateOptions) {
    super();
    this.options = options;
    this.keyOf = keyOfColumns(options.groupBy);
    this.#keyOfResult = keyOfColumns([...options.groupBy.keys()]);
    const keyOf = ([, row]: readonly unknown[]): RowKey => this.#keyOfResult(row as Row);
    this.state = new StateTable<Group>(this, {
      ttlMs: options.ttlMs,
      all: () => this.groups.values(),
      save: ({ accumulators, count, row }) => [accumulators, row, count],
      load: (values) => {
        const group = this.#groupOf(values);
        this.groups.set(this.#keyOfResult(group.row), group);
        return group;
      },
      make: this.#groupOf,
      forget: (group) => this.#forget(this.#keyOfResult(group.row), group),
      keyOf,
      clear: () => this.groups.clear(),
      // Each row would load the only group again.
      groups: options.groupBy.length === 0 ? undefined : { ...onePerKey(this.groups, keyOf), mayBeLarge: true },
    });
    this.#large = new LargeParts(this, options.aggregates, { merges: false });
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const key = this.keyOf(row);
    const group = this.find(key);
    this.apply(key, group, kind, row);
    const work = group === undefined || group.id < 0 ? null : this.#large.adjust(group.accumulators, key, group.count);
    if (work !== null) this.backlog.run(work);
  }

  /** `group`: that of the row, if it has one already. */
  protected apply(key: RowKey, group: Group | undefined, kind: RowKind, row: Row): void {
    if (group === undefined) {
      // The group is new. Or, if the row is a deleted one, the group's state has expired, and there is nothing to subtract the row from.
      if (!isRemoval(kind)) this.begin(key, row, this.options.keptUpdates === undefined ? rowKinds.insert : kind);
      return;
    }
    this.addTo(group, kind, row);
    if (this.options.isBatch) return;
    if (this.options.retracts && group.count === 0)
      this.end(key, group, this.options.keptUpdates === undefined ? rowKinds.delete : kind);
    else this.sendChange(group, group.row);
  }

  protected override advance(time: number): void {
    if (this.options.isBatch && time === endOfInput) this.release(this.#sendAll(), time);
    else super.advance(time);
  }

  protected find(key: RowKey): Group | undefined {
    this.state.use(key);
    const group = this.groups.get(key);
    if (group === undefined || !this.state.hasExpired(group)) return group;
    this.remove(key, group);
    return undefined;
  }

  protected remove(key: RowKey, group: Group): void {
    this.#forget(key, group);
    this.state.remove(group);
  }

  #forget(key: RowKey, { accumulators }: Group): void {
    this.groups.delete(key);
    finish(this.#large.release(accumulators));
  }

  protected begin(key: RowKey, row: Row, kind: RowKind = rowKinds.insert): Group {
    const { aggregates, groupBy, isBatch } = this.options;
    const accumulators = aggregates.create();
    aggregates.add(accumulators, row);
    const result = groupBy.map((column) => row[column]);
    if (!isBatch)
      for (let call = 0; call < aggregates.calls.length; call++) result.push(aggregates.result(accumulators, call));
    const group = new Group(accumulators, result, 1);
    this.groups.set(key, group);
    this.state.add(group);
    if (!isBatch) this.sendFirst(group, kind);
    return group;
  }

  protected sendFirst(group: Group, kind: RowKind): void {
    this.output.onRow(kind, group.row);
  }

  protected addTo(group: Group, kind: RowKind, row: Row): void {
    const { aggregates } = this.options;
    if (isRemoval(kind)) {
      aggregates.retract(group.accumulators, row);
      group.count--;
    } else {
      aggregates.add(group.accumulators, row);
      group.count++;
    }
    this.state.change(group);
  }

  /** Deletes a group after its last row was deleted. */
  protected end(key: RowKey, group: Group, kind: RowKind = rowKinds.delete): void {
    this.remove(key, group);
    if (kind === rowKinds.delete || this.options.keptUpdates === "all") this.output.onRow(kind, group.row);
  }

  /**
   * Sends the group's new result row if it differs from `old`. If state has a time to live, equal rows are sent too, because they renew the state of later
   * operators.
   */
  protected sendChange(group: Group, old: Row): void {
    group.row = this.resultOf(group, old);
    if (group.row === old && !this.state.hasTimeToLive) return;
    if (this.options.sendsBefore) this.output.onRow(rowKinds.updateBefore, old);
    this.output.onRow(rowKinds.updateAfter, group.row);
  }

  /** Computes the group's result row. If no value differs from those in `old`, returns the object `old` itself. */
  protected resultOf(group: Group, old: Row): Row {
    const { aggregates, groupBy } = this.options;
    let row: unknown[] | null = null;
    for (let call = 0, at = groupBy.length; call < aggregates.calls.length; call++, at++) {
      const value = aggregates.result(group.accumulators, call);
      if (areEqual(value, old[at])) continue;
      row ??= old.slice();
      row[at] = value;
    }
    return row ?? old;
  }

  *#sendAll(): Generator<void, void> {
    const { aggregates, groupBy } = this.options;
    const isWhole = groupBy.length === 0;
    if (isWhole && this.groups.size === 0) {
      const empty = new Group(aggregates.create(), [], 0);
      this.groups.set(this.#keyOfResult(empty.row), empty);
      this.state.add(empty);
    }
    for (const { accumulators, count, row } of this.state.everywhere(this.#groupOf)) {
      if (count === sentCount) continue;
      const results = aggregates.calls.map((_, call) => aggregates.result(accumulators, call));
      this.output.onRow(rowKinds.insert, [...row, ...results]);
      yield;
    }
    // If the process is killed after the last checkpoint, the next one comes to the end of the input again, and finds no rows. Without GROUP BY, it would send
    // a result for an empty input. So the group stays in the state, and says that its result was sent.
    if (isWhole) for (const group of this.groups.values()) group.count = sentCount;
    else this.state.clear();
    this.#large.clear();
  }
}
