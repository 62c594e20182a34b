// The REST protocol of the SQL gateway, in both directions: `blum sql --gateway` runs scripts on Flink's gateway, and Flink's JDBC driver asks this project's.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql";
import { GatewayClient, listJobs } from "@blumfeld/sql/client";
import { runBlumWith } from "../../../../support/run-blum.ts";
import { readSqlExample, sqlExampleNames } from "../../../examples/run-example.ts";
import type { Check } from "../../runner/checks.ts";
import { fetchJava17 } from "../../runner/java.ts";
import { run } from "../../runner/process.ts";
import { type FlinkGateway, javaArguments } from "./flink-gateway.ts";
import { movedScripts } from "./moved-scripts.ts";
import { jdbcStatements, refusedStatement, shellStatements } from "./statements.ts";

const jobMsMax = 180_000;
const jdbcMsMax = 300_000;
const pollMs = 200;
const endStates = new Set(["FINISHED", "CANCELED", "FAILED"]);

interface Surroundings {
  readonly flink: FlinkGateway;
  readonly bootstrap: string;
  /** A folder for temporary files. */
  readonly folder: string;
}

export async function gatewayChecks(surroundings: Surroundings): Promise<Check[]> {
  const { bootstrap, flink, folder } = surroundings;
  await using ours = await startService(sqlServiceOf([]), { bootstrapServers: bootstrap, port: 0 });
  const checks: Check[] = [];
  for (const name of sqlExampleNames) checks.push(await exampleCheck(name, surroundings));
  checks.push(...(await answerChecks(flink.url, ours.url)));
  checks.push(await movedScriptsCheck(flink.url));
  checks.push(await stoppedQueryCheck(flink));
  checks.push(await jdbcCheck(flink.url, ours.url, folder));
  return checks;
}

const blumSql = (script: string, ...flags: readonly string[]) =>
  runBlumWith({ input: script }, "sql", "--json", "--file", "-", ...flags);

/** The command ends, and closes its session, when it has submitted the job. The job must go on without it. */
async function exampleCheck(exampleName: string, { bootstrap, flink }: Surroundings): Promise<Check> {
  const name = `${exampleName} with blum sql --gateway on Flink`;
  const example = readSqlExample(exampleName);
  await example.fillTopics(bootstrap);
  const { code, error, out } = await blumSql(example.scriptFor(bootstrap), "--gateway", flink.url);
  if (code !== 0) return { name, ok: false, why: error };
  const state = await endStateOf(flink, (JSON.parse(out) as { "job id": string })["job id"]);
  const written = await example.results(bootstrap);
  return { name, ok: state === "FINISHED" && written === example.expected, why: `the job is ${state}:\n${written}` };
}

async function answerChecks(flinkUrl: string, ourUrl: string): Promise<Check[]> {
  const script = [...shellStatements, refusedStatement].join(";\n");
  const flink = await blumSql(script, "--gateway", flinkUrl);
  const ours = await blumSql(script, "--gateway", ourUrl);
  const local = await blumSql(script);
  // Without a gateway, a result whose rows never change has no "op".
  const withoutInserts = (text: string) => text.replaceAll('"op":"+I",', "");
  return [
    {
      name: "blum sql shows why Flink has refused a statement, in one line",
      ok: flink.code === 1 && /^.*'nothing' not found.*\n$/.test(flink.error),
      why: flink.error,
    },
    sameAsFlink("blum sql prints the same with both gateways", flink.out, ours.out),
    sameAsFlink("blum sql prints the same without a gateway", withoutInserts(flink.out), withoutInserts(local.out)),
  ];
}

async function movedScriptsCheck(flinkUrl: string): Promise<Check> {
  const wrong: string[] = [];
  for (const script of movedScripts) {
    const flink = await blumSql(script, "--gateway", flinkUrl);
    const check = await runBlumWith({ input: script }, "sql", "check", "-");
    if (flink.code !== check.code) wrong.push(`${script}\nFlink: ${flink.error}\nblum sql check: ${check.out}`);
  }
  return {
    name: "blum sql check fails for the scripts that Flink refuses",
    ok: wrong.length === 0,
    why: wrong.join("\n"),
  };
}

/** What Ctrl+C does at the prompt: the client stops reading, while its session goes on. */
async function stoppedQueryCheck(flink: FlinkGateway): Promise<Check> {
  const client = await GatewayClient.open({ url: flink.url, fetch });
  const table = "CREATE TABLE endless (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '10')";
  let id = "";
  for (const statement of [table, "SELECT n FROM endless"]) {
    for await (const { isQueryResult, jobId, rows } of client.run(statement)) {
      id = jobId ?? "";
      if (isQueryResult && rows.length > 0) break;
    }
  }
  const state = await endStateOf(flink, id);
  await client.heartbeat();
  await client.close();
  return { name: "a query that is no longer read ends on Flink", ok: state === "CANCELED", why: `the job is ${state}` };
}

async function jdbcCheck(flinkUrl: string, ourUrl: string, folder: string): Promise<Check> {
  const name = "Flink's JDBC driver reads the same from both gateways";
  const file = join(folder, "jdbc-statements.sql");
  writeFileSync(file, [...jdbcStatements, refusedStatement].join("\n"));
  const args = [...(await javaArguments()), "JdbcQueries", file, new URL(flinkUrl).host, new URL(ourUrl).host];
  const { code, output } = await run(join(await fetchJava17(), "java"), args, { deadlineMs: jdbcMsMax });
  const [, flink = "", ours = ""] = output.split(/^== .*\n/m);
  // The driver may refuse only the one statement. Otherwise equal answers could be two failures.
  if (code !== 0 || flink.match(/Exception$/gm)?.length !== 1) return { name, ok: false, why: output };
  return sameAsFlink(name, flink, ours);
}

/** Names only the first line that differs, because the report leaves out the middle of a long reason. */
function sameAsFlink(name: string, flink: string, ours: string): Check {
  const flinkLines = flink.split("\n");
  const ourLines = ours.split("\n");
  const at = flinkLines.findIndex((line, index) => line !== ourLines[index]);
  return {
    name,
    ok: flink !== "" && flink === ours,
    why: `line ${at + 1} differs.\nFlink: ${flinkLines[at]}\nBlumfeld: ${ourLines[at]}`,
  };
}

/** Waits until a job of the Flink cluster has ended, for `jobMsMax` at most. Returns its state. */
async function endStateOf({ clusterUrl }: FlinkGateway, id: string): Promise<string> {
  const deadlineMs = Date.now() + jobMsMax;
  for (;;) {
    const state = (await listJobs({ url: clusterUrl, fetch })).find(({ jid }) => jid === id)?.state ?? "unknown";
    if (endStates.has(state) || Date.now() > deadlineMs) return state;
    await sleep(pollMs);
  }
}
