// Tests with a real PostgreSQL that a copy is equal to its table or has a notice, and that a resync repairs it.
import { postgresCdc } from "@blumfeld/connectors/postgres-cdc";
import pg from "pg";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { eventually, FollowedCopy } from "../../commands/compat/cdc/followed-copy.ts";
import { auto, equal, type Shop, tableT, testResyncs } from "../../commands/compat/cdc/resync-cases.ts";
import { type DatabaseServer, databasePassword, startPostgresql } from "../../commands/compat/connect/databases.ts";

vi.setConfig({ testTimeout: 300_000 });

let server: DatabaseServer;
let pool: pg.Pool;
let count = 0;
beforeAll(async () => {
  server = await startPostgresql(["wal_level=logical", "max_replication_slots=80", "max_wal_senders=30"]);
  pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres", password: databasePassword });
  await eventually(() => pool.query("SELECT 1"));
}, 120_000);
afterAll(async () => {
  await pool?.end();
  await server?.[Symbol.asyncDispose]();
}, 60_000);

async function open(): Promise<Shop> {
  const name = `s${++count}`;
  await pool.query(`CREATE SCHEMA ${name}`);
  return {
    name,
    async sql(...statements) {
      let rows: unknown[] = [];
      for (const statement of statements)
        rows = [await pool.query(`SET search_path = ${name}; ${statement}`)].flat().at(-1)!.rows;
      return rows;
    },
    copy: (tables, settings) =>
      new FollowedCopy(postgresCdc, {
        "database.hostname": "127.0.0.1",
        "database.port": String(server.port),
        "database.user": "postgres",
        "database.password": databasePassword,
        "database.dbname": "postgres",
        "topic.prefix": name,
        "slot.name": name,
        "publication.name": name,
        "publication.autocreate.mode": "filtered",
        "table.include.list": `${name}.${tables}`,
        ...settings,
      }),
  };
}

testResyncs(
  open,
  [
    ["ALTER TABLE t ALTER zip TYPE text", /type of zip in \w+\.t was changed/],
    ["ALTER TABLE t ALTER zip TYPE int USING zip * 100", /rewritten and its column zip altered/],
    ["ALTER TABLE t ALTER zip TYPE smallint USING zip * 100", /column zip of \w+\.t has got another integer type/],
    ["ALTER TABLE t ADD luck int DEFAULT random() * 100", /column luck was added/],
    ["ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (tenant, id)", /key of \w+\.t .* \(id\) to \(tenant, id\)/],
  ],
  "ALTER TABLE t ALTER city TYPE text, ALTER note SET DEFAULT 'y'; CREATE INDEX ON t (zip); ANALYZE t",
);

test("after a dropped key and a reading, changes have no key, like the rows", async () => {
  const shop = await open();
  await shop.sql(...tableT, "ALTER TABLE t REPLICA IDENTITY FULL");
  await using copy = await shop.copy("t", auto).start();
  await shop.sql("ALTER TABLE t DROP CONSTRAINT t_pkey; INSERT INTO t VALUES (1, 2, 'Rome', 1)");
  await equal(shop, copy);
  await shop.sql("INSERT INTO t VALUES (1, 3, 'Bern', 1), (1, 4, 'Graz', 1)");
  await equal(shop, copy);
});

test("a second connector removes no table from a shared publication", async () => {
  const shop = await open();
  await shop.sql(...tableT, "CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (1)");
  await using first = await shop.copy("t").start();
  await using second = await shop.copy("u", { "slot.name": `${shop.name}_second` }).start();
  await first.start();
  await shop.sql("INSERT INTO t VALUES (3, 1, 'Bern', 3); INSERT INTO u VALUES (2)");
  await equal(shop, first);
  await equal(shop, second, "u");
});

test("a table that vanishes from the publication has a notice, and is read only when it is back", async () => {
  const shop = await open();
  await shop.sql(...tableT, `CREATE PUBLICATION ${shop.name} FOR TABLE t`);
  await using copy = await shop.copy("t", { "publication.autocreate.mode": "disabled" }).start();
  await shop.sql(`ALTER PUBLICATION ${shop.name} DROP TABLE t`, "DELETE FROM t WHERE id = 1");
  await eventually(() => expect(copy.notices("t")).toContain(`has vanished from the publication ${shop.name}`));
  expect((await (await copy.request("t"))()).error).toContain("does not get its changes");
  await shop.sql(`ALTER PUBLICATION ${shop.name} ADD TABLE t`);
  await copy.resync("t");
  await equal(shop, copy);
});

test("a resync directly after a table was replaced adds the new one to the connector's own publication", async () => {
  const shop = await open();
  await shop.sql(...tableT);
  await using copy = await shop.copy("t").start();
  for (const id of [7, 8, 9]) {
    await shop.sql(`DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (${id})`);
    await copy.resync("t");
  }
  await equal(shop, copy);
});

test("a table without a primary key is published only when that makes no update fail", async () => {
  const shop = await open();
  await using copy = await shop.copy(".*", auto).start();
  await shop.sql("CREATE TABLE t (id int); INSERT INTO t VALUES (1)");
  await eventually(() => expect(copy.status).toContain(`does not capture ${shop.name}.t`));
  await shop.sql("UPDATE t SET id = 2", "ALTER TABLE t ADD PRIMARY KEY (id)");
  await equal(shop, copy);
});

test("a new empty partition is no loss, unlike one that is attached or detached", async () => {
  const shop = await open();
  await shop.sql(`CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF t FOR VALUES IN (1);
    CREATE TABLE p3 (id int PRIMARY KEY); INSERT INTO t VALUES (1); INSERT INTO p3 VALUES (3)`);
  await using copy = await shop.copy("t", { "publish.via.partition.root": "true" }).start();
  await shop.sql("CREATE TABLE p2 PARTITION OF t FOR VALUES IN (2)", "INSERT INTO t VALUES (2)");
  await equal(shop, copy);
  await shop.sql("ALTER TABLE t ATTACH PARTITION p3 FOR VALUES IN (3); ALTER TABLE t DETACH PARTITION p1");
  await eventually(() => expect(copy.notices("t")).toMatch(/was detached[\s\S]*was attached/));
  await copy.resync("t");
  await equal(shop, copy);
});

test("the changes of a renamed table's partitions reach its new topic", async () => {
  const shop = await open();
  await shop.sql("CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE p PARTITION OF t DEFAULT");
  await using copy = await shop.copy("[tu]", { "publish.via.partition.root": "true" }).start();
  await shop.sql("INSERT INTO t VALUES (1)");
  await equal(shop, copy);
  await shop.sql("ALTER TABLE t RENAME TO u");
  await equal(shop, copy, "u");
  await shop.sql("INSERT INTO u VALUES (2)");
  await equal(shop, copy, "u");
  expect([copy.operations("t"), copy.operations("u")]).toEqual(["c", "rc"]);
});

test("a partition that is created, filled and attached in one transaction is a notice", async () => {
  const shop = await open();
  await shop.sql(`CREATE TABLE t (id serial PRIMARY KEY, n int DEFAULT 1) PARTITION BY LIST (id);
    CREATE TABLE p1 PARTITION OF t FOR VALUES IN (1); INSERT INTO t VALUES (1)`);
  await using copy = await shop.copy("t", { "publish.via.partition.root": "true" }).start();
  await shop.sql(`CREATE TABLE p2 PARTITION OF t FOR VALUES IN (2);
    CREATE TABLE p3 PARTITION OF t (n DEFAULT 3) FOR VALUES IN (3); INSERT INTO t VALUES (2), (3)`);
  await equal(shop, copy);
  expect(copy.board.list()).toEqual([]);
  await shop.sql("CREATE TABLE p4 (LIKE t); INSERT INTO p4 VALUES (4); ALTER TABLE t ATTACH PARTITION p4 DEFAULT");
  await eventually(() => expect(copy.notices("t")).toContain("A partition was attached"));
  await copy.resync("t");
  await equal(shop, copy);
});

test.each(["DROP TABLE p2", "ALTER TABLE t DETACH PARTITION p2"])(
  "a partition that comes and goes while the connector is stopped is a notice: %s",
  async (removal) => {
    const shop = await open();
    await shop.sql(`CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id);
      CREATE TABLE p1 PARTITION OF t FOR VALUES IN (1); INSERT INTO t VALUES (1)`);
    await using copy = await shop.copy("t", { "publish.via.partition.root": "true" }).start();
    await equal(shop, copy);
    await copy.stop();
    await shop.sql("CREATE TABLE p2 PARTITION OF t FOR VALUES IN (2)", "INSERT INTO t VALUES (2)", removal);
    await copy.start();
    await eventually(() => expect(copy.notices("t")).toContain("was detached or dropped"));
    await copy.resync("t");
    await equal(shop, copy);
  },
);

const partitioned = `CREATE TABLE t (id int PRIMARY KEY, v text) PARTITION BY LIST (id);
  CREATE TABLE p PARTITION OF t DEFAULT; INSERT INTO t VALUES (1, 'a'), (2, 'b')`;
const withEnum = `CREATE TYPE e AS ENUM ('a', 'b'); CREATE TABLE t (id int PRIMARY KEY, v e, note text);
  INSERT INTO t VALUES (1, 'a'), (2, 'b')`;
const withoutToast = "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 2)";
const deleteUnlogged = "ALTER TABLE t SET UNLOGGED; DELETE FROM t WHERE id = 1; ALTER TABLE t SET LOGGED";
const renameLabel = (from: string, to: string): string => `ALTER TYPE e RENAME VALUE '${from}' TO '${to}'`;

test.each([
  [
    partitioned,
    "ALTER TABLE t DETACH PARTITION p; DELETE FROM p; ALTER TABLE t ATTACH PARTITION p DEFAULT",
    "attached again",
  ],
  [withEnum, deleteUnlogged, "If it was UNLOGGED"],
  [withoutToast, deleteUnlogged, "If it was UNLOGGED"],
  [withEnum, [renameLabel("a", "x"), renameLabel("b", "a"), renameLabel("x", "b")].join(";"), "was renamed"],
  [
    withEnum,
    "ALTER PUBLICATION own SET (publish = 'insert'); DELETE FROM t; ALTER PUBLICATION own SET (publish = 'insert, update, delete, truncate')",
    "was altered or created again",
  ],
  [
    withoutToast,
    `ALTER TABLE t DROP CONSTRAINT t_pkey, ADD CONSTRAINT t_pkey PRIMARY KEY (v); UPDATE t SET id = id + 10;
     ALTER TABLE t DROP CONSTRAINT t_pkey, ADD CONSTRAINT t_pkey PRIMARY KEY (id)`,
    "was changed from (v) to (id)",
  ],
])("what is done and undone between two looks is a notice: %#", async (creation, migration, text) => {
  const shop = await open();
  await shop.sql(creation, `CREATE PUBLICATION ${shop.name} FOR ALL TABLES WITH (publish_via_partition_root = true)`);
  const settings = { "publication.autocreate.mode": "disabled", "publish.via.partition.root": "true" };
  await using copy = await shop.copy("t", settings).start();
  await equal(shop, copy);
  await shop.sql(migration.replaceAll("PUBLICATION own", `PUBLICATION ${shop.name}`));
  await eventually(() => expect(copy.notices("t")).toContain(text));
  await copy.resync("t");
  await equal(shop, copy);
  // A publication for all tables would make PostgreSQL refuse the updates of other tests' tables without a key.
  await copy.stop();
  await shop.sql(`DROP PUBLICATION ${shop.name}`);
});

test("TRUNCATE of a table without large values is not taken for a time as UNLOGGED", async () => {
  const shop = await open();
  await shop.sql(withoutToast, `CREATE PUBLICATION ${shop.name} FOR ALL TABLES`);
  const settings = { "publication.autocreate.mode": "disabled", "skipped.operations": "none" };
  await using copy = await shop.copy("t", settings).start();
  await equal(shop, copy);
  await copy.stop();
  await shop.sql("TRUNCATE t", "INSERT INTO t VALUES (3, 3)");
  await copy.start();
  await equal(shop, copy);
  expect(copy.board.list()).toEqual([]);
  await copy.stop();
  await shop.sql(`DROP PUBLICATION ${shop.name}`);
});

test("TRUNCATE of one partition is a notice, unlike that of the whole table, which has a record", async () => {
  const shop = await open();
  await shop.sql(`CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF t FOR VALUES IN (1);
    CREATE TABLE p2 PARTITION OF t FOR VALUES IN (2); INSERT INTO t VALUES (1), (2)`);
  await using copy = await shop
    .copy("t", { "publish.via.partition.root": "true", "skipped.operations": "none" })
    .start();
  await shop.sql("TRUNCATE t", "INSERT INTO t VALUES (2)");
  await equal(shop, copy);
  await copy.stop();
  await shop.sql("TRUNCATE t", "INSERT INTO t VALUES (1), (2)", "TRUNCATE p1");
  await copy.start();
  await eventually(() => expect(copy.operations("t")).toBe("rrtctcc"));
  expect(copy.board.list()).toMatchObject([{ kind: "doubtful", text: expect.stringContaining("A partition of") }]);
  await copy.resync("t");
  await equal(shop, copy);
});

test("a lost slot is a notice for each table, and the automatic mode reads them again", async () => {
  const shop = await open();
  await shop.sql(...tableT);
  await using copy = await shop.copy("t").start();
  await copy.stop();
  await eventually(() => shop.sql(`SELECT pg_drop_replication_slot('${shop.name}')`));
  await shop.sql("DELETE FROM t WHERE id = 1");
  await copy.start();
  await eventually(() => expect(String(copy.failure)).toContain("is gone"));
  expect(copy.notices("t")).toContain(`the replication slot ${shop.name} is gone`);
  await copy.start(auto);
  await equal(shop, copy);
});

test("a transaction that has written before a reading and commits after it is not lost", async () => {
  const shop = await open();
  await shop.sql(...tableT, "CREATE TABLE u (id int)");
  await using copy = await shop.copy("t").start();
  // A reading waits for the transactions that were open when streaming began, so that must be over first.
  await copy.resync("t");
  const late = await pool.connect();
  await late.query(`BEGIN; INSERT INTO ${shop.name}.u VALUES (1)`);
  await copy.resync("t");
  await copy.start();
  await late.query(`UPDATE ${shop.name}.t SET zip = 9; COMMIT`);
  late.release();
  await equal(shop, copy);
});

test("with a publication of all tables, a new table needs no reading, unless it is filled under another name", async () => {
  const shop = await open();
  await shop.sql(...tableT);
  await using copy = await shop.copy("[tuv]", { "publication.autocreate.mode": "all_tables" }).start();
  await copy.stop();
  await shop.sql(
    "CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (1)",
    "ALTER TABLE u ADD more text; UPDATE u SET more = 1",
  );
  await shop.sql("CREATE TABLE x (id int PRIMARY KEY); INSERT INTO x VALUES (1); ALTER TABLE x RENAME TO v");
  await copy.start();
  for (const table of ["u", "v"]) await equal(shop, copy, table);
  expect([copy.operations("u"), copy.operations("v")]).toEqual(["cu", "r"]);
});

test.each([
  "ALTER TABLE u ADD c int DEFAULT 7",
  "ALTER TABLE u DROP b; ALTER TABLE u ADD b int",
  "ALTER TABLE u RENAME a TO c; ALTER TABLE u RENAME b TO a; ALTER TABLE u RENAME c TO b",
])("a new table is read if it was altered before the connector saw it: %s", async (migration) => {
  const shop = await open();
  await shop.sql(...tableT);
  await using copy = await shop.copy("[tu]", { "publication.autocreate.mode": "all_tables" }).start();
  await copy.stop();
  await shop.sql("CREATE TABLE u (id int PRIMARY KEY, a int, b int); INSERT INTO u VALUES (1, 2, 3)", migration);
  await copy.start();
  await equal(shop, copy, "u");
});

test("a partition that was attached to a new table before the connector saw it is a notice", async () => {
  const shop = await open();
  await shop.sql(...tableT, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1)");
  const settings = { "publication.autocreate.mode": "all_tables", "publish.via.partition.root": "true" };
  await using copy = await shop.copy("[tu]", settings).start();
  await copy.stop();
  await shop.sql(
    "CREATE TABLE u (id int PRIMARY KEY) PARTITION BY LIST (id)",
    "ALTER TABLE u ATTACH PARTITION p DEFAULT",
  );
  await copy.start();
  await eventually(() => expect(copy.notices("u")).toContain("A partition was attached"));
});
