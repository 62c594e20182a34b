// Asks a Python process (read_values.py) for the rows of a file.
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { fetchLakeReaders } from "../compat/connect/lake.ts";
import { type FoundFields, Numeral } from "./meaning.ts";

export type ReaderName = "json" | "fastavro" | "pyarrow" | "DuckDB" | "pyiceberg";

export interface FileReader extends AsyncDisposable {
  /** A temporary folder, which is removed at the end. */
  readonly folder: string;
  /** Only one call may run at a time. */
  read(reader: ReaderName, content: Buffer | string): Promise<FoundFields[]>;
}

/** A sink has written something that its reader cannot open. That is a fault, not a refusal. */
export class UnreadableError extends Error {}

function untagged(_name: string, value: { $bytes?: string; $number?: string; $unit?: string } | null): unknown {
  if (value?.$bytes !== undefined) return Buffer.from(value.$bytes, "hex");
  if (value?.$number === undefined) return value;
  return new Numeral(value.$number, value.$unit === undefined ? undefined : BigInt(value.$unit));
}

export async function startFileReader(): Promise<FileReader> {
  const program = fileURLToPath(new URL("read_values.py", import.meta.url));
  const python = spawn(await fetchLakeReaders(), [program], { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface({ input: python.stdout })[Symbol.asyncIterator]();
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-types-"));
  let count = 0;
  return {
    folder,
    async read(reader, content) {
      // DuckDB caches files by their paths, so each file gets a new one.
      const path = join(folder, String(count++));
      writeFileSync(path, content);
      python.stdin.write(`${reader} ${path}\n`);
      const { done, value } = await lines.next();
      rmSync(path);
      if (done === true) throw new UnreadableError(`Python ended while ${reader} read a file`);
      const { error, rows } = JSON.parse(value, untagged) as { error?: string; rows: FoundFields[] };
      if (error !== undefined) throw new UnreadableError(`${reader} cannot read the file: ${error}`);
      return rows;
    },
    async [Symbol.asyncDispose]() {
      python.kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
