// A state store on disk: a log-structured merge tree in plain TypeScript.
//
// A change goes into the memtable, where reads see it immediately. A commit appends all changes since the previous commit to the log. When the memtable is
// full, it becomes a run, a sorted file, and its log is removed. Runs are merged, so that there are few. The manifest says which files belong to the store.
// `layers.ts` does all this. Here are the commits, and what happens when the disk fails.
//
// After `kill -9` the store has its runs and the commits of the log: contents and offsets always fit together.
import { DiskError, type DiskFile, mebibyte, OneAtATime } from "@blumfeld/core/base";
import {
  checkAll,
  checkKey,
  checkValue,
  type DeletedRangeOptions,
  type KeyRange,
  type RangeOptions,
  type StateChange,
  type StateChanges,
  type StateEntry,
  type StateSnapshot,
  type StateStore,
} from "../base/store.ts";
import { StateWriteError } from "../base/write-error.ts";
import { copiedBounds } from "./deleted-ranges.ts";
import { type DiskStoreSettings, Layers, memtableBytesOf } from "./layers.ts";
import { syncManifest } from "./manifest.ts";
import { MemtableRoom } from "./memtable-room.ts";
import { type DeletedKeys, type Part, PartReader, PartSnapshot } from "./part-reader.ts";
import { noteDamage } from "./store-folder.ts";

/**
 * A commit that is this many times larger than a memtable is not written to the log. It goes straight into a run, a file of sorted entries. A log is read as a
 * whole, so it must fit into a buffer.
 */
const loggedFactor = 16;
const loggedBytesMin = mebibyte;

export class DiskStore extends PartReader implements StateStore {
  readonly #settings: DiskStoreSettings;
  readonly #layers: Layers;
  /** The ranges of keys that were deleted since the last commit. */
  #uncommittedRanges: KeyRange[] = [];
  /**
   * Whether the memtable has changes from `restore`, which are not in the log. Nothing may be logged until these changes are in a run (a file of sorted
   * entries).
   */
  #hasUnlogged = false;
  #failure: Error | null = null;
  readonly #flushes = new OneAtATime();
  /**
   * Only with `isOnlyCopy`: the number of the oldest commit log that a restart would need. This log and the later ones must not be removed before the next
   * `flush`.
   */
  #flushedLogFrom: number;
  /** The highest number of a file at the last `flush`. A file with a higher one has a name that is not synced yet. */
  #flushedLastNumber = -1;
  /** Stands for all that the last flush has made durable, so that an idle store syncs nothing. */
  #flushedContent: string | null = null;
  #isClosed = false;

  constructor(settings: DiskStoreSettings) {
    super();
    this.#settings = settings;
    this.#layers = new Layers(settings);
    this.#flushedLogFrom = this.#layers.runs.manifest.logFrom;
    if (settings.memtableBytes instanceof MemtableRoom) settings.memtableBytes.enter();
  }

  protected override get parts(): readonly Part[] {
    return this.#layers.parts;
  }

  protected override get deletedKeys(): readonly DeletedKeys[] {
    return this.#layers.runs.deletedKeys;
  }

  get uncommittedBytes(): number {
    return this.#layers.table.changedBytes;
  }

  offsets(): Map<string, number> {
    return new Map(this.#layers.offsets);
  }

  override get(key: Uint8Array): Buffer | null {
    try {
      return super.get(key);
    } catch (error) {
      throw this.#noted(error);
    }
  }

  put(key: Uint8Array, value: Uint8Array): void {
    checkKey(key);
    checkValue(value);
    this.counts.put++;
    this.#change(key, value, false);
  }

  delete(key: Uint8Array): void {
    checkKey(key);
    this.counts.delete++;
    this.#change(key, null, false);
  }

  deleteRange(range: DeletedRangeOptions): void {
    if (this.#failure !== null) throw this.#failure;
    this.#layers.deleteRange(range, false);
    // Copies of the bounds are stored, because the caller may use its buffers again before the commit.
    this.#uncommittedRanges.push(copiedBounds(range));
  }

  commit(offsets?: ReadonlyMap<string, number>): void {
    this.#guard(() => {
      const layers = this.#layers;
      const changed = offsets ?? new Map<string, number>();
      for (const [input, offset] of changed) layers.offsets.set(input, offset);
      const loggedBytesMax = Math.max(memtableBytesOf(this.#settings) * loggedFactor, loggedBytesMin);
      if (this.#hasUnlogged || this.uncommittedBytes > loggedBytesMax) {
        this.#commitUnlogged();
        this.#settle();
      } else if (layers.table.changedCount > 0 || changed.size > 0 || this.#uncommittedRanges.length > 0) {
        this.#logCommit(changed);
        layers.rotateIfFull();
      }
    });
  }

  write(changes: StateChanges, offsets?: ReadonlyMap<string, number>): void {
    checkAll(changes);
    for (const { key, value } of changes) this.#change(key, value, false);
    this.commit(offsets);
  }

  restore(changes: readonly StateChange[], offsets: ReadonlyMap<string, number>): void {
    checkAll(changes);
    this.counts.restore += changes.length;
    this.#hasUnlogged = true;
    for (const { key, value } of changes) this.#change(key, value, true);
    this.#guard(() => {
      this.#commitUnlogged();
      for (const [input, offset] of offsets) this.#layers.offsets.set(input, offset);
      this.#layers.rotateIfFull();
    });
  }

  snapshot(): StateSnapshot {
    const { offsets, runs, table } = this.#layers;
    this.#layers.hasSnapshots = true;
    const view = { number: Number.POSITIVE_INFINITY, entries: table.view() };
    return new PartSnapshot([view, ...this.parts.slice(1)], runs.list, this.deletedKeys, new Map(offsets));
  }

  approximateCount(): number {
    return this.#layers.approximateCount;
  }

  approximateBytes(): number {
    return this.#layers.approximateBytes;
  }

  flush(): Promise<void> {
    if (!this.#settings.isOnlyCopy) return this.#flush();
    // Flushes run one after the other. Otherwise an earlier one could end last, and put its older manifest in the place of the newer one.
    return this.#flushes.run(() => this.#flush());
  }

  async #flush(): Promise<void> {
    const { directory, disk, isOnlyCopy } = this.#settings;
    const { logs, runs, table } = this.#layers;
    const oldLogs: DiskFile[] = [];
    this.#guard(() => {
      const isCommitted = table.changedCount === 0 && this.#uncommittedRanges.length === 0;
      if (this.#hasUnlogged && isCommitted) this.#settle();
      else this.#layers.finishTable();
      oldLogs.push(...logs.openOld());
    });
    const { lastNumber, list, manifest } = runs;
    const flushedCommit = this.#hasUnlogged ? manifest.commitNumber : this.#layers.commitNumber;
    const content = JSON.stringify([manifest, lastNumber, flushedCommit, this.#layers.commitNumber]);
    if (isOnlyCopy && content === this.#flushedContent && !runs.hasNew) {
      for (const file of oldLogs) file.close();
      return;
    }
    if (isOnlyCopy) for (const run of list) run.retain();
    try {
      const files = [...runs.list, ...oldLogs.map((file) => ({ sync: () => file.syncAsync() }))];
      await Promise.all([...files.map((file) => file.sync()), logs.sync()]);
      this.#guard(() => {
        // After a power failure, the manifest must not name files that are gone. So the directory with the names of the new files is synced before the manifest
        // is written.
        if (isOnlyCopy && (runs.hasNew || lastNumber !== this.#flushedLastNumber)) disk.syncDirectory(directory);
        syncManifest(disk, directory, isOnlyCopy ? { ...manifest, flushedCommit } : runs.manifest);
      });
    } catch (error) {
      if (isOnlyCopy) for (const run of list) run.release(false);
      throw error;
    } finally {
      for (const file of oldLogs) file.close();
    }
    if (!isOnlyCopy) return;
    this.#flushedContent = content;
    this.#flushedLastNumber = lastNumber;
    runs.onFlushed(list);
    this.#guard(() => logs.remove(this.#flushedLogFrom, manifest.logFrom));
    this.#flushedLogFrom = manifest.logFrom;
  }

  close(): Promise<void> {
    const { directory, memtableBytes } = this.#settings;
    if (!this.#isClosed && memtableBytes instanceof MemtableRoom) memtableBytes.leave();
    this.#isClosed = true;
    this.#layers.close();
    this.#failure ??= new Error(`the state store in ${directory} is closed`);
    return Promise.resolve();
  }

  protected override page(range: RangeOptions, countMax: number): StateEntry[] {
    try {
      return super.page(range, countMax);
    } catch (error) {
      throw this.#noted(error);
    }
  }

  #change(key: Uint8Array, value: Uint8Array | null, isCommitted: boolean): void {
    if (this.#failure !== null) throw this.#failure;
    if (this.#layers.put(key, value, isCommitted)) this.#guard(() => this.#layers.work(this.#hasUnlogged));
  }

  #logCommit(offsets: ReadonlyMap<string, number>): void {
    const { logs, runs, table } = this.#layers;
    if (logs.isEmpty) logs.begin(++runs.lastNumber);
    logs.commit(this.#layers.commitNumber + 1, this.#uncommittedRanges, offsets, table);
    this.#endCommit();
  }

  #commitUnlogged(): void {
    this.#layers.table.takeChanges(() => {});
    this.#endCommit();
  }

  #endCommit(): void {
    this.#layers.commitNumber++;
    this.#uncommittedRanges = [];
  }

  #settle(): void {
    this.#layers.settle();
    this.#hasUnlogged = false;
  }

  /** Runs work that writes to the disk. If the disk refuses a write, the store takes no more changes. */
  #guard(work: () => void): void {
    if (this.#failure !== null) throw this.#failure;
    try {
      work();
    } catch (error) {
      this.#failure =
        error instanceof DiskError ? new StateWriteError(this.#settings.directory, error) : this.#noted(error);
      throw this.#failure;
    }
  }

  #noted(error: unknown): Error {
    return noteDamage(this.#settings.disk, this.#settings.directory, error);
  }
}
