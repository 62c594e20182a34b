// The programs and the project file of examples/shop, on a real PostgreSQL. Its output is the table of charges.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ListenerProxy } from "../../chaos/proxy.ts";
import { startPostgresql } from "../../compat/connect/databases.ts";
import { freePort } from "../../compat/runner/process.ts";
import { connectTo, type SqlClient } from "../../migrations/sql-client.ts";
import { commitRequests } from "../machine/trap.ts";
import { until } from "../waiting.ts";
import type { World } from "../world.ts";
import { controlsOf } from "./connector.ts";
import type { Part, Row } from "./part.ts";

const example = "examples/shop";
const requestMsMax = 10_000;

async function startDatabase(world: World) {
  const server = await startPostgresql(["wal_level=logical", "fsync=off"]);
  world.atEnd(() => server[Symbol.asyncDispose]());
  await using administrator = await connectTo("postgresql", server.port, "postgres");
  await administrator.query("CREATE ROLE shop LOGIN REPLICATION PASSWORD 'secret'");
  await administrator.query("CREATE DATABASE shop OWNER shop");
  const client = await connectTo("postgresql", server.port, "shop");
  world.atEnd(() => client[Symbol.asyncDispose]());
  const proxy = await ListenerProxy.listen(await freePort(), server.port);
  world.atEnd(() => proxy.close());
  const ofRelay = await world.namedPeer(proxy.port);
  const ofWorkers = await world.namedPeer(server.port);
  const url = `postgresql://shop:secret@${ofWorkers.host}:${ofWorkers.port}/shop`;
  return { client, proxy, relayAddress: `${ofRelay.host}:${ofRelay.port}`, url };
}

/** Applies the project with nothing changed but the relay's URL. */
function deploy({ folder, machine }: World, databaseAddress: string, query = ""): Promise<void> {
  cpSync(join(machine.build, example), join(folder, "shop"), { recursive: true });
  const file = join(folder, "shop", "blum.yaml");
  writeFileSync(file, readFileSync(file, "utf8").replace(/@127\.0\.0\.1.*/, `@${databaseAddress}/shop${query}`));
  return machine.site.mustBlum("apply", file);
}

function startWorker({ machine }: World, name: string, variables: NodeJS.ProcessEnv) {
  const source = pathToFileURL(join(machine.build, example, `${name}.ts`));
  return machine.startProgram(
    name,
    () => [machine.bundle(source, `${name}.mjs`, example)],
    () => ({
      ...variables,
      BOOTSTRAP_SERVERS: machine.site.bootstrap,
      BLUM_COMMAND_CONFIG: machine.site.secureFile("admin.properties"),
    }),
  );
}

/** A customer sends an order again until it is acknowledged. */
function place(port: number, { customer, id }: Row): Promise<void> {
  const body = JSON.stringify({ id: `${id}`, customer, cents: 100 });
  return until(`the checkout has taken order ${id}`, async () => {
    const request = fetch(`http://127.0.0.1:${port}`, {
      method: "POST",
      body,
      signal: AbortSignal.timeout(requestMsMax),
    });
    const [result] = await Promise.allSettled([request.then((response) => response.text())]);
    return result.status === "fulfilled" && result.value === "placed\n";
  });
}

async function settle(client: SqlClient): Promise<void> {
  const hasNoRows = (query: string) => async () => (await client.query(query)).length === 0;
  await until("all orders are charged", hasNoRows("SELECT id FROM orders EXCEPT SELECT order_id FROM charges"));
  const [now] = await client.query("SELECT pg_current_wal_lsn() AS lsn");
  const behind = `SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn < '${now!.lsn}'`;
  await until("the relay has confirmed all events", hasNoRows(behind));
}

export const shop: Part = {
  name: "shop",
  guarantee: { delivery: "exactly once" },
  holds: ["paused", "stopped", "cut off"],
  hasOutsideInput: true,
  neededPath: example,
  async start(world) {
    const { client, proxy, relayAddress, url } = await startDatabase(world);
    await deploy(world, relayAddress);
    const relay = controlsOf(world, "admin", "shop-outbox");
    const port = await freePort();
    const checkout = startWorker(world, "checkout", { DATABASE_URL: url, PORT: `${port}` });
    const billing = startWorker(world, "billing", { DATABASE_URL: url });
    return {
      program: billing,
      commit: { by: billing, request: commitRequests.databaseCommit, isDownstream: true },
      holds: {
        paused: relay.holds.paused,
        async stopped() {
          const start = await billing.stop();
          // A relay that went on would hand uncharged orders to a site that a disaster then destroys.
          const resume = await relay.holds.stopped();
          return () => {
            start();
            return resume();
          };
        },
        async "cut off"() {
          proxy.cutOff(world.step % 2 === 0 ? "hang" : "reset");
          return () => proxy.restore();
        },
      },
      async accept(rows) {
        for (const row of rows) await place(port, row);
      },
      output: async () => (await client.rowsOf("charges")).map((row) => Number(row.order_id)),
      settle: () => settle(client),
      status: () => Promise.all([relay.status(), billing.status(), checkout.status()]),
      async repair({ held, isUnplanned }) {
        if (!isUnplanned || held.includes(shop.name)) return null;
        if (!/"FAILED".*resume=slot/.test(await relay.status())) return null;
        await deploy(world, relayAddress, "?resume=slot");
        await settle(client);
        await deploy(world, relayAddress);
        return "The relay has sent events that only the lost site had. It fails until it may continue after them.";
      },
    };
  },
};
