// npm run check -- released: each release stores data, and the current build must open all of it and continue from there.

import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { readCommandLine } from "../../support/command-line.ts";
import { mustRun } from "../compat/runner/process.ts";
import { fillBrokerSample, type Outcome, upgradeBroker } from "./broker.ts";
import { allCases, type Case, partNames, partOf } from "./cases.ts";
import { copiesPlan, encryptedPlan } from "./copies/plan.ts";
import { defaultsPlan } from "./defaults/plan.ts";
import { jobFoldersPlan, jobTopicsPlan } from "./jobs/plans.ts";
import { machinePlan } from "./machine/plan.ts";
import { platformPlan } from "./platform/plan.ts";
import { fillPlatform, resumeAndDamage, resumePlatform } from "./platform/platform.ts";
import { Site } from "./platform/site.ts";
import { outboxPlan, positionsPlan } from "./positions/plans.ts";
import { runPrograms } from "./programs/run-programs.ts";
import { goBackAndForward } from "./programs/way-back.ts";
import { releasedBuild, releasedCommits } from "./release.ts";
import { servicesPlan } from "./services/plan.ts";
import { noticesPlan, rebuildsPlan, teamsPlan } from "./work/plans.ts";

const usage = `npm run check -- released [PART…]
Fills directories with each release, opens them with the current build and compares what is read.
  PART                        only this format and data, such as 4-copies
  --list                      prints the names of the parts
  --format 1|2|3|4|5          only with the release of this format (docs/reference/releases.md); 3 adds its platform data
  --data NAME                 only this data: broker (its files), platform (what format 2 added), services (ksqlDB,
                              the lake, owners and roles), machine (--cores, bucket topics and the balancer), copies
                              (a backup and a standby), notices, teams (with secrets), rebuilds, job-folders (SQL's large
                              groups and materialized tables), job-topics (the same without the gateway's folder),
                              defaults (work that names no guarantee), outbox (needs PostgreSQL), positions (replays
                              and a repartitioning), encrypted (a backup), programs (that rely on the release's
                              behaviour) or way-back (to the release, and a second upgrade)
  --nodes 1|3                 only with so many nodes
  --stop cleanly|killed       only after such an end
  --sample FILE               instead writes the archive that a test opens, of the first case that the options select
`;

const plans = {
  platform: platformPlan,
  services: servicesPlan,
  machine: machinePlan,
  copies: copiesPlan,
  notices: noticesPlan,
  teams: teamsPlan,
  rebuilds: rebuildsPlan,
  "job-folders": jobFoldersPlan,
  "job-topics": jobTopicsPlan,
  defaults: defaultsPlan,
  outbox: outboxPlan,
  positions: positionsPlan,
  encrypted: encryptedPlan,
};

/** How many cases run side by side. They wait for about half of their time. */
const laneCount = 3;

const newRoot = (): string => mkdtempSync(join(tmpdir(), "blumfeld-released-"));

async function upgrade({ count, data, format, how }: Case, build: string, root: string): Promise<Outcome> {
  if (data === "broker") return upgradeBroker(count, how, build, root);
  if (data === "programs") return runPrograms(format, build, root);
  if (data === "way-back") return goBackAndForward(how, build, root);
  await using site = await Site.prepare(root, plans[data]);
  const lineCount = await fillPlatform(site, build, how);
  return { lineCount, wrong: await (how === "cleanly" ? resumeAndDamage(site) : resumePlatform(site)) };
}

async function passes(one: Case, build: string): Promise<boolean> {
  const { count, data, format, how } = one;
  const root = newRoot();
  const startedMs = performance.now();
  const failed = (error: Error): Outcome => ({ lineCount: 0, wrong: [`${error.stack}`] });
  const { lineCount, wrong } = await upgrade(one, build, root).catch(failed);
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  const what = `format ${format}, ${data}, ${count} node${count === 1 ? "" : "s"}, stopped ${how}`;
  const result = `${what}: ${lineCount} lines, ${wrong.length} differences, ${seconds} s`;
  const details = wrong.length === 0 ? [] : [...wrong, `the data and the logs are in ${root}`];
  process.stdout.write(`${[result, ...details].join("\n  ")}\n`);
  if (wrong.length === 0) rmSync(root, { recursive: true, force: true });
  return wrong.length === 0;
}

/** Fills a directory with the build of a release. Returns the arguments that tell tar what belongs into the sample. */
async function fillSample({ data }: Case, build: string, root: string): Promise<string[]> {
  if (data === "broker") return fillBrokerSample(build, root);
  if (data === "programs" || data === "way-back") throw new Error(`${data} has no sample; choose other data`);
  await using site = await Site.prepare(root, plans[data]);
  await fillPlatform(site, build, "cleanly");
  // Logs, settings and locks have paths, ports and process ids of the machine that wrote the sample.
  const logs = readdirSync(root).filter((name) => name.endsWith(".log"));
  return [...[...logs, "node.log*", "server.properties", "*.lock"].map((name) => `--exclude=${name}`), "."];
}

async function writeSample(file: string, one: Case): Promise<void> {
  const build = await releasedBuild(releasedCommits[one.format]);
  const root = newRoot();
  const content = await fillSample(one, build, root);
  await mustRun("tar", ["--format=ustar", "-czf", resolve(file), "-C", root, ...content]);
  rmSync(root, { recursive: true });
}

async function main(): Promise<boolean> {
  const text = { type: "string" } as const;
  const options = {
    format: text,
    data: text,
    nodes: text,
    stop: text,
    sample: text,
    list: { type: "boolean" },
  } as const;
  const { positionals: parts, values } = readCommandLine(usage, { options, allowPositionals: true });
  if (values.list === true) {
    process.stdout.write(`${partNames.join("\n")}\n`);
    return true;
  }
  const unknown = parts.find((name) => !partNames.includes(name));
  if (unknown !== undefined) {
    process.stderr.write(`There is no part ${unknown}. The parts are ${partNames.join(", ")}.\n`);
    return false;
  }
  const cases = allCases
    .filter((one) => (parts.length > 0 ? parts.includes(partOf(one)) : !one.isOnRequest || values.format !== undefined))
    .filter(({ format }) => values.format === undefined || values.format === `${format}`)
    .filter(({ data }) => values.data === undefined || values.data === data)
    .filter(({ count }) => values.nodes === undefined || values.nodes === `${count}`)
    .filter(({ how }) => values.stop === undefined || (values.stop === "cleanly") === (how === "cleanly"));
  if (values.sample !== undefined && cases[0] !== undefined)
    return writeSample(values.sample, cases[0]).then(() => true);
  const formats = [...new Set(cases.map(({ format }) => format))];
  const builds = new Map(
    await Promise.all(formats.map(async (each) => [each, await releasedBuild(releasedCommits[each])] as const)),
  );
  const waiting = cases.values();
  let failed = 0;
  const lane = async (): Promise<void> => {
    for (const one of waiting) if (!(await passes(one, builds.get(one.format)!))) failed++;
  };
  await Promise.all(Array.from({ length: laneCount }, lane));
  process.stdout.write(`released: ${cases.length - failed} passed, ${failed} failed\n`);
  return failed === 0 && cases.length > 0;
}

process.exit((await main()) ? 0 : 1);
