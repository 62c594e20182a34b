// Sets of any size that count how often each value occurs. Each value is a record of its own, so a row reads, evicts and
// checkpoints only its own value.
import type { Work } from "../base/backlog.ts";
import type { RowKey } from "../base/keys.ts";
import { SpillingHeap } from "../state/spilling-heap.ts";
import { type StateOwner, StateRecord, StateTable } from "../state/state-table.ts";
import { Detached } from "../state/value-codec.ts";
import type { LargePart, LargeValues } from "./large-part.ts";

class CountedValue extends StateRecord {
  readonly set: CountedSet;
  readonly value: unknown;
  /** It is negative if a value was taken back before it was added. */
  count: number;

  constructor(set: CountedSet, value: unknown, count: number) {
    super();
    this.set = set;
    this.value = value;
    this.count = count;
  }
}

type QueuedValue = readonly [value: unknown, id: number];

interface SetOptions {
  readonly table: StateTable<CountedValue>;
  readonly values: LargeValues;
  readonly call: number;
  readonly rowKey: RowKey;
}

/** The estimate of a group's memory does not see the private fields, which the set's own table counts. */
export class CountedSet extends Detached implements LargePart {
  readonly #options: SetOptions;
  readonly #inMemory = new Map<RowKey, CountedValue>();
  /** The values whose counts are above 0. */
  readonly #heap: SpillingHeap<QueuedValue> | null;
  #size = 0;

  constructor(number: number, options: SetOptions) {
    super(number);
    this.#options = options;
    const { table, values } = options;
    const { isBefore } = values;
    this.#heap =
      isBefore === undefined
        ? null
        : new SpillingHeap({
            isBefore: (one, other) => isBefore(one[0], other[0]),
            evictedWith: table.heaps,
            isLive: ([value, id]) => {
              const key = values.keyOf(value);
              const record = this.#inMemory.get(key) ?? table.memberOnDisk(number, key, (saved) => this.make(saved));
              return record?.id === id && record.count > 0;
            },
          });
  }

  get size(): number {
    return this.#size;
  }

  get first(): unknown {
    return this.#heap!.first?.[0] ?? null;
  }

  get inMemory(): Map<RowKey, CountedValue> {
    return this.#inMemory;
  }

  change(value: unknown, by: number): number {
    const { table, values } = this.#options;
    const key = values.keyOf(value);
    let record = this.#inMemory.get(key);
    if (record === undefined && this.#size > this.#inMemory.size) record = table.useMember(this.number, key);
    const before = record?.count ?? 0;
    const count = before + by;
    if (record === undefined) {
      record = new CountedValue(this, value, count);
      this.#inMemory.set(key, record);
      this.#size++;
      table.add(record);
    } else if (count === 0) {
      this.#inMemory.delete(key);
      this.#size--;
      table.remove(record);
    } else {
      record.count = count;
      table.change(record);
    }
    if (before <= 0 && count > 0) this.#heap?.push([record.value, record.id]);
    else if (before > 0 && count <= 0) this.#heap?.onGone();
    return count;
  }

  /** The table may be evicted during the loop, but this set must not change. */
  *counts(): Iterable<readonly [value: unknown, count: number]> {
    const { table, values } = this.#options;
    const inMemory = new Map(this.#inMemory);
    for (const { count, value } of inMemory.values()) yield [value, count];
    if (inMemory.size === this.#size) return;
    for (const { count, value } of table.onDisk(this.number, (saved) => this.make(saved)))
      if (!inMemory.has(values.keyOf(value))) yield [value, count];
  }

  /** Removes all values. The table may be evicted meanwhile. */
  *remove(): Work {
    const { table } = this.#options;
    this.#heap?.clear();
    for (const [key, record] of this.#inMemory) {
      this.#inMemory.delete(key);
      this.#size--;
      yield table.remove(record);
    }
    if (this.#size > 0)
      for (const record of table.onDisk(this.number, (saved) => this.make(saved))) yield table.remove(record);
  }

  /** Forgets all values, because the whole table is cleared. */
  forget(): void {
    this.#inMemory.clear();
    this.#heap?.clear();
  }

  save({ count, value }: CountedValue): readonly unknown[] {
    return [this.number, this.#options.call, this.#options.rowKey, value, count];
  }

  make([, , , value, count]: readonly unknown[]): CountedValue {
    return new CountedValue(this, value, count as number);
  }

  load(saved: readonly unknown[], id: number, isRestored: boolean): CountedValue {
    const record = this.make(saved);
    this.#inMemory.set(this.#options.values.keyOf(record.value), record);
    if (isRestored) this.#size++;
    if (isRestored && record.count > 0) this.#heap?.push([record.value, id]);
    return record;
  }
}

/** The sets of one operator. */
export class CountedSets {
  /** By the index of the call of an aggregate function. */
  readonly #values: readonly (LargeValues | undefined)[];
  readonly #sets = new Map<number, CountedSet>();
  readonly #table: StateTable<CountedValue>;

  constructor(owner: StateOwner, values: readonly (LargeValues | undefined)[]) {
    this.#values = values;
    const sets = this.#sets;
    this.#table = new StateTable<CountedValue>(owner, {
      ttlMs: 0,
      *all() {
        for (const { inMemory } of sets.values()) yield* inMemory.values();
      },
      save: (record) => record.set.save(record),
      keyOf: ([, , rowKey]) => rowKey,
      load: (saved, id, isRestored) =>
        this.open(saved[0] as number, saved[1] as number, saved[2] as RowKey).load(saved, id, isRestored),
      memory: { weigh: ({ value }, scale) => scale.weigh(value) },
      groups: {
        keyOf: ([number]) => number as number,
        memberOf: ([, call, , value]) => values[call as number]!.keyOf(value),
        areNeverHeld: true,
        clear() {
          for (const { inMemory } of sets.values()) inMemory.clear();
        },
      },
    });
  }

  get isEmpty(): boolean {
    return this.#sets.size === 0;
  }

  /** A number that no set has, if a value is added to the new set before any other. */
  get freeNumber(): number {
    return this.#table.nextId;
  }

  /** Returns the set with this number, which may be a new one. */
  open(number: number, call: number, rowKey: RowKey): CountedSet {
    let set = this.#sets.get(number);
    if (set === undefined) {
      set = new CountedSet(number, { table: this.#table, values: this.#values[call]!, call, rowKey });
      this.#sets.set(number, set);
    }
    return set;
  }

  *remove(set: CountedSet): Work {
    yield* set.remove();
    this.#sets.delete(set.number);
  }

  /** Call this at the end of the input. */
  clear(): void {
    this.#table.clear();
    for (const set of this.#sets.values()) set.forget();
    this.#sets.clear();
  }
}
