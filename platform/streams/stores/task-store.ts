// What all kinds of stores do in the same way for their task: they keep the offset of the changelog, commit, and pass on updates.
import { type StoredBytes, SuppliedBytes } from "./bytes-store.ts";
import type { ChangelogRecord, StoreContext, StoreUpdate, TaskStore } from "./context.ts";
import { StoreSerde, type ValueFormat } from "./formats.ts";
import type { StoreOptions } from "./options.ts";
import { Updates } from "./updates.ts";

/** The name under which the byte store keeps the offset of the changelog. */
const changelogInput = "changelog";
/** The name under which the byte store keeps the number of the format that its entries have. */
const layoutNumber = "layout";

/** The numbers of the formats in which entries are stored, by the store's kind and format. The numbers are stored too, so they never change. */
const layouts: Readonly<Record<string, number>> = {
  "keyValue plain": 1,
  "keyValue timestamped": 2,
  "keyValue headers": 3,
  "window plain": 4,
  "window timestamped": 5,
  "window headers": 6,
  "session plain": 7,
  "session headers": 8,
  "versioned plain": 9,
  "buffer plain": 10,
};

/** The methods of `Updates` with these names, for keys that are not encoded. */
export interface CachedKeys<K, V> {
  valueBefore(key: K): V | null | undefined;
  promise(key: K): void;
}

export abstract class BaseStore<K, Inner, V> implements TaskStore<K, V> {
  readonly name: string;
  readonly isPersistent: boolean;
  protected readonly context: StoreContext;
  protected readonly bytes: StoredBytes;
  protected readonly keys: StoreSerde<Inner>;
  protected readonly format: ValueFormat<V>;
  protected readonly updates: Updates<K, V>;
  protected readonly hasChangelog: boolean;
  readonly #layout: number;

  constructor(
    options: StoreOptions<Inner, unknown>,
    context: StoreContext,
    format: ValueFormat<V>,
    readKey: (key: Buffer, keys: StoreSerde<Inner>) => K,
  ) {
    this.name = options.name;
    this.#layout = layouts[`${options.kind} ${"format" in options ? (options.format ?? "plain") : "plain"}`]!;
    this.context = context;
    this.format = format;
    const type = options.type ?? "disk";
    this.isPersistent = type === "disk";
    this.bytes =
      typeof type === "function" ? new SuppliedBytes(type(options.name)) : context.openBytes(options.name, type);
    this.hasChangelog = options.logging !== false;
    const keys = new StoreSerde(options.key, options.name, context.changelogTopic(options.name), "key");
    this.keys = keys;
    this.updates = new Updates({
      store: options.name,
      context,
      format,
      readKey: (key) => readKey(key, keys),
      hasChangelog: this.hasChangelog,
      hasTimestamps: !("logsTimestamps" in options) || options.logsTimestamps !== false,
      isCached: options.caching === true,
    });
  }

  get uncommittedBytes(): number {
    return this.bytes.uncommittedBytes;
  }

  changelogOffset(): number | null {
    return this.bytes.offsets().get(changelogInput) ?? null;
  }

  get hasOtherLayout(): boolean {
    return (this.bytes.offsets().get(layoutNumber) ?? this.#layout) !== this.#layout;
  }

  abstract restore(records: readonly ChangelogRecord[], nextOffset: number): void;

  onUpdate(listener: (update: StoreUpdate<K, V>) => void, needsOld?: boolean): boolean {
    return this.updates.onUpdate(listener, needsOld);
  }

  /** The updates that wait in the cache, by the store's keys. Null if the store has no cache. */
  cachedUpdates(): CachedKeys<K, V> | null {
    const { updates } = this;
    if (!updates.isCached) return null;
    updates.keepsOld = true;
    return {
      valueBefore: (key) => updates.valueBefore(this.changelogKey(key)),
      promise: (key) => updates.promise(this.changelogKey(key)),
    };
  }

  /** Encodes a key as the changelog has it. */
  protected abstract changelogKey(key: K): Buffer;

  flush(): void {
    this.updates.flush();
  }

  get hasUpdates(): boolean {
    return !this.updates.isEmpty;
  }

  commit(changelogOffset: number | null): void {
    this.bytes.commit(this.offsetsAt(changelogOffset));
  }

  close(): Promise<void> {
    this.updates.discard();
    return this.bytes.close();
  }

  /**
   * Returns the numbers that each commit stores beside the entries: the offset of the changelog, the format of the entries and, in some kinds of stores, others
   * that are needed after a restart.
   */
  protected offsetsAt(changelogOffset: number | null): Map<string, number> {
    const layout = [layoutNumber, this.#layout] as const;
    return new Map(changelogOffset === null ? [layout] : [[changelogInput, changelogOffset], layout]);
  }
}
