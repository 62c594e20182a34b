// The tests of change data capture on a server as people have it: with its own time zone, character set and defaults for
// sessions, with programs that change their session's settings, and with migrations at any moment. The tables that are
// rebuilt from the records equal the server's, or the task says what to do.
import type { Config, SourceConnector } from "@blumfeld/connect";
import { mariadbCdc, mysqlCdc } from "@blumfeld/connectors/mysql-cdc";
import { startBroker } from "blumfeld";
import mysql from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type DatabaseServer, databasePassword, startMariadb, startMysql } from "../connect/databases.ts";
import { Capture, type Change } from "./mysql-capture.ts";

const serverOptions = [
  ...["--log-bin=bin", "--binlog-format=ROW", "--server-id=1", "--sync-binlog=0", "--innodb-flush-log-at-trx-commit=0"],
  ...["--default-time-zone=+05:45", "--character-set-server=latin2", "--log-bin-trust-function-creators=ON"],
];
/** With GTIDs, MySQL refuses a transaction that also changes a MyISAM table. */
const withoutGtids = ["--gtid-mode=OFF", "--enforce-gtid-consistency=OFF"];
const sessionDefaults =
  "SET GLOBAL sql_mode='ANSI,NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH', GLOBAL sql_select_limit=2, GLOBAL autocommit=0, GLOBAL sql_quote_show_create=0";
const table = (name: string): string => `CREATE TABLE ${name} (id int PRIMARY KEY, a int, b int)`;

export interface Lab {
  readonly isMariadb: boolean;
  /** Creates a database, runs the statements in it, and takes its snapshot unless `isStarted` is false. */
  capture(statements: readonly string[], settings?: Config, isStarted?: boolean): Promise<Capture>;
}

export function testServerInUse(isMariadb: boolean): void {
  let broker: Awaited<ReturnType<typeof startBroker>>;
  let server: DatabaseServer;
  let count = 0;
  const connect = async (database?: string) => {
    const login = { host: "127.0.0.1", port: server.port, user: "blumfeld", password: databasePassword };
    const connection = await mysql.createConnection({
      ...login,
      allowPublicKeyRetrieval: true,
      ...(database === undefined ? {} : { database }),
    });
    await connection.query("SET sql_mode='', autocommit=1, sql_select_limit=100000");
    return connection;
  };
  const run = async (...statements: readonly string[]): Promise<void> => {
    const connection = await connect();
    for (const statement of statements) await connection.query(statement);
    await connection.end();
  };
  beforeAll(async () => {
    broker = await startBroker({ storage: "memory", port: 0 });
    server = await (isMariadb ? startMariadb(serverOptions) : startMysql([...serverOptions, ...withoutGtids]));
    await run(sessionDefaults);
  }, 300_000);
  afterAll(async () => {
    await server?.[Symbol.asyncDispose]();
    await broker?.[Symbol.asyncDispose]();
  });
  const lab: Lab = {
    isMariadb,
    async capture(statements, settings = {}, isStarted = true) {
      const database = `d${++count}`;
      await run(
        `CREATE DATABASE ${database} CHARSET utf8mb4`,
        `USE ${database}`,
        "CREATE TABLE zz_marks (id int PRIMARY KEY)",
        ...statements,
      );
      const config: Config = {
        "topic.prefix": "my",
        "database.hostname": "127.0.0.1",
        "database.port": String(server.port),
        "database.user": "blumfeld",
        "database.password": databasePassword,
        "database.server.id": String(5400 + count),
        "database.include.list": `${database}(_.*)?`,
        "table.exclude.list": ".*\\.other.*",
        "schema.history.internal.store.only.captured.databases.ddl": "true",
        "schema.history.internal.kafka.topic": `${database}-history`,
        "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
        ...Object.fromEntries(
          Object.entries(settings).map((pair) => pair.map((text) => text.replaceAll("$db", database))),
        ),
      };
      const connector = (isMariadb ? mariadbCdc : mysqlCdc) as unknown as SourceConnector;
      const capture = new Capture({ connector, config, database, connect: () => connect(database) });
      if (isStarted) await capture.catchUp();
      return capture;
    },
  };
  const options = { timeout: 180_000 };
  describe("values", options, () => testValues(lab));
  describe("transactions", options, () => testTransactions(lab));
  describe("XA transactions", options, () => testXa(lab));
  describe("sessions with a smaller row image", options, () => testRowImages(lab));
  describe("sessions that log statements", options, () => testStatements(lab));
  describe("migrations", options, () => testMigrations(lab));
  describe("snapshots", options, () => testSnapshots(lab));
  describe("records", options, () => testRecords(lab));
}

function testValues({ capture }: Lab): void {
  test("are the same in the snapshot and in the binlog, also those that only a lax session can write", async () => {
    const row = (id: number): string =>
      `INSERT INTO t VALUES (${id}, 'Łódź', 'ab ', 'none', 'y,none', 300, '0000-00-00', '2024-02-00 10:00', '2024-01-01 05:45:00', 1.1, 'a')`;
    await using c = await capture([
      "CREATE TABLE t (id int PRIMARY KEY, town varchar(9) CHARSET latin2, c char(5), e enum('a'), s set('x','y'), n tinyint, d date, dt datetime, ts timestamp NULL, f float(5,2), p char(3) BYTE)",
      ...[1, 2, 3].map(row),
    ]);
    await c.sql(row(4));
    await c.catchUp();
    const texts = { town: "Łódź", c: "ab", e: "", s: "y", p: Buffer.from("a\0\0") };
    const others = { n: 127, d: null, dt: null, ts: "2024-01-01T00:00:00Z", f: Math.fround(1.1) };
    expect(c.rebuilt("t")).toEqual([1, 2, 3, 4].map((id) => ({ id, ...texts, ...others })));
    const after = c.of("t")[0]!.valueSchema!.fields![1]!.schema;
    expect(after.fields!.find(({ name }) => name === "f")!.schema.type).toBe("float64");
  });

  test("of an ENUM or SET keep their emoji, which the server's description of the table lacks", async () => {
    const create =
      "CREATE TABLE t (id int PRIMARY KEY, e enum('what?', 'a😀'), s set('x', '😀y', 'z🎉')) COLLATE utf8mb4_bin";
    await using c = await capture([create, "INSERT INTO t VALUES (1, 2, 7)"]);
    await c.sql("INSERT INTO t VALUES (2, 2, 4), (3, 1, 3)");
    await c.expectEqual("t");
    expect(c.rebuilt("t")[1]).toEqual({ id: 2, e: "a😀", s: "z🎉" });
  });

  test("in East Asian character sets have the server's characters", async () => {
    await using c = await capture([
      "CREATE TABLE t (id int PRIMARY KEY, k text CHARSET euckr, s text CHARSET sjis, u text CHARSET ujis, b text CHARSET big5)",
    ]);
    await c.sql("INSERT INTO t VALUES (1, 'a똠방각하', '〜ｱ−表x', '〜丂ｱ¢', '•中文¥')");
    await c.expectEqual("t");
    expect(c.rebuilt("t")).toEqual([{ id: 1, k: "a똠방각하", s: "〜ｱ−表x", u: "〜丂ｱ¢", b: "•中文¥" }]);
  });
}

function testTransactions({ capture, isMariadb }: Lab): void {
  const insert = (id: number): string => `INSERT INTO t VALUES (${id}, 0, 0)`;
  // Either statement makes the server log the transaction's rows although they are rolled back.
  const temporary = "CREATE TEMPORARY TABLE scratch (a int)";
  const plain = "UPDATE plain SET a = a + 1";

  test.each(["0", "2"])("send no row that was rolled back, with binlog.buffer.size=%s", async (size) => {
    const tables = [table("t"), `${table("plain")} ENGINE=MyISAM`, "INSERT INTO plain VALUES (1, 0, 0)"];
    await using c = await capture(tables, { "binlog.buffer.size": size });
    for (const [base, other] of [temporary, plain].map((statement, index) => [index * 100, statement] as const)) {
      await c.sql("BEGIN", insert(base + 1), other, "ROLLBACK");
      await c.sql("BEGIN", "SAVEPOINT early", insert(base + 2), other, "ROLLBACK TO early", insert(base + 3), "COMMIT");
      await c.sql(
        ...["BEGIN", insert(base + 4), "SAVEPOINT `Ä b`", insert(base + 5), "SAVEPOINT s", insert(base + 6), other],
        ...["ROLLBACK TO s", insert(base + 7), "SET sql_mode=ANSI_QUOTES", "ROLLBACK TO `a B`", insert(base + 8)],
        ...["SAVEPOINT s", insert(base + 9), "SAVEPOINT s", "DELETE FROM t", "ROLLBACK TO s", "COMMIT"],
      );
    }
    await c.expectEqual("t", "plain");
    expect(c.shown("t")).toEqual([3, 4, 8, 9, 103, 104, 108, 109].map((id) => `c ${id}`));
  });

  test("whose foreign keys delete rows send these, or the status says that they do not", async () => {
    const child = "CREATE TABLE child (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE)";
    await using c = await capture([table("t"), child, insert(1), "INSERT INTO child VALUES (1)"]);
    await c.sql("DELETE FROM t");
    await c.expectEqual(isMariadb ? "t" : "child");
    expect(c.notice).toEqual(
      isMariadb ? expect.stringMatching(/CASCADE or SET NULL changes in d\d+\.child\. Let/) : null,
    );
  });

  test("that are larger than the memory for them arrive whole, also over a restart", async () => {
    await using c = await capture(["CREATE TABLE t (id int PRIMARY KEY, text mediumtext)"]);
    const rows = Array.from({ length: 24 }, (_, id) => `INSERT INTO t VALUES (${id}, REPEAT('${id % 10}', 500000))`);
    await c.sql("BEGIN", ...rows, "SAVEPOINT s", "DELETE FROM t WHERE id < 9", temporary, "ROLLBACK TO s", "COMMIT");
    await c.until(({ topic }) => topic.endsWith(".t"));
    await c.restart();
    await c.expectEqual("t");
    expect(c.of("t")).toHaveLength(24);
  });
}

function testXa({ capture }: Lab): void {
  const prepared = (name: string, ...ids: readonly number[]): string[] => [
    `XA START '${name}', 'b', 7`,
    ...ids.map((id) => `INSERT INTO t VALUES (${id}, 0, 0)`),
    ...[`XA END '${name}', 'b', 7`, `XA PREPARE '${name}', 'b', 7`],
  ];
  const end = (word: string, name: string): string => `XA ${word} '${name}', 'b', 7`;
  /** Another session can end a prepared transaction only when the server has noticed that its own has gone. */
  const endLater = (c: Capture, word: string, name: string) =>
    expect.poll(() => c.sql(end(word, name)), { timeout: 60_000 }).toBeDefined();

  test("are sent at their commit, also if they were prepared before the snapshot or a restart", async () => {
    await using c = await capture(
      [table("t")],
      { "provide.transaction.metadata": "true", "max.batch.size": "1" },
      false,
    );
    await c.sql(...prepared("old", 1));
    await c.sql("FLUSH BINARY LOGS");
    await c.catchUp();
    await c.sql(...prepared("undone", 2), end("ROLLBACK", "undone"), ...prepared("undone", 3), end("COMMIT", "undone"));
    await c.sql("XA START 'one'", "INSERT INTO t VALUES (4, 0, 0)", "XA END 'one'", "XA COMMIT 'one' ONE PHASE");
    await c.sql("XA START 'idle'", "SELECT * FROM t", "XA END 'idle'", "XA PREPARE 'idle'", "XA COMMIT 'idle'");
    await c.sql(...prepared("late", 5, 6, 7));
    await c.sql(...prepared("never", 8));
    await c.expectEqual("t");
    await c.restart();
    await endLater(c, "COMMIT", "late");
    await c.until(({ key }) => (key as { id?: unknown } | null)?.id === 6);
    await c.restart();
    await endLater(c, "ROLLBACK", "never");
    await endLater(c, "COMMIT", "old");
    await c.expectEqual("t");
    expect(c.shown("t")).toEqual([3, 4, 5, 6, 7, 1].map((id) => `c ${id}`));
    const marks = c.records
      .filter(({ topic }) => topic === "my.transaction")
      .map(({ value }) => value as { status: string });
    expect(marks.map(({ status }) => status[0]).join("")).toMatch(/^(BE)+B?$/);
  });
}

function testRowImages({ capture }: Lab): void {
  const minimal = "SET binlog_row_image=MINIMAL";
  const rows = "INSERT INTO t VALUES (1, 10, 20), (2, 10, 20), (3, 10, 20)";

  test("give the right key if the binlog has all that records show", async () => {
    await using c = await capture([table("t"), rows], { "column.exclude.list": ".*\\.b" });
    await c.sql(
      minimal,
      "UPDATE t SET a = 11 WHERE id = 1",
      "DELETE FROM t WHERE id = 2",
      "UPDATE t SET id = 4, a = 5 WHERE id = 3",
    );
    await c.catchUp();
    expect(c.shown("t").slice(3)).toEqual(["u 1", "d 2", "- 2", "d 3", "- 3", "c 4"]);
    expect(c.of("t")[3]!.value).toMatchObject({ before: null, after: { id: 1, a: 11 } });
    expect(c.rebuilt("t")).toEqual(await c.sql("SELECT id, a FROM t"));
  });

  const withNote = [table("t"), rows, "ALTER TABLE t ADD note text, ALTER b SET DEFAULT 5", "UPDATE t SET note = 'n'"];

  test("get the missing values of their time from the table or from later changes", async () => {
    await using c = await capture(withNote);
    await c.stop();
    await c.sql(minimal, "UPDATE t SET a = 11", "INSERT INTO t (id, a) VALUES (4, 4)");
    await c.sql("SET binlog_row_image=NOBLOB", "UPDATE t SET b = 21 WHERE id = 1");
    await c.sql("UPDATE t SET b = 22, note = 'later' WHERE id = 2", "DELETE FROM t WHERE id = 3");
    await c.expectEqual("t");
    expect(
      c
        .of("t")
        .slice(3, 8)
        .map(({ value }) => (value as Change).after),
    ).toEqual([
      ...[1, 2, 3].map((id) => ({ id, a: 11, b: 20, note: "n" })),
      { id: 4, a: 4, b: 5, note: null },
      { id: 1, a: 11, b: 21, note: "n" },
    ]);
    expect(c.notice).toContain("set binlog_row_image=FULL");
  });

  test.each([
    ["UPDATE t SET b = 21", "b"],
    ["DELETE FROM t", "b, note"],
    ["ALTER TABLE t MODIFY b bigint", "b, note"],
  ])("stop the task if %s has made missing values unknown", async (later, columns) => {
    await using c = await capture(withNote);
    await c.stop();
    await c.sql(minimal, "UPDATE t SET a = 11", later);
    await expect(c.catchUp()).rejects.toThrow(
      new RegExp(`lacks the columns ${columns}, because .* binlog_row_image=FULL`),
    );
    await c.restart({ "event.processing.failure.handling.mode": "warn" });
    await c.catchUp();
    expect(c.of("t").filter(({ value }) => (value as Change | null)?.after?.b === 20)).toHaveLength(3);
  });
}

function testStatements({ capture }: Lab): void {
  test("stop the task if, and only if, they may change one of its tables", async () => {
    await using c = await capture([
      ...[
        table("t"),
        "CREATE TABLE other (id int, c int)",
        table("other_watched"),
        "CREATE VIEW other_view AS SELECT * FROM t",
      ],
      ...["INSERT INTO t VALUES (1, 1, 1)", "INSERT INTO other VALUES (1, 1)"],
      "CREATE FUNCTION raise_a() RETURNS int BEGIN UPDATE t SET a = a + 1; RETURN 1; END",
      "CREATE TRIGGER copy AFTER INSERT ON other_watched FOR EACH ROW SET @n = raise_a()",
    ]);
    const byStatement = "SET binlog_format=STATEMENT";
    await c.sql(
      byStatement,
      "INSERT other SELECT id, a FROM t",
      "UPDATE t JOIN other o USING (id) SET c = a + 1",
      "DELETE o FROM t, other AS o WHERE o.id > t.id",
    );
    await c.catchUp();
    for (const statement of [
      "INSERT t VALUES (2, 2, 2)",
      "UPDATE other, t SET a = 11 WHERE other.id = t.id",
      "DELETE x FROM other JOIN t x ON x.id = other.id + 1",
      "UPDATE other_view SET a = 12",
      "INSERT INTO other_watched VALUES (1, 1, 1)",
      "SELECT raise_a()",
      "CREATE TABLE made SELECT * FROM other",
    ]) {
      await c.sql(byStatement, statement);
      await c.restart();
      await expect(c.catchUp(), statement).rejects.toThrow(
        /\.(t|made) was changed by a statement .* binlog_format=ROW/,
      );
      await c.restart({ "event.processing.failure.handling.mode": "warn" });
      await c.catchUp();
    }
  });
}

function testMigrations({ capture, isMariadb }: Lab): void {
  test("while the connector is behind leave its definitions as the server's", async () => {
    await using c = await capture([]);
    const [{ name }] = (await c.sql("SELECT DATABASE() AS name")) as [{ name: string }];
    await c.sql(`CREATE DATABASE IF NOT EXISTS ${name} CHARSET latin1`);
    await c.catchUp();
    await c.stop();
    const columns = "id int NOT NULL, u int NOT NULL, v varchar(20)";
    const migrations = [
      [`(${columns}, PRIMARY KEY (id))`],
      [`(${columns}, PRIMARY KEY (id)) CHARSET latin2`, "ALTER TABLE $ CONVERT TO CHARACTER SET DEFAULT"],
      [
        `(${columns}, PRIMARY KEY (id), period int, \`system\` int)`,
        `ALTER TABLE $ DROP ${isMariadb ? "COLUMN " : ""}period`,
      ],
      [`(${columns}, PRIMARY KEY (id))`, "DROP INDEX `PRIMARY` ON $"],
      [`(${columns}, PRIMARY KEY (id), UNIQUE (u))`, "ALTER TABLE $ DROP INDEX `PRIMARY`"],
      [`(${columns}, CONSTRAINT one UNIQUE (u), UNIQUE (id))`, "ALTER TABLE $ DROP CONSTRAINT one"],
      [`(${columns})`, "CREATE UNIQUE INDEX i ON $ (u)", "ALTER TABLE $ ADD UNIQUE j (v)", "DROP INDEX i ON $"],
      [`(${columns}, UNIQUE (v))`, "ALTER TABLE $ MODIFY v varchar(20) NOT NULL"],
      [`(${columns}, PRIMARY KEY (id))`, "SET sql_mode=ANSI", 'ALTER TABLE $ ADD "r" real AFTER "id"'],
      ...(isMariadb
        ? [
            [`(${columns}, PRIMARY KEY (id))`, "ALTER TABLE $ CONVERT TO CHARACTER SET latin2, DEFAULT CHARSET cp1250"],
            [`(${columns}, PRIMARY KEY (id)) CHARSET latin2`, "ALTER TABLE $ CHARACTER SET DEFAULT, MODIFY v text"],
            [
              `(${columns}, PRIMARY KEY (id))`,
              "SET binlog_alter_two_phase=ON",
              "ALTER TABLE $ CHANGE id u int, CHANGE u id int NOT NULL, FORCE",
            ],
          ]
        : [[`(${columns}, PRIMARY KEY (id))`, "ALTER TABLE $ ADD INDEX ((u + 1))", "ALTER TABLE $ ADD w int"]]),
    ];
    for (const [index, [body, ...statements]] of migrations.entries()) {
      const all = [`CREATE TABLE $ ${body}`, ...statements, "INSERT INTO $ (id, u, v) VALUES (1, 2, 'Łódź')"];
      await c.sql(...all.map((statement) => statement.replace("$", `t${index}`)));
    }
    await c.expectEqual(...migrations.map((_, index) => `t${index}`));
    for (const index of migrations.keys()) {
      const keys = await c.sql(`SHOW COLUMNS FROM t${index} WHERE \`Key\` = 'PRI'`);
      expect(Object.keys(c.of(`t${index}`)[0]!.key ?? {}), `t${index}`).toEqual(keys.map(({ Field }) => Field));
    }
  });

  test("know a table's unique indexes after a restart", async () => {
    await using c = await capture([
      "CREATE TABLE t (id int PRIMARY KEY, u int NOT NULL, w int NOT NULL, UNIQUE one (u))",
    ]);
    await c.sql("CREATE UNIQUE INDEX two ON t (w)", "ALTER TABLE t RENAME INDEX one TO first");
    await c.catchUp();
    await c.restart();
    await c.sql(
      "ALTER TABLE t DROP PRIMARY KEY",
      "INSERT INTO t VALUES (1, 2, 3)",
      "DROP INDEX first ON t",
      "DELETE FROM t",
    );
    await c.catchUp();
    expect(c.of("t").map(({ key }) => key)).toEqual([{ u: 2 }, { w: 3 }, { w: 3 }]);
  });

  test("know the character set of a database without tables after a restart", async () => {
    await using c = await capture([], {}, false);
    const [{ name }] = (await c.sql("SELECT DATABASE() AS name")) as [{ name: string }];
    await c.sql(`CREATE DATABASE ${name}_empty CHARSET cp1250`);
    await c.catchUp();
    await c.sql("SET character_set_server=utf16", `CREATE DATABASE ${name}_new`);
    await c.catchUp();
    await c.stop();
    for (const database of [`${name}_empty`, `${name}_new`])
      await c.sql(
        `USE ${database}`,
        "CREATE TABLE t (v text)",
        "INSERT INTO t VALUES ('Łódź')",
        "ALTER DATABASE CHARACTER SET latin1",
      );
    await c.catchUp();
    const values = c.records.filter(({ topic }) => topic.endsWith(".t")).map(({ value }) => (value as Change).after);
    expect(values).toEqual([{ v: "Łódź" }, { v: "Łódź" }]);
  });

  test("of partitions say in the status that rows have moved", async () => {
    const ranges = [10, 20, 30].map((end) => `PARTITION p${end} VALUES LESS THAN (${end})`).join(", ");
    await using c = await capture([`${table("t")} PARTITION BY RANGE (id) (${ranges})`]);
    if (isMariadb) await c.sql("ALTER TABLE t CONVERT PARTITION p10 TO TABLE old", "INSERT INTO old VALUES (1, 2, 3)");
    await c.sql("ALTER TABLE t DROP PARTITION p20");
    await c.expectEqual(isMariadb ? "old" : "t");
    expect(c.notice).toMatch(/^DROP PARTITION has removed or added rows of d\d+\.t, .* incremental snapshot/m);
  });

  test("that schema.history.internal.ddl.filter matches are ignored", async () => {
    await using c = await capture([table("t")], { "schema.history.internal.ddl.filter": "alter table t comment.*" });
    c.records = [];
    await c.sql("ALTER TABLE t COMMENT\n'ignored'", "ALTER TABLE t ADD c int");
    await c.catchUp();
    expect(c.records.filter(({ topic }) => topic === "my")).toMatchObject([
      { value: { ddl: "ALTER TABLE t ADD c int" } },
    ]);
  });

  test("that the binlog does not have stop the task", async () => {
    await using c = await capture([table("t")]);
    await c.sql("SET sql_log_bin=0", "ALTER TABLE t MODIFY a date");
    await c.sql("INSERT INTO t VALUES (1, '2024-01-01', 1)");
    await expect(c.catchUp()).rejects.toThrow(
      /the column a of d\d+\.t is INT in the schema history.*snapshot.mode=recovery/,
    );
  });
}

function testSnapshots({ capture }: Lab): void {
  const rows = (name: string): string =>
    `INSERT INTO ${name} VALUES ${[1, 2, 3, 4, 5, 6, 7, 8].map((id) => `(${id}, ${id}, 0)`)}`;
  /** With such a small queue, the snapshot waits in its first table until the test polls. */
  const slow = { "max.queue.size": "2", "max.batch.size": "1" };
  const third = ({ key }: { readonly key: unknown }): boolean => (key as { id?: number } | null)?.id === 3;

  test.each([
    "ALTER TABLE t2 CHANGE a b int, CHANGE b a int",
    "ALTER TABLE t2 DROP a",
    "ALTER TABLE t2 MODIFY a varchar(5), ALGORITHM=COPY",
  ])("begin again after %s", async (migration) => {
    await using c = await capture([table("t1"), rows("t1"), table("t2"), rows("t2")], slow, false);
    await c.until(third);
    await c.sql(migration, "DELETE FROM t1 WHERE id = 1");
    await c.expectEqual("t1", "t2");
  });

  test("give way to a migration if nobody takes their rows", async () => {
    await using c = await capture([table("t1"), rows("t1"), table("t2"), rows("t2")], slow, false);
    await c.until(third);
    await c.sql("ALTER TABLE t1 DROP a");
    await c.expectEqual("t1", "t2");
  });

  test("that were interrupted delete the rows that have vanished before the next attempt", async () => {
    await using c = await capture([table("t"), rows("t")], slow, false);
    await c.until(third);
    await c.stop();
    await c.sql(
      "DELETE FROM t WHERE id < 3",
      "ALTER TABLE t ADD c int FIRST",
      "UPDATE t SET id = 9 WHERE id = 3",
      "INSERT INTO t (id) VALUES (2)",
    );
    await c.until(({ value }) => value === null);
    await c.restart();
    await c.expectEqual("t");
  });

  test("match the columns of the user's query by name", async () => {
    const query = "snapshot.select.statement.overrides.$db.t";
    const tables = [table("t"), "ALTER TABLE t ADD f float", "INSERT INTO t VALUES (1, 10, 20, 1234567)"];
    await using c = await capture(tables, { [query]: "SELECT f, B, 7 AS more, id, a FROM $db.t;" });
    expect(c.rebuilt("t")).toEqual([{ id: 1, a: 10, b: 20, f: 1234567 }]);
    await using computed = await capture(tables, { [query]: "SELECT id, a + 1, b, f FROM $db.t" });
    expect(computed.rebuilt("t")).toMatchObject([{ a: 11, b: 20 }]);
    await using lacking = await capture(tables, { [query]: "SELECT id, b FROM $db.t" }, false);
    await expect(lacking.catchUp()).rejects.toThrow("does not return the columns a, f; select them");
  });

  test("keep writers waiting with snapshot.locking.mode=extended", async () => {
    await using c = await capture([table("t"), rows("t")], { ...slow, "snapshot.locking.mode": "extended" }, false);
    await c.until(third);
    await expect(c.sql("SET lock_wait_timeout=1", "DELETE FROM t")).rejects.toThrow("Lock wait timeout");
    await c.until(({ value }) => (value as Change).source.snapshot === "last");
    await c.expectEqual("t");
  });
}

function testRecords({ capture }: Lab): void {
  test("are Debezium's for a snapshot without rows, a change of the key, and RENAME TABLE", async () => {
    const settings = { "snapshot.mode": "no_data", "skipped.operations": "d" };
    await using c = await capture([table("a"), table("c"), "INSERT INTO a VALUES (1, 1, 1)"], settings, false);
    await c.until(({ topic, value }) => topic === "my" && (value as Change).source.snapshot === "last");
    await c.catchUp();
    c.records = [];
    await c.sql("UPDATE a SET id = 2", "DELETE FROM a", "RENAME TABLE a TO b, c TO a");
    await c.catchUp();
    expect(c.shown("a")).toEqual(["d 1", "- 1", "c 2"]);
    expect(c.records.filter(({ topic }) => topic === "my").map(({ value }) => value)).toMatchObject([
      { ddl: "RENAME TABLE a TO b", source: { table: "b" } },
      { ddl: "RENAME TABLE c TO a", source: { table: "a" } },
    ]);
  });
}
