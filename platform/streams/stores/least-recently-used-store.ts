// A key-value store in memory that keeps only the entries used last. Entries that it forgets are deleted in the changelog too.
import type { ChangelogRecord, StoreContext } from "./context.ts";
import type { ValueFormat } from "./formats.ts";
import { TaskKeyValueStore } from "./key-value-store.ts";
import type { KeyValueStoreOptions } from "./options.ts";

export class LeastRecentlyUsedStore<K, V> extends TaskKeyValueStore<K, V> {
  readonly #entriesMax: number;
  /** The keys in the order of their last use. The one that was used longest ago comes first. */
  readonly #used = new Map<string, Buffer>();

  constructor(
    options: KeyValueStoreOptions<K, unknown> & { readonly entriesMax: number },
    context: StoreContext,
    format: ValueFormat<V>,
  ) {
    super({ ...options, type: "memory" }, context, format);
    this.#entriesMax = options.entriesMax;
  }

  override get(key: K): V | null {
    const value = super.get(key);
    if (value !== null) this.#use(this.keys.write(key));
    return value;
  }

  override restore(records: readonly ChangelogRecord[], nextOffset: number): void {
    super.restore(records, nextOffset);
    for (const { key, value } of records) {
      if (value === null) this.#used.delete(key.toString("latin1"));
      else this.#use(key);
    }
    for (const key of this.#forgotten()) this.bytes.delete(key);
  }

  protected override putBytes(key: Buffer, value: Buffer | null): void {
    super.putBytes(key, value);
    if (value === null) this.#used.delete(key.toString("latin1"));
    else this.#use(key);
    for (const forgotten of this.#forgotten()) this.evict(forgotten);
  }

  #use(key: Buffer): void {
    const text = key.toString("latin1");
    this.#used.delete(text);
    this.#used.set(text, key);
  }

  /** Removes the keys beyond the limit from the list, the one that was used longest ago first, and returns them. */
  *#forgotten(): Iterable<Buffer> {
    for (const [text, key] of this.#used) {
      if (this.#used.size <= this.#entriesMax) return;
      this.#used.delete(text);
      yield key;
    }
  }
}
