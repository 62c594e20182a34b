// Tests copies, imports and replays of dead letters by what a consumer then reads.
import { Consumer, Producer } from "@blumfeld/client";
import { ReplayLock } from "@blumfeld/client/reading/replay-lock.ts";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { startConsoleFixture } from "@blumfeld/testing/support/console/console-fixture.ts";
import { describe, expect, test } from "vitest";
import { importBytesMax } from "../../contract/changing.ts";
import type { Change } from "../../contract/index.ts";
import { startConsole } from "../../index.ts";

const { admin, broker, page, producer, web } = await startConsoleFixture();
const bootstrapServers = broker.bootstrap;
const small = { "max.message.bytes": "100000" };
const create = (partitions: number, ...names: string[]) =>
  admin.createTopics(names.map((name) => ({ name, partitions, configs: name.endsWith("small") ? small : {} })));
const hex = (bytes: Buffer | null) => bytes?.toString("hex") ?? null;

async function stored(topic: string) {
  await using consumer = new Consumer({ bootstrapServers });
  await consumer.assignTopics([topic], "beginning");
  const all = [];
  for await (const { headers, key, partition, timestamp, value } of consumer.messages({ until: "end" }))
    all.push({
      partition,
      timestamp,
      key: hex(key),
      value: hex(value),
      headers: headers.map((one) => [one.key, hex(one.value)]),
    });
  return all.sort((one, other) => one.partition - other.partition);
}
const texts = async (topic: string) => (await stored(topic)).map(({ value }) => Buffer.from(value!, "hex").toString());
const refusalOf = async (change: Change, client = page) => JSON.stringify(await client.post("api/plan", change));
const fileOf = (topic: string, text: string) =>
  ({ kind: "records.import", topic, fileName: "a.jsonl", format: "jsonl", text }) as const;
const origin = (topic: string) => [["__connect.errors.topic", topic]] as [string, string][];

describe("moving records", () => {
  test("a copy, and a download that is imported, have every byte, null, header, time and partition", async () => {
    await create(2, "odd", "odd-copy", "odd-import");
    const headers = [
      ["a", null],
      ["a", Buffer.of(0xff)],
      ["", ""],
    ] as const;
    const parts = [null, "", Buffer.of(0xff, 0, 0xfe), '{"id":9007199254740993}', "é\r\n".repeat(100_000)];
    for (const [at, value] of parts.entries())
      await producer.send({
        topic: "odd",
        partition: at % 2,
        key: parts[(at + 2) % 4],
        value,
        headers,
        timestamp: Date.now() - at * 1000,
      });
    const { lines, plan } = await page.change({
      kind: "records.copy",
      topic: "odd",
      to: "odd-copy",
      records: { back: true },
    });
    expect(plan.preview).toHaveLength(5);
    expect(lines.at(-1)).toMatchObject({ outcome: "done", text: "Copied 5 records to odd-copy." });
    expect(await stored("odd-copy")).toEqual(await stored("odd"));
    const { path } = await page.post("api/downloads", { topics: ["odd"], format: "jsonl" });
    await page.change(fileOf("odd-import", await (await fetch(`${web.url}/${path}`)).text()));
    expect(await stored("odd-import")).toEqual(await stored("odd"));
  });

  test("a copy keeps to its filter, and leaves out aborted, open and later records", async () => {
    await create(1, "mixed", "mixed-copy");
    await using writer = new Producer({ bootstrapServers, transactionalId: "mixed" });
    await writer.initTransactions();
    const begin = async (...values: string[]) => {
      const transaction = writer.beginTransaction();
      await writer.send(values.map((value) => ({ topic: "mixed", value })));
      return transaction;
    };
    await (await begin("fit aborted")).abort();
    await (await begin("fit committed", "other")).commit();
    const open = await begin("fit open");
    const records = { filter: { text: "fit" } };
    const plan = await page.post("api/plan", { kind: "records.copy", topic: "mixed", to: "mixed-copy", records });
    expect(JSON.stringify(plan.effects)).toContain("open transaction");
    await open.commit();
    await page.lines("api/apply", { plan: plan.id! });
    expect(await texts("mixed-copy")).toEqual(["fit committed"]);
  });

  test("a copy, an import and a replay that fail midway say how many records the topic has got", async () => {
    await create(1, "many", "copy-small", "import-small", "replay-small");
    const values = Array.from({ length: 5000 }, (_, at) => (at === 2500 ? "x".repeat(200_000) : String(at)));
    await producer.send(values.map((value) => ({ topic: "many", value, headers: origin("replay-small") })));
    const changes: [Change, string, string][] = [
      [{ kind: "records.copy", topic: "many", to: "copy-small" }, "copy-small", "1 record failed: 0 @ 2500."],
      [{ ...fileOf("import-small", values.join("\n")), format: "lines" }, "import-small", "failed: line 2501."],
      [{ kind: "deadLetters.send", topic: "many" }, "replay-small", "The first that failed is 0 @ "],
    ];
    for (const [change, topic, text] of changes) {
      const end = (await page.change(change)).lines.at(-1);
      const { length } = await stored(topic);
      expect(length).toBeLessThan(4999);
      expect(end).toMatchObject({ outcome: "partly", text: expect.stringContaining(text) });
      expect(end).toMatchObject({ text: expect.stringContaining(`${length.toLocaleString("en")} records`) });
    }
  });

  test.each([
    ["all", undefined],
    ["chosen", [0, 1].flatMap((partition) => [0, 1, 2, 3, 4].map((offset) => ({ partition, offset })))],
  ])("after refusals, a retry of %s dead letters sends only those that are missing", async (name, records) => {
    const topic = `${name}-dlq`;
    const open = `${name}-open`;
    const late = `${name}-small`;
    await create(2, topic);
    await create(1, open, late);
    const targets = [open, late, open, late, open];
    const letters = [0, 1].flatMap((partition) =>
      targets.map((to, at) => ({ topic, partition, value: `${partition}${at}`.padEnd(200), headers: origin(to) })),
    );
    await producer.send(letters);
    const limit = (value: string) =>
      admin.alterConfigs([
        { type: "topic", name: late, changes: [{ name: "max.message.bytes", operation: "set", value }] },
      ]);
    const arrived = async (to: string) => (await texts(to)).map((text) => text.trim()).sort();
    const change = { kind: "deadLetters.send", topic, records } as const;
    await limit("100");
    const refused = await page.change(change);
    expect(refused.lines.at(-1)).toMatchObject({ outcome: "partly", text: expect.stringContaining("are missing") });
    await page.change(change);
    const sent = await arrived(open);
    expect(sent).toEqual([...new Set(sent)]);
    await limit("100000");
    const { lines, plan } = await page.change(change);
    const shown = plan.preview!.map(({ from }) => from.replace(" @ ", ""));
    expect(shown.filter((place) => sent.includes(place))).toEqual([]);
    expect(lines.at(-1)).toMatchObject({ outcome: "done", text: `Sent ${10 - sent.length} records.` });
    expect(await arrived(open)).toEqual(["00", "02", "04", "10", "12", "14"]);
    expect(await arrived(late)).toEqual(["01", "03", "11", "13"]);
  });

  test("a replay is refused while another one runs", async () => {
    await create(1, "busy-dlq", "busy");
    await producer.send({ topic: "busy-dlq", value: "a", headers: origin("busy") });
    await using other = new ReplayLock({ bootstrapServers }, { groupId: "busy-dlq.replay", deadLetter: "busy-dlq" });
    await other.acquire(admin, () => {});
    const { lines } = await page.change({ kind: "deadLetters.send", topic: "busy-dlq" });
    expect(JSON.stringify(lines)).toContain("another replay of busy-dlq is running");
    expect(await stored("busy")).toEqual([]);
  });

  test("a preview says what the target will do with keys and timestamps", async () => {
    await admin.createTopics([
      { name: "short", partitions: 6, configs: { "retention.ms": "3600000" } },
      { name: "appended", configs: { "message.timestamp.type": "LogAppendTime", "cleanup.policy": "compact" } },
    ]);
    const lines = [0, 1].map((partition) => JSON.stringify({ key: "a", value: "b", partition, timestamp: 1000 }));
    const { plan } = await page.change(fileOf("short", lines.join("\n")));
    expect(JSON.stringify(plan)).toMatch(/would choose another partition.*older than the retention.ms of short/);
    expect(await refusalOf({ kind: "records.copy", topic: "short", to: "appended" })).toMatch(
      /appended has LogAppendTime.*appended is compacted/,
    );
  });

  test("a file with an invalid line, or one that is too large, writes nothing", async () => {
    await create(1, "strict");
    const good = '{"value":"a"}\n';
    expect(await refusalOf(fileOf("strict", `${good}\n{"valeu":1}`))).toContain("line 3: ");
    expect(await refusalOf(fileOf("strict", `${good}{"value":1,"partition":1}`))).toContain("line 2 names partition 1");
    expect(await refusalOf(fileOf("strict", '{"value":1,"decoded":["value"]}'))).toContain("line 1 was decoded");
    expect(await refusalOf(fileOf("strict", " ".repeat(importBytesMax + 1)))).toContain("16777216 are allowed");
    expect(await stored("strict")).toEqual([]);
  });

  test("plans keep only a few files", async () => {
    await create(1, "held");
    const change = fileOf("held", '{"value":"a"}\n'.padEnd(importBytesMax));
    const ids: string[] = [];
    for (let count = 0; count < 5; count++) ids.push((await page.post("api/plan", change)).id!);
    expect((await page.send("api/apply", { plan: ids[0] })).status).toBe(410);
    expect((await page.lines("api/apply", { plan: ids[1]! })).at(-1)).toMatchObject({ outcome: "done" });
  });

  test("masked fields reach neither a preview nor a topic that would show them", async () => {
    await create(1, "people", "people-dlq", "open");
    const value = '{"email":"secret"}';
    const letters = [...Array(5).fill("people"), "open"].map((to) => ({
      topic: "people-dlq",
      value,
      headers: origin(to),
    }));
    await producer.send(letters);
    await using masking = await startConsole({
      bootstrapServers,
      port: 0,
      properties: { "blumfeld.masks": "people*:email" },
    });
    const client = new ConsoleClient(masking.url);
    expect(await refusalOf({ kind: "records.copy", topic: "people-dlq", to: "open" }, client)).toContain(
      "has masked fields",
    );
    const { lines, plan } = await client.change({ kind: "deadLetters.send", topic: "people-dlq" });
    expect(plan.preview![0]).toEqual({ from: "0 @ 0", to: "people", key: null, value: '{"email":"•••"}' });
    expect(JSON.stringify(lines)).toContain("which open would show");
    expect(await stored("open")).toEqual([]);
  });

  test("a read-only console neither copies nor imports", async () => {
    await using reading = await startConsole({
      bootstrapServers,
      port: 0,
      properties: { "blumfeld.read.only": "true" },
    });
    for (const change of [{ kind: "records.copy", topic: "odd", to: "open" } as const, fileOf("open", '{"value":1}')])
      expect(await refusalOf(change, new ConsoleClient(reading.url))).toContain("READ_ONLY");
  });
});
