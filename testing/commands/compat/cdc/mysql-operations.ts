// Tests with a real MySQL or MariaDB that the application comes before the copy, and that the copy follows a server
// whose history forks.
import { renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import type { DatabaseServer } from "../connect/databases.ts";
import { mustRun } from "../runner/process.ts";
import { eventually } from "./followed-copy.ts";
import { auto, equal, type Shop, tableT } from "./resync-cases.ts";

export function testApplications(open: () => Promise<Shop>, isMariadb: boolean): void {
  test("generated columns and a row of several packets arrive, in the snapshot and from the binlog", async () => {
    const shop = await open();
    const insert = (id: number) => `INSERT INTO t (id, a, b) VALUES (${id}, REPEAT('a', 9e6), REPEAT('b', 9e6))`;
    const generated = "kept int AS (id * 2) STORED, computed int AS (id * 3) VIRTUAL";
    await shop.sql(`CREATE TABLE t (id int PRIMARY KEY, a longtext, b longtext, ${generated})`, insert(1));
    await using copy = await shop.copy("t").start();
    await shop.sql(insert(2), "UPDATE t SET a = 'a' WHERE id = 1");
    await eventually(() => expect(copy.operations("t")).toBe("rcu"));
    const rows = copy.of("t").map(({ value }) => (value as { after: Record<string, string> }).after);
    expect(rows.map(({ a, b, computed, kept }) => [a!.length, b!.length, kept, computed])).toEqual([
      [9e6, 9e6, 2, 3],
      [9e6, 9e6, 4, 6],
      [1, 9e6, 2, 3],
    ]);
  });

  test("a migration's cascading key is a warning if the binlog lacks its rows, and its end repairs the copy", async () => {
    const shop = await open();
    await shop.sql(...tableT, "CREATE TABLE u (id int PRIMARY KEY)", "INSERT INTO u VALUES (1), (2)");
    await using copy = await shop.copy("t", auto).start();
    await shop.sql("ALTER TABLE t ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES u (id) ON DELETE CASCADE");
    if (isMariadb) await eventually(() => expect(copy.status).toContain(`SET NULL changes in ${shop.name}.t`));
    await shop.sql("DELETE FROM u WHERE id = 1", "ALTER TABLE t DROP FOREIGN KEY k");
    await equal(shop, copy);
    expect(copy.status).toBeNull();
  });

  test("writers do not wait for a long query because a snapshot begins", async () => {
    const shop = await open();
    await shop.sql(...tableT, "CREATE TABLE u (id int PRIMARY KEY)");
    const sql = "SELECT SLEEP(600) FROM t";
    const report = Promise.allSettled([shop.sql(sql)]);
    const running = `SELECT id FROM information_schema.PROCESSLIST WHERE info = '${sql}'`;
    const id = await eventually(async () => ((await shop.sql(running))[0] as { id: number }).id);
    await using copy = await shop.copy("[tu]").start();
    await shop.sql("UPDATE t SET zip = 5", `KILL QUERY ${id}`);
    await report;
    await equal(shop, copy);
  });
}

async function restart(shop: Shop, server: DatabaseServer, meanwhile: () => unknown): Promise<void> {
  // Otherwise the kill loses commits that the binlog has. With the setting 0, MariaDB may not flush even on request.
  await shop.sql("SET GLOBAL innodb_flush_log_at_trx_commit=1", "FLUSH ENGINE LOGS");
  await server.kill();
  await meanwhile();
  await server.start();
  await eventually(() => shop.sql());
}

export function testSentChanges(open: () => Promise<Shop>, server: () => DatabaseServer): void {
  test("a restored disk with the stored offset is a lost log if it lacks what a killed task has sent", async () => {
    const shop = await open();
    await shop.sql(...tableT);
    const [{ data }] = (await shop.sql("SELECT @@datadir AS data")) as [{ data: string }];
    const backup = join(dirname(data), "before-the-kill");
    await using copy = await shop.copy("t").start();
    await equal(shop, copy);
    await shop.sql("UPDATE t SET zip = 5");
    await equal(shop, copy);
    await copy.killWithMark({ isExact: false });
    await restart(shop, server(), () => mustRun("cp", ["-a", data, backup]));
    await copy.start();
    await shop.sql("DELETE FROM t WHERE id = 1");
    await equal(shop, copy);
    await copy.killWithMark({ isExact: true });
    await restart(shop, server(), () => {
      rmSync(data, { recursive: true });
      renameSync(backup, data);
    });
    await copy.start(auto);
    await equal(shop, copy);
  });
}

export function testForks(open: () => Promise<Shop>, isMariadb: boolean, server: () => DatabaseServer): void {
  const updates = Array.from({ length: 20 }, (_, zip) => `UPDATE t SET zip = ${zip} WHERE id = 2`);

  test("a restored disk is a lost log although the server has passed the position again, and a restart is none", async () => {
    const shop = await open();
    await shop.sql(...tableT, "CREATE TABLE u (id int PRIMARY KEY)", "INSERT INTO u VALUES (1)");
    const [{ data }] = (await shop.sql("SELECT @@datadir AS data")) as [{ data: string }];
    const backup = join(dirname(data), "backup");
    await using copy = await shop.copy("[tuv]").start();
    await equal(shop, copy);
    await copy.stop();
    await restart(shop, server(), () => mustRun("cp", ["-a", data, backup]));
    await copy.start();
    await shop.sql(
      "DROP TABLE u",
      "CREATE TABLE v (lost int)",
      "INSERT INTO v VALUES (1)",
      "DELETE FROM t WHERE id = 1",
    );
    await equal(shop, copy);
    await copy.resync("u");
    await copy.stop();
    await restart(shop, server(), () => {
      rmSync(data, { recursive: true });
      renameSync(backup, data);
    });
    await shop.sql(...updates);
    await copy.start();
    await eventually(() => expect(String(copy.failure)).toContain("is not in the server's history"));
    expect(copy.notices("t")).toContain("is not in the server's history");
    await copy.start(auto);
    await equal(shop, copy);
    await copy.expectEqual("u", () => shop.sql("SELECT * FROM u"));
    await copy.expectEqual("v", async () => []);
    await copy.start();
    await shop.sql("CREATE TABLE IF NOT EXISTS v (id int PRIMARY KEY, n int)", "INSERT INTO v VALUES (1, 2)");
    await copy.expectEqual("v", () => shop.sql("SELECT * FROM v"));
  });

  test("a reset of the binlog is a lost log", async () => {
    const shop = await open();
    await shop.sql(...tableT);
    await using copy = await shop.copy("t", auto).start();
    await equal(shop, copy);
    await copy.stop();
    await shop.sql("DELETE FROM t WHERE id = 1");
    // MariaDB refuses until it has noticed that the connector is gone.
    await eventually(() => shop.sql(isMariadb ? "RESET MASTER" : "RESET BINARY LOGS AND GTIDS"));
    await shop.sql(...updates);
    await copy.start();
    await equal(shop, copy);
    await copy.start();
    await shop.sql("UPDATE t SET zip = 77");
    await equal(shop, copy);
  });
}
