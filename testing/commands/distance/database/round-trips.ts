// The work whose round trips to PostgreSQL must follow its bytes: look-ups, the JDBC sink, and a worker with a backlog.
import assert from "node:assert/strict";
import { Consumer, Producer, pgDatabase } from "@blumfeld/client";
import { runSink } from "@blumfeld/connect";
import { jdbcSink } from "@blumfeld/connectors/jdbc";
import pg from "pg";
import { DistantPeer } from "../../../support/distant-peer.ts";
import { spawnBlum } from "../../../support/started-process.ts";
import { type Counts, distances } from "../work.ts";
import { orderRecord, startSite } from "./site.ts";

/** Long enough for statements that are sent side by side to count once. */
const countingMs = 10;
const idsUpTo = (count: number): number[] => Array.from({ length: count }, (_, id) => id);

/** Joins a backlog with a table by distinct strings. The time includes the command's start. */
export async function lookUps(count: number, roundTripMs = distances.database) {
  await using site = await startSite();
  using peer = await DistantPeer.start(site.port);
  await site.query(`CREATE TABLE products (code text PRIMARY KEY, cents bigint);
    INSERT INTO products SELECT 'c' || id, id FROM generate_series(0, ${count - 1}) AS id; ANALYZE products`);
  await using producer = new Producer(site.cluster);
  await producer.send(idsUpTo(count).map((id) => ({ topic: "events", value: `{"code":"c${id}"}` })));
  const script = `CREATE TABLE e (code STRING, t AS PROCTIME()) WITH ('connector' = 'kafka', 'topic' = 'events', 'format' = 'json',
      'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset');
    CREATE TABLE p (code STRING, cents BIGINT) WITH ('connector' = 'jdbc', 'table-name' = 'products', 'username' = 'postgres',
      'url' = 'jdbc:postgresql://127.0.0.1:${peer.port}/postgres', 'password' = '${site.login.password}');
    SELECT SUM(p.cents) AS cents FROM e JOIN p FOR SYSTEM_TIME AS OF e.t ON e.code = p.code`;
  peer.begin(roundTripMs);
  const startMs = performance.now();
  const command = spawnBlum(["sql", "-b", site.cluster.bootstrapServers, "--json", script]);
  assert.equal(await command.closed, 0, command.errors.join("\n"));
  const rowsPerSecond = (1000 * count) / (performance.now() - startMs);
  assert.match(command.lines.at(-1)!, new RegExp(`"cents":${(count * (count - 1)) / 2}\\b`));
  return { roundTrips: peer.roundTrips, rowsPerSecond };
}

async function sinkRoundTrips(table: string, records: Parameters<typeof runSink>[2], wanted: object): Promise<Counts> {
  await using site = await startSite();
  using peer = await DistantPeer.start(site.port);
  await site.query(table);
  const upserts = { "insert.mode": "upsert", "pk.mode": "record_value", "pk.fields": "id" };
  peer.begin(countingMs);
  const { reported } = await runSink(jdbcSink, { ...site.sinkConfig(`127.0.0.1:${peer.port}`), ...upserts }, records);
  const [found] = await site.query("SELECT count(*) AS rows, min(n - id) AS gain FROM orders");
  assert.deepEqual({ ...found, refused: reported.length }, wanted);
  return { roundTrips: peer.roundTrips };
}

export const oneRefusal = (count: number): Promise<Counts> =>
  sinkRoundTrips(
    "CREATE TABLE orders (id int PRIMARY KEY, n int CHECK (n <> 123))",
    idsUpTo(count).map((id) => orderRecord(id)),
    { rows: `${count - 1}`, gain: "0", refused: 1 },
  );

/** `more` ends the definition of the second column. */
export const repeatedKeys = (more: string) => (count: number) =>
  sinkRoundTrips(
    `CREATE TABLE numbers AS SELECT generate_series(0, ${2 * count}) AS n; ALTER TABLE numbers ADD PRIMARY KEY (n);
      CREATE TABLE orders (id int PRIMARY KEY, n int ${more})`,
    idsUpTo(count).flatMap((id) => [orderRecord(id), orderRecord(id, id + count)]),
    { rows: `${count}`, gain: `${count}`, refused: 0 },
  );

export async function workerBacklog(count: number): Promise<Counts> {
  await using site = await startSite();
  using peer = await DistantPeer.start(site.port);
  await site.query("CREATE TABLE charges (id int)");
  await using producer = new Producer(site.cluster);
  for (const id of idsUpTo(count)) await producer.send({ topic: "orders", value: `${id}` });
  const group = { groupId: "billing", isolationLevel: "read_committed", autoOffsetReset: "earliest" } as const;
  const consumer = new Consumer({ ...site.cluster, ...group });
  const pool = new pg.Pool({ ...site.login, host: "127.0.0.1", port: peer.port });
  consumer.subscribe(["orders"]);
  peer.begin(countingMs);
  await consumer.run({
    database: pgDatabase(pool),
    async eachBatch(batch, { transaction }) {
      await transaction.query("INSERT INTO charges SELECT unnest($1::int[])", [
        [...batch].map((each) => each.valueText()),
      ]);
      if (batch.nextOffset === count) void consumer.close();
    },
  });
  await Promise.all([consumer.close(), pool.end()]);
  assert.deepEqual(await site.query("SELECT count(*) FROM charges"), [{ count: `${count}` }]);
  return { roundTrips: peer.roundTrips };
}
