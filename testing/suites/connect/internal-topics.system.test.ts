// A worker that may not create its topics, and the command that creates them for it.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Admin } from "@blumfeld/client";
import { startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { projectDir } from "../../commands/compat/runner/cache.ts";

const topics = ["connect-configs", "connect-offsets", "connect-status"];
const sizes = {
  "offset.storage.partitions": -1,
  "status.storage.partitions": -1,
  "config.storage.segment.ms": 1_000_001,
  "offset.storage.segment.ms": 1_000_002,
  "status.storage.segment.ms": 1_000_003,
};
const startOwnBroker = () => startBroker({ storage: "memory", port: 0, properties: { "num.partitions": 2 } });

async function expectTopics(bootstrapServers: string): Promise<void> {
  await using admin = new Admin({ bootstrapServers });
  expect((await admin.describeTopics(topics)).map(({ partitions }) => partitions.length)).toEqual([1, 2, 2]);
  const resources = topics.map((name) => ({ type: "topic" as const, name }));
  const described = await admin.describeConfigs(resources, { keys: ["segment.ms"] });
  expect(described.map(({ entries }) => entries[0]!.value)).toEqual(["1000001", "1000002", "1000003"]);
}

test("a worker creates each topic with its own settings, and -1 partitions are the brokers' default", async () => {
  await using broker = await startOwnBroker();
  const options = { plugins: connectors, bootstrapServers: broker.bootstrap, port: 0 };
  await using worker = await startConnect({ ...options, properties: sizes });
  expect((await fetch(`${worker.url}/connectors`)).status).toBe(200);
  await expectTopics(broker.bootstrap);
});

test("a worker that may not create its topics starts after connect-internal-topics", async () => {
  await using broker = await startOwnBroker();
  const properties = { ...sizes, "internal.topics.automatic.creation.enable": false };
  const options = { plugins: connectors, bootstrapServers: broker.bootstrap, port: 0, properties };
  await expect(startConnect(options)).rejects.toThrow("topic connect-configs does not exist");
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  expect((await admin.listTopics()).filter(({ name }) => topics.includes(name))).toEqual([]);

  const folder = mkdtempSync(join(tmpdir(), "blumfeld-internal-topics-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, "worker.properties");
  const lines = Object.entries({ ...properties, "bootstrap.servers": broker.bootstrap }).map((pair) => pair.join("="));
  writeFileSync(file, lines.join("\n"));
  const words = [join(projectDir, "bin/blum"), "connect-internal-topics", "create", "--worker-config", file];
  for (const _time of ["creates", "checks"])
    expect((await promisify(execFile)(process.execPath, words)).stdout).toContain(topics.join(", "));
  await expectTopics(broker.bootstrap);
  await using worker = await startConnect(options);
  expect((await fetch(`${worker.url}/connectors`)).status).toBe(200);
});
