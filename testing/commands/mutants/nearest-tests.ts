// Chooses the test files that are run to find out whether they reach a source file. schedule.ts then ranks them.
import { posix } from "node:path";
import { distancesFrom } from "../ci/import-graph.ts";

export interface TestIndex {
  readonly tests: readonly string[];
  readonly importers: ReadonlyMap<string, readonly string[]>;
  readonly isChanged: (file: string) => boolean;
}

/** Hundreds of tests load a file of the broker, and running them all would take minutes. */
const nearestTestsMax = 10;
/** A change mostly comes with its test, which may lie in another package. */
const changedTestsMax = 4;

function foldersBetween(one: string, other: string): number {
  const path = posix.relative(posix.dirname(one), posix.dirname(other));
  return path === "" ? 0 : path.split("/").length;
}

const wordsOf = (file: string): string[] => posix.basename(file).split(".")[0]!.split("-");

/** The tests that load the source, the most promising first. Each import and each folder between them is a step. */
export function nearestTests(source: string, { importers, isChanged, tests }: TestIndex): string[] {
  const imports = distancesFrom([source], importers);
  const stepsTo = (test: string): number => {
    if (test.startsWith(source.replace(/ts$/, ""))) return 0;
    const steps = imports.get(test)! + foldersBetween(source, test);
    // Through an index.ts, every test of a package loads every file, so a shared word says more than the imports.
    const isNamedAlike = wordsOf(test).some((word) => wordsOf(source).includes(word));
    return isChanged(test) || isNamedAlike ? steps / 3 : steps;
  };
  const loading = tests.filter((test) => imports.has(test)).sort((one, other) => stepsTo(one) - stepsTo(other));
  const changed = loading.filter(isChanged).slice(0, changedTestsMax);
  const unchanged = loading.filter((test) => !changed.includes(test)).slice(0, nearestTestsMax);
  return loading.filter((test) => changed.includes(test) || unchanged.includes(test));
}
