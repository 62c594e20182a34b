// Tests with a real PostgreSQL that capture neither fails nor holds up the application's statements.
import { execFileSync } from "node:child_process";
import { type Config, RetriableError } from "@blumfeld/connect";
import { checkPostgres, postgresCdc, postgresTraces, removePostgresTraces } from "@blumfeld/connectors/postgres-cdc";
import { capturedTables } from "@blumfeld/connectors/postgres-cdc/captured-tables.ts";
import { readFullObstacles, readRefusals } from "@blumfeld/connectors/postgres-cdc/catalog/refusals.ts";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { eventually, FollowedCopy } from "../../commands/compat/cdc/followed-copy.ts";
import {
  type DatabaseServer,
  databasePassword as password,
  postgresqlProgram,
  startPostgresql,
} from "../../commands/compat/connect/databases.ts";

vi.setConfig({ testTimeout: 300_000 });

const versionText = execFileSync(postgresqlProgram("postgres"), ["--version"], { encoding: "utf8" });
const hasVirtual = Number(/\d+/.exec(versionText)) >= 18;

let server: DatabaseServer;
let count = 0;

async function connect(user: string, database: string): Promise<pg.Client> {
  const client = new pg.Client({ host: "127.0.0.1", port: server.port, user, password, database });
  await client.connect();
  return client;
}

async function administer(statement: string, database = "postgres"): Promise<void> {
  const client = await connect("postgres", database);
  await client.query(statement).finally(() => client.end());
}

/** A new database whose statements run as its owner, who is no superuser. */
async function openShop(creation: string, settings: Config = {}) {
  const name = `shop${++count}`;
  await administer(`CREATE DATABASE ${name} OWNER app`);
  const client = await connect("app", name);
  const sql = async (text: string, values?: readonly (string | null)[]) =>
    [await client.query(text, values as string[])].flat().at(-1)!.rows;
  await sql(creation);
  const config = {
    "database.hostname": "127.0.0.1",
    "database.port": String(server.port),
    "database.user": "postgres",
    "database.password": password,
    "database.dbname": name,
    "topic.prefix": name,
    "slot.name": name,
    "publication.name": "own",
    "publication.autocreate.mode": "filtered",
    "publish.via.partition.root": "true",
    "blumfeld.resync.mode": "auto",
    ...settings,
  };
  const copy = new FollowedCopy(postgresCdc, config);
  return {
    name,
    sql,
    config,
    copy,
    equal: (table = "t") => copy.expectEqual(table, () => sql(`SELECT * FROM ${table}`)),
    check: (user: string) =>
      checkPostgres(new URL(`postgres://${user}:${encodeURIComponent(password)}@127.0.0.1:${server.port}/${name}`), {
        publishes: true,
        source: config,
      }),
    async [Symbol.asyncDispose]() {
      await Promise.all([copy.stop(), client.end()]);
    },
  };
}

const rows = "INSERT INTO t (id, n) VALUES (1, 1), (2, 2)";
const plain = `CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL); ${rows}`;
const parted = `CREATE TABLE t (id int PRIMARY KEY, n int) PARTITION BY LIST (id); CREATE TABLE p PARTITION OF t DEFAULT; ${rows}`;
const dropKey = "ALTER TABLE t DROP CONSTRAINT t_pkey";
const full = "ALTER TABLE t REPLICA IDENTITY FULL";
const update = "UPDATE t SET n = n + 10";
const generated = (kind: string): string => `ALTER TABLE t ADD g int GENERATED ALWAYS AS (n * 2) ${kind}`;

beforeAll(async () => {
  server = await startPostgresql(["wal_level=logical", "max_replication_slots=60", "fsync=off"]);
  for (const role of ["app", "reader"])
    await administer(`CREATE ROLE ${role} LOGIN REPLICATION PASSWORD '${password}'`);
}, 600_000);
afterAll(() => server?.[Symbol.asyncDispose](), 60_000);

describe("the event trigger", () => {
  test.each([
    [`CREATE UNIQUE INDEX ON t (n); ${dropKey}`, plain, ""],
    [`${dropKey}, ADD PRIMARY KEY (id) DEFERRABLE`, plain, ""],
    ["DROP INDEX i", `${plain}; CREATE UNIQUE INDEX i ON t (n); ALTER TABLE t REPLICA IDENTITY USING INDEX i`, ""],
    ["ALTER TABLE t DROP id", plain, "ALTER TABLE t ADD PRIMARY KEY (n)"],
    ["ALTER TABLE t REPLICA IDENTITY NOTHING", plain, full],
    ["ALTER TABLE p REPLICA IDENTITY NOTHING", parted, "ALTER TABLE p REPLICA IDENTITY DEFAULT"],
    ['alter table only "public".T set unlogged', plain, "ALTER TABLE t SET LOGGED"],
    ["DO $$ BEGIN EXECUTE format('ALTER TABLE %I SET UNLOGGED', 't'); END $$", plain, "ALTER TABLE t SET LOGGED"],
    ...(hasVirtual ? [[generated("VIRTUAL"), `${plain}; ${full}`, "ALTER TABLE t REPLICA IDENTITY DEFAULT"]] : []),
  ])("keeps a table writable while the connector is stopped: %s", async (migration, creation, repair) => {
    await using shop = await openShop(creation);
    await shop.copy.start();
    await shop.equal();
    await shop.copy.stop();
    await shop.sql(`${migration}; ${update}; DELETE FROM t WHERE n = 11`);
    await shop.copy.start();
    if (repair !== "") {
      await eventually(() => expect(shop.copy.notices("t")).toContain("its changes are not captured"));
      await shop.sql(`${update}; ${repair}`);
    }
    await shop.equal();
    await shop.sql(update);
    await shop.equal();
  });

  test("lets a migration pass if it cannot do its work", async () => {
    await using shop = await openShop(plain);
    await shop.copy.start();
    await shop.copy.stop();
    const [{ guard }] = await shop.sql("SELECT evtfoid::regproc AS guard FROM pg_event_trigger");
    await administer(`ALTER FUNCTION ${guard} OWNER TO reader`, shop.name);
    await shop.sql(dropKey);
    await expect(shop.sql(update)).rejects.toThrow("replica identity");
  });

  test("is removed with all else that the connector has made or changed", async () => {
    await using shop = await openShop(plain);
    await shop.copy.start();
    await shop.sql(`CREATE UNIQUE INDEX ON t (n); ${dropKey}; ${update}`);
    await shop.equal();
    await shop.copy.stop();
    const traces = await postgresTraces(shop.config);
    expect(traces.map(({ what }) => what).join()).toMatch(/slot.*publication own.*FULL of public.t.*event triggers/);
    expect(await removePostgresTraces(shop.config)).toEqual(traces);
    expect(await postgresTraces(shop.config)).toEqual([]);
    expect(
      await shop.sql("SELECT 1 FROM pg_event_trigger UNION SELECT 1 FROM pg_class WHERE relreplident = 'f'"),
    ).toEqual([]);
  });
});

describe("the publication", () => {
  test("of a user who may create no trigger loses a table that refuses writes, as announced", async () => {
    await using shop = await openShop(plain, { "database.user": "app" });
    const announced = (await shop.check("app")).filter(({ level }) => level !== "ok");
    expect(announced).toMatchObject([{ check: "migrations", text: expect.stringContaining("about a second") }]);
    await shop.copy.start();
    await shop.sql(dropKey);
    await eventually(() => shop.sql(update));
    await eventually(() => expect(shop.copy.notices("t")).toContain("has no replica identity"));
  });

  test("refuses writes under a full identity exactly where that was foreseen", async () => {
    await using shop = await openShop(`${plain}; ALTER TABLE t REPLICA IDENTITY NOTHING`);
    const [{ version }] = await shop.sql("SELECT current_setting('server_version_num')::int AS version");
    const session = { query: shop.sql, version };
    for (const column of ["", generated("STORED"), ...(hasVirtual ? [generated("VIRTUAL")] : [])])
      for (const entry of ["", "(id)", ...(hasVirtual ? ["WITH (publish_generated_columns = stored)"] : [])]) {
        await shop.sql(`BEGIN; ${column}; CREATE PUBLICATION own FOR TABLE t ${entry}`);
        const [obstacle = null] = (await readFullObstacles(session, "own")).values();
        expect([...(await readRefusals(session, "own")).values()]).toMatchObject([{ ifFull: obstacle }]);
        await shop.sql(full);
        const [{ status }] = await Promise.allSettled([shop.sql(update)]);
        expect(obstacle !== null, `${column} ${entry}`).toBe(status === "rejected");
        await shop.sql("ROLLBACK");
      }
  });

  test("refuses writes exactly where the rule says so", async () => {
    await using shop = await openShop(`${plain}; ${generated("STORED")}; ALTER TABLE t ALTER g SET NOT NULL;
      CREATE UNIQUE INDEX by_g ON t (g); CREATE UNIQUE INDEX by_n ON t (n) INCLUDE (id)`);
    const [{ version }] = await shop.sql("SELECT current_setting('server_version_num')::int AS version");
    for (const identity of ["DEFAULT", "FULL", "NOTHING", "USING INDEX by_g", "USING INDEX by_n"])
      for (const entry of ["", "(id)", "(n)", "WHERE (id > 0)", "WHERE (n > 0)", "WITH (publish = 'insert')"]) {
        await shop.sql(
          `BEGIN; ALTER TABLE t REPLICA IDENTITY ${identity}; CREATE PUBLICATION own FOR TABLE t ${entry}`,
        );
        const refusals = await readRefusals({ query: shop.sql, version }, "own");
        const [{ status }] = await Promise.allSettled([shop.sql(update)]);
        expect(refusals.size > 0, `${identity} ${entry}`).toBe(status === "rejected");
        await shop.sql("ROLLBACK");
      }
  });
});

describe("generated columns", () => {
  test.each([generated("STORED"), `${generated("STORED")}; ${full}`, ...(hasVirtual ? [generated("VIRTUAL")] : [])])(
    "arrive without a notice: %s",
    async (column) => {
      await using shop = await openShop(`${plain}; ${column}; ALTER TABLE t ADD note text`);
      await shop.copy.start();
      await shop.sql(`${update}; INSERT INTO t (id, n, note) VALUES (3, 3, 'a'), (4, 4, 'b');
        DELETE FROM t WHERE id = 4; UPDATE t SET id = 5 WHERE id = 1`);
      await shop.equal();
      expect([shop.copy.status, shop.copy.operations("t")]).toEqual([null, "rruuccddc"]);
      if (!hasVirtual) return;
      await shop.sql("ALTER TABLE t ALTER g SET EXPRESSION AS (n * 3)");
      await shop.equal();
    },
  );

  test("arrive for a large transaction on a key of two columns", async () => {
    await using shop = await openShop(`CREATE TABLE t (g text GENERATED ALWAYS AS (upper(part) || id::text) STORED,
      id int, part text, PRIMARY KEY (part, id)); CREATE PUBLICATION own FOR TABLE t`);
    await shop.copy.start();
    await shop.sql("INSERT INTO t (id, part) SELECT i / 2, 'p' || i % 2 FROM generate_series(1, 2000) i");
    await shop.equal();
    expect([shop.copy.status, shop.copy.operations("t")]).toEqual([null, "c".repeat(2000)]);
  });

  test("arrive through an older publication that does not send them", async () => {
    await using shop = await openShop(`${plain}; ${generated("STORED")}; ${full}; CREATE PUBLICATION own FOR TABLE t`);
    await shop.copy.start();
    await eventually(() => shop.sql(update));
    await shop.equal();
  });
});

/** The connector runs in this process, which stands still until the statement has ended. */
function alterWhileFrozen(database: string): void {
  const login = ["-h", "127.0.0.1", "-p", String(server.port), "-U", "app", database];
  execFileSync(postgresqlProgram("psql"), ["-Xc", "SET lock_timeout = '60s'; ALTER TABLE u ADD v int", ...login], {
    env: { ...process.env, PGPASSWORD: password },
  });
}

describe("the first snapshot", () => {
  test("keeps the notice of an omitted column", async () => {
    await using shop = await openShop(`${plain}; CREATE TYPE pair AS (a int, b int); ALTER TABLE t ADD odd pair`);
    await shop.copy.start();
    await eventually(() => expect(shop.copy.operations("t")).toBe("rr"));
    expect(shop.copy.status).toContain("public.t.odd is omitted");
  });

  test("is not watched by the server if it is to hold its locks", async () => {
    await using shop = await openShop(plain, { "snapshot.locking.mode": "hold", "database.user": "app" });
    await shop.copy.start();
    const loops = "SELECT pid FROM pg_stat_activity WHERE datname = $1 AND query LIKE 'DO%blocked_ms%'";
    expect(await shop.sql(loops, [shop.name])).toEqual([]);
  });
});

describe("a migration", () => {
  test.each(["ALTER TABLE u ADD v int", "CREATE INDEX CONCURRENTLY ON t (n)"])(
    "passes a first snapshot whose rows nobody takes, and only the unread tables are read again: %s",
    async (migration) => {
      await using shop = await openShop(
        `${plain}; CREATE TABLE u AS SELECT generate_series(1, 20000) AS id; ALTER TABLE u REPLICA IDENTITY FULL`,
        { "max.queue.size": "200", "max.batch.size": "100" },
      );
      shop.copy.onPolled = async () => {
        if (shop.copy.of("u").length === 0) return;
        shop.copy.onPolled = () => {};
        await shop.sql(migration);
      };
      await shop.copy.start();
      await eventually(() => expect(shop.copy.operations("u").split("t")[1]).toHaveLength(20_000));
      await shop.equal("u");
      expect(shop.copy.operations("t")).toBe("rr");
    },
  );

  test("passes the snapshot of a frozen worker", async () => {
    await using shop = await openShop(
      "CREATE TABLE u AS SELECT generate_series(1, 2000) AS id, repeat('x', 1000) AS note; ALTER TABLE u ADD PRIMARY KEY (id)",
      { "max.queue.size": "200", "max.batch.size": "100" },
    );
    shop.copy.onPolled = () => {
      if (shop.copy.of("u").length === 0) return;
      shop.copy.onPolled = () => {};
      alterWhileFrozen(shop.name);
    };
    await shop.copy.start();
    await eventually(() => shop.sql("UPDATE u SET v = 1 WHERE id = 1"));
    await shop.equal("u");
  });

  test("passes the comparison of a frozen worker", async () => {
    await using shop = await openShop(
      "CREATE TABLE u AS SELECT generate_series(1, 1000) AS id, repeat('x', 100000) AS note",
    );
    const captured = await capturedTables(shop.config);
    const table = await captured.tables[0]!.open();
    const onRow = vi.fn().mockImplementationOnce(() => alterWhileFrozen(shop.name));
    const read = table.read({ columns: table.columns, onRow, signal: new AbortController().signal });
    await expect(read).rejects.toBeInstanceOf(RetriableError);
    await captured.close();
  });

  test("passes a comparison that holds the table and waits for its partition", async () => {
    await using shop = await openShop(parted);
    const captured = await capturedTables(shop.config);
    const table = await captured.tables[0]!.open();
    const read = () => table.read({ columns: table.columns, onRow() {}, signal: new AbortController().signal });
    await shop.sql("BEGIN; LOCK p");
    const outcome = read().catch((error: unknown) => error);
    await eventually(async () => expect(await shop.sql("SELECT FROM pg_locks WHERE NOT granted")).toHaveLength(1));
    const other = await connect("app", shop.name);
    await other.query("BEGIN; LOCK ONLY t; COMMIT");
    await Promise.all([other.end(), shop.sql("COMMIT")]);
    expect(await outcome).toBeInstanceOf(RetriableError);
    await read();
    await captured.close();
  });
});

describe("the check", () => {
  test.each([
    ["rds_superuser, rds_replication", 'GRANT rds_replication TO "master";'],
    ["cloudsqlsuperuser", 'ALTER ROLE "master" REPLICATION;'],
    ["azure_pg_admin", 'ALTER ROLE "master" REPLICATION;'],
  ])("knows a provider by its imitated roles: %s", async (roles, grant) => {
    await using shop = await openShop(plain);
    for (const role of roles.split(",")) await administer(`CREATE ROLE ${role}`);
    await administer(`CREATE ROLE master LOGIN PASSWORD '${password}' IN ROLE app, ${roles.split(",")[0]}`);
    const problems = async () => (await shop.check("master")).filter(({ level }) => level === "problem");
    expect(await problems()).toMatchObject([{ sql: [grant] }]);
    await administer(grant);
    expect(await problems()).toEqual([]);
    // The imitated role may create no event trigger, whatever its name.
    expect(await shop.check("master")).toContainEqual(
      expect.objectContaining({ check: "migrations", level: "warning" }),
    );
    await administer(`DROP ROLE master, ${roles}`);
  });

  test("accepts a reading user once the owner has made the publication", async () => {
    await using shop = await openShop(`${plain}; GRANT SELECT ON t TO reader`, { "database.user": "reader" });
    const advice = (await shop.check("reader")).flatMap(({ sql }) => sql);
    await shop.sql(`${advice.at(-1)} CREATE TABLE closed (id int)`);
    const findings = await shop.check("reader");
    expect(findings.filter(({ level }) => level === "problem")).toEqual([]);
    await shop.copy.start(Object.assign({}, ...findings.map(({ sourceOptions }) => sourceOptions)));
    await shop.sql(update);
    await shop.equal();
    await shop.sql(dropKey);
    await eventually(() => expect(shop.copy.status).toContain("PostgreSQL refuses updates and deletes of public.t"));
    expect(await postgresTraces(shop.config)).toHaveLength(1);
  });
});
