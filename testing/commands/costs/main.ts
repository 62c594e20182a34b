// npm run check -- costs: counts the system calls and allocated bytes of fixed workloads, in two builds, and
// the round trips of work with distant peers.
import { resolve } from "node:path";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { run } from "../compat/runner/process.ts";
import { worksByPeer } from "../distance/all-works.ts";
import { lastReleasedCommit, releasedBuild } from "../released/release.ts";
import { type Comparison, compare, growthPercentMax, tableOf } from "./comparison.ts";
import { installTools } from "./counted-process.ts";
import { countPart, partNames } from "./parts.ts";
import { countAtBothSizes, isAboveBound, type PeerCount, peerTableOf } from "./round-trips.ts";

const peerNames = Object.keys(worksByPeer);
const usage = `npm run check -- costs [PART…]
Counts the system calls and allocated bytes of fixed workloads, and fails if either has grown by more than ${growthPercentMax} %.
The parts ${peerNames.join(", ")} count round trips and calls to a bucket at two sizes, and fail above fixed bounds.
It needs Linux, and runs the servers from dist, so run \`npm run build\` first.
  PART                    ${[...partNames, ...peerNames].join(", ")}. Default: all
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
const unknown = positionals.find((name) => ![...partNames, ...peerNames].includes(name));
if (unknown !== undefined) refuseCommandLine(usage, `There is no part ${unknown}.`);

const isChosen = (name: string): boolean => positionals.length === 0 || positionals.includes(name);
const show = (text: string): void => void (values.json === true || process.stdout.write(text));
const parts = partNames.filter(isChosen);
const against = parts.length === 0 ? null : await earlierBuild();
const comparisons: Comparison[] = [];
if (against !== null) {
  const tools = await installTools();
  for (const part of parts) {
    const [before, now] = await Promise.all([countPart(part, against, tools), countPart(part, projectDir, tools)]);
    const ofPart = now.map((cost, index) => compare(before[index]!, cost));
    show(ofPart.map(tableOf).join(""));
    comparisons.push(...ofPart);
  }
}
const peerCounts: PeerCount[][] = [];
for (const work of Object.entries(worksByPeer).flatMap(([peer, { counted }]) => (isChosen(peer) ? counted : []))) {
  peerCounts.push(await countAtBothSizes(work));
  show(peerTableOf(peerCounts.at(-1)!));
}
const failed =
  comparisons.filter(({ figures }) => figures.some(({ hasFailed }) => hasFailed)).length +
  peerCounts.filter((counts) => counts.some(isAboveBound)).length;
const passed = comparisons.length + peerCounts.length - failed;
const facts = { against, node: process.version, failed, comparisons, peerCounts: peerCounts.flat() };
process.stdout.write(`${values.json === true ? JSON.stringify(facts) : `costs: ${passed} passed, ${failed} failed`}\n`);
process.exitCode = failed === 0 ? 0 : 1;
