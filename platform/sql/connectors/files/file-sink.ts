// Writes rows into files. A new file has a hidden name, which begins with a dot. It gets its visible name when it is complete and a checkpoint covers its last
// row, so readers see each row exactly once. A file of lines may grow over several checkpoints. After a failure, it is cut to the length that it had at the
// last checkpoint.

import { existsSync } from "node:fs";
import { type FileHandle, mkdir, open, readdir, rm, writeFile } from "node:fs/promises";
import { basename, dirname, join, relative, resolve } from "node:path";
import { OneAtATimeUntilFailure, sum } from "@blumfeld/core/base";
import { hasExactName, movedProjectProblem, renameFileAsync, syncDirectoryAsync } from "@blumfeld/host/disk";
import { fileRulesOf } from "@blumfeld/host/system";
import { SqlError } from "../../errors.ts";
import { endOfInput, type RowKind } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import type { Sink, SinkHost } from "../connector.ts";
import { filesOf } from "./file-source.ts";
import type { FileTable } from "./file-table.ts";
import { partitionFolder, partitionPath } from "./partition-folders.ts";

/** An encoded row. `length` is about the number of bytes that it takes. */
export interface FileRecord {
  readonly length: number;
}

/** Turns the next records of one file into the bytes that are appended to it. `isLast`: the file ends with them. */
export type FileEncoder<Each = Uint8Array> = (
  records: readonly Each[],
  isLast: boolean,
) => Promise<readonly Uint8Array[]>;

export interface FileWriting<Each extends FileRecord = Uint8Array> {
  readonly writer: { write(kind: RowKind, row: Row): Each | null };
  /**
   * Makes the encoder for a new file. Missing: each record is a line. A file with an encoder is complete at the next checkpoint, as in Flink, because a
   * restarted job could not know what its header says.
   */
  readonly encoderFor?: (file: string) => FileEncoder<Each>;
  /** The first record of each file. */
  readonly header?: Each | undefined;
  /** The end of each file's name, such as `.gz`. */
  readonly extension?: string;
  readonly checkFile?: SinkHost["checkFile"];
  /** The table's columns that are written into the files. The partition columns are not: their values are in the names of the folders. */
  readonly columns: readonly number[];
  /** Returns a row's values in the partition columns as texts, from which the name of its folder is made. */
  readonly partitionOf: (row: Row) => readonly (string | null)[];
  /**
   * Set for INSERT OVERWRITE. The partitions that get rows are replaced, and so is the one with the values `always`,
   * which are none for a table without partitions.
   */
  readonly overwrites?: { readonly always: readonly (string | null)[] | null } | undefined;
}

interface OpenFile<Each> {
  /** The spelling of its folder is settled when the file is created. */
  path: string;
  /** The file's folder inside the table's folder, such as `day=2026-01-31`. It stands for the values of the partition columns. */
  readonly folder: string;
  readonly sinceMs: number;
  /** When a checkpoint last found new rows in the file. */
  activeMs: number;
  hasNewRows: boolean;
  /** How many bytes were written to the file. Does not count `records`, which still wait to be written. */
  bytes: number;
  records: Each[];
  /** How many of the first `records` are several lines that were joined into one. */
  joinedCount: number;
  waitingBytes: number;
  readonly encode: FileEncoder<Each>;
  handle: FileHandle | null;
}

/** All paths are relative to the table's folder. */
interface PreparedFiles {
  /** The table's folder itself. Earlier releases did not store it. */
  readonly path?: string;
  /** The number that the next new file gets in its name. */
  readonly number: number;
  /** Complete files that still have their hidden names. */
  readonly complete: readonly string[];
  readonly growing: readonly {
    readonly folder: string;
    readonly file: string;
    readonly bytes: number;
    readonly sinceMs: number;
  }[];
  /** The partitions that wait for their success file, each with its time. */
  readonly pending?: readonly (readonly [string, number])[];
  /** The success files that this checkpoint creates. */
  readonly markers?: readonly string[];
  /** Set once INSERT OVERWRITE has written all rows: the old files that are still to be deleted. */
  readonly replaced?: readonly string[] | null;
}

const newLine = Buffer.from("\n");
export const encodeLines: FileEncoder = async (records) => {
  const pieces: Uint8Array[] = [];
  for (const record of records) pieces.push(record, newLine);
  return pieces;
};
/** So many waiting lines are joined into one record. The garbage collector would copy each line's object twice. */
const looseLinesMax = 256;

/** The lines with a line break between each two. */
function joinedLines(lines: readonly Uint8Array[]): Uint8Array {
  const joined = Buffer.allocUnsafe(sizeOf(lines) + lines.length);
  let at = 0;
  for (const line of lines) {
    joined.set(line, at);
    at += line.length;
    joined[at++] = 0x0a;
  }
  return joined.subarray(0, -1);
}

const sizeOf = (pieces: readonly Uint8Array[]): number => sum(pieces, (piece) => piece.length);
/** How many bytes may wait to be written into files before the query waits too. */
const waitingBytesMax = 16 * 2 ** 20;

export class FileSink<Each extends FileRecord = Uint8Array> implements Sink {
  readonly transaction = null;
  readonly #table: FileTable;
  readonly #writing: FileWriting<Each>;
  /** The names of all files of this sink begin with this text, by which it finds its own files after a restart. */
  readonly #name: string;
  readonly #files = new Map<string, OpenFile<Each>>();
  /** Files that take no more rows, and are completed by the next write. */
  readonly #full: OpenFile<Each>[] = [];
  /** The folders with names that are not on the device yet. They are synced before a checkpoint relies on them. */
  readonly #changedFolders = new Set<string>();
  readonly #now: () => number;
  /** The partition of the last row. Most rows have the partition of the one before. */
  #last: { readonly texts: readonly (string | null)[]; readonly folder: string } | null = null;
  #number = 0;
  #bytes = 0;
  #complete: string[] = [];
  /** Files that were completed since the last checkpoint. */
  readonly #ended: string[] = [];
  #pending = new Map<string, number>();
  #markers: string[] = [];
  #replaced: string[] | null = null;
  #watermark = Number.NEGATIVE_INFINITY;
  readonly #writes = new OneAtATimeUntilFailure();

  constructor(table: FileTable, writing: FileWriting<Each>, name: string, now: () => number) {
    this.#table = table;
    this.#writing = writing;
    this.#name = name;
    this.#now = now;
  }

  async open(prepared: Uint8Array | null): Promise<void> {
    const { path } = this.#table;
    const state = prepared === null ? null : (JSON.parse(Buffer.from(prepared).toString()) as PreparedFiles);
    const problem = movedProjectProblem(await this.#checked(path));
    if (problem !== null) throw new SqlError("run", problem);
    // A reader may take the table's folder away. If its parent is gone too, the project was moved or is not mounted.
    if (state !== null && (state.path ?? path) === path && !existsSync(dirname(path)))
      throw new SqlError(
        "run",
        `the job's folder ${path} no longer exists; restore or create it, or change the table's 'path'`,
      );
    await this.#makeFolder(path);
    this.#number = state?.number ?? 0;
    this.#complete = state?.complete.map((file) => join(path, file)) ?? [];
    this.#pending = new Map(state?.pending);
    this.#markers = [...(state?.markers ?? [])];
    this.#replaced = state?.replaced?.slice() ?? null;
    await this.commit();
    for (const { bytes, file, folder, sinceMs } of state?.growing ?? []) {
      const handle = await open(await this.#checked(join(path, file)), "r+");
      await handle.truncate(bytes);
      // A file of lines cannot grow if the table now has a format with an encoder.
      if (this.#writing.encoderFor !== undefined) {
        await handle.sync().finally(() => handle.close());
        this.#ended.push(join(path, file));
        continue;
      }
      this.#files.set(folder, { ...this.#newFile(join(path, file), folder), sinceMs, bytes, handle });
    }
    // The unfinished files of the last checkpoint are now restored. All other hidden files of this sink were begun later. They are removed, because the job
    // will write their rows again.
    const kept = new Set([...this.#complete, ...(state?.growing.map(({ file }) => join(path, file)) ?? [])]);
    for (const entry of await readdir(path, { recursive: true, withFileTypes: true })) {
      const file = join(entry.parentPath, entry.name);
      if (entry.isFile() && entry.name.startsWith(`.${this.#name}-`) && !kept.has(file)) await rm(file);
    }
  }

  onRow(kind: RowKind, row: Row): void {
    // A job that restarts after it has replaced a table that it also reads would find its own results as new input.
    if (this.#replaced !== null) return;
    const { columns, extension = "", header, partitionOf, writer } = this.#writing;
    const record = writer.write(
      kind,
      columns.map((column) => row[column]!),
    );
    if (record === null) return;
    const texts = partitionOf(row);
    if (this.#last?.texts.every((text, at) => text === texts[at]) !== true)
      this.#last = { texts, folder: partitionPath(this.#table, texts) };
    const { folder } = this.#last;
    let file = this.#files.get(folder);
    if (file === undefined) {
      const { commit, path } = this.#table;
      file = this.#newFile(join(path, folder, `.${this.#name}-${this.#number++}${extension}`), folder);
      this.#files.set(folder, file);
      if (header !== undefined) this.#add(file, header);
      if (commit !== null && !this.#pending.has(folder)) this.#pending.set(folder, commit.timeOf(texts, this.#now()));
    }
    this.#add(file, record);
    if (file.bytes + file.waitingBytes >= this.#table.rollBytes) this.#roll(file);
  }

  onWatermark(time: number): void {
    this.#watermark = time;
  }

  onIdle(): void {}

  room(): Promise<void> | null {
    return this.#bytes < waitingBytesMax ? null : this.#write();
  }

  get hiddenFiles(): readonly string[] {
    return Array.from(this.#files.values(), ({ path }) => path);
  }

  get hiddenMsMax(): number {
    return this.#writing.encoderFor === undefined ? this.#table.rollMs : 0;
  }

  async prepare(): Promise<Uint8Array | null> {
    const { commit, inactivityMs, path, rollMs } = this.#table;
    const nowMs = this.#now();
    const isEnding = this.#watermark === endOfInput;
    const due = this.#takeDuePartitions(isEnding, nowMs);
    for (const file of [...this.#files.values()]) {
      if (file.hasNewRows) file.activeMs = nowMs;
      file.hasNewRows = false;
      const isOld = nowMs - file.sinceMs >= rollMs || nowMs - file.activeMs >= inactivityMs;
      if (isEnding || isOld || this.#writing.encoderFor !== undefined || due.has(file.folder)) this.#roll(file);
    }
    await this.#write();
    for (const partition of due)
      this.#markers.push(join(relative(path, await this.#folderOf(partition)), commit!.fileName));
    for (const { handle } of this.#files.values()) await handle?.sync();
    this.#complete.push(...this.#ended.splice(0));
    if (isEnding && this.#writing.overwrites !== undefined) this.#replaced ??= await this.#oldFiles();
    await this.#syncFolders();
    const state: PreparedFiles = {
      path,
      number: this.#number,
      complete: this.#complete.map((file) => relative(path, file)),
      growing: [...this.#files.values()].map(({ bytes, folder, path: file, sinceMs }) => ({
        folder,
        file: relative(path, file),
        bytes,
        sinceMs,
      })),
      pending: [...this.#pending],
      markers: this.#markers,
      replaced: this.#replaced,
    };
    return Buffer.from(JSON.stringify(state));
  }

  async commit(): Promise<void> {
    if (this.#writing.overwrites !== undefined && this.#replaced === null) return;
    const { path } = this.#table;
    for (const file of this.#complete.splice(0)) await this.#show(file);
    await this.#syncFolders();
    for (const file of this.#replaced?.splice(0) ?? []) {
      await rm(await this.#checked(join(path, file)), { force: true });
      this.#changedFolders.add(dirname(join(path, file)));
    }
    for (const marker of this.#markers.splice(0)) {
      await this.#makeFolder(dirname(join(path, marker)));
      await writeFile(await this.#checked(join(path, marker)), "");
      this.#changedFolders.add(dirname(join(path, marker)));
    }
    await this.#syncFolders();
  }

  async close(): Promise<void> {
    await this.#writes.succeeded().catch(() => {});
    for (const { handle } of [...this.#files.values(), ...this.#full.splice(0)]) await handle?.close();
    this.#files.clear();
  }

  #folderOf(partition: string): Promise<string> {
    const disk = { rules: fileRulesOf(), hasExactName, makeFolder: (path: string) => this.#makeFolder(path) };
    return partitionFolder(disk, this.#table.path, partition);
  }

  #newFile(path: string, folder: string): OpenFile<Each> {
    // Without an encoder, the records are bytes.
    const encode = this.#writing.encoderFor?.(path) ?? (encodeLines as FileEncoder<FileRecord>);
    const nowMs = this.#now();
    return {
      path,
      folder,
      sinceMs: nowMs,
      activeMs: nowMs,
      hasNewRows: false,
      bytes: 0,
      records: [],
      joinedCount: 0,
      waitingBytes: 0,
      encode,
      handle: null,
    };
  }

  #add(file: OpenFile<Each>, record: Each): void {
    file.records.push(record);
    file.hasNewRows = true;
    // A record without bytes counts too.
    file.waitingBytes += record.length + 1;
    this.#bytes += record.length + 1;
    if (this.#writing.encoderFor === undefined && file.records.length - file.joinedCount >= looseLinesMax) {
      // Without an encoder, the records are bytes.
      const records = file.records as FileRecord[] as Uint8Array[];
      records.push(joinedLines(records.splice(file.joinedCount++)));
    }
  }

  #roll(file: OpenFile<Each>): void {
    this.#files.delete(file.folder);
    this.#full.push(file);
  }

  /** Finds the partitions that get their success file with this checkpoint. */
  #takeDuePartitions(isEnding: boolean, nowMs: number): Set<string> {
    const { commit } = this.#table;
    const due = new Set<string>();
    for (const [folder, timeMs] of this.#pending) {
      if (commit === null || !(isEnding || commit.isDue(timeMs, nowMs, this.#watermark))) continue;
      this.#pending.delete(folder);
      due.add(folder);
    }
    return due;
  }

  /** The visible files of the partitions that INSERT OVERWRITE replaces. The new files are still hidden. */
  async #oldFiles(): Promise<string[]> {
    const { path, pattern } = this.#table;
    const { always } = this.#writing.overwrites!;
    const folders = new Set(this.#complete.map((file) => dirname(file)));
    if (always !== null) folders.add(await this.#folderOf(partitionPath(this.#table, always)));
    const old = new Set<string>();
    for (const folder of folders)
      for (const file of await filesOf({ path: folder, pattern })) old.add(relative(path, file));
    return [...old];
  }

  #write(): Promise<void> {
    return this.#writes.run(async () => {
      for (const file of this.#files.values()) if (file.records.length > 0) await this.#append(file, false);
      for (let file = this.#full[0]; file !== undefined; file = this.#full[0]) {
        await this.#append(file, true);
        await file.handle!.sync();
        await file.handle!.close();
        this.#ended.push(this.#full.shift()!.path);
      }
    });
  }

  async #append(file: OpenFile<Each>, isLast: boolean): Promise<void> {
    const { records, waitingBytes } = file;
    file.records = [];
    file.joinedCount = 0;
    const pieces = await file.encode(records, isLast);
    if (file.handle === null) {
      file.path = join(await this.#folderOf(file.folder), basename(file.path));
      await this.#makeFolder(dirname(file.path));
      file.handle = await open(await this.#checked(file.path), "w");
      this.#changedFolders.add(dirname(file.path));
    }
    const size = sizeOf(pieces);
    const { bytesWritten } = size === 0 ? { bytesWritten: 0 } : await file.handle.writev(pieces, file.bytes);
    if (bytesWritten < size) throw new SqlError("run", `${file.path}: the disk took ${bytesWritten} of ${size} bytes`);
    file.bytes += size;
    file.waitingBytes -= waitingBytes;
    this.#bytes -= waitingBytes;
  }

  /** Gives a complete file its visible name. After a failure, the file may have it already. */
  async #show(path: string): Promise<void> {
    const shown = join(dirname(path), basename(path).slice(1));
    await renameFileAsync(await this.#checked(path), shown).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") throw error;
    });
    this.#changedFolders.add(dirname(path));
  }

  async #checked(path: string): Promise<string> {
    await this.#writing.checkFile?.(path, "write");
    return path;
  }

  async #makeFolder(path: string): Promise<void> {
    await this.#checked(path);
    const first = await mkdir(path, { recursive: true }).catch((error: NodeJS.ErrnoException) => {
      throw error.code === "EEXIST"
        ? new SqlError("run", `${path} is a file: the 'path' of a table that is written must be a folder`)
        : error;
    });
    if (first === undefined) return;
    for (let made = resolve(path); made.length >= resolve(first).length; made = dirname(made))
      this.#changedFolders.add(dirname(made));
  }

  async #syncFolders(): Promise<void> {
    for (const folder of [...this.#changedFolders]) {
      this.#changedFolders.delete(folder);
      await syncDirectoryAsync(folder).catch((error: NodeJS.ErrnoException) => {
        // A reader may have moved a finished partition's folder away.
        if (error.code !== "ENOENT") throw error;
      });
    }
  }
}
