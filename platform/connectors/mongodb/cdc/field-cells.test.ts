// Tests which values of documents count as the same, and which make their field incomparable.
import { BSON } from "mongodb";
import { expect, test } from "vitest";
import { RawBson } from "../base/raw-document.ts";
import { fieldCellOf, fieldColumn } from "./field-cells.ts";

function read(typeNames: readonly string[], value: unknown, name = "a") {
  const losses: string[] = [];
  const cellOf = fieldCellOf(fieldColumn(name, typeNames), (reason) => losses.push(reason));
  const [cell] = new RawBson(BSON.serialize({ value }) as Buffer).map(cellOf);
  return { cell, losses };
}

test.for<readonly [readonly string[], unknown, string | null]>([
  [["int", "long", "double"], 9007199254740993n, "9007199254740993"],
  [["int", "string"], 7, "7"],
  [["int", "string"], "7", '"7"'],
  [["int", "decimal"], new BSON.Decimal128("1.50"), "1.5"],
  [["string"], null, null],
  [["date"], new Date(1), "1000"],
  [["binData"], Buffer.of(0, 255), "0x00ff"],
  [["object"], { b: [new Date(1), null, true], a: 0.5, c: null }, '{"a":0.5,"b":[1,null,true]}'],
])("a field with the types %s has a cell for %s", ([typeNames, value, cell]) => {
  expect(read(typeNames, value)).toEqual({ cell, losses: [] });
});

test("an id that is a document is the JSON of its record's key", () => {
  expect(read(["object"], { day: new Date(1) }, "_id").cell).toBe('{"day":{"$date":1}}');
});

test("a value that no copy holds exactly, and one of a new type, are reported", () => {
  expect(read(["object"], { at: new BSON.Timestamp({ t: 1, i: 2 }) })).toEqual({
    cell: '{"at":1000}',
    losses: [expect.stringContaining("BSON type 17")],
  });
  expect(read(["int"], "7").losses).toEqual([expect.stringContaining("another type")]);
});
