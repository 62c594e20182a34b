// Runs `blum start --with all` from the installed tarball: every service, a connector, a SQL job in threads, and a ksqlDB
// query. Then once more where fsync behaves as on Windows.
import { existsSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { installedProject, installMsMax } from "@blumfeld/testing/support/installed-packages.ts";
import { startCommand } from "@blumfeld/testing/support/service/started-command.ts";
import { installedBlum, writeInto } from "@blumfeld/testing/support/user-programs.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { consolePageFiles } from "./console-page.ts";

const patiently = { timeout: 120_000, interval: 200 };
const windows = fileURLToPath(new URL("../../testing/support/windows-sync.cjs", import.meta.url));
const json = async <T>(url: string): Promise<T> => (await fetch(url)).json() as T;

test.each([
  ["here", ""],
  ["where directories and read-only files cannot be synced", `--require ${JSON.stringify(windows)}`],
])("the installed command runs all services %s", { timeout: installMsMax }, async (_where, nodeOptions) => {
  const project = await installedProject();
  vi.stubEnv("NODE_OPTIONS", nodeOptions);
  const started = startCommand(installedBlum(project), project, ["--listen", "0", "--with", "all", "--eager-services"]);
  vi.unstubAllEnvs();
  const { blum, bootstrap, end, output, urls } = await started;
  onTestFinished(async () => {
    await end("SIGTERM");
    rmSync(project, { recursive: true, force: true, maxRetries: 10 });
  });

  expect(await consolePageFiles(urls.console)).toEqual(["text/html", "text/css", "text/javascript"]);
  expect(await json(`${urls.registry}/subjects`)).toEqual([]);
  expect((await fetch(`${urls.mqtt.replace("mqtt:", "http:")}/health`)).status).toBe(200);
  expect(await json<unknown[]>(`${urls.connect}/connector-plugins`)).toHaveLength(27);

  // REST proxy → topic → SQL job with two subtasks → topic → connector → file.
  await blum("topic", "create", "orders", "--partitions", "2");
  const records = [5, 7].map((amount, partition) => ({ partition, value: { city: "Linz", amount } }));
  const headers = { "content-type": "application/vnd.kafka.json.v2+json" };
  await fetch(`${urls.rest}/topics/orders`, { method: "POST", headers, body: JSON.stringify({ records }) });
  const cluster = `'properties.bootstrap.servers' = '${bootstrap}'`;
  await blum(
    ...["sql", "--detach"],
    `SET 'parallelism.default' = '2';
     CREATE TABLE placed (city STRING, amount INT) WITH ('connector' = 'kafka', 'topic' = 'orders', ${cluster},
       'scan.startup.mode' = 'earliest-offset', 'format' = 'json');
     CREATE TABLE sums (city STRING, total INT, PRIMARY KEY (city) NOT ENFORCED) WITH ('connector' = 'upsert-kafka',
       'topic' = 'sums', ${cluster}, 'key.format' = 'raw', 'value.format' = 'json');
     INSERT INTO sums SELECT city, SUM(amount) FROM placed GROUP BY city`,
  );
  const sink = ["name=sums", "connector.class=FileStreamSink", "topics=sums", "file=sums.txt"];
  const converters = ["key.converter=StringConverter", "value.converter=StringConverter"];
  writeInto(project, { "sink.properties": [...sink, ...converters].join("\n") });
  await blum("connector", "create", "sink.properties");
  const file = join(project, "sums.txt");
  const lastLine = () => (existsSync(file) ? readFileSync(file, "utf8").trimEnd().split("\n").at(-1) : output());
  await expect.poll(lastLine, patiently).toBe('{"city":"Linz","total":12}');

  // The job's topic → ksqlDB's query, which writes Avro → a pull query.
  await blum(
    ...["ksql", "--set", "auto.offset.reset=earliest", "--execute"],
    `CREATE TABLE sums (city STRING PRIMARY KEY, total INT) WITH (KAFKA_TOPIC = 'sums', VALUE_FORMAT = 'JSON');
     CREATE TABLE copies WITH (VALUE_FORMAT = 'AVRO') AS SELECT * FROM sums;`,
  );
  const pull = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: '{"sql":"SELECT * FROM copies;"}',
  };
  const pulled = async () => (await fetch(`${urls.ksql}/query-stream`, pull)).text();
  await expect.poll(pulled, patiently).toContain('["Linz",12]');
  expect(await json(`${urls.registry}/subjects`)).toContain("COPIES-value");

  const { jobs } = await json<{ jobs: { id: string }[] }>(`${urls.sql}/jobs`);
  const job = `${urls.sql}/jobs/${jobs[0]!.id}`;
  const { vertices } = await json<{ vertices: { parallelism: number }[] }>(job);
  expect(Math.max(...vertices.map(({ parallelism }) => parallelism))).toBe(Math.min(2, availableParallelism()));
  const checkpoints = async () =>
    (await json<{ counts: { completed: number } }>(`${job}/checkpoints`)).counts.completed;
  await expect.poll(checkpoints, patiently).toBeGreaterThan(0);
  expect(await end("SIGTERM"), output()).toBe(0);
});
