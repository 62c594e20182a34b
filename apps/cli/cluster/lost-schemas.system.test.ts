// Loses the last schema of `_schemas` in a real file, gives it up, and lets compaction pass before a registry starts.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { startRegistry } from "@blumfeld/registry";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";

const topic = "_schemas";
const patiently = { timeout: 60_000, interval: 200 };

test("the id of a lost schema is not given to another one", async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), "blumfeld-lost-schemas-"));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  const properties = { "group.initial.rebalance.delay.ms": "0", "log.cleaner.backoff.ms": "100" };
  await using broker = await startBroker({ dataDirectory, port: 0, properties });
  const client = { bootstrapServers: broker.bootstrap };
  await using admin = new Admin(client);
  await using producer = new Producer(client);
  await admin.createTopic({ name: topic, configs: { "cleanup.policy": "compact" } });
  for (const [subject, id] of [
    ["kept", 1],
    ["lost", 2],
    ["kept", 1],
  ] as const) {
    const key = JSON.stringify({ keytype: "SCHEMA", subject, version: 1, magic: 1 });
    await producer.send({ topic, key, value: JSON.stringify({ id, schema: id === 1 ? '"int"' : '"long"' }) });
  }

  const path = join(dataDirectory, `${topic}-0`, "00000000000000000000.log");
  await expect.poll(() => readFileSync(path, "latin1"), patiently).toMatch(/lost.*kept/s);
  const bytes = readFileSync(path);
  bytes.write("L", bytes.indexOf("lost"));
  writeFileSync(path, bytes, { flag: "r+" });
  await admin.scrub(1);
  await expect.poll(() => admin.describeDamage(1), patiently).toMatchObject({ ranges: [{ state: "lost" }] });
  await admin.giveUpRange(1, { topic, partition: 0, startOffset: 1, endOffset: 2 });
  await expect.poll(() => readFileSync(path, "latin1").match(/kept/g), patiently).toHaveLength(1);

  await using registry = await startRegistry({ ...client, port: 0, properties: { "kafkastore.timeout.ms": "30000" } });
  const response = await fetch(`${registry.url}/subjects/new/versions`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ schema: '"string"' }),
  });
  expect(await response.json()).toMatchObject({ id: 3 });
});
