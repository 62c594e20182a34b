// Decides which checks a set of changed files can affect.
import { shuffled } from "../seeded/seeds.ts";
import {
  type AffectedTests,
  commonFile,
  importDistanceMax,
  isBelow,
  isCode,
  productFile,
  testFile,
} from "./affected.ts";
import { distancesFrom } from "./import-graph.ts";
import type { Check } from "./steps.ts";

/** These rank with the distances of system tests, which count imports. */
const ownCodeDistance = 1;
const folderDistance = 2;
const unaffected = Number.POSITIVE_INFINITY;

const isTestCode = (file: string): boolean => !productFile.test(file) || file.includes("/test-support/");

/**
 * Some pages of the manual are tests, and some checks run the tests of a suite. But a README, or a test beside the code,
 * is no part of what its folder does.
 */
function isIn(file: string, places: readonly string[] = []): boolean {
  const isUsed = testFile.test(file) ? isBelow(file, "testing/suites") : isBelow(file, "docs") || !file.endsWith(".md");
  return places.some((place) => file === place || (isUsed && isBelow(file, place)));
}

export class Change {
  readonly files: readonly string[];
  readonly tests: AffectedTests;
  readonly #distances: ReadonlyMap<string, number>;
  /** The changed helpers of tests, and all files that load one of them. */
  readonly #helperUsers: readonly string[];

  constructor(files: readonly string[], tests: AffectedTests, importers: ReadonlyMap<string, readonly string[]>) {
    this.files = files;
    this.tests = tests;
    this.#distances = distancesFrom(files, importers);
    this.#helperUsers = [...distancesFrom(files.filter(isTestCode), importers).keys()];
  }

  affects(check: Check): boolean {
    return this.#distanceTo(check) !== unaffected;
  }

  get hasProductCode(): boolean {
    return this.files.some((file) => isCode(file) && !isTestCode(file));
  }

  /** Whether a file of the check itself has changed, or what only such checks cover, such as `deploy`. */
  hasOwnFileOf({ folders, sources }: Check): boolean {
    return this.files.some((file) => isIn(file, sources) || (!productFile.test(file) && isIn(file, folders)));
  }

  /** Puts the checks that are closest to the change first. The seed orders those that are equally close. */
  closestFirst(checks: readonly Check[], seed: number): Check[] {
    // A release's checks are long, so they follow the affected checks of behaviour.
    const rankOf = (check: Check): number =>
      check.isForRelease === true ? importDistanceMax + 1 : Math.min(this.#distanceTo(check), importDistanceMax + 2);
    const ranks = new Map(checks.map((check) => [check, rankOf(check)]));
    return shuffled(checks, seed).sort((one, other) => ranks.get(one)! - ranks.get(other)!);
  }

  #distanceTo({ command, folders, name, sources = [], stage }: Check): number {
    const files = this.files;
    if (stage === "source" || stage === "test") return files.length > 0 ? 0 : unaffected;
    if (files.some((file) => isIn(file, sources))) return ownCodeDistance;
    if (files.some((file) => isIn(file, folders))) return folderDistance;
    const distances = [this.tests.distances.get(name), ...sources.map((file) => this.#distances.get(file))];
    const distance = Math.min(...distances.map((each) => each ?? unaffected));
    if (distance <= importDistanceMax) return distance;
    const hasChangedHelper = this.#helperUsers.some((file) => file === name || isIn(file, sources));
    // These two import all runs of compat, so only a change of their own text counts.
    const starters = command.includes(" compat ")
      ? ["main", "runs"].map((file) => `testing/commands/compat/${file}.ts`)
      : [];
    const hasChangedStart = files.some(
      (file) => commonFile.test(file) || starters.includes(file) || command.includes(` ${file}`),
    );
    return hasChangedHelper || hasChangedStart ? importDistanceMax : unaffected;
  }
}
