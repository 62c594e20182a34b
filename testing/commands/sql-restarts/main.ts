// Runs the golden cases of SQL and random queries with a restart between any two records, with the state on disk, and
// with the default settings. The exit code is 0 only if the final results are always those of the undisturbed run.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@blumfeld/core/base";
import { disturbedDifferences } from "@blumfeld/sql/plan/test-support/disturbed.ts";
import type { GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import { inputOf } from "@blumfeld/sql/plan/test-support/run-case.ts";
import { BlockCache, openDiskStore, type StateStore } from "@blumfeld/state";
import { flinkTestObjects, goldenObjects } from "../../golden/index.ts";
import { readCommandLine } from "../../support/command-line.ts";
import { inputFile } from "../../support/sql-input-file.ts";
import { Choices } from "../compat/sql/random/choices.ts";
import { randomQuery } from "../compat/sql/random/queries.ts";

const usage = `npm run check -- sql-restarts
  --queries N   how many random queries run after the golden cases (default 5,000)
  --items N     leave out golden cases with more rows and watermarks than this (default: none is left out)
  --seed N
`;

const { values } = readCommandLine(usage, {
  options: {
    queries: { type: "string", default: "5000" },
    items: { type: "string", default: "Infinity" },
    seed: { type: "string", default: String(Date.now() % 1_000_000) },
  },
});

const golden = [
  ...["tables", "planned", "steps", "settings", "nexmark"].flatMap((name) =>
    goldenObjects<GoldenCase>(`sql/${name}.jsonl`),
  ),
  ...flinkTestObjects<GoldenCase>("program-cases.jsonl"),
].filter((each) => inputOf(each, inputFile).length <= Number(values.items));
const choice = new Choices(seededRandom(Number(values.seed)));
const random = Array.from({ length: Number(values.queries) }, (_, number) => randomQuery(choice, `query-${number}`));

/** Whether the results depend on when watermarks are sent by the clock, or on asynchronous functions. */
const dependsOnTiming = ({ config, id }: GoldenCase): boolean =>
  config?.["pipeline.auto-watermark-interval"] !== undefined || id.includes("async");

/** Each restart opens the store's files, so a longer case would take minutes. It restarts from a store in memory. */
const fileItemsMax = 500;

let [runs, wrong] = [0, 0];
const cases = [...golden, ...random].filter((each) => !dependsOnTiming(each));
for (const each of cases) {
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
  const isShort = inputOf(each, inputFile).length <= fileItemsMax;
  const { differences, runCount } = disturbedDifferences(each, inputFile, isShort ? newStore : undefined);
  for (const store of opened.reverse()) await store.close();
  rmSync(folder, { recursive: true });
  runs += runCount;
  wrong += differences.length;
  for (const difference of differences) process.stdout.write(`${difference}\n`);
}
process.stdout.write(`${wrong} differences in ${runs} disturbed runs of ${cases.length} cases, seed ${values.seed}\n`);
process.exitCode = wrong === 0 && runs > 0 ? 0 : 1;
