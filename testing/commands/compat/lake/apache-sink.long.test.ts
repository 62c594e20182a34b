// The same topics and configurations through Apache's sink and ours. BLUMFELD_RECORD=1 stores Apache's tables as golden data.
import { readFileSync, writeFileSync } from "node:fs";
import { Admin, Producer } from "@blumfeld/client";
import { totalsOf } from "@blumfeld/iceberg/format";
import { expect, test } from "vitest";
import { startReaders } from "./readers.ts";
import { shapeOf, sinkCases } from "./sink-cases.ts";
import { startStage } from "./stage.ts";

const golden = new URL("apache-tables.json", import.meta.url);
const patiently = { timeout: 240_000, interval: 1000 };

test("both sinks make the same schemas, partitions and rows, and ours takes over", { timeout: 900_000 }, async () => {
  await using stage = await startStage();
  await using admin = new Admin({ bootstrapServers: stage.command.bootstrap });
  await using producer = new Producer({ bootstrapServers: stage.command.bootstrap });
  await using java = await stage.startWorker("java");
  await using ours = await stage.startWorker("blumfeld");
  await using readers = await startReaders(stage.url, stage.store);
  await admin.createTopics(["control-iceberg", ...Object.keys(sinkCases)].map((name) => ({ name, partitions: 1 })));
  const send = (topic: string) =>
    producer.send(sinkCases[topic]!.values.map((value) => ({ topic, value: JSON.stringify(value) })));
  const create = (worker: typeof java, kind: string, topics: string) =>
    worker.ask("PUT", `/connectors/${kind}-${topics}/config`, {
      ...stage.sinkConfig,
      ...sinkCases[topics]!.config,
      topics,
      "iceberg.tables": `${kind}.${topics}`,
    });
  const filled = async (worker: typeof java, table: string, rows: number) => {
    const state = async () => {
      const loaded = await stage.catalog.load(table);
      return (
        (loaded && totalsOf(loaded.metadata).rows) ||
        JSON.stringify(await worker.ask("GET", `/connectors/${table.replace(".", "-")}/status`))
      );
    };
    await expect.poll(state, patiently).toBe(rows);
    return shapeOf((await stage.catalog.load(table))!.metadata);
  };
  for (const topic of Object.keys(sinkCases))
    await Promise.all([send(topic), create(java, "java", topic), create(ours, "ours", topic)]);
  const shapes: Record<string, unknown> = {};
  for (const [topic, { values }] of Object.entries(sinkCases)) {
    shapes[topic] = await filled(java, `java.${topic}`, values.length);
    expect.soft(await filled(ours, `ours.${topic}`, values.length), topic).toEqual(shapes[topic]);
    await readers.sql(`CREATE OR REPLACE TABLE expected AS FROM blum.java.${topic}`);
    expect.soft(await readers.differences("duckdb", `ours.${topic}`).catch(String), topic).toEqual([]);
  }
  if (process.env.BLUMFELD_RECORD) writeFileSync(golden, `${JSON.stringify(shapes)}\n`);
  expect(JSON.parse(readFileSync(golden, "utf8"))).toEqual(shapes);
  await java.ask("DELETE", "/connectors/java-evolving");
  await java.stop();
  await send("evolving");
  await create(ours, "java", "evolving");
  await filled(ours, "java.evolving", 6);
});
