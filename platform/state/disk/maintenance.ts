// The background work of a state store on disk. It writes full memtables (the newest changes, in memory) to runs (files of sorted entries), and merges runs.
// This happens in small steps between the store's other work. How much is done follows from how much was written, so the work never piles up, and no single
// write waits for all of it.
import { type Disk, sum } from "@blumfeld/core/base";
import type { BlockCache } from "./block-cache.ts";
import { type Cursor, MergedCursor } from "./cursor.ts";
import type { Memtable } from "./memtable.ts";
import { type DeletedKeys, isDeletedIn } from "./part-reader.ts";
import { Run, type RunFacts } from "./run.ts";
import { RunWriter } from "./run-writer.ts";

/** This many runs (files of sorted entries) of one level are merged into one run of the next level. */
const mergedRunCount = 4;
/**
 * While a store is being restored, this many runs (files of sorted entries) of one level are merged into one, instead of `mergedRunCount`. Each entry is then
 * merged fewer times. Reads are slower with many runs, but nothing reads a store during its restore.
 * Evicted state is written in this way too, and accepts the slower reads.
 */
const restoredRunCount = 24;
/** Each run makes reads slower. So the store merges faster once a level has enough runs for this many merges. */
const hurryingFactor = 3;
/** The store writes and merges files in small steps. A step ends after this many entries, or after `stepBytes` if the entries are large. */
const stepEntries = 512;
export const stepBytes = 256 * 1024;

export interface RunFiles {
  readonly disk: Disk;
  readonly cache: BlockCache;
  pathOf(file: number): string;
}

/** A run (a file of sorted entries) that is being written, as a generator. Each of its steps takes well under a millisecond. */
export type RunInWork = Generator<void, Run | null>;

class Step {
  #entries = 0;
  #bytes = 0;

  /** Counts the cursor's current entry. Returns true if this step has handled enough entries, so that the work pauses after this one. */
  isOverAfter({ start, valueEnd }: Cursor): boolean {
    this.#bytes += valueEnd - start;
    if (++this.#entries < stepEntries && this.#bytes < stepBytes) return false;
    this.#entries = 0;
    this.#bytes = 0;
    return true;
  }
}

/**
 * Writes the entries of a memtable to a new run, which is a file of sorted entries. `hasOlder`: whether there are older runs. If so, deletions must be written
 * too, because the older runs may still have the deleted keys.
 */
export function* writeTable(table: Memtable, number: number, files: RunFiles, hasOlder: boolean): RunInWork {
  const cursor = table.cursor(undefined, undefined, false);
  return yield* write(files, { file: number, number, level: 0 }, table.keyCount, function* (writer) {
    const step = new Step();
    while (!cursor.isDone) {
      const isOver = step.isOverAfter(cursor);
      if (hasOlder || !cursor.isDeleted) writer.add(cursor);
      cursor.advance();
      if (isOver) yield;
    }
  });
}

/**
 * Merges runs (files of sorted entries) into one. `runs` goes from the newest to the oldest. `hasOlder`: whether the store has still older runs, so that
 * deletions must be kept.
 */
export function* mergeRuns(
  runs: readonly Run[],
  file: number,
  files: RunFiles,
  hasOlder: boolean,
  deletedKeys: readonly DeletedKeys[],
): RunInWork {
  const cursors: Cursor[] = [];
  try {
    for (const run of runs) cursors.push(run.scan());
    const merged = new MergedCursor(cursors);
    const keyCount = sum(runs, ({ entryCount }) => entryCount);
    const { level, number } = runs[0]!.facts;
    return yield* write(files, { file, number, level: level + 1 }, keyCount, function* (writer) {
      const step = new Step();
      for (let cursor = merged.current; cursor !== undefined; cursor = merged.current) {
        const isKept =
          (hasOlder || !cursor.isDeleted) && !isDeletedIn(deletedKeys, runs[cursor.age]!.facts.number, cursor);
        const isOver = step.isOverAfter(cursor);
        if (isKept) writer.add(cursor);
        merged.advance();
        if (isOver) yield;
      }
    });
  } finally {
    for (const cursor of cursors) cursor.close();
  }
}

function* write(
  { cache, disk, pathOf }: RunFiles,
  facts: RunFacts,
  keyCount: number,
  fill: (writer: RunWriter) => Generator<void, void>,
): RunInWork {
  const path = pathOf(facts.file);
  const file = disk.open(path, "create");
  let isWritten = false;
  try {
    const writer = new RunWriter(file, keyCount);
    yield* fill(writer);
    if (writer.entryCount > 0) {
      writer.finish();
      isWritten = true;
    }
  } finally {
    file.close();
    if (!isWritten) disk.removeFile(path);
  }
  return isWritten ? new Run(disk, path, facts, cache) : null;
}

/**
 * The next runs (files of sorted entries) to merge, or null if there are too few. They are neighbours in the list, which goes from the newest to the oldest
 * run.
 */
export function runsToMerge(runs: readonly Run[], isRestoring: boolean): readonly Run[] | null {
  const countMin = runCountOf(isRestoring);
  for (const { facts } of runs) {
    const same = runs.filter((run) => run.facts.level === facts.level);
    if (same.length >= countMin) return same;
  }
  return null;
}

export function hasTooManyRuns(runs: readonly Run[], isRestoring: boolean): boolean {
  const countMax = hurryingFactor * runCountOf(isRestoring);
  return runs.some(({ facts }) => runs.filter((run) => run.facts.level === facts.level).length >= countMax);
}

const runCountOf = (isRestoring: boolean): number => (isRestoring ? restoredRunCount : mergedRunCount);

/** Does up to `countMax` steps of the work. Returns its result, or undefined if there are more steps to do. */
export function lastOf<Result>(work: Generator<void, Result>, countMax: number): Result | undefined {
  for (let count = 0; count < countMax; count++) {
    const { done, value } = work.next();
    if (done) return value as Result;
  }
  return undefined;
}
