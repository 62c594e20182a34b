// npm run released: each release stores data, and the current build must open all of it and continue from there.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { readCommandLine } from "../../support/command-line.ts";
import { mustRun } from "../compat/runner/process.ts";
import { fillBrokerSample, type Outcome, upgradeBroker } from "./broker.ts";
import type { Ending } from "./nodes.ts";
import { fillPlatform, resumeAndDamage, resumePlatform } from "./platform/platform.ts";
import { Site } from "./platform/site.ts";
import { releasedBuild, releasedCommits } from "./release.ts";

const usage = `npm run check -- released            fills directories with each release, opens them with the current build and compares what is read
  --format 1|2                only the broker's files (1), or only what the platform stores (2)
  --nodes 1|3                 only with so many nodes
  --stop cleanly|killed       only after such an end
  --sample FILE               instead writes the archive of one format (default: 1) that a test opens
`;

type Format = keyof typeof releasedCommits;

interface Case {
  readonly format: Format;
  readonly count: 1 | 3;
  readonly how: Ending;
}

/** How many cases run side by side. They wait for about half of their time. */
const laneCount = 3;
const allCases = (["cleanly", "by kill -9"] as const).flatMap((how): Case[] => [
  { format: 2, count: 1, how },
  { format: 1, count: 3, how },
  { format: 1, count: 1, how },
]);

const newRoot = (): string => mkdtempSync(join(tmpdir(), "blumfeld-released-"));

async function upgradePlatform(how: Ending, build: string, root: string): Promise<Outcome> {
  const site = await Site.prepare(root);
  const lineCount = await fillPlatform(site, build, how);
  return { lineCount, wrong: await (how === "cleanly" ? resumeAndDamage(site) : resumePlatform(site)) };
}

async function passes({ count, format, how }: Case, build: string): Promise<boolean> {
  const root = newRoot();
  const upgrade = format === 1 ? upgradeBroker(count, how, build, root) : upgradePlatform(how, build, root);
  const { lineCount, wrong } = await upgrade.catch((error: Error) => ({ lineCount: 0, wrong: [`${error.stack}`] }));
  const what = `format ${format}, ${count} node${count === 1 ? "" : "s"}, stopped ${how}`;
  const details = wrong.length === 0 ? [] : [...wrong, `the data and the logs are in ${root}`];
  process.stdout.write(`${[`${what}: ${lineCount} lines, ${wrong.length} differences`, ...details].join("\n  ")}\n`);
  if (wrong.length === 0) rmSync(root, { recursive: true, force: true });
  return wrong.length === 0;
}

async function writeSample(file: string, format: Format): Promise<void> {
  const [build, root] = [await releasedBuild(releasedCommits[format]), newRoot()];
  // Logs and settings have paths and ports of the machine that wrote the sample.
  const content =
    format === 1
      ? await fillBrokerSample(build, root)
      : await fillPlatform(await Site.prepare(root), build, "cleanly").then(() => [
          ...[
            "node.log*",
            "registry.log",
            "connect.log",
            "mqtt.log",
            "sql.log",
            "streams.log",
            "server.properties",
          ].map((name) => `--exclude=${name}`),
          ".",
        ]);
  await mustRun("tar", ["--format=ustar", "-czf", resolve(file), "-C", root, ...content]);
  rmSync(root, { recursive: true });
}

async function main(): Promise<boolean> {
  const text = { type: "string" } as const;
  const { values } = readCommandLine(usage, { options: { format: text, nodes: text, stop: text, sample: text } });
  if (values.sample !== undefined) return writeSample(values.sample, values.format === "2" ? 2 : 1).then(() => true);
  const cases = allCases
    .filter(({ format }) => values.format === undefined || values.format === `${format}`)
    .filter(({ count }) => values.nodes === undefined || values.nodes === `${count}`)
    .filter(({ how }) => values.stop === undefined || (values.stop === "cleanly") === (how === "cleanly"));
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
