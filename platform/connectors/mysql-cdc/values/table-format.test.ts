// Tests that a BIGINT UNSIGNED which becomes negative in a record is reported, and so is a date that it cannot have.
import { type Config, struct } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { TableFormats } from "../../cdc/index.ts";
import { invalidDate } from "../binlog/rows.ts";
import { applyStatement } from "../ddl/statements.ts";
import { Catalog } from "../tables/catalog.ts";
import { RowFormats } from "./table-format.ts";
import { valueModes } from "./value-modes.ts";

const dialect = { isMariadb: false, version: 80_400, hasAnsiQuotes: false, hasPlainBackslashes: false };
const context = { database: "shop", dialect, serverCharset: "utf8mb4", hasExplicitTimestamps: true };

test.each<[Config, bigint, string[]]>([
  [{}, 2n ** 63n - 1n, []],
  [{}, 2n ** 63n, ["sign of u", "sign of u"]],
  [{ "bigint.unsigned.handling.mode": "precise" }, 2n ** 63n, []],
  [{ "column.exclude.list": "shop.t.u" }, 2n ** 63n, []],
])("with %j, the value %s from a query and from the binlog gives %j", (config, value, expected) => {
  const catalog = new Catalog();
  applyStatement("CREATE TABLE t (s bigint, u bigint unsigned DEFAULT 18446744073709551615)", catalog, context);
  const reported: string[] = [];
  const formats = new RowFormats(valueModes(config, false), { onNegative: ({ about }) => reported.push(about) });
  const { fromLog, fromText, table } = formats.of(catalog.table({ database: "shop", name: "t" })!);
  const { row } = new TableFormats(config, struct({})).of(table);
  row(fromText([Buffer.from("-1"), Buffer.from(String(value))]));
  row(fromLog([-1n, BigInt.asIntN(64, value)]));
  expect(reported).toEqual(expected);
});

test("a zero date or an impossible one is reported, unlike NULL", () => {
  const catalog = new Catalog();
  applyStatement("CREATE TABLE t (d date, at datetime)", catalog, context);
  const reported: string[] = [];
  const formats = new RowFormats(valueModes({}, false), { onInvalidDate: ({ about }) => reported.push(about) });
  const { fromLog, fromText } = formats.of(catalog.table({ database: "shop", name: "t" })!);
  expect([fromLog([null, 0n]), fromText([Buffer.from("1970-01-01"), null])].flat()).toEqual([null, 0n, 0, null]);
  expect(reported).toEqual([]);
  expect([fromLog([0, invalidDate]), fromText([Buffer.from("2024-02-00"), null])].flat()).toEqual([
    0,
    null,
    null,
    null,
  ]);
  expect(reported).toEqual(["dates of at", "dates of d"]);
});
