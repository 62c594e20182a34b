// Tests the converters that use a Schema Registry, with this project's own registry. The expected Avro schemas are those that Confluent's AvroConverter
// registers.

import { Decimal } from "@blumfeld/core/java";
import { RegistryFixture } from "@blumfeld/registry/test-support/registry-fixture.ts";
import { encrypting } from "@blumfeld/registry/test-support/tagged-schemas.ts";
import { type JsonServer, startJsonServer } from "@blumfeld/testing/support/json-server.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { RunningConverter } from "../api/conversion.ts";
import { arrayOf, date, decimal, mapOf, type Schema, schemaOf, struct, time, timestamp } from "../data/schema.ts";
import { converterNamed, throughKafka } from "../test-support/running-converters.ts";

const fixture = new RegistryFixture();
let registry: JsonServer;
beforeAll(async () => {
  registry = await startJsonServer((method, target, body) => fixture.ask(method, target, body));
});
afterAll(() => registry[Symbol.asyncDispose]());

const converter = (name: string): RunningConverter => converterNamed(name, registry.url);

function registered(topic: string): unknown {
  const { body } = fixture.ask("GET", `/subjects/${topic}-value/versions/latest`, null);
  return JSON.parse((body as { readonly schema: string }).schema);
}

const order: Schema = struct(
  {
    id: schemaOf("int64"),
    small: schemaOf("int8"),
    name: schemaOf("string", { isOptional: true }),
    count: schemaOf("int32", { isOptional: true, defaultValue: 5 }),
    price: decimal(2),
    day: date(),
    at: time(),
    made: timestamp({ isOptional: true }),
    tags: arrayOf(schemaOf("string")),
    stock: mapOf(schemaOf("string"), schemaOf("int32")),
    byNumber: mapOf(schemaOf("int32"), schemaOf("string")),
    raw: schemaOf("bytes"),
  },
  { name: "shop.Order", version: 2 },
);
const value = {
  id: 9_007_199_254_740_993n,
  small: -5,
  name: null,
  count: 7,
  price: Decimal.parse("-12.50"),
  day: new Date("2024-02-29T00:00:00Z"),
  at: new Date(3_723_004),
  made: new Date("2024-02-29T12:34:56.789Z"),
  tags: ["a", "b"],
  stock: new Map([["x", 1]]),
  byNumber: new Map([[1, "one"]]),
  raw: Buffer.from([0, 255]),
};

test.each(["io.confluent.connect.avro.AvroConverter", "io.confluent.connect.json.JsonSchemaConverter"])(
  "%s keeps Connect's schemas and data",
  async (name) => {
    const back = await throughKafka(converter(name), name.split(".").at(-1)!, { schema: order, value });
    expect(back.value).toEqual(value);
    expect(back.schema).toEqual(order);
  },
);

test.each([
  ["WRITE", "written"],
  ["READ", "read"],
])("a schema with a %s rule is refused", async (mode, refused) => {
  const defaultRuleSet = { domainRules: [{ name: "hide", type: "ENCRYPT", mode }] };
  fixture.ask("PUT", `/config/ruled-${mode}-value`, { defaultRuleSet });
  await expect(
    throughKafka(converter("io.confluent.connect.avro.AvroConverter"), `ruled-${mode}`, { schema: order, value }),
  ).rejects.toThrow(`cannot be ${refused}: its rule hide (ENCRYPT)`);
});

test("the Avro schema is the one that Confluent's converter registers", async () => {
  const schema = struct(
    { id: schemaOf("int32"), note: schemaOf("string", { isOptional: true }), price: decimal(2) },
    { name: "shop.Item" },
  );
  await throughKafka(converter("AvroConverter"), "items", {
    schema,
    value: { id: 1, note: "x", price: Decimal.parse("1.00") },
  });
  expect(registered("items")).toEqual({
    type: "record",
    name: "Item",
    namespace: "shop",
    fields: [
      { name: "id", type: "int" },
      { name: "note", type: ["null", "string"], default: null },
      {
        name: "price",
        type: {
          type: "bytes",
          scale: 2,
          precision: 64,
          "connect.version": 1,
          "connect.parameters": { scale: "2" },
          "connect.name": "org.apache.kafka.connect.data.Decimal",
          logicalType: "decimal",
        },
      },
    ],
    "connect.name": "shop.Item",
  });
});

test("a record that does not fit its schema is refused with the field's name", async () => {
  const running = converter("AvroConverter");
  const wrong = { schema: order, value: { ...value, id: "seven" } };
  await running.prepareWrite?.(wrong, { topic: "orders" });
  expect(() => running.fromData(wrong, { topic: "orders" })).toThrow("the value.id is a string");
});

test("bytes without a schema's id are refused", async () => {
  expect(() => converter("AvroConverter").prepareRead?.(Buffer.from("{}"), { topic: "orders" })).toThrow(
    "id of a schema",
  );
});

test.each(["avro.AvroConverter", "json.JsonSchemaConverter", "protobuf.ProtobufConverter"])(
  "%s encrypts tagged fields with the data key of each topic",
  async (name) => {
    const secret = { "rule.executors._default_.param.secret": "s" };
    const running = converterNamed(`io.confluent.connect.${name}`, registry.url, secret);
    const data = { schema: struct({ card: schemaOf("string") }, { name: "Person" }), value: { card: "hidden" } };
    for (const topic of [`one.${name}`, `two.${name}`]) {
      const defaultMetadata = { tags: { "**.card": ["PII"] } };
      fixture.ask("PUT", `/config/${topic}-value`, { defaultRuleSet: encrypting(), defaultMetadata });
      expect((await throughKafka(running, topic, data)).value).toEqual(data.value);
      expect(Buffer.from(running.fromData(data, { topic }) as Uint8Array).includes("hidden")).toBe(false);
    }
  },
);
