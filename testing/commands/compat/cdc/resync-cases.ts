// The tests of notices and of reading tables again that PostgreSQL, MySQL and MariaDB share.
import type { Config } from "@blumfeld/connect";
import { describe, expect, test } from "vitest";
import { eventually, type FollowedCopy } from "./followed-copy.ts";

export interface Shop {
  /** The schema or the database, which is new for each test. */
  readonly name: string;
  /** Runs statements one after another in it, and returns the rows of the last. */
  sql(...statements: readonly string[]): Promise<readonly unknown[]>;
  /** A connector for its tables whose names match this pattern. It is not started yet. */
  copy(tables: string, settings?: Config): FollowedCopy;
}

/** A migration of the table `t`, and what its notice says. */
export type Migration = readonly [statements: string, notice: RegExp];

export const auto = { "blumfeld.resync.mode": "auto" };
export const tableT = [
  "CREATE TABLE t (id int PRIMARY KEY, tenant int NOT NULL, city varchar(20), zip int)",
  "INSERT INTO t VALUES (1, 1, 'Oslo', 1), (2, 1, 'Lima', 2)",
];
export const equal = (shop: Shop, copy: FollowedCopy, table = "t"): Promise<void> =>
  copy.expectEqual(table, () => shop.sql(`SELECT * FROM ${table}`));

const commonMigrations: readonly Migration[] = [
  ["ALTER TABLE t RENAME COLUMN city TO town", /column city of \w+\.t was renamed to town/],
  ["ALTER TABLE t DROP COLUMN zip", /column zip of \w+\.t was dropped/],
  ["ALTER TABLE t DROP COLUMN zip, ADD COLUMN zip int", /column zip of \w+\.t was dropped/],
  ["ALTER TABLE t ADD COLUMN level int DEFAULT 5", /column level was added to \w+\.t/],
  ["TRUNCATE TABLE t; INSERT INTO t VALUES (7, 7, 'Bern', 7)", /\w+\.t was emptied by TRUNCATE/],
  ["DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (9)", /\w+\.t was (replaced|dropped)/],
];

async function migrateDuringResync(open: () => Promise<Shop>): Promise<void> {
  const shop = await open();
  const rows = Array.from({ length: 50 }, (_, at) => `(${at + 3}, 1, 'Rome', 1)`);
  await shop.sql(...tableT, `INSERT INTO t VALUES ${rows}`);
  await using copy = await shop.copy("t", { ...auto, "max.queue.size": "2", "max.batch.size": "1" }).start();
  await equal(shop, copy);
  copy.onPolled = async () => {
    if (!copy.operations("t").endsWith("t")) return;
    copy.onPolled = () => {};
    await shop.sql("ALTER TABLE t DROP COLUMN zip");
  };
  await copy.resync("t");
  await equal(shop, copy);
}

export function testResyncs(open: () => Promise<Shop>, own: readonly Migration[], harmless: string): void {
  const migrations = [...commonMigrations, ...own];
  test("a resync whose rows nobody takes gives way to a migration", () => migrateDuringResync(open));
  describe.concurrent("a migration", () => {
    test.each(migrations)(
      "%s while the connector is stopped is a notice until the resync",
      async (migration, notice) => {
        const shop = await open();
        await shop.sql(...tableT);
        await using copy = await shop.copy("t").start();
        await equal(shop, copy);
        await copy.stop();
        await shop.sql(...migration.split("; "));
        await copy.start();
        await eventually(() => expect(copy.notices("t")).toMatch(notice));
        expect(copy.board.list()[0]).toMatchObject({
          table: `${shop.name}.t`,
          repair: `blum resync shop ${shop.name}.t`,
        });
        expect(copy.operations("t")).not.toContain("t");
        await copy.start();
        await copy.resync("t");
        await equal(shop, copy);
      },
    );

    test.each(migrations)("%s is followed in the automatic mode", async (migration) => {
      const shop = await open();
      await shop.sql(...tableT);
      await using copy = await shop.copy("t", auto).start();
      await equal(shop, copy);
      await shop.sql(...migration.split("; "), "UPDATE t SET id = id + 10 WHERE id = 2");
      await equal(shop, copy);
      // No change in the new shape comes before the truncate record.
      expect(copy.operations("t")).toMatch(/^rrt/);
    });

    test("that keeps all values raises nothing", async () => {
      const shop = await open();
      await shop.sql(...tableT);
      await using copy = await shop.copy("t").start();
      await shop.sql("ALTER TABLE t ADD COLUMN note text", ...harmless.split("; "), "UPDATE t SET note = 'x'");
      await equal(shop, copy);
      expect([copy.operations("t"), copy.status]).toEqual(["rruu", null]);
    });

    test("that renames a table is a notice for the old name, and a snapshot for the new one", async () => {
      const shop = await open();
      await shop.sql(...tableT);
      await using copy = await shop.copy("[tu]").start();
      await shop.sql("ALTER TABLE t RENAME TO u", "INSERT INTO u VALUES (3, 1, 'Bern', 3)");
      await equal(shop, copy, "u");
      expect(copy.notices("t")).toMatch(/\.t was renamed to \w+\.u/);
      await copy.resync("t");
      await copy.expectEqual("t", async () => []);
    });
  });
  testSettings(open);
  testJoining(open);
  testReading(open);
}

function testSettings(open: () => Promise<Shop>): void {
  /** A setting, its value after the name of the schema, and what the notice of the table `t` says. */
  const changes = [
    ["column.exclude.list", "t.zip", /leave out the column zip of \w+\.t/],
    ["column.mask.with.3.chars", "t.city", /give the column city of \w+\.t another form/],
    ["message.key.columns", "t:tenant,id", /key of \w+\.t .* \(id\) to \(tenant, id\)/],
  ] as const;
  test.concurrent.each(changes)("a new %s is a notice for its table until the resync", async (name, value, notice) => {
    const shop = await open();
    await shop.sql(...tableT, "CREATE TABLE u (id int PRIMARY KEY)");
    await using copy = await shop.copy("[tu]").start();
    await equal(shop, copy);
    await copy.start({ [name]: `${shop.name}.${value}` });
    await eventually(() => expect(copy.notices("t")).toMatch(notice));
    await copy.resync("t");
    await eventually(() => expect(copy.board.list()).toEqual([]));
  });

  test.concurrent("the automatic mode reads the tables again whose types a new mode changes", async () => {
    const shop = await open();
    await shop.sql(
      ...tableT,
      "CREATE TABLE u (id int PRIMARY KEY, price decimal(5, 2))",
      "INSERT INTO u VALUES (1, 2.5)",
    );
    await using copy = await shop.copy("[tu]", auto).start();
    await eventually(() => expect(copy.operations("u")).toBe("r"));
    await copy.start({ "decimal.handling.mode": "string" });
    await equal(shop, copy, "u");
    expect([copy.operations("t"), copy.operations("u")]).toEqual(["rr", "rtr"]);
  });
}

function testJoining(open: () => Promise<Shop>): void {
  test.concurrent("a table that joins the capture gets its rows, and no truncate record", async () => {
    const shop = await open();
    await shop.sql(...tableT, "CREATE TABLE u (id int PRIMARY KEY)", "INSERT INTO u VALUES (1), (2)");
    await using copy = await shop.copy("t").start();
    await copy.start({ "table.include.list": `${shop.name}.[tuv]` });
    await shop.sql("INSERT INTO u VALUES (3)", "DELETE FROM u WHERE id = 1");
    await shop.sql("CREATE TABLE v (id int PRIMARY KEY)", "INSERT INTO v VALUES (1)");
    for (const table of ["t", "u", "v"]) await equal(shop, copy, table);
    expect(["t", "u", "v"].map((table) => copy.operations(table).includes("t"))).toEqual([false, false, false]);
    expect(copy.operations("t")).toBe("rr");
  });

  test.concurrent("a table that comes back to the capture has a notice about the rows deleted meanwhile", async () => {
    const shop = await open();
    await shop.sql(...tableT, "CREATE TABLE u (id int PRIMARY KEY)");
    await using copy = await shop.copy("[tu]").start();
    await copy.start({ "table.include.list": `${shop.name}.u` });
    await shop.sql("DELETE FROM t WHERE id = 1", "INSERT INTO u VALUES (1)");
    await equal(shop, copy, "u");
    await copy.start({ "table.include.list": `${shop.name}.[tu]` });
    await eventually(() => expect(copy.notices("t")).toContain("was not captured for a while"));
    await copy.resync("t");
    await equal(shop, copy);
  });
}

function testReading(open: () => Promise<Shop>): void {
  const smallQueue = { "max.batch.size": "20", "max.queue.size": "40" };
  // The rows are wide, because the connector takes all that one read of its socket brings.
  const values = Array.from({ length: 3000 }, (_, id) => `(${id}, 0, repeat('x', 500))`).join(", ");
  const tables = (key: string) => [
    `CREATE TABLE t (id int ${key}, n int, pad text)`,
    `INSERT INTO t VALUES ${values}`,
    "CREATE TABLE u (id int PRIMARY KEY)",
  ];

  test.each([
    ["PRIMARY KEY", false],
    ["PRIMARY KEY", true],
    ["NOT NULL", false],
  ])("a reading goes on beside changes and survives a kill (id %s, only rows: %s)", async (key, isRowsOnly) => {
    const shop = await open();
    await shop.sql(...tables(key));
    await using copy = await shop.copy("[tu]", smallQueue).start();
    await equal(shop, copy);
    let count = 0;
    let isChanging = true;
    const changes = (async () => {
      for (; isChanging; count++) {
        const others = [`UPDATE t SET n = n + 1 WHERE id = ${2999 - count}`, `DELETE FROM t WHERE id = ${count * 7}`];
        await shop.sql(`INSERT INTO t VALUES (${3000 + count}, 1, '')`, ...(key === "NOT NULL" ? [] : others));
      }
    })();
    await using _ = {
      [Symbol.asyncDispose]() {
        isChanging = false;
        return changes;
      },
    };
    const rowsSent = (): number => copy.operations("t").replaceAll(/[^r]/g, "").length - 3000;
    const ended = await copy.request("t", isRowsOnly);
    // From the reading's first row on, each poll waits for a change of the other table, until one has come through.
    let id = 0;
    await new Promise<void>((resolve) => {
      copy.onPolled = async () => {
        if (rowsSent() > 0 && copy.of("u").length === 0) await shop.sql(`INSERT INTO u VALUES (${id++})`);
        if (copy.of("u").length > 0) resolve();
      };
    });
    expect(copy.notices("t")).toContain("is being read again");
    await copy.kill();
    expect(rowsSent()).toBeLessThan(2900);
    copy.onPolled = () => {};
    await copy.start();
    expect(await ended()).toMatchObject({ state: "done" });
    isChanging = false;
    await changes;
    for (const table of ["t", "u"]) await equal(shop, copy, table);
    expect(copy.operations("t").replaceAll(/[^t]/g, "")).toBe(isRowsOnly ? "" : "tt");
  });

  test("two readings of an idle table without a key do not add up", async () => {
    const shop = await open();
    await shop.sql("CREATE TABLE t (n int)", "INSERT INTO t VALUES (1), (1)");
    await using copy = await shop.copy("t").start();
    for (let count = 0; count < 2; count++) await copy.resync("t");
    await equal(shop, copy);
    const readings = copy.of("t").map(({ headers }) => headers.find(({ name }) => name === "__blumfeld.resync")?.value);
    expect(readings.map((id) => readings.indexOf(id))).toEqual([0, 0, 2, 2, 2, 5, 5, 5]);
    expect(
      copy
        .of("t")
        .map(({ isForEveryPartition = false }) => Number(isForEveryPartition))
        .join(""),
    ).toBe("00100100");
    expect((await (await copy.request("t", true))()).error).toContain("has no key");
  });
}
