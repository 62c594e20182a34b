// The time up to which a source says that it is complete, against real servers. It is true after each poll, advances
// while the server is quiet or busy, and stands still while the server does not answer.
import type { Config, SourceConnector, SourceRecord } from "@blumfeld/connect";
import { mongodbCdc, mongoSource } from "@blumfeld/connectors/mongodb/index.ts";
import { mariadbCdc, mysqlCdc } from "@blumfeld/connectors/mysql-cdc";
import { postgresCdc } from "@blumfeld/connectors/postgres-cdc";
import { startBroker } from "blumfeld";
import mysql from "mysql2/promise";
import { expect, onTestFinished, test } from "vitest";
import { ListenerProxy } from "../../commands/chaos/proxy.ts";
import { PostgresRuns } from "../../commands/compat/cdc/postgres-runs.ts";
import { databasePassword, startMariadb, startMysql } from "../../commands/compat/connect/databases.ts";
import { startReplicaSet } from "../../commands/compat/connect/mongodb.ts";
import { freePort } from "../../commands/compat/runner/process.ts";
import { startSource } from "../../support/connect/connector-lab.ts";

interface Subject {
  readonly connector: unknown;
  readonly port: number;
  configAt(port: number): Config;
  insert(id: number): Promise<unknown>;
}

/** Longer than the interval of marks. */
const frozenMs = 7000;

async function checkProofs({ configAt, connector, insert, port }: Subject): Promise<void> {
  const proxy = await ListenerProxy.listen(await freePort(), port);
  onTestFinished(() => proxy.close());
  const commitsMs: number[] = [];
  const write = async (): Promise<void> => {
    await insert(commitsMs.length);
    commitsMs.push(Date.now());
  };
  let rowCount = 0;
  let last: SourceRecord | undefined;
  const start = async () => {
    const stored = last === undefined ? [] : [{ partition: last.sourcePartition, offset: last.sourceOffset }];
    const lab = await startSource(connector as SourceConnector, configAt(proxy.port), stored);
    const poll = async (): Promise<number> => {
      const records = await lab.task.poll();
      last = records.at(-1) ?? last;
      rowCount += records.filter(({ isOffsetOnly, topic }) => !isOffsetOnly && topic.endsWith("orders")).length;
      const timeMs = lab.task.completeUpToMs!() ?? 0;
      expect(rowCount).toBeGreaterThanOrEqual(commitsMs.filter((commitMs) => commitMs < timeMs).length);
      return timeMs;
    };
    const catchUp = async (meanwhile?: () => Promise<void>): Promise<void> => {
      for (const nowMs = Date.now(); (await poll()) <= nowMs;) await meanwhile?.();
    };
    return { ...lab, poll, catchUp };
  };
  await write();
  {
    await using first = await start();
    await first.catchUp();
    await first.catchUp();
    // A poll returns only two records, so the backlog grows.
    await first.catchUp(async () => {
      for (let count = 0; count < 3; count++) await write();
    });
    await first.catchUp();
    expect(rowCount).toBe(commitsMs.length);
  }
  await using second = await start();
  await second.catchUp();
  proxy.cutOff("hang");
  const cutMs = Date.now();
  while (Date.now() < cutMs + frozenMs) expect(await second.poll()).toBeLessThanOrEqual(cutMs);
  proxy.restore();
}

test.for(["on", "off"])("PostgreSQL with synchronous_commit=%s", async (mode) => {
  const runs = await PostgresRuns.start();
  onTestFinished(() => runs.close());
  await runs.client.query(`CREATE TABLE orders (id int PRIMARY KEY); SET synchronous_commit = ${mode}`);
  await checkProofs({
    connector: postgresCdc,
    port: runs.server.port,
    configAt: (port) =>
      runs.configOf("shop", "public.orders", { "database.port": String(port), "max.batch.size": "2" }),
    insert: (id) => runs.client.query("INSERT INTO orders VALUES ($1)", [id]),
  });
});

test.for([
  { name: "MariaDB", connector: mariadbCdc, start: startMariadb },
  { name: "MySQL", connector: mysqlCdc, start: startMysql },
])("$name", async ({ connector, start }) => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  await using server = await start(["--log-bin=bin", "--binlog-format=ROW", "--server-id=1"]);
  const login = { host: "127.0.0.1", port: server.port, user: "blumfeld", password: databasePassword };
  const connection = await mysql.createConnection({ ...login, allowPublicKeyRetrieval: true, database: "test" });
  await connection.query("CREATE TABLE orders (id int PRIMARY KEY)");
  await checkProofs({
    connector,
    port: server.port,
    configAt: (port) => ({
      "topic.prefix": "shop",
      "database.hostname": login.host,
      "database.port": String(port),
      "database.user": login.user,
      "database.password": login.password,
      "database.server.id": "5400",
      "database.include.list": "test",
      "schema.history.internal.kafka.topic": "history",
      "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
      "max.batch.size": "2",
    }),
    async insert(id) {
      if (id === 5) await connection.query("FLUSH BINARY LOGS");
      await connection.query("INSERT INTO orders VALUES (?)", [id]);
    },
  }).finally(() => connection.end());
});

test.for([
  {
    connector: mongodbCdc,
    uriSetting: "mongodb.connection.string",
    config: { "topic.prefix": "shop", "max.batch.size": "2" } as Config,
  },
  {
    connector: mongoSource,
    uriSetting: "connection.uri",
    config: { "startup.mode": "copy_existing", "poll.max.batch.size": "2", "poll.await.time.ms": "500" },
  },
])("$connector.name", async ({ config, connector, uriSetting }) => {
  await using set = await startReplicaSet(1);
  await checkProofs({
    connector,
    port: Number(new URL(set.uri).port),
    configAt: (port) => ({ ...config, [uriSetting]: `mongodb://127.0.0.1:${port}/?directConnection=true` }),
    insert: (id) => set.client.db("shop").collection("orders").insertOne({ id }),
  });
});
