import { describe, expect, test } from "vitest";
import { rowKindNames } from "../operators/index.ts";
import {
  bigintType,
  booleanType,
  decimalType,
  doubleType,
  type Field,
  intType,
  mapType,
  rowType,
  type SqlType,
  stringType,
  timestampLtzType,
  timestampType,
} from "../types/index.ts";
import type { Row } from "../values/value.ts";
import { formatFinder } from "./index.ts";

interface Use {
  readonly format: string;
  readonly options?: Readonly<Record<string, string>>;
}

function open({ format: name, options = {} }: Use, columns: readonly Field[]) {
  const format = formatFinder()(name);
  const dropped: string[] = [];
  const table = {
    columns,
    options: new Map(Object.entries(options)),
    topic: "orders",
    isKey: false,
    timeZone: "UTC",
    dropped: (reason: string) => void dropped.push(reason),
  };
  format.check(table);
  const read = (text: string, wanted = columns.map((_, place) => place)): readonly Row[] => {
    const rows: Row[] = [];
    format.reader(table, wanted).read(Buffer.from(text), (_kind, row) => rows.push(row));
    return rows;
  };
  const write = (row: Row): string => Buffer.from(format.writer!(table).write(0, row)!).toString();
  return { read, write, dropped };
}

const orders: readonly Field[] = [
  { name: "id", type: bigintType },
  { name: "price", type: decimalType(10, 2) },
  { name: "buyer", type: rowType([{ name: "name", type: stringType }]) },
  { name: "at", type: timestampType(3) },
];

describe("the format json", () => {
  test("reads only the wanted columns, in any order of the fields", () => {
    const { read } = open({ format: "json" }, orders);
    const text = '{"x":[1,{"y":"]"}],"at":"2020-01-01 00:00:01.5","id":9007199254740993,"buyer":{"name":"a\\"b"}}';
    expect(read(text, [3, 0])).toEqual([[1_577_836_801_500, 9_007_199_254_740_993n]]);
    expect(read(text, [2])).toEqual([[['a"b']]]);
    expect(read(text, [])).toEqual([[]]);
  });

  test("writes what it reads", () => {
    const { read, write } = open({ format: "json" }, orders);
    const text = '{"id":1,"price":1.5,"buyer":{"name":"Zoë"},"at":"2020-01-01 00:00:00"}';
    expect(write(read(text)[0]!)).toBe(text);
    expect(read(`[${text},${text}]`)).toHaveLength(2);
  });

  test("says what is wrong with a record, or leaves it out", () => {
    expect(() => open({ format: "json" }, orders).read('{"id":"x"}')).toThrow('id: "x" is not a valid BIGINT');
    expect(() => open({ format: "json" }, orders).read('{"id":1')).toThrow("invalid JSON");
    const lenient = open({ format: "json", options: { "ignore-parse-errors": "true" } }, orders);
    expect(lenient.read('{"id":"x","price":"2"}')).toEqual([[null, 200, null, null]]);
    expect(lenient.read('{"id":1')).toEqual([]);
    expect(lenient.dropped).toHaveLength(1);
  });

  test("names all wrong options", () => {
    const options = { "ignore-parse-errors": "maybe", colour: "red" };
    expect(() => open({ format: "json", options }, orders)).toThrow(/'maybe' is not one of true, false.*colour/);
  });
});

const columns: readonly Field[] = [
  { name: "a", type: intType },
  { name: "b", type: stringType },
  { name: "c", type: doubleType },
];

describe("the format csv", () => {
  test("reads and writes quoted fields", () => {
    const { read, write } = open({ format: "csv" }, columns);
    expect(read('1,"x, ""y""",2')).toEqual([[1, 'x, "y"', 2]]);
    expect(write([1, 'x, "y"', 2])).toBe('1,"x, ""y""",2.0');
    expect(read("1,x,2", [2])).toEqual([[2]]);
  });

  test("refuses lines with too few or too many fields", () => {
    expect(() => open({ format: "csv" }, columns).read("1,x")).toThrow("only 2 fields");
    expect(() => open({ format: "csv" }, columns).read("1,x,2,3")).toThrow("4 fields");
  });
});

test("the format raw takes the whole record", () => {
  expect(open({ format: "raw" }, [{ name: "line", type: stringType }]).read("a,b")).toEqual([["a,b"]]);
  const little = { format: "raw", options: { endianness: "little-endian" } };
  expect(open(little, [{ name: "n", type: intType }]).read("\u0001\0\0\0")).toEqual([[1]]);
  expect(() => open({ format: "raw" }, columns)).toThrow("one column");
});

test("the format protobuf reads maps with keys of any type, and can leave out keys that are no numbers", () => {
  const schema = (key: string) => `syntax = "proto3"; message M { map<${key}, int32> m = 1; }`;
  const mapBy = (key: SqlType): Field[] => [{ name: "m", type: mapType(key, intType) }];
  const flags = open({ format: "protobuf", options: { schema: schema("bool") } }, mapBy(booleanType));
  const bytes = "\n\u0004\b\u0001\u0010\u0007";
  expect(flags.read(bytes)).toEqual([[{ keys: [true], values: [7] }]]);
  expect(flags.write([{ keys: [true], values: [7] }])).toBe(bytes);
  const numbers = { format: "protobuf", options: { schema: schema("string"), "ignore-parse-errors": "true" } };
  const { dropped, read } = open(numbers, mapBy(intType));
  expect(read("\n\u0005\n\u0001x\u0010\u0007")).toEqual([]);
  expect(dropped).toHaveLength(1);
});

describe("the formats of change data capture", () => {
  const changes = (name: string, text: string): string[] => {
    const format = formatFinder()(name);
    const fields = [
      ...orders.slice(0, 1),
      { name: "op_time", type: timestampLtzType(3), metadata: "ingestion-timestamp" },
    ];
    const table = {
      columns: fields,
      options: new Map(),
      topic: null,
      isKey: false,
      timeZone: "UTC",
      dropped: () => {},
    };
    const found: string[] = [];
    format
      .reader(table, [1, 0])
      .read(Buffer.from(text), (kind, row) => found.push(`${rowKindNames[kind]} ${JSON.stringify(row)}`));
    return found;
  };

  test("give the rows before and after an update, and metadata", () => {
    const both = '{"before":{"id":1},"after":{"id":2},"ts_ms":7';
    expect(changes("debezium-json", `${both},"op":"u"}`)).toEqual(["-U [7,1]", "+U [7,2]"]);
    const canal = '{"data":[{"id":2}],"old":[{"id":1}],"type":"UPDATE","ts":7}';
    expect(changes("canal-json", canal)).toEqual(["-U [7,1]", "+U [7,2]"]);
    expect(changes("maxwell-json", '{"data":{"id":2},"old":{},"type":"update","ts":7}')).toEqual([
      "-U [7,2]",
      "+U [7,2]",
    ]);
    const time = '"current_ts":"1970-01-01 00:00:01.000000"';
    expect(changes("ogg-json", `{"before":{"id":1},"op_type":"D",${time}}`)).toEqual(["-D [1000000,1]"]);
  });

  test("say what is missing", () => {
    expect(() => changes("debezium-json", '{"after":{"id":1},"op":"u"}')).toThrow("REPLICA IDENTITY FULL");
  });
});

describe("the format avro", () => {
  test("reads what it writes, and only the wanted columns", () => {
    const format = formatFinder()("avro");
    const table = {
      columns: orders,
      options: new Map(),
      topic: null,
      isKey: false,
      timeZone: "UTC",
      dropped: () => {},
    };
    const bytes = Buffer.from(format.writer!(table).write(0, [5, -150, ["x"], null])!);
    const rows: Row[] = [];
    format.reader(table, [2, 1, 3]).read(bytes, (_kind, row) => rows.push(row));
    expect(rows).toEqual([[["x"], -150, null]]);
  });
});
