// What the outbox and its worker store in PostgreSQL and in the cluster: waiting events, the relay with its slot and
// offsets, and the worker's positions and failures. Each order must be sent once, and charged once.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type * as Client from "@blumfeld/client";
import pg from "pg";
import { databasePassword, startPostgresql } from "../../compat/connect/databases.ts";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";
import { clientOn, work } from "./worker.ts";

const topic = "orders";
const deadLetter = "orders-dead";
const groupId = "billing";
const relay = "shop-outbox";

/** The database keeps running during the upgrade, and so does a service with the release's client. */
const outside = new WeakMap<Site, { readonly pool: pg.Pool; readonly oldClient: typeof Client }>();
const poolOf = (site: Site): pg.Pool => outside.get(site)!.pool;

async function startDatabase(site: Site): Promise<void> {
  const server = await startPostgresql(["wal_level=logical", "fsync=off"]);
  site.own(server);
  const url = `postgresql://postgres:${encodeURIComponent(databasePassword)}@127.0.0.1:${server.port}/postgres`;
  const pool = new pg.Pool({ connectionString: url });
  // The pool's end does not wait for its sockets, so the server's end may still reach one of them.
  pool.on("error", (error) => {
    if (!pool.ending) throw error;
  });
  site.own({ [Symbol.asyncDispose]: () => pool.end() });
  outside.set(site, { pool, oldClient: await clientOn(site) });
  await pool.query("CREATE TABLE charges (id text)");
  writeFileSync(join(site.root, "blum.yaml"), `outbox:\n  ${relay}: ${url}\n`);
}

const apply = (site: Site) => site.blumWith({ BLUM_CONNECT: site.urlOf("connect") }, "apply", site.root);

async function place(site: Site, client: typeof Client, ids: readonly string[]): Promise<void> {
  const database = client.pgDatabase(poolOf(site));
  const outbox = new client.Outbox(database);
  await outbox.ready();
  await database.transaction(async (transaction) => {
    for (const id of ids) await outbox.send(transaction, { topic, key: id, value: `order ${id}` });
  });
}

const untilSent = (site: Site, id: string) =>
  site.until(`the relay has sent ${id}`, async () => (await site.recordsOf(topic)).some(({ key }) => key === id));

async function charge(site: Site, refusedId?: string): Promise<void> {
  const database = (await clientOn(site)).pgDatabase(poolOf(site));
  await work(site, groupId, topic, (consumer) =>
    consumer.run({
      database,
      retry: { attempts: 1, deadLetter },
      async eachMessage(message, { transaction }) {
        if (message.keyText() === refusedId) throw new Error("this failure is part of the check");
        await transaction.query("INSERT INTO charges VALUES ($1)", [message.keyText()]);
      },
    }),
  );
}

async function read(site: Site): Promise<string[]> {
  const { rows } = await poolOf(site).query<{ id: string }>("SELECT id FROM charges");
  const events = await site.recordsOf(topic);
  return [...events.map(({ key, value }) => `event ${key}: ${value}`), ...rows.map(({ id }) => `charge ${id}`)];
}

export const storedOutbox: Stored = {
  name: "outbox",
  async fill(site) {
    await startDatabase(site);
    await Promise.all([site.startService("connect"), site.createTopics([topic])]);
    await apply(site);
    await place(site, await clientOn(site), ["refused", "charged"]);
    await untilSent(site, "charged");
    await charge(site, "refused");
    await place(site, await clientOn(site), ["unread"]);
    await untilSent(site, "unread");
    return read(site);
  },
  async resume(site, before) {
    const lost = differencesOf(before, await read(site));
    if (lost.length > 0) return lost;
    await place(site, outside.get(site)!.oldClient, ["waiting"]);
    await site.startService("connect");
    await untilSent(site, "waiting");
    await apply(site);
    await place(site, await clientOn(site), ["new"]);
    await untilSent(site, "new");
    // After this reset, only the position in the database keeps the worker from charging an order again.
    await site.admin.alterGroupOffsets(groupId, [{ topic, partition: 0, offset: 0 }]);
    await site.blum("topic", "replay", deadLetter);
    await charge(site);
    const ids = ["refused", "charged", "unread", "waiting", "new"];
    return differencesOf(
      ids.flatMap((id) => [`event ${id}: order ${id}`, `charge ${id}`]),
      await read(site),
    );
  },
  // The database is not set back with the site's folder, so the damage must show before the relay starts.
  async damage(site) {
    await poolOf(site).query("INSERT INTO charges VALUES ('charged')");
    await site.admin.deleteRecords([{ topic, partition: 0, beforeOffset: 1 }]);
    return [/now: +charge charged/, /before: event refused/];
  },
};
