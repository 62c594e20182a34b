// Change data capture from a real PostgreSQL, whose clock is not moved.

import { ListenerProxy } from "../../chaos/proxy.ts";
import { databasePassword, startPostgresql } from "../../compat/connect/databases.ts";
import { freePort } from "../../compat/runner/process.ts";
import { connectTo } from "../../migrations/sql-client.ts";
import { commitRequests } from "../machine/trap.ts";
import { until } from "../waiting.ts";
import { plainJson, startConnector } from "./connector.ts";
import { idsIn, type Part } from "./part.ts";

const topic = "database.public.orders";

export const postgresSource: Part = {
  name: "postgres-source",
  guarantee: { delivery: "exactly once" },
  holds: ["paused", "stopped", "cut off"],
  hasOutsideInput: true,
  async start(world) {
    const server = await startPostgresql(["wal_level=logical", "fsync=off"]);
    world.atEnd(() => server[Symbol.asyncDispose]());
    const client = await connectTo("postgresql", server.port, "postgres");
    world.atEnd(() => client[Symbol.asyncDispose]());
    await client.query("CREATE TABLE orders (line serial PRIMARY KEY, id int)");
    await world.users.createTopic(topic);
    const proxy = await ListenerProxy.listen(await freePort(), server.port);
    world.atEnd(() => proxy.close());
    const { host, port } = await world.namedPeer(proxy.port);
    const connector = await startConnector(world, "admin", "postgres-source", {
      ...plainJson,
      "connector.class": "PostgresCdc",
      "database.hostname": host,
      "database.port": `${port}`,
      "database.user": "postgres",
      "database.password": databasePassword,
      "database.dbname": "postgres",
      "topic.prefix": "database",
    });
    /** A truncate record precedes a table that is read again. */
    async function output(): Promise<number[]> {
      const values = (await world.users.recordsOf(topic)).map(([, value]) => value);
      return values.slice(values.findLastIndex((value) => value.includes('"op":"t"')) + 1).flatMap(idsIn);
    }
    return {
      ...connector,
      commit: { by: "connect", request: commitRequests.endTransaction },
      holds: {
        ...connector.holds,
        async "cut off"() {
          proxy.cutOff(world.step % 2 === 0 ? "hang" : "reset");
          return () => proxy.restore();
        },
      },
      accept: (rows) => client.query(`INSERT INTO orders (id) VALUES ${rows.map(({ id }) => `(${id})`)}`),
      output,
      async repair({ held, isUnplanned, lastOrderId }) {
        if (!isUnplanned || held.includes(postgresSource.name) || (await output()).includes(lastOrderId)) return null;
        if (!/"FAILED".*blumfeld\.resync\.mode=auto/.test(await connector.status())) return null;
        const config = (await connector.call("GET", "config")) as object;
        await connector.call("PUT", "config", { ...config, "blumfeld.resync.mode": "auto" });
        await until("the table was read again", async () => (await output()).includes(lastOrderId));
        // The automatic mode would hide a position that a later event loses.
        await connector.call("PUT", "config", config);
        return "PostgreSQL has discarded changes that only the lost site had. The task fails until it may read the table again.";
      },
    };
  },
};
