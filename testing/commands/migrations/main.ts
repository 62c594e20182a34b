// Real databases get random DDL and DML while their worker is killed and their topics change. The exit code is 0 only if
// each copy is equal to its table or has a notice that names it, and is equal without a notice after `blum resync`.
// Capture must also do no harm to an application that writes all the time, or to a reader of the copies.
import { readCommandLine, refuseCommandLine, wholeNumberOption } from "../../support/command-line.ts";
import { freshSeed } from "../seeded/seeds.ts";

const usage = `npm run check -- migrations
  --seed N      alone: repeats this seed, with its trace. Otherwise the first of the seeds (default: a fresh one)
  --seeds N     runs so many seeds (default 12)
  --only N,…    runs these seeds
  --search      adds an index of Elasticsearch to the copies of some seeds
  --jobs N      runs so many workers at the same time, each with up to 8 seeds (default 2)
  --wagtail     alone: applies the real migrations of Wagtail, from PyPI, in place of random ones

It runs the build in dist, and needs PostgreSQL, MariaDB, MySQL, MongoDB and DuckDB, which it installs.
`;

const usualSeedCount = 12;

const text = { type: "string" } as const;
const flag = { type: "boolean" } as const;
const { values } = readCommandLine(usage, {
  options: { seed: text, seeds: text, only: text, jobs: text, search: flag, wagtail: flag },
});
const seedOption = (name: string, given: string | undefined) => wholeNumberOption(usage, name, given, 0, 2 ** 31 - 1);
const givenSeed = seedOption("seed", values.seed);
const givenCount = wholeNumberOption(usage, "seeds", values.seeds, 1);
const jobs = wholeNumberOption(usage, "jobs", values.jobs, 1, 4) ?? 2;
if (values.only !== undefined && (givenSeed ?? givenCount) !== undefined)
  refuseCommandLine(usage, "--only names all seeds, so it cannot be combined with --seed or --seeds.");
if (values.wagtail && Object.keys(values).length > 1) refuseCommandLine(usage, "--wagtail takes no other option.");
const firstSeed = givenSeed ?? freshSeed();
const seeds =
  values.only?.split(",").map((each) => seedOption("only", each)!) ??
  Array.from({ length: givenCount ?? (givenSeed === undefined ? usualSeedCount : 1) }, (_, at) => firstSeed + at);

if (values.wagtail) {
  const { runWagtail } = await import("./wagtail.ts");
  if (!(await runWagtail())) process.exitCode = 1;
} else {
  const { runBatches } = await import("./run-batches.ts");
  if (!(await runBatches([...new Set(seeds)], jobs, values.search === true))) process.exitCode = 1;
}
