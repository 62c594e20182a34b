// npm run check -- compat rest: tests the REST proxy with what people use instead of a Kafka client: curl, Python's
// requests, a client made by a code generator, and a browser.

import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer } from "@blumfeld/client";
import { startRegistry } from "@blumfeld/registry";
import { startRestProxy } from "@blumfeld/rest-proxy";
import { startTarget, type Target } from "../runner/broker.ts";
import { compatDir } from "../runner/cache.ts";
import { type Check, judge, parseChecks } from "../runner/checks.ts";
import { requireProgram } from "../runner/debian.ts";
import { run } from "../runner/process.ts";
import { pythonFor } from "../runner/python.ts";
import type { ClientReport } from "../runner/report.ts";
import { browserChecks } from "./browser.ts";

export const restRun = "rest";
const folder = join(compatDir, restRun);
const programMsMax = 180_000;

/** Returns the path of a Python that has the packages of requirements.txt. */
const preparePython = (): Promise<string> => pythonFor("rest-venv", join(folder, "requirements.txt"));

/** Checks that the records of million.mjs are in the topic in the order in which they were sent. */
async function inOrder(bootstrapServers: string): Promise<Check> {
  await using consumer = new Consumer({ bootstrapServers });
  await consumer.assignTopics(["million"], "beginning");
  let next = 0;
  for await (const batch of consumer.batches({ until: "end" }))
    for (const message of batch) if (message.valueText() === String(next)) next++;
  return {
    name: "node finds them in that order in the topic",
    ok: next === 1_000_000,
    why: `${next} records are in order`,
  };
}

export async function runRest(options: {
  readonly target: Target;
  readonly verbose: boolean;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  const python = await preparePython();
  await requireProgram("curl", ["--version"], "curl");
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-rest-"));
  const broker = await startTarget(options.target, join(workDir, "data"), { "group.initial.rebalance.delay.ms": 0 });
  const pages = createServer();
  const checks: Check[] = [];
  try {
    await new Promise<void>((resolve) => void pages.listen(0, "127.0.0.1", resolve));
    const bootstrapServers = broker.bootstrap;
    await using registry = await startRegistry({ bootstrapServers, port: 0 });
    await using proxy = await startRestProxy({
      bootstrapServers,
      port: 0,
      properties: {
        "schema.registry.url": registry.url,
        "access.control.allow.origin": `http://127.0.0.1:${(pages.address() as AddressInfo).port}`,
      },
    });
    await using admin = new Admin({ bootstrapServers });
    await admin.createTopics(
      ["browser", "page", "million"].map((name) => ({ name, partitions: 1, replicationFactor: 1 })),
    );
    const step = async (name: string, command: string, args: readonly string[]): Promise<void> => {
      const result = await run(command, args, { deadlineMs: programMsMax });
      if (options.verbose) options.say(`${name}\n${result.output}`);
      for (const check of parseChecks(result.output, result)) checks.push({ ...check, name: `${name} ${check.name}` });
    };
    await step("curl", "bash", [join(folder, "curl.sh"), proxy.url]);
    await step("python", python, [join(folder, "main.py"), proxy.url, workDir]);
    const { clusterId } = await admin.describeCluster();
    await step("node", process.execPath, [join(folder, "million.mjs"), proxy.url, clusterId, "million"]);
    checks.push(await inOrder(bootstrapServers));
    const inBrowser = await browserChecks({
      bootstrap: bootstrapServers,
      proxyUrl: proxy.url,
      cluster: clusterId,
      pages,
    });
    checks.push(...inBrowser.map((check) => ({ ...check, name: `chromium ${check.name}` })));
  } finally {
    pages.close();
    pages.closeAllConnections();
    await broker.stop();
    rmSync(workDir, { recursive: true, force: true });
  }
  return { client: restRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
