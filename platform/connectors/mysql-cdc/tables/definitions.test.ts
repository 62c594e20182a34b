import { expect, test } from "vitest";
import { applyStatement } from "../ddl/statements.ts";
import { Catalog } from "./catalog.ts";
import { withBooleans } from "./definitions.ts";

const dialect = { isMariadb: true, version: 101_100, hasAnsiQuotes: false, hasPlainBackslashes: false };
const context = { database: "shop", dialect, serverCharset: "utf8mb4", hasExplicitTimestamps: true };

function tableWith(columns: string) {
  const catalog = new Catalog(true);
  applyStatement(`CREATE TABLE t (${columns})`, catalog, context);
  return catalog.table({ database: "shop", name: "t" })!;
}

test("a column that the binlog has created as a boolean stays one when the server describes it", () => {
  const described = tableWith("paid tinyint(1), small tinyint(1), retyped int");
  const { columns } = withBooleans(described, tableWith("paid boolean, small tinyint(1), retyped bool"));
  expect(columns.map(({ typeName }) => typeName)).toEqual(["BOOLEAN", "TINYINT", "INT"]);
  expect(withBooleans(described, null)).toEqual(described);
});
