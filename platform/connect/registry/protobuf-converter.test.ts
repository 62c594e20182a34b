// Tests ProtobufConverter with this project's own registry. The expected schemas have the form that Confluent's converter gives them. Messages that other
// projects' clients have written are read too.

import { Decimal } from "@blumfeld/core/java";
import { RegistryFixture } from "@blumfeld/registry/test-support/registry-fixture.ts";
import { protobufFormat } from "@blumfeld/schemas";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { type JsonServer, startJsonServer } from "@blumfeld/testing/support/json-server.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { RunningConverter } from "../api/conversion.ts";
import { arrayOf, date, decimal, mapOf, type Schema, schemaOf, struct, time, timestamp } from "../data/schema.ts";
import { converterNamed, throughKafka } from "../test-support/running-converters.ts";

const fixture = new RegistryFixture({}, { PROTOBUF: protobufFormat });
let registry: JsonServer;
beforeAll(async () => {
  registry = await startJsonServer((method, target, body) => fixture.ask(method, target, body));
});
afterAll(() => registry[Symbol.asyncDispose]());

const converter = (config: Readonly<Record<string, string>> = {}): RunningConverter =>
  converterNamed("io.confluent.connect.protobuf.ProtobufConverter", registry.url, config);

function registered(topic: string): string {
  const { body } = fixture.ask("GET", `/subjects/${topic}-value/versions/latest`, null);
  return (body as { readonly schema: string }).schema;
}

const tag = (number: number): Readonly<Record<string, string>> => ({
  "io.confluent.connect.protobuf.Tag": String(number),
});

const address = struct({ street: schemaOf("string") }, { name: "shop.Address" });
const order = struct(
  {
    id: schemaOf("int64"),
    small: schemaOf("int8"),
    ratio: schemaOf("float64"),
    is_paid: schemaOf("boolean"),
    note: schemaOf("string", { isOptional: true }),
    price: decimal(2),
    day: date(),
    at: time(),
    made: timestamp({ isOptional: true }),
    tags: arrayOf(schemaOf("string")),
    stock: mapOf(schemaOf("int32"), address),
    home: address,
    work: address,
    raw: schemaOf("bytes"),
  },
  { name: "shop.Order" },
);
const value = {
  id: 9_007_199_254_740_993n,
  small: -5,
  ratio: 1.5,
  is_paid: true,
  note: null,
  price: Decimal.parse("-12.50"),
  day: new Date("0031-02-28T00:00:00Z"),
  at: new Date(3_723_004),
  made: new Date("1969-12-31T23:59:59.999Z"),
  tags: ["a", "b"],
  stock: new Map([[-1, { street: "x" }]]),
  home: { street: "y" },
  work: { street: "" },
  raw: Buffer.from([0, 255]),
};

test("the registered file is the one for Connect's schema", async () => {
  await throughKafka(converter({ "optional.for.nullables": "true" }), "orders", { schema: order, value });
  expect(registered("orders").replaceAll(/\s+/g, " ")).toBe(
    `syntax = "proto3"; package shop; import "confluent/type/decimal.proto"; import "google/type/date.proto"; import "google/type/timeofday.proto"; import "google/protobuf/timestamp.proto"; message Order { int64 id = 1; int32 small = 2 [(confluent.field_meta) = { params: [ { value: "int8", key: "connect.type" } ] }]; double ratio = 3; bool is_paid = 4; optional string note = 5; confluent.type.Decimal price = 6 [(confluent.field_meta) = { params: [ { value: "2", key: "scale" } ] }]; google.type.Date day = 7; google.type.TimeOfDay at = 8; optional google.protobuf.Timestamp made = 9; repeated string tags = 10; repeated ConnectDefault1Entry stock = 11; Address home = 12; Address work = 13; bytes raw = 14; message ConnectDefault1Entry { int32 key = 1; Address value = 2; message Address { string street = 1; } } message Address { string street = 1; } } `,
  );
});

test.each(["optional.for.nullables", "wrapper.for.nullables"])(
  "with %s, data stays as it is, null too",
  async (name) => {
    const running = converter({ [name]: "true" });
    const back = await throughKafka(running, name, { schema: order, value });
    expect(back.value).toEqual(value);
    // What was read can be written again, with the same fields.
    const again = await throughKafka(running, `${name}-again`, back);
    expect(again).toEqual(back);
  },
);

test("with optional.for.nullables=false, each field is read as optional, and null as the type's zero", async () => {
  const schema = struct(
    { note: schemaOf("string", { isOptional: true }), count: schemaOf("int32") },
    { name: "a.Note" },
  );
  const back = await throughKafka(converter({ "optional.for.nullables": "false" }), "notes", {
    schema,
    value: { note: null, count: 3 },
  });
  expect(back).toEqual({
    schema: struct(
      {
        note: schemaOf("string", { isOptional: true, parameters: tag(1) }),
        count: schemaOf("int32", { isOptional: true, parameters: tag(2) }),
      },
      { name: "Note" },
    ),
    value: { note: "", count: 3 },
  });
});

test.each([
  ["text", schemaOf("string"), "a"],
  ["number", schemaOf("int64"), -5n],
  ["flag", schemaOf("boolean"), false],
] as const)("a record that is only a %s", async (topic, schema, given) => {
  expect(await throughKafka(converter(), topic, { schema, value: given })).toEqual({ schema, value: given });
});

const file = `syntax = "proto3"; package shop;
enum Status { NEW = 0; SENT = 3; }
message Other { string text = 1; }
message Parcel {
  oneof target { string street = 1; uint32 box = 2; Other other = 3; }
  Status status = 4;
  repeated Status history = 5;
  fixed64 code = 6;
  map<string, Status> states = 7;
}`;

test("enums and oneofs of a file that others have written are read and written", async () => {
  const subject = "/subjects/parcels-value/versions";
  const { body } = fixture.ask("POST", subject, { schema: file, schemaType: "PROTOBUF" });
  const prefix = Buffer.alloc(5);
  prefix.writeInt32BE((body as { readonly id: number }).id, 1);
  const message = {
    target: { case: "box", value: 7 },
    status: "SENT",
    history: [0, 3, 9],
    code: 2n ** 64n - 1n,
    states: { a: 3 },
  };
  const payload = protobufFormat.parse(file, []).codec({ message: "shop.Parcel" }).encode(message);
  // The payload's message type is the second one of the file. Serializers write this as a list with one index, which is 1. The length of the list and the index
  // are written as Protobuf's sint32, which doubles positive numbers, so both bytes are 2.
  const bytes = Buffer.concat([prefix, Buffer.of(2, 2), payload]);
  const running = converter({ "unsigned.handling.mode": "long" });
  await running.prepareRead?.(bytes, { topic: "parcels" });
  const read = running.toData(bytes, { topic: "parcels" });
  expect(read.value).toEqual({
    target_0: { street: null, box: 7n, other: null },
    status: "SENT",
    history: ["NEW", "SENT", "UNKNOWN_ENUM_VALUE_Status_9"],
    code: -1n,
    states: new Map([["a", "SENT"]]),
  });
  const status: Schema["parameters"] = {
    "io.confluent.connect.protobuf.Enum": "Status",
    "io.confluent.connect.protobuf.Enum.NEW": "0",
    "io.confluent.connect.protobuf.Enum.SENT": "3",
  };
  const [target, single] = read.schema!.fields!;
  expect(target).toMatchObject({ name: "target_0", schema: { name: "io.confluent.connect.protobuf.Union.target" } });
  expect(target!.schema.fields![1]!.schema.parameters).toEqual({
    "io.confluent.connect.protobuf.Type": "uint32",
    ...tag(2),
  });
  expect(single!.schema).toEqual(
    schemaOf("string", { isOptional: true, name: "Status", parameters: { ...status, ...tag(4) } }),
  );
  const known = { ...(read.value as object), history: ["NEW", "SENT"] };
  const again = await throughKafka(running, "parcels-again", { schema: read.schema, value: known });
  expect(again).toEqual({ schema: read.schema, value: known });
});

describe("an unsigned number from 2^63 on", () => {
  const text = `syntax = "proto3"; import "google/protobuf/wrappers.proto";
message Span { uint64 one = 1; repeated fixed64 many = 2; map<uint64, string> keys = 3; google.protobuf.UInt64Value boxed = 4; }`;
  const large = 2n ** 63n;

  async function read(message: object, config: Readonly<Record<string, string>> = {}) {
    const { body } = fixture.ask("POST", "/subjects/spans-value/versions", { schema: text, schemaType: "PROTOBUF" });
    const prefix = Buffer.alloc(6);
    prefix.writeInt32BE((body as { readonly id: number }).id, 1);
    const bytes = Buffer.concat([prefix, protobufFormat.parse(text, []).codec({ message: "Span" }).encode(message)]);
    const running = converter(config);
    await running.prepareRead?.(bytes, { topic: "spans" });
    return running.toData(bytes, { topic: "spans" }).value;
  }

  test("is refused, wherever it is", async () => {
    expect(await read({ one: large - 1n })).toMatchObject({ one: large - 1n });
    for (const message of [{ one: large }, { many: [large] }, { keys: { [`${large}`]: "a" } }, { boxed: large }])
      await expect(read(message)).rejects.toThrow(`Span.${Object.keys(message)[0]} has the value ${large}`);
  });

  test("is a decimal on request", async () => {
    const exact = new Decimal(large, 0);
    const message = { one: large, many: [large], keys: { [`${large}`]: "a" }, boxed: large };
    expect(await read(message, { "unsigned.handling.mode": "precise" })).toEqual({
      one: exact,
      many: [exact],
      keys: new Map([[exact, "a"]]),
      boxed: { value: exact },
    });
  });
});

describe("refused", () => {
  test.each([
    ["a list alone", arrayOf(schemaOf("string")), "HoistField"],
    ["a list of lists", struct({ a: arrayOf(arrayOf(schemaOf("string"))) }), "a value of type array"],
    ["a list of maps", struct({ a: arrayOf(mapOf(schemaOf("string"), schemaOf("string"))) }), "a value of type map"],
    ["a name with a dash", struct({ "order-id": schemaOf("string") }), "scrub.invalid.names=true"],
  ])("%s", async (_, schema, reason) => {
    await expect(converter().prepareWrite?.({ schema, value: {} }, { topic: "refused" })).rejects.toThrow(reason);
  });

  test("a value that does not fit its schema, with the field's name", async () => {
    const wrong = { schema: order, value: { ...value, id: 7 } };
    const running = converter();
    await running.prepareWrite?.(wrong, { topic: "wrong" });
    expect(() => running.fromData(wrong, { topic: "wrong" })).toThrow("value.id");
  });
});

test("names that Protobuf cannot have are replaced if the setting says so", async () => {
  const schema = struct({ "order-id": schemaOf("string"), "1st": schemaOf("int32") }, { name: "my-shop.Order" });
  const running = converter({ "scrub.invalid.names": "true" });
  const back = await throughKafka(running, "scrubbed", { schema, value: { "order-id": "a", "1st": 1 } });
  expect(back.value).toEqual({ order_id: "a", x1st: 1 });
});

interface Call {
  readonly path: string;
  readonly answer: unknown;
}
interface Line {
  readonly client: string;
  readonly note: string;
  readonly format: string;
  readonly bytes?: string;
  readonly headers?: unknown;
  readonly calls: readonly Call[];
  readonly calls_of_reader?: readonly Call[];
  readonly read?: unknown;
}

const golden = "services/serdes.jsonl";
const lines = goldenObjects<Line>(golden)
  // Only messages with the schema's id before the payload are compared, because converters do not look for the id in a header. The messages of KafkaJS's client
  // are left out: they lack the message indexes, so only that client can read them.
  .filter(({ bytes, client, format }) => format === "PROTOBUF" && /^00/.test(bytes ?? "") && !/kafkajs/.test(client))
  .map((line, index) => [`${index + 1}: ${line.client}: ${line.note}`, line] as const);

describe.skipIf(missingGolden(golden))("messages of other clients", () => {
  test.each(lines)("%s", async (_, { bytes, calls, calls_of_reader = [], read }) => {
    const pathOf = (target: string): string => decodeURIComponent(target.split("?")[0]!);
    const recorded = [...calls, ...calls_of_reader];
    await using other = await startJsonServer((_method, target) => {
      const wanted = pathOf(target);
      // The converter requests some imported schemas by subject and version. The recordings lack these requests, but they have the requests that registered the
      // same schemas. Their responses contain the schema too, so this server returns them. The path of such a request is the same, but without the version at
      // its end.
      const call = [wanted, wanted.replace(/\/\d+$/, "")]
        .map((path) => recorded.findLast((each) => pathOf(each.path) === path))
        .find((each) => each !== undefined);
      return { status: call === undefined ? 404 : 200, body: call?.answer ?? { error_code: 404, message: target } };
    });
    const running = converterNamed("ProtobufConverter", other.url);
    const message = Buffer.from(bytes!, "hex");
    await running.prepareRead?.(message, { topic: "t" });
    const { value: found } = running.toData(message, { topic: "t" });
    const plain = JSON.parse(JSON.stringify(found, (_name, each) => (each === null ? undefined : each)));
    const wanted = JSON.parse(JSON.stringify(read).replaceAll(":01Z", ":01.000Z"));
    expect(plain).toEqual(wanted);
  });
});
