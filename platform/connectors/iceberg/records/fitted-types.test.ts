// Which columns are fitted to the numbers of a document, which has no schema.
import { Decimal } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { fittedTypes } from "./fitted-types.ts";

test.each<[string, unknown, string[]]>([
  ["decimal(38,30)", 10n ** 18n, ["decimal", "decimal", "string"]],
  ["decimal(38,18)", Number.NaN, ["double", "string"]],
  ["long", new Decimal(15n, 1), ["decimal", "decimal", "string"]],
  ["decimal(38,18)", "many", []],
  ["decimal(5,2)", 123456, []],
  ["long", 1.5, []],
])("a column of the type %s meets %s", (type, value, kinds) => {
  expect(fittedTypes(type, null, [value])).toEqual(kinds.map((kind) => expect.stringContaining(kind)));
});
