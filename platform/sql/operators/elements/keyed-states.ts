// The state that functions of a data stream keep for each key. A state has a name, and consists of cells: one for a single value, one for each entry of a map
// or element of a list. A checkpoint writes only the cells that have changed.
import { keyOfValue, type RowKey } from "../base/keys.ts";
import { type StateOwner, StateRecord, StateTable } from "../state/state-table.ts";
import { storable } from "../state/storable.ts";

/** When a value of a state expires, by the wall clock. */
export interface TimeToLive {
  readonly ms: number;
  /** Whether reading a value also makes it last longer. Default: only writing does. */
  readonly isRefreshedByReading?: boolean;
  /** Whether an expired value can still be read until it is removed. Default: false. */
  readonly showsExpired?: boolean;
}

class Cell extends StateRecord {
  readonly owner: KeyEntry;
  readonly state: string;
  /** In a map, the key of the entry. In a list, the number that the element got when it was added. Null for a single value. */
  readonly part: unknown;
  value: unknown;
  /** When the value was last written. If `isRefreshedByReading` is true, reading it counts too. */
  touchedAt: number;

  constructor(owner: KeyEntry, state: string, part: unknown, value: unknown, touchedAt: number) {
    super();
    this.owner = owner;
    this.state = state;
    this.part = part;
    this.value = value;
    this.touchedAt = touchedAt;
  }
}

/** The values of one state, each in a `Cell`. The key is that of a map's entry, the number of a list's element, or null for a single value. */
class Cells extends Map<RowKey, Cell> {
  /** Only for a list: the number that the next new element gets. */
  next = 0;
}

/** A key and its states. A state is stored in cells: one cell for a single value, or one for each element of a list or map. */
interface KeyEntry {
  readonly key: unknown;
  readonly states: Map<string, Cells>;
}

export class KeyedStates {
  /** Set if a program's functions use the state. Called before each use. */
  onUse: (() => void) | null = null;
  readonly #owner: StateOwner;
  readonly #entries = new Map<RowKey, KeyEntry>();
  readonly #table: StateTable<Cell>;
  readonly #ttls = new Map<string, TimeToLive>();
  #current: KeyEntry | null = null;
  #currentId: RowKey = null;
  #sweptAt = 0;

  constructor(owner: StateOwner) {
    this.#owner = owner;
    this.#table = new StateTable<Cell>(owner, {
      ttlMs: 0,
      all: () => this.#all(),
      save: ({ owner: { key }, part, state, touchedAt, value }) => [key, state, part, storable(value), touchedAt],
      memory: { weigh: ({ owner: { key }, part, value }, scale) => scale.weigh([key, part, value]) },
      load: ([key, state, part, value, touchedAt]) => {
        this.setKey(key);
        return this.#add(state as string, part, value, touchedAt as number);
      },
    });
  }

  *#all(): Iterable<Cell> {
    for (const { states } of this.#entries.values()) for (const cells of states.values()) yield* cells.values();
  }

  /** Chooses the key whose state the other methods read and write. */
  setKey(key: unknown): void {
    this.#currentId = keyOfValue(key);
    // A key that has no state yet is added to `#entries` only when it gets one.
    this.#current = this.#entries.get(this.#currentId) ?? { key, states: new Map() };
  }

  get key(): unknown {
    return this.#current?.key ?? null;
  }

  /** Calls `visit` for each key that has this state. During the call, the key is the current one. */
  forEachKey(state: string, visit: (key: unknown) => void): void {
    const current = this.#current;
    const id = this.#currentId;
    for (const [each, entry] of [...this.#entries]) {
      if (!entry.states.has(state)) continue;
      this.#current = entry;
      this.#currentId = each;
      visit(entry.key);
    }
    this.#current = current;
    this.#currentId = id;
  }

  setTimeToLive(state: string, ttl: TimeToLive): void {
    this.#ttls.set(state, ttl);
  }

  /** The values of a state in the order in which they were first set. `part` is the key of a map's entry, or the number of a list's element. */
  *parts(state: string): Iterable<readonly [part: unknown, value: unknown]> {
    this.onUse?.();
    for (const cell of [...(this.#current?.states.get(state)?.values() ?? [])])
      if (this.#isReadable(cell)) yield [cell.part, this.#lent(cell)];
  }

  /**
   * Returns a value of a state; undefined if there is none. `part` is the key of a map's entry or the number of a list's element, and null for a single value.
   */
  get(state: string, part: unknown): unknown {
    this.onUse?.();
    const cell = this.#current?.states.get(state)?.get(keyOfValue(part));
    return cell !== undefined && this.#isReadable(cell) ? this.#lent(cell) : undefined;
  }

  /** A program may change an object in place and not write it back. The next checkpoint must have that change too. */
  #lent(cell: Cell): unknown {
    if (this.onUse !== null && typeof cell.value === "object") this.#table.change(cell);
    return cell.value;
  }

  set(state: string, part: unknown, value: unknown): void {
    this.onUse?.();
    const cell = this.#current?.states.get(state)?.get(keyOfValue(part));
    if (cell === undefined) this.#table.add(this.#add(state, part, value, this.#owner.host.now()));
    else {
      cell.value = value;
      cell.touchedAt = this.#owner.host.now();
      this.#table.change(cell);
    }
  }

  /** Adds an element at the end of a state that is a list. */
  append(state: string, value: unknown): void {
    this.set(state, this.#current?.states.get(state)?.next ?? 0, value);
  }

  remove(state: string, part: unknown): void {
    this.onUse?.();
    const cell = this.#current?.states.get(state)?.get(keyOfValue(part));
    if (cell !== undefined) this.#remove(this.#currentId, cell);
  }

  clear(state: string): void {
    this.onUse?.();
    for (const cell of [...(this.#current?.states.get(state)?.values() ?? [])]) this.#remove(this.#currentId, cell);
  }

  /**
   * Removes the expired values of all states, to free their memory. This may be called often: it does nothing until a quarter of the shortest time to live of
   * all states has passed since the last removal.
   */
  sweep(now: number): void {
    const shortestMs = Math.min(...[...this.#ttls.values()].map(({ ms }) => ms));
    if (shortestMs === Number.POSITIVE_INFINITY || now - this.#sweptAt < shortestMs / 4) return;
    this.#sweptAt = now;
    for (const [id, { states }] of [...this.#entries])
      for (const cells of [...states.values()])
        for (const cell of [...cells.values()]) if (this.#hasExpired(cell)) this.#remove(id, cell);
  }

  #add(state: string, part: unknown, value: unknown, touchedAt: number): Cell {
    const entry = this.#current!;
    this.#entries.set(this.#currentId, entry);
    const cell = new Cell(entry, state, part, value, touchedAt);
    const cells = entry.states.get(state) ?? new Cells();
    entry.states.set(state, cells);
    cells.set(keyOfValue(part), cell);
    if (typeof part === "number") cells.next = part + 1;
    return cell;
  }

  #remove(id: RowKey, cell: Cell): void {
    const { owner, part, state } = cell;
    const cells = owner.states.get(state)!;
    cells.delete(keyOfValue(part));
    if (cells.size === 0) owner.states.delete(state);
    if (owner.states.size === 0) this.#entries.delete(id);
    this.#table.remove(cell);
  }

  #hasExpired({ state, touchedAt }: Cell): boolean {
    const ttl = this.#ttls.get(state);
    return ttl !== undefined && this.#owner.host.now() - touchedAt >= ttl.ms;
  }

  #isReadable(cell: Cell): boolean {
    const ttl = this.#ttls.get(cell.state);
    if (ttl === undefined) return true;
    if (this.#hasExpired(cell)) return ttl.showsExpired === true;
    if (ttl.isRefreshedByReading === true) {
      cell.touchedAt = this.#owner.host.now();
      this.#table.change(cell);
    }
    return true;
  }
}
