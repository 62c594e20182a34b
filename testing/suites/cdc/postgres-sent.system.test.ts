// A task is killed together with a real PostgreSQL, after it has sent changes beyond its stored offset.
import { rmSync } from "node:fs";
import { postgresCdc } from "@blumfeld/connectors/postgres-cdc";
import pg from "pg";
import { expect, test } from "vitest";
import { eventually, FollowedCopy } from "../../commands/compat/cdc/followed-copy.ts";
import { auto } from "../../commands/compat/cdc/resync-cases.ts";
import { databasePassword as password, startPostgresql } from "../../commands/compat/connect/databases.ts";
import { mustRun } from "../../commands/compat/runner/process.ts";

test("a restart is no loss, a restore without the sent changes is one, and a promotion may be one", async () => {
  await using server = await startPostgresql(["wal_level=logical", "fsync=off"]);
  async function sql(text: string): Promise<Record<string, unknown>[]> {
    const client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "postgres", password });
    await client.connect();
    return (await client.query(text).finally(() => client.end())).rows;
  }
  const data = String((await sql("SHOW data_directory"))[0]!.data_directory);
  async function whileDown(work: () => unknown): Promise<void> {
    await server.kill();
    await eventually(() => expect(sql("SELECT 1")).rejects.toThrow("ECONNREFUSED"));
    await eventually(work);
    await server.start();
    await eventually(() => sql("SELECT 1"));
  }
  const copying = (from: string, to: string) => () => {
    rmSync(to, { recursive: true, force: true });
    return mustRun("cp", ["-a", from, to]);
  };
  await sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
  await using copy = await new FollowedCopy(postgresCdc, {
    "topic.prefix": "p",
    "database.hostname": "127.0.0.1",
    "database.port": String(server.port),
    "database.user": "postgres",
    "database.password": password,
    "database.dbname": "postgres",
  }).start();
  async function insert(id: number): Promise<void> {
    await sql(`INSERT INTO t VALUES (${id})`);
    await copy.expectEqual("t", () => sql("SELECT * FROM t"));
  }
  await insert(2);
  await copy.killWithMark({ isExact: false });
  await whileDown(copying(data, `${data}-saved`));
  await copy.start();
  await insert(3);

  await copy.killWithMark({ isExact: true });
  await whileDown(copying(`${data}-saved`, data));
  await sql("INSERT INTO t SELECT generate_series(100, 2000)");
  await copy.start(auto);
  await insert(4);
  // This change comes after the end of the resync, so the next task has no reading to repeat.
  await insert(5);

  await copy.killWithMark({ isExact: false });
  await whileDown(() => mustRun("cp", ["-a", `${data}/PG_VERSION`, `${data}/standby.signal`]));
  await sql("SELECT pg_promote()");
  await copy.start({ "blumfeld.resync.mode": "manual" });
  await eventually(() => expect(copy.notices("t")).toContain("was killed"));
  await copy.resync("t");
  await insert(6);
});
