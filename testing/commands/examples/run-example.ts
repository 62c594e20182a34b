// Runs a program of examples/ as a user would, in a project with the installed tarballs, and reads its expected output
// from the comment at its end.
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { keepsOldRecords } from "../../support/eager-housekeeping.ts";
import { installedBlum, printedBy, writeInto } from "../../support/user-programs.ts";
import { mustRun } from "../compat/runner/process.ts";
import { examplesProject } from "./examples-project.ts";
import { SqlExample } from "./sql-examples.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");
const folder = join(root, "examples");

const namesWith = (extension: string): string[] =>
  readdirSync(folder).flatMap((file) => (file.endsWith(extension) ? [file.slice(0, -extension.length)] : []));

export const programNames = namesWith(".ts");
export const sqlExampleNames: readonly string[] = namesWith(".sql");
export const exampleNames: readonly string[] = [...programNames, ...sqlExampleNames];

export const readSqlExample = (name: string): SqlExample =>
  new SqlExample(readFileSync(join(folder, `${name}.sql`), "utf8"));

/** Settings with which groups form quickly, and records with the examples' fixed times stay. */
export const exampleProperties = {
  ...keepsOldRecords,
  "group.initial.rebalance.delay.ms": 0,
  "group.consumer.min.heartbeat.interval.ms": 50,
  "group.consumer.heartbeat.interval.ms": 100,
  "group.consumer.assignment.interval.ms": 0,
  "group.share.min.heartbeat.interval.ms": 50,
  "group.share.heartbeat.interval.ms": 100,
  "group.streams.initial.rebalance.delay.ms": 0,
  "group.streams.min.heartbeat.interval.ms": 50,
  "group.streams.heartbeat.interval.ms": 100,
};

export interface ExampleOutcome {
  readonly printed: string;
  readonly expected: string;
}

/** Runs an example. Returns what it printed, and what it should print. `env` tells the example where to find the servers that it needs beside Kafka. */
export async function runExample(
  name: string,
  bootstrapServers: string,
  env: Readonly<Record<string, string>> = {},
): Promise<ExampleOutcome> {
  const project = await examplesProject();
  if (sqlExampleNames.includes(name)) {
    const example = readSqlExample(name);
    await example.fillTopics(bootstrapServers);
    writeInto(project, { "script.sql": example.scriptFor(bootstrapServers) });
    const sql = [installedBlum(project), "sql", "--file", "script.sql", "--bootstrap", bootstrapServers];
    await mustRun(process.execPath, sql, { cwd: project });
    return { printed: await example.results(bootstrapServers), expected: example.expected };
  }
  const [, comment = ""] = readFileSync(join(folder, `${name}.ts`), "utf8").split("\n// prints\n");
  const args = ["--import", "tsx", `examples/${name}.ts`];
  const printed = await printedBy(project, args, { BOOTSTRAP_SERVERS: bootstrapServers, ...env });
  return { printed, expected: comment.replaceAll(/^\/\/ /gm, "") };
}
