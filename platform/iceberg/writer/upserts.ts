// The changes by key since the last commit, and the position deletes that they cause.
//
// A position delete is how Iceberg removes a key's former row: it names the row's file and its position there. Changes
// wait in `#held`, and are then written to new files, where `changes.keys` has their places. `#index` finds the rows of
// earlier commits. In a row, `unchanged` stands for a value that the source has omitted, and that comes from the key's
// former row.
import { assert, groupBy, sideBySide } from "@blumfeld/core/base";
import { readRows } from "../files/file-reader.ts";
import type { ContentFile } from "../files/manifest.ts";
import { LakeUnavailable, type Row } from "../format/index.ts";
import { type LiveFile, LiveFiles } from "../table/live-files.ts";
import { missingFileOf } from "../table/missing-file.ts";
import type { Table } from "../table/table.ts";
import type { TableView } from "../table/table-view.ts";
import { forEachKey, type KeyIndex } from "./key-index.ts";
import { fileAt, heldBytesMax, positionAt, type RowFiles, type RowPlace, rowBytes } from "./row-files.ts";

/** In a row, stands for the value that the column has in the key's former row. */
export const unchanged = Symbol("unchanged");

export interface KeyChanges {
  /** For each changed key, the place of its row in the new files. Null: it is deleted. */
  readonly keys: Map<string, RowPlace | null>;
  /** Rows in the new files whose keys were changed again. */
  readonly replaced: RowPlace[];
  /** Whether all rows of earlier commits are deleted. */
  readonly isTruncation: boolean;
}

const heldKeysMax = 10_000;
/** A reader opens all delete files of a data file. The next one after this many replaces them. */
const deleteFilesMax = 4;

/** The row with the values of `former` in place of its `unchanged` ones. */
const completed = (row: Row, former: Row): Row => row.map((value, at) => (value === unchanged ? former[at] : value));

/** The file of this batch that has the row at a place, which is a file's number packed with a position in it. */
function newFileAt(files: readonly ContentFile[], place: RowPlace): ContentFile {
  const file = files[fileAt(place)];
  assert(file !== undefined, "a written row is in one of the new files");
  return file;
}

/** The committed data file at a location that the index of keys has returned. */
function indexedFile(live: LiveFiles, path: string): LiveFile {
  const file = live.dataFile(path);
  assert(file !== undefined, "an index that has caught up names only files of the snapshot");
  return file;
}

export class Upserts {
  readonly changes: KeyChanges;
  heldBytes = 0;
  readonly #table: Table;
  readonly #index: KeyIndex;
  readonly #files: RowFiles;
  /** The last change of each key that is not in a file yet. */
  readonly #held = new Map<string, Row | null>();

  /** Begins the changes of one batch. `files` reports where it writes each key's row, and `#note` records that. */
  constructor(table: Table, index: KeyIndex, files: RowFiles, isTruncation: boolean) {
    this.#table = table;
    this.#index = index;
    this.#files = files;
    this.changes = { keys: new Map(), replaced: [], isTruncation };
    files.onWritten = (key, place) => this.#note(key, place);
  }

  get isFull(): boolean {
    return this.#held.size >= heldKeysMax || this.heldBytes >= heldBytesMax;
  }

  /**
   * Notes the newest row of a key, or with null its deletion. It replaces an earlier change that is still in memory.
   */
  set(key: string, row: Row | null): void {
    const former = this.#held.get(key);
    this.heldBytes += (row ? rowBytes(row) : 0) - (former ? rowBytes(former) : 0);
    // Values that the new row omits come from the change that it replaces, which will never reach a file.
    this.#held.set(key, row && former ? completed(row, former) : row);
  }

  /**
   * Whether the key has a row now. An uncommitted change decides if there is one, where null is a deletion. Otherwise
   * the committed rows do, unless this batch truncates the table.
   */
  async has(key: string): Promise<boolean> {
    const change = this.#held.has(key) ? this.#held.get(key) : this.changes.keys.get(key);
    if (change !== undefined || this.changes.isTruncation) return (change ?? null) !== null;
    await this.#index.catchUp(this.#table.view);
    return this.#index.find(key).length > 0;
  }

  /**
   * Writes the changes that are in memory to files. Rows with `unchanged` values are first completed from their former
   * rows. `view` has the schema of the rows.
   */
  async write(view: TableView): Promise<void> {
    const partial = new Map<string, Row>();
    for (const [key, row] of this.#held) {
      if (row === null) this.#note(key, null);
      else if (row.includes(unchanged)) partial.set(key, row);
      else this.#files.add(row, key);
    }
    this.#held.clear();
    this.heldBytes = 0;
    for await (const [key, former] of this.read(view, [...partial.keys()])) {
      const row = partial.get(key);
      assert(row !== undefined, "each key has one former row");
      // The former row is from the newest snapshot, whose schema may be newer than that of this batch.
      const relaxed = view.schema.fields.find(
        ({ required }, at) => required && row[at] === unchanged && (former[at] ?? null) === null,
      );
      if (relaxed !== undefined)
        throw new LakeUnavailable(`another writer has made the column ${relaxed.name} of ${view.use.name} optional`);
      this.#files.add(completed(row, former), key);
      partial.delete(key);
      if (this.#files.isFull) await this.#files.write();
    }
    if (partial.size > 0)
      throw new LakeUnavailable(`another writer has removed rows of ${view.use.name} that were being changed`);
    await this.#files.write(0);
  }

  /**
   * Reads the rows that were written last for these keys. Each row group is read once. A key's row is in this batch's
   * files if it has a place there, and otherwise in the committed file that the index names. Keys without a row are
   * skipped.
   */
  async *read({ schema }: TableView, keys: readonly string[]): AsyncGenerator<readonly [key: string, row: Row]> {
    if (keys.length === 0) return;
    const view = await this.#table.load();
    // After a truncation, no row comes from the table's files, which may be missing.
    if (!this.changes.isTruncation) await this.#index.catchUp(view);
    const live = this.changes.isTruncation ? new LiveFiles([]) : await view.files();
    // Rows of this batch can be read only from files that are finished.
    const newFiles = keys.some((key) => this.changes.keys.has(key)) ? await this.#files.finish() : [];
    const wanted = keys.flatMap((key) => {
      const place = this.changes.keys.get(key);
      if (typeof place === "number") return [{ key, file: newFileAt(newFiles, place), position: positionAt(place) }];
      const found = place === null || this.changes.isTruncation ? [] : this.#index.find(key).slice(-1);
      return found.map(({ path, position }) => ({ key, file: indexedFile(live, path), position }));
    });
    for (const [file, inFile] of groupBy(wanted, (one) => one.file)) {
      const between = (start: number, end: number) =>
        inFile.filter(({ position }) => position >= start && position < end);
      const isWanted = (start: number, end: number): boolean => between(start, end).length > 0;
      for await (const { rows, start } of readRows(view.store, file, schema, isWanted))
        for (const { key, position } of between(start, start + rows.length)) yield [key, rows[position - start]!];
    }
  }

  /** Notes where a key's row is now. A row that this batch has written for the key before has to be deleted. */
  #note(key: string, place: RowPlace | null): void {
    const former = this.changes.keys.get(key);
    if (typeof former === "number") this.changes.replaced.push(former);
    this.changes.keys.set(key, place);
  }
}

/**
 * Writes the position deletes for the former rows of the changed keys, as they are in this view. Returns them with the
 * files that the commit removes: delete files that were combined or, for a truncation, all.
 */
export async function deletesFor(view: TableView, index: KeyIndex, files: readonly ContentFile[], changes: KeyChanges) {
  const isRebuild = changes.isTruncation && (await missingFileOf(view)) !== null;
  const live = isRebuild ? new LiveFiles([]) : await view.files();
  const positions = new Map<ContentFile, number[]>();
  const add = (file: ContentFile, position: number): void => {
    const ofFile = positions.get(file);
    if (ofFile === undefined) positions.set(file, [position]);
    else ofFile.push(position);
  };
  for (const place of changes.replaced) add(newFileAt(files, place), positionAt(place));
  if (!changes.isTruncation) {
    await index.catchUp(view);
    // In this order, each block of the index is read once.
    await forEachKey(view, [...changes.keys.keys()].sort(), (key) => {
      for (const { path, position } of index.find(key)) add(indexedFile(live, path), position);
    });
  }
  const removed: LiveFile[] = changes.isTruncation ? [...live.all] : [];
  const write = async ([file, deleted]: [ContentFile, number[]]): Promise<ContentFile> => {
    const earlier = live.ownDeletes(file);
    // A reader opens all delete files of a data file, so if there are too many, the new one takes over their rows.
    if (earlier.length >= deleteFilesMax) {
      const flags = await view.deletedRows(file, earlier);
      for (let at = flags.indexOf(1); at >= 0; at = flags.indexOf(1, at + 1)) deleted.push(at);
      removed.push(...earlier);
    }
    return view.writeDeletes(file, deleted);
  };
  const deletes = await sideBySide(positions, write, { bytesOf: ([file]) => file.record_count });
  return { deletes, removed, isRebuild };
}
