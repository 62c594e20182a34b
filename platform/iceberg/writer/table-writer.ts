// Writes rows to a table exactly once. `seal` makes a batch of them durable, and `commit` makes it visible together with
// the offsets that it reaches, but only if the table still has the offsets at which it begins.
//
// In a table with keys, a row replaces the one with the same key, and a key's identity is its values as one string. A
// view is one loaded version of the table. Marks are further state of the caller that is committed with the offsets.
import { assert, sideBySide } from "@blumfeld/core/base";
import type { ContentFile, NewManifest } from "../files/manifest.ts";
import {
  FileMissing,
  LakeUnavailable,
  newestRecordProperty,
  type Row,
  type Schema,
  selected,
  snapshotOf,
  type TableMetadata,
} from "../format/index.ts";
import { type Marks, progressEntries } from "../table/progress.ts";
import type { Intent, Table } from "../table/table.ts";
import type { TableView } from "../table/table-view.ts";
import { type KeyIndex, keyReader } from "./key-index.ts";
import { type DecodedRow, RowFiles } from "./row-files.ts";
import { deletesFor, type KeyChanges, Upserts } from "./upserts.ts";

/** The offsets of one input that a batch covers. */
export interface OffsetRange {
  readonly input: string;
  /** The offset that the table must have for the input. Null: none. */
  readonly expected: number | null;
  readonly start: number;
  readonly end: number;
  /** The inputs that this one continues, and whose offsets the commit removes. */
  readonly replaced?: readonly string[];
}

/** The sealed files of one commit. It is plain data, and checkpoints store it under these names. */
export interface Batch extends Intent {
  readonly files: readonly ContentFile[];
  readonly manifests: readonly NewManifest[];
  readonly changes: KeyChanges | null;
  readonly stretches: readonly OffsetRange[];
  readonly newestRecordMs: number;
  /** These replace the table's marks of the same names. */
  readonly marks?: Marks;
  /** The columns of the files. If the table no longer has one, the batch is not committed. */
  readonly columnIds?: readonly number[];
}

interface Keyed {
  readonly index: KeyIndex;
  readonly upserts: Upserts;
}

/** The keys and the files of a batch are in memory until its commit. */
export const batchLimits = { keysMax: 250_000, replacedMax: 1_000_000, filesMax: 5000 };

/** After an error of any method but `commit`, the rows that are not sealed are lost: call `abort`. */
export class TableWriter {
  readonly table: Table;
  /** Whether anything has changed since the last `seal`. */
  hasChanges = false;
  /** The identity of the key that was written or deleted last. */
  lastKey = "";
  readonly #limits: typeof batchLimits;
  /** `commit` can fail after the table has taken a batch, for example in the index. Its files must stay then. */
  readonly #committed = new WeakSet<Batch>();
  /** The batches whose files `abort` has removed. */
  readonly #discarded = new WeakSet<Batch>();
  #runningCommitCount = 0;
  #view: TableView;
  #files: RowFiles;
  #keyed: Keyed | null = null;
  #columnIds = new Set<number>();
  /** These make the identity of a key: from a whole row, and from the key's columns alone. */
  #keyOfRow!: (row: Row) => string;
  #keyOfKey!: (key: Row) => string;

  constructor(table: Table, limits = batchLimits) {
    this.table = table;
    this.#limits = limits;
    this.#view = table.view;
    this.#files = new RowFiles(table.view);
    this.#use(table.view);
  }

  /** The metadata with the schema that rows must have. It changes only in `evolve`, `renew` and `commit`. */
  get metadata(): TableMetadata {
    return this.#view.metadata;
  }

  /** From now on, a row replaces that with the same key. A key by itself has the type `selected(schema, keyIds)`. */
  useKeys(index: KeyIndex): void {
    this.#keyed = { index, upserts: new Upserts(this.table, index, this.#files, false) };
    this.#use(this.#view);
  }

  /** Undoes `useKeys`, before the key columns change. No rows may be waiting. */
  dropKeys(): void {
    assert(!this.hasChanges, "the changes by the former key are sealed or dropped");
    this.#keyed = null;
  }

  /** Whether the caller has to wait for `write` before it adds more. */
  get isFull(): boolean {
    return (this.#keyed?.upserts ?? this.#files).isFull;
  }

  /** Whether the next commit removes all rows of earlier ones, and so needs none of their files. */
  get isTruncating(): boolean {
    return this.#keyed?.upserts.changes.isTruncation === true;
  }

  get heldBytes(): number {
    return (this.#keyed?.upserts ?? this.#files).heldBytes;
  }

  /**
   * Whether the caller should commit before its time. That is so when the batch has too many changed keys, replaced
   * rows or files, all of which it tracks in memory.
   */
  get isOverdue(): boolean {
    const { keys, replaced } = this.#keyed?.upserts.changes ?? {};
    return (
      (keys?.size ?? 0) >= this.#limits.keysMax ||
      (replaced?.length ?? 0) >= this.#limits.replacedMax ||
      this.#files.files.length >= this.#limits.filesMax
    );
  }

  /**
   * Adds a row, which in a table with keys replaces its key's former row. It may have `unchanged` in place of values
   * that are to come from that row, but only if `hasFormer` says that there is one.
   */
  add(row: Row): void {
    this.hasChanges = true;
    if (this.#keyed === null) this.#files.add(row);
    else this.#set(this.#keyOfRow(row), row);
  }

  /** Like `add`, for a table without keys. */
  addDecoded(decoded: DecodedRow): void {
    assert(this.#keyed === null, "a row with a key is held as JavaScript values");
    this.hasChanges = true;
    this.#files.addDecoded(decoded);
  }

  delete(key: Row): void {
    this.hasChanges = true;
    this.#set(this.#keyOfKey(key), null);
  }

  /**
   * Deletes all rows of a table with keys, except those with these identities. It begins a new batch whose commit
   * removes all existing files, copies the kept rows into it, and then discards the uncommitted files of the former
   * batch.
   */
  async truncate(kept: readonly string[] = []): Promise<void> {
    if (kept.length > 0) await this.write();
    const formerUpserts = this.#keys.upserts;
    const formerFiles = this.#beginBatch({ isTruncation: true });
    try {
      for await (const [key, row] of formerUpserts.read(this.#view, kept)) {
        this.#set(key, row);
        if (this.isFull) await this.write();
      }
    } finally {
      await formerFiles.abort();
    }
  }

  /** A string that is equal for equal keys. */
  identityOf(key: Row): string {
    return this.#keyOfKey(key);
  }

  /** Whether the table has a row with this row's key, which can supply its `unchanged` values. */
  hasFormer(row: Row): Promise<boolean> {
    return this.#keys.upserts.has(this.#keyOfRow(row));
  }

  /** The present row of a key. This reads a file, so it is for rare cases. */
  async rowOf(key: Row): Promise<Row | null> {
    await this.write();
    for await (const [, row] of this.#keys.upserts.read(this.#view, [this.#keyOfKey(key)])) return row;
    return null;
  }

  /** Frees memory by writing rows to files. */
  write(keptBytes?: number): Promise<void> {
    return this.#keyed?.upserts.write(this.#view) ?? this.#files.write(keptBytes);
  }

  /** Commits the schema that `plan` makes for the newest metadata, if any. The next rows have the table's newest schema. */
  async evolve(plan: (metadata: TableMetadata) => Schema | null): Promise<void> {
    await this.#finishFiles();
    this.#use(await this.table.evolve(plan));
  }

  /**
   * Switches to the table as it was loaded last: its schema, its partition spec and the credentials for its files. It
   * does nothing while rows wait, because these were made for the former schema.
   */
  renew(): void {
    if (!this.hasChanges) this.#use(this.table.view);
  }

  /**
   * Finishes the files of the rows so far, and returns them as a batch for `commit`. If the caller passes `marks`, the
   * batch also lists its columns, and `commit` refuses it if the table has lost one of them meanwhile. So only a caller
   * that can write the rows again may pass them.
   */
  async seal(ranges: readonly OffsetRange[], newestRecordMs: number, marks?: Marks): Promise<Batch> {
    const unsealedFiles = this.#files;
    const files = await this.#finishFiles();
    const manifests = await this.#view.writeManifestsFor(files);
    if (this.#files !== unsealedFiles)
      throw new LakeUnavailable(`the writer of ${this.#view.use.name} was stopped while it finished its files`);
    const changes = this.#keyed?.upserts.changes ?? null;
    const marksAndColumns = marks && { marks, columnIds: files.length === 0 ? [] : [...this.#columnIds] };
    // The next rows go into a new batch. This one gets the id of its future snapshot from `newIntent`.
    this.#beginBatch({ isTruncation: false });
    return {
      ...this.table.newIntent(),
      files,
      manifests,
      changes,
      stretches: ranges,
      newestRecordMs,
      ...marksAndColumns,
    };
  }

  /**
   * Makes a sealed batch visible. Resolves with false if the table has other offsets than the batch expects: another
   * writer has taken over, or the table was rolled back. It also does for an aborted batch. After a LakeUnavailable,
   * call it again with the same batch. `mayReplace` tells whether the batch's marks may replace those of the table.
   */
  async commit(batch: Batch, mayReplace: (marks: Marks) => boolean = () => true): Promise<boolean> {
    if (this.#discarded.has(batch)) return false;
    this.#runningCommitCount++;
    try {
      return await this.#commit(batch, mayReplace);
    } finally {
      this.#runningCommitCount--;
    }
  }

  async #commit(batch: Batch, mayReplace: (marks: Marks) => boolean): Promise<boolean> {
    const { changes, files, manifests, stretches: ranges } = batch;
    const committed = await this.table.commit(batch, async (view) => {
      const { metadata, use } = view;
      const { marks, offsets, starts } = view.progress;
      const columnIds = new Set(view.schema.fields.map(({ id }) => id));
      // `isBeforeReshape` means that a rollback has brought back files from before a change of column types.
      if (!this.continues(offsets, ranges) || view.isBeforeReshape || !mayReplace(marks)) return null;
      if (batch.columnIds?.some((id) => !columnIds.has(id))) return null;
      if (batch.isInDoubt && (await hasLostFiles(view, batch))) return null;
      const replaced = new Set(ranges.flatMap((range) => range.replaced ?? []));
      const kept = (all: ReadonlyMap<string, number>) => [...all].filter(([input]) => !replaced.has(input));
      const { properties, summary } = progressEntries(metadata, use.branch, use.writer, {
        marks: { ...marks, ...batch.marks },
        // Later entries win: an input keeps the start that it has already, and gets the end of this batch as its
        // offset.
        starts: new Map([...ranges.map(({ input, start }) => [input, start] as const), ...kept(starts)]),
        offsets: new Map([...kept(offsets), ...ranges.map(({ end, input }) => [input, end] as const)]),
      });
      const newestMs = Math.max(batch.newestRecordMs, Number(metadata.properties[newestRecordProperty]) || 0);
      // In a table with keys, the former rows of the changed keys are deleted in the same snapshot.
      const deleting =
        changes === null ? { deletes: [], removed: [] } : await deletesFor(view, this.#keys.index, files, changes);
      return {
        isRewrite: false,
        files,
        manifests,
        ...deleting,
        summary,
        properties: { ...properties, [newestRecordProperty]: String(newestMs) },
      };
    });
    if (committed === null) return false;
    this.#committed.add(batch);
    // The index of keys learns the new rows' places now, which spares it from reading the new files.
    if (changes?.isTruncation === false) {
      const snapshot = snapshotOf(committed.metadata, batch.snapshotId);
      assert(snapshot !== undefined, "the table has the snapshot that was committed");
      await this.#keys.index.follow(committed, snapshot, files, changes.keys);
    }
    this.renew();
    return true;
  }

  /**
   * Whether the table has exactly the offsets that the ranges expect. This fences a writer that was replaced: once
   * its successor has committed records of the same inputs, the offsets differ.
   */
  continues(offsets: ReadonlyMap<string, number>, ranges: readonly OffsetRange[]): boolean {
    return ranges.every(({ expected, input }) => (offsets.get(input) ?? null) === expected);
  }

  /**
   * Drops the rows that are not sealed, and a batch that was not committed. The batch's files stay if a commit is
   * running or got no clear response (`isInDoubt`), because the table may have them or may still get them.
   */
  async abort(batch: Batch | null = null): Promise<void> {
    const unsealedFiles = this.#beginBatch({ isTruncation: false });
    await unsealedFiles.abort();
    if (batch === null || batch.isInDoubt || this.#runningCommitCount > 0 || this.#committed.has(batch)) return;
    this.#discarded.add(batch);
    await this.#view.discard([
      ...batch.files.map((file) => file.file_path),
      ...batch.manifests.map((one) => one.manifest_path),
    ]);
  }

  get #keys(): Keyed {
    assert(this.#keyed !== null, "useKeys is called before a key is used");
    return this.#keyed;
  }

  #set(key: string, row: Row | null): void {
    this.lastKey = key;
    this.#keys.upserts.set(key, row);
  }

  async #finishFiles(): Promise<readonly ContentFile[]> {
    await this.write(0);
    return this.#files.finish();
  }

  /**
   * Begins the next batch. Returns the files of the last one. With `isTruncation`, the new batch's commit will remove
   * all rows that the table has.
   */
  #beginBatch({ isTruncation }: { readonly isTruncation: boolean }): RowFiles {
    const last = this.#files;
    this.hasChanges = isTruncation;
    this.#files = new RowFiles(this.#view);
    this.#keyed &&= { ...this.#keyed, upserts: new Upserts(this.table, this.#keyed.index, this.#files, isTruncation) };
    return last;
  }

  /**
   * Makes the next rows have the view's schema and partition spec. `#columnIds` collects the columns of all schemas
   * that the batch has used, so that its commit can check that they still exist.
   */
  #use(view: TableView): void {
    const keyIds = this.#keyed?.index.keyIds ?? [];
    if (!this.hasChanges) this.#columnIds = new Set();
    for (const { id } of view.schema.fields) this.#columnIds.add(id);
    this.#view = view;
    this.#files.use(view);
    this.#keyOfRow = keyReader(view.schema, keyIds);
    this.#keyOfKey = keyReader(selected(view.schema, keyIds), keyIds);
  }
}

/** A commit whose response was lost may have been applied, rolled back and expired, which has removed its files. */
async function hasLostFiles({ store }: TableView, { files, manifests }: Batch): Promise<boolean> {
  const locations = [...manifests.map((one) => one.manifest_path), ...files.map((one) => one.file_path)];
  try {
    await sideBySide(locations, (location) => store.read(location, { start: 0, end: 1 }));
    return false;
  } catch (error) {
    if (error instanceof FileMissing) return true;
    throw error;
  }
}
