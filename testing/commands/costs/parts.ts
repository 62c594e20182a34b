// Starts the processes of one part of the product from a build, and counts their work in that part's workloads.
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { formatStorage } from "@blumfeld/core/controller";
import { FileDisk } from "@blumfeld/host/disk";
import { systemRandom } from "@blumfeld/host/process";
import { build as bundle } from "esbuild";
import { requireBanner } from "../../support/bundling.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { freePort } from "../compat/runner/process.ts";
import type { Cost } from "./comparison.ts";
import { LockStep } from "./lock-step.ts";
import { type Mark, markFile } from "./programs/workload.ts";

/** The counted processes of each part. Its workloads are in programs/PART.ts, which runs as "application". */
const countedProcesses = {
  broker: ["broker"],
  replication: ["leader", "follower-1", "follower-2"],
  client: ["application", "consumer"],
  sql: ["sql"],
  connect: ["connect"],
} as const;
type PartName = keyof typeof countedProcesses;
export const partNames = Object.keys(countedProcesses) as PartName[];

/** The simulated time that the brokers get for their start, and after them a service. */
const startMs = 5000;
const clusterId = "Y291bnRlZC1ieS10dXJucw";

export async function countPart(part: PartName, build: string, toolsFolder: string): Promise<Cost[]> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-costs-"));
  const costs = await countIn(folder, part, build, toolsFolder);
  // After a failure the folder stays, with its logs.
  rmSync(folder, { recursive: true });
  return costs;
}

async function countIn(folder: string, part: PartName, build: string, toolsFolder: string): Promise<Cost[]> {
  await using lockStep = new LockStep({ folder, toolsFolder, counted: countedProcesses[part] });
  const blum = join(build, "bin", "blum");
  const brokers = countedProcesses[part === "replication" ? part : "broker"];
  const port = await addBrokers(lockStep, brokers, blum, folder);
  await lockStep.runFor(startMs);

  // The servers of both builds get their load from the same client.
  const programs = part === "client" ? [part, "tailing-consumer"] : [part];
  await bundlePrograms(programs, part === "client" ? build : projectDir, folder);
  const servicePort = `${await freePort()}`;
  if (part === "client") await lockStep.add("consumer", ["tailing-consumer.mjs", `${port}`]);
  if (part === "sql" || part === "connect") {
    const state = part === "sql" ? ["--set", `state.dir=${join(folder, "state")}`] : [];
    await lockStep.add(part, [
      blum,
      part,
      "start",
      "--bootstrap",
      `127.0.0.1:${port}`,
      "--port",
      servicePort,
      ...state,
    ]);
  }
  await lockStep.runFor(startMs);
  await lockStep.add("application", [`${part}.mjs`, `${port}`, servicePort]);
  return await countWorkloads(lockStep, folder);
}

/** Returns the port of the first broker. It is the only controller too, so that no election decides who has that work. */
async function addBrokers(lockStep: LockStep, names: readonly string[], blum: string, folder: string): Promise<number> {
  const controller = `127.0.0.1:${await freePort()}`;
  const ports: number[] = [];
  for (const [index, name] of names.entries()) {
    ports.push(await freePort());
    const properties = [
      `node.id=${index + 1}`,
      `process.roles=${index === 0 ? "broker,controller" : "broker"}`,
      `listeners=PLAINTEXT://127.0.0.1:${ports[index]}${index === 0 ? `,CONTROLLER://${controller}` : ""}`,
      "controller.listener.names=CONTROLLER",
      `controller.quorum.voters=1@${controller}`,
      `log.dirs=${join(folder, name)}`,
      "offsets.topic.num.partitions=1",
      "offsets.topic.replication.factor=1",
      "transaction.state.log.num.partitions=1",
      "transaction.state.log.replication.factor=1",
      "transaction.state.log.min.isr=1",
      "group.initial.rebalance.delay.ms=0",
    ];
    writeFileSync(join(folder, `${name}.properties`), properties.join("\n"));
    formatStorage({
      disk: new FileDisk(),
      random: systemRandom,
      nowMs: Date.now(),
      nodeId: index + 1,
      clusterId,
      logDirectories: [join(folder, name)],
      metadataDirectory: join(folder, name),
      standalone: null,
    });
    await lockStep.add(name, [blum, "start", "--config", `${name}.properties`]);
  }
  return ports[0]!;
}

async function bundlePrograms(names: readonly string[], clientBuild: string, folder: string): Promise<void> {
  // The client loads its native checksums and codecs by name.
  symlinkSync(join(clientBuild, "node_modules"), join(folder, "node_modules"));
  await bundle({
    entryPoints: names.map((name) => join(import.meta.dirname, "programs", `${name}.ts`)),
    alias: { "@blumfeld/client": join(clientBuild, "client", "index.ts") },
    outdir: folder,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node20",
    banner: { js: requireBanner },
  });
}

/** Counts between the marks that the application sets. */
async function countWorkloads(lockStep: LockStep, folder: string): Promise<Cost[]> {
  const file = join(folder, markFile);
  const nextMark = async (): Promise<Mark> => {
    await lockStep.runUntil(() => existsSync(file));
    const mark = JSON.parse(readFileSync(file, "utf8"));
    unlinkSync(file);
    return mark;
  };
  const costs: Cost[] = [];
  for (let mark = await nextMark(); mark !== "end"; mark = await nextMark()) {
    const { fetchRoundsMax, name: workload, processes, stepCount } = mark;
    const ends = [];
    for (const name of processes) ends.push(await lockStep.processes.get(name)!.beginCount(lockStep.nowMs));
    await nextMark();
    for (const [index, end] of ends.entries())
      costs.push({
        workload,
        process: processes[index]!,
        stepCount,
        fetchRoundsMax,
        counts: await end(lockStep.nowMs),
      });
  }
  return costs;
}
