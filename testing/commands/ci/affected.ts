// Decides which tests a set of changed files can affect.

import { readFileSync } from "node:fs";
import { posix } from "node:path";
import { filesBelow } from "../../support/project-files.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { distancesFrom, importersByFile } from "./import-graph.ts";
import { foldersBySuite } from "./system-suites.ts";

export interface AffectedTests {
  readonly quick: readonly string[];
  /** The tests that are closest to a change come first. */
  readonly system: readonly string[];
  /** For each of these tests, how many imports lie between it and a changed file. */
  readonly distances: ReadonlyMap<string, number>;
}

export const testFile = /(?<!\.long)\.(test|golden|sim)\.ts$/;
export const systemTestFile = /\.system\.test\.ts$/;
/** Every test depends on these without importing them. */
export const commonFile =
  /^(package(-lock)?\.json|vitest\.config\.ts|testing\/skips\.txt|testing\/support\/(test-setup|test-reporter|cpu-time-setup|plain-exports|bundl[\w-]+)\.ts)$/;
/** The distances of tests that do not import a changed file. They rank with those that import it directly, or nearly. */
const sameFolderDistance = 1;
const suiteDistance = 2;
/** A test or a seeded check that loads a changed file through more imports than this mostly does not run its code. */
export const importDistanceMax = 4;
/** These tests start or pack the whole product. */
const wholeProductTest = /^(testing\/suites\/whole|tools\/(package|executable))\/.*\.system\.test\.ts$/;
export const productFile = /^(core|host|broker|client|platform|apps|bin|tools\/build)\//;

export const isBelow = (file: string, folder: string): boolean => file.startsWith(`${folder}/`);

/** Whether the file belongs to the product or to a check, as opposed to a page or a test that nothing else loads. */
export const isCode = (file: string): boolean => !file.endsWith(".md") && !testFile.test(file);

/**
 * @param mentions Whether a test's source contains the text. Tests read pages and golden data by their names.
 */
export function affectedTests(
  changed: readonly string[],
  files: readonly string[],
  importers: ReadonlyMap<string, readonly string[]>,
  mentions: (test: string, text: string) => boolean,
): AffectedTests {
  const distances = distancesFrom(changed, importers);
  const folders = changed.filter(isCode).map((file) => posix.dirname(file).replace(/\/testdata(\/.*)?$/, ""));
  const dataNames = changed
    .filter((file) => !/\.(tsx?|mjs)$/.test(file))
    .map((file) => (isBelow(file, "testing/golden") ? "testing/golden" : posix.basename(file)));
  const isAllAffected = changed.some((file) => commonFile.test(file));
  const coversChange = (test: string): boolean => {
    if (wholeProductTest.test(test)) return changed.some((file) => isCode(file) && productFile.test(file));
    const covered = isBelow(test, "testing/suites") ? foldersBySuite[test.split("/")[2]!] : undefined;
    return covered?.some((folder) => changed.some((file) => !testFile.test(file) && isBelow(file, folder))) === true;
  };
  const distanceOf = (test: string): number =>
    Math.min(
      distances.get(test) ?? (isAllAffected ? Number.MAX_SAFE_INTEGER : Number.POSITIVE_INFINITY),
      folders.includes(posix.dirname(test)) ? sameFolderDistance : Number.POSITIVE_INFINITY,
      coversChange(test) || dataNames.some((name) => mentions(test, name)) ? suiteDistance : Number.POSITIVE_INFINITY,
    );
  const ranked = files
    .filter((file) => testFile.test(file))
    .map((test) => ({ test, distance: distanceOf(test) }))
    .filter(({ distance }) => Number.isFinite(distance))
    .sort((one, other) => one.distance - other.distance);
  const tests = ranked.map(({ test }) => test);
  return {
    quick: tests.filter((test) => !systemTestFile.test(test)),
    system: tests.filter((test) => systemTestFile.test(test)),
    distances: new Map(ranked.map(({ distance, test }) => [test, distance])),
  };
}

/** The same as `affectedTests`, for the files of this clone. */
export function testsAffectedBy(
  changed: readonly string[],
  importers = importersByFile(projectDir, filesBelow(".")),
): AffectedTests {
  return affectedTests(changed, filesBelow("."), importers, (test, text) => readFileSync(test, "utf8").includes(text));
}
