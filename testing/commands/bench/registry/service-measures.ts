// Measures the Schema Registry as a service: how fast it answers compared with a bare Node.js server, and how it starts on a topic with 100,000 schemas.

import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin, Producer } from "@blumfeld/client";
import { blumPath, StartedProcess } from "../../../support/started-process.ts";
import { mustRun } from "../../compat/runner/process.ts";
import { type Figure, median } from "../measure.ts";
import { cpuSeconds, residentMegabytes } from "../process-figures.ts";
import { startSubject } from "../subject.ts";

const here = dirname(fileURLToPath(import.meta.url));
const program = (name: string): string => join(here, "programs", name);

/** How many schemas the registry has at its start. The limits for the time and the memory of the start apply only to the large number. */
const schemaCounts = { whole: 100_000, quick: 1_000 };

export function serviceFigures(isQuick: boolean): readonly Figure[] {
  const count = isQuick ? schemaCounts.quick : schemaCounts.whole;
  return [
    { name: "GET of a schema by id", unit: "/s", better: "higher" },
    { name: "– of what a bare Node.js server answers", unit: "×", better: "higher", least: 0.8 },
    {
      name: `start on ${count.toLocaleString("en-US")} schemas`,
      unit: "s",
      better: "lower",
      ...(isQuick ? {} : { bound: 5 }),
    },
    { name: "– CPU time", unit: "s", better: "lower" },
    { name: "– memory", unit: "MB", better: "lower", ...(isQuick ? {} : { bound: 300 }) },
  ];
}

/** Starts a program of Node.js, and waits for its first line, which it prints when it is ready. */
async function start(...args: readonly string[]): Promise<StartedProcess> {
  const started = new StartedProcess(process.execPath, args, { showsErrors: true });
  await started.line();
  return started;
}

const schemaOf = (number: number): string =>
  JSON.stringify({
    type: "record",
    name: `Event${number}`,
    namespace: "shop.orders",
    fields: ["id", "customer", "amount", "currency", "placedAt", "note"].map((name) => ({ name, type: "string" })),
  });

/** Writes schemas into the topic `_schemas`, in the format of Confluent's registry. */
async function fillTopic(bootstrapServers: string, count: number): Promise<void> {
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopics([{ name: "_schemas", partitions: 1, configs: { "cleanup.policy": "compact" } }]);
  await using producer = new Producer({ bootstrapServers });
  for (let from = 1; from <= count; from += 1_000)
    await producer.send(
      Array.from({ length: Math.min(1_000, count - from + 1) }, (_, index) => {
        const id = from + index;
        const subject = `orders-${id}-value`;
        return {
          topic: "_schemas",
          key: JSON.stringify({ keytype: "SCHEMA", subject, version: 1, magic: 1 }),
          value: JSON.stringify({ subject, version: 1, id, schema: schemaOf(id), deleted: false }),
        };
      }),
    );
}

/** Measures the Schema Registry as a service. Returns a value for each of `serviceFigures`. `command`: the command line that starts the broker. */
export async function measureService(isQuick: boolean, command: string | undefined): Promise<number[]> {
  const broker = await startSubject("blumfeld", { command });
  try {
    const { bootstrap } = broker.broker;
    await fillTopic(bootstrap, isQuick ? schemaCounts.quick : schemaCounts.whole);
    const startedMs = performance.now();
    const registry = await start(blumPath, "registry", "start", "--bootstrap", bootstrap, "--port", "0", "--json");
    const startSeconds = (performance.now() - startedMs) / 1000;
    const startCpuSeconds = cpuSeconds(registry.pid);
    const memory = residentMegabytes(registry.pid);
    const { url } = JSON.parse(await registry.line()) as { url: string };
    const path = "/schemas/ids/1";
    const bare = await start(program("bare-server.mjs"), await (await fetch(url + path)).text());
    try {
      const ports = [new URL(url).port, await bare.line()];
      const output = await mustRun(process.execPath, [
        program("http-load.mjs"),
        path,
        "0.5",
        isQuick ? "1" : "15",
        ...ports,
      ]);
      const rounds = output
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line) as [registry: number, bare: number]);
      const ratio = median(rounds.map(([ours, theirs]) => ours / theirs));
      return [median(rounds.map(([ours]) => ours)), ratio, startSeconds, startCpuSeconds, memory];
    } finally {
      await Promise.all([registry.end(), bare.end()]);
    }
  } finally {
    await broker.stop();
  }
}
