// npm run check -- costs: counts the system calls and allocated bytes of fixed workloads, in two builds.
import { resolve } from "node:path";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { run } from "../compat/runner/process.ts";
import { lastReleasedCommit, releasedBuild } from "../released/release.ts";
import { type Comparison, compare, growthPercentMax, tableOf } from "./comparison.ts";
import { installTools } from "./counted-process.ts";
import { countPart, partNames } from "./parts.ts";

const usage = `npm run check -- costs [PART…]
Counts the system calls and allocated bytes of fixed workloads, and fails if either has grown by more than ${growthPercentMax} %.
It needs Linux, and runs the servers from dist, so run \`npm run build\` first.
  PART                    ${partNames.join(", ")}. Default: all
  --against COMMIT        compares with this commit, which is built once. Default: the last release
  --against-build FOLDER  compares with a built checkout; with . it shows how well the counts repeat
  --json                  prints all figures as JSON
`;

const options = {
  against: { type: "string" },
  "against-build": { type: "string" },
  json: { type: "boolean" },
} as const;
const { positionals, values } = readCommandLine(usage, { options, allowPositionals: true });

async function earlierBuild(): Promise<string> {
  const { against, "against-build": folder } = values;
  if (against === undefined) return folder === undefined ? releasedBuild(lastReleasedCommit) : resolve(folder);
  if (folder !== undefined) refuseCommandLine(usage, "Give only one of --against and --against-build.");
  const { code, output } = await run("git", ["rev-parse", "--verify", `${against}^{commit}`], { cwd: projectDir });
  if (code !== 0) refuseCommandLine(usage, `--against ${against}: this clone has no such commit.`);
  return releasedBuild(output.trim());
}

if (process.platform !== "linux") refuseCommandLine(usage, `This check cannot run on ${process.platform}.`);
const unknown = positionals.find((name) => !partNames.some((part) => part === name));
if (unknown !== undefined) refuseCommandLine(usage, `There is no part ${unknown}.`);

const against = await earlierBuild();
const tools = await installTools();
const comparisons: Comparison[] = [];
for (const part of partNames.filter((name) => positionals.length === 0 || positionals.includes(name))) {
  const [before, now] = await Promise.all([countPart(part, against, tools), countPart(part, projectDir, tools)]);
  const ofPart = now.map((cost, index) => compare(before[index]!, cost));
  if (values.json !== true) process.stdout.write(ofPart.map(tableOf).join(""));
  comparisons.push(...ofPart);
}
const failed = comparisons.filter(({ figures }) => figures.some(({ hasFailed }) => hasFailed)).length;
if (values.json === true)
  process.stdout.write(`${JSON.stringify({ against, node: process.version, failed, comparisons })}\n`);
else process.stdout.write(`costs: ${comparisons.length - failed} passed, ${failed} failed\n`);
process.exitCode = failed === 0 ? 0 : 1;
