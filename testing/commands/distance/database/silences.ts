// How work gets over a peer that vanishes without a reset, and that a wait for a lock is not taken for that.
import assert from "node:assert/strict";
import { Consumer, type Database, Producer, pgDatabase } from "@blumfeld/client";
import { runSink } from "@blumfeld/connect";
import { jdbcSink } from "@blumfeld/connectors/jdbc";
import pg from "pg";
import { recordMaker } from "../../../support/connect/connector-lab.ts";
import { connectionsAmong, deafen, descendantsOf, portOf, socketsOf } from "../../../support/kernel-sockets.ts";
import { MovingPeer } from "../../../support/moving-peer.ts";
import { resolveTestNames } from "../../../support/own-names.ts";
import { letTimePass } from "../../../support/real-time.ts";
import { until } from "../../../support/waiting.ts";
import { type DatabaseSite, type Engine, orderRecord, startSite } from "./site.ts";

const awayMs = 10_000;
const patiently = { timeout: 150_000, interval: 250 };
const peers = new Map<string, MovingPeer>();

async function namedPeer({ port }: DatabaseSite) {
  const peer = await MovingPeer.start(port);
  const host = `peer-${peer.port}.test`;
  peers.set(host, peer);
  return Object.assign(peer, { host });
}

/** The measures of this file run within this. */
export async function withPeerNames<Result>(work: () => Promise<Result>): Promise<Result> {
  const undo = resolveTestNames((name) => peers.get(name)!.address);
  return work().finally(undo);
}

async function failOver(peer: MovingPeer): Promise<void> {
  peer.vanish();
  await letTimePass(awayMs, "the failover takes a while");
  await peer.comeBack();
}

const secondsSince = (startMs: number): number => (performance.now() - startMs) / 1000;
const idsIn = async ({ query }: DatabaseSite) => (await query("SELECT id FROM orders ORDER BY id")).map(({ id }) => id);

/** The sink's task, which does `between` after its first record. Returns its number of failed attempts at the second. */
async function sinkAttempts(site: DatabaseSite, address: string, between: () => Promise<void> | void): Promise<number> {
  await site.query("CREATE TABLE orders (id int, n int)");
  let putCount = 0;
  const connector: typeof jdbcSink = {
    ...jdbcSink,
    async startTask(context) {
      const task = await jdbcSink.startTask(context);
      const { value, valueSchema } = orderRecord(1);
      await task.put([recordMaker("orders")(value, { schema: valueSchema })]);
      await between();
      const put = task.put.bind(task);
      task.put = (records) => {
        putCount++;
        return put(records);
      };
      return task;
    },
  };
  const { notices } = await runSink(connector, site.sinkConfig(address), [{ ...orderRecord(2), offset: 1 }]);
  assert.deepEqual({ ids: await idsIn(site), notices }, { ids: ["1", "2"], notices: [] });
  return putCount - 1;
}

/** Returns the seconds until the sink has written its next record. */
export async function sinkAfterFailover(engine: Engine): Promise<number> {
  await using site = await startSite(engine);
  using peer = await namedPeer(site);
  let startMs = 0;
  await sinkAttempts(site, `${peer.host}:${peer.port}`, () => {
    startMs = performance.now();
    void failOver(peer);
  });
  return secondsSince(startMs);
}

/** With this role, later sessions of the login do not see what its other sessions do. */
const withDefaultRole = ({ login, query }: DatabaseSite) =>
  query(`CREATE ROLE shop; GRANT ALL ON SCHEMA public TO shop; GRANT ALL ON ALL TABLES IN SCHEMA public TO shop;
    ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO shop; ALTER ROLE ${login.user} SET role = shop`);

/** Returns how often the sink's statement was broken off. */
export async function sinkBehindLock(engine: Engine, lockMs: number): Promise<number> {
  await using site = await startSite(engine);
  if (engine === "postgresql") await withDefaultRole(site);
  const [lock, unlock] =
    engine === "postgresql" ? ["BEGIN; LOCK orders", "COMMIT"] : ["LOCK TABLES orders WRITE", "UNLOCK TABLES"];
  return await sinkAttempts(site, `127.0.0.1:${site.port}`, async () => {
    await site.query(lock);
    void letTimePass(lockMs, "the lock is held").then(() => site.query(unlock));
  });
}

export type DatabaseOf = (pool: pg.Pool) => Database<unknown>;

function startWorker(site: DatabaseSite, address: object, databaseOf: DatabaseOf, inHandler?: () => Promise<unknown>) {
  const pool = new pg.Pool({ ...site.login, ...address }).on("error", () => {});
  pool.on("connect", (client) => client.on("error", () => {}));
  const database = databaseOf(pool);
  const group = { groupId: "billing", isolationLevel: "read_committed", autoOffsetReset: "earliest" } as const;
  const consumer = new Consumer({ ...site.cluster, ...group });
  consumer.subscribe(["orders"]);
  let callCount = 0;
  const running = consumer.run({
    database,
    async eachMessage(message, { transaction }) {
      callCount++;
      // This fails unless it comes before the transaction's first query.
      await database.query(transaction, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", []);
      await database.query(transaction, "INSERT INTO orders VALUES ($1)", [message.valueText()]);
      await inHandler?.();
    },
  });
  return {
    callCount: () => callCount,
    [Symbol.asyncDispose]: async () => void (await Promise.all([consumer.close(), running])),
  };
}

async function order(site: DatabaseSite, id: number): Promise<void> {
  await using producer = new Producer(site.cluster);
  await producer.send({ topic: "orders", value: `${id}` });
}

const untilCount = (site: DatabaseSite, count: number) =>
  until(async () => (await idsIn(site)).length === count, { what: `${count} orders are stored`, ...patiently });

async function withOrders<Result>(work: (site: DatabaseSite) => Promise<Result>): Promise<Result> {
  await using site = await startSite();
  await site.query("CREATE TABLE orders (id int PRIMARY KEY)");
  await order(site, 1);
  return await work(site);
}

/** Returns the seconds until the worker has handled its next message. */
export const workerAfterFailover = (databaseOf: DatabaseOf = pgDatabase): Promise<number> =>
  withOrders(async (site) => {
    using peer = await namedPeer(site);
    await using _worker = startWorker(site, { host: peer.host, port: peer.port }, databaseOf);
    await untilCount(site, 1);
    const startMs = performance.now();
    await Promise.all([failOver(peer), order(site, 2), untilCount(site, 2)]);
    return secondsSince(startMs);
  });

/** Returns how often the handler was called again. */
export const workerBehindLock = (lockMs: number, databaseOf: DatabaseOf = pgDatabase): Promise<number> =>
  withOrders(async (site) => {
    await withDefaultRole(site);
    await site.query("BEGIN; LOCK orders");
    await using worker = startWorker(site, { host: "127.0.0.1", port: site.port }, databaseOf);
    await letTimePass(lockMs, "the lock is held");
    await site.query("COMMIT");
    await untilCount(site, 1);
    return worker.callCount() - 1;
  });

/** Returns the seconds for which the row of a worker that has vanished within its handler stays locked. */
export const lockOfVanishedWorker = (): Promise<number> =>
  withOrders(async (site) => {
    let startMs = 0;
    let onUnlocked = (): void => {};
    async function vanish(): Promise<void> {
      if (startMs > 0) return;
      const [session] = await site.query(
        "SELECT client_port FROM pg_stat_activity WHERE state = 'idle in transaction'",
      );
      for (const { client, server } of connectionsAmong(socketsOf([process.pid, ...descendantsOf(process.pid)])))
        if (portOf(client.local) === Number(session!.client_port)) for (const end of [client, server]) deafen(end);
      startMs = performance.now();
      await site.query("BEGIN; INSERT INTO orders VALUES (1) ON CONFLICT DO NOTHING; ROLLBACK");
      onUnlocked();
    }
    const unlocked = new Promise<void>((resolve) => {
      onUnlocked = resolve;
    });
    await using _worker = startWorker(site, { host: "127.0.0.1", port: site.port }, pgDatabase, vanish);
    await unlocked;
    const seconds = secondsSince(startMs);
    await untilCount(site, 1);
    return seconds;
  });
