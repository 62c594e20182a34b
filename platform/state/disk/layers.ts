// Where the entries of a state store on disk lie: in the memtable, which takes all changes; in a full memtable that is being written to a run (a file of sorted
// entries); in the runs; and, for the commits that are in no run yet, in the logs too. Moves the entries on from one to the next.
import type { Disk } from "@blumfeld/core/base";
import { StateDamagedError } from "../base/damaged.ts";
import type { DeletedRangeOptions } from "../base/store.ts";
import type { BlockCache } from "./block-cache.ts";
import { hasLaterCommit, type LoggedCommit } from "./commit-log.ts";
import { bounds, copiedBounds, covers } from "./deleted-ranges.ts";
import { lastOf, type RunFiles, type RunInWork, writeTable } from "./maintenance.ts";
import { Memtable } from "./memtable.ts";
import type { MemtableRoom } from "./memtable-room.ts";
import { type DeletedKeys, type Part, TableReader } from "./part-reader.ts";
import { Run } from "./run.ts";
import { removeStrangeFiles } from "./store-folder.ts";
import { type LogRest, StoredLogs } from "./stored-logs.ts";
import { StoredRuns } from "./stored-runs.ts";
import { WorkTurns } from "./work-turns.ts";

export interface DiskStoreSettings {
  readonly disk: Disk;
  readonly directory: string;
  readonly cache: BlockCache;
  readonly memtableBytes: number | MemtableRoom;
  /** Whether the store has to survive a power failure as its last `flush` has left it. */
  readonly isOnlyCopy: boolean;
}

/** How large the store's memtable may become. */
export const memtableBytesOf = ({ memtableBytes }: DiskStoreSettings): number =>
  typeof memtableBytes === "number" ? memtableBytes : memtableBytes.bytesPerStore;

/** A full memtable whose entries are being written to a run (a file of sorted entries), and what the manifest says once the run is complete. */
interface FullTable {
  readonly table: Memtable;
  readonly number: number;
  readonly work: RunInWork;
  /** The values that the manifest's fields `commitNumber`, `offsets` and `logFrom` get when the memtable has been written completely. */
  readonly commitNumber: number;
  readonly offsets: Readonly<Record<string, number>>;
  readonly logFrom: number;
}

/** If the same keys change again and again, the log grows faster than the memtable. It may become this many times larger than a full memtable. */
const logFactor = 4;

export class Layers {
  /** The parts of the store, from the newest to the oldest: the memtables in memory, and the runs, which are files of sorted entries. */
  parts: readonly Part[] = [];
  table = new Memtable();
  /** The number of the last commit. `offsets` has the input offsets that were stored with it. */
  commitNumber: number;
  readonly offsets: Map<string, number>;
  /** Whether a snapshot was ever taken. It may still read memtables that the store no longer has. */
  hasSnapshots = false;
  readonly runs: StoredRuns;
  readonly logs: StoredLogs;
  readonly #settings: DiskStoreSettings;
  readonly #files: RunFiles;
  readonly #turns: WorkTurns;
  #full: FullTable | null = null;
  /** The buffer of the last memtable that was written. If it is not used again, many of them wait for a full collection. */
  #spareWords: WeakRef<Int32Array> | null = null;

  constructor(settings: DiskStoreSettings) {
    const { cache, directory, disk, isOnlyCopy } = settings;
    this.#settings = settings;
    this.#turns = new WorkTurns(memtableBytesOf(settings));
    this.#files = { disk, cache, pathOf: (number) => `${directory}/run-${number}` };
    this.runs = new StoredRuns(this.#files, directory, isOnlyCopy);
    this.logs = new StoredLogs(disk, directory);
    this.commitNumber = this.runs.manifest.commitNumber;
    this.offsets = new Map(Object.entries(this.runs.manifest.offsets));
    try {
      this.runs.open();
      const known = new Set(this.runs.list.map(({ facts }) => `run-${facts.file}`));
      const { lastNumber, logs } = removeStrangeFiles(disk, directory, known, this.runs.manifest.logFrom);
      this.runs.lastNumber = Math.max(this.runs.lastNumber, lastNumber);
      this.logs.replay(
        logs,
        (commit) => this.#apply(commit),
        (rests) => this.#checkComplete(rests),
      );
    } catch (error) {
      // The store could not be opened, so the caller may now remove its files. The system frees their space only if they are closed. So close the runs (files
      // of sorted entries) here.
      this.runs.keepFiles();
      for (const run of this.runs.list) run.release(false);
      throw error;
    }
    this.#updateParts();
    this.runs.onInstalled = () => this.#updateParts();
  }

  get approximateCount(): number {
    const tables = [this.table, ...(this.#full === null ? [] : [this.#full.table])];
    const isAlone = tables.length + this.runs.list.length === 1;
    const inTables = tables.reduce(
      (sum, { deletedCount, keyCount }) => sum + keyCount - deletedCount * (isAlone ? 1 : 2),
      0,
    );
    const inRuns = this.runs.list.reduce((sum, { deletedCount, entryCount }) => sum + entryCount - deletedCount * 2, 0);
    return Math.max(0, inTables + inRuns);
  }

  get approximateBytes(): number {
    const inTables = this.table.usedBytes + (this.#full?.table.usedBytes ?? 0);
    return this.runs.list.reduce((sum, { sizeBytes }) => sum + sizeBytes, inTables);
  }

  /** Writes a change to the memtable. Returns whether `work`, which does the store's background work, has to be called now. */
  put(key: Uint8Array, value: Uint8Array | null, isCommitted: boolean): boolean {
    this.table.put(key, value, isCommitted);
    return this.#turns.isDueAfter(key.length + (value?.length ?? 0));
  }

  /**
   * Deletes the keys of a range. In the memtable they are deleted one by one. For everything older, one entry of `deletedKeys` says that the whole range is
   * deleted.
   */
  deleteRange({ deletedBefore, from, to }: DeletedRangeOptions, isCommitted: boolean): void {
    for (const { key } of new TableReader(this.table).range(bounds(deletedBefore ?? from, to))) {
      this.table.put(key, null, isCommitted);
    }
    const { runs } = this;
    if (this.#full === null && runs.list.length === 0) return;
    const deleted = { upTo: runs.lastNumber, commit: this.commitNumber + 1, ...copiedBounds({ from, to }) };
    // Remove earlier range deletions that the new one covers. But keep those that the manifest already has, and keep all of them while a full memtable is being
    // written. The reason: the next manifest may not contain the new deletion yet. If it did not contain the earlier ones either, the keys that they deleted
    // would be back after a restart.
    const isNeeded = (before: DeletedKeys): boolean =>
      this.#full !== null || before.commit <= runs.manifest.commitNumber || !covers(deleted, before);
    runs.deletedKeys = [...runs.deletedKeys.filter(isNeeded), deleted];
  }

  /**
   * Does the next steps of two tasks: writing the full memtable to a file of sorted entries, and merging such files. `isRestoring`: files are merged only when
   * there are many.
   */
  work(isRestoring: boolean): void {
    const turns = this.#turns;
    turns.begin(this.runs.hasTooMany(isRestoring));
    this.table.sortAhead();
    if (this.#full !== null) this.#stepTable(turns.tableSteps);
    this.runs.stepMerge(turns.mergeSteps, this.#full?.number ?? null, isRestoring);
  }

  /**
   * If the memtable or the logs are large enough, begins to write the memtable to a file of sorted entries (a run). Call this only when everything in the
   * memtable is committed.
   */
  rotateIfFull(): void {
    const bytesMax = memtableBytesOf(this.#settings);
    if (this.table.usedBytes < bytesMax && this.logs.sizeBytes < bytesMax * logFactor) return;
    const hasOldLogs = this.logs.hasOld;
    this.#rotate();
    // The logs of earlier processes can be removed only when their commits are in a complete run (a file of sorted entries). So write the whole run now, and
    // not in small steps. Otherwise these logs would stay forever if every process ended before its first run was complete.
    if (hasOldLogs) this.finishTable();
  }

  /**
   * Writes all entries to files of sorted entries (runs) at once, and not in small steps, so that the manifest has the latest offsets. Call this only when
   * everything is committed.
   */
  settle(): void {
    this.#rotate();
    this.finishTable();
  }

  /** Writes the rest of the full memtable to its run (a file of sorted entries), without a pause. */
  finishTable(): void {
    while (this.#full !== null) this.#stepTable(Number.POSITIVE_INFINITY);
  }

  close(): void {
    this.logs.end();
    this.runs.keepFiles();
    // End the generator that is writing a run (a file of sorted entries). It then closes and removes the unfinished file.
    this.#full?.work.return(null);
    this.#full = null;
    this.runs.stopMerge();
    // If the manifest could not be written after a merge, the runs (files of sorted entries) that were merged are no longer in `runs.list`, but still in
    // `parts`. So the runs of both lists are closed.
    const inParts = this.parts.flatMap(({ entries }) => (entries instanceof Run ? [entries] : []));
    for (const run of new Set([...this.runs.list, ...inParts])) run.release(false);
    this.runs.list = [];
    this.parts = [];
  }

  #rotate(): void {
    this.finishTable();
    const { commitNumber, runs, table } = this;
    const number = ++runs.lastNumber;
    this.logs.end();
    const work = writeTable(table, number, this.#files, runs.list.length > 0);
    const offsets = Object.fromEntries(this.offsets);
    this.#full = { table, number, work, commitNumber, offsets, logFrom: number + 1 };
    // The new memtable gets as much room as the full one had, unless a large commit has made the full one unusually large.
    this.table = new Memtable(
      table.usedBytes < 2 * memtableBytesOf(this.#settings) ? table : undefined,
      this.#spareWords?.deref(),
    );
    this.#spareWords = null;
    this.#updateParts();
  }

  #stepTable(countMax: number): void {
    const { commitNumber, logFrom, offsets, table, work } = this.#full!;
    const run = lastOf(work, countMax);
    if (run === undefined) return;
    this.#full = null;
    if (!this.hasSnapshots) this.#spareWords = new WeakRef(table.spareWords);
    const oldLogs = this.runs.manifest.logFrom;
    this.runs.add(run, { commitNumber, offsets, logFrom });
    if (!this.#settings.isOnlyCopy) this.logs.remove(oldLogs, logFrom);
  }

  #updateParts(): void {
    const full = this.#full === null ? [] : [{ number: this.#full.number, entries: this.#full.table }];
    const runs = this.runs.list.map((run) => ({ number: run.facts.number, entries: run }));
    this.parts = [{ number: Number.POSITIVE_INFINITY, entries: this.table }, ...full, ...runs];
  }

  /**
   * Throws a StateDamagedError if a store that is the only copy lacks commits that were durable. A power failure can
   * tear only the commits after the last flush. Other stores go on from an earlier commit, and read their changelog.
   */
  #checkComplete(rests: readonly LogRest[]): void {
    const { directory, isOnlyCopy } = this.#settings;
    if (!isOnlyCopy) return;
    const { commitNumber } = this;
    const { flushedCommit, logFrom } = this.runs.manifest;
    // Without the number of a flush, only an intact commit after the broken one tells damage from a torn end.
    const isDamaged =
      flushedCommit === undefined
        ? rests.some(({ bytes, from }) => hasLaterCommit(bytes, from, commitNumber))
        : commitNumber < flushedCommit;
    if (!isDamaged) return;
    const path = rests[0]?.path ?? `${directory}/log-${logFrom}`;
    throw new StateDamagedError(path, `the commits after number ${commitNumber} are damaged or missing`);
  }

  #apply({ deletedRanges, entries, number, offsets }: LoggedCommit): boolean {
    if (number !== this.commitNumber + 1) return false;
    for (const range of deletedRanges) this.deleteRange(range, true);
    for (const { key, value } of entries) this.table.put(key, value, true);
    for (const [input, offset] of offsets) this.offsets.set(input, offset);
    this.commitNumber = number;
    return true;
  }
}
