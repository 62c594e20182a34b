// A broker and a database, with a connection for the check itself.
import { schemaOf, struct } from "@blumfeld/connect";
import { startBroker } from "blumfeld";
import { databasePassword, startMariadb, startPostgresql } from "../../compat/connect/databases.ts";
import { connectTo, firstDatabaseOf, users } from "../../migrations/sql-client.ts";

export type Engine = "postgresql" | "mariadb";
export type DatabaseSite = Awaited<ReturnType<typeof startSite>>;

export async function startSite(engine: Engine = "postgresql") {
  const server = await (engine === "postgresql" ? startPostgresql(["fsync=off"]) : startMariadb());
  const broker = await startBroker({ storage: "memory", port: 0 });
  const database = firstDatabaseOf(engine);
  const client = await connectTo(engine, server.port, database);
  return {
    port: server.port,
    cluster: { bootstrapServers: broker.bootstrap },
    query: client.query,
    login: { user: users[engine], password: databasePassword, database },
    /** The settings of a JDBC sink that reaches the database at this address. */
    sinkConfig: (address: string) => ({
      "connection.url": `jdbc:${engine}://${address}/${database}`,
      "connection.user": users[engine],
      "connection.password": databasePassword,
    }),
    async [Symbol.asyncDispose](): Promise<void> {
      await Promise.all([client[Symbol.asyncDispose](), broker.close()]);
      await server[Symbol.asyncDispose]();
    },
  };
}

const valueSchema = struct({ id: schemaOf("int32"), n: schemaOf("int32") });
export const orderRecord = (id: number, n = id) => ({ topic: "orders", value: { id, n }, valueSchema });
