// Sorts the rows of one commit into data files by their partitions, in bounded memory.
import { assert } from "@blumfeld/core/base";
import { parquetSizeOf } from "@blumfeld/file-formats/parquet";
import type { FileWriter } from "../files/file-writer.ts";
import type { ContentFile } from "../files/manifest.ts";
import { partitioner, type Row, specOf } from "../format/index.ts";
import { identityOf } from "../format/values.ts";
import type { TableView } from "../table/table-view.ts";

/** The number of a file and a position in it, as one number. */
export type RowPlace = number;
const positionsMax = 2 ** 30;
export const fileNumbersMax = 2 ** 23;
export const placeOf = (file: number, position: number): RowPlace => file * positionsMax + position;
export const fileAt = (place: RowPlace): number => Math.floor(place / positionsMax);
export const positionAt = (place: RowPlace): number => place % positionsMax;

/** About how much memory a row takes. */
export const rowBytes = (row: Row): number => parquetSizeOf(row) + 24 * row.length;

const groupRows = 10_000;
export const heldBytesMax = 16 * 2 ** 20;
/** An open file may hold a part of its upload in memory. */
const openFilesMax = 16;

interface Held {
  readonly partition: Row;
  readonly rows: Row[];
  readonly keys: string[];
  bytes: number;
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
  readonly #held = new Map<string, Held>();
  readonly #open = new Map<string, OpenFile>();
  #view!: TableView;
  #partitionOf!: (row: Row) => Row;
  #hasGroup = false;

  constructor(view: TableView) {
    this.use(view);
  }

  /** Sets the schema and the partition spec of the next rows. Call `finish` first. */
  use(view: TableView): void {
    this.#view = view;
    this.#partitionOf = partitioner(specOf(view.metadata), view.schema);
  }

  get isFull(): boolean {
    return this.#hasGroup || this.heldBytes >= heldBytesMax;
  }

  add(row: Row, key?: string): void {
    const partition = this.#partitionOf(row);
    const name = identityOf(partition);
    let held = this.#held.get(name);
    if (held === undefined) {
      held = { partition, rows: [], keys: [], bytes: 0 };
      this.#held.set(name, held);
    }
    const bytes = rowBytes(row);
    held.bytes += bytes;
    this.heldBytes += bytes;
    if (key !== undefined) held.keys.push(key);
    held.rows.push(row);
    if (held.rows.length >= groupRows) this.#hasGroup = true;
  }

  /** Writes whole row groups, and the largest partitions until at most `keptBytes` are in memory. */
  async write(keptBytes = heldBytesMax * 0.75): Promise<void> {
    this.#hasGroup = false;
    for (const [name, held] of [...this.#held].sort(([, one], [, other]) => other.bytes - one.bytes))
      if (this.heldBytes > keptBytes || held.rows.length >= groupRows) await this.#writeHeld(name, held);
  }

  /** Writes all rows, and closes the files. */
  async finish(): Promise<readonly ContentFile[]> {
    await this.write(0);
    for (const [name, file] of [...this.#open]) await this.#close(name, file);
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

  async #writeHeld(name: string, { bytes, keys, partition, rows }: Held): Promise<void> {
    this.#held.delete(name);
    this.heldBytes -= bytes;
    assert(keys.length === 0 || keys.length === rows.length, "all rows have a key, or none has");
    const file = this.#open.get(name) ?? (await this.#openFile(name, partition));
    const { number, writer } = file;
    for (const [at, key] of keys.entries()) this.onWritten(key, placeOf(number, writer.rowCount + at));
    await writer.write(rows);
    await writer.flush();
    if (writer.byteCount >= this.#view.targetFileBytes) await this.#close(name, file);
  }

  async #openFile(name: string, partition: Row): Promise<OpenFile> {
    const [oldest] = this.#open;
    if (oldest !== undefined && this.#open.size >= openFilesMax) await this.#close(...oldest);
    const writer = await this.#view.openDataFile({ partition, specId: this.#view.metadata["default-spec-id"] });
    const file = { writer, number: this.files.length };
    this.files.push(null);
    this.#open.set(name, file);
    return file;
  }

  async #close(name: string, { number, writer }: OpenFile): Promise<void> {
    this.files[number] = await writer.finish();
    this.#open.delete(name);
  }
}
