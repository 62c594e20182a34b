// The owners that Connect, the SQL gateway and ksqlDB store with a user's work. Two users have the same permissions on
// topics and none on connectors or jobs, so only the stored owner tells them apart. The work must also continue.
import { existsSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { GatewayClient } from "@blumfeld/sql/client";
import { differencesOf } from "../differences.ts";
import { authorizationOf, type Site, type Stored } from "../platform/site.ts";
import { runKsql } from "./ksql.ts";

export const users = { owner: "owner", other: "other" };

const input = "owned-notes";
const outputs = ["owned-by-sql", "owned-by-ksql"];
const sinkFile = "owned.txt";
const connectorPath = "/connectors/owned-sink";
const queryId = "OWNED_QUERY";

const start = (site: Site) => Promise.all((["connect", "sql", "ksql"] as const).map((name) => site.startService(name)));

async function allow(site: Site): Promise<void> {
  const resources = [
    ["topic", "owned-"],
    ["group", "connect-owned-"],
    ...(["topic", "group", "transactional-id"] as const).map(
      (type) => [type, "_confluent-ksql-default_query_OWNED"] as const,
    ),
  ] as const;
  const allowed = { host: "*", patternType: "prefixed", permission: "allow", operation: "all" } as const;
  await site.admin.createAcls(
    Object.values(users).flatMap((user) =>
      resources.map(([resourceType, resourceName]) => ({
        ...allowed,
        principal: `User:${user}`,
        resourceType,
        resourceName,
      })),
    ),
  );
  await site.blum("acl", "add", "allow", `User:${users.owner}`, "all", "file:*");
}

async function submitJob(site: Site, more: Record<string, string> = {}): Promise<void> {
  const asOwner: typeof fetch = (url, request) =>
    fetch(url, { ...request, headers: { ...request?.headers, authorization: authorizationOf(users.owner) } });
  const settings = { "pipeline.name": "owned-job", "execution.checkpointing.interval": "200 ms", ...more };
  const client = await GatewayClient.open({ url: site.urlOf("sql"), fetch: asOwner }, settings);
  const table = (name: string, topic: string, options: string): string =>
    `CREATE TABLE ${name} (note STRING) WITH ('connector' = 'kafka', 'topic' = '${topic}', 'format' = 'json',
       'properties.bootstrap.servers' = '${site.nodes.loginServers}'${options})`;
  const statements = [
    table("notes", input, ", 'scan.startup.mode' = 'earliest-offset'"),
    table("copies", "owned-by-sql", ""),
    "INSERT INTO copies SELECT * FROM notes",
  ];
  for (const statement of statements) for await (const _page of client.run(statement));
  await client.close();
}

async function createQuery(site: Site): Promise<void> {
  const stream = (name: string, topic: string): string =>
    `CREATE STREAM ${name} (note STRING) WITH (KAFKA_TOPIC='${topic}', VALUE_FORMAT='JSON')`;
  const statements = [
    stream("owned_notes", input),
    stream("owned_copies", "owned-by-ksql"),
    stream("owned_spare", input),
    "CREATE TYPE owned_type AS ARRAY<INT>",
    `INSERT INTO owned_copies WITH (QUERY_ID='${queryId}') SELECT * FROM owned_notes`,
  ];
  for (const statement of statements) await runKsql(site, statement, users.owner);
}

async function jobsOf(site: Site, user: string): Promise<{ name: string }[]> {
  return (await site.call<{ jobs: [] }>("sql", "GET", "/jobs/overview", undefined, user)).jobs;
}

/** What each user may see and do. ksqlDB shows no owners, so each user tries to change the query. */
async function read(site: Site): Promise<string[]> {
  const lines: string[] = [];
  for (const user of Object.values(users)) {
    const { status, text } = await site.ask("connect", "GET", connectorPath, undefined, user);
    lines.push(`${user} gets the connector: ${status} ${JSON.parse(text).owner}`);
    lines.push(`${user} sees the jobs: ${(await jobsOf(site, user)).map(({ name }) => name)}`);
    lines.push(await attempt(site, user, `PAUSE ${queryId}; RESUME ${queryId}`));
  }
  return lines;
}

async function attempt(site: Site, user: string, statement: string): Promise<string> {
  const { status } = await site.ask("ksql", "POST", "/ksql", { ksql: `${statement};` }, user);
  return `${user} runs ${statement}: ${status}`;
}

/** Sends a note, and waits until the connector, the job and the query have copied it. */
async function copy(site: Site, note: string): Promise<void> {
  await site.producer.send({ topic: input, value: JSON.stringify({ note }) });
  const file = join(site.root, sinkFile);
  await site.until(
    `${sinkFile} has ${note}`,
    async () => existsSync(file) && readFileSync(file, "utf8").includes(note),
  );
  for (const topic of outputs)
    await site.until(`${topic} has ${note}`, async () =>
      (await site.recordsOf(topic)).some(({ value }) => value?.includes(note)),
    );
}

export const storedOwners: Stored = {
  name: "owners",
  async fill(site) {
    await Promise.all([start(site), allow(site), site.createTopics([input, ...outputs])]);
    const config = {
      "connector.class": "FileStreamSink",
      "value.converter": "org.apache.kafka.connect.storage.StringConverter",
      topics: input,
      file: sinkFile,
    };
    await site.call("connect", "PUT", `${connectorPath}/config`, config, users.owner);
    await submitJob(site);
    await createQuery(site);
    await copy(site, "the first note");
    return read(site);
  },
  prepare(site) {
    // A stored script has the broker's address. In a moved directory, the owner submits the job again, from its folder.
    if (site.isMoved) renameSync(join(site.root, "jobs"), join(site.root, "old-jobs"));
  },
  async resume(site, before) {
    await start(site);
    if (site.isMoved) {
      const id = readdirSync(join(site.root, "old-jobs")).find((name) => /^[0-9a-f]{32}$/.test(name));
      await submitJob(site, { "execution.state-recovery.path": `old-jobs/${id}` });
    }
    const wrong = differencesOf(before, await read(site));
    if (wrong.length > 0) return wrong;
    await copy(site, "the second note");
    for (const statement of ["DROP STREAM owned_spare", "DROP TYPE owned_type"]) {
      const expected = [`${users.other} runs ${statement}: 403`, `${users.owner} runs ${statement}: 200`];
      const found = [await attempt(site, users.other, statement), await attempt(site, users.owner, statement)];
      wrong.push(...differencesOf(expected, found));
    }
    return wrong;
  },
  async damage(site) {
    const records = await site.recordsOf("connect-configs");
    const { key, value } = records.findLast((record) => record.key === "connector-owned-sink")!;
    const { properties } = JSON.parse(value!);
    await site.producer.send({ topic: "connect-configs", key, value: JSON.stringify({ properties }) });
    rmSync(join(site.root, "jobs"), { recursive: true });
    return [/before: owner gets the connector: 200 User:owner/, /before: owner sees the jobs: owned-job/];
  },
};
