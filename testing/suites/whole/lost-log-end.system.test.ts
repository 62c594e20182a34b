// Tests the readers that had read records which a power cut then took, and whose offsets other records have got since.
import { cpSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { catalogService } from "@blumfeld/catalog";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import { ksqlService } from "@blumfeld/ksql";
import { KsqlClient } from "@blumfeld/ksql/client";
import { startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql";
import { GatewayClient, listJobs } from "@blumfeld/sql/client";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../commands/compat/runner/process.ts";

const patiently = { timeout: 90_000, interval: 250 };
const numbersIn = (text: string): number[] => [...text.matchAll(/"n":(\d+)/gi)].map(([, n]) => Number(n));

test("they skip no new record, and report the lost ones", async () => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "blumfeld-lost-end-")));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const dataDirectory = join(folder, "data");
  const file = join(folder, "lines");
  const port = await freePort();
  const catalogPort = await freePort();
  const bootstrapServers = `127.0.0.1:${port}`;
  const properties = { "group.initial.rebalance.delay.ms": 0, "group.streams.initial.rebalance.delay.ms": 0 };

  async function withBroker(numbers: readonly number[], work: () => Promise<unknown>): Promise<void> {
    await using _broker = await startBroker({ dataDirectory, port, properties });
    await using admin = new Admin({ bootstrapServers });
    await admin.createTopics(["input", "of-sql"].map((name) => ({ name, partitions: 1 })));
    await using producer = new Producer({ bootstrapServers });
    for (const n of numbers) await producer.send({ topic: "input", value: JSON.stringify({ n }) });
    await work();
  }

  async function outputOf(topic: string): Promise<number[]> {
    await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
    await consumer.assignTopics([topic], "beginning");
    const numbers: number[] = [];
    for await (const message of consumer.messages({ until: "end" })) numbers.push(...numbersIn(message.valueText()!));
    return numbers;
  }

  async function runReaders(isFirst: boolean, wanted: readonly number[]): Promise<void> {
    const common = { bootstrapServers, port: 0 };
    const warehouse = join(folder, "warehouse");
    const catalog = await startService(catalogService, { ...common, port: catalogPort, properties: { warehouse } });
    const worker = await startConnect({ ...common, plugins: connectors });
    const sql = await startService(sqlServiceOf(connectors), {
      ...common,
      properties: { "state.dir": join(folder, "sql") },
    });
    const ksql = await startService(ksqlService, {
      ...common,
      properties: { "ksql.streams.state.dir": join(folder, "ksql") },
    });
    const queries = new KsqlClient({ url: ksql.url });
    try {
      if (isFirst) {
        const put = (name: string, config: Record<string, string>) =>
          fetch(`${worker.url}/connectors/${name}/config`, {
            method: "PUT",
            headers: { "content-type": "application/json" },
            body: JSON.stringify({ topics: "input", ...config }),
          });
        await put("lines", { "connector.class": "FileStreamSink", "value.converter": "StringConverter", file });
        await put("lake", {
          "connector.class": "IcebergSink",
          "value.converter": "JsonConverter",
          "value.converter.schemas.enable": "false",
          "iceberg.catalog.uri": catalog.url,
          "iceberg.tables": "a.numbers",
          "iceberg.tables.auto-create-enabled": "true",
          "iceberg.control.commit.interval-ms": "500",
        });
        const client = await GatewayClient.open({ url: sql.url }, {});
        const table = (name: string, topic: string) => `CREATE TABLE ${name} (n INT) WITH ('connector' = 'kafka',
          'topic' = '${topic}', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset',
          'properties.bootstrap.servers' = '${bootstrapServers}')`;
        for (const statement of [table("a", "input"), table("b", "of-sql"), "INSERT INTO b SELECT * FROM a"])
          for await (const _page of client.run(statement));
        await queries.execute(`SET 'auto.offset.reset' = 'earliest';
          CREATE STREAM a (n INT) WITH (kafka_topic='input', value_format='JSON');
          CREATE STREAM b WITH (kafka_topic='of-ksql') AS SELECT * FROM a;`);
      }
      await expect.poll(() => numbersIn(readFileSync(file, "utf8")), patiently).toEqual(wanted);
      for (const topic of ["of-sql", "of-ksql"]) await expect.poll(() => outputOf(topic), patiently).toEqual(wanted);
      const table = async () => (await fetch(`${catalog.url}/v1/namespaces/a/tables/numbers`)).text();
      const rowCount = async () =>
        [...(await table()).matchAll(/"total-records":\s*"(\d+)"/g)].map(([, n]) => Number(n));
      await expect.poll(async () => Math.max(...(await rowCount())), patiently).toBe(wanted.length);
      const holders = async () => [
        await (await fetch(`${worker.url}/connectors/lake/status`)).json(),
        await (await fetch(`${worker.url}/connectors/lines/status`)).json(),
        ...(await listJobs({ url: sql.url })),
        ...(await queries.notices()),
      ];
      const reported = async () => (await holders()).filter((one) => JSON.stringify(one).includes("recreated:input-0"));
      await expect.poll(reported, patiently).toHaveLength(isFirst ? 0 : 4);
    } finally {
      await Promise.all([worker.close(), sql.close(), ksql.close()]);
      await catalog.close();
    }
  }

  await withBroker([1], async () => {});
  const synced = readdirSync(dataDirectory).filter((name) => name === "input-0" || name.endsWith("-checkpoint"));
  for (const name of synced) cpSync(join(dataDirectory, name), join(folder, "synced", name), { recursive: true });
  await withBroker([2, 3], () => runReaders(true, [1, 2, 3]));
  rmSync(join(dataDirectory, "input-0"), { recursive: true });
  rmSync(join(dataDirectory, ".kafka_cleanshutdown"));
  cpSync(join(folder, "synced"), dataDirectory, { recursive: true });
  await withBroker([4, 5, 6], () => runReaders(false, [1, 2, 3, 4, 5, 6]));
});
