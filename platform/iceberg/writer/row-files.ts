// Sorts the rows of one commit into data files by their partitions, in bounded memory.
//
// A partition's first rows are held as JavaScript values. Once it has `looseRowsMax`, they go into row groups, which
// hold them by columns as Parquet does. A place is a file's number and a row's position in it, packed into one number.
import { assert, sideBySide } from "@blumfeld/core/base";
import { parquetSizeOf } from "@blumfeld/file-formats/parquet";
import type { RowGroup, RowSource } from "@blumfeld/file-formats/parquet-writer";
import type { FileWriter } from "../files/file-writer.ts";
import type { ContentFile } from "../files/manifest.ts";
import { rowGroupOf } from "../files/parquet-schema.ts";
import { allFields, type Field, partitioner, type Row, specOf } from "../format/index.ts";
import { identityOf } from "../format/values.ts";
import type { TableView } from "../table/table-view.ts";

/** The number of a file and a position in it, as one number. */
export type RowPlace = number;
const positionsMax = 2 ** 30;
export const fileNumbersMax = 2 ** 23;
export const placeOf = (file: number, position: number): RowPlace => file * positionsMax + position;
export const fileAt = (place: RowPlace): number => Math.floor(place / positionsMax);
export const positionAt = (place: RowPlace): number => place % positionsMax;

const cellBytes = 24;
/** About how much memory a row takes. */
export const rowBytes = (row: Row): number => parquetSizeOf(row) + cellBytes * row.length;

/** A row that goes into a file's columns without becoming JavaScript values. It is valid only during the call. */
export interface DecodedRow extends RowSource {
  /** About the size of its values. */
  readonly byteCount: number;
  /** The value of the schema's field at this place. */
  value(at: number): unknown;
  toRow(): Row;
}

/** Columns take some memory even if they are empty, so a partition gets them only with this many rows. */
const looseRowsMax = 64;
export const heldBytesMax = 16 * 2 ** 20;
/** An open file may hold a part of its upload in memory. */
const openFilesMax = 16;

/** The rows of one partition that are still in memory. */
interface PartitionBuffer {
  readonly partition: Row;
  /** Its rows, until it has groups. */
  readonly rows: Row[];
  /** All but the last are full. */
  readonly groups: RowGroup[];
  /** The key of each row, if the table has keys. */
  readonly keys: string[];
  bytes: number;
  hasFullGroup: boolean;
}

interface OpenFile {
  readonly writer: FileWriter;
  readonly number: number;
}

export class RowFiles {
  /** The files by their numbers. Null: it is still open. */
  readonly files: (ContentFile | null)[] = [];
  heldBytes = 0;
  /** Told where each row with a key was written. */
  onWritten: (key: string, place: RowPlace) => void = () => {};
  readonly #held = new Map<string, PartitionBuffer>();
  readonly #open = new Map<string, OpenFile>();
  #view!: TableView;
  #partitionOf!: (row: Row) => Row;
  /** The places of the fields that decide the partition. */
  #partitionFieldIndexes!: readonly number[];
  /** The group that was written last. Its memory serves the next one, unless V8 has freed it by then. */
  #spare: WeakRef<RowGroup> | null = null;
  /** Whether any partition has a full row group. */
  #hasFullGroup = false;

  constructor(view: TableView) {
    this.use(view);
  }

  /**
   * Sets the schema and the partition spec of the next rows. Call `finish` first. It also finds the fields that the
   * partition is computed from, and drops the spare row group, which has the former schema.
   */
  use(view: TableView): void {
    this.#view = view;
    this.#spare = null;
    const spec = specOf(view.metadata);
    const isSource = ({ id }: Field): boolean => spec.fields.some((one) => one["source-id"] === id);
    this.#partitionOf = partitioner(spec, view.schema);
    this.#partitionFieldIndexes = view.schema.fields.flatMap((field, at) =>
      [field, ...allFields(field.type)].some(isSource) ? at : [],
    );
  }

  /** Whether the caller has to wait for `write` before it adds more. */
  get isFull(): boolean {
    return this.#hasFullGroup || this.heldBytes >= heldBytesMax;
  }

  /** Buffers a row in its partition. With a `key`, `onWritten` is told the row's place when it goes into a file. */
  add(row: Row, key?: string): void {
    const held = this.#bufferFor(row);
    if (key !== undefined) held.keys.push(key);
    const group = this.#groupOf(held);
    if (group === null) held.rows.push(row);
    else group.add(row);
    this.#countRow(held, group, rowBytes(row));
  }

  /**
   * Buffers a row that was decoded straight from a record's bytes. Only the fields that decide the partition become
   * JavaScript values, unless the partition has few rows.
   */
  addDecoded(decoded: DecodedRow): void {
    const sources: unknown[] = [];
    for (const at of this.#partitionFieldIndexes) sources[at] = decoded.value(at);
    const held = this.#bufferFor(sources);
    const group = this.#groupOf(held);
    if (group === null) held.rows.push(decoded.toRow());
    else group.addFrom(decoded);
    this.#countRow(held, group, decoded.byteCount + cellBytes * this.#view.schema.fields.length);
  }

  /**
   * Writes the partitions that have a full row group, and others, the largest first, until at most `keptBytes` are in
   * memory.
   */
  async write(keptBytes = heldBytesMax * 0.75): Promise<void> {
    this.#hasFullGroup = false;
    const largestFirst = [...this.#held].sort(([, one], [, other]) => other.bytes - one.bytes);
    for (const [name, held] of largestFirst) {
      if (this.heldBytes <= keptBytes && !held.hasFullGroup) continue;
      if (keptBytes === 0 && !this.#open.has(name) && this.#open.size >= openFilesMax) await this.#closeForRest();
      await this.#writeBuffer(name, held);
    }
  }

  /** Writes all rows, and closes the files. */
  async finish(): Promise<readonly ContentFile[]> {
    await this.write(0);
    await this.#closeAll([...this.#open]);
    assert(!this.files.includes(null), "all files are closed");
    return this.files as ContentFile[];
  }

  /** Removes all files. They must not have been sent in a commit. */
  async abort(): Promise<void> {
    const outcomes = await Promise.allSettled([...this.#open.values()].map(({ writer }) => writer.abort()));
    const failed = outcomes.find((outcome) => outcome.status === "rejected");
    if (failed) this.#view.ports.logger.warn({ error: String(failed.reason) }, "an unfinished file was not removed");
    await this.#view.discard(this.files.flatMap((file) => file?.file_path ?? []));
  }

  /** The buffer of the row's partition. It is created if there is none. */
  #bufferFor(row: Row): PartitionBuffer {
    const partition = this.#partitionOf(row);
    const name = identityOf(partition);
    let held = this.#held.get(name);
    if (held === undefined) {
      held = { partition, rows: [], groups: [], keys: [], bytes: 0, hasFullGroup: false };
      this.#held.set(name, held);
    }
    return held;
  }

  /**
   * The group that takes the partition's next row. Null while it has few rows. If the last group is full or there is
   * none, it begins one and moves the loose rows into it. `#spare` is a group that was written already, whose memory is
   * reused.
   */
  #groupOf({ groups, hasFullGroup, rows }: PartitionBuffer): RowGroup | null {
    if (groups.length === 0 && rows.length < looseRowsMax) return null;
    const last = groups[groups.length - 1];
    const isLastFull = hasFullGroup && last?.isFull === true;
    if (last !== undefined && !isLastFull) return last;
    const group = this.#spare?.deref() ?? rowGroupOf(this.#view.schema);
    this.#spare = null;
    for (const row of rows.splice(0)) group.add(row);
    groups.push(group);
    return group;
  }

  /** Accounts for a row that was added, and notes whether it has filled its group. */
  #countRow(held: PartitionBuffer, group: RowGroup | null, bytes: number): void {
    held.bytes += bytes;
    this.heldBytes += bytes;
    if (group?.isFull !== true) return;
    held.hasFullGroup = true;
    this.#hasFullGroup = true;
  }

  /** Appends a partition's buffered rows to its open file, and closes that when it has the target size. */
  async #writeBuffer(name: string, { bytes, groups, keys, partition, rows }: PartitionBuffer): Promise<void> {
    this.#held.delete(name);
    this.heldBytes -= bytes;
    const rowCount = groups.reduce((sum, group) => sum + group.rowCount, rows.length);
    assert(keys.length === 0 || keys.length === rowCount, "all rows have a key, or none has");
    const file = this.#open.get(name) ?? (await this.#openFile(name, partition));
    const { number, writer } = file;
    for (const [at, key] of keys.entries()) this.onWritten(key, placeOf(number, writer.rowCount + at));
    for (const group of groups) await writer.writeGroup(group);
    // A written group is reused only in a table without partitions. Otherwise a partition with few rows could get a
    // large group's memory, which `heldBytes` would not show.
    if (groups.length > 0 && this.#partitionFieldIndexes.length === 0) this.#spare = new WeakRef(groups[0]!);
    await writer.write(rows);
    await writer.flush();
    if (writer.byteCount >= this.#view.targetFileBytes) await this.#close(name, file);
  }

  /** Opens a data file for a partition. If too many are open, it closes the oldest first. */
  async #openFile(name: string, partition: Row): Promise<OpenFile> {
    const [oldest] = this.#open;
    if (oldest !== undefined && this.#open.size >= openFilesMax) await this.#close(...oldest);
    const writer = await this.#view.openDataFile({ partition, specId: this.#view.metadata["default-spec-id"] });
    const file = { writer, number: this.files.length };
    this.files.push(null);
    this.#open.set(name, file);
    return file;
  }

  /** Closes a file for each of the next partitions that need one, all at once. Files with rows to come stay open. */
  async #closeForRest(): Promise<void> {
    let neededCount = 0;
    for (const name of this.#held.keys()) if (!this.#open.has(name) && ++neededCount === openFilesMax) break;
    await this.#closeAll([...this.#open].filter(([name]) => !this.#held.has(name)).slice(0, neededCount));
  }

  async #closeAll(files: readonly [string, OpenFile][]): Promise<void> {
    await sideBySide(files, ([name, file]) => this.#close(name, file));
  }

  async #close(name: string, { number, writer }: OpenFile): Promise<void> {
    this.files[number] = await writer.finish();
    this.#open.delete(name);
  }
}
