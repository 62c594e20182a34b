// Finds the sources and the tests of a mutation run, and the mutants that are known not to alter behaviour.

import { readFileSync, statSync } from "node:fs";
import { dirname, join, posix, relative, sep } from "node:path";
import { filesBelow } from "../../support/project-files.ts";
import { importersByFile } from "../ci/import-graph.ts";
import type { TestIndex } from "./nearest-tests.ts";

export const shippedFolders: readonly string[] = ["core", "host", "broker", "client", "platform", "apps"];

const testSuffix = /\.(test|golden|sim)\.ts$/;
const slowTest = /\.(system|long)\.test\.ts$/;
const notShipped = /\/(test-support|testdata|generated)\/|\.d\.ts$/;

function filesAt(path: string): string[] {
  return statSync(path).isDirectory() ? filesBelow(path) : [posix.normalize(path)];
}

export function sourceFiles(paths: readonly string[]): string[] {
  const isSource = (file: string) => file.endsWith(".ts") && !testSuffix.test(file) && !notShipped.test(file);
  // Under another name than git's, a changed file would get no mutants, and the run would pass.
  const fromRoot = (file: string) => relative(".", file).replaceAll(sep, "/");
  return [...new Set(paths.flatMap(filesAt).map(fromRoot))].filter(isSource);
}

/** The quick tests in these folders, and the test files that are named themselves, whatever their tier. */
export function testFiles(paths: readonly string[]): string[] {
  const isWanted = (file: string) => testSuffix.test(file) && (!slowTest.test(file) || paths.includes(file));
  return [...new Set(paths.flatMap(filesAt))].filter(isWanted);
}

/** Whether a test replaces a module or one of its exports, which needs Vite's loader. */
export function replacesModules(test: string): boolean {
  return /\bvi\.(mock|doMock|resetModules)\(|^import \* as (\w+) .*\.spyOn\(\2,/ms.test(readFileSync(test, "utf8"));
}

/** All quick tests that can share a process, and what imports what. */
export function testIndex(isChanged: TestIndex["isChanged"]): TestIndex {
  const tests = testFiles(["."]).filter((file) => !replacesModules(file));
  return { tests, importers: importersByFile(process.cwd(), filesBelow(".")), isChanged };
}

export function folderOf(path: string): string {
  return statSync(path).isDirectory() ? path : dirname(path);
}

/** The keys in the lists of `equivalent/`. The comment above a key says why that mutant cannot alter behaviour. */
export function equivalentKeys(): Set<string> {
  const lists = filesAt(join(import.meta.dirname, "equivalent")).filter((file) => file.endsWith(".txt"));
  const lines = lists.flatMap((file) => readFileSync(file, "utf8").split(/\r?\n/));
  return new Set(lines.filter((line) => line !== "" && !line.startsWith("#")));
}
