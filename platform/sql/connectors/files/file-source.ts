// Reads the files of a table in the order of their paths. Each file is a split: a part of the source that has its own watermark.

import { readdir, stat } from "node:fs/promises";
import { basename, join, relative, sep } from "node:path";
import { unescape as unescapeLeniently } from "node:querystring";
import { sleep } from "@blumfeld/core/base";
import { SqlError } from "../../errors.ts";
import type { RowTaker } from "../../formats/format.ts";
import type { Row, Value } from "../../values/value.ts";
import type { ConnectorHost, Source, SourceOutput } from "../connector.ts";
import type { FileTable } from "./file-table.ts";

/** A piece of a file with whole records. */
export interface FilePiece {
  /** The byte after the piece: where a restarted job goes on. */
  readonly end: number;
  rows(take: RowTaker): void;
}

/** Reads a file piece by piece. `start` is 0 or the `end` of a piece. */
export type ReadFile = (file: string, start: number) => AsyncIterable<FilePiece>;

export interface FileReading {
  readonly read: ReadFile;
  /** Makes a row with the columns that the query reads: `row` has those from the file, and `constants` has those from `constantsOf`. */
  readonly toRow: (row: Row, constants: readonly Value[]) => Row;
  /** The values of the partition and metadata columns that the query reads. `texts` has, by column, what the names of the folders say. */
  readonly constantsOf: (file: string, texts: ReadonlyMap<string, string | null>) => Promise<readonly Value[]>;
}

export class FileSource implements Source {
  readonly #table: FileTable;
  readonly #reading: FileReading;
  readonly #host: ConnectorHost;

  constructor(table: FileTable, reading: FileReading, host: ConnectorHost) {
    this.#table = table;
    this.#reading = reading;
    this.#host = host;
  }

  async run(output: SourceOutput, signal: AbortSignal): Promise<void> {
    const { monitorMs } = this.#table;
    const done = new Set<string>();
    output.report?.({ canProve: true, intervalMs: monitorMs });
    do {
      const timeMs = this.#host.now();
      for (const file of await filesOf(this.#table)) {
        if (done.has(file)) continue;
        done.add(file);
        await this.#read(file, output, signal);
        if (signal.aborted) return;
      }
      output.report?.({ mark: { timeMs } });
      if (monitorMs > 0) await sleep(this.#host.timers, monitorMs, signal);
    } while (monitorMs > 0 && !signal.aborted);
  }

  async #read(file: string, output: SourceOutput, signal: AbortSignal): Promise<void> {
    const { path } = this.#table;
    const split = relative(path, file) || basename(file);
    const { constantsOf, read, toRow } = this.#reading;
    await this.#host.checkFile?.(file, "read");
    const start = output.open(split) ?? 0;
    const constants = await constantsOf(file, partitionTexts(split, this.#table.nullPartition));
    signal.throwIfAborted();
    for await (const { end, rows } of read(file, start)) {
      await output.deliver(split, end, (input) => rows((kind, row) => input.onRow(kind, toRow(row, constants))));
      signal.throwIfAborted();
    }
    await output.end(split);
  }
}

const unescaped = (text: string): string => decodeURIComponent(text.replace(/%(?![0-9a-f]{2})/gi, "%25"));

/** The texts of the partition columns, from the names of the folders in a file's path, such as `day=2026-01-31`. */
function partitionTexts(path: string, nullPartition: string): Map<string, string | null> {
  const texts = new Map<string, string | null>();
  for (const folder of path.split(sep).slice(0, -1)) {
    const equals = folder.indexOf("=");
    if (equals < 0) continue;
    const value = unescaped(folder.slice(equals + 1));
    const column = folder.slice(0, equals);
    // A percent sign in the name of a column is written as it is.
    for (const name of [unescapeLeniently(column), column]) texts.set(name, value === nullPartition ? null : value);
  }
  return texts;
}

/** The files that hold the rows of a table, or of one of its partitions, in the order of their names. */
export async function filesOf({ path, pattern }: Pick<FileTable, "path" | "pattern">): Promise<string[]> {
  const found = await stat(path).catch(() => null);
  if (found === null) throw new SqlError("run", `there is no file or folder ${path}`);
  if (found.isFile()) return [path];
  const files: string[] = [];
  const visit = async (folder: string): Promise<void> => {
    for (const entry of await readdir(folder, { withFileTypes: true })) {
      // Skip files that are still being written, whose names begin with a dot, and marker files such as `_SUCCESS`.
      if (/^[._]/.test(entry.name)) continue;
      const file = join(folder, entry.name);
      if (entry.isDirectory()) await visit(file);
      else if (pattern === null || pattern.test(file) || pattern.test(file.replaceAll(sep, "/"))) files.push(file);
    }
  };
  await visit(path);
  return files.sort();
}
