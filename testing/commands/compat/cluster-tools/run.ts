// `kafka-tools-cluster`: runs Kafka's command line tools that need several nodes against three Blumfeld or three Apache Kafka nodes. The nodes start with
// static voters and an older metadata.version, which the tools raise. Then node 3 stops and the tools read its data directory.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MixedNodes } from "../mixed/nodes.ts";
import type { Target } from "../runner/broker.ts";
import { type Check, judge, parseChecks } from "../runner/checks.ts";
import { javaProgram } from "../runner/java.ts";
import { run } from "../runner/process.ts";
import type { ClientReport } from "../runner/report.ts";

export const clusterToolsName = "kafka-tools-cluster";

const ids = [1, 2, 3];
const deadlineMs = 300_000;
/** The metadata.version with which the nodes start, as a feature level: 27 is 4.1-IV1. */
const metadataVersion = 27;

const properties = {
  "default.replication.factor": 3,
  "offsets.topic.replication.factor": 3,
  // Makes the nodes write a snapshot of the metadata after only 2,000 bytes of records, because the tools read a snapshot.
  "metadata.log.max.record.bytes.between.snapshots": 2_000,
};

type Options = { target: Target; keep: boolean; verbose: boolean; say: (line: string) => void };

export async function runClusterTools({ keep, say, target, verbose }: Options): Promise<ClientReport> {
  const startedMs = performance.now();
  const checks: Check[] = [];
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-compat-cluster-tools-"));
  const make = target.kind === "kafka" ? "kafka" : "ours";
  const command = target.kind === "kafka" ? "" : target.command;
  const plans = ids.map((id) => ({ id, make, roles: "broker,controller" }) as const);
  const nodes = await MixedNodes.prepare(plans, { command, directory, properties, firstVoters: null, metadataVersion });
  try {
    const program = await javaProgram(["cluster-tools", "kafka-tools", "java"], "ClusterToolsMain");
    const runPhase = async (phase: string, place: string, propertiesFile: string): Promise<void> => {
      const result = await run(program.command, [...program.args, phase, place, propertiesFile], {
        deadlineMs,
        onLine: (line) => void (verbose || line.startsWith("FAIL ") ? say(`${clusterToolsName}: ${line}`) : null),
      });
      checks.push(
        ...parseChecks(result.output, result).map((check) => ({ ...check, name: `${phase}: ${check.name}` })),
      );
    };
    await nodes.start(ids);
    const third = nodes.node(3);
    await runPhase("running", nodes.bootstrapServers, third.propertiesFile);
    await third.stop();
    await runPhase("stopped", third.dataDirectory, third.propertiesFile);
  } catch (error) {
    checks.push({ name: "run", ok: false, why: String(error).replaceAll("\n", " ").slice(0, 1000) });
  } finally {
    if (verbose) for (const id of ids) say(`node ${id}:\n${nodes.node(id).log().slice(-2_000)}`);
    await nodes.killAll();
    if (keep) say(`kept ${directory}`);
    else rmSync(directory, { recursive: true, force: true });
  }
  return { client: clusterToolsName, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
