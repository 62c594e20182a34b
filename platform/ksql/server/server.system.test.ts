// Runs servers on a broker in this process, and talks to them as clients do.

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { writeJson } from "@blumfeld/core/json";
import { startRegistry } from "@blumfeld/registry";
import { RegistryClient } from "@blumfeld/registry/client";
import type { RunningService } from "@blumfeld/service";
import { scalarFunction, sql } from "@blumfeld/sql/functions";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { keepsOldRecords } from "@blumfeld/testing/support/eager-housekeeping.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { basicOf, startSecuredCluster } from "@blumfeld/testing/support/service/secured-cluster.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { KsqlClient, type RunningQuery } from "../client/index.ts";
import { startKsql } from "../index.ts";
import { noticeTopicOf } from "./base/names.ts";
import { appendCommands, commandTopicOf, storedCatalog } from "./command-topic.ts";

const patiently = { timeout: 170_000, interval: 100 };

let broker: Subject;
let admin: Admin;
let producer: Producer;
const folder = mkdtempSync(join(tmpdir(), "blumfeld-ksql-test-"));

beforeAll(async () => {
  const small = { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 };
  broker = await startSubject({
    ...keepsOldRecords,
    "group.initial.rebalance.delay.ms": 0,
    "log.retention.ms": -1,
    ...small,
  });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
}, startMsMax);

afterAll(async () => {
  await Promise.all([admin.close(), producer.close()]);
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

type Strings = Record<string, string>;
type Server = RunningService & { readonly client: KsqlClient };

async function serve(id: string, more: Strings = {}, bootstrapServers = broker.bootstrap): Promise<Server> {
  const properties = {
    "ksql.service.id": id,
    "ksql.streams.state.dir": join(folder, id),
    "ksql.streams.commit.interval.ms": 50,
    "ksql.streams.heartbeat.interval.ms": 200,
    "ksql.query.retry.backoff.initial.ms": 100,
    "ksql.query.retry.backoff.max.ms": 200,
    "ksql.query.pull.forwarding.timeout.ms": patiently.timeout,
    "ksql.server.command.response.timeout.ms": patiently.timeout,
    ...more,
  };
  const service = await startKsql({ bootstrapServers, port: 0, properties });
  onTestFinished(() => service.close());
  return { ...service, client: new KsqlClient({ url: service.url }) };
}

async function take({ close, rows }: RunningQuery, count = Number.POSITIVE_INFINITY): Promise<string[]> {
  const taken: string[] = [];
  for await (const batch of rows) if (taken.push(...batch.map(({ values }) => writeJson(values))) >= count) break;
  close();
  return taken;
}

const rowsOf = async (client: KsqlClient, query: string) => (await take(await client.query(query))).sort();
const untilRows = (client: KsqlClient, query: string, rows: string[]) =>
  expect.poll(() => rowsOf(client, query), patiently).toEqual(rows);
const queriesOf = async (client: KsqlClient) => (await client.entity("queries", "SHOW QUERIES;")).queries;
const topicsWith = async (part: string) =>
  (await admin.listTopics()).map(({ name }) => name).filter((name) => name.includes(part));
const groupsWith = async (part: string) =>
  (await admin.listGroups()).map(({ groupId }) => groupId).filter((name) => name.includes(part));
const orders = (topic: string, format = "JSON") =>
  `CREATE STREAM orders (id INT KEY, city STRING, amount INT) WITH (KAFKA_TOPIC='${topic}', PARTITIONS=4, VALUE_FORMAT='${format}');`;
const totals =
  "CREATE TABLE totals WITH (KAFKA_TOPIC='%') AS SELECT city, SUM(amount) AS total FROM orders GROUP BY city;";
const order = (id: number, city: string, amount: number) => `INSERT INTO orders VALUES (${id}, '${city}', ${amount});`;

async function valuesOf(topic: string, count: number): Promise<string[]> {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const values: string[] = [];
  for await (const message of consumer) if (values.push(message.valueText()!) === count) break;
  return values;
}

test("queries begin where they were created, survive a restart, and leave nothing when they end", async () => {
  await using registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
  const settings = { "ksql.schema.registry.url": registry.url };
  const first = await serve("life_", settings);
  await first.client.execute(`${orders("life", "AVRO")} ${order(1, "Linz", 100)}
    ${totals.replace("%", "life-totals")} ${order(2, "Linz", 5)} ${order(3, "Brno", 7)}`);
  await untilRows(first.client, "SELECT * FROM totals;", ['["Brno",7]', '["Linz",5]']);
  await first.client.execute("PAUSE ALL;");
  await first.close();

  const { client } = await serve("life_", settings);
  expect(await queriesOf(client)).toMatchObject([{ id: "CTAS_TOTALS_2", state: "PAUSED" }]);
  await client.execute(`${order(4, "Linz", 1)} RESUME ALL;`);
  await untilRows(client, "SELECT total FROM totals WHERE city = 'Linz';", ["[6]"]);
  await client.execute(`CREATE OR REPLACE TABLE totals WITH (KAFKA_TOPIC='life-totals') AS
    SELECT city, SUM(amount) AS total FROM orders WHERE amount < 50 GROUP BY city;`);
  await untilRows(client, "SELECT total FROM totals WHERE city = 'Brno';", ["[7]"]);
  await client.execute(`${order(5, "Brno", 70)} ${order(5, "Brno", 2)}`);
  await untilRows(client, "SELECT total FROM totals WHERE city = 'Brno';", ["[9]"]);
  expect(await rowsOf(client, "SELECT id FROM orders WHERE amount > 50;")).toEqual(["[1]", "[5]"]);

  const subjects = () => new RegistryClient({ url: registry.url }).subjects("_confluent-ksql-life_");
  const folders = () => readdirSync(join(folder, "life_"), { recursive: true }).filter((name) => name.includes("CTAS"));
  const left = async () => [
    await topicsWith("life_query"),
    await groupsWith("life_query"),
    await subjects(),
    folders(),
  ];
  expect((await left()).map(({ length }) => length > 0)).toEqual([true, true, true, true]);
  await client.execute("DROP TABLE totals DELETE TOPIC;");
  expect(await topicsWith("life-totals")).toEqual([]);
  await expect.poll(left, patiently).toEqual([[], [], [], []]);
});

test("a server deletes what a killed one has left, and continues the numbers of imported queries", async () => {
  const cluster = { bootstrapServers: broker.bootstrap };
  const first = await serve("left_");
  await first.client.execute(`${orders("left")} ${totals.replace("%", "left-totals")} ${order(1, "Linz", 1)}`);
  await untilRows(first.client, "SELECT * FROM totals;", ['["Linz",1]']);
  await first.close();
  const {
    id: _,
    inputs: __,
    statement,
    ...query
  } = (await storedCatalog(cluster, "left_"))!.queries.get("CTAS_TOTALS_2")!;
  await appendCommands(cluster, "left_", [
    { id: "terminate", command: { statement: "TERMINATE CTAS_TOTALS_2;", terminate: ["CTAS_TOTALS_2"] } },
    { id: "import", command: { statement, query: { ...query, id: "CTAS_TOTALS_70" } } },
  ]);
  const ofPush = "_confluent-ksql-left_transient_transient_ORDERS_1_1700000000000-Aggregate-GroupBy-repartition";
  const unknown = "_confluent-ksql-left_query_CTAS_OTHER_9-Aggregate-GroupBy-repartition";
  await admin.createTopics([{ name: ofPush }, { name: unknown }]);

  const { client } = await serve("left_");
  const others = async () => (await topicsWith("-left_")).filter((name) => !name.includes("TOTALS_70"));
  await expect.poll(others, patiently).toEqual([commandTopicOf("left_"), noticeTopicOf("left_"), unknown]);
  await client.execute("CREATE STREAM copy WITH (KAFKA_TOPIC='left-copy') AS SELECT * FROM orders;");
  expect((await queriesOf(client)).map(({ id }) => id).sort()).toEqual(["CSAS_COPY_71", "CTAS_TOTALS_70"]);
});

test("two servers agree on races, answer for each other, and write each result once", async () => {
  const settings = { "processing.guarantee": "exactly_once_v2" };
  const servers = [await serve("two_", settings), await serve("two_", settings)] as const;
  const one = servers[0].client;
  const other = servers[1].client;
  for (let round = 0; round < 5; round++) {
    const create = `CREATE STREAM s${round} (a INT) WITH (KAFKA_TOPIC='race-${round}', PARTITIONS=1, FORMAT='JSON');`;
    const outcomes = await Promise.allSettled([one.execute(create), other.execute(create.replace("a INT", "b INT"))]);
    expect(outcomes.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
  }
  expect(await topicsWith("race-")).toHaveLength(5);

  await one.execute(`${orders("two")} ${totals.replace("%", "two-totals")}
    CREATE TABLE hourly AS SELECT city, COUNT(*) AS n FROM orders WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY city;
    CREATE SOURCE TABLE names (id STRING PRIMARY KEY, name STRING) WITH (KAFKA_TOPIC='two-names', PARTITIONS=4, VALUE_FORMAT='JSON');`);
  other.commandSequenceNumber = one.commandSequenceNumber;
  const cities = [..."abcdefgh"];
  const send = () =>
    producer.send(
      cities.map((city) => ({ topic: "two", timestamp: 3_600_005, value: `{"city":"${city}","amount":1}` })),
    );
  await send();
  // Most of these keys are not in the partition of their hash.
  await producer.send(cities.map((key) => ({ topic: "two-names", partition: 3, key, value: `{"name":"${key}!"}` })));
  const busyServers = async () => {
    const { clusterStatus } = (await (await fetch(`${one.url}/clusterStatus`)).json()) as { clusterStatus: object };
    return Object.values(clusterStatus).filter(({ activeStandbyPerQuery }) =>
      Object.values(activeStandbyPerQuery as Record<string, { activePartitions: object[] }>).every(
        (each) => each.activePartitions.length > 0,
      ),
    ).length;
  };
  await expect.poll(busyServers, patiently).toBe(2);
  for (const client of [one, other]) {
    await untilRows(
      client,
      "SELECT * FROM totals;",
      cities.map((city) => `["${city}",1]`),
    );
    await untilRows(
      client,
      "SELECT city, windowstart, n FROM hourly WHERE city IN ('a', 'b', 'c', 'd');",
      [..."abcd"].map((city) => `["${city}",3600000,1]`),
    );
    await untilRows(
      client,
      "SELECT name FROM names WHERE id IN ('a', 'b', 'c', 'd', 'z');",
      [..."abcd"].map((id) => `["${id}!"]`),
    );
  }
  expect((await queriesOf(other)).map(({ statusCount }) => statusCount)).toEqual(Array(3).fill({ RUNNING: 2 }));

  const push = await one.query("SELECT * FROM orders EMIT CHANGES;");
  await other.execute(`TERMINATE ${push.queryId};`);
  expect(await take(push)).toEqual([]);

  await send();
  await servers[0].close();
  await send();
  await untilRows(
    other,
    "SELECT * FROM totals;",
    cities.map((city) => `["${city}",3]`),
  );
  expect(
    (await admin.listTransactions()).some(({ transactionalId }) => transactionalId.includes("two_query_CTAS_TOTALS")),
  ).toBe(true);
});

test("a statement that fails leaves nothing, and limits and settings are refused by name", async () => {
  await using registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
  const limits = { "ksql.query.persistent.active.limit": "1", "ksql.max.push.queries": "1" };
  const { client } = await serve("fail_", { "ksql.schema.registry.url": registry.url, ...limits });
  await client.execute(orders("fail"));
  const topic = { type: "topic", name: commandTopicOf("fail_") } as const;
  const limitRecords = async (value: string) => {
    await admin.alterConfigs([{ ...topic, changes: [{ name: "max.message.bytes", operation: "set", value }] }]);
    const described = () => admin.describeConfigs([topic], { keys: ["max.message.bytes"] });
    await expect.poll(described, patiently).toMatchObject([{ entries: [{ value }] }]);
  };
  await limitRecords("100");
  const copy = "CREATE STREAM copy WITH (KAFKA_TOPIC='fail-copy', VALUE_FORMAT='AVRO') AS SELECT * FROM orders;";
  await expect(client.execute(copy)).rejects.toThrow(/too large/);
  await expect.poll(() => topicsWith("fail-copy"), patiently).toEqual([]);
  expect(await new RegistryClient({ url: registry.url }).subjects("fail-copy")).toEqual([]);
  expect(await queriesOf(client)).toEqual([]);

  await limitRecords("100000");
  await client.execute(copy);
  await expect(client.execute(totals.replace("%", "fail-totals"))).rejects.toThrow(
    /ksql.query.persistent.active.limit is 1/,
  );
  await expect(client.execute("SET 'ksql.streams.state.dir'='x'; SHOW STREAMS;")).rejects.toThrow(
    /cannot set ksql.streams.state.dir/,
  );
  const push = await client.query("SELECT * FROM orders EMIT CHANGES;");
  await expect(client.query("SELECT * FROM orders EMIT CHANGES;")).rejects.toThrow(/ksql.max.push.queries/);
  push.close();
});

test("a query says what it skipped, and one that fails shows why while the others run", async () => {
  const { client, url } = await serve("log_");
  await client.execute(`${orders("log")}
    CREATE TABLE hourly WITH (KAFKA_TOPIC='log-hourly') AS SELECT city, SUM(10 / amount) AS n FROM orders
      WINDOW TUMBLING (SIZE 1 HOUR, GRACE PERIOD 0 SECONDS) GROUP BY city;
    SET 'ksql.fail.on.deserialization.error'='true';
    CREATE STREAM strict WITH (KAFKA_TOPIC='log-strict') AS SELECT * FROM orders;`);
  const record = (timestamp: number, value: string) => ({ topic: "log", partition: 0, timestamp, value });
  await producer.send([
    record(9e6, "secret"),
    record(9e6, '{"city":"a","amount":0}'),
    record(9e6, '{"amount":1}'),
    record(1, '{"city":"a","amount":1}'),
  ]);
  const facts = async () =>
    (await queriesOf(client))
      .map(({ id, skipped, state }) => [
        id,
        state,
        Object.fromEntries(skipped!.map(({ count, reason }) => [reason, count])),
      ])
      .sort();
  await expect.poll(facts, patiently).toEqual([
    ["CSAS_STRICT_3", "ERROR", {}],
    ["CTAS_HOURLY_2", "RUNNING", { unreadable: 1, "failed expression": 1, "value set to null or cut": 1, late: 1 }],
  ]);
  expect(JSON.stringify(await client.execute("EXPLAIN CSAS_STRICT_3;"))).toMatch(/"errorMessage":"[^"]*log/);
  const metrics = await (await fetch(`${url}/metrics`)).text();
  expect(metrics).toContain('blumfeld_ksql_query_skipped_total{query="CTAS_HOURLY_2",reason="late"} 1');
  expect(metrics).toContain('blumfeld_ksql_query_records_total{query="CTAS_HOURLY_2"}');
  const entry = "message->deserializationError";
  await untilRows(
    client,
    `SELECT ${entry}->target, ${entry}->\`topic\`, ${entry}->recordB64 FROM ksql_processing_log WHERE message->type = 0 AND logger LIKE '%HOURLY%';`,
    ['["value","log",null]'],
  );
});

test("a query whose function is missing fails alone", async () => {
  const functions = mkdtempSync(join(folder, "functions-"));
  // The module is outside of the repository, so it gets the package's function from this test.
  vi.stubGlobal("twice", scalarFunction({ takes: [sql.int], returns: sql.int, call: (value) => 2 * value }));
  onTestFinished(() => void vi.unstubAllGlobals());
  writeFileSync(join(functions, "own.cjs"), "exports.twice = globalThis.twice;");
  const first = await serve("udf_", { "ksql.extension.dir": functions });
  await first.client.execute(`${orders("udf")} ${totals.replace("%", "udf-totals")}
    CREATE STREAM doubled WITH (KAFKA_TOPIC='udf-doubled') AS SELECT id, TWICE(amount) AS n FROM orders; ${order(1, "a", 4)}`);
  expect(await valuesOf("udf-doubled", 1)).toEqual(['{"N":8}']);
  await first.close();

  const { client } = await serve("udf_");
  await untilRows(client, "SELECT * FROM totals;", ['["a",4]']);
  const states = (await queriesOf(client)).map(({ id, state }) => `${id} ${state}`);
  expect(states.sort()).toEqual(["CSAS_DOUBLED_3 ERROR", "CTAS_TOTALS_2 RUNNING"]);
  await expect(serve("udf_", { "ksql.extension.dir": join(functions, "none") })).rejects.toThrow(/does not exist/);
});

test("a client that reads nothing holds up no other, and gets all rows later", async () => {
  const { client, url } = await serve("slow_");
  await client.execute(`${orders("slow")} CREATE STREAM copy WITH (KAFKA_TOPIC='slow-copy') AS SELECT * FROM orders;`);
  const count = 6000;
  const plain = "SELECT id, LPAD(city, 4000, '.') FROM orders EMIT CHANGES;";
  const rekeyed = "SELECT amount, LPAD(city, 4000, '.') FROM orders PARTITION BY amount EMIT CHANGES;";
  const slow = [await client.query(plain), await client.query(rekeyed)];
  const sharing = new KsqlClient({ url, properties: { "ksql.query.push.v2.enabled": "true" } });
  const quick = [
    await sharing.query("SELECT amount FROM copy EMIT CHANGES;"),
    await sharing.query("SELECT city FROM copy EMIT CHANGES;"),
  ];
  expect(quick.map(({ queryId }) => queryId.slice(0, 19))).toEqual(Array(2).fill("SCALABLE_PUSH_QUERY"));
  await producer.send(
    Array.from({ length: count }, (_, amount) => ({ topic: "slow", value: `{"city":"a","amount":${amount}}` })),
  );
  expect(new Set(await take(quick[0]!, count)).size).toBe(count);
  expect(await take(quick[1]!, count)).toHaveLength(count);
  for (const query of slow) expect(await take(query, count)).toHaveLength(count);

  const counting = await client.query("SELECT city, COUNT(*) FROM orders GROUP BY city EMIT CHANGES;");
  await client.execute(order(1, "b", 1));
  await expect.poll(() => topicsWith(counting.queryId), patiently).toHaveLength(2);
  expect(await take(counting, 1)).toEqual(['["b",1]']);
  await expect
    .poll(async () => [...(await topicsWith("slow_transient")), ...(await groupsWith("slow_transient"))], patiently)
    .toEqual([]);
});

test("a headless server runs its script, and makes nothing of a wrong one", async () => {
  const file = join(folder, "queries.sql");
  const script = `SET 'auto.offset.reset'='earliest'; ${orders("headless")}
    CREATE STREAM big WITH (KAFKA_TOPIC='headless-big') AS SELECT id, amount FROM orders WHERE amount > 5;`;
  writeFileSync(file, `${script}\nDROP STREAM big;`);
  await expect(serve("head_", { "ksql.queries.file": file })).rejects.toThrow(
    /queries.sql: line 3:1: A headless server/,
  );
  expect(await topicsWith("headless")).toEqual([]);
  writeFileSync(file, script);
  for (const [index, amount] of [6, 7].entries()) {
    await using server = await serve("head_", { "ksql.queries.file": file });
    await producer.send([3, amount].map((each) => ({ topic: "headless", value: `{"amount":${each}}` })));
    expect((await valuesOf("headless-big", index + 1)).sort().at(-1)).toBe(`{"AMOUNT":${amount}}`);
    expect((await fetch(`${server.url}/info`)).status).toBe(404);
  }
  expect(await groupsWith("head_")).toEqual(["_confluent-ksql-head_query_CSAS_BIG_0"]);
});

test("users see, read and change only what they may, and a query stops with its owner's permission", async () => {
  const cluster = await startSecuredCluster(["ana", "bob", "eve"], {
    "blumfeld.audit.enable": "false",
    "offsets.topic.num.partitions": "1",
  });
  onTestFinished(() => cluster.close());
  const own = "_confluent-ksql-safe_query_CTAS_TOTALS_*";
  const reading = "allow ana read topic:pay";
  await cluster.add(
    reading,
    "allow ana write topic:pay",
    "allow ana create topic:pay*",
    "allow bob describe topic:pay*",
  );
  const { url } = await serve("safe_", cluster.serviceProperties(), cluster.broker.bootstrap);
  const [ana, bob, eve, root] = ["ana", "bob", "eve", "admin"].map(
    (name) => new KsqlClient({ url, headers: { authorization: basicOf(name) } }),
  ) as [KsqlClient, KsqlClient, KsqlClient, KsqlClient];
  const create = totals.replace("%", "pay-totals");
  await ana.execute(orders("pay"));
  await expect(ana.execute(create)).rejects.toThrow(/no describe permission on topic pay-totals/);
  await cluster.add(`allow ana all group:${own}`, `allow ana all topic:${own}`, "allow ana describe topic:pay-totals");
  await expect(ana.execute(create)).rejects.toThrow(/no write permission on topic pay-totals/);
  expect((await cluster.admin.listTopics()).map(({ name }) => name)).not.toContain("pay-totals");
  await cluster.add("allow ana all topic:pay-totals");
  await ana.execute(`${create} ${order(1, "Linz", 5)}`);
  await using writer = new Producer(cluster.as("admin"));
  await writer.send({ topic: "pay", value: '{"amount":"secret"}' });
  await untilRows(ana, "SELECT * FROM totals;", ['["Linz",5]']);
  await expect.poll(async () => JSON.stringify(await queriesOf(ana)), patiently).toContain("secret");
  await expect.poll(() => rowsOf(root, "SELECT * FROM ksql_processing_log;"), patiently).toHaveLength(1);
  expect((await rowsOf(root, "SELECT * FROM ksql_processing_log;")).join()).not.toContain("secret");

  const { id } = (await queriesOf(bob))[0]!;
  expect(JSON.stringify(await queriesOf(bob))).not.toContain("secret");
  expect([await queriesOf(eve), (await eve.entity("streams", "SHOW STREAMS;")).streams]).toEqual([[], []]);
  const forbidden = [
    "SELECT * FROM totals;",
    "SELECT * FROM orders EMIT CHANGES;",
    "PRINT 'pay';",
    order(2, "x", 1),
    "DROP TABLE totals;",
    `PAUSE ${id};`,
    "ALTER STREAM orders ADD COLUMN x INT;",
    "ALTER SYSTEM 'auto.offset.reset'='earliest';",
  ];
  for (const statement of forbidden) await expect(bob.run(statement), statement).rejects.toThrow(/User:bob/);
  await cluster.add("allow bob alter job:CTAS_*");
  await bob.execute(`PAUSE ${id}; RESUME ${id};`);

  // Ana may use no transactional id, so her query is at least once. It would repeat what it has not committed when it fails.
  const committedCount = async () =>
    (await cluster.admin.listGroupOffsets(`_confluent-ksql-safe_query_${id}`)).reduce(
      (sum, each) => sum + each.offset,
      0,
    );
  // The input has two records, and the repartition topic has one.
  await expect.poll(committedCount, patiently).toBe(3);
  await cluster.remove(reading);
  await expect.poll(async () => (await queriesOf(ana))[0]!.state, patiently).toBe("ERROR");
  await cluster.add(reading);
  await ana.execute(order(2, "Linz", 1));
  await untilRows(ana, "SELECT * FROM totals;", ['["Linz",6]']);

  const { commandId } = await root.entity("currentStatus", "ALTER SYSTEM 'auto.offset.reset'='earliest';");
  expect(commandId).toBe("cluster/auto.offset.reset/alter");
  for (const eitherId of [commandId, "alter-system/auto.offset.reset/alter"]) {
    const response = await fetch(`${url}/status/${eitherId}`, { headers: { authorization: basicOf("admin") } });
    expect(await response.json(), eitherId).toMatchObject({
      status: "SUCCESS",
      message: expect.stringContaining("ALTER SYSTEM"),
    });
  }
});

test("a query whose unread records were deleted has a notice, through a restart and until it is dismissed", async () => {
  const first = await serve("gap_");
  const send = (count: number) =>
    producer.send(Array.from({ length: count }, () => ({ topic: "gapped", value: '{"n":1}' })));
  await first.client.execute(`CREATE STREAM s (n INT) WITH (KAFKA_TOPIC='gapped', PARTITIONS=1, VALUE_FORMAT='JSON');
    CREATE STREAM copy WITH (KAFKA_TOPIC='gapped-copy') AS SELECT * FROM s;`);
  await send(1);
  await valuesOf("gapped-copy", 1);
  await first.close();
  await send(3);
  await admin.deleteRecords([{ topic: "gapped", partition: 0, beforeOffset: 3 }]);
  const noticed = [{ notices: [{ kind: "missing", text: expect.stringContaining("offsets 1 to 2 of partition 0") }] }];
  const second = await serve("gap_");
  await expect.poll(() => second.client.notices(), patiently).toMatchObject(noticed);
  await valuesOf("gapped-copy", 2);
  await second.close();
  const { client } = await serve("gap_");
  await expect.poll(() => client.notices(), patiently).toMatchObject(noticed);
  expect(await client.dismissNotices((await client.notices())[0]!.id, null)).toEqual(["gap:gapped-0"]);
  expect(await client.notices()).toMatchObject([{ notices: [] }]);
});

test("a query that fails at a record answers pull queries, shows the record, and skips it on request", async () => {
  const { client, url } = await serve("skip_", { "ksql.streams.auto.offset.reset": "earliest" });
  await client.execute(`CREATE STREAM sales (shop STRING KEY, price DECIMAL(4, 2)) WITH (KAFKA_TOPIC='skip', PARTITIONS=1, VALUE_FORMAT='JSON');
    SET 'ksql.fail.on.deserialization.error'='true'; SET 'blumfeld.ksql.dead.letter.topic'='skip-dead';
    CREATE TABLE takings WITH (KAFKA_TOPIC='skip-takings') AS SELECT shop, COUNT(*) AS n FROM sales GROUP BY shop;`);
  const send = (value: string) => producer.send([{ topic: "skip", key: "west", value }]);
  await send('{"price":1}');
  await valuesOf("skip-takings", 1);
  await send("no JSON");
  await send('{"price":2}');
  await expect
    .poll(() => queriesOf(client), patiently)
    .toMatchObject([{ state: "ERROR", failedRecord: { value: "no JSON" } }]);
  await untilRows(client, "SELECT n > 0 FROM takings WHERE shop = 'west';", ["[true]"]);
  const skip = (...more: string[]) =>
    runBlumWith({ environment: { BLUM_KSQL: url } }, "ksql", "skip", "takings", ...more);
  await expect.poll(async () => (await skip()).out, patiently).toMatch(/no JSON.*Nothing was changed/s);
  await expect.poll(async () => (await skip("--yes")).code, patiently).toBe(0);
  await expect.poll(() => client.notices(), patiently).toMatchObject([{ notices: [{ subject: "skipped" }] }]);
  expect(await valuesOf("skip-dead", 1)).toEqual(["no JSON"]);
  await expect.poll(() => queriesOf(client), patiently).toMatchObject([{ state: "RUNNING" }]);
});

test.each([
  ["DELIMITED", "range", "9999999999,true", true],
  ["DELIMITED", "flag", "1,yes", true],
  ["DELIMITED", "lines", "1,true\n2,true", true],
  ["JSON", "trailing", '{"n":1} x', true],
  ["JSON", "broken", "no JSON", false],
])("skipping a record of %s (%s) raises a notice if ksqlDB would keep it", async (format, topic, value, isKept) => {
  const { client } = await serve(`${topic}_`, { "ksql.streams.auto.offset.reset": "earliest" });
  await client.execute(`CREATE STREAM a (n INT, b BOOLEAN) WITH (KAFKA_TOPIC='${topic}', PARTITIONS=1, VALUE_FORMAT='${format}');
    CREATE STREAM c WITH (KAFKA_TOPIC='${topic}-copy') AS SELECT * FROM a;`);
  await producer.send([value, format === "JSON" ? '{"n":2}' : "2,true"].map((each) => ({ topic, value: each })));
  await valuesOf(`${topic}-copy`, 1);
  const subjects = async () => (await client.notices()).flatMap(({ notices }) => notices.map(({ subject }) => subject));
  await expect.poll(subjects, patiently).toEqual(isKept ? ["skipped"] : []);
});

test("a rebuild whose input is gone in part is refused before anything changes", async () => {
  const { client } = await serve("loss_", { "ksql.streams.auto.offset.reset": "earliest" });
  const script = (total: string) => `${orders("loss").replace("=4", "=1")}
    CREATE TABLE totals WITH (KAFKA_TOPIC='loss-totals') AS SELECT city, ${total} AS total FROM orders GROUP BY city;`;
  await client.execute(`${script("SUM(amount)")} ${order(1, "Linz", 5)} ${order(2, "Linz", 7)}`);
  await untilRows(client, "SELECT * FROM totals;", ['["Linz",12]']);
  await admin.deleteRecords([{ topic: "loss", partition: 0, beforeOffset: 1 }]);
  await expect(client.plan(script("MAX(amount)"))).rejects.toThrow("The topic loss no longer has its oldest 1 offsets");
  expect((await client.plan(script("SUM(amount)"))).map(({ action }) => action)).toEqual(["unchanged", "unchanged"]);

  client.properties.set("blumfeld.ksql.rebuild", "needed").set("blumfeld.ksql.rebuild.allow.loss", "true");
  await client.execute((await client.plan(script("MAX(amount)")))[1]!.statement);
  await untilRows(client, "SELECT * FROM totals;", ['["Linz",7]']);
  const ids = (await admin.listTransactions()).map(({ transactionalId }) => transactionalId);
  expect(ids, "a table is rebuilt with exactly once").toContainEqual(
    expect.stringMatching(/loss_query_CTAS_TOTALS_\d+-.*-1$/),
  );
});

test("push queries end when another server drops their source, even if it is created again", async () => {
  const { client } = await serve("dropped");
  await client.execute(orders("dropped-orders"));
  const other = await serve("dropped", { "ksql.streams.state.dir": join(folder, "dropped-other") });
  const plain = await client.query("SELECT * FROM orders EMIT CHANGES;");
  const counting = await client.query("SELECT city, COUNT(*) FROM orders GROUP BY city EMIT CHANGES;");
  await other.client.execute(`DROP STREAM orders; ${orders("dropped-orders")}`);
  for (const query of [plain, counting]) await expect(take(query)).rejects.toThrow("the stream ORDERS was dropped");
});

test("CREATE TABLE warns if it leaves an existing topic undeclared", async () => {
  const { client } = await serve("undeclared");
  await admin.createTopic({ name: "older", partitions: 1 });
  const create = (name: string) =>
    `CREATE TABLE ${name} (id INT PRIMARY KEY, n INT) WITH (KAFKA_TOPIC='${name}', PARTITIONS=1, FORMAT='JSON');`;
  expect(await client.execute(create("older") + create("newer"))).toMatchObject([
    { warnings: [{ message: expect.stringContaining("every version") }] },
    { warnings: [] },
  ]);
});
