// The connector moves from a MySQL server to its replica. `npm run check -- compat cdc-mysql` fetches the server.
import { mysqlCdc } from "@blumfeld/connectors/mysql-cdc";
import { startBroker } from "blumfeld";
import mysql from "mysql2/promise";
import { expect, test } from "vitest";
import { type DatabaseServer, databasePassword as password, startMysql } from "../connect/databases.ts";
import { eventually, FollowedCopy } from "./followed-copy.ts";

const options = ["--gtid-mode=ON", "--enforce-gtid-consistency=ON"];
const at = ({ port }: DatabaseServer) => ({ "database.port": String(port) });

async function sql({ port }: DatabaseServer, ...statements: string[]): Promise<Record<string, unknown>[]> {
  const login = { user: "blumfeld", password, allowPublicKeyRetrieval: true };
  const connection = await mysql.createConnection({ host: "127.0.0.1", port, ...login });
  try {
    let rows: unknown;
    for (const statement of statements) [rows] = await connection.query(statement);
    return rows as Record<string, unknown>[];
  } finally {
    await connection.end();
  }
}

test("a replica is in doubt after a kill, and lost if a GTID was used again", { timeout: 600_000 }, async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  await using primary = await startMysql([...options, "--server-id=1"]);
  await using replica = await startMysql([...options, "--server-id=2"]);
  for (const server of [primary, replica]) await sql(server, "RESET BINARY LOGS AND GTIDS");
  const login = `SOURCE_USER='blumfeld', SOURCE_PASSWORD='${password}', GET_SOURCE_PUBLIC_KEY=1`;
  const source = `SOURCE_HOST='127.0.0.1', SOURCE_PORT=${primary.port}, SOURCE_AUTO_POSITION=1`;
  await sql(replica, `CHANGE REPLICATION SOURCE TO ${source}, ${login}`, "START REPLICA");
  await sql(primary, "CREATE TABLE test.t (id int PRIMARY KEY)");
  await using copy = await new FollowedCopy(mysqlCdc, {
    "topic.prefix": "m",
    "database.hostname": "127.0.0.1",
    "database.user": "blumfeld",
    "database.password": password,
    "database.allowPublicKeyRetrieval": "true",
    "schema.history.internal.kafka.topic": "history",
    "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
  }).start(at(primary));
  async function insert(id: number, server = replica): Promise<void> {
    await sql(primary, `INSERT INTO test.t VALUES (${id})`);
    await eventually(async () => expect(await sql(server, "SELECT * FROM test.t")).toContainEqual({ id }));
    await copy.expectEqual("t", () => sql(server, "SELECT * FROM test.t"));
  }
  await insert(1);
  await insert(2);
  await copy.start(at(replica));
  await insert(3);

  await copy.killWithMark({ isExact: false });
  await copy.start(at(primary));
  await eventually(() => expect(copy.notices("t")).toContain("was killed"));
  await copy.resync("t");
  await insert(4);

  await sql(replica, "STOP REPLICA");
  await insert(5, primary);
  const { gtid } = (copy.of("t").at(-1)!.value as { source: { gtid: string } }).source;
  await sql(replica, `SET gtid_next='${gtid}'`, "SET original_commit_timestamp=1000", "INSERT INTO test.t VALUES (6)");
  await copy.start(at(replica));
  await eventually(() => expect(String(copy.failure)).toContain(`its transaction ${gtid} is not the one`));
});
