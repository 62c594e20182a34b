// A cluster on real files in which offset 1 of two topics is damaged on broker 1. Only `paired` has a second replica.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { startCluster } from "blumfeld";
import { onTestFinished } from "vitest";

/** Resolves with the cluster's address. The cluster ends with the test. */
export async function startDamagedCluster(): Promise<string> {
  const dataDirectory = mkdtempSync(join(tmpdir(), "blumfeld-damaged-"));
  const properties = { "blumfeld.log.scrub.bytes.per.second": 0 };
  const cluster = await startCluster({ brokers: 2, storage: "file", dataDirectory, properties });
  onTestFinished(async () => {
    await cluster.close();
    rmSync(dataDirectory, { recursive: true });
  }, 60_000);
  await using admin = new Admin({ bootstrapServers: cluster.bootstrap });
  await using producer = new Producer({ bootstrapServers: cluster.bootstrap });
  for (const [topic, replicas] of Object.entries({ paired: [1, 2], single: [1] })) {
    await admin.createTopic({ name: topic, assignments: [replicas] });
    for (const value of ["first", "second", "third"]) await producer.send({ topic, value });
    const path = join(dataDirectory, "node-1", `${topic}-0`, "00000000000000000000.log");
    const bytes = readFileSync(path);
    bytes.write("S", bytes.indexOf("second"));
    writeFileSync(path, bytes, { flag: "r+" });
  }
  return cluster.bootstrap;
}
