// Reads the files of a folder in the order of their names. A file leaves the folder only when Kafka has all its records.
import { existsSync, lstatSync, type Stats } from "node:fs";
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

type Context = Omit<SourceTaskContext, "settings"> & { readonly settings: FolderSettings };
type Reader = (path: string) => AsyncIterable<Row>;
type Batches = AsyncGenerator<SourceRecord[], void>;
const [text, long] = [schemaOf("string"), schemaOf("int64")];
const statOf = (path: string) => lstatSync(path, { throwIfNoEntry: false });
/** Tells a file from an earlier one of the same name. */
const versionOf = (stats: Stats | undefined): string => `${stats?.size}@${stats?.mtimeMs}`;

export const namePattern = (source: string): RegExp => javaRegExp(source, { isWhole: true });

export class FolderTask implements SourceTask {
  readonly #context: Context;
  readonly #rowsOf: Reader;
  readonly #batches = this.#watch();
  #unwritten = 0;

  constructor(context: Context, rowsOf: Reader) {
    this.#context = context;
    this.#rowsOf = rowsOf;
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
  }

  async *#watch(): Batches {
    const { settings, signal } = this.#context;
    const pattern = namePattern(settings.get("input.file.pattern"));
    let done = new Map<string, string>();
    for (;;) {
      const present = new Map<string, string>();
      for (const name of (await readdir(settings.get("input.path"))).filter((each) => pattern.test(each)).sort()) {
        const path = join(settings.get("input.path"), name);
        // Links are not followed: they may lead out of the folders that the owner may read.
        const stats = statOf(path);
        if (
          !stats?.isFile() ||
          stats.size === 0 ||
          Math.abs(Date.now() - stats.mtimeMs) < settings.get("file.minimum.age.ms")
        )
          continue;
        if (done.get(name) !== versionOf(stats)) yield* this.#handle(path, stats);
        if (existsSync(path)) present.set(name, versionOf(stats));
      }
      done = present;
      await sleep(systemTimers, Math.min(1000, settings.get("empty.poll.wait.ms")), signal);
      yield [];
    }
  }

  async *#handle(path: string, stats: Stats): Batches {
    const { isDryRun, logger, settings, signal } = this.#context;
    const [stored] = await this.#context.offsets([{ fileName: basename(path) }]);
    const isSame = (stored?.version ?? versionOf(stats)) === versionOf(stats);
    let [batch, offset, failure] = [[] as SourceRecord[], 0, null as string | null];
    try {
      for await (const record of this.#records(path, stats)) {
        if (++offset > Number(stored?.offset ?? 0) || !isSame) batch.push(record);
        if (offset % settings.get("batch.size") > 0) continue;
        yield batch;
        batch = [];
      }
    } catch (error) {
      // An error of the operating system says nothing about the file's contents.
      if ((error as NodeJS.ErrnoException).syscall !== undefined) throw error;
      failure = `${path}, record ${offset + 1}: ${(error as Error).message}`;
    }
    yield batch;
    if (isDryRun && failure !== null) throw new RecordFailure(failure);
    if (isDryRun) return;
    while (this.#unwritten > 0) {
      await sleep(systemTimers, 10, signal);
      yield [];
    }
    if (versionOf(statOf(path)) !== versionOf(stats))
      return logger.warn(
        { file: path },
        "the file changed while it was read, and is read again; set file.minimum.age.ms",
      );
    const policy = settings.get("cleanup.policy").toUpperCase();
    if (failure !== null) {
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
