// Finds the golden data: what Apache Kafka and the other originals answered, recorded by the programs in `tools/`. The environment variable
// GOLDEN_DATA names another folder of the same layout. A test whose file is missing there is skipped, and standard error says so.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

const ownFolder = dirname(fileURLToPath(import.meta.url));
const folder = resolve(process.env.GOLDEN_DATA || ownFolder);

/**
 * True if the recorded answers come from this project's own folder, and not from the one that GOLDEN_DATA names. Only then do tests expect a certain number of
 * files in a folder.
 */
export const isOwnGoldenFolder = folder === ownFolder;

/** The absolute path of a file, such as `protocol/errors.tsv`, whether or not the file exists. */
export function goldenPath(file: string): string {
  return join(folder, file);
}

/** For `describe.skipIf` and `test.skipIf`: true if one of the files is missing. */
export function missingGolden(...files: readonly string[]): boolean {
  const missing = files.filter((file) => !existsSync(goldenPath(file)));
  if (missing.length > 0) process.stderr.write(`skipped: ${folder} has no ${missing.join(", ")}\n`);
  return missing.length > 0;
}

/**
 * Whether this file of golden data (recorded answers of Apache Kafka and others) is the project's own, and not a different one from the folder GOLDEN_DATA.
 * Some tests need the project's own file, because they expect its correlation ids or its number of entries.
 */
export function isOwnGolden(file: string): boolean {
  if (isOwnGoldenFolder) return true;
  return existsSync(goldenPath(file)) && readFileSync(goldenPath(file)).equals(readFileSync(join(ownFolder, file)));
}

/** The lines of a text file without empty ones. None if the file is missing, so that a suite that will be skipped can still be declared. */
export function goldenLines(file: string): string[] {
  if (!existsSync(goldenPath(file))) return [];
  return readFileSync(goldenPath(file), "utf8")
    .split("\n")
    .filter((line) => line !== "");
}

/** The objects of a `.jsonl` file; none if the file is missing. */
export function goldenObjects<T>(file: string): T[] {
  return goldenLines(file).map((line) => JSON.parse(line) as T);
}

/**
 * The lines of a file with the data of Apache Flink's own tests, such as `functions.jsonl`. That data is not part of
 * this project: there are no lines unless the environment variable FLINK_TEST_DATA names a folder with the file.
 */
export function flinkTestObjects<T>(file: string): T[] {
  const given = process.env.FLINK_TEST_DATA;
  if (!given) return goldenObjects(`sql/${file}`);
  const lines = readFileSync(join(given, file), "utf8").split("\n");
  return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as T);
}

const recordedDataDirs = existsSync(goldenPath("protocol/data-dirs"))
  ? readdirSync(goldenPath("protocol/data-dirs")).flatMap((file) => /^(.+)\.tar\.gz$/.exec(file)?.[1] ?? [])
  : [];

/** For `describe.skipIf(missingDataDirs).each(dataDirs)`: true if no data directory of Apache Kafka is recorded. */
export const missingDataDirs = recordedDataDirs.length === 0;

/**
 * The names of the recorded data directories, such as `data-clean`. If none is recorded, the list has the usual names, and the tests for them are reported as
 * skipped.
 */
export const dataDirs: readonly string[] = missingDataDirs ? ["data-clean", "data-killed"] : recordedDataDirs;
