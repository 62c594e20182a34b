// An index from each key of a table to its row. It is only a cache, and can be rebuilt from the key columns of the
// table's files.
//
// An upsert needs it to delete the key's former row, which Iceberg names by its file and position. The index gives each
// data file a number, and a place is that number and a position packed into one. `#indexed`, stored under `aboutKey`,
// says which table and snapshot the index describes, and is null while the index is invalid.

import { createHash } from "node:crypto";
import { assert } from "@blumfeld/core/base";
import type { StateStore } from "@blumfeld/state";
import { openColumns } from "../files/column-reader.ts";
import type { ContentFile } from "../files/manifest.ts";
import {
  columnsOf,
  historyOf,
  type Row,
  recoveryProperty,
  type Snapshot,
  type StructType,
  selected,
  TableProblem,
} from "../format/index.ts";
import { identityOf } from "../format/values.ts";
import type { TableView } from "../table/table-view.ts";
import { IndexedFiles, type RowAddress } from "./indexed-files.ts";
import { fileNumbersMax, placeOf, type RowPlace } from "./row-files.ts";

/**
 * What the index describes. This entry is removed while the others are changed, so that a crash leaves no half index.
 */
interface Indexed {
  /** The table's UUID and the ids of its key columns. */
  subject: string;
  snapshotId: string;
  /** The number that the next data file gets. */
  nextNumber: number;
  /** Whether a key was found in several rows, as other writers may leave it. */
  hasDuplicates: boolean;
}

/** UTF-8 lacks this byte, so no row's key begins with it. */
const aboutKey = Buffer.of(0xff);
/** Release 0.4 knows no forwards. It takes an index with this before its subject for another table's, and rebuilds it. */
const forwardsTag = "forwards ";
/** Format 3 has all locations in this one entry, together with what `aboutKey` has. */
const formerAboutKey = Buffer.of(0);
const keyCharactersMax = 256;
const keysInTurn = 10_000;
const noId = "undefined";

/** Returns the function that makes the key of a row. A long key is replaced by its hash. */
export function keyReader(schema: StructType, keyIds: readonly number[]): (row: Row) => string {
  const all = columnsOf(schema);
  const columns = keyIds.flatMap((id) => all.find((column) => column.id === id) ?? []);
  if (columns.length < keyIds.length)
    throw new TableProblem("a key column was dropped from the table; name other key columns");
  return (row) => {
    const key = identityOf(columns.map(({ read }) => read(row)));
    return key.length <= keyCharactersMax ? key : `#${createHash("sha256").update(key).digest("base64")}`;
  };
}

/** Calls `visit` for each key, and lets other work run in between. */
export async function forEachKey<Key>(view: TableView, keys: Iterable<Key>, visit: (key: Key) => void): Promise<void> {
  let count = 0;
  for (const key of keys) {
    visit(key);
    count++;
    if (count % keysInTurn === 0) await new Promise<void>((resolve) => view.ports.timers.nextTurn(resolve));
  }
}

/**
 * Converts an index of format 3 to today's entries. That spares an upgraded sink the reading of all its data files.
 * Format 3 had the description and all files' paths in one entry, and each has its own now.
 */
function migrate(store: StateStore, files: IndexedFiles): void {
  const former = store.get(formerAboutKey);
  if (former == null) return;
  const [indexed, paths] = JSON.parse(former.toString()) as [Indexed, [number, string][]];
  for (const [number, path] of paths) files.set(number, path);
  store.put(aboutKey, Buffer.from(JSON.stringify(indexed)));
  store.delete(formerAboutKey);
  store.commit();
}

export class KeyIndex {
  readonly keyIds: readonly number[];
  readonly #store: StateStore;
  readonly #files: IndexedFiles;
  #indexed: Indexed | null;

  /** Opens the index in a store, and loads its description and the paths of its files. */
  constructor(store: StateStore, keyIds: readonly number[]) {
    this.#store = store;
    this.keyIds = keyIds;
    this.#files = new IndexedFiles(store);
    migrate(store, this.#files);
    this.#indexed = JSON.parse(store.get(aboutKey)?.toString() ?? "null");
    if (this.#indexed?.subject.startsWith(forwardsTag))
      this.#indexed.subject = this.#indexed.subject.slice(forwardsTag.length);
  }

  /** The rows of a key, the newest last. Another writer may have deleted one; it does no harm to delete it again. */
  find(key: string): RowAddress[] {
    assert(this.#indexed !== null, "the index has caught up before it is asked");
    // `#placesOf` returns only places that have an address.
    return this.#placesOf(Buffer.from(key)).map((place) => this.#files.addressOf(place)!);
  }

  /**
   * Brings the index to the view's snapshot, by reading the files that it does not know. It is rebuilt if it is of
   * another table or key, or if its snapshot is not an ancestor of the view's.
   */
  async catchUp(view: TableView): Promise<void> {
    const { location, properties, "table-uuid": uuid } = view.metadata;
    // A recovered table may have the same snapshots in another folder, and the index has the paths of its files.
    const subject = `${uuid} ${this.keyIds}${recoveryProperty in properties ? ` ${location}` : ""}`;
    const headId = String(view.head?.["snapshot-id"]);
    // File numbers are never reused, so the index is also rebuilt when half of them are used up.
    const reusable =
      this.#indexed?.subject === subject && this.#indexed.nextNumber < fileNumbersMax / 2 ? this.#indexed : null;
    const moves = view.moves.take();
    if (reusable?.snapshotId === headId) return;
    const live = await view.files();
    const isChildOfIndexed = (snapshot: Snapshot): boolean => parentIdOf(snapshot) === reusable?.snapshotId;
    const history = historyOf(view.metadata, view.use.branch, isChildOfIndexed);
    // After a rollback, the index's snapshot is not an ancestor of the head. Deleted rows may then be back in files
    // that the index knows, so adding the new files would not be enough.
    const mustRebuild = !history.some(isChildOfIndexed);
    const indexed = mustRebuild ? { subject, snapshotId: noId, nextNumber: 0, hasDuplicates: false } : reusable;
    assert(indexed !== null, "only an index with a snapshot has later snapshots");
    // If all new snapshots are rewrites, which only move rows, each key still has one row. Its entry can then be
    // overwritten without being read.
    const areKeysUnique =
      !mustRebuild && !indexed.hasDuplicates && history.every(({ summary }) => summary?.operation === "replace");
    await this.#change(indexed, headId, async () => {
      if (mustRebuild) this.#store.deleteRange({});
      // A rollback may have undone a merge.
      for (const move of moves) if (!move.inputs.some(({ path }) => live.data.has(path))) this.#files.forward(move);
      this.#files.keep((path) => !mustRebuild && live.data.has(path));
      const indexedPaths = this.#files.paths;
      const schema = selected(view.schema, this.keyIds);
      const keyOf = keyReader(schema, this.keyIds);
      const added = [...live.data.values()].filter((file) => !indexedPaths.has(file.file_path));
      added.sort((one, other) => one.sequence - other.sequence);
      for await (const { deleted, file, source } of view.filesAhead(live, added)) {
        const number = indexed.nextNumber++;
        this.#files.set(number, file.file_path);
        const { columns, parts } = await openColumns(source, file, schema);
        for await (const { count, start } of parts)
          for (let at = 0; at < count; at++) {
            if (deleted[start + at] === 1) continue;
            const key = Buffer.from(keyOf(columns.map((column) => column.value(at))));
            const otherPlaces = areKeysUnique ? [] : this.#placesOf(key);
            indexed.hasDuplicates ||= otherPlaces.length > 0;
            this.#set(key, [...otherPlaces, placeOf(number, start + at)]);
          }
      }
    });
  }

  /**
   * Updates the index for the writer's own snapshot without reading its files. `keys` has each changed key's place in
   * `files`, or null if it was deleted. Does nothing unless the index is at the snapshot's parent.
   */
  async follow(
    view: TableView,
    snapshot: Snapshot,
    files: readonly ContentFile[],
    keys: ReadonlyMap<string, RowPlace | null>,
  ): Promise<void> {
    const indexed = this.#indexed;
    if (indexed?.snapshotId !== parentIdOf(snapshot)) return;
    await this.#change(indexed, String(snapshot["snapshot-id"]), () => {
      // The places in `keys` count the new files from 0, so adding this turns them into places of the index.
      const firstNewPlace = placeOf(indexed.nextNumber, 0);
      for (const file of files) {
        this.#files.set(indexed.nextNumber, file.file_path);
        indexed.nextNumber++;
      }
      return forEachKey(view, keys, ([key, place]) =>
        this.#set(Buffer.from(key), place === null ? [] : [firstNewPlace + place]),
      );
    });
  }

  /** Runs `work`, which brings the entries to this snapshot. The index counts as invalid until that has succeeded. */
  async #change(indexed: Indexed, snapshotId: string, work: () => Promise<void>): Promise<void> {
    this.#indexed = null;
    this.#store.delete(aboutKey);
    await work();
    indexed.snapshotId = snapshotId;
    const subject = (this.#files.hasForwards ? forwardsTag : "") + indexed.subject;
    this.#store.put(aboutKey, Buffer.from(JSON.stringify({ ...indexed, subject })));
    this.#store.commit();
    this.#indexed = indexed;
  }

  /** The places of a key's rows, without those in files that the table no longer has. */
  #placesOf(key: Buffer): RowPlace[] {
    const value = this.#store.get(key);
    const places: RowPlace[] = [];
    for (let at = 0; value !== null && at < value.length; at += 8) {
      const place = value.readDoubleLE(at);
      if (this.#files.addressOf(place) !== null) places.push(place);
    }
    return places;
  }

  /** Stores the places of a key's rows, each as a double of eight bytes. Without any, it deletes the key. */
  #set(key: Buffer, places: readonly RowPlace[]): void {
    const value = Buffer.allocUnsafe(8 * places.length);
    for (const [at, place] of places.entries()) value.writeDoubleLE(place, 8 * at);
    if (places.length > 0) this.#store.put(key, value);
    else this.#store.delete(key);
    if (this.#store.uncommittedBytes > 2 ** 20) this.#store.commit();
  }
}

const parentIdOf = (snapshot: Snapshot): string => String(snapshot["parent-snapshot-id"] ?? noId);
