// Tests what the three converters with a Schema Registry do to values and to subjects that exist already.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Decimal } from "@blumfeld/core/java";
import { RegistryFixture } from "@blumfeld/registry/test-support/registry-fixture.ts";
import { jsonSchemaFormat, protobufFormat } from "@blumfeld/schemas";
import { type JsonServer, startJsonServer } from "@blumfeld/testing/support/json-server.ts";
import avsc from "avsc";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Config } from "../api/connector.ts";
import type { SchemaAndValue } from "../api/conversion.ts";
import { arrayOf, decimal, mapOf, type Schema, schemaOf, struct, timestamp } from "../data/schema.ts";
import { converterNamed, throughKafka } from "../test-support/running-converters.ts";
import { RegistryAway } from "./registry-away.ts";

const fixture = new RegistryFixture({}, { PROTOBUF: protobufFormat, JSON: jsonSchemaFormat });
let registry: JsonServer;
beforeAll(async () => {
  registry = await startJsonServer((method, target, body) => fixture.ask(method, target, body));
});
afterAll(() => registry[Symbol.asyncDispose]());

const types = { Avro: "AVRO", Protobuf: "PROTOBUF", JsonSchema: "JSON" } as const;
type Format = keyof typeof types;
const formats = Object.keys(types) as Format[];
const converter = (format: Format, config: Config = {}) => converterNamed(`${format}Converter`, registry.url, config);
const versionsOf = (topic: string): unknown => fixture.ask("GET", `/subjects/${topic}-value/versions`, null).body;
const latestOf = (topic: string): string =>
  (fixture.ask("GET", `/subjects/${topic}-value/versions/latest`, null).body as { schema: string }).schema;
const oneLine = (text: string): string => text.replaceAll(/\s+/g, " ").trim();

function register(topic: string, format: Format, schema: unknown): number {
  const text = typeof schema === "string" ? schema : JSON.stringify(schema);
  const { body, status } = fixture.ask("POST", `/subjects/${topic}-value/versions`, {
    schema: text,
    schemaType: types[format],
  });
  expect(status, JSON.stringify(body)).toBe(200);
  return (body as { id: number }).id;
}

async function written(format: Format, config: Config, topic: string, data: SchemaAndValue): Promise<Buffer> {
  const running = converter(format, config);
  await running.prepareWrite?.(data, { topic });
  return Buffer.from(running.fromData(data, { topic }) as Uint8Array);
}

async function read(format: Format, topic: string, bytes: Buffer, config: Config = {}): Promise<SchemaAndValue> {
  const running = converter(format, config);
  await running.prepareRead?.(bytes, { topic });
  return running.toData(bytes, { topic });
}

const optional = { isOptional: true };
const micros = schemaOf("int64", { ...optional, name: "io.debezium.time.MicroTimestamp", version: 1 });

describe.each(formats)("%s", (format) => {
  const number = { scale: schemaOf("int32"), value: schemaOf("bytes") };
  const name = "io.debezium.data.VariableScaleDecimal";
  const row = struct(
    {
      at: micros,
      bits: schemaOf("bytes", { ...optional, name: "io.debezium.data.Bits", parameters: { length: 'a "3"\n\\ é' } }),
      sum: struct(number, { name }),
      mean: struct(number, { name, ...optional }),
      currency: schemaOf("string", { ...optional, defaultValue: "EUR" }),
      ratio: schemaOf("float64", optional),
      times: arrayOf(micros, optional),
      tags: mapOf(schemaOf("string"), schemaOf("string", optional), optional),
      byNumber: mapOf(schemaOf("int32"), schemaOf("string")),
      byRatio: mapOf(schemaOf("float64"), decimal(2)),
    },
    { name: "shop.Row" },
  );
  const full = {
    at: 0n,
    bits: Buffer.of(5),
    sum: { scale: 1, value: Buffer.of(7) },
    mean: null,
    currency: "",
    ratio: Number.NaN,
    times: [],
    tags: new Map([["a", ""]]),
    byNumber: new Map([[0, "x"]]),
    byRatio: new Map([[0.5, Decimal.parse("1.50")]]),
  };

  test("nulls, zeros and the names of types arrive as they were", async () => {
    const running = converter(format);
    const changes = [
      {},
      { tags: new Map([["a", null]]) },
      { at: null, currency: null },
      { times: null, tags: null },
      {},
    ];
    for (const change of changes) {
      const value = { ...full, ...change };
      const back = await throughKafka(running, `rows-${format}`, { schema: row, value });
      expect(back.value).toEqual(value);
      const [at, bits, sum, mean, , , times] = back.schema!.fields!.map((field) => field.schema);
      expect([at!.name, sum!.name, mean!.name, times!.valueSchema!.name]).toEqual([
        micros.name,
        name,
        name,
        micros.name,
      ]);
      expect(bits!.parameters).toMatchObject(row.fields![1]!.schema.parameters!);
    }
  });

  test("with ignore.default.for.nullables=false, a null becomes the default", async () => {
    const running = converter(format, { "ignore.default.for.nullables": "false" });
    const back = await throughKafka(running, `defaults-${format}`, { schema: row, value: { ...full, currency: null } });
    expect(back.value).toEqual({ ...full, currency: "EUR" });
  });

  test("a change event keeps the name by which Debezium's transforms know it", async () => {
    const side = struct({ id: schemaOf("int32") }, { ...optional, name: "db.t.Value" });
    const schema = struct({ before: side, after: side, op: schemaOf("string") }, { name: "db.t.Envelope" });
    const value = { before: null, after: { id: 1 }, op: "c" };
    expect((await throughKafka(converter(format), `events-${format}`, { schema, value })).schema!.name).toBe(
      schema.name,
    );
  });
});

describe("maps", () => {
  const schema = struct({ V0: mapOf(schemaOf("string", optional), schemaOf("int32", optional), optional) });
  const data = { schema, value: { V0: new Map([["a", 1]]) } };

  test("have the schemas of Confluent's converters", async () => {
    for (const format of formats)
      expect((await throughKafka(converter(format), `maps-${format}`, data)).value).toEqual(data.value);
    expect(JSON.parse(latestOf("maps-Avro")).fields[0].type[1].items).toEqual({
      type: "record",
      name: "MapEntry",
      fields: [
        { name: "key", type: ["null", "string"], default: null },
        { name: "value", type: ["null", "int"], default: null },
      ],
    });
    expect(oneLine(latestOf("maps-Protobuf"))).toBe(
      'syntax = "proto3"; message ConnectDefault1 { repeated ConnectDefault2Entry V0 = 1; message ConnectDefault2Entry { string key = 1; int32 value = 2; } }',
    );
    const json = await written("JsonSchema", {}, "maps-JsonSchema", data);
    expect(json.subarray(5).toString()).toBe('{"V0":[{"key":"a","value":1}]}');
  });

  // These schemas are what release 0.2 registers.
  const nullable = (own: object): object => ({ oneOf: [{ type: "null" }, own] });
  const values = nullable({ type: "integer", "connect.type": "int32" });
  const namespace = "io.confluent.connect.avro";
  const fields = [
    { name: "key", type: ["null", "string"] },
    { name: "value", type: ["null", "int"] },
  ];
  const items = { type: "record", name: "MapEntry", namespace, fields, "connect.internal.type": "MapEntry" };
  const map = { type: "object", "connect.type": "map", additionalProperties: values };
  const older = {
    Avro: {
      type: "record",
      name: "ConnectDefault",
      namespace,
      fields: [{ name: "V0", type: ["null", { type: "array", items }], default: null }],
    },
    Protobuf: 'syntax = "proto3"; message ConnectDefault1 { map<string, int32> V0 = 1; }',
    JsonSchema: { type: "object", properties: { V0: { ...nullable(map), "connect.index": 0 } } },
  };

  test.each(formats)("stay as they are in a subject of an earlier release: %s", async (format) => {
    const topic = `older-${format}`;
    const id = register(topic, format, older[format]);
    for (const config of [{}, { "auto.register.schemas": "false" }] as Config[]) {
      const bytes = await written(format, config, topic, data);
      expect(bytes.readInt32BE(1)).toBe(id);
      expect((await read(format, topic, bytes)).value).toEqual(data.value);
    }
    expect(versionsOf(topic)).toEqual([1]);
  });

  test("stay as they are when such a subject gets a new field", async () => {
    register("grown", "Protobuf", older.Protobuf);
    const wider: Schema = { ...schema, fields: [...schema.fields!, { name: "at", schema: micros }] };
    const value = { ...data.value, at: null };
    expect((await throughKafka(converter("Protobuf"), "grown", { schema: wider, value })).value).toEqual(value);
    expect(latestOf("grown")).toContain("map<string, int32> V0");
  });
});

test("a null is refused if the subject's Protobuf schema cannot hold it and no other may be registered", async () => {
  register("closed", "Protobuf", 'syntax = "proto3"; message ConnectDefault1 { int64 at = 1; }');
  const write = (at: unknown) =>
    written("Protobuf", { "auto.register.schemas": "false" }, "closed", {
      schema: struct({ at: micros }),
      value: { at },
    });
  expect((await read("Protobuf", "closed", await write(5n))).value).toEqual({ at: 5n });
  await expect(write(null)).rejects.toThrow("the field at is null");
});

describe("a schema that the settings name", () => {
  const own = struct({ price: decimal(2), id: schemaOf("int32"), note: schemaOf("string", optional) }, { name: "Own" });
  const value = { price: Decimal.parse("12.34"), id: 7, note: null };
  const price = { type: "bytes", logicalType: "decimal", precision: 6, scale: 4 };
  const avro = {
    type: "record",
    name: "Theirs",
    fields: [
      { name: "id", type: "long" },
      { name: "kind", type: "string", default: "new" },
      { name: "price", type: price },
    ],
  };
  const theirs = {
    Avro: avro,
    Protobuf: `syntax = "proto3"; import "confluent/type/decimal.proto"; message Theirs { string kind = 1; int64 id = 5;
      confluent.type.Decimal price = 9 [(confluent.field_meta) = { params: [{ key: "scale", value: "4" }] }]; }`,
    JsonSchema: {
      type: "object",
      required: ["id"],
      properties: {
        id: { type: "integer" },
        kind: { type: "string", default: "new" },
        price: {
          type: "string",
          title: "org.apache.kafka.connect.data.Decimal",
          "connect.type": "bytes",
          "connect.parameters": { scale: "4" },
        },
      },
    },
  };
  const lenient = { "use.latest.version": "true", "latest.compatibility.strict": "false" };

  test.each(formats)("gets the fields by name, and nothing is lost on the way: %s", async (format) => {
    const topic = `latest-${format}`;
    const id = register(topic, format, theirs[format]);
    for (const config of [lenient, { "use.schema.id": String(id), "id.compatibility.strict": "false" }]) {
      const bytes = await written(format, config, topic, { schema: own, value });
      expect(bytes.readInt32BE(1)).toBe(id);
      const kind = format === "Protobuf" ? "" : "new";
      expect((await read(format, topic, bytes)).value).toEqual({ id: 7n, kind, price: Decimal.parse("12.3400") });
    }
    const data = { schema: own, value: { ...value, note: "a" } };
    await expect(written(format, lenient, topic, data)).rejects.toThrow("the value.note would be lost");
    await expect(written(format, { "use.latest.version": "true" }, topic, data)).rejects.toThrow(
      "latest.compatibility.strict=false",
    );
    expect(versionsOf(topic)).toEqual([1]);
  });

  test("another library reads what is written with it, and a value that would change is refused", async () => {
    register("judged", "Avro", avro);
    const bytes = await written("Avro", lenient, "judged", { schema: own, value });
    expect({ ...avsc.Type.forSchema(avro as never).fromBuffer(bytes.subarray(5)) }).toEqual({
      id: 7,
      kind: "new",
      price: Buffer.from("01e208", "hex"),
    });
    const large = { schema: own, value: { ...value, price: Decimal.parse("123.45") } };
    await expect(written("Avro", lenient, "judged", large)).rejects.toThrow("the value.price would change");
    register("units", "Avro", {
      type: "record",
      name: "T",
      fields: [{ name: "at", type: { type: "long", logicalType: "timestamp-micros" } }],
    });
    const inMs = { schema: struct({ at: timestamp() }), value: { at: new Date(5) } };
    await expect(written("Avro", lenient, "units", inMs)).rejects.toThrow(
      "in milliseconds, and the registered schema has int64 in microseconds",
    );
  });

  test("is what a reader gives to older records", async () => {
    const first = struct({ id: schemaOf("int32"), old: schemaOf("string") }, { name: "R" });
    const bytes = await written("Avro", {}, "evolved", { schema: first, value: { id: 1, old: "x" } });
    register("evolved", "Avro", { ...avro, name: "R", fields: avro.fields.slice(0, 2) });
    expect((await read("Avro", "evolved", bytes, { "use.latest.version": "true" })).value).toEqual({
      id: 1n,
      kind: "new",
    });
  });

  test("cannot be combined with registering", () => {
    expect(() => converter("Avro", { ...lenient, "auto.register.schemas": "true" })).toThrow("has no effect with");
  });
});

test("JSON that its schema's type would change is refused", async () => {
  const id = register("small", "JsonSchema", {
    type: "object",
    properties: { n: { type: "integer", "connect.type": "int8" } },
  });
  const framed = (json: string): Buffer => Buffer.concat([Buffer.of(0, 0, 0, 0, id), Buffer.from(json)]);
  expect((await read("JsonSchema", "small", framed('{"n":-128}'))).value).toEqual({ n: -128 });
  for (const json of ['{"n":300}', '{"n":"5"}', '{"n":1.5}'])
    await expect(read("JsonSchema", "small", framed(json))).rejects.toThrow("int8");
});

describe("with a proxy before the registry", () => {
  const data = { schema: schemaOf("string"), value: "a" };
  let answer: readonly [number, string] = [200, ""];
  const seen: unknown[] = [];
  const proxy = createServer((request, response) => {
    seen.push([request.url, request.headers["x-team"]]);
    response.writeHead(answer[0]).end(answer[1]);
  });
  beforeAll(() => new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve)));
  afterAll(() => void proxy.close());
  const through = (): Config => ({
    "proxy.host": "127.0.0.1",
    "proxy.port": String((proxy.address() as AddressInfo).port),
    "request.header.X-Team": "shop",
    "max.retries": "0",
  });

  test("requests go through it, with the configured headers", async () => {
    answer = [200, '{"id":9,"schema":"\\"string\\""}'];
    expect((await written("Avro", through(), "t", data)).toString("hex")).toBe("00000000090261");
    expect(seen).toEqual([[`${registry.url}/subjects/t-value/versions?normalize=false`, "shop"]]);
  });

  test.each([
    [404, "404 page not found"],
    [404, '{"message":"no Route matched"}'],
    [200, "<html>Sign in</html>"],
    [200, ""],
    [302, ""],
    [403, "<html>Forbidden</html>"],
    [413, "<html>Too large</html>"],
    [502, "Bad Gateway"],
  ] as const)("its answer %i %s is never held against the record", async (...given) => {
    answer = given;
    await expect(written("Avro", through(), "t", data)).rejects.toThrow(RegistryAway);
    await expect(read("Avro", "t", Buffer.of(0, 0, 0, 0, 1, 0), through())).rejects.toThrow(RegistryAway);
  });
});
