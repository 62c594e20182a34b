// Reads the files of a folder in the order of their names. A file leaves the folder only when Kafka has all its records.
import { lstatSync, type Stats } from "node:fs";
import { copyFile, mkdir, readdir, rename, rm } from "node:fs/promises";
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
import { systemTimers } from "@blumfeld/host/process";
import { type Row, rowConverter } from "./schemas.ts";
import type { FolderSettings } from "./settings.ts";
import { endsWhole, FinishedFiles, isWrittenInPlace, OpenFiles, versionOf } from "./writers.ts";

type Context = Omit<SourceTaskContext, "settings"> & { readonly settings: FolderSettings };
type Reader = (path: string) => AsyncIterable<Row>;
type Batches = AsyncGenerator<SourceRecord[], void>;
const [text, long] = [schemaOf("string"), schemaOf("int64")];
const statOf = (path: string) => lstatSync(path, { throwIfNoEntry: false });
/**
 * For how many looks into the folder a file that was written there must be unchanged, unless `file.minimum.age.ms` is
 * set: if it ends with a whole row, and if it may end in the middle of one.
 */
const quietLooks = { whole: 10, cut: 24 };
const pollMsMax = 1000;

export const namePattern = (source: string): RegExp => javaRegExp(source, { isWhole: true });

export class FolderTask implements SourceTask {
  readonly #context: Context;
  readonly #rowsOf: Reader;
  readonly #batches = this.#watch();
  readonly #open = new OpenFiles();
  readonly #finished: FinishedFiles;
  #unwritten = 0;

  constructor(context: Context, rowsOf: Reader) {
    this.#context = context;
    this.#rowsOf = rowsOf;
    this.#finished = new FinishedFiles(context.notices);
  }

  async poll(): Promise<SourceRecord[]> {
    const records = (await this.#batches.next()).value ?? [];
    this.#unwritten += records.length;
    return records;
  }

  committed(): void {
    this.#unwritten--;
  }

  async close(): Promise<void> {
    await this.#batches.return();
    await this.#finished.close();
  }

  async *#watch(): Batches {
    const { settings, signal } = this.#context;
    const pattern = namePattern(settings.get("input.file.pattern"));
    const lookMs = Math.min(pollMsMax, settings.get("empty.poll.wait.ms"));
    const done = new Map<string, string>();
    for (let polledMs = performance.now(); ; ) {
      const files = new Map<string, Stats>();
      for (const name of (await readdir(settings.get("input.path"))).filter((each) => pattern.test(each)).sort()) {
        const path = join(settings.get("input.path"), name);
        // Links are not followed: they may lead out of the folders that the owner may read.
        const stats = statOf(path);
        if (stats?.isFile() === true && stats.size > 0) files.set(path, stats);
      }
      for (const [path, version] of done)
        if (version === versionOf(files.get(path))) files.delete(path);
        else done.delete(path);
      const quiet = new Map<string, Stats>();
      for (const [path, stats] of files) if (await this.#isQuiet(path, stats, lookMs)) quiet.set(path, stats);
      const open = await this.#open.among(quiet);
      for (const [path, stats] of quiet) {
        if (open.has(path) || versionOf(statOf(path)) !== versionOf(stats)) continue;
        yield* this.#handle(path, stats);
        if (statOf(path)?.ino === stats.ino) done.set(path, versionOf(stats));
      }
      await this.#finished.check();
      await sleep(systemTimers, lookMs, signal);
      // A poll waits for a file that is about to be ready, as long as a poll may take.
      if (quiet.size < files.size && !signal.aborted && performance.now() + lookMs < polledMs + pollMsMax) continue;
      yield [];
      polledMs = performance.now();
    }
  }

  /** Whether the file has been unchanged for long enough. A dry run does not wait, because it sends nothing. */
  async #isQuiet(path: string, stats: Stats, lookMs: number): Promise<boolean> {
    const { config, isDryRun, settings } = this.#context;
    const ageMs = Math.abs(Date.now() - stats.mtimeMs);
    if (config["file.minimum.age.ms"] !== undefined) return ageMs >= settings.get("file.minimum.age.ms");
    if (isDryRun === true || !isWrittenInPlace(stats) || ageMs >= quietLooks.cut * lookMs) return true;
    return ageMs >= quietLooks.whole * lookMs && statOf(path) !== undefined && endsWhole(path, stats);
  }

  async *#handle(path: string, stats: Stats): Batches {
    const { isDryRun, logger, notices, settings, signal } = this.#context;
    const [stored] = await this.#context.offsets([{ fileName: basename(path) }]);
    const isSame = (stored?.version ?? versionOf(stats)) === versionOf(stats);
    let [batch, offset, failure] = [[] as SourceRecord[], 0, null as string | null];
    try {
      for await (const record of this.#records(path, stats)) {
        // The last row stays in the last batch, which is not sent if the file has grown meanwhile.
        if (offset > 0 && offset % settings.get("batch.size") === 0) {
          yield batch;
          batch = [];
        }
        if (++offset > Number(stored?.offset ?? 0) || !isSame) batch.push(record);
      }
    } catch (error) {
      // An error of the operating system says nothing about the file's contents.
      if ((error as NodeJS.ErrnoException).syscall !== undefined) throw error;
      failure = `${path}, record ${offset + 1}: ${(error as Error).message}`;
    }
    const isUnchanged = (): boolean => versionOf(statOf(path)) === versionOf(stats);
    if (isUnchanged()) yield batch;
    if (isDryRun && failure !== null) throw new RecordFailure(failure);
    if (isDryRun) return;
    while (this.#unwritten > 0) {
      await sleep(systemTimers, 10, signal);
      yield [];
    }
    const subject = `file:${basename(path)}`;
    if (!isUnchanged()) {
      const text = `${path} changed while it was read, and is read again. So its first rows may be in the topic twice, and one of them may be cut off. Upload files under another name and rename them, or raise file.minimum.age.ms.`;
      logger.warn({ file: path }, "the file changed while it was read, and is read again; set file.minimum.age.ms");
      return await notices?.raise({ subject: `changed-${subject}`, kind: "doubtful", text });
    }
    const policy = settings.get("cleanup.policy").toUpperCase();
    if (failure === null) {
      await notices?.withdraw(subject);
      if (policy !== "NONE" && isWrittenInPlace(stats)) await this.#finished.add(path, stats.size);
    }
    if (failure !== null) {
      // The reason may quote the file, so only the log and the task's failure have it.
      const text = `${path} is invalid at record ${offset + 1}, so its rows from there on are missing. The connector's log says why. Correct the file, and put it into the folder again.`;
      await notices?.raise({ subject, kind: "missing", text });
      if (policy !== "NONE") await move(path, settings.get("error.path"));
      if (settings.get("halt.on.error")) throw new RecordFailure(failure);
      logger.error({ error: failure }, "gave up a file");
    } else if (policy === "DELETE") await rm(path);
    else if (policy !== "NONE")
      await move(
        path,
        join(settings.get("finished.path"), policy === "MOVE" ? "" : stats.mtime.toISOString().slice(0, 10)),
      );
  }

  async *#records(path: string, stats: Stats): AsyncGenerator<SourceRecord> {
    const { settings } = this.#context;
    const convert = rowConverter(settings);
    const [sourcePartition, version] = [{ fileName: basename(path) }, versionOf(stats)];
    const [mode, field] = [settings.get("timestamp.mode").toUpperCase(), settings.get("timestamp.field")];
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
      const time = mode === "FIELD" ? value[field] : mode === "FILE_TIME" ? stats.mtime : new Date();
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

/** Never replaces a file: a second one of the same name gets a number. */
async function move(path: string, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  let target = join(folder, basename(path));
  for (let number = 1; statOf(target); number++) target = join(folder, `${basename(path)}.${number}`);
  try {
    await rename(path, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EXDEV") throw error;
    await copyFile(path, target);
    await rm(path);
  }
}
