// Writes rows into files. A new file has a hidden name, which begins with a dot. It gets its visible name when it is complete and a checkpoint covers its last
// row, so readers see each row exactly once. A file of lines may grow over several checkpoints. After a failure, it is cut to the length that it had at the
// last checkpoint.
import { type FileHandle, mkdir, open, readdir, rename, rm } from "node:fs/promises";
import { dirname, join, relative, resolve } from "node:path";
import { endOfInput, type RowKind } from "@blumfeld/flow/rows";
import { syncDirectoryLater } from "@blumfeld/host/disk";
import { SqlError } from "../../errors.ts";
import type { RowWriter } from "../../formats/format.ts";
import type { Row } from "../../values/value.ts";
import type { Sink } from "../connector.ts";
import type { FileTable } from "./file-table.ts";

/** Turns the next records of one file into the bytes that are appended to it. */
export type FileEncoder = (records: readonly Uint8Array[]) => Promise<readonly Uint8Array[]>;

export interface FileWriting {
  readonly writer: RowWriter;
  /**
   * Makes the encoder for a new file. Missing: each record is a line. A file with an encoder is complete at the next checkpoint, as in Flink, because a
   * restarted job could not know what its header says.
   */
  readonly encoderFor?: (file: string) => FileEncoder;
  /** The table's columns that are written into the files. The partition columns are not: their values are in the names of the folders. */
  readonly columns: readonly number[];
  /** Returns a row's values in the partition columns as texts, from which the name of its folder is made. */
  readonly partitionOf: (row: Row) => readonly (string | null)[];
}

interface OpenFile {
  readonly path: string;
  /** The file's folder inside the table's folder, such as `day=2026-01-31`. It stands for the values of the partition columns. */
  readonly folder: string;
  readonly sinceMs: number;
  /** How many bytes were written to the file. Does not count `records`, which still wait to be written. */
  bytes: number;
  records: Uint8Array[];
  readonly encode: FileEncoder;
  handle: FileHandle | null;
}

interface PreparedFiles {
  /** The number that the next new file gets in its name. */
  readonly number: number;
  /** Complete files that still have their hidden names, as paths inside the table's folder. */
  readonly complete: readonly string[];
  readonly growing: readonly {
    readonly folder: string;
    readonly file: string;
    readonly bytes: number;
    readonly sinceMs: number;
  }[];
}

const newLine = Buffer.from("\n");
const encodeLines: FileEncoder = async (records) => {
  const pieces: Uint8Array[] = [];
  for (const record of records) pieces.push(record, newLine);
  return pieces;
};
const sizeOf = (pieces: readonly Uint8Array[]): number => pieces.reduce((bytes, piece) => bytes + piece.length, 0);
/** How many bytes may wait to be written into files before the query waits too. */
const waitingBytesMax = 16 * 2 ** 20;

export class FileSink implements Sink {
  readonly transaction = null;
  readonly #table: FileTable;
  readonly #writing: FileWriting;
  /** The names of all files of this sink begin with this text, by which it finds its own files after a restart. */
  readonly #name: string;
  readonly #files = new Map<string, OpenFile>();
  /** The folders with names that are not on the device yet. They are synced before a checkpoint relies on them. */
  readonly #changedFolders = new Set<string>();
  readonly #now: () => number;
  #number = 0;
  #bytes = 0;
  #complete: string[] = [];
  /** Restored files of lines that cannot grow, because the table now has a format with an encoder. The next checkpoint completes them. */
  readonly #ended: string[] = [];
  #isEnding = false;
  /** Settles when the latest write has ended. The next one waits for it. */
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(table: FileTable, writing: FileWriting, name: string, now: () => number) {
    this.#table = table;
    this.#writing = writing;
    this.#name = name;
    this.#now = now;
  }

  async open(prepared: Uint8Array | null): Promise<void> {
    const { path } = this.#table;
    await this.#makeFolder(path);
    const state = prepared === null ? null : (JSON.parse(Buffer.from(prepared).toString()) as PreparedFiles);
    this.#number = state?.number ?? 0;
    for (const file of state?.complete ?? []) await this.#show(join(path, file));
    for (const { bytes, file, folder, sinceMs } of state?.growing ?? []) {
      const handle = await open(join(path, file), "r+");
      await handle.truncate(bytes);
      if (this.#writing.encoderFor !== undefined) {
        await handle.sync().finally(() => handle.close());
        this.#ended.push(join(path, file));
        continue;
      }
      this.#files.set(folder, {
        path: join(path, file),
        folder,
        sinceMs,
        bytes,
        records: [],
        encode: encodeLines,
        handle,
      });
    }
    // The unfinished files of the last checkpoint are now restored. All other hidden files of this sink were begun later. They are removed, because the job
    // will write their rows again.
    const kept = new Set(state?.growing.map(({ file }) => join(path, file)));
    for (const entry of await readdir(path, { recursive: true, withFileTypes: true })) {
      const file = join(entry.parentPath, entry.name);
      if (entry.isFile() && entry.name.startsWith(`.${this.#name}-`) && !kept.has(file)) await rm(file);
    }
  }

  onRow(kind: RowKind, row: Row): void {
    const { columns, encoderFor, partitionOf, writer } = this.#writing;
    const record = writer.write(
      kind,
      columns.map((column) => row[column]!),
    );
    if (record === null) return;
    const folder = partitionOf(row)
      .map(
        (text, at) =>
          `${this.#table.partitionNames[at]}=${text === null ? this.#table.nullPartition : folderName(text)}`,
      )
      .join("/");
    let file = this.#files.get(folder);
    if (file === undefined) {
      const path = join(this.#table.path, folder, `.${this.#name}-${this.#number++}`);
      const encode = encoderFor?.(path) ?? encodeLines;
      file = { path, folder, sinceMs: this.#now(), bytes: 0, records: [], encode, handle: null };
      this.#files.set(folder, file);
    }
    file.records.push(record);
    // A record without bytes counts too.
    this.#bytes += record.length + 1;
  }

  onWatermark(time: number): void {
    if (time === endOfInput) this.#isEnding = true;
  }

  onIdle(): void {}

  room(): Promise<void> | null {
    return this.#bytes < waitingBytesMax ? null : this.#write();
  }

  async prepare(): Promise<Uint8Array | null> {
    await this.#write();
    const { path, rollBytes, rollMs } = this.#table;
    for (const file of [...this.#files.values()]) {
      await file.handle?.sync();
      const mayGrow = !this.#isEnding && this.#writing.encoderFor === undefined;
      if (mayGrow && file.bytes < rollBytes && this.#now() - file.sinceMs < rollMs) continue;
      await file.handle?.close();
      this.#files.delete(file.folder);
      this.#complete.push(file.path);
    }
    this.#complete.push(...this.#ended.splice(0));
    await this.#syncFolders();
    const state: PreparedFiles = {
      number: this.#number,
      complete: this.#complete.map((file) => relative(path, file)),
      growing: [...this.#files.values()].map(({ bytes, folder, path: file, sinceMs }) => ({
        folder,
        file: relative(path, file),
        bytes,
        sinceMs,
      })),
    };
    return Buffer.from(JSON.stringify(state));
  }

  async commit(): Promise<void> {
    for (const path of this.#complete.splice(0)) await this.#show(path);
    await this.#syncFolders();
  }

  async close(): Promise<void> {
    await this.#lastWrite.catch(() => {});
    for (const { handle } of this.#files.values()) await handle?.close();
    this.#files.clear();
  }

  #write(): Promise<void> {
    this.#lastWrite = this.#lastWrite.then(() => this.#writeRecords());
    return this.#lastWrite;
  }

  async #writeRecords(): Promise<void> {
    for (const file of this.#files.values()) {
      if (file.records.length === 0) continue;
      const { records } = file;
      file.records = [];
      const pieces = await file.encode(records);
      if (file.handle === null) {
        await this.#makeFolder(dirname(file.path));
        file.handle = await open(file.path, "w");
        this.#changedFolders.add(dirname(file.path));
      }
      const size = sizeOf(pieces);
      const { bytesWritten } = await file.handle.writev(pieces, file.bytes);
      if (bytesWritten < size)
        throw new SqlError("run", `${file.path}: the disk took ${bytesWritten} of ${size} bytes`);
      file.bytes += size;
      this.#bytes -= sizeOf(records) + records.length;
    }
  }

  /** Gives a complete file its visible name. After a failure, the file may have it already. */
  async #show(path: string): Promise<void> {
    const shown = join(dirname(path), path.slice(dirname(path).length + 2));
    await rename(path, shown).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") throw error;
    });
    this.#changedFolders.add(dirname(path));
  }

  async #makeFolder(path: string): Promise<void> {
    const first = await mkdir(path, { recursive: true });
    if (first === undefined) return;
    for (let made = resolve(path); made.length >= resolve(first).length; made = dirname(made))
      this.#changedFolders.add(dirname(made));
  }

  async #syncFolders(): Promise<void> {
    for (const folder of [...this.#changedFolders]) {
      this.#changedFolders.delete(folder);
      await syncDirectoryLater(folder).catch((error: NodeJS.ErrnoException) => {
        // A reader may have moved a finished partition's folder away.
        if (error.code !== "ENOENT") throw error;
      });
    }
  }
}

/** Escapes a partition value for the name of a folder, as Hive does. */
function folderName(text: string): string {
  return text.replace(/[\p{Cc}"#%'*/:=?\\{[\]^]/gu, (character) =>
    [...Buffer.from(character)].map((byte) => `%${byte.toString(16).toUpperCase().padStart(2, "0")}`).join(""),
  );
}
