// The tools of `blum ksql` with a broker and a server: the shell, migrations, and taking a service over from ksqlDB.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { startKsql } from "@blumfeld/ksql";
import { creation, type OldValue, oldValue, queryPlan } from "@blumfeld/ksql/import/test-support/old-commands.ts";
import { startRegistry } from "@blumfeld/registry";
import { RegistryClient } from "@blumfeld/registry/client";
import type { RunningService } from "@blumfeld/service";
import { keepsOldRecords } from "@blumfeld/testing/support/eager-housekeeping.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

const timeoutMs = 300_000;
const patiently = { timeout: timeoutMs, interval: 100 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-ksql-"));
const servers: RunningService[] = [];
let broker: RunningBroker;
let registry: RunningService;
let admin: Admin;
let producer: Producer;

async function startServer(serviceId: string): Promise<void> {
  const properties = {
    "ksql.service.id": serviceId,
    "ksql.schema.registry.url": registry.url,
    "ksql.streams.state.dir": join(folder, serviceId),
    "ksql.streams.commit.interval.ms": "100",
  };
  servers.push(await startKsql({ bootstrapServers: broker.bootstrap, port: 0, properties }));
}

const ksql = (...args: string[]) =>
  runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap, BLUM_KSQL: servers.at(-1)!.url } }, "ksql", ...args);

/** The standard output of a run that must succeed. */
async function output(...args: string[]): Promise<string> {
  const { code, error, out } = await ksql(...args);
  expect(code === 0 ? "" : `${out}${error}`).toBe("");
  return out;
}

const rows = async (query: string) => (await ksql("--json", query)).out.trim().split("\n").sort();

beforeAll(async () => {
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: { ...keepsOldRecords, "group.initial.rebalance.delay.ms": 0 },
  });
  registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
  await startServer("first_");
}, timeoutMs);

afterAll(async () => {
  await Promise.all([...servers.map((server) => server.close()), admin.close(), producer.close()]);
  await registry.close();
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
}, timeoutMs);

test(
  "a script keeps its variables and settings, and stops at a marked mistake",
  async () => {
    const file = join(folder, "pets.sql");
    writeFileSync(
      file,
      `CREATE STREAM pets (id BIGINT KEY, name STRING, kg DECIMAL(4, 2)) WITH (kafka_topic='\${topic}', value_format='JSON', partitions=1);
SET 'auto.offset.reset' = 'earliest';
INSERT INTO pets VALUES (9223372036854775807, 'a\u001b[2Jb', 1.10);
SELECT * FROM pets EMIT CHANGES LIMIT 1;
  SELECT weight FROM pets;
DROP STREAM pets;`,
    );
    const { code, error, out } = await ksql("-f", file, "-d", "topic=animals", "--json");
    expect(out.split("\n")[1]).toBe('{"ID":9223372036854775807,"NAME":"a\\u001B[2Jb","KG":1.10}');
    expect(code).toBe(1);
    expect(error).toContain("5 |   SELECT weight FROM pets;\n                   ^^^^^^\n");
    expect(await output("SELECT name FROM pets")).toBe("NAME\na\\x1b[2Jb\n");
    expect(await output("DESCRIBE pets EXTENDED")).toMatch(/topic +animals[\s\S]*KG +DECIMAL\(4, 2\)/);
    expect(await output("PRINT animals FROM BEGINNING LIMIT 1")).toContain('"KG":1.10');
  },
  timeoutMs,
);

test(
  "migrations run once, record a failure, and notice a changed file",
  async () => {
    const project = join(folder, "project");
    const config = ["migrations", "-c", join(project, "ksql-migrations.properties")];
    const write = (name: string, text: string) => writeFileSync(join(project, "migrations", name), text);
    const states = async () =>
      JSON.parse(await output(...config, "info", "--json")).migrations.map(({ state }: { state: string }) => state);
    await output("migrations", "new-project", project, servers[0]!.url);
    expect((await ksql(...config, "info")).error).toContain("initialize-metadata");
    await output(...config, "initialize-metadata");
    write("V000001__Add_a_type.sql", "CREATE TYPE point AS STRUCT<x INT>;");
    write("V000002__Use_variables.sql", `DEFINE own = 'second';\nCREATE TYPE \${own} AS \${given};`);
    write("V000003__Forget_them.sql", `CREATE TYPE \${own} AS INT;`);
    await output(...config, "apply", "--all", "--dry-run");
    expect(await states()).toEqual(["PENDING", "PENDING", "PENDING"]);
    await output(...config, "apply", "--version", "1");
    expect((await ksql(...config, "apply", "-a", "-d", "given=STRING")).error).toContain(
      "V000003__Forget_them.sql, line 1",
    );
    expect(await states()).toEqual(["MIGRATED", "MIGRATED", "ERROR"]);
    write("V000003__Forget_them.sql", "DROP TYPE point;\n");
    await output(...config, "apply", "--next");
    expect(await output("SHOW TYPES")).toBe("name    type\nSECOND  STRING\n");
    expect(
      await rows(
        "SELECT version, name, checksum, previous FROM migration_schema_versions WHERE version_key = 'CURRENT'",
      ),
    ).toEqual(['{"VERSION":"3","NAME":"Forget them","CHECKSUM":"ac5d95553728342629157c3d04b1e1e8","PREVIOUS":"2"}']);
    write(
      "V000003__Forget_them.sql",
      readFileSync(join(project, "migrations/V000003__Forget_them.sql"), "utf8").replace("\n", "\r\n"),
    );
    expect((await ksql(...config, "validate")).error).toContain("has other line ends");
    await output(...config, "destroy-metadata");
    expect((await admin.listTopics()).filter(({ name }) => name.includes("ksql_MIGRATION"))).toEqual([]);
  },
  timeoutMs,
);

const commandTopic = "_confluent-ksql-old__command_topic";
const groupOf = (id: string) => `_confluent-ksql-old_query_${id}`;
const derived = (kind: string, name: string, select: string) =>
  `CREATE ${kind} ${name} WITH (KAFKA_TOPIC='${name.toLowerCase()}', PARTITIONS=5, REPLICAS=3, RETENTION_MS=604800000) AS SELECT ${select} EMIT CHANGES;`;
const grouped = (...aggregationFunctions: string[]) => [
  "streamSourceV1",
  "streamGroupByKeyV1",
  { "@type": "streamAggregateV1", aggregationFunctions },
  "tableSinkV1",
];
const inAvro = { formats: { keyFormat: { format: "KAFKA" }, valueFormat: { format: "AVRO" } } };
const oldCommands: readonly OldValue[] = [
  {
    statement:
      "CREATE STREAM SALES (SHOP STRING KEY, N INTEGER) WITH (KAFKA_TOPIC='sales', KEY_FORMAT='KAFKA', VALUE_FORMAT='JSON');",
    ddl: creation("Stream", "SALES", "`SHOP` STRING KEY, `N` INTEGER"),
  },
  {
    statement:
      "CREATE TABLE SHOPS (ID STRING PRIMARY KEY, CITY STRING) WITH (KAFKA_TOPIC='shops', KEY_FORMAT='KAFKA', VALUE_FORMAT='JSON');",
    ddl: creation("Table", "SHOPS", "`ID` STRING KEY, `CITY` STRING"),
  },
  {
    statement: derived("STREAM", "COPY", "* FROM SALES SALES"),
    properties: { "auto.offset.reset": "earliest" },
    ddl: creation("Stream", "COPY", "`SHOP` STRING KEY, `N` INTEGER"),
    query: queryPlan("CSAS_COPY_3", ["SALES"], "COPY", ["streamSourceV1", "streamSinkV1"]),
  },
  {
    statement: derived("TABLE", "TOTALS", "SALES.SHOP SHOP, SUM(SALES.N) TOTAL FROM SALES SALES GROUP BY SALES.SHOP"),
    ddl: creation("Table", "TOTALS", "`SHOP` STRING KEY, `TOTAL` INTEGER"),
    query: queryPlan("CTAS_TOTALS_5", ["SALES"], "TOTALS", grouped("SUM(N)")),
  },
  {
    statement: derived(
      "TABLE",
      "KINDS",
      "SALES.SHOP SHOP, COUNT_DISTINCT(SALES.N) D, COUNT(*) C FROM SALES SALES GROUP BY SALES.SHOP",
    ),
    ddl: creation("Table", "KINDS", "`SHOP` STRING KEY, `D` BIGINT, `C` BIGINT"),
    query: queryPlan("CTAS_KINDS_7", ["SALES"], "KINDS", grouped("COUNT_DISTINCT(N)", "COUNT(ROWTIME)")),
  },
  {
    statement: derived(
      "STREAM",
      "PLACED",
      "S.SHOP SHOP, S.N N, T.CITY CITY FROM SALES S INNER JOIN SHOPS T ON ((S.SHOP = T.ID))",
    ),
    ddl: creation("Stream", "PLACED", "`SHOP` STRING KEY, `N` INTEGER, `CITY` STRING"),
    query: queryPlan("CSAS_PLACED_9", ["SALES", "SHOPS"], "PLACED", ["streamTableJoinV1", "streamSinkV1"]),
  },
  {
    statement:
      "CREATE SOURCE TABLE KEPT (ID STRING PRIMARY KEY, CITY STRING) WITH (KAFKA_TOPIC='shops', VALUE_FORMAT='JSON');",
    ddl: creation("Table", "KEPT", "`ID` STRING KEY, `CITY` STRING", { topicName: "shops", isSource: true }),
    query: queryPlan("CST_KEPT_1", ["KEPT"], null, ["tableSourceV2"]),
  },
  {
    statement: "CREATE STREAM TAPS (N INTEGER) WITH (KAFKA_TOPIC='taps', KEY_FORMAT='KAFKA', VALUE_FORMAT='AVRO');",
    ddl: creation("Stream", "TAPS", "`N` INTEGER", inAvro),
  },
  {
    statement: derived("TABLE", "TAPPED", "TAPS.N N, COUNT(*) C FROM TAPS TAPS GROUP BY TAPS.N"),
    ddl: creation("Table", "TAPPED", "`N` INTEGER KEY, `C` BIGINT", inAvro),
    query: queryPlan("CTAS_TAPPED_8", ["TAPS"], "TAPPED", ["streamGroupByV2", "streamAggregateV1"]),
  },
];

/** An Avro record of optional numbers from 0 to 63, in the registry's framing. */
async function avro(topic: string, values: Readonly<Record<string, readonly [type: string, value: number]>>) {
  const fields = Object.entries(values).map(([name, [type]]) => ({ name, type: ["null", type], default: null }));
  const text = JSON.stringify({
    type: "record",
    name: "KsqlDataSourceSchema",
    namespace: "io.confluent.ksql.avro_schemas",
    fields,
  });
  const { id } = await new RegistryClient({ url: registry.url }).register(`${topic}-value`, {
    type: "AVRO",
    text,
    references: [],
  });
  return Buffer.from([0, 0, 0, 0, id, ...Object.values(values).flatMap(([, value]) => [2, 2 * value])]);
}

/** The state of these two has rows that their sources do not have any more. */
async function leaveOlderState(): Promise<void> {
  const kept = `${groupOf("CST_KEPT_1")}-KsqlTopic-Reduce-changelog`;
  const [between, tapped] = ["GroupBy-repartition", "Aggregate-Materialize-changelog"].map(
    (name) => `${groupOf("CTAS_TAPPED_8")}-Aggregate-${name}`,
  );
  await admin.createTopics([kept, between!, tapped!, "taps", "tapped"].map((name) => ({ name, partitions: 1 })));
  const stored = await avro(tapped!, { ROWTIME: ["long", 1], N: ["int", 9], KSQL_AGG_VARIABLE_0: ["long", 40] });
  await Promise.all([
    producer.send({ topic: kept, key: "z", value: '{"CITY":"Hof","ROWPARTITION":0,"ROWOFFSET":0}' }),
    producer.send({ topic: tapped!, key: Buffer.from([0, 0, 0, 9]), value: stored }),
    producer.send({ topic: "taps", value: await avro("taps", { N: ["int", 9] }) }),
  ]);
  await admin.alterGroupOffsets(groupOf("CST_KEPT_1"), [{ topic: "shops", partition: 0, offset: 1 }]);
  await admin.alterGroupOffsets(groupOf("CTAS_TAPPED_8"), [{ topic: "taps", partition: 0, offset: 0 }]);
}

/** ksqlDB has processed the sales 1 and 2, and not yet the sale 4. Its sinks are left empty, to show what is added. */
async function leaveOldService(): Promise<void> {
  const changelogOf = (id: string) => `${groupOf(id)}-Aggregate-Aggregate-Materialize-changelog`;
  const totals = changelogOf("CTAS_TOTALS_5");
  const kinds = changelogOf("CTAS_KINDS_7");
  const topics = [commandTopic, totals, kinds, "sales", "shops", "copy", "totals", "kinds", "placed"];
  await admin.createTopics(topics.map((name) => ({ name, partitions: 1 })));
  await using commands = new Producer({ bootstrapServers: broker.bootstrap, transactionalId: "old_" });
  await commands.initTransactions();
  const aborted = { statement: "DROP STREAM SALES;", ddl: { "@type": "dropSourceV1", sourceName: "SALES" } };
  for (const values of [oldCommands, [aborted]]) {
    const transaction = commands.beginTransaction();
    await Promise.all(values.map((value) => transaction.send({ topic: commandTopic, value: oldValue(value) })));
    await (values === oldCommands ? transaction.commit() : transaction.abort());
  }
  await Promise.all([
    producer.send({ topic: "shops", key: "a", value: '{"city":"Ulm"}', timestamp: 1 }),
    ...[1, 2, 4].map((n) => producer.send({ topic: "sales", key: "a", value: `{"n":${n}}` })),
    producer.send({ topic: totals, key: "a", value: '{"SHOP":"a","N":2,"KSQL_AGG_VARIABLE_0":3}' }),
    producer.send({ topic: kinds, key: "a", value: '{"KSQL_AGG_VARIABLE_0":[7],"KSQL_AGG_VARIABLE_1":2}' }),
  ]);
  const read = [
    { topic: "sales", partition: 0, offset: 2 },
    { topic: "shops", partition: 0, offset: 1 },
  ];
  for (const id of ["CSAS_COPY_3", "CTAS_TOTALS_5", "CTAS_KINDS_7", "CSAS_PLACED_9"])
    await admin.alterGroupOffsets(groupOf(id), read.slice(0, id.includes("PLACED") ? 2 : 1));
}

test(
  "an import continues each query without losing or repeating a record",
  async () => {
    await leaveOldService();
    await leaveOlderState();
    const command = ["import", "--service-id", "old_", "--registry", registry.url];
    const traces = async () => [
      // The first server may still be deleting the topics of its last query.
      (await admin.listTopics()).flatMap(({ name }) => (name.includes("first_") ? [] : name)).sort(),
      (await admin.listGroups()).filter(({ groupId }) => groupId.includes("old_")).length,
    ];
    const commandsEnd = () => admin.listOffsets([{ topic: commandTopic, partition: 0, spec: "latest" }]);
    const before = await traces();
    {
      await using running = new Consumer({
        bootstrapServers: broker.bootstrap,
        groupId: groupOf("CSAS_COPY_3"),
        autoCommit: false,
      });
      running.subscribe(["sales"]);
      for await (const _ of running.messages()) break;
      expect((await ksql(...command, "--yes")).error).toContain("still run");
    }
    const { queries } = JSON.parse(await output(...command, "--json")) as { queries: Record<string, string>[] };
    expect(queries.map(({ how, id }) => `${id} ${how}`)).toEqual([
      "CSAS_COPY_3 offsets",
      "CTAS_TOTALS_5 state",
      "CTAS_KINDS_10 rebuild",
      "CSAS_PLACED_11 rebuild",
      "CST_KEPT_1 state",
      "CTAS_TAPPED_8 state",
    ]);
    expect(await traces()).toEqual(before);
    const end = await commandsEnd();
    await output(...command, "--yes");
    expect((await ksql(...command, "--yes")).error).toContain("only once");
    await startServer("old_");
    await expect.poll(() => rows("SELECT * FROM totals"), patiently).toEqual(['{"SHOP":"a","TOTAL":7}']);
    await expect.poll(() => rows("SELECT * FROM kinds"), patiently).toEqual(['{"SHOP":"a","D":3,"C":3}']);
    await expect.poll(() => rows("SELECT n FROM copy"), patiently).toEqual(['{"N":4}']);
    await expect.poll(() => rows("SELECT n, city FROM placed"), patiently).toEqual(['{"N":4,"CITY":"Ulm"}']);
    await expect.poll(() => rows("SELECT * FROM kept"), patiently).toEqual(['{"ID":"z","CITY":"Hof"}']);
    await expect.poll(() => rows("SELECT * FROM tapped"), patiently).toEqual(['{"N":9,"C":41}']);
    expect(await commandsEnd()).toEqual(end);
  },
  timeoutMs,
);
