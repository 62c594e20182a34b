import { expect, test } from "vitest";
import type { RecordRow, Shown } from "../../contract/index.ts";
import { fieldsOf, fitting, layoutOf, pixelsOf } from "./field-columns.ts";

const json = (text: string): Shown => ({ text, form: "json", bytes: 1, isCut: false, schema: null, trouble: null });
const layout = (...texts: string[]) => layoutOf(texts.map((text) => ({ value: json(text), mark: null }) as RecordRow));

test("fields keep their digits, and a field that is cut off says so", () => {
  expect([...fieldsOf(json('{"id": 9007199254740993,"of":{"a":1}}'))!.byName]).toEqual([
    ["id", "9007199254740993"],
    ["of", '{"a":1}'],
  ]);
  expect(fieldsOf(json('{"a":1,"b":123'))).toEqual({
    byName: new Map(Object.entries({ a: "1", b: "123…" })),
    isWhole: false,
  });
  expect([fieldsOf(json("[1]")), fieldsOf(json("{}"))]).toEqual([null, null]);
});

test("values get columns if most of them share fields, the usual ones first", () => {
  const found = layout('{"rare":1,"id":1,"city":"Wien"}', '{"id":22,"city":"Graz"}', '{"id":3,"city":null}');
  expect(found).toMatchObject({
    columns: [{ name: "id", isNumber: true }, { name: "city", isNumber: false }, { name: "rare" }],
  });
  expect(found.kind === "fields" && fitting(found.columns, 2 * pixelsOf(4))).toHaveLength(2);
  expect([layout('{"a":1,"b":2}', '{"c":1,"d":2}'), layout('{"a":1}'), layout()]).toEqual(
    Array(3).fill({ kind: "plain" }),
  );
});
