// Tests that formats count each value that they read as something else than what the record says.
import { expect, test } from "vitest";
import { arrayType, bigintType, booleanType, decimalType, type Field, rowType } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import { formatFinder } from "../index.ts";

const columns: readonly Field[] = [
  { name: "id", type: bigintType },
  { name: "paid", type: booleanType },
  { name: "price", type: decimalType(3, 1) },
  { name: "box", type: rowType([{ name: "sizes", type: arrayType(bigintType) }]) },
];

function read(format: string, text: string) {
  const rows: Row[] = [];
  const changed: string[] = [];
  const table = {
    columns,
    options: new Map([["ignore-parse-errors", "true"]]),
    topic: null,
    isKey: false,
    timeZone: "UTC",
    dropped() {},
    changed: (reason: string, sample: string) => void changed.push(`${reason}: ${sample}`),
  };
  formatFinder()(format)
    .reader(table, [0, 1, 2, 3])
    .read(Buffer.from(text), (_kind, row) => rows.push(row));
  return { rows, changed };
}

test("json counts each value that does not fit, with the path of its column", () => {
  expect(read("json", '{"id": 12.5, "paid": "yes", "price": 100, "box": {"sizes": [1, {"a": 2}]}}')).toEqual({
    rows: [[12, false, null, [[1, null]]]],
    changed: [
      "id is not a valid BIGINT, and was read as its whole part: 12.5",
      "paid is not a valid BOOLEAN, and was read as false: yes",
      "price is not a valid DECIMAL(3, 1), and was read as null: 100",
      'box.sizes[] is not a valid BIGINT, and was read as null: {"a": 2}',
    ],
  });
});

test("the formats of change data capture and csv count them too", () => {
  expect(read("debezium-json", '{"op": "c", "after": {"id": "x"}}').changed).toEqual([
    'id is not a valid BIGINT, and was read as null: "x"',
  ]);
  expect(read("csv", "12.5,yes,100,").changed).toEqual([
    "id is not a valid BIGINT, and was read as null: 12.5",
    "paid is not a valid BOOLEAN, and was read as false: yes",
    "price is not a valid DECIMAL(3, 1), and was read as null: 100",
  ]);
});

test("values that lose nothing are not counted", () => {
  expect(read("json", '{"id": 12.0, "paid": "FALSE", "price": null, "box": {"sizes": [1e3]}}').changed).toEqual([]);
  expect(read("csv", ",true,,").changed).toEqual([]);
});

test.each([
  ["1234567890123456789.0", 1234567890123456789n, false],
  ["1.234567890123456789e18", 1234567890123456789n, false],
  ["9007199254740993.5", 9007199254740993n, true],
  ["-9223372036854775808.9", -9223372036854775808n, true],
  ["1e18", 1000000000000000000n, false],
  ["0.99999999999999999999", 0, true],
  ["-1e-400", 0, true],
  ["0e400", 0, false],
  ["-9223372036854775809", null, true],
  ["1e400", null, true],
])("json reads the whole part of %s from its digits", (number, id, isCounted) => {
  const { changed, rows } = read("json", `{"id": ${number}}`);
  expect([rows[0]![0], changed.length > 0]).toEqual([id, isCounted]);
});
