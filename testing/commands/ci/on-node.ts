// on-node.ts MAJOR VITEST-ARGUMENT…: runs tests on another version of Node, which comes from conda-forge.
import { spawnSync } from "node:child_process";
import { delimiter, join } from "node:path";
import { fetchFromConda } from "../compat/runner/conda.ts";

const [major, ...args] = process.argv.slice(2);
const programs = await fetchFromConda(`node-${major}`, `nodejs=${major}`);
const { status } = spawnSync(join(programs, "node"), ["node_modules/vitest/vitest.mjs", "run", ...args], {
  env: { ...process.env, PATH: `${programs}${delimiter}${process.env.PATH}` },
  stdio: "inherit",
});
process.exit(status ?? 1);
