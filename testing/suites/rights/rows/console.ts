// Who may do what in the console. What it passes on to other services is tried with the rows of those.
import { Producer } from "@blumfeld/client";
import type { Change, ChangeKind, Plan } from "@blumfeld/console/contract";
import { expect, onTestFinished } from "vitest";
import { type Actor, who } from "../actors.ts";
import { each, type Operation, type Table } from "../table.ts";
import type { Response, World } from "../world.ts";
import { bringTo, connectorName, restoreConnector, sinkOf } from "./connect.ts";
import { schema } from "./registry.ts";
import { jobName, restoreJob, untilJobHasEnded } from "./sql.ts";

interface ChangeRow<Kind extends ChangeKind> extends Pick<Operation, "may" | "yes" | "undo"> {
  change(): Omit<Extract<Change, { kind: Kind }>, "kind"> | Promise<Omit<Extract<Change, { kind: Kind }>, "kind">>;
}

export async function consoleTable(world: World): Promise<Table> {
  const { admin } = world.cluster;
  const post = (actor: Actor, path: string, body: unknown) =>
    world.send(actor, "console", { method: "POST", path, body });
  await restoreConnector(world);
  let job = await restoreJob(world);
  const subject = "payroll-copy-value";
  await world.must("administrator", "registry", `POST /subjects/${subject}/versions`, { schema });
  const record = "topic=payroll&partition=0&offset=0&part=value";
  const records = { topics: ["payroll"], from: "oldest", limit: 1, waitMs: 0 };
  const draft = { name: "payroll-try", config: sinkOf(world) };
  const download = () => world.must("owner", "console", "POST /api/downloads", { ...records, format: "jsonl" });
  /** Some pages and all changes have the status 200, and tell of a refusal in their text. */
  const refusal = /AUTHORIZATION_FAILED|FORBIDDEN|you may not see it/;

  /** A change that is neither done nor refused counts as 409. */
  async function change(actor: Actor, wanted: Change): Promise<Response> {
    const planned = await post(actor, "/api/plan", wanted);
    if (planned.status !== 200) return planned;
    const plan: Plan = JSON.parse(planned.text);
    if (plan.id === null) return { ...planned, status: 409 };
    const applied = await post(actor, "/api/apply", { plan: plan.id, typed: plan.typed ?? undefined });
    return { status: applied.text.includes('"outcome":"done"') ? 200 : 409, text: applied.text + planned.text };
  }
  const topic = async (name: string) => {
    await admin.createTopics([{ name, partitions: 1 }]);
    return { name, id: `${(await admin.describeTopics([name]))[0]!.id}` };
  };
  const entries = [
    {
      resourceType: "topic",
      resourceName: "x",
      patternType: "literal",
      principal: "User:y",
      host: "*",
      operation: "read",
      permission: "allow",
    },
  ] as const;
  const grant = { role: "viewer", principal: "User:y", scope: "x", host: "*" };
  await topic("payroll-open");
  await topic("payroll-dead");
  await topic("payroll-copied");
  const letters = new Producer(world.cluster.as("admin"));
  onTestFinished(() => letters.close());
  const producer = new Producer({
    ...world.cluster.as("admin"),
    transactionalId: "open",
    transactionTimeoutMs: 600_000,
  });
  onTestFinished(() => producer.close({ timeoutMs: 0 }));
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.send({ topic: "payroll-open", value: "never committed" });
  const first = { topic: "payroll", partition: 0 };
  const { administrators, owners, readers, writers } = who;
  const changes: { readonly [Kind in ChangeKind]: ChangeRow<Kind> } = {
    "topic.create": { may: administrators, change: () => ({ topics: [{ name: "payroll-made" }] }) },
    "topic.addPartitions": {
      may: administrators,
      change: async () => ({ topic: await topic("payroll-made"), count: 9 }),
    },
    "topic.delete": { may: administrators, change: async () => ({ topics: [await topic("payroll-made")] }) },
    "records.send": {
      may: writers,
      change: () => ({ topic: "payroll-copy", records: [{ key: null, value: { text: "new" } }] }),
    },
    "records.copy": { may: owners, change: () => ({ topic: "payroll", to: "payroll-copied" }) },
    "records.import": {
      may: writers,
      change: () => ({ topic: "payroll-copy", fileName: "new.txt", format: "lines", text: "new" }),
    },
    "records.delete": {
      may: administrators,
      change: async () => ({ topic: await topic("payroll-copy"), before: [{ partition: 0, offset: null }] }),
    },
    "deadLetters.send": {
      may: owners,
      async change() {
        await letters.send({
          topic: "payroll-dead",
          value: "{}",
          headers: { "__connect.errors.topic": "payroll-copy" },
        });
        return { topic: "payroll-dead" };
      },
    },
    settings: {
      may: administrators,
      change: () => ({ type: "topic", names: ["payroll"], values: { "retention.ms": "-1" } }),
    },
    "group.move": {
      may: owners,
      change: () => ({ group: "payroll-idle", to: "beginning", topics: ["payroll"] }),
      undo: () => commit(),
    },
    // The group does not exist, which only those may learn who could remove its members.
    "group.removeMembers": { may: readers, yes: 409, change: () => ({ group: "payroll-none", members: null }) },
    "group.delete": { may: administrators, change: () => ({ groups: ["payroll-idle"] }) },
    "leaders.elect": { may: administrators, change: () => ({ partitions: [first], election: "preferred" }) },
    "replicas.move": { may: administrators, change: () => ({ moves: [{ ...first, replicas: [1] }] }) },
    "access.add": { may: administrators, change: () => ({ entries }) },
    "access.remove": { may: administrators, change: () => ({ entries }) },
    "team.set": {
      may: administrators,
      change: () => ({
        team: { name: "crew", prefix: "crew", members: ["y"], hosts: [], folders: [], reads: [] },
        isNew: true,
      }),
    },
    "team.delete": { may: administrators, change: () => ({ name: "crew" }) },
    "role.grant": { may: administrators, change: () => ({ grant }) },
    "role.revoke": { may: administrators, change: () => ({ grant }) },
    "user.setPassword": { may: administrators, change: () => ({ user: "new", password: "a new password" }) },
    "user.delete": { may: administrators, change: () => ({ users: ["new"] }) },
    "quota.set": {
      may: administrators,
      change: () => ({ entity: { user: "new" }, values: { producer_byte_rate: 1e9 } }),
    },
    "transaction.abort": {
      may: administrators,
      change: () => ({ at: { topic: "payroll-open", partition: 0, offset: 0 } }),
    },
    "schema.register": { may: writers, change: () => ({ subject: "payroll-key", type: "AVRO", text: '"string"' }) },
    "schema.setCompatibility": { may: administrators, change: () => ({ subject: "payroll-key", level: "FULL" }) },
    "schema.delete": { may: administrators, change: () => ({ subject: "payroll-key", version: null }) },
    "sql.run": {
      may: owners,
      change: () => ({ statements: "INSERT INTO `payroll-copy` SELECT * FROM payroll LIMIT 1" }),
    },
    "ksql.run": { may: writers, change: () => ({ statements: "INSERT INTO console_copy (note) VALUES ('new')" }) },
    "job.stop": {
      may: who.operators,
      change: () => ({ id: job, name: jobName }),
      async undo() {
        await untilJobHasEnded(world, job);
        job = await restoreJob(world);
      },
    },
    "connector.save": {
      may: owners,
      change: () => ({ name: connectorName, config: sinkOf(world) }),
      undo: () => restoreConnector(world),
    },
    "notice.dismiss": { may: who.operators, change: () => ({ of: "connector", name: connectorName, subject: "none" }) },
    // The connector is a sink, which reads no tables.
    "connector.resync": { may: owners, yes: 409, change: () => ({ name: connectorName, table: "public.pay" }) },
    "connector.act": {
      may: who.operators,
      change: () => ({ name: connectorName, action: "stop" }),
      undo: () => bringTo(world, "resume"),
    },
  };
  const commit = () => admin.alterGroupOffsets("payroll-idle", [{ ...first, offset: 1 }]);
  await commit();
  const statements = `CREATE STREAM console_source (note STRING) WITH (KAFKA_TOPIC = 'payroll', VALUE_FORMAT = 'JSON');
    CREATE STREAM console_copy WITH (KAFKA_TOPIC = 'payroll-console') AS SELECT * FROM console_source;`;
  const started = await change("administrator", { kind: "ksql.run", statements });
  const queryId = /CSAS_CONSOLE_COPY_\d+/.exec(started.text)?.[0];
  if (queryId === undefined) throw new Error(`ksqlDB has started no query: ${started.text}`);
  await world.must("administrator", "catalog", "POST /v1/namespaces", { namespace: ["payroll-lake"] });
  await world.must("administrator", "catalog", "POST /v1/namespaces/payroll-lake/tables", {
    name: "pay",
    schema: { type: "struct", fields: [{ id: 1, name: "the_marked_field", type: "int", required: false }] },
  });
  const get = (...names: readonly string[]) => names.map((name) => `GET /api/${name}`);
  return {
    values: { file: "none.js", "*": "metrics" },
    rows: {
      ...each(["GET /", "GET /api/session"], { may: who.all }),
      "POST /api/logout": { may: who.all, body: {}, headers: { cookie: "" } },
      "GET /:file": { may: who.all, yes: 404 },
      // This console has no identity provider.
      "POST /api/oidc/login": { may: who.all, yes: 404, body: {} },
      "GET /api/oidc/callback": { may: who.all, yes: 404 },
      "GET /metrics": (actor) => ({ may: who.users, headers: world.credentials.get(actor)!.headers }),
      "POST /api/login": { may: who.all, yes: 401, body: { user: "owner", password: "wrong" } },
      ...each(
        get(
          "overview",
          "checks",
          "picture",
          "pipeline",
          "topics",
          "groups",
          "brokers",
          "copies",
          "damage",
          "moves",
          "transactions",
          "features",
          "clients",
        ),
        { may: who.users },
      ),
      ...each(get("subjects", "connectors", "plugins", "jobs", "ksql-queries", "access"), { may: who.users }),
      ...each(get("quorum", "moves"), { may: administrators }),
      "GET /api/who-can": { may: administrators, query: "principal=User:owner" },
      "GET /api/changes": { may: who.users, query: "since=0" },
      "POST /api/changes": async () => ({
        may: who.users,
        body: await world.must("guest", "console", "GET /api/picture"),
      }),
      "GET /api/topic": { may: who.members, query: "name=payroll" },
      "GET /api/settings": { refusal, may: who.members, query: "type=topic&name=payroll" },
      "GET /api/compare": { refusal, may: who.members, query: "topics=payroll,payroll-copy" },
      "GET /api/form": { may: who.members, query: "topic=payroll-copy&part=value" },
      "GET /api/topic-hot": { may: who.members, query: "name=payroll&stored" },
      "GET /api/group-why": { may: readers, no: 404, query: "name=payroll-idle&stored" },
      "GET /api/group": { may: readers, no: 404, query: "id=payroll-idle" },
      ...each(get("record", "text", "bytes"), { may: readers, query: record }),
      "POST /api/records": { refusal, may: readers, body: records },
      "POST /api/strip": { may: who.members, body: { topic: "payroll" } },
      // The brokers are asked for the records when the file is fetched.
      "POST /api/downloads": { may: who.members, body: { ...records, format: "csv" } },
      "GET /api/downloads/:id": async () => ({
        may: who.ownerAlone,
        no: 404,
        values: { id: (await download()).path.split("/").at(-1) },
      }),
      "GET /api/schema": { may: who.members, query: `subject=${subject}` },
      "POST /api/schema-check": { may: who.members, body: { subject, type: "AVRO", text: '"int"' } },
      "GET /api/connector": { may: who.operators, query: `name=${connectorName}` },
      "POST /api/connector-form": { may: owners, body: draft },
      "POST /api/connector-try": { may: owners, body: draft },
      "POST /api/verify": { may: owners, yes: 400, body: { sink: connectorName } },
      "GET /api/tables": async (actor) => {
        const read = async () => (await world.send(actor, "console", { method: "GET", path: "/api/tables" })).text;
        await expect.poll(read, { timeout: 60_000 }).not.toContain("READING");
        const isMember = (who.members as readonly Actor[]).includes(actor);
        return { may: who.users, shows: isMember ? "payroll-lake.pay" : '"value":[]' };
      },
      "GET /api/job": { may: who.operators, query: `id=${job}` },
      "GET /api/sql-names": { may: who.users, query: "dialect=ksql" },
      "GET /api/ksql-query": { may: who.members, no: 404, query: `id=${queryId}` },
      "POST /api/query": {
        may: readers,
        body: { statements: "SELECT * FROM payroll", mode: "now" },
        nextBody: (text) => {
          const { id } = JSON.parse(text) as { id: string | null };
          return id === null ? null : { id };
        },
      },
      ...each(
        ["registry", "connect", "sql"].map((name) => `GET /api/${name}/*`),
        { may: who.users },
      ),
      // The console never passes on a change.
      ...each(
        ["registry", "connect", "sql"].flatMap((name) => [`POST /api/${name}/*`, `PUT /api/${name}/*`]),
        { may: who.users, yes: 501, body: {} },
      ),
      "POST /api/plan": { may: who.users, yes: 400, body: {} },
      "POST /api/apply": { may: who.users, yes: 410, body: { plan: "none" } },
    },
    operations: Object.entries(changes).map(([kind, row]) => ({
      ...row,
      refusal,
      name: `the change ${kind}`,
      run: async (actor) => change(actor, { kind, ...(await row.change()) } as Change),
    })),
  };
}
