// The runs (files of sorted entries) of a state store on disk, and its manifest, which says which files belong to the store. Merges runs in small steps, and
// forgets those whose keys are all deleted.
import { covers, readDeleted, storedDeleted } from "./deleted-ranges.ts";
import { hasTooManyRuns, lastOf, mergeRuns, type RunFiles, type RunInWork, runsToMerge } from "./maintenance.ts";
import { type Manifest, writeManifest } from "./manifest.ts";
import type { DeletedKeys } from "./part-reader.ts";
import { Run } from "./run.ts";
import { openManifest } from "./store-folder.ts";

export class StoredRuns {
  /** The open runs (files of sorted entries), from the newest to the oldest. */
  list: readonly Run[] = [];
  /** The ranges of keys that were deleted as a whole, including deletions that are not committed yet. */
  deletedKeys: readonly DeletedKeys[];
  manifest: Manifest;
  /** The highest number that any file of the store has had so far. */
  lastNumber: number;
  readonly #files: RunFiles;
  readonly #directory: string;
  readonly #isOnlyCopy: boolean;
  /**
   * Only with `isOnlyCopy`: the runs (files of sorted entries) that the manifest named at the last `flush`. These files must stay until the next `flush`,
   * because after a power failure the store may have that manifest again.
   */
  #flushed: readonly Run[] = [];
  #merge: { readonly runs: readonly Run[]; readonly work: RunInWork } | null = null;

  constructor(files: RunFiles, directory: string, isOnlyCopy: boolean) {
    this.#files = files;
    this.#directory = directory;
    this.#isOnlyCopy = isOnlyCopy;
    this.manifest = openManifest(files.disk, directory);
    this.lastNumber = this.manifest.lastNumber;
    this.deletedKeys = this.manifest.deletedRanges.map(readDeleted);
  }

  /** Whether there are so many runs (files of sorted entries) that merging has to hurry. Each run makes reads slower. */
  hasTooMany(isRestoring: boolean): boolean {
    return hasTooManyRuns(this.list, isRestoring);
  }

  /** Opens the files of sorted entries (runs) that the manifest lists. If one cannot be opened, `list` has those that were opened before it. */
  open(): void {
    const { cache, disk, pathOf } = this.#files;
    for (const facts of this.manifest.runs) this.list = [...this.list, new Run(disk, pathOf(facts.file), facts, cache)];
    if (!this.#isOnlyCopy) return;
    for (const run of this.list) run.retain();
    this.#flushed = this.list;
  }

  /** Whether there are runs (files of sorted entries) that were written since the last `flush`. */
  get hasNew(): boolean {
    return this.list.some((run) => !this.#flushed.includes(run));
  }

  /**
   * Called when `flush` has synced a manifest that names these runs (files of sorted entries). Releases the runs of the manifest that was synced before. The
   * caller has called `retain` for each of the new ones.
   */
  onFlushed(runs: readonly Run[]): void {
    const before = this.#flushed;
    this.#flushed = runs;
    for (const run of before) run.release(false);
  }

  /**
   * Call this before the store is closed. It keeps the files of the last `flush`, even those that later merges have replaced: after a power failure, the store
   * needs them again.
   */
  keepFiles(): void {
    for (const run of this.#flushed) {
      run.keepFile();
      run.release(false);
    }
    this.#flushed = [];
  }

  /** Ends a merge that is in progress. Its unfinished file is closed and removed. */
  stopMerge(): void {
    this.#merge?.work.return(null);
    this.#merge = null;
  }

  /**
   * Adds the run (a file of sorted entries) to which a full memtable was written. Null: no run was written, because the memtable had nothing that must be kept.
   */
  add(run: Run | null, changes: Partial<Manifest>): void {
    if (run !== null) this.list = [run, ...this.list];
    this.#install(changes, null);
  }

  /**
   * Takes up to `countMax` steps to merge runs (files of sorted entries). `tableNumber`: the number of the memtable that is being written, or null.
   * `isRestoring`: merges wait until there are many runs.
   */
  stepMerge(countMax: number, tableNumber: number | null, isRestoring: boolean): void {
    if (this.#merge === null) {
      const runs = runsToMerge(this.list, isRestoring);
      if (runs === null) return;
      const hasOlder = runs.at(-1) !== this.list.at(-1);
      // A merge removes deleted keys for good. So it may apply only deletions whose commit is already in the manifest, the file that lists the parts of the
      // store. All later deletions would be undone if the process ended now.
      const deleted = this.deletedKeys.filter(({ commit }) => commit <= this.manifest.commitNumber);
      const work = mergeRuns(runs, ++this.lastNumber, this.#files, hasOlder, deleted);
      this.#merge = { runs, work };
    }
    const { runs, work } = this.#merge;
    const merged = lastOf(work, countMax);
    if (merged === undefined) return;
    this.#merge = null;
    const at = this.list.indexOf(runs[0]!);
    const rest = this.list.slice(at + runs.length);
    this.list = [...this.list.slice(0, at), ...(merged === null ? [] : [merged]), ...rest];
    this.#install({}, tableNumber);
    for (const run of runs) run.release(true);
  }

  /** Writes the manifest with the present list of runs (files of sorted entries). Leaves out runs whose keys were all deleted by later changes. */
  #install(changes: Partial<Manifest>, tableNumber: number | null): void {
    const next = { ...this.manifest, ...changes };
    const isKnown = ({ commit }: DeletedKeys): boolean => commit <= next.commitNumber;
    const known = this.deletedKeys.filter(isKnown);
    const oldest = this.list.at(-1)?.facts.number ?? tableNumber ?? Number.POSITIVE_INFINITY;
    const isNeeded = (one: DeletedKeys, index: number): boolean =>
      oldest <= one.upTo && !known.some((other, at) => at > index && covers(other, one));
    const needed = known.filter(isNeeded);
    this.deletedKeys = [...needed, ...this.deletedKeys.filter((one) => !isKnown(one))];
    const merging = this.#merge?.runs ?? [];
    const isUseless = (run: Run): boolean =>
      !merging.includes(run) && needed.some(({ from, to, upTo }) => run.facts.number <= upTo && run.isWithin(from, to));
    const useless = this.list.filter(isUseless);
    this.list = this.list.filter((run) => !useless.includes(run));
    this.manifest = {
      ...next,
      runs: this.list.map(({ facts }) => facts),
      lastNumber: this.lastNumber,
      deletedRanges: needed.map(storedDeleted),
    };
    if (!this.#isOnlyCopy) writeManifest(this.#files.disk, this.#directory, this.manifest);
    this.onInstalled();
    for (const run of useless) run.release(true);
  }

  /** Called when the manifest is written, and before the runs (files of sorted entries) are removed that it no longer names. */
  onInstalled: () => void = () => {};
}
