// Tests PostgresCdc on servers as people have them: with other session defaults, row-level security, publications of an
// administrator, and migrations at a bad moment. The table rebuilt from the records equals the database, or the task
// says what to do.
import { type Config, Decimal, RetriableError } from "@blumfeld/connect";
import { checkPostgres } from "@blumfeld/connectors/postgres-cdc";
import type pg from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { Capture } from "../../commands/compat/cdc/postgres-capture.ts";
import { PostgresRuns, shown } from "../../commands/compat/cdc/postgres-runs.ts";
import { databasePassword } from "../../commands/compat/connect/databases.ts";

let runs: PostgresRuns;
const sql = async (text: string) => (await runs.client.query(text)).rows;
beforeAll(async () => {
  runs = await PostgresRuns.start();
  await sql("CREATE ROLE reader LOGIN REPLICATION PASSWORD 'reader'");
});
afterAll(() => runs?.close());

const reader = { "database.user": "reader", "database.password": "reader" };
const given = { "publication.autocreate.mode": "disabled" };
const capture = (name: string, tables: string, more: Config = {}, client: pg.Client = runs.client): Capture =>
  new Capture(client, runs.configOf(name, tables.replaceAll(/(^|,)/g, "$1public."), more));
const findingsOf = async (tables: string, check: string) =>
  (
    await checkPostgres(new URL(`postgresql://reader:reader@127.0.0.1:${runs.server.port}/postgres`), { tables })
  ).filter((finding) => finding.check === check);
const exists = async (query: string): Promise<boolean> => (await sql(query)).length > 0;
/** A string of 3200 characters that PostgreSQL cannot compress, and so stores outside of its row. */
const large = "(SELECT string_agg(md5(g::text), '') FROM generate_series(1, 100) g)";

test("session defaults and the encoding change no value, and timeouts end no snapshot", async () => {
  await sql("CREATE DATABASE odd ENCODING 'LATIN2' LOCALE 'C' TEMPLATE template0");
  const client = await runs.connect("postgres", databasePassword, "odd");
  onTestFinished(() => client.end());
  await client.query(`SET client_encoding = 'UTF8';
    CREATE TABLE things (id int PRIMARY KEY, at timestamptz, day date, span interval, bytes bytea, f float8, cash money, "žluť" text DEFAULT E'a\\\\b')`);
  const insert = (id: number) =>
    client.query(
      `INSERT INTO things VALUES (${id}, '2025-01-13 10:00+00', '2025-02-03', '-1 day 1 s', '\\x005cff', 0.1::float8 + 0.2::float8, -1234.5, 'kůň')`,
    );
  await insert(1);
  const defaults = `TimeZone='Asia/Kathmandu' DateStyle='SQL,DMY' IntervalStyle=sql_standard bytea_output=escape extra_float_digits=-3
    client_encoding=LATIN2 standard_conforming_strings=off search_path='' statement_timeout=1 lock_timeout=1
    idle_in_transaction_session_timeout=1000 idle_session_timeout=1000 default_transaction_isolation=serializable`;
  for (const setting of defaults.split(/\s+/)) await sql(`ALTER DATABASE odd SET ${setting}`);
  const more = {
    "database.dbname": "odd",
    "database.initial.statements": "SET TIME ZONE 'America/St_Johns'; SET bytea_output = escape",
    "snapshot.delay.ms": "1200",
  };
  await using odd = capture("odd", "things", more, client);
  // A connection that is ended before the connector has changed its timeouts is opened again.
  await odd.catchUpPatiently();
  await insert(2);
  const row = {
    at: "2025-01-13T10:00:00.000000Z",
    day: Date.UTC(2025, 1, 3) / 86_400_000,
    span: -86_399_000_000n,
    bytes: Buffer.from([0, 0x5c, 0xff]),
    f: 0.1 + 0.2,
    cash: Decimal.parse("-1234.50"),
    žluť: "kůň",
  };
  expect((await odd.catchUp()).rebuilt("things")).toEqual([1, 2].map((id) => ({ id, ...row })));
  expect(odd.records[0]!.valueSchema!.fields![1]!.schema.fields!.at(-1)!.schema.defaultValue).toBe("a\\b");
  expect(odd.notice).toBeNull();
});

test("the status names the columns whose values the records cannot hold", async () => {
  await sql(`CREATE TABLE lossy (id int PRIMARY KEY, area box, hidden box, grid int[]); CREATE TABLE unread (area box);
    INSERT INTO lossy VALUES (1, '(1,1),(0,0)', NULL, '{{1,2},{3,4}}')`);
  await using lossy = capture("lossy", "lossy", { "column.exclude.list": "public.lossy.hidden" });
  await lossy.catchUp();
  expect(lossy.notice?.split("\n")).toEqual([
    expect.stringMatching(/public\.lossy\.area is omitted.* box\. Set include\.unknown\.datatypes/),
    expect.stringContaining("public.lossy.grid has arrays of several dimensions"),
  ]);
});

describe("a migration during the snapshot", () => {
  /** Starts a snapshot that stays in its first table until `proceed` is called. */
  async function held(name: string, more: Config = {}) {
    await sql(`CREATE TABLE ${name}_a (id int PRIMARY KEY); INSERT INTO ${name}_a VALUES (1);
      CREATE TABLE ${name}_b (id int PRIMARY KEY, v int); INSERT INTO ${name}_b VALUES (1, 1), (2, 2); SELECT pg_advisory_lock(1)`);
    const reading = capture(name, `${name}_.`, {
      [`snapshot.select.statement.overrides.public.${name}_a`]: `SELECT id FROM ${name}_a, pg_advisory_xact_lock(1)`,
      ...more,
    });
    await reading.until(() => exists("SELECT FROM pg_stat_activity WHERE wait_event = 'advisory'"));
    return { reading, proceed: () => sql("SELECT pg_advisory_unlock(1)") };
  }
  const rewrite = (table: string): string =>
    `ALTER TABLE ${table} ALTER v TYPE smallint; INSERT INTO ${table} VALUES (3, 3)`;
  const rows = [1, 2, 3].map((id) => ({ id, v: id }));

  test.each([
    ["altered", rewrite("altered_b"), rows],
    ["indexed", "CREATE INDEX CONCURRENTLY ON indexed_b (v)", rows.slice(0, 2)],
  ])("does not wait for it by default: %s", async (name, migration, expected) => {
    const { proceed, reading } = await held(name);
    await using _ = reading;
    const other = await runs.connect();
    await other.query(migration);
    await Promise.all([proceed(), other.end()]);
    await expect(reading.catchUp()).rejects.toThrow("was waiting for its locks");
    expect((await reading.catchUpPatiently()).rebuilt(`${name}_b`)).toEqual(expected);
  });

  test("waits for it if the user wants that", async () => {
    const { proceed, reading } = await held("waits", { "snapshot.locking.mode": "hold" });
    await using _ = reading;
    const other = await runs.connect();
    const migrated = other.query(rewrite("waits_b"));
    await reading.until(() => exists("SELECT FROM pg_stat_activity WHERE wait_event = 'relation'"));
    await Promise.all([proceed(), migrated]);
    await other.end();
    expect((await reading.catchUp()).rebuilt("waits_b")).toEqual(rows);
    expect(reading.notice).toMatch(/^The column v of public\.waits_b has got another integer type[^\n]*$/);
  });

  test.each([
    ["rewritten", rewrite("rewritten_b")],
    [
      "swapped",
      "CREATE TABLE fresh (LIKE swapped_b INCLUDING ALL); INSERT INTO fresh VALUES (1, 1), (2, 2), (3, 3); DROP TABLE swapped_b; ALTER TABLE fresh RENAME TO swapped_b",
    ],
  ])("makes it begin again without locks, if the table is %s", async (name, migration) => {
    const { proceed, reading } = await held(name, { "snapshot.locking.mode": "none" });
    await using _ = reading;
    await sql(migration);
    await proceed();
    await expect(reading.catchUp()).rejects.toThrow(RetriableError);
    expect((await reading.catchUpPatiently()).rebuilt(`${name}_b`)).toEqual(rows);
  });

  test("gets the first table while the snapshot waits for the second", async () => {
    await sql(`CREATE TABLE crossed_a (id int PRIMARY KEY, v int); INSERT INTO crossed_a VALUES (1, 1), (2, 2);
      CREATE TABLE crossed_b (id int PRIMARY KEY); CREATE PUBLICATION crossed FOR TABLE crossed_a, crossed_b`);
    await sql("SELECT pg_create_logical_replication_slot('crossed', 'pgoutput')");
    const other = await runs.connect();
    await other.query("BEGIN; LOCK crossed_b");
    await using crossed = capture("crossed", "crossed_.", { ...given, "snapshot.lock.timeout.ms": "0" });
    const caughtUp = crossed.catchUpPatiently();
    await vi.waitUntil(() => exists("SELECT FROM pg_locks WHERE NOT granted"), { timeout: 60_000, interval: 5 });
    // By then PostgreSQL has looked for a deadlock on the connector's side, so it would end the migration.
    await other.query(`SELECT pg_sleep(1.1); ${rewrite("crossed_a")}; COMMIT`);
    await Promise.all([other.end(), caughtUp]);
    expect((await crossed.catchUpPatiently()).rebuilt("crossed_a")).toEqual(rows);
  });

  test("passes if nobody takes the snapshot's rows", async () => {
    await sql(
      "CREATE TABLE stalled AS SELECT generate_series(1, 20000) AS id; ALTER TABLE stalled ADD PRIMARY KEY (id)",
    );
    await using stalled = capture("stalled", "stalled", { "max.queue.size": "200", "max.batch.size": "100" });
    await stalled.until(async () => stalled.rebuilt("stalled").length > 0);
    await sql("ALTER TABLE stalled ADD v int");
    await expect(stalled.catchUp()).rejects.toThrow("was waiting for its locks");
    expect((await stalled.catchUpPatiently()).rebuilt("stalled")).toHaveLength(20_000);
  });

  test("makes it begin again if it comes between the new slot and the locks", async () => {
    await sql(
      "CREATE TABLE early (id int PRIMARY KEY, v int); INSERT INTO early VALUES (1, 1), (2, 2); CREATE PUBLICATION early FOR TABLE early",
    );
    await using early = capture("early", "early", { ...given, "snapshot.delay.ms": "1500" });
    await early.until(() =>
      exists("SELECT FROM pg_replication_slots WHERE slot_name = 'early' AND confirmed_flush_lsn IS NOT NULL"),
    );
    await sql(rewrite("early"));
    // On a slow machine the migration comes after the snapshot. The rows are the same.
    expect((await early.catchUpPatiently()).rebuilt("early")).toEqual(rows);
  });
});

test("a snapshot query that lacks a column is reported, and refused if that belongs to the key", async () => {
  await sql("CREATE TABLE queried (id int PRIMARY KEY, n int NOT NULL); INSERT INTO queried VALUES (1, 2)");
  const by = (column: string) =>
    capture(`by_${column}`, "queried", {
      "snapshot.select.statement.overrides.public.queried": `SELECT ${column} FROM queried`,
    });
  await using byId = by("id");
  expect((await byId.catchUp()).notice).toContain("public.queried lacks n,");
  await using byN = by("n");
  await expect(byN.catchUp()).rejects.toThrow("lacks the column id, which belongs to the records' key");
});

test("row-level security is refused unless it hides nothing, and the check prints the remedy", async () => {
  for (const table of ["guarded", "open"])
    await sql(`CREATE TABLE ${table} (id int PRIMARY KEY); INSERT INTO ${table} VALUES (1), (2); GRANT SELECT ON ${table} TO reader;
      ALTER TABLE ${table} ENABLE ROW LEVEL SECURITY; CREATE POLICY first ON ${table} USING (id = 1); CREATE PUBLICATION ${table} FOR TABLE ${table}`);
  await sql("CREATE POLICY whole ON open FOR SELECT USING (current_user = 'reader')");
  await using open = capture("open", "open", { ...given, ...reader });
  expect((await open.catchUp()).rebuilt("open")).toEqual([{ id: 1 }, { id: 2 }]);
  await using guarded = capture("guarded", "guarded", { ...given, ...reader });
  await expect(guarded.catchUp()).rejects.toThrow(/row-level security may hide rows of public.guarded.*BYPASSRLS/);
  await guarded.stop();
  const findings = await findingsOf("public.(guarded|open)", "row security");
  expect(findings).toMatchObject([{ level: "problem", text: expect.stringContaining("of public.guarded from") }]);
  await sql(findings[0]!.sql[0]!);
  expect((await guarded.catchUp()).rebuilt("guarded")).toEqual([{ id: 1 }, { id: 2 }]);
  await sql("ALTER ROLE reader NOBYPASSRLS");
});

describe("a publication of an administrator", () => {
  test("limits snapshots to its columns and rows, also after the connector has added a table", async () => {
    await sql(`CREATE TABLE staff (id int PRIMARY KEY, name text, salary int); INSERT INTO staff VALUES (1, 'a', 1), (20, 'b', 2);
      CREATE TABLE requests (id text PRIMARY KEY, type text, data text);
      CREATE PUBLICATION staff FOR TABLE staff (id, name) WHERE (id < 10)`);
    await using staff = capture("staff", "staff", { "signal.data.collection": "public.requests", "read.only": "true" });
    await staff.catchUp();
    await sql("INSERT INTO staff VALUES (2, 'c', 3), (30, 'd', 4); UPDATE staff SET name = upper(name)");
    for (const type of ["blocking", "incremental"])
      await sql(
        `INSERT INTO requests VALUES ('${type}', 'execute-snapshot', '{"type": "${type}", "data-collections": ["public.staff"]}')`,
      );
    await staff.until(() => shown(staff.records).filter((each) => each === "r 2").length === 2);
    expect((await staff.catchUp()).rebuilt("staff")).toEqual(
      await sql("SELECT id, name FROM staff WHERE id < 10 ORDER BY id"),
    );
    expect(staff.afters("staff").filter((row) => "salary" in row!)).toEqual([]);
    expect(await sql("SELECT FROM requests")).toHaveLength(2);
    expect(await findingsOf("public.staff", "publication")).toMatchObject([
      { text: "staff sends only some columns of public.staff; only some rows of public.staff" },
    ]);
  });

  test("decides under which name partitions are read, and the status says if the settings disagree", async () => {
    await sql(`CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY RANGE (id);
      CREATE TABLE middle PARTITION OF parted FOR VALUES FROM (0) TO (100) PARTITION BY RANGE (id);
      CREATE TABLE leaf PARTITION OF middle FOR VALUES FROM (0) TO (100); INSERT INTO parted VALUES (1);
      CREATE PUBLICATION by_root FOR TABLE parted WITH (publish_via_partition_root = true); CREATE PUBLICATION by_leaf FOR TABLE parted`);
    await using root = capture("by_root", "parted,middle,leaf", given);
    await using leaves = capture("by_leaf", "parted,middle,leaf", { ...given, "publish.via.partition.root": "true" });
    await using onlyLeaf = capture("only_leaf", "leaf", { ...given, "publication.name": "by_root" });
    await using onlyRoot = capture("only_root", "parted", { ...given, "publication.name": "by_leaf" });
    for (const each of [root, leaves, onlyLeaf, onlyRoot]) await each.catchUp();
    await sql("INSERT INTO parted VALUES (2)");
    for (const [each, table] of [
      [root, "parted"],
      [leaves, "leaf"],
    ] as const) {
      expect(shown((await each.catchUp()).of(table))).toEqual(["r 1", "c 2"]);
      expect([each.records.length, each.notice]).toEqual([2, null]);
    }
    expect(onlyLeaf.notice).toContain("public.leaf as those of public.parted");
    expect(onlyRoot.notice).toContain("SET (publish_via_partition_root = true)");
  });

  test("is named in the status if it lacks changes, as is all else that the topics miss", async () => {
    await sql(`CREATE TABLE few (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED, v text); CREATE UNLOGGED TABLE few_cache (id int);
      INSERT INTO few (id, v) VALUES (1, '1'); CREATE PUBLICATION few FOR TABLE few WITH (publish = 'insert, truncate')`);
    await using few = capture("few", "few.*", given);
    await few.catchUp();
    await sql("ALTER TABLE few ALTER v TYPE int USING v::int * 100; INSERT INTO few (id) VALUES (2); TRUNCATE few");
    expect((await few.catchUp()).notice!.split("\n")).toEqual([
      expect.stringContaining("does not send update, delete"),
      expect.stringContaining("generated columns public.few.twice"),
      expect.stringContaining("unlogged tables public.few_cache"),
      expect.stringContaining("The type of v in public.few was changed"),
      expect.stringContaining("public.few was emptied by TRUNCATE"),
    ]);
    const intended = {
      "publication.name": "few",
      "skipped.operations": "u,d,t",
      "column.exclude.list": "public.few.twice",
    };
    await using quiet = capture("quiet", "few", { ...given, ...intended });
    await quiet.catchUp();
    await sql("TRUNCATE few");
    expect((await quiet.catchUp()).notice).toBeNull();
  });
});

describe("changes that are read after a migration", () => {
  test("have the values of their time", async () => {
    await sql(`CREATE TYPE state AS ENUM ('new', 'paid'); CREATE TYPE size AS ENUM ('s'); CREATE DOMAIN amount AS int;
      CREATE TABLE past (id int PRIMARY KEY, required int, defaulted int, s state, sizes size[], n amount)`);
    await using past = capture("past", "past");
    await (await past.catchUp()).stop();
    await sql("INSERT INTO past VALUES (1, NULL, NULL, 'paid', '{s}', 5); UPDATE past SET required = 7");
    await sql(`ALTER TABLE past ALTER required SET NOT NULL, ALTER required SET DEFAULT 3, ALTER defaulted SET DEFAULT 4,
      ALTER s TYPE text, ALTER sizes TYPE text[], ALTER n TYPE int; DROP TYPE state, size; DROP DOMAIN amount; CREATE TABLE state ()`);
    await sql("INSERT INTO past (id) VALUES (2)");
    const first = { id: 1, required: null, defaulted: null, s: "paid", sizes: ["s"], n: 5 };
    expect((await past.catchUp()).afters("past")).toEqual([
      first,
      { ...first, required: 7 },
      { id: 2, required: 3, defaulted: 4, s: null, sizes: null, n: null },
    ]);
    // A converter puts a field's default in the place of a null.
    const defaults = past.records.map(({ valueSchema }) =>
      valueSchema!.fields![1]!.schema.fields!.slice(1, 3).map(({ schema }) => schema.defaultValue),
    );
    expect([defaults[0], defaults[2]]).toEqual([
      [undefined, undefined],
      [3, 4],
    ]);
  });

  test("have the keys of their time, with any replica identity", async () => {
    const tables = ["plain", "whole", "gone"].map((name) => `rekeyed_${name}`);
    const each = async (statement: string) => {
      for (const table of tables) await sql(statement.replaceAll("$", table));
    };
    await each(
      "CREATE TABLE $ (a int, id int, code text NOT NULL, PRIMARY KEY (id, a)); INSERT INTO $ VALUES (0, 1, 'x')",
    );
    await sql("ALTER TABLE rekeyed_whole REPLICA IDENTITY FULL; ALTER TABLE rekeyed_gone REPLICA IDENTITY FULL");
    await using rekeyed = capture("rekeyed", "rekeyed_.*");
    await (await rekeyed.catchUp()).stop();
    await each("DELETE FROM $");
    await each("ALTER TABLE $ DROP CONSTRAINT $_pkey, ADD PRIMARY KEY (code)");
    await sql("DROP TABLE rekeyed_gone");
    await sql("INSERT INTO rekeyed_plain VALUES (0, 2, 'y'); INSERT INTO rekeyed_whole VALUES (0, 2, 'y')");
    await rekeyed.catchUp();
    const old = '{"id":1,"a":0}';
    const fresh = '{"code":"y"}';
    expect(tables.map((table) => rekeyed.of(table).map(({ key }) => JSON.stringify(key)))).toEqual([
      [old, old, old, fresh],
      [old, old, old, fresh],
      [old, old, old],
    ]);
  });
});

test("the status names a table that has taken the place of another", async () => {
  await sql(
    "CREATE TABLE blue (id int PRIMARY KEY); CREATE TABLE green (id int PRIMARY KEY); CREATE PUBLICATION blue FOR TABLE blue, green",
  );
  await using blue = capture("blue", "blue", given);
  await blue.catchUp();
  await sql(
    "INSERT INTO green VALUES (1); DROP TABLE blue; ALTER TABLE green RENAME TO blue; INSERT INTO blue VALUES (2)",
  );
  expect((await blue.catchUp()).notice).toContain("public.blue was replaced by another table");
});

test("no change arrives under a key that its row does not have", async () => {
  await sql(`CREATE TABLE k_long (url text PRIMARY KEY, id int); INSERT INTO k_long VALUES (left(${large}, 2400), 1);
    CREATE TABLE k_chosen (id int PRIMARY KEY, url text, n int); INSERT INTO k_chosen VALUES (1, ${large}, 1);
    CREATE TABLE k_strange (at pg_lsn PRIMARY KEY, id int); INSERT INTO k_strange VALUES ('0/1', 1), ('0/2', 2)`);
  await using keys = capture("keys", "k_.*", {
    "message.key.columns": "public.k_chosen:url",
    "skip.messages.without.change": "true",
  });
  await keys.catchUp();
  await sql("UPDATE k_long SET id = NULL; UPDATE k_chosen SET n = 2; DELETE FROM k_strange WHERE id = 1");
  await keys.catchUp();
  for (const table of ["k_long", "k_chosen"]) expect(keys.rebuilt(table)).toEqual(await sql(`TABLE ${table}`));
  expect(keys.rebuilt("k_strange")).toEqual([{ id: 2 }]);
  await sql("DELETE FROM k_chosen");
  expect((await keys.catchUp()).of("k_chosen").slice(2)).toMatchObject([
    { key: null, value: { op: "d", before: { id: 1 } } },
  ]);
  expect(keys.notice).toContain('ALTER TABLE "public"."k_chosen" REPLICA IDENTITY FULL');
});

test("large values that cannot be marked as unavailable are read from the table", async () => {
  await sql(`CREATE TABLE toasted (id int PRIMARY KEY, n int, floats float8[], flags bool[], prices numeric(6, 2)[], huge numeric);
    ALTER TABLE toasted ALTER floats SET STORAGE EXTERNAL, ALTER flags SET STORAGE EXTERNAL, ALTER prices SET STORAGE EXTERNAL, ALTER huge SET STORAGE EXTERNAL;
    INSERT INTO toasted SELECT id, 0, array_fill(0.5, '{500}'), array_fill(true, '{3000}'), array_fill(1.25, '{500}'), repeat('7', 6000)::numeric FROM generate_series(1, 2) id`);
  await using toasted = capture("toasted", "toasted");
  await (await toasted.catchUp()).stop();
  const [read] = toasted.afters("toasted");
  await sql("UPDATE toasted SET n = 1; DELETE FROM toasted WHERE id = 2");
  expect((await toasted.catchUp()).rebuilt("toasted")).toEqual([{ ...read, n: 1 }]);
  const marks = toasted.records.map(
    ({ headers }) => headers.find(({ name }) => name === "__blumfeld.unavailable")?.value,
  );
  expect(marks.filter((each) => each !== undefined)).toEqual(["floats,flags,prices,huge"]);
  expect(toasted.notice).toBeNull();
  await toasted.stop();
  await sql("UPDATE toasted SET n = 2; ALTER TABLE toasted RENAME floats TO doubles");
  expect((await toasted.catchUp()).notice).toContain("was sent without its large values");
});
