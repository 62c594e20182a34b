// Whatever one part writes with its defaults, the others read with theirs. Each writer stores a row with the price 12.50
// and the date 2026-03-01, and a second row that it deletes. A reader shows that, or says what to do.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json, nullable, Producer, topic } from "@blumfeld/client";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { startReaders } from "../../commands/compat/lake/readers.ts";
import { type Service, startService } from "../../commands/compat/runner/process.ts";
import { ConsoleClient } from "../../support/console/console-client.ts";
import { publish } from "../../support/mqtt/client-packets.ts";
import { SocketClient } from "../../support/mqtt/socket-client.ts";
import { runBlumWith } from "../../support/run-blum.ts";
import { blumPath } from "../../support/started-process.ts";
import { startDatabase } from "../tutorials/other-servers.ts";

const patiently = { timeout: 120_000, interval: 500 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-defaults-"));
const titles = {
  registry: "Schema Registry",
  catalog: "Iceberg catalog",
  rest: "REST Proxy",
  sql: "SQL gateway",
  mqtt: "MQTT gateway",
  connect: "Kafka Connect",
  ksql: "ksqlDB",
  console: "Web console",
};
const addresses = new Map<string, string>();
const at = (name: keyof typeof titles): string => addresses.get(titles[name])!;
let platform: Service;
let database: Awaited<ReturnType<typeof startDatabase>>;

/** Resolves with all that the command has printed. */
async function blum(args: readonly string[], input = ""): Promise<string> {
  const environment = {
    BLUM_BOOTSTRAP: addresses.get("blumfeld"),
    BLUM_REGISTRY: at("registry"),
    BLUM_CONNECT: at("connect"),
    BLUM_GATEWAY: at("sql"),
    BLUM_KSQL: at("ksql"),
    BLUM_CATALOG: at("catalog"),
  };
  const { code, error, out } = await runBlumWith({ environment, input }, ...args);
  if (code !== 0) throw new Error(`blum ${args.join(" ")}: ${error}`);
  return out + error;
}

const kept = { id: 1, price: 12.5, since: "2026-03-01" };
const deleted = { id: 2, price: 99, since: "2026-03-02" };
const changes = [
  { key: "1", value: kept },
  { key: "2", value: deleted },
  { key: "2", value: null },
];

interface Writer {
  readonly topic: string;
  /** Whether the topic is known as a table. In any other, a tombstone is just one more record. */
  readonly isTable: boolean;
  write(): Promise<unknown>;
}

/** The engines delete the second row when its group gets a second record. */
async function fillInput(name: string): Promise<void> {
  await blum(["produce", name], [kept, deleted, deleted].map((row) => `${JSON.stringify(row)}\n`).join(""));
}

const writers: Readonly<Record<string, Writer>> = {
  "the command line": {
    topic: "by_cli",
    isTable: false,
    async write() {
      const table = "id,price,since\n1,12.50,2026-03-01\n2,99,2026-03-02\n";
      await blum(["produce", "by_cli", "--input", "csv", "--key-column", "id"], table);
      await blum(["produce", "by_cli", "-K", ":", "-Z"], "2:\n");
    },
  },
  "a typed topic": {
    topic: "by_client",
    isTable: false,
    async write() {
      const products = topic("by_client", nullable(json<typeof kept>()));
      await using producer = new Producer({ bootstrapServers: addresses.get("blumfeld")! });
      await producer.send(changes.map((change) => ({ ...change, topic: products })));
    },
  },
  capture: {
    topic: "shop.public.products",
    isTable: true,
    async write() {
      const { port } = database;
      const client = new pg.Client({ host: "127.0.0.1", port, user: "postgres", password: "secret" });
      await client.connect();
      await client.query(`CREATE TABLE products (id int PRIMARY KEY, price numeric(8, 2), since date);
        INSERT INTO products VALUES (1, 12.50, '2026-03-01'), (2, 99, '2026-03-02')`);
      const file = join(folder, "source.properties");
      const settings = `name=source connector.class=PostgresCdc topic.prefix=shop database.hostname=127.0.0.1
        database.port=${port} database.user=postgres database.password=secret database.dbname=postgres`;
      writeFileSync(file, settings.replaceAll(/\s+/g, "\n"));
      await blum(["connector", "create", file]);
      const marks = () => blum(["consume", "shop.public.products", "--exit", "--quiet", "--format", "x"]);
      await vi.waitFor(async () => expect(await marks()).toBe("xx"), patiently);
      await client.query("DELETE FROM products WHERE id = 2");
      await client.end();
      await vi.waitFor(async () => expect(await marks()).toBe("xxxx"), patiently);
    },
  },
  "the REST proxy": {
    topic: "by_rest",
    isTable: false,
    async write() {
      await blum(["topic", "create", "by_rest"]);
      const headers = { "content-type": "application/vnd.kafka.json.v2+json" };
      const body = JSON.stringify({ records: changes });
      expect((await fetch(`${at("rest")}/topics/by_rest`, { method: "POST", headers, body })).status).toBe(200);
    },
  },
  MQTT: {
    topic: "mqtt-messages",
    isTable: false,
    async write() {
      const [client] = await SocketClient.connect(at("mqtt"), 5, { clientId: "writer" });
      for (const [index, { key, value }] of changes.entries()) {
        const payload = value === null ? "" : JSON.stringify(value);
        client.send(publish(5, { topic: `products/${key}`, payload, qos: 1, packetId: index + 1, retain: true }));
        await client.next();
      }
      client.drop();
    },
  },
  SQL: {
    topic: "by_sql",
    isTable: true,
    async write() {
      await fillInput("for_sql");
      await blum([
        "sql",
        `CREATE MATERIALIZED TABLE by_sql AS SELECT id, CAST(MAX(price) AS DECIMAL(8, 2)) AS price,
          CAST(MAX(since) AS DATE) AS since FROM for_sql GROUP BY id HAVING COUNT(*) = 1`,
      ]);
    },
  },
  ksqlDB: {
    topic: "by_ksql",
    isTable: true,
    async write() {
      await fillInput("for_ksql");
      await blum([
        "ksql",
        "--execute",
        `CREATE STREAM input (id INT, price DECIMAL(8, 2), since VARCHAR) WITH (kafka_topic='for_ksql', value_format='json');
        SET 'auto.offset.reset' = 'earliest';
        CREATE TABLE output WITH (kafka_topic='by_ksql') AS SELECT id, MAX(price) AS price,
          CAST(LATEST_BY_OFFSET(since) AS DATE) AS since FROM input GROUP BY id HAVING COUNT(*) = 1;`,
      ]);
    },
  },
};

beforeAll(async () => {
  const listeners = Object.keys(titles).flatMap((name) => [
    "--set",
    `${name}.listeners=${name === "mqtt" ? "mqtt" : "http"}://127.0.0.1:0`,
  ]);
  const onLine = (line: string): void => {
    const [, title, address] = /^(blumfeld|.*?) (?:[\d.]+ )?ready on (\S+)/.exec(line) ?? [];
    if (title !== undefined) addresses.set(title, address!);
  };
  const args = [blumPath, "start", "--listen", "127.0.0.1:0", "--with", "all", ...listeners];
  const env = { NO_COLOR: "1", FORCE_COLOR: undefined };
  platform = startService(process.execPath, args, { cwd: folder, env, logFile: join(folder, "log"), onLine });
  database = await startDatabase();
  await vi.waitFor(() => expect(addresses.size).toBe(Object.keys(titles).length + 1), patiently);
  for (const { write } of Object.values(writers)) await write();
}, 600_000);

afterAll(async () => {
  await platform.stop();
  await database[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
}, 60_000);

const keptValues = /12\.50?\b.*2026-03-01/;

describe.each(Object.entries(writers))("what %s writes", { timeout: 180_000 }, (_, { isTable, topic: name }) => {
  const query = ["sql", `SELECT * FROM \`${name}\``];

  test("is read by SQL", async () => {
    await expect.poll(() => blum(query), patiently).toMatch(keptValues);
    if (isTable) await expect.poll(() => blum(query), patiently).not.toMatch(/2026-03-02|Warning/);
    else expect(await blum(query)).toMatch(/Warning: .*upsert-kafka/);
  });

  test("is read by blum consume", async () => {
    const printed = await blum(["consume", name, "--exit"]);
    if (printed.includes("--payload")) expect(await blum(["consume", name, "--exit", "--payload"])).toMatch(keptValues);
    else expect(printed).toMatch(name === "by_ksql" ? `blum sql '${query[1]}'` : keptValues);
  });

  test("is read by the console", async () => {
    const page = new ConsoleClient(at("console"));
    const { rows } = await page.records({ topics: [name] });
    const shown = rows.map(({ value }) => value?.readable ?? value?.text).join("\n");
    if (name !== "by_ksql") return expect(shown).toMatch(keptValues);
    // The page of a keyed table offers the query for its rows.
    expect(shown).toContain("12.50");
    expect(JSON.stringify(await page.get("api/topic", { name }))).toContain("blumfeld.table");
  });

  test("is read by the lake", async () => {
    const table = name.replaceAll(/\W/g, "_");
    const printed = await blum(["lake", "add", name, "--interval", "1"]);
    // DuckDB lists the catalog's namespaces only once.
    await expect.poll(() => blum(["lake", "status"]), patiently).toMatch(new RegExp(`^lake\\.${table} .*? ago`, "m"));
    await using lake = await startReaders(at("catalog"));
    const rows = async () =>
      (await lake.sql(`SELECT price::VARCHAR, since::VARCHAR FROM blum.lake.${table}`)).join("\n");
    await expect.poll(rows, patiently).toMatch(keptValues);
    if (isTable) await expect.poll(rows, patiently).not.toContain("2026-03-02");
    else expect(printed).toMatch(/Warning: .*--key/i);
  });
});
