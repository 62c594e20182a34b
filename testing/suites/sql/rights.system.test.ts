// Tests that the users of a SQL gateway reach only what their own rights allow.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Consumer, Producer } from "@blumfeld/client";
import { connectors } from "@blumfeld/connectors";
import type { Logger } from "@blumfeld/core/base";
import { type RunningService, startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql";
import { GatewayClient } from "@blumfeld/sql/client";
import { afterAll, describe, expect, test } from "vitest";
import {
  basicOf,
  passwordOf,
  type SecuredCluster,
  startSecuredCluster,
} from "../../support/service/secured-cluster.ts";

const root = realpathSync(mkdtempSync(join(tmpdir(), "blumfeld-sql-rights-")));
const cluster = await startSecuredCluster(["alice", "bob", "carol", "dora", "erik", "fay", "gus"]);
const logged: string[] = [];
const log = (fields: object, message: string) =>
  void logged.push(JSON.stringify([fields, message], (_, value) => (value instanceof Error ? value.message : value)));
const logger: Logger = { debug: log, info: log, warn: log, error: log, child: () => logger };

/** Stands for a registry, and notes the login of each request. */
async function startRegistry() {
  const logins: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    logins.push(request.headers.authorization);
    const isKnown = request.method === "POST" || request.url!.startsWith("/schemas/ids/");
    response
      .writeHead(isKnown ? 200 : 404)
      .end(isKnown ? '{"id":1,"schema":"{}"}' : '{"error_code":40401,"message":"none"}');
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { logins, address, close: () => server.close().closeAllConnections() };
}
const [registry, otherRegistry] = await Promise.all([startRegistry(), startRegistry()]);

async function startGateway(properties: Record<string, string>, on: SecuredCluster = cluster) {
  const service: RunningService = await startService(sqlServiceOf(connectors), {
    bootstrapServers: on.broker.bootstrap,
    port: 0,
    logger,
    properties: { ...on.serviceProperties("client."), ...properties },
  });
  const fetchAs = (user: string) => (url: string, init: RequestInit) =>
    fetch(url, { ...init, headers: { ...init.headers, authorization: basicOf(user) } });
  const call = async (user: string, method: string, path: string, body?: unknown) => {
    const response = await fetchAs(user)(service.url + path, { method, body: JSON.stringify(body) });
    return { status: response.status, text: await response.text() };
  };
  const job = async (user: string, id: string) => JSON.parse((await call(user, "GET", `/jobs/${id}`)).text);
  return {
    service,
    call,
    job,
    /** Opens a session. The returned function runs statements, and returns the rows of the last one. */
    async open(user: string, settings: Record<string, string> = {}) {
      const client = await GatewayClient.open({ url: service.url, fetch: fetchAs(user) as never }, settings);
      return async (...statements: string[]): Promise<string[]> => {
        let rows: string[] = [];
        for (const statement of statements) {
          rows = [];
          for await (const page of client.run(statement)) rows.push(...page.rows.map(({ fields }) => fields.join()));
        }
        return rows;
      };
    },
    async until(user: string, id: string, isReached: (found: Awaited<ReturnType<typeof job>>) => boolean) {
      for (; ; await sleep(50)) {
        const found = await job(user, id);
        if (isReached(found)) return found;
      }
    },
  };
}

const gateway = await startGateway({
  "state.dir": `${root}/state`,
  // As a spare, it could take over the jobs of the gateways that one of the tests stops.
  "sql-gateway.group.id": "shared",
  "sql-gateway.catalog.dir": `${root}/catalog`,
  "sql-gateway.functions.enable": "true",
  "schema.registry.url": `http://${registry.address}`,
  "schema.registry.basic.auth.credentials.source": "SASL_INHERIT",
});
const producer = new Producer(cluster.as("admin"));
afterAll(async () => {
  await Promise.all([gateway.service.close(), producer.close()]);
  await cluster.close();
  for (const each of [registry, otherRegistry]) each.close();
  rmSync(root, { recursive: true, force: true });
});

const batch = { "execution.runtime-mode": "batch", "table.dml-sync": "true" };
const refused = (message: string) => ({ status: 403, message: expect.stringContaining(message) });
const table = (name: string, options: Record<string, string>, columns = "(line STRING)") =>
  `CREATE TEMPORARY TABLE ${name} ${columns} WITH (${Object.entries(options).map(([key, value]) => `'${key}' = '${value}'`)})`;
const topicTable = (name: string, topic: string, more: Record<string, string> = {}) =>
  table(name, {
    connector: "kafka",
    topic,
    format: "raw",
    "properties.bootstrap.servers": cluster.broker.bootstrap,
    ...more,
  });
const endless = [
  table("ticks", { connector: "datagen", "rows-per-second": "1" }),
  table("nowhere", { connector: "blackhole" }),
];

async function createTopic(topic: string, ...values: string[]): Promise<void> {
  await cluster.admin.createTopics([{ name: topic, partitions: 2 }]);
  await produce(topic, ...values);
}

const produce = (topic: string, ...values: string[]) =>
  producer.send(values.map((value, at) => ({ topic, partition: at % 2, value })));

/** The committed records of a topic, up to the first with this value. */
async function recordsUntil(topic: string, last: string): Promise<string[]> {
  await using consumer = new Consumer({
    ...cluster.as("admin"),
    autoOffsetReset: "earliest",
    isolationLevel: "read_committed",
  });
  consumer.assign([{ topic, partition: 0 }]);
  const values: string[] = [];
  for await (const { value } of consumer) if (values.push(String(value)) > 0 && String(value) === last) break;
  return values;
}

const textBelow = (folder: string): string =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), "latin1"))
    .join();

describe.concurrent("a SQL gateway with logins", () => {
  test("has the topics that a user may use as tables, however a statement names them", async () => {
    await Promise.all([createTopic("a-in", "one", "two"), createTopic("a-out"), createTopic("a-secret", "salary")]);
    await cluster.add(
      "allow alice read topic:a-in",
      "allow alice write topic:a-out",
      "allow alice describe topic:a-secret",
    );
    const run = await gateway.open("alice", batch);
    expect((await run("SHOW TABLES")).filter((name) => name.startsWith("a-"))).toEqual(["a-in", "a-out"]);
    expect((await run("SELECT `value` FROM `a-in`")).sort()).toEqual(["one", "two"]);
    expect((await run("SHOW CREATE TABLE `a-in`")).join()).not.toContain("sasl");
    const [id] = await run("INSERT INTO `a-out` SELECT `value` FROM `a-in`");
    expect(await gateway.job("alice", id!)).toMatchObject({ state: "FINISHED" });

    await run(
      topicTable("t", "a-in", {
        "scan.bounded.mode": "latest-offset",
        "properties.security.protocol": "SASL_PLAINTEXT",
      }),
    );
    expect(await run("SELECT COUNT(*) FROM t")).toEqual(["2"]);
    for (const statement of [
      "SELECT * FROM `a-secret`",
      "DESCRIBE `a-secret`",
      "SELECT * FROM t /*+ OPTIONS('topic' = 'a-secret') */",
    ])
      await expect(run(statement)).rejects.toMatchObject(refused("no read permission on topic a-secret"));
    await expect(run("INSERT INTO t VALUES ('x')")).rejects.toMatchObject(refused("no write permission on topic a-in"));
    await run(
      table("p", {
        connector: "kafka",
        "topic-pattern": "a-(in|secret)",
        format: "raw",
        "scan.bounded.mode": "latest-offset",
        "properties.bootstrap.servers": cluster.broker.bootstrap,
      }),
    );
    await expect(run("SELECT * FROM p")).rejects.toMatchObject({ status: 403 });
    await cluster.audited({ principal: "User:alice", service: "sql", resource: "a-secret", allowed: false });
  });

  test("keeps sessions and jobs to their users", async () => {
    const { call } = gateway;
    const session = `/v3/sessions/${JSON.parse((await call("bob", "POST", "/sessions")).text).sessionHandle}`;
    const { operationHandle } = JSON.parse(
      (await call("bob", "POST", `${session}/statements`, { statement: "SELECT 1" })).text,
    );
    for (const user of ["carol", "admin"])
      for (const route of ["GET ", "DELETE ", "POST /statements", `GET /operations/${operationHandle}/result/0`]) {
        const [method, path] = route.split(" ");
        expect((await call(user, method!, session + path)).status).toBe(403);
      }

    await cluster.add(`allow * all file:${root}/savepoints/*`);
    const folder = { "execution.checkpointing.savepoint-dir": `${root}/savepoints` };
    const bob = await gateway.open("bob", { ...folder, "pipeline.name": "shop-1" });
    const carol = await gateway.open("carol", folder);
    const insert = "INSERT INTO nowhere SELECT * FROM ticks WHERE line <> 'x://bob:hunter22@db'";
    const [id] = await bob(...endless, insert);
    expect((await carol("SHOW JOBS")).join() + (await call("carol", "GET", "/jobs/overview")).text).not.toContain(id);
    await expect(carol(`DESCRIBE JOB '${id}'`)).rejects.toMatchObject(refused(`describe permission on job ${id}`));
    await cluster.add("allow carol describe job:shop-*");
    expect((await carol(`DESCRIBE JOB '${id}'`)).join()).toContain("shop-1,RUNNING");
    for (const user of ["carol", "admin"]) expect((await gateway.job(user, id!)).statement).toContain("bob:******@db");
    expect((await gateway.job("bob", id!)).statement).toBe(insert);
    await expect(carol(`STOP JOB '${id}'`)).rejects.toMatchObject(refused("alter permission on job shop-1"));
    expect((await call("carol", "PATCH", `/jobs/${id}`)).status).toBe(403);
    expect((await call("bob", "POST", `/jobs/${id}/stop`, { targetDirectory: root })).status).toBe(403);

    const [savepoint] = await bob(`STOP JOB '${id}' WITH SAVEPOINT`);
    const state = table("state", { connector: "filesystem", path: `${root}/savepoints`, format: "raw" });
    await expect(carol(state, "SELECT * FROM state")).rejects.toMatchObject(refused("has the state of jobs"));
    await carol(...endless, `SET 'execution.state-recovery.path' = '${savepoint}'`);
    await expect(carol(insert)).rejects.toMatchObject(refused("alter permission on job shop-1"));
    await cluster.add(`allow carol alter job:${id}`);
    const [resumed] = await carol(insert);
    await expect(bob(`STOP JOB '${resumed}'`)).rejects.toMatchObject({ status: 403 });
    await carol(`STOP JOB '${resumed}'`);
    for (const operation of ["CREATE", "ALTER"])
      await cluster.audited({ principal: "User:bob", operation, resource: "shop-1", allowed: true });
  });

  test("uses files, hosts, config providers and functions only with a right", async () => {
    const own = `${root}/dora`;
    const secret = `${root}/private`;
    for (const folder of [`${own}/in`, `${own}/linked`, `${secret}/deep`]) mkdirSync(folder, { recursive: true });
    writeFileSync(`${own}/in/a`, "mine\n");
    writeFileSync(`${secret}/a`, "private\n");
    writeFileSync(`${secret}/f.mjs`, "throw new Error('was loaded');");
    symlinkSync(`${secret}/a`, `${own}/linked/a`);
    symlinkSync(`${secret}/new`, `${own}/dangling`);
    symlinkSync(`${secret}/deep`, `${own}/deep`);
    await cluster.add(`allow dora all file:${own}/*`, `allow dora read file:${root}/state/*`, "allow dora all topic:d");
    await createTopic("d");
    const run = await gateway.open("dora", batch);
    expect(
      await run(table("f", { connector: "filesystem", path: `${own}/in`, format: "raw" }), "SELECT * FROM f"),
    ).toEqual(["mine"]);
    const hinted = (name: string, options: Record<string, string>) =>
      `SELECT * FROM ${name} /*+ OPTIONS(${Object.entries(options).map(([key, value]) => `'${key}' = '${value}'`)}) */`;
    await run(
      topicTable("k", "d"),
      table("j", { connector: "jdbc", url: `jdbc:sqlite:${secret}/db`, "table-name": "t" }),
      table("c", { connector: "connect", "connector.class": "FileStreamSource", file: `${secret}/a` }),
      table("e", { connector: "elasticsearch-7", hosts: "http://127.0.0.1:9", index: "i" }),
      table("cdc", {
        connector: "postgres-cdc",
        hostname: "127.0.0.1",
        port: "9",
        username: "u",
        password: "p",
        "database-name": "d",
        "schema-name": "s",
        "table-name": "t",
      }),
      table(
        "parts",
        { connector: "filesystem", path: `${own}/out`, format: "raw", "partition.default-name": "/../../../private" },
        "(line STRING, p STRING) PARTITIONED BY (p)",
      ),
      "CREATE TEMPORARY VIEW timed AS SELECT line, PROCTIME() AS now FROM f",
    );
    const provider = {
      "properties.config.providers": "x",
      "properties.config.providers.x.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
    };
    // biome-ignore lint/suspicious/noTemplateCurlyInString: this is a placeholder of a config provider.
    const placeholder = "${x:HOME}";
    const cases: [statement: string, complaint: string][] = [
      [hinted("f", { path: `${secret}/a` }), `${secret}/a`],
      [hinted("f", { path: `${own}/linked` }), `${secret}/a`],
      [hinted("f", { path: `${own}/deep/../a` }), `${secret}/a`],
      [hinted("f", { path: `${root}/state/x` }), "has the state of jobs"],
      [
        `CREATE TABLE made WITH ('connector' = 'filesystem', 'path' = '${secret}', 'format' = 'raw') AS SELECT 'x' AS line`,
        secret,
      ],
      ["SELECT * FROM j", `${secret}/db`],
      [hinted("j", { url: `jdbc:sqlite:${own}/dangling` }), `${secret}/new`],
      ["SELECT j.line FROM timed JOIN j FOR SYSTEM_TIME AS OF timed.now ON j.line = timed.line", `${secret}/db`],
      [hinted("j", { url: "jdbc:postgresql://127.0.0.1:9/d" }), "127.0.0.1:9"],
      ["SELECT * FROM c", `${secret}/a`],
      [hinted("c", { file: "" }), "standard input"],
      ["SELECT * FROM cdc", "127.0.0.1:9"],
      ["INSERT INTO e VALUES ('x')", "127.0.0.1:9"],
      [hinted("k", { "properties.bootstrap.servers": "127.0.0.1:9" }), "127.0.0.1:9"],
      [hinted("k", { "properties.ssl.keystore.location": `${secret}/a` }), `${secret}/a`],
      [hinted("k", { format: "avro-confluent", "avro-confluent.url": "http://127.0.0.1:9" }), "127.0.0.1:9"],
      [`EXPLAIN ${hinted("k", { ...provider, "properties.client.id": placeholder })}`, "config-provider env:HOME"],
      [`CREATE TEMPORARY FUNCTION g AS '${secret}/f.mjs#g'`, `function ${secret}/f.mjs`],
      [`CREATE CATALOG c WITH ('type' = 'file', 'path' = '${secret}')`, secret],
    ];
    await run("SET 'execution.runtime-mode' = 'streaming'");
    for (const [statement, complaint] of cases) await expect(run(statement), statement).rejects.toThrow(complaint);
    await run("INSERT INTO parts VALUES ('x', CAST(NULL AS STRING))");
    expect(readdirSync(`${own}/out`)).toContain("p=%2F..%2F..%2F..%2Fprivate");
    for (const setting of ["io.tmp.dirs", "execution.checkpointing.dir", "execution.state-recovery.path"]) {
      await expect(run(`SET '${setting}' = '${secret}'`, "INSERT INTO k VALUES ('x')")).rejects.toMatchObject(
        refused(setting),
      );
      await run(`RESET '${setting}'`);
    }
    expect(readdirSync(secret).sort()).toEqual(["a", "deep", "f.mjs"]);
    expect(await run("SHOW TABLES")).not.toContain("made");
    await cluster.add(`allow dora read function:${secret}/*`, `allow dora read host:${otherRegistry.address}`);
    await expect(run(`CREATE TEMPORARY FUNCTION g AS '${secret}/f.mjs#g'`)).rejects.toThrow("was loaded");

    await run(topicTable("r", "d", { format: "avro-confluent" }), "INSERT INTO r VALUES ('x')");
    await run(`INSERT INTO r /*+ OPTIONS('avro-confluent.url' = 'http://${otherRegistry.address}') */ VALUES ('x')`);
    expect(new Set(registry.logins.map((login) => login?.split(" ")[0]))).toEqual(new Set(["KafkaDelegationToken"]));
    expect(otherRegistry.logins).toEqual([undefined]);
  });

  test("stores tables for each user, and lets only administrators change the shared ones", async () => {
    const erik = await gateway.open("erik");
    const carol = await gateway.open("carol");
    const admin = await gateway.open("admin");
    const create = (name: string, more: string) => `CREATE TABLE ${name} (n INT) WITH ('connector' = 'jdbc'${more})`;
    writeFileSync(`${root}/catalog/default_database.shared.table.sql`, create("shared", ""));
    writeFileSync(`${root}/catalog/default_database.locked.table.sql`, create("locked", ", 'password'='p'"));
    await erik(create("mine", ", 'url' = 'jdbc:mysql://db/d?password=hunter22'"));
    const stored = async (run: typeof erik) =>
      (await run("SHOW TABLES")).filter((name) => /^(mine|shared|locked)$/.test(name));
    expect(await stored(await gateway.open("erik"))).toEqual(["mine", "shared"]);
    expect([await stored(carol), await stored(admin)]).toEqual([["shared"], ["locked", "shared"]]);
    expect((await erik("SHOW CREATE TABLE mine")).join()).toContain("password=******");
    for (const statement of ["DROP TABLE shared", "ALTER TABLE shared SET ('url' = 'x')"])
      await expect(carol(statement)).rejects.toMatchObject(refused("only an administrator"));
    await admin("DROP TABLE shared");
    expect(await stored(erik)).toEqual(["mine"]);
  });

  test("continues a job as its owner, and ends it without a loss when a right or its user is gone", async () => {
    const directory = `${root}/moved`;
    await Promise.all([createTopic("f-in", "1", "2"), cluster.admin.createTopics([{ name: "f-out", partitions: 1 }])]);
    await cluster.add(
      "allow fay read topic:f-in",
      "allow fay all topic:f-out",
      "allow fay write transactional-id:fay-*",
      "allow fay read group:fay-*",
    );
    const copy = [
      topicTable("i", "f-in"),
      topicTable("o", "f-out", { "sink.delivery-guarantee": "exactly-once", "sink.transactional-id-prefix": "fay" }),
      "INSERT INTO o SELECT * FROM i",
    ];
    const settings = { "execution.checkpointing.interval": "500 ms", "parallelism.default": "2" };
    // The first client that needs the coordinators' topics must be allowed to create them.
    await using ofAdmin = new Producer({ ...cluster.as("admin"), transactionalId: "first" });
    await Promise.all([ofAdmin.initTransactions(), cluster.admin.listGroupOffsets("first")]);
    const withoutLogins = await startGateway({
      "state.dir": directory,
      "sql-gateway.group.id": "moved",
      "authentication.method": "NONE",
    });
    const [ofNobody] = await (await withoutLogins.open("fay"))(...endless, "INSERT INTO nowhere SELECT * FROM ticks");
    await withoutLogins.service.close();
    const first = await startGateway({ "state.dir": directory });
    const foreign = copy.map((statement) => statement.replace("'fay'", "'other'"));
    await expect((await first.open("fay"))(...foreign)).rejects.toMatchObject(refused("transactional-id other-*"));
    const [id] = await (await first.open("fay", settings))(...copy);
    const [ofGus] = await (await first.open("gus"))(...endless, "INSERT INTO nowhere SELECT * FROM ticks");
    await Promise.all(["1", "2"].map((value) => recordsUntil("f-out", value)));
    await first.service.close();
    expect(textBelow(directory)).not.toContain(passwordOf("fay"));

    const second = await startGateway({ "state.dir": directory });
    await using _ = second.service;
    expect((await second.call("gus", "PATCH", `/jobs/${id}`)).status).toBe(403);
    await cluster.add(`allow fay alter job:${ofNobody}`);
    expect((await second.call("fay", "PATCH", `/jobs/${ofNobody}`)).text).toContain("it has no owner");
    expect(await second.job("admin", ofNobody!)).toMatchObject({ state: "RUNNING" });
    await produce("f-in", "3");
    await recordsUntil("f-out", "3");
    await second.until("fay", id!, (job) => job.checkpoint.checkpoint > 0);
    const query = (await second.open("gus"))(...endless, "SELECT * FROM ticks").catch((error: unknown) => error);
    while (!(await second.call("admin", "GET", "/jobs/overview")).text.includes('"SELECT * FROM ticks'))
      await sleep(50);
    await Promise.all([cluster.remove("allow fay read topic:f-in"), cluster.deleteUser("gus")]);
    const failed = await second.until("fay", id!, (job) => job["kept-checkpoint"] !== null);
    expect(failed).toMatchObject({ state: "FAILED", error: expect.stringContaining("f-in") });
    await produce("f-in", "4");
    await cluster.add("allow fay read topic:f-in");
    await (await second.open("fay", { ...settings, "execution.state-recovery.path": failed["kept-checkpoint"] }))(
      ...copy,
    );
    expect((await recordsUntil("f-out", "4")).sort()).toEqual(["1", "2", "3", "4"]);

    await second.until("admin", ofGus!, (job) => job.state === "FAILED");
    await cluster.audited({ principal: "User:gus", operation: "RUN", allowed: false });
    expect(await query).toBeInstanceOf(Error);
    while (!logged.some((line) => /gus.*a SQL session ends/.test(line))) await sleep(50);
  });

  test("runs queries, but no jobs, on a cluster without delegation tokens; a list opens its folders to all", async () => {
    const plain = await startSecuredCluster(["alice"], { "delegation.token.secret.key": null });
    const { open, service } = await startGateway({ "sql-gateway.folders": `${root}/listed` }, plain);
    try {
      await plain.admin.createTopics([{ name: "t", partitions: 1 }]);
      await plain.add("allow alice all topic:t");
      const alice = await open("alice", batch);
      const admin = await open("admin", batch);
      await admin("INSERT INTO t VALUES ('x')");
      expect(await alice("SELECT `value` FROM t")).toEqual(["x"]);
      await expect(alice("INSERT INTO t VALUES ('y')")).rejects.toMatchObject(refused("delegation.token.secret.key"));
      const files = (path: string) => table(path, { connector: "filesystem", path: `${root}/${path}`, format: "raw" });
      await admin(files("listed"), files("unlisted"), "INSERT INTO listed VALUES ('z')");
      await expect(admin("INSERT INTO unlisted VALUES ('z')")).rejects.toMatchObject(refused("sql-gateway.folders"));
      expect(await alice(files("listed"), "SELECT * FROM listed")).toEqual(["z"]);
      expect(existsSync(`${root}/unlisted`)).toBe(false);
    } finally {
      await service.close();
      await plain.close();
    }
  });
});
