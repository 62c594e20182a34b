// npm run check -- properties: runs the property and model tests of the quick and the system tier on another seed.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { readCommandLine, wholeNumberOption } from "../../support/command-line.ts";
import { filesBelow } from "../../support/project-files.ts";
import { freshSeed } from "../seeded/seeds.ts";

const usage = `npm run check -- properties    runs all tests that use fast-check or testSeeds
  --seed N   (default: a fresh one)
  --jobs N   uses so many processes
`;

const { values } = readCommandLine(usage, { options: { seed: { type: "string" }, jobs: { type: "string" } } });
const seed = wholeNumberOption(usage, "seed", values.seed, 0, 2 ** 31 - 1) ?? freshSeed();
const jobs = wholeNumberOption(usage, "jobs", values.jobs, 1, 256);

const files = filesBelow(".")
  .filter((file) => /(?<!\.long)\.test\.ts$/.test(file))
  .filter((file) => /from "fast-check"|\btestSeeds\(/.test(readFileSync(file, "utf8")));
const workers = jobs === undefined ? [] : [`--maxWorkers=${jobs}`];
const { status } = spawnSync(process.execPath, ["node_modules/vitest/vitest.mjs", "run", ...workers, ...files], {
  env: { ...process.env, BLUMFELD_SEED: String(seed) },
  stdio: "inherit",
});
process.exitCode = status ?? 1;
