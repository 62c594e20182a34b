import { RegistryCallError, RegistryClient } from "@blumfeld/registry/client";
import { RegistryFixture } from "@blumfeld/registry/test-support/registry-fixture.ts";
import { encrypting } from "@blumfeld/registry/test-support/tagged-schemas.ts";
import { type JsonServer, startJsonServer } from "@blumfeld/testing/support/json-server.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import {
  arrayType,
  bigintType,
  decimalType,
  type Field,
  intType,
  mapType,
  rowType,
  stringType,
  timestampType,
} from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import { formatFinder } from "../index.ts";
import { columnsOfJsonSchema } from "../json/columns-of.ts";

let server: JsonServer;
let url: string;

beforeAll(async () => {
  const fixture = new RegistryFixture();
  server = await startJsonServer((method, target, body) => fixture.ask(method, target, body));
  url = server.url;
});
afterAll(() => server[Symbol.asyncDispose]());

const columns: readonly Field[] = [
  { name: "order_id", type: bigintType },
  { name: "tags", type: arrayType(stringType) },
  { name: "buyer", type: rowType([{ name: "name", type: stringType }]) },
  { name: "at", type: timestampType(3) },
];
const row: Row = [9_007_199_254_740_993n, ["a", "b"], ["Zoë"], 1_577_836_801_500];

async function roundTrip(
  name: string,
  fields: readonly Field[],
  written: Row,
  wanted: readonly number[],
  topic = name,
) {
  const format = formatFinder()(name);
  const options = new Map([["url", url]]);
  const table = { columns: fields, options, topic, isKey: false, timeZone: "UTC", dropped: () => {} };
  format.check(table);
  const writer = format.writer!(table);
  await writer.prepare!();
  const bytes = Buffer.from(writer.write(0, written)!);
  const reader = format.reader(table, wanted);
  await reader.prepare!(bytes);
  expect(reader.prepare!(bytes)).toBeNull();
  const rows: Row[] = [];
  reader.read(bytes, (_kind, each) => rows.push(each));
  return rows;
}

test.each(["avro-confluent", "protobuf-confluent"])(
  "%s registers the table's schema, and reads by it",
  async (name) => {
    expect(await roundTrip(name, columns, row, [3, 0, 2, 1])).toEqual([[row[3], row[0], row[2], row[1]]]);
    expect(await roundTrip(name, columns, [null, [], null, null], [0, 1])).toEqual([[null, []]]);
  },
);

test("avro-confluent has decimals", async () => {
  const fields = [{ name: "price", type: decimalType(10, 2) }];
  expect(await roundTrip("avro-confluent", fields, [-150], [0])).toEqual([[-150]]);
  expect(await roundTrip("avro-confluent", fields, [10_000_000_000], [0])).toEqual([[null]]);
});

test.each(["avro-confluent", "protobuf-confluent"])(
  "%s keeps the lowest bits of a number that is too large",
  async (name) => {
    // Both types are written as 32 bits, so the writer passes these numbers on.
    const box = rowType([{ name: "size", type: { kind: "SMALLINT", nullable: true } }]);
    const fields: Field[] = [
      { name: "age", type: { kind: "TINYINT", nullable: true } },
      { name: "box", type: box },
    ];
    expect(await roundTrip(name, fields, [300, [-32_769]], [0, 1], `${name}-small`)).toEqual([[44, [32_767]]]);
  },
);

test("debezium-avro-confluent reads the changes of rows", async () => {
  const [id, , buyer] = columns as [Field, Field, Field];
  const fields = [id, buyer];
  expect(await roundTrip("debezium-avro-confluent", fields, [7, ["Zoë"]], [1, 0])).toEqual([[["Zoë"], 7]]);
});

test("the address of the registry is needed", () => {
  const table = { columns, options: new Map(), topic: null, isKey: false, timeZone: "UTC", dropped: () => {} };
  expect(() => formatFinder()("avro-confluent").check(table)).toThrow("'avro-confluent.url' is missing");
});

test.each(["protobuf", "protobuf-confluent"])("%s reads an enum in an integer column as its number", async (name) => {
  const schema = `syntax = "proto3";
    message Shirt {
      Size tiny_size = 1; Size small = 2; Size plain = 3; oneof choice { Size big = 4; } Size text = 5; Size unnamed = 6;
      repeated Size list = 7; map<string, Size> by_name = 8; Box box = 9;
    }
    message Box { enum Kind { NONE = 0; LARGE = 3; } Kind kind = 1; }
    enum Size { UNKNOWN = 0; LARGE = 7; BELOW = -2; }`;
  const fields: Field[] = [
    { name: "tiny_size", type: { kind: "TINYINT", nullable: true } },
    { name: "small", type: { kind: "SMALLINT", nullable: true } },
    { name: "plain", type: intType },
    { name: "big", type: bigintType },
    { name: "text", type: stringType },
    { name: "unnamed", type: intType },
    { name: "list", type: arrayType(intType) },
    { name: "by_name", type: mapType(stringType, intType) },
    { name: "box", type: rowType([{ name: "kind", type: intType }]) },
  ];
  const options = new Map([["schema", schema]]);
  if (name !== "protobuf") options.set("url", url);
  const table = { columns: fields, options, topic: "shirts", isKey: false, timeZone: "UTC", dropped: () => {} };
  const format = formatFinder()(name);
  const written: Row = [7, -2, 0, 7, "LARGE", 99, [7, 0], { keys: ["a"], values: [7] }, [3]];
  // A BIGINT cannot be written as an enum.
  const writer = format.writer!({
    ...table,
    columns: fields.map((field) => (field.type === bigintType ? { ...field, type: intType } : field)),
  });
  await writer.prepare?.();
  const bytes = Buffer.from(writer.write(0, written)!);
  const reader = format.reader(table, [...fields.keys()]);
  await reader.prepare?.(bytes);
  const rows: Row[] = [];
  reader.read(bytes, (_kind, each) => rows.push(each));
  expect(rows).toEqual([written]);
});

test.each(["avro-confluent", "json-confluent", "protobuf-confluent", "debezium-avro-confluent"])(
  "%s refuses a schema with a rule",
  async (name) => {
    const fields = [{ name: "card", type: stringType }];
    for (const [mode, refused] of [
      ["WRITE", "written"],
      ["READ", "read"],
    ]) {
      const defaultRuleSet = { domainRules: [{ name: "hide", type: "ENCRYPT", mode }] };
      const body = JSON.stringify({ defaultRuleSet });
      await fetch(`${url}/config/${name}-${mode}-value`, { method: "PUT", body });
      await expect(roundTrip(name, fields, ["1234"], [0], `${name}-${mode}`)).rejects.toThrow(
        `cannot be ${refused}: its rule hide (ENCRYPT)`,
      );
    }
  },
);

test.each(["avro-confluent", "json-confluent", "protobuf-confluent", "debezium-avro-confluent"])(
  "%s encrypts with the secret of the process, and decrypts with that of the table",
  async (name) => {
    vi.stubEnv("LOCAL_SECRET", "s");
    onTestFinished(() => void vi.unstubAllEnvs());
    const topic = `${name}-encrypted`;
    const defaultRuleSet = encrypting({ "encrypt.dek.expiry.days": "1" });
    const body = JSON.stringify({ defaultRuleSet, defaultMetadata: { tags: { "**.card": ["PII"] } } });
    await fetch(`${url}/config/${topic}-value`, { method: "PUT", body });
    const format = formatFinder()(name);
    const options = new Map([["url", url]]);
    const fields = [{ name: "card", type: stringType }];
    const table = { columns: fields, options, topic, isKey: false, timeZone: "UTC", dropped: () => {} };
    const writer = format.writer!(table);
    await writer.prepare!();
    const bytes = Buffer.from(writer.write(0, ["hidden"])!);
    expect(bytes.includes("hidden")).toBe(false);
    await expect(format.reader(table, [0]).prepare!(bytes)).rejects.toThrow("BLUMFELD_DECRYPT_FIELDS");
    options.set("properties.rule.executors._default_.param.secret", "s");
    const reader = format.reader(table, [0]);
    await reader.prepare!(bytes);
    const rows: Row[] = [];
    reader.read(bytes, (_kind, each) => rows.push(each));
    expect(rows).toEqual([["hidden"]]);
  },
);

test("json-confluent reads Connect's decimals from Base64, each by the scale of its own schema", async () => {
  const schemaOf = (scale: number): string => {
    const decimal = {
      type: "string",
      title: "org.apache.kafka.connect.data.Decimal",
      "connect.parameters": { scale: `${scale}` },
    };
    return JSON.stringify({ type: "object", properties: { price: { oneOf: [{ type: "null" }, decimal] } } });
  };
  const fields = columnsOfJsonSchema(schemaOf(2))!;
  expect(fields).toEqual([{ name: "price", type: decimalType(38, 2) }]);
  const table = {
    columns: fields,
    options: new Map([["url", url]]),
    topic: "t",
    isKey: false,
    timeZone: "UTC",
    dropped() {},
  };
  const reader = formatFinder()("json-confluent").reader(table, [0]);
  const rows: Row[] = [];
  for (const scale of [2, 1]) {
    const { id } = await new RegistryClient({ url }).register(`scale-${scale}`, {
      type: "JSON",
      text: schemaOf(scale),
      references: [],
    });
    // The bytes ff 6a are -150.
    const bytes = Buffer.concat([Buffer.of(0, 0, 0, 0, id), Buffer.from('{"price":"/2o="}')]);
    await reader.prepare!(bytes);
    reader.read(bytes, (_kind, each) => rows.push(each));
  }
  expect(rows).toEqual([[-150], [-1500]]);
});

test("avro-confluent converts between the units of its columns and those of the option `schema`", async () => {
  const schema = JSON.stringify({
    type: "record",
    name: "Sale",
    fields: [
      { name: "price", type: ["null", { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 }] },
      { name: "at", type: { type: "array", items: { type: "long", logicalType: "timestamp-micros" } } },
    ],
  });
  const fields = [
    { name: "price", type: decimalType(10, 3) },
    { name: "at", type: arrayType(timestampType(3)) },
  ];
  const format = formatFinder()("avro-confluent");
  const options = new Map(Object.entries({ url, schema }));
  const table = { columns: fields, options, topic: "units", isKey: false, timeZone: "UTC", dropped: () => {} };
  const writer = format.writer!(table);
  const reader = format.reader(table, [0, 1]);
  await writer.prepare!();
  const bytes = Buffer.from(writer.write(0, [1250, [1]])!);
  // 125 hundredths, and a list with 1,000 microseconds.
  expect([...bytes.subarray(5)]).toEqual([2, 2, 125, 2, 0xd0, 0x0f, 0]);
  await reader.prepare!(bytes);
  const rows: Row[] = [];
  reader.read(bytes, (_kind, each) => rows.push(each));
  expect(rows).toEqual([[1250, [1]]]);
  expect(() => writer.write(0, [1251, []])).toThrow("the column price has the value 1.251");
});

test("json-confluent does not read a record without its schema's rules because of an outage", async () => {
  const outage = new RegistryCallError("away", { status: 503 });
  const spy = vi.spyOn(RegistryClient.prototype, "schema").mockRejectedValue(outage);
  onTestFinished(() => spy.mockRestore());
  const table = { columns, options: new Map([["url", url]]), topic: "a", isKey: false, timeZone: "UTC", dropped() {} };
  const reader = formatFinder()("json-confluent").reader(table, [0]);
  await expect(reader.prepare!(Buffer.of(0, 0, 0, 0, 1))).rejects.toBe(outage);
  spy.mockRejectedValue(new RegistryCallError("unknown", { status: 404 }));
  await expect(reader.prepare!(Buffer.of(0, 0, 0, 0, 2))).resolves.toBeUndefined();
});
