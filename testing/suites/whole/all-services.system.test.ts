// One run of the real command with all services: they work together without any address being set, a job and a ksqlDB
// query survive kill -9 on other ports, and no process is left behind.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { publish } from "../../support/mqtt/client-packets.ts";
import { SocketClient } from "../../support/mqtt/socket-client.ts";
import { isAlive, type StartedCommand, startCommand } from "../../support/service/started-command.ts";

const blum = fileURLToPath(new URL("../../../bin/blum", import.meta.url));
const patiently = { timeout: 90_000, interval: 100 };

const fields = [
  { name: "city", type: "string" },
  { name: "amount", type: "int" },
];
const schema = JSON.stringify({ type: "record", name: "Order", fields });

async function order({ urls }: StartedCommand, city: string, amount: number): Promise<void> {
  const response = await fetch(`${urls.rest}/topics/orders`, {
    method: "POST",
    headers: { "content-type": "application/vnd.kafka.avro.v2+json" },
    body: JSON.stringify({ value_schema: schema, records: [{ value: { city, amount } }] }),
  });
  expect(await response.json()).toMatchObject({ offsets: [{ error: null }] });
}

const json = async (url: string): Promise<unknown> => (await fetch(url)).json();

const readingSchema = JSON.stringify({
  type: "record",
  name: "Reading",
  fields: [
    { name: "place", type: "string" },
    { name: "serial", type: "long" },
    { name: "level", type: "double" },
    { name: "raw", type: "bytes" },
    { name: "tags", type: { type: "array", items: "string" } },
  ],
});
/** As JSON, because JavaScript would round the serial number. */
const reading = (level: number): string =>
  `{"place":"Plzeň 🚋","serial":9007199254740993,"level":${level},"raw":"\\u0000ÿ","tags":["a",""]}`;

async function sendReading({ urls }: StartedCommand, level: number): Promise<void> {
  const response = await fetch(`${urls.rest}/topics/readings`, {
    method: "POST",
    headers: { "content-type": "application/vnd.kafka.avro.v2+json" },
    body: `{"value_schema":${JSON.stringify(readingSchema)},"records":[{"value":${reading(level)}}]}`,
  });
  expect(await response.json()).toMatchObject({ offsets: [{ error: null }] });
}

/** The lines of a pull query's response, without that of the columns. */
async function pull({ urls }: StartedCommand, sql: string): Promise<string[]> {
  const headers = { "content-type": "application/json" };
  const response = await fetch(`${urls.ksql}/query-stream`, { method: "POST", headers, body: JSON.stringify({ sql }) });
  return (await response.text())
    .trimEnd()
    .split("\n")
    .slice(response.ok ? 1 : 0);
}

test("blum start --with all", { timeout: 300_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-whole-"));
  const commands: StartedCommand[] = [];
  onTestFinished(async () => {
    for (const command of commands) await command.end("SIGTERM");
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  });
  const start = async (): Promise<StartedCommand> => {
    commands.push(await startCommand(blum, folder, ["--listen", "0", "--with", "all"]));
    return commands.at(-1)!;
  };
  const linesOf = (name: string): string[] =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), "utf8").trimEnd().split("\n") : [];

  // REST proxy → registry and topic → SQL job → topic → connector → file. Nothing names the registry.
  const first = await start();
  await order(first, "Prague", 5);
  expect(await json(`${first.urls.registry}/subjects`)).toEqual(["orders-value"]);
  await first.blum(
    ...["sql", "--detach"],
    `CREATE TABLE totals (city STRING, total INT, PRIMARY KEY (city) NOT ENFORCED) WITH ('connector' = 'upsert-kafka', 'topic' = 'totals',
       'properties.bootstrap.servers' = '${first.bootstrap}', 'key.format' = 'raw', 'value.format' = 'avro-confluent');
     INSERT INTO totals SELECT city, SUM(amount) FROM orders GROUP BY city`,
  );
  const sink = ["name=totals", "connector.class=FileStreamSink", "topics=totals", "file=totals.txt"];
  const converters = ["key.converter=StringConverter", "value.converter=AvroConverter"];
  // With this, the test would time out if the restarted connector waited for the killed one to leave its group.
  const session = "consumer.override.session.timeout.ms=600000";
  writeFileSync(join(folder, "sink.properties"), [...sink, ...converters, session].join("\n"));
  await first.blum("connector", "create", "sink.properties");
  await expect.poll(() => linesOf("totals.txt").at(-1), patiently).toBe('{"city":"Prague","total":5}');

  const [device] = await SocketClient.connect(first.urls.mqtt, 5, { clientId: "device" });
  device.send(publish(5, { topic: "doors/1", payload: "open", qos: 1, packetId: 1 }));
  expect(await device.next()).toMatchObject({ packetId: 1 });
  expect(await json(`${first.urls.console}/api/clients`)).toMatchObject({
    mqtt: { value: { figures: expect.arrayContaining([{ name: "connected clients", value: 1 }]) } },
    rest: { value: { figures: expect.arrayContaining([{ name: "consumer instances", value: 0 }]) } },
  });
  device.drop();
  expect(await json(`${first.urls.console}/api/registry/subjects`)).toEqual(["orders-value", "totals-value"]);
  expect(await json(`${first.urls.console}/api/connect/connectors`)).toEqual(["totals"]);

  // REST proxy → registry and topic → ksqlDB's query → its table, and its topic → console.
  await sendReading(first, 0.1);
  await first.blum(
    ...["ksql", "--set", "auto.offset.reset=earliest", "--set", "processing.guarantee=exactly_once_v2", "--execute"],
    `CREATE STREAM readings WITH (KAFKA_TOPIC = 'readings', VALUE_FORMAT = 'AVRO');
     CREATE TABLE places AS SELECT place, LATEST_BY_OFFSET(serial) AS serial, COLLECT_LIST(level) AS levels,
       LATEST_BY_OFFSET(raw) AS raw, LATEST_BY_OFFSET(tags) AS tags FROM readings GROUP BY place;`,
  );
  const place = (levels: string) => [`["Plzeň \\uD83D\\uDE8B",9007199254740993,[${levels}],"AP8=",["a",""]]`];
  await expect.poll(() => pull(first, "SELECT * FROM places;"), patiently).toEqual(place("0.1"));
  const written = async () =>
    (await fetch(`${first.urls.console}/api/text?topic=PLACES&partition=0&offset=0&part=value`)).text();
  await expect.poll(written, patiently).toContain("9007199254740993");

  // The broker has another port after this restart.
  const killed = new Set(first.processes().values());
  // Nothing has needed the catalog.
  expect(killed.size).toBe(8);
  await first.end("SIGKILL");
  const second = await start();
  expect([...killed].filter(isAlive)).toEqual([]);
  for (const name of ["connect", "sql", "ksql"])
    expect([...second.processes().keys()].map((path) => basename(path))).toContain(`${name}.lock`);
  await order(second, "Prague", 7);
  await expect.poll(() => linesOf("totals.txt").at(-1), patiently).toBe('{"city":"Prague","total":12}');
  expect(await json(`${second.urls.console}/api/jobs`)).toMatchObject({ rows: [{ state: "RUNNING" }] });
  await sendReading(second, 0.30000000000000004);
  await expect.poll(() => pull(second, "SELECT * FROM places;"), patiently).toEqual(place("0.1,0.30000000000000004"));
  expect(await second.blum("consume", "mqtt-messages", "--count", "1")).toBe("open\n");

  // Windows has no signals: there the command is killed, and its services notice that.
  const stopped = [...second.processes().values()];
  const code = await second.end("SIGINT");
  if (process.platform !== "win32") expect(code, second.output()).toBe(0);
  await expect.poll(() => stopped.filter(isAlive), patiently).toEqual([]);
});
