// Reads the files of a folder in the order of their names. A file leaves the folder only when Kafka has all its
// records.
//
//   found → ready: it has been unchanged for long enough, and no process is seen to have it open for writing
//   ready → sent: its rows are read, and Kafka has their records
//   sent → found: it has changed meanwhile, so it is read again
//   sent → finished: `cleanup.policy` moves it, deletes it, or leaves it
//   sent → failed: it has an invalid row; it goes to `error.path`, unless the policy is NONE
//
// A file's *version* is its size and modification time. A *notice* is a warning for the user, which stays until the
// task withdraws it. A notice's *subject* is the key that identifies it.

import { lstatSync, type Stats } from "node:fs";
import { copyFile, mkdir, readdir, rm } from "node:fs/promises";
import { basename, join, parse } from "node:path";
import {
  RecordFailure,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
  schemaOf,
  timestamp,
} from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { javaRegExp } from "@blumfeld/core/java";
import { renameFileAsync } from "@blumfeld/host/disk";
import { systemTimers } from "@blumfeld/host/process";
import { ScanMarks } from "./scan-marks.ts";
import { type Row, rowConverter } from "./schemas.ts";
import type { FolderSettings } from "./settings.ts";
import { endsWithWholeRow, FinishedFiles, isWrittenInPlace, OpenFiles, versionOf } from "./writers.ts";

type Context = Omit<SourceTaskContext, "settings"> & { readonly settings: FolderSettings };
type Reader = (path: string) => AsyncIterable<Row>;
type Batches = AsyncGenerator<SourceRecord[], void>;
const text = schemaOf("string");
const long = schemaOf("int64");
const statOf = (path: string) => lstatSync(path, { throwIfNoEntry: false });
/**
 * For how many scans of the folder a file that was written there must be unchanged, unless `file.minimum.age.ms` is
 * set. That depends on whether the file ends with a whole row.
 */
const quietScans = { ifRowIsWhole: 10, ifRowMayBeCut: 24 };
const pollMsMax = 1000;

/** The first invalid row of a file, counted from 1, and what is wrong with it. */
interface RowFailure {
  readonly row: number;
  readonly message: string;
}

const isUnchanged = (path: string, stats: Stats): boolean => versionOf(statOf(path)) === versionOf(stats);
const subjectOf = (path: string): string => `file:${basename(path)}`;

export const namePattern = (source: string): RegExp => javaRegExp(source, { isWhole: true });

export class FolderTask implements SourceTask {
  readonly #context: Context;
  readonly #rowsOf: Reader;
  readonly #batches = this.#watch();
  readonly #openFiles = new OpenFiles();
  readonly #marks = new ScanMarks();
  readonly #finishedFiles: FinishedFiles;
  /** How many polled records Kafka does not have yet. */
  #unconfirmedCount = 0;

  constructor(context: Context, rowsOf: Reader) {
    this.#context = context;
    this.#rowsOf = rowsOf;
    this.#finishedFiles = new FinishedFiles(context.notices);
  }

  /** Returns the next batch, and counts its records until `committed` says that Kafka has them. */
  async poll(): Promise<SourceRecord[]> {
    const records = (await this.#batches.next()).value ?? [];
    this.#unconfirmedCount += records.length;
    return records;
  }

  /** For how long a finished file may wait until it counts as ready. */
  get pollIntervalMs(): number {
    return Math.max(this.#context.settings.get("file.minimum.age.ms"), quietScans.ifRowMayBeCut * pollMsMax);
  }

  completeUpToMs(): number | null {
    return this.#marks.completeUpToMs;
  }

  committed(): void {
    this.#unconfirmedCount--;
  }

  async close(): Promise<void> {
    await this.#batches.return();
    await this.#finishedFiles.close();
  }

  /**
   * Scans the folder again and again, and yields the records of each file that is ready. Each batch is the result of
   * one poll.
   */
  async *#watch(): Batches {
    const { settings, signal } = this.#context;
    const pattern = namePattern(settings.get("input.file.pattern"));
    const scanMs = Math.min(pollMsMax, settings.get("empty.poll.wait.ms"));
    /** The versions of the files that were read and are still in the folder. They are skipped until they change. */
    const readVersions = new Map<string, string>();
    let polledMs = performance.now();
    for (;;) {
      const beganMs = Date.now();
      const files = await listFiles(settings.get("input.path"), pattern);
      for (const [path, version] of readVersions) {
        if (version === versionOf(files.get(path))) files.delete(path);
        else readVersions.delete(path);
      }
      // A file is ready if it is quiet, which means unchanged for long enough, and nobody has it open for writing.
      const quiet = new Map<string, Stats>();
      for (const [path, stats] of files) if (await this.#isQuiet(path, stats, scanMs)) quiet.set(path, stats);
      const beingWritten = await this.#openFiles.among(quiet);
      const unread = new Map(files);
      for (const [path, stats] of quiet) {
        if (beingWritten.has(path) || !isUnchanged(path, stats)) continue;
        yield* this.#handle(path, stats);
        unread.delete(path);
        const isStillInFolder = statOf(path)?.ino === stats.ino;
        if (isStillInFolder) readVersions.set(path, versionOf(stats));
      }
      this.#marks.onScanned(
        beganMs,
        [...unread].map(([path, stats]) => `${path} ${versionOf(stats)}`),
      );
      // This warns if a file has grown after it was moved or deleted, because its writer was not done.
      await this.#finishedFiles.check();
      await sleep(systemTimers, scanMs, signal);
      // If a file is about to be ready, this scans again within the same poll, for up to `pollMsMax`.
      const hasTimeForScan = performance.now() + scanMs < polledMs + pollMsMax;
      if (quiet.size < files.size && !signal.aborted && hasTimeForScan) continue;
      yield [];
      polledMs = performance.now();
    }
  }

  /**
   * Whether the file has been unchanged for so long that its writer is probably done. Unless `file.minimum.age.ms` is
   * set, a file that was renamed into the folder is ready at once. One that was written there waits for some scans of
   * the folder, and for more if it may end in the middle of a row. A dry run does not wait, because it sends nothing.
   */
  async #isQuiet(path: string, stats: Stats, scanMs: number): Promise<boolean> {
    const { config, isDryRun, settings } = this.#context;
    const ageMs = Math.abs(Date.now() - stats.mtimeMs);
    if (config["file.minimum.age.ms"] !== undefined) return ageMs >= settings.get("file.minimum.age.ms");
    if (isDryRun === true || !isWrittenInPlace(stats)) return true;
    if (ageMs >= quietScans.ifRowMayBeCut * scanMs) return true;
    return ageMs >= quietScans.ifRowIsWhole * scanMs && statOf(path) !== undefined && endsWithWholeRow(path, stats);
  }

  /** Yields the records of one file, waits until Kafka has them, and then finishes the file or gives it up. */
  async *#handle(path: string, stats: Stats): Batches {
    const { isDryRun, logger, notices, signal } = this.#context;
    const failure = yield* this.#read(path, stats);
    if (isDryRun && failure !== null) throw new RecordFailure(failure.message);
    if (isDryRun) return;
    while (this.#unconfirmedCount > 0) {
      await sleep(systemTimers, 10, signal);
      yield [];
    }
    if (!isUnchanged(path, stats)) {
      const text = `${path} changed while it was read, and is read again. So its first rows may be in the topic twice, and one of them may be cut off. Upload files under another name and rename them, or raise file.minimum.age.ms.`;
      logger.warn({ file: path }, "the file changed while it was read, and is read again; set file.minimum.age.ms");
      await notices?.raise({ subject: `changed-${subjectOf(path)}`, kind: "doubtful", text });
    } else if (failure === null) await this.#finish(path, stats);
    else await this.#giveUp(path, failure);
  }

  /**
   * Yields a file's records in batches, without those up to the stored offset if that is of the same version of the
   * file. Returns the failure that has ended the reading early, or null.
   */
  async *#read(path: string, stats: Stats): AsyncGenerator<SourceRecord[], RowFailure | null> {
    const { settings } = this.#context;
    const [stored] = await this.#context.offsets([{ fileName: basename(path) }]);
    const isSameVersion = (stored?.version ?? versionOf(stats)) === versionOf(stats);
    const sentCount = isSameVersion ? Number(stored?.offset ?? 0) : 0;
    let batch: SourceRecord[] = [];
    let count = 0;
    let failure: RowFailure | null = null;
    try {
      for await (const record of this.#records(path, stats)) {
        // A full batch is sent only when a further row has been read. So the file's last row, which a writer may not
        // have finished, is always in the last batch, and that is dropped if the file has changed meanwhile.
        if (count > 0 && count % settings.get("batch.size") === 0) {
          yield batch;
          batch = [];
        }
        count++;
        if (count > sentCount) batch.push(record);
      }
    } catch (error) {
      // An error of the operating system says nothing about the file's contents.
      if ((error as NodeJS.ErrnoException).syscall !== undefined) throw error;
      failure = { row: count + 1, message: `${path}, record ${count + 1}: ${(error as Error).message}` };
    }
    if (isUnchanged(path, stats)) yield batch;
    return failure;
  }

  /** Applies `cleanup.policy` to a file whose records are all in Kafka. */
  async #finish(path: string, stats: Stats): Promise<void> {
    const { notices, settings } = this.#context;
    const policy = settings.get("cleanup.policy").toUpperCase();
    // An earlier file of this name may have left a notice that rows are missing, which this one has repaired.
    await notices?.withdraw(subjectOf(path));
    if (policy === "NONE") return;
    // A file that was written in the folder, and not renamed into it, may have a writer that has only paused. So it is
    // watched for a while after it has left, and the user is warned if it still grows.
    if (isWrittenInPlace(stats)) await this.#finishedFiles.add(path, stats.size);
    if (policy === "DELETE") return await rm(path);
    const dateFolder = policy === "MOVE" ? "" : stats.mtime.toISOString().slice(0, 10);
    await move(path, join(settings.get("finished.path"), dateFolder));
  }

  /** Raises the notice about an invalid file, and moves the file to `error.path`. Throws with `halt.on.error`. */
  async #giveUp(path: string, { message, row }: RowFailure): Promise<void> {
    const { logger, notices, settings } = this.#context;
    // The reason may quote the file, so only the log and the task's failure have it.
    const text = `${path} is invalid at record ${row}, so its rows from there on are missing. The connector's log says why. Correct the file, and put it into the folder again.`;
    await notices?.raise({ subject: subjectOf(path), kind: "missing", text });
    if (settings.get("cleanup.policy").toUpperCase() !== "NONE") await move(path, settings.get("error.path"));
    if (settings.get("halt.on.error")) throw new RecordFailure(message);
    logger.error({ error: message }, "gave up a file");
  }

  /** Yields a record for each row of a file. Its source offset has the row's number and the file's version. */
  async *#records(path: string, stats: Stats): AsyncGenerator<SourceRecord> {
    const { settings } = this.#context;
    const convert = rowConverter(settings);
    const sourcePartition = { fileName: basename(path) };
    const version = versionOf(stats);
    const mode = settings.get("timestamp.mode").toUpperCase();
    const field = settings.get("timestamp.field");
    const headers = [
      { name: "file.name", schema: text, value: basename(path) },
      { name: "file.name.without.extension", schema: text, value: parse(path).name },
      { name: "file.path", schema: text, value: path },
      { name: "file.length", schema: long, value: BigInt(stats.size) },
      { name: "file.last.modified", schema: timestamp(), value: stats.mtime },
    ];
    let offset = 0;
    for await (const row of this.#rowsOf(path)) {
      const { key, keySchema, value, valueSchema } = convert(row);
      let time: unknown = new Date();
      if (mode === "FIELD") time = value[field];
      else if (mode === "FILE_TIME") time = stats.mtime;
      if (!(time instanceof Date))
        throw new Error(`timestamp.field=${field} is not a time; make it a Timestamp in value.schema`);
      offset++;
      yield {
        topic: settings.get("topic"),
        partition: null,
        timestamp: time.getTime(),
        key,
        keySchema,
        value,
        valueSchema,
        headers: [...headers, { name: "file.offset", schema: long, value: BigInt(offset) }],
        sourcePartition,
        sourceOffset: { offset, version },
      };
    }
  }
}

/**
 * Returns the regular files in a folder that match the pattern and are not empty, by their paths, in the order of their
 * names.
 */
async function listFiles(folder: string, pattern: RegExp): Promise<Map<string, Stats>> {
  const names = (await readdir(folder)).filter((name) => pattern.test(name)).sort();
  const files = new Map<string, Stats>();
  for (const name of names) {
    const path = join(folder, name);
    // Links are not followed: they may lead out of the folders that the owner may read.
    const stats = statOf(path);
    if (stats?.isFile() === true && stats.size > 0) files.set(path, stats);
  }
  return files;
}

/**
 * Moves a file into a folder, also on another device. It never replaces a file: a second one of the same name gets a
 * number.
 */
async function move(path: string, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  let target = join(folder, basename(path));
  for (let number = 1; statOf(target); number++) target = join(folder, `${basename(path)}.${number}`);
  try {
    await renameFileAsync(path, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EXDEV") throw error;
    await copyFile(path, target);
    await rm(path);
  }
}
