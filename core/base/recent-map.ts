// A map that keeps the most recently used entries. It needs no timer and no list: its entries are in a young and an old
// generation. When the young one is full or its period is over, it becomes the old one, and the old one is dropped.

export class RecentMap<Key, Value> {
  readonly #sizeMax: number;
  readonly #keptMs: number;
  #young = new Map<Key, Value>();
  #old = new Map<Key, Value>();
  #turnedMs = 0;

  /**
   * An entry stays at least until `sizeMax` others have been used, and the map holds at most twice as many. With
   * `keptMs`, an entry is also dropped between one and two such periods after its last use; `get` and `set` then need
   * the current time.
   */
  constructor(sizeMax: number, keptMs = Number.POSITIVE_INFINITY) {
    this.#sizeMax = sizeMax;
    this.#keptMs = keptMs;
  }

  get size(): number {
    return this.#young.size + this.#old.size;
  }

  get(key: Key, nowMs = 0): Value | undefined {
    if (nowMs - this.#turnedMs >= this.#keptMs) this.#turn(nowMs);
    const value = this.#young.get(key);
    if (value !== undefined) return value;
    const older = this.#old.get(key);
    if (older === undefined) return undefined;
    this.#old.delete(key);
    this.set(key, older, nowMs);
    return older;
  }

  set(key: Key, value: Value, nowMs = 0): void {
    if (this.#young.size >= this.#sizeMax || nowMs - this.#turnedMs >= this.#keptMs) this.#turn(nowMs);
    this.#young.set(key, value);
  }

  delete(key: Key): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }

  clear(): void {
    this.#young.clear();
    this.#old.clear();
  }

  #turn(nowMs: number): void {
    // If the map was not used for two periods, the young entries are too old as well.
    this.#old = nowMs - this.#turnedMs >= 2 * this.#keptMs ? new Map() : this.#young;
    this.#young = new Map();
    this.#turnedMs = nowMs;
  }
}
