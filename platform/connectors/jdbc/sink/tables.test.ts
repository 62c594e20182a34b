// Tests how tasks that add columns at the same moment get along, with a stand-in for the database.
import { schemaOf } from "@blumfeld/connect";
import { utc } from "@blumfeld/core/java";
import { silentLogger } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, test } from "vitest";
import { type Column, DatabaseError, type Session } from "../dialect/dialect.ts";
import { dialectFor } from "../dialect/dialects.ts";
import type { Row } from "./row.ts";
import { settingNames } from "./settings.ts";
import { KnownTables } from "./tables.ts";

test.each([
  ["has just added one of them", ["id"], ["id", "a"]],
  ["has just created the table anew", ["id", "a"], ["id", "b"]],
])("a task adds the columns that are left when another %s", async (_, before, overtaken) => {
  let names = before;
  const session = {
    columns: async () => names.map((name) => ({ name }) as Column),
    async run(sql: string) {
      const isOvertaken = names === before;
      names = isOvertaken ? overtaken : [...names, ...[...sql.matchAll(/COLUMN `(\w+)`/g)].map(([, name]) => name!)];
      if (isOvertaken) throw new DatabaseError("statement", "Duplicate column name", null);
      return 0;
    },
  } as unknown as Session;
  const tables = new KnownTables({
    dialect: dialectFor({ "connection.url": "jdbc:mariadb://127.0.0.1:1/shop" }, silentLogger),
    quoteNames: "always",
    canCreate: true,
    canEvolve: true,
    zone: utc,
    words: settingNames,
    logger: silentLogger,
    onFilling: () => expect.unreachable("no column has a default"),
  });
  const cells = ["id", "a", "b"].map((name) => ({ name, schema: schemaOf("int32"), value: 1 }));
  const table = { catalog: null, schema: null, name: "orders" };
  const row = { table, keys: [], others: cells, isDelete: false } as unknown as Row;
  const known = await tables.find(session, table, [row]);
  expect(known!.columns.map(({ name }) => name).sort()).toEqual(["a", "b", "id"]);
});
