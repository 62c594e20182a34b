// Ordered lists of any length, from which an operator takes the first value, or removes a given one. Each value is a
// record of its own, so a change costs the same in a long list as in a short one.
import type { RowKey } from "../base/keys.ts";
import { RowsByTime } from "./rows-by-time.ts";
import { SpillingHeap } from "./spilling-heap.ts";
import { type StateOwner, StateRecord } from "./state-table.ts";

/** `place` gives the order of arrival, in which a value that was added at the front counts as the earliest. */
export type ListEntry = readonly [value: unknown, place: number];

export interface ListKind {
  /** Equal values have the same key. */
  keyOf(value: unknown): RowKey;
  isBefore(one: ListEntry, other: ListEntry): boolean;
}

/** What tells a list from the others of its operator. */
export interface ListName {
  readonly name: RowKey;
  /** The index of its kind. */
  readonly kind: number;
  /** The key of the rows that it is made from. */
  readonly rowKey: RowKey;
}

class Item extends StateRecord {
  readonly list: ListName;
  readonly value: unknown;
  /** As `place` in `ListEntry`. */
  readonly time: number;

  constructor(list: ListName, value: unknown, time: number) {
    super();
    this.list = list;
    this.value = value;
    this.time = time;
  }
}

interface List extends ListName {
  readonly heap: SpillingHeap<ListEntry>;
  size: number;
}

/** Different keys have different texts, and none is the beginning of another. */
const textOf = (key: RowKey): string => (typeof key === "string" ? `${key.length}:${key}` : `${key};`);

export class RankedLists {
  readonly #kinds: readonly ListKind[];
  /** An empty list is not among them. */
  readonly #lists = new Map<RowKey, List>();
  /** By the list and the value. */
  readonly #items: RowsByTime<Item>;

  constructor(owner: StateOwner, kinds: readonly ListKind[], ttlMs = 0) {
    this.#kinds = kinds;
    this.#items = RowsByTime.open<Item>(owner, {
      ttlMs,
      save: ({ list, time, value }) => [list.name, list.kind, list.rowKey, value, time],
      make: ([name, kind, rowKey, value, time]) => {
        const list = this.#lists.get(name as RowKey) ?? ({ name, kind, rowKey } as ListName);
        return new Item(list, value, time as number);
      },
      keyOf: ({ list, value }) => this.#keyOf(list, value),
      subtaskKeyOf: ({ list }) => list.rowKey,
      onRestored: (item) => this.#enter(item),
      onExpired: ({ list }) => this.#onGone(this.#lists.get(list.name)!),
      areNeverHeld: true,
    });
  }

  /** A name that no list has, if a value is added to the new list before any other. */
  get freeName(): number {
    return this.#items.table.nextId;
  }

  sizeOf(name: RowKey): number {
    return this.#lists.size === 0 ? 0 : (this.#lists.get(name)?.size ?? 0);
  }

  first(name: RowKey): ListEntry | undefined {
    return this.#lists.get(name)?.heap.first;
  }

  /** `moved` is set for a value that comes from another table. It is older than the list's values, and keeps its time to live. */
  add(name: ListName, value: unknown, moved?: Pick<StateRecord, "writtenAt">): void {
    const place = this.#items.table.nextId + 1;
    const item = new Item(this.#lists.get(name.name) ?? name, value, moved === undefined ? place : -place);
    this.#enter(item);
    this.#items.add(this.#keyOf(name, value), item);
    if (moved !== undefined) item.writtenAt = moved.writtenAt;
  }

  /** Removes the earliest of the values that equal this one. */
  remove(name: RowKey, value: unknown): void {
    const list = this.#lists.get(name);
    if (list === undefined) return;
    const key = this.#keyOf(list, value);
    const item = this.#items.first(key);
    if (item === undefined) return;
    this.#items.remove(key, item);
    this.#onGone(list);
  }

  /** Removes and returns the first value. The list must not be empty. */
  takeFirst(name: RowKey): Pick<Item, "value" | "writtenAt"> {
    const list = this.#lists.get(name)!;
    const [value, place] = list.heap.pop()!;
    const key = this.#keyOf(list, value);
    const item = this.#items.first(key, place)!;
    this.#items.remove(key, item);
    this.#shorten(list);
    return item;
  }

  #keyOf({ kind, name }: ListName, value: unknown): RowKey {
    return `${textOf(name)}${textOf(this.#kinds[kind]!.keyOf(value))}`;
  }

  #enter({ list: name, time, value }: Item): void {
    let list = this.#lists.get(name.name);
    if (list === undefined) {
      const heap = new SpillingHeap<ListEntry>({
        isBefore: this.#kinds[name.kind]!.isBefore,
        evictedWith: this.#items.table.heaps,
        isLive: ([each, place]) => this.#items.has(this.#keyOf(name, each), place, Math.abs(place) - 1),
      });
      list = { name: name.name, kind: name.kind, rowKey: name.rowKey, heap, size: 0 };
      this.#lists.set(list.name, list);
    }
    list.size++;
    list.heap.push([value, time]);
  }

  #onGone(list: List): void {
    list.heap.onGone();
    this.#shorten(list);
  }

  #shorten(list: List): void {
    if (--list.size > 0) return;
    list.heap.clear();
    this.#lists.delete(list.name);
  }
}
