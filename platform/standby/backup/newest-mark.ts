// The *mark* is an empty file whose name says which checkpoint is the backup's newest. Without it, a place that has lost
// its newest files would look like an intact older backup.

import type { Logger } from "@blumfeld/core/base";
import { assert } from "@blumfeld/core/base";
import { timeText } from "../base/index.ts";
import { type BackupStore, DamagedFile, StoreFailure } from "../stores/store.ts";
import { type FileHeader, type FilePlace, fileName } from "./backup-file.ts";
import type { Generation } from "./contents.ts";

export interface NewestMark extends FilePlace {
  /** When the backup last found that checkpoint up to date. */
  readonly atMs: number;
}

const folder = "newest";
const namePattern = /^(\d{6})-(\d{10})-(\d{1,15})$/;

const markNames = async (store: BackupStore): Promise<string[]> =>
  (await store.files(folder)).filter((name) => namePattern.test(name));

/** Call this before listing the generations, or the mark of a running backup could be ahead of that list. */
export async function readMark(store: BackupStore): Promise<NewestMark | null> {
  const name = (await markNames(store)).at(-1);
  if (name === undefined) return null;
  const [generation, sequence, atMs] = name.split("-");
  return { generation: Number(generation), sequence: Number(sequence), atMs: Number(atMs) };
}

/** Returns the damage if the newest generation that can be restored ends before the mark. */
export function lostEnd(store: BackupStore, mark: NewestMark | null, latest: Generation): DamagedFile | null {
  if (mark === null || latest.generation > mark.generation) return null;
  if (latest.generation === mark.generation && latest.lastSequence >= mark.sequence) return null;
  const problem = `is missing: the backup had reached ${timeText(mark.atMs)}, but its newest files are gone`;
  return new DamagedFile(store, fileName(mark), problem);
}

/** Release 0.4, whose headers have no addresses, has written no marks. */
export function markRemarks(store: BackupStore, mark: NewestMark | null, newest: FileHeader): string[] {
  if (mark !== null || newest.sourceAddresses === undefined || newest.firstCheckpointMs === null) return [];
  return [
    `The mark in ${store.place}/${folder} is missing, so files after ${timeText(newest.atMs)} may be missing too.`,
  ];
}

export class MarkWriter {
  readonly #store: BackupStore;
  readonly #logger: Logger;
  /** Null until the stored marks have been listed. */
  #names: string[] | null = null;
  #hasWarned = false;

  constructor(store: BackupStore, logger: Logger) {
    this.#store = store;
    this.#logger = logger;
  }

  /** Creates the new mark before it removes the old ones, so that there always is one. */
  async moveTo(mark: NewestMark): Promise<void> {
    const store = this.#store;
    const name = fileName(mark)
      .replace("/", "-")
      .replace(".backup", `-${Math.floor(mark.atMs)}`);
    this.#names ??= await markNames(store);
    if (this.#names.includes(name)) return;
    await store.create(`${folder}/${name}`, []);
    const outdated = this.#names;
    assert(!outdated.includes(name), "the newest mark stays");
    this.#names = [name];
    try {
      for (const old of outdated) await store.remove(`${folder}/${old}`);
    } catch (error) {
      // A backup that keeps everything needs no permission to delete, and old marks do no harm.
      if (!(error instanceof StoreFailure)) throw error;
      if (!this.#hasWarned) this.#logger.warn({}, `old files stay in ${store.place}/${folder}: ${error.message}`);
      this.#hasWarned = true;
    }
  }
}
