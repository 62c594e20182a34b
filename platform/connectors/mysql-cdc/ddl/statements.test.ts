import { describe, expect, test } from "vitest";
import { historyText, parseHistory } from "../history/history-record.ts";
import { Catalog } from "../tables/catalog.ts";
import { applyStatement, type StatementContext } from "./statements.ts";

const dialect = { isMariadb: false, version: 80_036, hasAnsiQuotes: false, hasPlainBackslashes: false };
const context: StatementContext = { database: "shop", dialect, serverCharset: "utf8mb4", hasExplicitTimestamps: true };

/** The columns of the table `t` after the statements, as `name TYPE(length) charset`. A star marks the key, a question mark what may be null. */
function columnsAfter(
  statements: readonly string[],
  options: Partial<StatementContext> = {},
  name = "t",
): string[] | null {
  const catalog = new Catalog();
  for (const sql of statements) applyStatement(sql, catalog, { ...context, ...options });
  const table = catalog.table({ database: "shop", name });
  return (
    table?.columns.map((column) => {
      const length =
        column.length === null ? "" : `(${[column.length, ...(column.scale === null ? [] : [column.scale])]})`;
      const mark = table.keyColumns.includes(column.name) ? "*" : column.isOptional ? "?" : "";
      const text = [column.name + mark, column.typeName + length, column.charsetName, column.defaultValue];
      return text.filter((part) => part !== null).join(" ");
    }) ?? null
  );
}

describe("a statement", () => {
  const create = "CREATE TABLE t (id int PRIMARY KEY, a varchar(5), b int)";

  test.each<readonly [string, readonly string[]]>([
    ["ADD COLUMN c int NOT NULL DEFAULT -1 AFTER id", ["id* INT", "c INT -1", "a? VARCHAR(5) utf8mb4", "b? INT"]],
    [
      "ADD (c int, d bit), ADD INDEX (a), ALGORITHM=INPLACE",
      ["id* INT", "a? VARCHAR(5) utf8mb4", "b? INT", "c? INT", "d? BIT(1)"],
    ],
    ["CHANGE a `b c` text CHARACTER SET latin1 FIRST", ["b c? TEXT latin1", "id* INT", "b? INT"]],
    ["MODIFY id bigint unsigned COMMENT 'a, (b)', DROP b", ["id* BIGINT UNSIGNED", "a? VARCHAR(5) utf8mb4"]],
    [
      "RENAME COLUMN id TO no, ALTER a SET DEFAULT 'x', ALTER b DROP DEFAULT",
      ["no* INT", "a? VARCHAR(5) utf8mb4 x", "b? INT"],
    ],
    ["DROP PRIMARY KEY, ADD PRIMARY KEY (a, b)", ["id INT", "a* VARCHAR(5) utf8mb4", "b* INT"]],
    [
      "CONVERT TO CHARACTER SET latin1 COLLATE latin1_bin, COMMENT = 'x'",
      ["id* INT", "a? VARCHAR(5) latin1", "b? INT"],
    ],
    [
      "DROP FOREIGN KEY f, DROP CHECK c, ADD CONSTRAINT f FOREIGN KEY (b) REFERENCES o (id) ON DELETE CASCADE",
      ["id* INT", "a? VARCHAR(5) utf8mb4", "b? INT"],
    ],
  ])("ALTER TABLE t %s", (specification, expected) => {
    const alteration = `ALTER TABLE t ${specification}`;
    expect(columnsAfter([create, alteration])).toEqual(expected);
    // Reading the same statement twice, as the connector may after a restart, must change nothing more.
    if (!specification.includes("FIRST")) expect(columnsAfter([create, alteration, alteration])).toEqual(expected);
  });

  test("may have comments, executed or not, and every kind of quote", () => {
    const sql = `/* made by hand */ CREATE TABLE \`shop\`.t ( -- the key
      id int /*!80000 unsigned */ /*!99999 zerofill */ NOT NULL, # another comment
      \`it\`\`s\` enum('it''s', 'a\\'b', "c,d") DEFAULT 'it''s', b bit(3) DEFAULT b'101', n decimal DEFAULT (1 + (2 * 3)),
      UNIQUE KEY \`u\` (id) ) ENGINE=InnoDB /*!50100 PARTITION BY HASH (id) PARTITIONS 4 */`;
    expect(columnsAfter([sql])).toEqual([
      "id* INT UNSIGNED",
      "it`s? ENUM(1) utf8mb4 it's",
      "b? BIT(3) 5",
      "n? DECIMAL(10,0)",
    ]);
    const ansi = { ...context, dialect: { ...dialect, hasAnsiQuotes: true, hasPlainBackslashes: true } };
    expect(columnsAfter([`CREATE TABLE "t" ("a b" char(3) DEFAULT '\\')`], ansi)).toEqual(["a b? CHAR(3) utf8mb4 \\"]);
  });

  // The expected columns are those that MariaDB 10.11 has after the same statements.
  test("takes the names of columns from the table as it was, in whatever order the changes stand", () => {
    const alterations = [
      ["RENAME COLUMN a TO b, RENAME COLUMN b TO a", ["id* INT", "b? VARCHAR(5) utf8mb4", "a? INT"]],
      ["ADD c int AFTER d, CHANGE a d text", ["id* INT", "d? TEXT utf8mb4", "c? INT", "b? INT"]],
      ["ADD a int, DROP a", ["id* INT", "b? INT", "a? INT"]],
      ["ADD COLUMN IF NOT EXISTS a int FIRST", ["id* INT", "a? VARCHAR(5) utf8mb4", "b? INT"]],
      ["CHANGE IF EXISTS x y int, MODIFY IF EXISTS z int", ["id* INT", "a? VARCHAR(5) utf8mb4", "b? INT"]],
      [
        "ADD o int REFERENCES other (id) ON DELETE SET NULL AFTER id, ADD c text, ENGINE=InnoDB DEFAULT CHARSET=latin1",
        ["id* INT", "o? INT", "a? VARCHAR(5) utf8mb4", "b? INT", "c? TEXT latin1"],
      ],
    ] as const;
    for (const [specification, expected] of alterations)
      expect(columnsAfter([create, `ALTER TABLE t ${specification}`]), specification).toEqual(expected);
  });

  test("can be what migrations of Rails, Django and Laravel write", () => {
    const rails = [
      "CREATE TABLE `t` (`id` bigint NOT NULL AUTO_INCREMENT PRIMARY KEY, `email` varchar(255), `created_at` datetime(6) NOT NULL)",
      "ALTER TABLE `t` ADD `age` int DEFAULT 0 NOT NULL, DROP `created_at`",
      "CREATE UNIQUE INDEX `index_t_on_email` ON `t` (`email`)",
    ];
    expect(columnsAfter(rails)).toEqual(["id* BIGINT", "email? VARCHAR(255) utf8mb4", "age INT 0"]);
    const django = [
      "CREATE TABLE `t` (`id` bigint AUTO_INCREMENT NOT NULL PRIMARY KEY, `n` integer UNSIGNED NOT NULL CHECK (`n` >= 0), `d` double precision NULL)",
      "ALTER TABLE `t` ADD COLUMN `o_id` integer DEFAULT 1 NOT NULL , ADD CONSTRAINT `f` FOREIGN KEY (`o_id`) REFERENCES `o`(`id`)",
      "ALTER TABLE `t` ALTER COLUMN `o_id` DROP DEFAULT",
    ];
    expect(columnsAfter(django)).toEqual(["id* BIGINT", "n INTEGER UNSIGNED", "d? DOUBLE PRECISION", "o_id INTEGER"]);
    const laravel = [
      "create table `t` (`id` bigint unsigned not null auto_increment primary key, `name` varchar(255) not null) default character set utf8mb4 collate 'utf8mb4_unicode_ci'",
      "alter table `t` add `kind` enum('a', 'b') not null default 'a' after `id`, add `made` timestamp null",
      "alter table `t` add unique `t_name_unique`(`name`)",
    ];
    expect(columnsAfter(laravel)).toEqual([
      "id* BIGINT UNSIGNED",
      "kind ENUM(1) utf8mb4 a",
      "name VARCHAR(255) utf8mb4",
      "made? TIMESTAMP",
    ]);
  });

  test("can be what mysqldump, gh-ost and pt-online-schema-change write", () => {
    const dump = [
      "DROP TABLE IF EXISTS `t` /* generated by server */",
      "CREATE TABLE `t` (\n  `id` int NOT NULL,\n  PRIMARY KEY (`id`)\n) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci",
      "/*!40000 ALTER TABLE `t` DISABLE KEYS */",
      "/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ /*!50003 TRIGGER `x` BEFORE INSERT ON `t` FOR EACH ROW SET NEW.id = 1 */",
    ];
    expect(columnsAfter(dump)).toEqual(["id* INT"]);
    const ghost = [
      ...dump,
      "create /* gh-ost */ table `shop`.`_t_gho` like `shop`.`t`",
      "alter /* gh-ost */ table `shop`.`_t_gho` add column c char character set latin1",
      "rename /* gh-ost */ table `shop`.`t` to `shop`.`_t_del`, `shop`.`_t_gho` to `shop`.`t`",
      "drop /* gh-ost */ table if exists `shop`.`_t_del`",
    ];
    expect(columnsAfter(ghost)).toEqual(["id* INT", "c? CHAR latin1"]);
    const percona = [
      ...dump,
      "CREATE TABLE `shop`.`_t_new` (\n  `id` int NOT NULL,\n  PRIMARY KEY (`id`)\n) ENGINE=InnoDB",
      "ALTER TABLE `shop`.`_t_new` add column n nvarchar(3)",
      "RENAME TABLE `shop`.`t` TO `shop`.`_t_old`, `shop`.`_t_new` TO `shop`.`t`",
    ];
    expect(columnsAfter(percona)).toEqual(["id* INT", "n? NVARCHAR(3) utf8mb3"]);
  });

  test("may have names that begin with digits, and MariaDB's indexes of vectors", () => {
    expect(columnsAfter(["CREATE TABLE shop.2024_t (v vector(3) NOT NULL, VECTOR INDEX (v))"], {}, "2024_t")).toEqual([
      "v VECTOR(3)",
    ]);
  });

  test("can move, copy and drop tables, several at a time", () => {
    const swap = "RENAME TABLE t TO old, u TO t, old TO u";
    const tables = [create, "CREATE TABLE u (x int)", swap];
    expect(columnsAfter(tables)).toEqual(["x? INT"]);
    expect(columnsAfter([...tables, "CREATE TABLE w LIKE u"], {}, "w")).toEqual([
      "id* INT",
      "a? VARCHAR(5) utf8mb4",
      "b? INT",
    ]);
    expect(columnsAfter([...tables, "DROP TABLE IF EXISTS t, u /* generated by server */"], {}, "u")).toBeNull();
    expect(columnsAfter([create, "ALTER TABLE t ADD c int, RENAME TO other.t"])).toBeNull();
    expect(columnsAfter([create, "DROP DATABASE shop"])).toBeNull();
  });

  test("can take the key from a table whose unique index served as one, by allowing NULL", () => {
    const unique = "CREATE TABLE t (a int NOT NULL, b int NOT NULL, UNIQUE (a))";
    expect(columnsAfter([unique, "ALTER TABLE t MODIFY b int NULL"])).toEqual(["a* INT", "b? INT"]);
    for (const change of ["MODIFY a int NULL", "MODIFY a int"])
      expect(columnsAfter([unique, `ALTER TABLE t ${change}`])).toEqual(["a? INT", "b INT"]);
    // The schema history stores whether the key is a primary key or a unique index. So after a restart, the same changes have the same effect on the key.
    const changes = applyStatement(unique, new Catalog(), context).flatMap((effect) =>
      effect.kind === "schema" ? effect.changes : [],
    );
    const text = historyText({ source: {}, position: {}, timeMs: 0, database: "shop", ddl: unique, changes });
    // The history has no indexes. They are found again in its statements.
    const stored = changes.map((change) => ({ ...change, table: { ...change.table, uniqueIndexes: undefined } }));
    expect(parseHistory(text)?.changes).toEqual(stored);
  });

  test("may write names of databases in upper or lower case if the server compares them in lower case", () => {
    const catalog = new Catalog(true);
    const statements = ["ALTER DATABASE Shop CHARACTER SET latin2", "CREATE TABLE shop.t (a text)"];
    for (const sql of statements) applyStatement(sql, catalog, context);
    expect(catalog.tables.map(({ charsetName }) => charsetName)).toEqual(["latin2"]);
    const [effect] = applyStatement("DROP DATABASE SHOP", catalog, context);
    expect(effect).toMatchObject({ changes: [{ type: "DROP", table: { database: "shop", name: "t" } }] });
    expect(catalog.tables).toEqual([]);
  });

  test("uses the character set of the database, and MySQL's old rule for timestamps if it applies", () => {
    const statements = [
      "ALTER DATABASE shop CHARACTER SET latin2",
      "CREATE TABLE t (a text, b text COLLATE utf8mb3_bin, ts timestamp)",
    ];
    expect(columnsAfter(statements, { hasExplicitTimestamps: false })).toEqual([
      "a? TEXT latin2",
      "b? TEXT utf8mb3",
      "ts TIMESTAMP",
    ]);
  });

  test("gives names in lower case if the server compares them so", () => {
    const catalog = new Catalog(true);
    const apply = (sql: string) => applyStatement(sql, catalog, { ...context, database: "Shop" });
    const [created] = apply("CREATE TABLE Orders (Id int PRIMARY KEY)");
    expect(created).toMatchObject({ database: "shop", changes: [{ table: { database: "shop", name: "orders" } }] });
    apply("RENAME TABLE ORDERS TO SHOP.Sales");
    const table = catalog.table({ database: "Shop", name: "sAles" });
    expect(table).toMatchObject({ database: "shop", name: "sales", keyColumns: ["Id"] });
    expect(apply("DROP DATABASE SHOP")[0]).toMatchObject({ changes: [{ table: { database: "shop", name: "sales" } }] });
  });

  test.each([
    ["INSERT LOW_PRIORITY IGNORE t SELECT * FROM u", "t"],
    ["/* job 7 */ REPLACE other.`u` (id) VALUES (1)", "u"],
    ["LOAD DATA INFILE 'into' REPLACE INTO TABLE t", "t"],
    ["UPDATE u, t SET b = 1", "t"],
    [
      "UPDATE (t AS x USE INDEX FOR JOIN (i), (SELECT 1 FROM v) d) LEFT JOIN u ON (x.id = u.id) SET shop.u.c = x.b",
      "u",
    ],
    ["WITH gone AS (SELECT id FROM u) DELETE FROM t WHERE id IN (SELECT id FROM gone)", "t"],
    ["DELETE QUICK x.*, u FROM t x JOIN u USING (id), v", "t u"],
    ["DELETE FROM x USING u, t x WHERE u.id = x.id", "t"],
    ["DELETE FROM history", "history"],
    ["SET STATEMENT max_statement_time=1 FOR ANALYZE UPDATE t SET b = 1", "t"],
    ["CREATE TABLE w (id int) AS (SELECT * FROM t)", "w"],
    ["ANALYZE TABLE t", ""],
  ])("in place of rows names the tables that it changes: %s", (sql, names) => {
    const catalog = new Catalog();
    for (const each of [create, "CREATE TABLE u (id int, c int)"]) applyStatement(each, catalog, context);
    const tables = applyStatement(sql, catalog, context).flatMap((effect) =>
      effect.kind === "rows" ? effect.tables : [],
    );
    expect(tables.map(({ name }) => name).join(" ")).toBe(names);
  });

  test("that cannot be read says where", () => {
    expect(() => columnsAfter(["CREATE TABLE t (id int, "])).toThrow("a closing bracket is missing at the end");
    expect(() => columnsAfter(["CREATE TABLE t (a enum('x)"])).toThrow("the quote at character 24 has no end");
  });
});
