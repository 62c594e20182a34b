// Tests that no request shows a masked field, and that a `.proto` file decodes records without a registry.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { startConsoleFixture } from "@blumfeld/testing/support/console/console-fixture.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Filter } from "../../contract/index.ts";
import { startConsole } from "../../index.ts";

const { admin, broker, producer } = await startConsoleFixture();
const folder = mkdtempSync(join(tmpdir(), "blumfeld-proto-"));
mkdirSync(join(folder, "shop"));
const file = join(folder, "shop/order.proto");
writeFileSync(
  join(folder, "shop/buyer.proto"),
  'syntax = "proto3"; package shop; message Buyer { string e_mail = 1; }',
);
writeFileSync(
  file,
  '\ufeffsyntax = "proto3";\r\npackage shop;\r\nimport "shop/buyer.proto";\r\nmessage Other {}\r\nmessage Order { int32 count = 1; Buyer buyer = 2; }',
);
const start = (properties: Record<string, string>) =>
  startConsole({ bootstrapServers: broker.bootstrap, port: 0, properties });
const web = await start({ "blumfeld.masks": "pe*le*:email", "blumfeld.protobuf": `*-proto-value=${file}:shop.Order` });
const page = new ConsoleClient(web.url);
afterAll(async () => {
  await web.close();
  rmSync(folder, { recursive: true });
});

// count = 150 and buyer.e_mail = "secret", by Protobuf's wire format.
const order = Buffer.concat([Buffer.from("08960112080a06", "hex"), Buffer.from("secret")]);
const values = [
  '{"id":9007199254740993,"Email":"secret","all":[{"e_mail":{"at":"secret"}}]}',
  '{"before":{"email":"secret"},"after":{"email":"secret2"},"op":"u","source":{}}',
  '{"schema":{"type":"struct","fields":[{"field":"email","type":"string"}]},"payload":{"email":"secret"}}',
  '{"em\\u0061il":"secret"}',
  '{"inner":"{\\"email\\":\\"secret\\"}"}',
  '{"email":"secret',
  "plain secret",
  JSON.stringify({ email: "secret", more: "x".repeat(300_000) }),
];
const found = (topic: string, filter: Filter = {}) => page.allRecords({ topics: [topic], from: "oldest", filter });

describe("rules for topics", () => {
  beforeAll(async () => {
    await admin.createTopics(["people", "people-proto", "open-proto"].map((name) => ({ name, partitions: 1 })));
    for (const value of values) await producer.send({ topic: "people", key: "k", value, headers: { email: "secret" } });
    for (const topic of ["people-proto", "open-proto"]) await producer.send({ topic, value: order });
  });

  test("a .proto file decodes records for the list and for searches", async () => {
    const [row] = await found("open-proto", { expression: "value.count == 150" });
    expect(JSON.parse(row!.value!.text)).toEqual({ count: 150, buyer: { eMail: "secret" } });
    expect(await found("open-proto", { text: "150" })).toHaveLength(1);
  });

  test("lists and records show the other fields", async () => {
    const rows = [...(await found("people")), ...(await found("people-proto"))];
    expect(rows).toHaveLength(values.length + 1);
    expect(rows[0]!.value!.text).toBe('{"id":9007199254740993,"Email":"•••","all":[{"e_mail":"•••"}]}');
    expect(rows[0]!.key!.text).toBe("k");
    const shown: unknown[] = [rows];
    for (const { offset, partition, topic } of rows) {
      const place = { topic, partition, offset };
      shown.push(await page.get("api/record", { ...place, value: "text" }));
      for (const part of ["value", "header"] as const) {
        shown.push(await page.get("api/text", { ...place, part, decode: "text" }));
        const query = `topic=${topic}&partition=0&offset=${offset}&part=${part}`;
        shown.push(await (await fetch(`${web.url}/api/bytes?${query}`)).text());
      }
      const records = [{ key: null, value: { from: { ...place, part: "value" as const } } }];
      shown.push(await page.post("api/plan", { kind: "records.send", topic: "open-proto", records }));
    }
    expect(JSON.stringify(shown)).not.toContain("secret");
  });

  test("a search does not tell what is masked", async () => {
    for (const topic of ["people", "people-proto"]) expect(await found(topic, { text: "secret" })).toEqual([]);
    expect(await found("people", { expression: 'value.Email == "secret" || headers.email == "secret"' })).toEqual([]);
    expect(await found("people", { expression: "value.id == 9007199254740993" })).toHaveLength(1);
  });

  test("CSV is masked; exact copies, queries and the mask as a value are refused", async () => {
    const { path } = await page.post("api/downloads", { topics: ["people"], format: "csv" });
    const csv = await (await fetch(`${web.url}/${path}`)).text();
    expect([csv.includes("9007199254740993"), csv.includes("secret")]).toEqual([true, false]);
    const records = [{ key: null, value: { text: '{"email":"•••"}' } }];
    const refusals = [
      await page.send("api/downloads", { topics: ["people"], format: "jsonl" }),
      await page.send("api/query", { statements: "SELECT * FROM people" }),
      await page.send("api/plan", { kind: "records.send", topic: "people", records }),
    ];
    for (const refusal of refusals) expect(await refusal.text()).toMatch(/masked fields|has the mask/);
  });

  test("invalid rules are refused at the start", async () => {
    await expect(start({ "blumfeld.masks": "people:a.b" })).rejects.toThrow(/invalid entry "people:a.b"/);
    await expect(start({ "blumfeld.protobuf": `a-value=${file}:shop.None` })).rejects.toThrow(/shop.None/);
    await expect(start({ "blumfeld.protobuf": "a-value=none.proto" })).rejects.toThrow(/ENOENT/);
  });
});
