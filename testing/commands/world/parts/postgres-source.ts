// Change data capture from a real PostgreSQL, whose clock is not moved.

import { ListenerProxy } from "../../chaos/proxy.ts";
import { databasePassword, startPostgresql } from "../../compat/connect/databases.ts";
import { freePort } from "../../compat/runner/process.ts";
import { connectTo } from "../../migrations/sql-client.ts";
import { commitRequests } from "../machine/trap.ts";
import { plainJson, startConnector } from "./connector.ts";
import { idsInTopic, type Part } from "./part.ts";

const topic = "database.public.orders";

export const postgresSource: Part = {
  name: "postgres-source",
  guarantee: { delivery: "exactly once" },
  holds: ["paused", "stopped", "cut off"],
  async start(world) {
    const server = await startPostgresql(["wal_level=logical", "fsync=off"]);
    world.atEnd(() => server[Symbol.asyncDispose]());
    const client = await connectTo("postgresql", server.port, "postgres");
    world.atEnd(() => client[Symbol.asyncDispose]());
    await client.query("CREATE TABLE orders (line serial PRIMARY KEY, id int)");
    await world.users.createTopic(topic);
    const proxy = await ListenerProxy.listen(await freePort(), server.port);
    world.atEnd(() => proxy.close());
    const connector = await startConnector(world, "admin", "postgres-source", {
      ...plainJson,
      "connector.class": "PostgresCdc",
      "database.hostname": "127.0.0.1",
      "database.port": `${proxy.port}`,
      "database.user": "postgres",
      "database.password": databasePassword,
      "database.dbname": "postgres",
      "topic.prefix": "database",
    });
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
      output: () => idsInTopic(world, topic),
    };
  },
};
