// Runs a random query and a golden case of SQL with a restart between any two records, with the state on disk, and with
// the default settings. The final results must always be those of the undisturbed run.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@blumfeld/core/base";
import { disturbedDifferences } from "@blumfeld/sql/plan/test-support/disturbed.ts";
import type { GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import { inputOf } from "@blumfeld/sql/plan/test-support/run-case.ts";
import { BlockCache, openDiskStore, type StateStore } from "@blumfeld/state";
import { flinkTestObjects, goldenObjects } from "../../golden/index.ts";
import { inputFile } from "../../support/sql-input-file.ts";
import { Choices } from "../compat/sql/random/choices.ts";
import { randomQuery } from "../compat/sql/random/queries.ts";
import type { SeedOutcome } from "../seeded/checks.ts";
import { itemOfSeed } from "../seeded/seeds.ts";

/** Each restart opens the store's files, so a longer case would take minutes. It restarts from a store in memory. */
const fileItemsMax = 500;
/** A golden case with more rows and watermarks than this takes seconds, so few seeds take such a case. */
const shortItemsMax = 200;
const seedsPerLongCase = 125;

/** Whether the results depend on when watermarks are sent by the clock, or on asynchronous functions. */
const dependsOnTiming = ({ config, id }: GoldenCase): boolean =>
  config?.["pipeline.auto-watermark-interval"] !== undefined || id.includes("async");
const itemCountOf = (each: GoldenCase): number => inputOf(each, inputFile).length;

const golden = [
  ...["tables", "planned", "steps", "settings", "nexmark"].flatMap((name) =>
    goldenObjects<GoldenCase>(`sql/${name}.jsonl`),
  ),
  ...flinkTestObjects<GoldenCase>("program-cases.jsonl"),
].filter((each) => !dependsOnTiming(each));
const longCases = golden.filter((each) => itemCountOf(each) > shortItemsMax);
const shortCases = golden.filter((each) => !longCases.includes(each));

async function differencesOf(each: GoldenCase): Promise<readonly string[]> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-restarts-"));
  const opened: StateStore[] = [];
  const newStore = () => {
    const directory = mkdtempSync(join(folder, "job-"));
    // With a small memtable, the state is in the store's sorted files as well as in its log.
    const options = { cache: new BlockCache(256 * 1024), memtableBytes: 64 * 1024, isOnlyCopy: true };
    return () => {
      opened.push(openDiskStore(directory, options));
      return opened.at(-1)!;
    };
  };
  try {
    return disturbedDifferences(each, inputFile, itemCountOf(each) <= fileItemsMax ? newStore : undefined).differences;
  } finally {
    for (const store of opened.reverse()) await store.close();
    rmSync(folder, { recursive: true });
  }
}

export async function runRestartsSeed(seed: number): Promise<SeedOutcome> {
  const cases = [randomQuery(new Choices(seededRandom(seed)), `query-${seed}`), itemOfSeed(shortCases, seed)];
  if (seed % seedsPerLongCase === 0) cases.push(itemOfSeed(longCases, seed / seedsPerLongCase));
  const differences: string[] = [];
  for (const each of cases) if (!dependsOnTiming(each)) differences.push(...(await differencesOf(each)));
  const trace = cases.map(({ id, query }) => `${id}: ${query}`).join("\n");
  return { failure: differences.length === 0 ? null : differences.join("\n"), trace };
}
