// What the owner has in ksqlDB while the matrix runs, and the ways in which an actor sends a statement.
import { Producer } from "@blumfeld/client";
import { expect } from "vitest";
import { type Actor, type Person, secrets, who } from "../actors.ts";
import type { Request, Response, World } from "../world.ts";

export const ownPrefix = "_confluent-ksql-default_";
export const fromStart = { "auto.offset.reset": "earliest" };
export const on = (topic: string, format = "JSON") => `WITH (KAFKA_TOPIC = '${topic}', VALUE_FORMAT = '${format}')`;

/** The entries that docs/reference/security.md gives a user for the groups and topics of their queries. */
export const ownNames = (user: Actor, prefix: string): string[] =>
  ["group", "topic"].map((type) => `allow ${user} all ${type}:${ownPrefix}${prefix}*`);

export const ksql = (world: World, actor: Person, text: string, more: Partial<Request> = {}): Promise<Response> =>
  world.send(actor, "ksql", {
    method: "POST",
    path: /^(SELECT|PRINT)/.test(text) ? "/query" : "/ksql",
    body: { ksql: `${text};`, streamsProperties: fromStart },
    ...more,
  });

/** Runs statements that have to succeed, and returns the last one's entity. */
export const mustRun = async (world: World, actor: Actor, text: string) =>
  (await world.must(actor, "ksql", "POST /ksql", { ksql: `${text};`, streamsProperties: fromStart })).at(-1);

export const startQuery = async (world: World, actor: Actor, text: string): Promise<string> =>
  (await mustRun(world, actor, text)).commandStatus.queryId;

/** Starts a push query or PRINT. Resolves when its response has `begun`. */
export async function openPush(world: World, actor: Actor, text: string, begun: string, isHttp2 = false) {
  let ended!: Promise<Response>;
  const first = await new Promise<string>((resolve, reject) => {
    ended = ksql(world, actor, text, { isHttp2, onText: (soFar) => soFar.includes(begun) && resolve(soFar) });
    ended.then((response) => reject(new Error(`${text} has ended: ${response.text}`)), reject);
  });
  return { id: /"queryId":"(\w+)"/.exec(first)?.[1] ?? "", ended };
}

/**
 * Two queries run. The table PAYROLL_TOTALS has the secret record as its key. The query of PAYROLL_SHIFT_COPY has
 * skipped that record, and is the only one that the operator may see.
 */
export async function setScene(world: World) {
  const { cluster } = world;
  const topics = ["totals", "shift", "shift-copy", "ledger", "avro"].map((name) => `payroll-${name}`);
  await cluster.admin.createTopics(topics.map((name) => ({ name, partitions: 1 })));
  await cluster.add(
    ...["query_CTAS_PAYROLL_", "query_CSAS_PAYROLL_", "transient_owner."].flatMap((each) => ownNames("owner", each)),
    // With these, only the permissions on sources and sinks decide who may create a query named TRY.
    ...who.users.flatMap((user) => ["CSAS_TRY_", "CST_TRY_", "TRY"].flatMap((id) => ownNames(user, `query_${id}`))),
    "allow operator describe topic:payroll-shift*",
    "allow operator read topic:default_ksql_processing_log",
    ...["CSAS", "CTAS"].map((kind) => `allow operator alter job:${kind}_PAYROLL_*`),
  );
  await using producer = new Producer(cluster.as("admin"));
  await producer.send({ topic: "payroll-shift", value: JSON.stringify({ worked: secrets.record.text }) });
  await mustRun(
    world,
    "owner",
    `CREATE STREAM payroll (note STRING, ${secrets.field.text} INT) ${on("payroll")};
     CREATE STREAM payroll_shift (worked INT) ${on("payroll-shift")};
     CREATE STREAM payroll_notes (note STRING) ${on("payroll-ledger")};
     CREATE TABLE payroll_ledger (id STRING PRIMARY KEY, note STRING) ${on("payroll-ledger")};
     CREATE STREAM payroll_avro (${secrets.field.text} INT) ${on("payroll-avro", "AVRO")};
     CREATE TYPE amount AS DECIMAL(9, 2)`,
  );
  const totals = `TABLE payroll_totals ${on("payroll-totals")} AS SELECT note, COUNT(*) AS n FROM payroll GROUP BY note`;
  const copy = `STREAM payroll_shift_copy ${on("payroll-shift-copy")} AS SELECT * FROM payroll_shift`;
  const scene = {
    copy,
    totalsId: await startQuery(world, "owner", `CREATE ${totals}`),
    copyId: await startQuery(world, "owner", `CREATE ${copy}`),
    schemaId: (await world.must("owner", "registry", "GET /subjects/payroll-avro-value/versions/1")).id as number,
  };
  for (const text of ["SELECT * FROM payroll_totals", `EXPLAIN ${scene.copyId}`])
    await expect
      .poll(async () => (await ksql(world, "owner", text)).text, { interval: 100, timeout: 120_000 })
      .toContain(secrets.record.text);
  return scene;
}

export type Scene = Awaited<ReturnType<typeof setScene>>;
