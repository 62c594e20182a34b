// The CPU time that a worker and a catalog need for one small commit, in a young table and in an old one. The sink has
// the options of `blum lake add --interval 1`, but commits without waiting, so that an hour of its life takes minutes.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { sinkOptions } from "@blumfeld/cli/lake/add.ts";
import { Admin, Producer } from "@blumfeld/client";
import { startBroker } from "blumfeld";
import { spawnBlum } from "../../../support/started-process.ts";
import { startWorker } from "../../compat/connect/workers.ts";
import { freePort } from "../../compat/runner/process.ts";
import type { Figure } from "../measure.ts";
import { cpuSeconds } from "../process-figures.ts";
import { orderOf } from "./scan-measure.ts";

export const commitFigures: Figure[] = [
  { name: "CPU time of each of a table's first 200 commits", unit: "ms", better: "lower" },
  { name: "of each of its last 200", unit: "ms", better: "lower" },
  { name: "the last, by the first", unit: "times", better: "lower", bound: 1.25 },
];

const measuredCount = 200;
const rowsInCommit = 10;
const commitMsMax = 60_000;

export async function startCatalogProcess(bootstrap: string, warehouse: string) {
  const port = await freePort();
  const words = ["catalog", "start", "--bootstrap", bootstrap, "--port", `${port}`, "--set", `warehouse=${warehouse}`];
  const started = spawnBlum([...words, "--log-level", "error"], { showsErrors: true });
  await started.line();
  return Object.assign(started, { url: `http://127.0.0.1:${port}` });
}

/** `options`: further ones for `blum lake add --set`. */
export async function measureCommits(commitCount: number, options: readonly string[]): Promise<number[]> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-commits-"));
  try {
    return await measureIn(folder, commitCount, options);
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

async function measureIn(folder: string, commitCount: number, options: readonly string[]): Promise<number[]> {
  await using broker = await startBroker({ port: 0, dataDirectory: join(folder, "data") });
  const { bootstrap } = broker;
  await using catalog = await startCatalogProcess(bootstrap, join(folder, "lake"));
  const properties = { "blumfeld.catalog.url": catalog.url };
  await using worker = await startWorker({ kind: "blumfeld", folder, group: "commits", bootstrap, properties });
  await using admin = new Admin({ bootstrapServers: bootstrap });
  await using producer = new Producer({ bootstrapServers: bootstrap });
  const cpuMs = (): number => 1000 * (cpuSeconds(worker.pid) + cpuSeconds(catalog.pid));

  /** Starts a sink, and returns the function that makes commits and resolves with the CPU time of each. */
  const startSink = async (topic: string) => {
    await admin.createTopic({ name: topic, partitions: 1 });
    await worker.ask("PUT", `/connectors/${topic}/config`, {
      ...sinkOptions(topic, { interval: "1", set: options }),
      "connector.class": "IcebergSink",
      topics: topic,
      "iceberg.tables": `bench.${topic}`,
      "iceberg.tables.index-dir": folder,
      "iceberg.control.commit.interval-ms": "1",
      "value.converter": "JsonConverter",
      "value.converter.schemas.enable": "false",
    });
    let sentCount = 0;
    const commit = async (): Promise<void> => {
      // With upserts, a fifth of the rows replace recent ones.
      const idOf = (at: number): number => (at % 5 === 0 ? Math.max(0, at - 49) : at);
      const values = Array.from({ length: rowsInCommit }, () => JSON.stringify(orderOf(idOf(sentCount++))));
      await producer.send(values.map((value) => ({ topic, value })));
      // The group has the table's offsets, and asking for them costs the measured processes nothing.
      for (const deadlineMs = performance.now() + commitMsMax; performance.now() < deadlineMs; await delay(5)) {
        const [stored] = await admin.listGroupOffsets(`connect-${topic}`, [{ topic, partition: 0 }]);
        if (stored?.offset === sentCount) return;
      }
      throw new Error(
        `the sink does not commit: ${JSON.stringify(await worker.ask("GET", `/connectors/${topic}/status`))}`,
      );
    };
    await commit();
    return async (count: number): Promise<number> => {
      const beforeMs = cpuMs();
      for (let done = 0; done < count; done++) await commit();
      return (cpuMs() - beforeMs) / count;
    };
  };

  const commitToOld = await startSink("old");
  await commitToOld(commitCount - measuredCount);
  const lastMs = await commitToOld(measuredCount);
  await worker.ask("PUT", "/connectors/old/stop");
  // The young table comes second. Otherwise the compiler's work would count as its own, and hide any growth.
  const firstMs = await (await startSink("young"))(measuredCount);
  return [firstMs, lastMs, lastMs / firstMs];
}
