// Writes and reads records with schemas on the command line. The stored bytes are those of the formats' specifications.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { RegistryFixture } from "@blumfeld/registry/test-support/registry-fixture.ts";
import { schemaFormats } from "@blumfeld/schemas";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import { afterAll, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-schema-records-"));
const registry = new RegistryFixture({}, schemaFormats);
let isForbidden = false;
const server = createServer(async (request, response) => {
  const given = await text(request);
  const { body, status } = isForbidden
    ? { status: 403, body: { error_code: 40301, message: "forbidden" } }
    : registry.ask(request.method!, request.url!, given === "" ? null : JSON.parse(given));
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
});
await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
const broker = await startBroker({ storage: "memory", port: 0, properties: { "num.partitions": 1 } });
afterAll(async () => {
  server.close().closeAllConnections();
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

const blum = (input: string, ...args: readonly string[]): Promise<BlumRun> =>
  runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap, BLUM_REGISTRY: url }, input }, ...args);

async function output(input: string, ...args: readonly string[]): Promise<string> {
  const { code, error, out } = await blum(input, ...args);
  expect(code, error).toBe(0);
  return out;
}

/** The keys or values of a topic in hex, without the four bytes of the schema's id. */
async function stored(topic: string, part = "value"): Promise<string[]> {
  const lines = (await output("", "consume", topic, "-e", "--json")).trim().split("\n");
  const bytes = lines
    .map((line) => JSON.parse(line)[part])
    .map((it) => Buffer.from(it.base64 ?? it, it.base64 && "base64"));
  return bytes.map((each) => each.toString("hex").replace(/^00.{8}/, "00 id "));
}

const order = JSON.stringify({
  type: "record",
  name: "Order",
  fields: [
    { name: "id", type: "long" },
    { name: "note", type: ["null", "string"] },
    { name: "total", type: { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 } },
  ],
});
const orderFile = join(folder, "order.avsc");
writeFileSync(orderFile, order);
const line = '{"id":9007199254740993,"note":"a","total":1.50}\n';
const lineBytes = "00 id 8280808080808020020261040096";

test("produce encodes with a file or the topic's subject, and consume prints every digit", async () => {
  await output(line, "produce", "orders", "--schema", orderFile);
  registry.register("orders-key", '"string"');
  await output(`k:${line}`, "produce", "orders", "-K", ":");
  expect(await stored("orders")).toEqual([lineBytes, lineBytes]);
  expect(await output("", "consume", "orders", "-e", "-K", " ")).toBe(` ${line}"k" ${line}`);
  expect(await output("", "consume", "orders", "-e", "--raw")).not.toContain("note");
});

test("a line that does not fit is refused by its number and field, and --raw sends it", async () => {
  registry.register("strict-value", order);
  const { code, error } = await blum(`${line}{"id":"x","note":null,"total":1}\n`, "produce", "strict");
  expect([code, error]).toEqual([1, expect.stringMatching(/line 2: the value does not fit strict-value v1: .*id/)]);
  await output("plain\n", "produce", "strict", "--raw");
  expect(await output("", "consume", "strict", "-e")).toBe(`${line}plain\n`);
});

test("JSON lines copy the stored bytes, and decoded lines are encoded again", async () => {
  for (const topic of ["from", "copy", "again"]) registry.register(`${topic}-value`, order);
  await output(line, "produce", "from");
  await output("plain\n", "produce", "from", "--raw");
  await output(await output("", "consume", "from", "-e", "--json"), "produce", "copy", "--input", "json");
  const decoded = await output("", "consume", "from", "-e", "--json", "--decode");
  expect(decoded).toContain(`"value":${line.trim()},`);
  await output(decoded, "produce", "again", "--input", "json");
  for (const topic of ["copy", "again"]) expect(await stored(topic)).toEqual([lineBytes, "706c61696e"]);
});

test("bytes that fit no schema are printed with a note, and a registry that refuses ends both commands", async () => {
  await output('{"value":{"base64":"AAAAYWE="}}\n', "produce", "odd", "--input", "json");
  expect(await blum("", "consume", "odd", "-e")).toMatchObject({
    code: 0,
    out: "\0\0\0aa\n",
    error: expect.stringContaining("odd-0 at offset 0 is printed as it is stored"),
  });
  isForbidden = true;
  const runs = [await blum("", "consume", "odd", "-e"), await blum("x\n", "produce", "odd")];
  isForbidden = false;
  for (const run of runs) expect(run).toMatchObject({ code: 1, out: "", error: expect.stringContaining("--raw") });
});

const properties = (...pairs: string[]): string[] => pairs.flatMap((pair) => ["--property", pair]);

test.each([
  ["avro", order, '{"id":1,"note":{"string":"a"},"total":"\\u0001"}', "020202610201"],
  ["protobuf", 'syntax = "proto3"; message A { int32 n = 1; }', '{"n":150}', "00089601"],
  ["json-schema", '{"type":"object"}', '{"n":1}', "7b226e223a317d"],
])("Confluent's console tools for %s", async (kind, schema, value, payload) => {
  const common = ["--bootstrap-server", broker.bootstrap, "--topic", kind, ...properties(`schema.registry.url=${url}`)];
  const serialization = "org.apache.kafka.common.serialization";
  const writing = properties(
    `value.schema=${schema}`,
    "parse.key=true",
    `key.serializer=${serialization}.ShortSerializer`,
  );
  await output(`258\t${value}\n`, `kafka-${kind}-console-producer`, ...common, ...writing);
  expect([await stored(kind, "key"), await stored(kind)]).toEqual([["0102"], [`00 id ${payload}`]]);
  const reading = properties(
    "print.key=true",
    `key.deserializer=${serialization}.ShortDeserializer`,
    "print.schema.ids=true",
  );
  const printed = await output(
    "",
    `kafka-${kind}-console-consumer`,
    ...common,
    ...reading,
    "--from-beginning",
    "--max-messages",
    "1",
  );
  expect(printed.trimEnd().split("\t")).toEqual(["258", value, expect.stringMatching(/^\d+$/)]);
});

test.each([
  ["parse.key=false", "Must provide the Avro schema"],
  ["value.shema=1", "value.shema does not exist"],
  ['value.schema={"type":"nothing"}', "nothing"],
  ['value.schema="int"', "line 1: the value cannot be serialized"],
])("kafka-avro-console-producer refuses %s", async (property, message) => {
  const run = await blum(
    "x\n",
    "kafka-avro-console-producer",
    "--broker-list",
    broker.bootstrap,
    "--topic",
    "t",
    ...properties(property),
  );
  expect(run).toMatchObject({ code: 1, error: expect.stringContaining(message) });
  expect(run.error).not.toContain("please report");
});

test("the cells of a table get the types of the topic's schema", async () => {
  const importing = ["produce", "table", "--input", "csv", "--schema", orderFile];
  await output("id,note,total\n9007199254740993,007,1.50\n", ...importing);
  expect(await output("", "consume", "table", "-e")).toBe('{"id":9007199254740993,"note":"007","total":1.50}\n');
  expect((await blum("id,note,total\n1,a,n/a\n", ...importing)).error).toContain('"n/a" is not a decimal');
});

test("--numbers reads a table's numbers for the topic's schema too", async () => {
  const importing = ["produce", "german", "--input", "csv", "--schema", orderFile, "--numbers", "id,total"];
  await output('id;note;total\n9007199254740993;"a "":1,}";1,50\n', ...importing, "--decimal-comma");
  expect(await output("", "consume", "german", "-e")).toBe('{"id":9007199254740993,"note":"a \\":1,}","total":1.50}\n');
});

test.each([
  ["row.proto", 'syntax = "proto3"; message Row { int32 a = 1; bool b = 2; string c = 3; }', '""'],
  [
    "row.json",
    '{"type":"object","properties":{"a":{"type":"integer"},"b":{"enum":[true]},"c":{"oneOf":[{"type":"null"}]}}}',
    "null",
  ],
])("the cells of a table get the types of %s", async (name, schema, empty) => {
  writeFileSync(join(folder, name), schema);
  await output("a,b,c\n1200,TRUE,\n", "produce", name, "--input", "csv", "--schema", join(folder, name));
  expect(await output("", "consume", name, "-e")).toBe(`{"a":1200,"b":true,"c":${empty}}\n`);
});

const quantitySchemas = {
  "quantity.avsc":
    '{"type":"record","name":"Row","fields":[{"name":"count","type":"int"},{"name":"kg","type":"double"}]}',
  "quantity.json": '{"type":"object","properties":{"count":{"type":"integer"},"kg":{"type":"number"}}}',
  "quantity.proto": 'syntax = "proto3"; message Row { int32 count = 1; double kg = 2; }',
  "wrapped.proto": `syntax = "proto3"; import "google/protobuf/wrappers.proto";
    message Row { google.protobuf.Int32Value count = 1; google.protobuf.DoubleValue kg = 2; }`,
};

test.each(Object.entries(quantitySchemas))(
  "a point may separate thousands for the fields of %s",
  async (name, text) => {
    writeFileSync(join(folder, name), text);
    const importing = ["produce", name, "--input", "csv", "--schema", join(folder, name)];
    expect(await blum("kg;count\n52.52;12.000\n", ...importing)).toMatchObject({
      code: 1,
      error: expect.stringContaining("the cell 12.000 of the column count may mean 12000"),
    });
    expect(await blum("count;kg\n1;1.5\n", ...importing, "--decimal-comma")).toMatchObject({
      code: 1,
      error: expect.stringContaining("the cell 1.5 of the column kg has a decimal point"),
    });
    expect((await blum("count;kg\n1;1,5\n", ...importing)).error).toContain("add --decimal-comma if it begins");
    await output("count;kg\n12.000;1.234,5\n4;1,5E+03\n", ...importing, "--decimal-comma");
    const warned = await blum("count;kg\n1;1.234\n2;2.345\n", ...importing);
    expect(warned.error.match(/may mean \d+/g)).toEqual(["may mean 1234"]);
    expect((await blum("count;kg\n3;3.456\n", ...importing, "--no-decimal-comma")).error).not.toContain("may mean");
    expect(
      (await output("", "consume", name, "-e"))
        .trimEnd()
        .split("\n")
        .map((line) => JSON.parse(line)),
    ).toEqual([
      { count: 12000, kg: 1234.5 },
      { count: 4, kg: 1500 },
      { count: 1, kg: 1.234 },
      { count: 2, kg: 2.345 },
      { count: 3, kg: 3.456 },
    ]);
  },
);
