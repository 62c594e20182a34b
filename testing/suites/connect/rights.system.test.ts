// Tests Connect on a cluster with logins: owners, the rights of routes, secrets, places, and withdrawn rights.

import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { Consumer, Producer } from "@blumfeld/client";
import { type Config, startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import type { Logger } from "@blumfeld/core/base";
import { registryService } from "@blumfeld/registry";
import { startService } from "@blumfeld/service";
import { afterAll, describe, test, vi } from "vitest";
import { basicOf, passwordOf, startSecuredCluster } from "../../support/service/secured-cluster.ts";

const folder = realpathSync(mkdtempSync(join(tmpdir(), "connect-rights-")));
const users = ["olga", "walter", "vera", "guest", "dora", "fred", "tom", "rita", "eve", "mia"];
const cluster = await startSecuredCluster(users, {
  "transaction.state.log.num.partitions": "1",
  "offsets.topic.num.partitions": "1",
});
const bootstrapServers = cluster.broker.bootstrap;
for (const user of users) mkdirSync(join(folder, user));
for (const user of users.filter((user) => user !== "guest"))
  await cluster.add(
    ...["read", "write", "create"].map((operation) => `allow ${user} ${operation} topic:${user}-*`),
    `allow ${user} read group:connect-${user}-*`,
    `allow ${user} all file:${folder}/${user}/*`,
  );
await cluster.admin.createTopics([{ name: "payroll", partitions: 1 }]);
const producer = new Producer(cluster.as("admin"));
await producer.send({ topic: "payroll", value: "a secret row" });
writeFileSync(join(folder, "worker.properties"), "password=of-the-worker\n");

const logged: string[] = [];
const note = (fields: object, message: string): void =>
  void logged.push(`${message} ${inspect(fields, { depth: 5, breakLength: Number.POSITIVE_INFINITY })}`);
const logger: Logger = { debug: note, info: note, warn: note, error: note, child: () => logger };
const text = "org.apache.kafka.connect.storage.StringConverter";
const registry = await startService(registryService, {
  bootstrapServers,
  port: 0,
  properties: cluster.serviceProperties("kafkastore."),
});

const startWorker = (group: string, properties: Config = {}) =>
  startConnect({
    bootstrapServers,
    port: 0,
    plugins: connectors,
    logger,
    properties: {
      ...cluster.serviceProperties(),
      "group.id": group,
      "config.storage.topic": `${group}-configs`,
      "status.storage.topic": `${group}-status`,
      "status.storage.partitions": 1,
      "offset.storage.topic": `${group}-offsets`,
      "offset.storage.partitions": 1,
      "offset.flush.interval.ms": 100,
      "heartbeat.interval.ms": 200,
      "scheduled.rebalance.max.delay.ms": 0,
      "blumfeld.task.restart.delay.ms": 1000,
      "blumfeld.task.restart.delay.max.ms": 1000,
      "blumfeld.task.restarts.max": 1000,
      "key.converter": text,
      "value.converter": text,
      "config.providers": "file",
      "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
      "blumfeld.connector.placeholders": `file:${folder}/shared.*`,
      "schema.registry.url": registry.url,
      "schema.registry.basic.auth.credentials.source": "USER_INFO",
      "schema.registry.basic.auth.user.info": `service:${passwordOf("service")}`,
      ...properties,
    },
  });
const leader = await startWorker("workers");
const follower = await startWorker("workers");
afterAll(async () => {
  await Promise.all([follower.close(), leader.close(), producer.close()]);
  await registry.close();
  await cluster.close();
  rmSync(folder, { recursive: true });
});

const until = <Result>(check: () => Result | Promise<Result>) =>
  vi.waitUntil(check, { timeout: 180_000, interval: 200 });

/** Sends a request such as `GET /connectors`, again while the workers rebalance. */
async function ask(user: string, request: string, body?: unknown, { url } = follower) {
  const [method, path] = request.split(" ") as [string, string];
  const headers = { authorization: basicOf(user), "content-type": "application/json" };
  return (await until(async () => {
    const response = await fetch(url + path, { method, headers, ...(body ? { body: JSON.stringify(body) } : {}) });
    const answer = { status: response.status, text: await response.text() };
    return !answer.text.includes("Send the request again") && answer;
  })) as { status: number; text: string };
}

async function create(user: string, name: string, config: Config, worker = follower): Promise<void> {
  const { status, text } = await ask(user, "POST /connectors", { name, config }, worker);
  if (status !== 201) throw new Error(`${status} ${text}`);
}

const statusHas = (name: string, part: RegExp, worker = follower) =>
  until(async () => part.test((await ask("admin", `GET /connectors/${name}/status`, undefined, worker)).text));

function source(user: string, name: string, lines = "one\n"): Config {
  writeFileSync(join(folder, user, name), lines);
  return { "connector.class": "FileStreamSource", file: join(folder, user, name), topic: `${user}-${name}` };
}

const sink = (user: string, topics: string): Config => ({
  "connector.class": "FileStreamSink",
  file: join(folder, user, `${topics}.out`),
  topics,
});
const linesOf = ({ file }: Config): string => (existsSync(file!) ? readFileSync(file!, "utf8") : "");

async function firstValues(topic: string, count: number): Promise<string[]> {
  await until(async () => (await cluster.admin.listTopics()).some(({ name }) => name === topic));
  await using consumer = new Consumer({ ...cluster.as("admin"), isolationLevel: "read_committed" });
  consumer.assign([{ topic, partition: 0, startAt: "beginning" }]);
  const values: string[] = [];
  for await (const message of consumer) if (values.push(message.valueText()!) === count) break;
  return values;
}

describe.concurrent("Connect with logins", () => {
  test("a configuration needs its owner's rights for all that it leads to", async ({ expect }) => {
    const own = sink("olga", "olga-in");
    const jdbc = (url: string) => ({ "connector.class": "JdbcSink", "connection.url": url });
    const avro = { "value.converter": "io.confluent.connect.avro.AvroConverter" };
    const s3 = { "connector.class": "S3Sink", "s3.bucket.name": "b", "store.url": "http://127.0.0.1:1" };
    const ofWorker = join(folder, "worker.properties");
    await cluster.add("allow olga read host:127.0.0.1:1", `allow olga read config-provider:file:${folder}/olga/*`);
    const cases: [Config, string][] = [
      [{ topics: "payroll" }, "read permission on topic payroll"],
      [{ "consumer.override.group.id": "others" }, "read permission on group others"],
      [{ "errors.deadletterqueue.topic.name": "workers-configs" }, "write permission on topic workers-configs"],
      [{ file: `${folder}/olga/../vera/x` }, `${folder}/vera/x, on which User:olga has no write permission`],
      [{ file: `${folder}/olga/link/../x` }, "has .. in a path"],
      [
        { note: `\${file:${folder}/olga/../worker.properties:password}` },
        `config-provider file:${folder}/olga/../worker`,
      ],
      [{ "consumer.override.config.providers": "own" }, "only an administrator's connector"],
      [{ "consumer.override.ssl.keystore.location": ofWorker }, "no read permission"],
      [{ "consumer.override.sasl.jaas.config": "Krb5LoginModule required useTicketCache=true;" }, "a ticket"],
      [{ "consumer.override.bootstrap.servers": "127.0.0.1:2" }, "127.0.0.1:2, on which"],
      [{ ...avro, "value.converter.schema.registry.url": "http://127.0.0.1:2" }, "127.0.0.1:2, on which"],
      [
        { ...avro, "value.converter.schema.registry.proxy.host": "127.0.0.1", "value.converter.proxy.port": "2" },
        ":2, on",
      ],
      [jdbc("jdbc:postgresql://127.0.0.1:2,user@127.0.0.1:1/shop?password=p"), "127.0.0.1:2, on which"],
      [jdbc(`jdbc:mysql://127.0.0.1:1/shop?serverSslCert=${ofWorker}`), "no read permission"],
      [jdbc(`jdbc:sqlite:${folder}/other.db`), "no write permission"],
      [{ ...jdbc(`jdbc:sqlite:${own.file}`), "connector.class": "JdbcSource", query: "PRAGMA user_version" }, "SELECT"],
      [{ "connector.class": "PostgresCdc", "database.hostname": "127.0.0.1", "database.port": "2" }, ":2, on which"],
      [{ "connector.class": "MysqlCdc", "database.hostname": folder }, "something other than a host"],
      [{ ...s3, "aws.access.key.id": "dummy" }, "config-provider aws:credentials"],
    ];
    for (const [change, complaint] of cases) {
      const config = { ...own, name: "olga-refused", ...change } as Config;
      for (const path of [
        "/connectors/olga-refused/config",
        `/connector-plugins/${config["connector.class"]}/config/validate`,
      ])
        expect(await ask("olga", `PUT ${path}`, config)).toEqual({
          status: 403,
          text: expect.stringContaining(complaint),
        });
    }
    expect((await ask("olga", "PUT /connectors/olga-refused/config", { ...own, file: "" })).status).toBe(403);
    const tried = (config: Config, user = "olga") =>
      ask(user, "PUT /connector-plugins/FileStreamSink/config/dry-run", { name: "x", ...config });
    expect((await tried({ ...own, topics: "payroll" })).status).toBe(403);
    expect(await tried({ ...own, topics: "", "topics.regex": "pay.*" })).toEqual({ status: 200, text: "[]" });
    expect((await tried({ ...own, topics: "payroll" }, "admin")).text).toContain("a secret row");
    await cluster.audited({
      principal: "User:olga",
      resourceType: "TOPIC",
      resource: "payroll",
      service: "connect",
      allowed: false,
    });
  });

  const closed = "127.0.0.1:2";
  const others = join(folder, "vera");
  const amqp = { "rabbitmq.host": "127.0.0.1", "rabbitmq.port": "2" };
  test.for<[string, Config, string]>([
    ["MongodbCdc", { "mongodb.connection.string": `mongodb://u:p@${closed}` }, closed],
    ["MongodbCdc", { "mongodb.hosts": `rs0/${closed}` }, closed],
    ["MongoSource", { "connection.uri": `mongodb://127.0.0.1:1,${closed}` }, closed],
    ["MongoSink", { "connection.uri": `mongodb://127.0.0.1:1/?tlsCAFile=${others}/ca` }, "no read permission"],
    ["MongoSink", { "connection.uri": "mongodb://127.0.0.1:1/?proxyHost=127.0.0.1" }, "names a proxy"],
    ["RedisSink", { "redis.hosts": closed }, closed],
    ["RedisSink", { "redis.hosts": "127.0.0.1:1", "redis.ssl.keystore.path": `${others}/key` }, "no read permission"],
    ["RabbitMQSource", amqp, closed],
    ["RabbitMQSink", amqp, closed],
    ["HttpSource", { url: `http://${closed}` }, closed],
    ["HttpSource", { url: "http://127.0.0.1:1", "oauth2.token.url": `http://${closed}` }, closed],
    ["Datagen", { "schema.filename": `${others}/schema` }, "no read permission"],
    ["Datagen", { "kafka.topic": "payroll" }, "write permission on topic payroll"],
    ["SpoolDirCsvSource", { "input.path": others }, "no read permission"],
    ["SpoolDirJsonSource", { "error.path": others }, "no write permission"],
    ["IcebergSink", { "iceberg.catalog.uri": `http://${closed}` }, closed],
    ["IcebergSink", { "iceberg.tables.index-dir": others }, "no write permission"],
  ])("%s needs its owner's rights (%#)", async ([name, config, complaint], { expect }) => {
    await cluster.add("allow olga read host:127.0.0.1:1");
    const response = await ask("olga", "PUT /connectors/olga-other/config", { "connector.class": name, ...config });
    expect(response).toEqual({ status: 403, text: expect.stringContaining(complaint) });
  });

  test("routes need a right on the connector, and secrets stay with the owner", async ({ expect }) => {
    const secrets = { "connection.password": "first-password", "jdbc.url": "jdbc:x://u:second-password@127.0.0.1/d" };
    const config = { ...source("olga", "owned"), ...secrets, "blumfeld.owner": "admin" };
    await create("olga", "olga-owned", config);
    await statusHas("olga-owned", /"id":0,"state":"RUNNING"/);
    const path = "/connectors/olga-owned";
    for (const { method, path: route } of follower.routes.filter(({ path }) => /:connector|^\/admin/.test(path))) {
      const request = `${method} ${route.replace(":connector", "olga-owned").replace(/:\w+/, "0")}`;
      expect([request, (await ask("guest", request, /^P/.test(method) ? config : undefined)).status]).toEqual([
        request,
        403,
      ]);
    }
    for (const list of ["/connectors?expand=info&expand=status", "/metrics"])
      for (const worker of [leader, follower])
        expect((await ask("guest", `GET ${list}`, undefined, worker)).text).not.toContain("olga-owned");
    await cluster.add("allow vera describe connector:olga-owned", "allow walter write connector:olga-owned");
    await until(async () => (await ask("vera", `GET ${path}`)).status === 200);
    for (const shown of [path, `${path}/config`, `${path}/tasks`, "/connectors?expand=info"]) {
      expect((await ask("olga", `GET ${shown}`)).text).toMatch(/first-password.*second-password/);
      for (const user of ["vera", "admin"]) {
        const { text } = await ask(user, `GET ${shown}`);
        expect(text).toContain("u:******@");
        expect(text).not.toMatch(/(first|second)-password/);
      }
    }
    expect((await ask("vera", `PUT ${path}/pause`)).status).toBe(403);

    const hidden = JSON.parse((await ask("admin", `GET ${path}/config`)).text);
    expect((await ask("admin", `PUT ${path}/config`, { ...hidden, "batch.size": "5" })).status).toBe(200);
    expect(JSON.parse((await ask("olga", `GET ${path}`)).text)).toMatchObject({ owner: "User:olga", config: secrets });
    const elsewhere = { "database.hostname": "127.0.0.2" };
    expect((await ask("admin", `PUT ${path}/config`, { ...hidden, ...elsewhere })).status).toBe(400);
    expect((await ask("admin", `PATCH ${path}/config`, elsewhere)).status).toBe(400);
    expect((await ask("admin", "PUT /connectors/copy/config", { ...hidden, name: "copy" })).status).toBe(400);

    const walters = source("walter", "taken");
    expect((await ask("walter", `PATCH ${path}/config`, walters)).text).toContain("send your own: connection.password");
    const removed = { "connection.password": null, "jdbc.url": null };
    expect((await ask("walter", `PATCH ${path}/config`, removed)).status).toBe(403);
    expect((await ask("walter", `PATCH ${path}/config`, { ...walters, ...removed })).text).toContain("User:walter");
    expect((await ask("walter", `GET ${path}/tasks`)).text).not.toContain("-password");
    expect(await firstValues("walter-taken", 1)).toEqual(["one"]);
    expect((await ask("olga", `GET ${path}`)).status).toBe(403);
    await cluster.audited({
      principal: "User:walter",
      resourceType: "CONNECTOR",
      resource: "olga-owned",
      allowed: true,
    });
    await ask("walter", `POST ${path}/resyncs`, { table: "public.pay" });
    await ask("admin", `DELETE ${path}/notices`);
    for (const what of ["table public.pay", "notices unchanged"])
      await cluster.audited({ event: "change", resource: "olga-owned", what });
  });

  test("a connector of an earlier release runs as the worker, and only administrators change it", async ({
    expect,
  }) => {
    const properties = { ...sink("vera", "payroll"), name: "old" };
    await cluster.add("allow vera all connector:old");
    await producer.send({ topic: "workers-configs", key: "connector-old", value: JSON.stringify({ properties }) });
    await until(() => linesOf(properties).includes("a secret row"));
    await until(async () => (await ask("vera", "GET /connectors/old")).status === 200);
    for (const request of ["PUT /connectors/old/pause", "PUT /connectors/old/config"])
      expect((await ask("vera", request, properties)).text).toContain("only an administrator may change it");
    const changed = await ask("admin", "PUT /connectors/old/config", properties);
    expect([changed.status, JSON.parse(changed.text).owner]).toEqual([200, undefined]);
  });

  test("a placeholder of the operator's list needs no right", async ({ expect }) => {
    writeFileSync(join(folder, "shared.properties"), "topic=olga-shared\n");
    await create("olga", "olga-shared", {
      ...source("olga", "shared"),
      topic: `\${file:${folder}/shared.properties:topic}`,
    });
    expect(await firstValues("olga-shared", 1)).toEqual(["one"]);
  });

  test("a password in a URL is neither logged nor shown in a trace", async ({ expect }) => {
    const url = "jdbc:x://u:third-password@127.0.0.1/d";
    await create("olga", "olga-trace", { ...sink("olga", "olga-trace"), file: `${folder}/olga/${url}` });
    await statusHas("olga-trace", /ENOENT.*u:\*{6}@/);
    expect(logged.join()).toMatch(/ENOENT.*\[hidden\]/);
    expect(logged.join()).not.toContain("third-password");
    expect((await ask("olga", "DELETE /connectors/olga-trace")).status).toBe(204);
  });

  test("the brokers refuse a routed topic, and errors.tolerance skips nothing for that", async ({ expect }) => {
    await create("tom", "tom-routed", {
      ...source("tom", "routed", "one\ntwo\n"),
      "errors.tolerance": "all",
      transforms: "route",
      "transforms.route.type": "org.apache.kafka.connect.transforms.RegexRouter",
      "transforms.route.regex": ".*",
      "transforms.route.replacement": "routed",
    });
    await cluster.add("allow tom describe topic:routed");
    await cluster.admin.createTopics([{ name: "routed", partitions: 1 }]);
    await until(() => logged.some((line) => /task has failed.*tom-routed.*records failed/s.test(line)));
    await cluster.add("allow tom write topic:routed");
    expect(await firstValues("routed", 2)).toEqual(["one", "two"]);
  });

  test("a client with a login of its own gets nothing of the worker's", async () => {
    await create("tom", "tom-login", {
      ...sink("tom", "payroll"),
      "consumer.override.sasl.mechanism": "SCRAM-SHA-512",
    });
    await statusHas("tom-login", /sasl.jaas.config is missing/);
    await ask("tom", "DELETE /connectors/tom-login");
  });

  test("clients that a connector creates itself log in to the worker's cluster as the owner", async ({ expect }) => {
    await cluster.add("allow mia all topic:heartbeats");
    await create("mia", "mia-beats", {
      "connector.class": "MirrorHeartbeatConnector",
      "source.cluster.alias": "here",
      "source.cluster.bootstrap.servers": bootstrapServers,
      "target.cluster.bootstrap.servers": bootstrapServers,
      "heartbeats.topic.replication.factor": "1",
    });
    expect(await firstValues("heartbeats", 1)).toHaveLength(1);
    await cluster.audited({ principal: "User:mia", resource: "heartbeats", allowed: true });
    await ask("mia", "DELETE /connectors/mia-beats");
  });

  test("converters reach the worker's registry as the owner", async ({ expect }) => {
    const denial = "deny rita write subject:rita-avro-value";
    await cluster.add(denial);
    const subject = { method: "POST", headers: { authorization: basicOf("rita"), "content-type": "application/json" } };
    const body = JSON.stringify({ schema: '"string"' });
    await until(
      async () =>
        (await fetch(`${registry.url}/subjects/rita-avro-value/versions`, { ...subject, body })).status === 403,
    );
    await create("rita", "rita-avro", {
      ...source("rita", "avro"),
      "errors.tolerance": "all",
      "value.converter": "io.confluent.connect.avro.AvroConverter",
    });
    await statusHas("rita-avro", /cannot be converted now.*User:rita/);
    await cluster.remove(denial);
    expect((await firstValues("rita-avro", 1))[0]).toContain("one");
  });

  test("a withdrawn right or a deleted owner fails the tasks, and nothing is lost", async ({ expect }) => {
    const doras = sink("dora", "dora-in");
    const freds = sink("fred", "fred-in");
    await cluster.admin.createTopics(["dora-in", "fred-in"].map((name) => ({ name, partitions: 1 })));
    const send = (value: string) => producer.send(["dora-in", "fred-in"].map((topic) => ({ topic, value })));
    await Promise.all([create("dora", "dora-sink", doras), create("fred", "fred-sink", freds), send("one")]);
    await until(() => linesOf(doras).includes("one") && linesOf(freds).includes("one"));
    const denial = `deny fred write file:${freds.file}`;
    await Promise.all([cluster.deleteUser("dora"), cluster.add(denial)]);
    await statusHas("dora-sink", /"id":0,"state":"FAILED".*User:dora has been deleted.*starts it again/);
    await statusHas("fred-sink", /"id":0,"state":"FAILED".*User:fred has no write permission.*starts it again/);
    await send("two");
    await cluster.remove(denial);
    await until(() => linesOf(freds).includes("two"));
    expect(linesOf(doras)).not.toContain("two");
  });

  test("an exactly-once source keeps its owner over a restart, and a foreign registry gets no login", async ({
    expect,
  }) => {
    const logins: (string | undefined)[] = [];
    const foreign = createServer((request, response) => {
      logins.push(request.headers.authorization);
      response.writeHead(401).end("{}");
    });
    await new Promise<void>((resolve) => foreign.listen(0, "127.0.0.1", resolve));
    const properties = {
      "exactly.once.source.support": "enabled",
      "schema.registry.url": `http://127.0.0.1:${(foreign.address() as AddressInfo).port}`,
    };
    const config = { ...source("eve", "once"), "offsets.storage.topic": "eve-offsets" };
    {
      await using worker = await startWorker("once", properties);
      const refusal = await ask("eve", "PUT /connectors/eve-once/config", source("eve", "once"), worker);
      expect(refusal.text).toMatch(/transactional-id once-eve-once-0.*topic once-offsets.*offsets.storage.topic/);
      await cluster.add("allow eve write transactional-id:once-eve-*");
      await until(async () => (await ask("eve", "PUT /connectors/eve-once/config", config, worker)).status === 201);
      await firstValues("eve-once", 1);
    }
    writeFileSync(join(folder, "eve", "once"), "one\ntwo\n");
    await using worker = await startWorker("once", properties);
    expect(await firstValues("eve-once", 2)).toEqual(["one", "two"]);
    expect((await ask("eve", "GET /connectors/eve-once", undefined, worker)).text).toContain('"owner":"User:eve"');
    const avro = { "value.converter": "io.confluent.connect.avro.AvroConverter" };
    await create("eve", "eve-avro", { ...config, ...source("eve", "avro"), ...avro }, worker);
    await statusHas("eve-avro", /cannot recognise the connector's owner/, worker);
    expect(new Set(logins)).toEqual(new Set([undefined]));
    foreign.close();
  });
});
