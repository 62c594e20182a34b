// Passes on the updates of a store: to the changelog and, with `caching`, to the operator that listens for them. A cache keeps updates back, so that only the
// last update of each key is passed on. The store itself is always up to date, so reads need not look into the cache.
import { mebibyte } from "@blumfeld/core/base";
import { noTimestamp, type RecordContext, type StoreContext, type StoreUpdate } from "./context.ts";
import type { ValueFormat } from "./formats.ts";
import { WaitingUpdates } from "./waiting-updates.ts";

export interface UpdatesOptions<K, V> {
  readonly store: string;
  readonly context: StoreContext;
  readonly format: ValueFormat<V>;
  /** Decodes a key from its bytes in the changelog. */
  readonly readKey: (key: Buffer) => K;
  readonly hasChangelog: boolean;
  /** Whether the records of the changelog have timestamps. */
  readonly hasTimestamps: boolean;
  readonly isCached: boolean;
}

const deleted = { value: null, timestamp: null, headers: [] } as const;

/** About how many bytes of the cache an update takes in addition to its own bytes, as Kafka Streams counts them. */
const overheadBytes = 70;
/** If the old and the new value of an update together have more bytes than this, the update does not wait in the cache. */
const largeBytes = 16 * mebibyte;
/** When the waiting updates of a store take this many bytes, they are passed on even if the cache has more room. */
const waitingBytesMax = 2 ** 30;
const noBytes = Buffer.alloc(0);

/** An update that is in the store already, and enters the cache when the earlier updates have been passed on. */
interface ArrivingUpdate {
  readonly key: Buffer;
  readonly oldValue: Buffer | null;
  isPromised: boolean;
}

export class Updates<K, V> {
  /** Whether updates wait in the cache before they are passed on. Only then does `add` need the old value. */
  readonly isCached: boolean;
  readonly #options: UpdatesOptions<K, V>;
  #waiting = new WaitingUpdates();
  #bytes = 0;
  /** Whether the listener gets the old values. If not, the cache only notes whether a key had one. */
  #needsOld = true;
  /** Whether `valueBefore` is needed. */
  keepsOld = false;
  /** Whether one of the waiting updates must be passed on as it is. */
  #hasPromises = false;
  /** The lists whose updates are being passed on, the oldest first. */
  readonly #flushing: WaitingUpdates[] = [];
  readonly #arriving: ArrivingUpdate[] = [];
  #listener: ((update: StoreUpdate<K, V>) => void) | null = null;

  constructor(options: UpdatesOptions<K, V>) {
    this.#options = options;
    this.isCached = options.isCached && options.context.cache !== null;
  }

  /** Whether no update waits in the cache. */
  get isEmpty(): boolean {
    return this.#waiting.count === 0;
  }

  onUpdate(listener: (update: StoreUpdate<K, V>) => void, needsOld = true): boolean {
    this.#needsOld = needsOld;
    if (this.isCached) this.#listener = listener;
    return this.isCached;
  }

  /** The key's value as the listener knows it. Undefined if that is the value in the store. Needs `keepsOld`. */
  valueBefore(key: Buffer): V | null | undefined {
    for (const list of [...this.#flushing, this.#waiting]) {
      const stored = list.valueBefore(key);
      if (stored !== undefined) return this.#read(stored);
    }
    const arriving = this.#arrivingOf(key);
    return arriving && this.#read(arriving.oldValue);
  }

  #read(stored: Buffer | null): V | null {
    return stored === null ? null : this.#options.format.read(stored);
  }

  #arrivingOf(key: Buffer): ArrivingUpdate | undefined {
    return this.#arriving.find((update) => update.key.equals(key));
  }

  /** Makes sure that the listener gets the key's present value, even if the key changes again before the next commit. */
  promise(key: Buffer): void {
    if (this.#waiting.promise(key)) this.#hasPromises = true;
    const arriving = this.#arrivingOf(key);
    if (arriving !== undefined) arriving.isPromised = true;
  }

  /** Takes an update of a key. The key is encoded as in the changelog, and the values are encoded as in the store. */
  add(key: Buffer, newValue: Buffer | null, oldValue: Buffer | null): void {
    const { context } = this.#options;
    if (!this.isCached) return this.#log(key, newValue, null);
    const isLarge = (newValue?.length ?? 0) + (oldValue?.length ?? 0) > largeBytes;
    const isPromised = this.#hasPromises && this.#waiting.isPromised(key);
    const needsFlush = isLarge || isPromised || this.#waiting.usedBytes > waitingBytesMax;
    const arrived = needsFlush ? this.#flushBefore(key, oldValue) : null;
    const waiting = this.#waiting;
    const { count } = waiting;
    const grown = waiting.add(
      key,
      newValue,
      this.#needsOld || this.keepsOld || newValue === null ? oldValue : oldValue && noBytes,
      context.record(),
    );
    if (arrived?.isPromised) this.promise(key);
    const added = grown + (waiting.count - count) * overheadBytes;
    this.#bytes += added;
    context.cache!.added(added, this);
    if (isLarge) this.flush();
  }

  /** Passes on the updates before a new one. The operators that get them may read the key of the new one meanwhile. */
  #flushBefore(key: Buffer, oldValue: Buffer | null): ArrivingUpdate {
    const update = { key, oldValue, isPromised: false };
    this.#arriving.push(update);
    try {
      this.flush();
    } finally {
      this.#arriving.pop();
    }
    return update;
  }

  /** Deletes a key in the changelog only, because the store has no room for it. The key's last update is passed on first. */
  evict(key: Buffer): void {
    if (this.#waiting.promise(key)) this.flush();
    this.#log(key, null, null);
  }

  /** Removes all updates from the cache without writing them. */
  discard(): void {
    this.#options.context.cache?.removed(this.#bytes);
    this.#bytes = 0;
    this.#waiting.clear();
  }

  flush(): void {
    const waiting = this.#waiting;
    if (waiting.count === 0) return;
    // Operators that get the waiting updates may change the store again. So the waiting updates are taken out first, and new ones go to a new list.
    const cache = this.#options.context.cache!;
    this.#waiting = cache.takeList();
    this.#hasPromises = false;
    this.#flushing.push(waiting);
    cache.removed(this.#bytes);
    this.#bytes = 0;
    const { readKey } = this.#options;
    waiting.takeAll(({ key, newValue, oldValue, record }) => {
      // If a key was added and deleted again between two flushes, nothing is passed on.
      if (newValue === null && oldValue === null) return;
      this.#log(key, newValue, record);
      this.#listener?.({
        key: readKey(key),
        newValue: this.#read(newValue),
        oldValue: this.#needsOld ? this.#read(oldValue) : null,
        record,
      });
    });
    this.#flushing.pop();
    cache.giveBack(waiting);
  }

  /** Writes an update to the changelog. `record` has caused the update. Null: the record that is processed now has caused it. */
  #log(key: Buffer, stored: Buffer | null, record: RecordContext | null): void {
    const { context, format, hasChangelog, store } = this.#options;
    if (!hasChangelog) return;
    const { headers, timestamp, value } = stored === null ? deleted : format.toLog(stored);
    context.log(store, { key, value, timestamp: timestamp ?? this.#timeOf(record), headers });
  }

  #timeOf(record: RecordContext | null): number {
    const { context, hasTimestamps } = this.#options;
    return hasTimestamps ? (record ?? context.record()).timestamp : noTimestamp;
  }
}
