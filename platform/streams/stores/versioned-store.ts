// A versioned key-value store: what a key's value was at a time, as far back as the history goes.
import type { VersionedKeyValueStore, VersionedRecord } from "./api.ts";
import type { ChangelogRecord, StoreContext } from "./context.ts";
import type { ValueFormat } from "./formats.ts";
import type { VersionedStoreOptions } from "./options.ts";
import { BaseStore } from "./task-store.ts";
import { type Version, VersionHistory } from "./version-history.ts";

export class TaskVersionedStore<K, V> extends BaseStore<K, K, V> implements VersionedKeyValueStore<K, V> {
  readonly #versions: VersionHistory;

  constructor(options: VersionedStoreOptions<K, V>, context: StoreContext, format: ValueFormat<V>) {
    if (options.caching === true) {
      throw new TypeError(`store ${options.name}: a versioned store keeps every version, so it cannot have caching`);
    }
    super(options, context, format, (key, keys) => keys.read(key));
    this.#versions = new VersionHistory(this.bytes, options.historyRetentionMs);
  }

  get(key: K, asOfTimestamp?: number): VersionedRecord<V> | null {
    const bytes = this.keys.write(key);
    return this.#read(
      asOfTimestamp === undefined ? this.#versions.latest(bytes) : this.#versions.at(bytes, asOfTimestamp),
    );
  }

  versions(key: K, timeFrom: number, timeTo: number): VersionedRecord<V>[] {
    const versions = [...this.#versions.between(this.keys.write(key), timeFrom, timeTo)];
    return versions.reverse().flatMap((version) => this.#read(version) ?? []);
  }

  /** The values of all versions of all keys, in no particular order. */
  *storedValues(): Iterable<V> {
    for (const value of this.#versions.values()) yield this.format.read(value);
  }

  put(key: K, value: V | null, timestamp: number): number | null | "expired" {
    if (!(Number.isSafeInteger(timestamp) && timestamp >= 0)) {
      throw new RangeError(`store ${this.name}: a version cannot begin at ${timestamp}, only from 0 to 2^53`);
    }
    const bytes = this.keys.write(key);
    const stored = value === null ? null : this.format.write(value);
    const validTo = this.#versions.put(bytes, stored, timestamp);
    if (validTo === "expired") this.context.expired(this.name, true);
    if (this.hasChangelog) this.context.log(this.name, { key: bytes, value: stored, timestamp, headers: [] });
    return validTo;
  }

  delete(key: K, timestamp: number): VersionedRecord<V> | null {
    const before = this.get(key, timestamp);
    this.put(key, null, timestamp);
    return before;
  }

  protected changelogKey(key: K): Buffer {
    return this.keys.write(key);
  }

  restore(records: readonly ChangelogRecord[], nextOffset: number): void {
    for (const { key, timestamp, value } of records) this.#versions.put(key, value, timestamp);
    this.bytes.restore([], this.offsetsAt(nextOffset));
  }

  protected override offsetsAt(changelogOffset: number | null): Map<string, number> {
    return new Map([...super.offsetsAt(changelogOffset), ...this.#versions.numbers()]);
  }

  #read(version: Version | null): VersionedRecord<V> | null {
    if (version === null || version.value === null) return null;
    return { value: this.format.read(version.value), timestamp: version.from, validTo: version.validTo };
  }
}
