// Real databases get random DDL and DML while their worker is killed and their topics change. The exit code is 0 only if
// each copy is equal to its table or has a notice that names it, and is equal without a notice after `blum resync`.
import { pathToFileURL } from "node:url";
import { readCommandLine, refuseCommandLine, wholeNumberOption } from "../../support/command-line.ts";
import { Bundles } from "../exactly-once/processes.ts";
import { freshSeed } from "../seeded/seeds.ts";

const usage = `npm run check -- migrations
  --seed N      alone: repeats this seed, with its trace. Otherwise the first of the seeds (default: a fresh one)
  --seeds N     runs so many seeds (default 12)
  --only N,…    runs these seeds
  --search      adds an index of Elasticsearch to the copies of some seeds
  --jobs N      runs so many workers at the same time, each with up to 20 seeds (default 2)

It runs the build in dist, and needs PostgreSQL, MariaDB, MongoDB and DuckDB, which it installs as the system tests do.
`;

const usualSeedCount = 12;

const text = { type: "string" } as const;
const { values } = readCommandLine(usage, {
  options: { seed: text, seeds: text, only: text, jobs: text, search: { type: "boolean", default: false } },
});
const seedOption = (name: string, given: string | undefined) => wholeNumberOption(usage, name, given, 0, 2 ** 31 - 1);
const givenSeed = seedOption("seed", values.seed);
const givenCount = wholeNumberOption(usage, "seeds", values.seeds, 1);
const jobs = wholeNumberOption(usage, "jobs", values.jobs, 1, 4) ?? 2;
if (values.only !== undefined && (givenSeed ?? givenCount) !== undefined)
  refuseCommandLine(usage, "--only names all seeds, so it cannot be combined with --seed or --seeds.");
const firstSeed = givenSeed ?? freshSeed();
const seeds =
  values.only?.split(",").map((each) => seedOption("only", each)!) ??
  Array.from({ length: givenCount ?? (givenSeed === undefined ? usualSeedCount : 1) }, (_, at) => firstSeed + at);

// The sources would take ten seconds to load.
const entry = "migrations/run-batches";
const bundles = await Bundles.create([entry], { keepsModuleUrls: true });
process.once("exit", () => bundles.remove());
const { runBatches }: typeof import("./run-batches.ts") = await import(pathToFileURL(bundles.file(entry)).href);
if (!(await runBatches([...new Set(seeds)], jobs, values.search))) process.exitCode = 1;
