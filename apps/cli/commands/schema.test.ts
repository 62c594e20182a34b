// Runs `blum schema` against a schema registry in memory, with files like those that users write.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { RegistryFixture } from "@blumfeld/registry/test-support/registry-fixture.ts";
import { schemaFormats } from "@blumfeld/schemas";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-schema-"));
const order = (fields: readonly object[]) => ({ type: "record", name: "Order", fields });
const id = { name: "id", type: "long" };
let fixture: RegistryFixture;
let failures = 0;
const authorizations = new Set<string | undefined>();
const server = createServer(async (request, response) => {
  authorizations.add(request.headers.authorization);
  const given = await text(request);
  const { body, status } = fixture.ask(request.method!, request.url!, given === "" ? null : JSON.parse(given));
  response.writeHead(failures-- > 0 ? 503 : status, { "content-type": "application/json" }).end(JSON.stringify(body));
});

beforeAll(async () => {
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
});
beforeEach(() => {
  process.exitCode = undefined;
  failures = 0;
  fixture = new RegistryFixture({}, schemaFormats);
  fixture.register("orders-value", order([id]));
});
afterAll(async () => {
  process.exitCode = undefined;
  await new Promise((closed) => server.close(closed));
  rmSync(folder, { recursive: true, force: true });
});

function schema(...args: string[]): Promise<BlumRun> {
  const { port } = server.address() as AddressInfo;
  return runBlumWith({ environment: { BLUM_REGISTRY: `http://key:secret@127.0.0.1:${port}` } }, "schema", ...args);
}

function fileOf(name: string, content: unknown): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
  return path;
}

test("check tells in CI what the registry would refuse, with a remedy, and registers nothing", async () => {
  const good = fileOf("orders-value.avsc", order([id, { name: "note", type: "string", default: "" }]));
  expect(await schema("check", good)).toMatchObject({ code: 0, out: "orders-value: compatible (BACKWARD)\n" });
  const bad = await schema("check", fileOf("orders-value.avsc", order([id, { name: "note", type: "string" }])));
  expect(bad.code).toBe(1);
  expect(bad.out).toMatch(
    /^orders-value: not compatible with version 1 \(BACKWARD\)\n.*note.*\[READER_FIELD_MISSING_DEFAULT_VALUE\]\n {4}→ \S/,
  );
  const broken = await schema("check", fileOf("orders-value.avsc", { type: "strin" }));
  expect(broken.code).toBe(1);
  expect(broken.error).toContain("orders-value.avsc");
  expect(fixture.ask("GET", "/subjects/orders-value/versions").body).toEqual([1]);
});

test("register, list, show and diff", async () => {
  const file = fileOf("orders-value.avsc", order([id, { name: "note", type: "string", default: "" }]));
  expect((await schema("register", file)).out).toBe("orders-value: id 2\n");
  expect((await schema("list")).out).toMatch(/orders-value +AVRO +2 +2/);
  expect(JSON.parse((await schema("show", "orders-value", "1")).out)).toEqual(order([id]));
  expect((await schema("diff", "orders-value", "1", "2")).out).toBe(
    "version 2 reads what version 1 wrote\nversion 1 reads what version 2 wrote\n",
  );
  expect((await schema("show", "payments")).error).toContain("Subject 'payments' not found.");
});

test("pull writes files that check takes, and generate writes typed topics", async () => {
  const pulled = join(folder, "pulled");
  expect((await schema("pull", pulled)).out).toBe(`${join(pulled, "orders-value.avsc")}\n`);
  expect((await schema("check", pulled)).out).toBe("orders-value: compatible (BACKWARD)\n");
  const generated = join(folder, "generated");
  expect((await schema("generate", pulled, "--out", generated)).code).toBe(0);
  expect(readFileSync(join(generated, "orders-value.ts"), "utf8")).toContain("export interface Order {");
  expect(readFileSync(join(generated, "topics.ts"), "utf8")).toContain(
    'export const ordersTopic = (serdes: TopicSerdes<string, Value0>): Topic<string, Value0> => topic("orders", serdes);',
  );
});

const proto = (text: string): string => `syntax = "proto3"; ${text}`;
const holder = (name: string, type: unknown) => ({
  type: "record",
  name,
  namespace: "shop",
  fields: [{ name: "v", type }],
});

test.each<[string, Record<string, unknown>, string[]]>([
  [
    "protobuf",
    {
      "a/sales-value.proto": proto('import "v1/types.proto"; import "v2/types.proto"; message Sale { New total = 1; }'),
      "v1/types.proto": proto("message Old { int64 cents = 1; }"),
      "v2/types.proto": proto('import "v1/types.proto"; message New { Old old = 1; }'),
    },
    ["v1/types", "v2/types", "sales-value"],
  ],
  [
    "avro",
    { "a-value.avsc": holder("A", "B"), "b.avsc": holder("B", "shop.C"), "types/c.avsc": holder("C", "int") },
    ["c", "b", "a-value"],
  ],
  [
    "json",
    {
      "a-value.json": { properties: { b: { $ref: "types/b.json" }, d: { $ref: "https://example.org/d#/$defs/d" } } },
      "types/b.json": { items: { $ref: "../c.json" } },
      "c.json": { type: "string" },
      "d.json": { $id: "https://example.org/d", $defs: { d: { type: "null" } } },
    },
    ["c", "b", "d", "a-value"],
  ],
])(
  "%s files that use each other are found, and registered in the order of their use",
  async (name, files, subjects) => {
    for (const [path, content] of Object.entries(files)) fileOf(`${name}/${path}`, content);
    const root = join(folder, name);
    failures = 1000;
    expect(await schema("generate", root, "--out", `${root}-types`)).toMatchObject({ code: 0 });
    expect(failures).toBe(1000);
    failures = 0;
    const compatible = subjects.map((subject) => `${subject}: compatible (BACKWARD)\n`).join("");
    expect(await schema("check", root)).toMatchObject({ code: 0, out: compatible });
    const registered = subjects.map((subject, index) => `${subject}: id ${index + 2}\n`).join("");
    for (let count = 0; count < 2; count++) expect(await schema("register", root)).toMatchObject({ out: registered });
    expect(await schema("check", root)).toMatchObject({ code: 0, out: compatible });
  },
);

test("a change in a used file is checked for its users, and a circle is refused", async () => {
  const user = fileOf("changed/a-value.avsc", holder("A", "B"));
  fileOf("changed/b.avsc", holder("B", "int"));
  expect((await schema("register", user)).out).toBe("b: id 2\na-value: id 3\n");
  fixture.ask("PUT", "/config/b", { compatibility: "NONE" });
  fileOf("changed/b.avsc", holder("B", "string"));
  expect((await schema("check", user)).out).toMatch(/^b: compatible \(NONE\)\na-value: not compatible with version 1/);
  fileOf("changed/b.avsc", holder("B", ["null", "A"]));
  expect((await schema("check", user)).error).toContain("use each other in a circle");
});

test.each<[string, number, object, () => unknown]>([
  ["a read-only subject", 1, order([]), () => fixture.ask("PUT", "/mode/orders-value", { mode: "READONLY" })],
  ["an older version", 0, order([id]), () => fixture.register("orders-value", order([]))],
  [
    "a reserved field",
    1,
    order([id, { name: "old", type: "int", default: 0 }]),
    () => {
      const defaultMetadata = { properties: { "confluent:reserved": "old" } };
      fixture.ask("PUT", "/config", { validateFields: true, defaultMetadata });
    },
  ],
  [
    "a default that only this registry takes",
    0,
    order([id, { name: "n", type: "int", default: "x" }]),
    () => fixture.ask("PUT", "/config", { validateNewSchemas: false }),
  ],
])("check and register agree about %s", async (_, code, content, prepare) => {
  prepare();
  const file = fileOf("orders-value.avsc", content);
  expect((await schema("check", file)).code).toBe(code);
  process.exitCode = undefined;
  expect((await schema("register", file)).code).toBe(code);
});

test("an empty file is refused, and a comment ends at a carriage return", async () => {
  expect((await schema("register", fileOf("empty.proto", "\n"))).error).toContain("empty.proto is empty");
  await schema("register", fileOf("old-mac.proto", proto("\r// A sale.\rmessage Sale {}\r")));
  expect((await schema("show", "old-mac")).out).toMatch(/^message Sale/m);
});

test("check warns of a logical type that changes", async () => {
  const timed = (logicalType: string) => order([{ name: "at", type: { type: "long", logicalType } }]);
  fixture.register("times-value", timed("timestamp-millis"));
  expect(await schema("check", fileOf("times-value.avsc", timed("timestamp-micros")))).toMatchObject({
    code: 0,
    out: expect.stringContaining("warning: at is written as timestamp-millis and read as timestamp-micros"),
  });
});

test("a registry that is starting is asked again; the login is sent, and shown nowhere", async () => {
  failures = 2;
  expect((await schema("list")).code).toBe(0);
  expect(authorizations).toEqual(new Set([`Basic ${Buffer.from("key:secret").toString("base64")}`]));
  failures = 10;
  const { code, error } = await schema("list");
  expect(code).toBe(1);
  expect(error).not.toContain("secret");
});
