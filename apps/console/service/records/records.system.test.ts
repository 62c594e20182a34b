// Tests reading and searching records with a real broker. The requests are those that the page sends.
import { Producer } from "@blumfeld/client";
import { startConsoleFixture } from "@blumfeld/testing/support/console/console-fixture.ts";
import { expect, test } from "vitest";
import type { RecordRow } from "../../contract/index.ts";

const { admin, broker, page, producer, web } = await startConsoleFixture();

const placeOf = ({ offset, partition, topic }: RecordRow): string => `${topic}-${partition}@${offset}`;

test("check 10: the newest of twelve partitions stand in the order in which they were sent, and scrolling shows each once", async () => {
  await admin.createTopic({ name: "turns", partitions: 12 });
  const startMs = Date.now() - 300_000;
  const sent = Array.from({ length: 300 }, (_, at) => ({
    topic: "turns",
    partition: at % 12,
    value: String(at),
    timestamp: startMs + at * 1_000,
  }));
  await producer.send(sent);
  const first = await page.records({ topics: ["turns"], back: true });
  expect(first.rows.map(({ value }) => value!.text)).toEqual(Array.from({ length: 100 }, (_, at) => String(299 - at)));
  const seen = first.rows.map(placeOf);
  let { end } = first;
  while (!end.isComplete) {
    const more = await page.records({ topics: ["turns"], back: true, position: end.position, limit: 37 });
    seen.push(...more.rows.map(placeOf));
    end = more.end;
  }
  expect(new Set(seen).size).toBe(300);
  expect(seen).toHaveLength(300);
  const forward = await page.records({ topics: ["turns"], position: end.position, limit: 500 });
  expect(forward.rows.map(({ value }) => value!.text)).toEqual(sent.map(({ value }) => value));
});

test("reading from a time begins with the record nearest to it", async () => {
  const all = await page.records({ topics: ["turns"], limit: 500 });
  const middle = all.rows[150]!;
  const back = await page.records({ topics: ["turns"], from: { timeMs: middle.timeMs }, back: true, limit: 2 });
  expect(back.rows.map(({ value }) => value!.text)).toEqual(["150", "149"]);
  const on = await page.records({ topics: ["turns"], from: { timeMs: middle.timeMs }, limit: 2 });
  expect(on.rows.map(({ value }) => value!.text)).toEqual(["150", "151"]);
  const strip = await page.post("api/strip", { topic: "turns", spans: 10 });
  expect(strip.counts.reduce((sum, count) => sum + count, 0)).toBe(300);
});

test("numbers, missing values and equal header names are shown as they are", async () => {
  await admin.createTopic({ name: "exact", partitions: 1 });
  const headers = [
    ["trace", "1"],
    ["trace", "2"],
  ] as const;
  await producer.send([
    { topic: "exact", key: "id", value: '{"id":9007199254740993}', headers },
    { topic: "exact", key: "none", value: null },
    { topic: "exact", key: "empty", value: "" },
    { topic: "exact", key: "word", value: "null" },
    { topic: "exact", key: Buffer.from([0, 0, 18, 103]), value: Buffer.from([0x89, 0x50, 0xff]) },
    { topic: "exact", key: "<img src=x onerror=alert(1)>", value: "<script>" },
  ]);
  const { rows } = await page.records({ topics: ["exact"] });
  const shown = rows.map(({ key, value }) => [key!.text, value === null ? null : `${value.form} ${value.text}`]);
  expect(shown).toEqual([
    ["id", 'json {"id":9007199254740993}'],
    ["none", null],
    ["empty", "empty "],
    ["word", "text null"],
    ["4711", "bytes 89 50 ff"],
    ["<img src=x onerror=alert(1)>", "text <script>"],
  ]);
  expect(rows[0]!.headers.map(({ name, value }) => `${name}=${value!.text}`)).toEqual(["trace=1", "trace=2"]);
  const found = await page.records({ topics: ["exact"], filter: { expression: "value.id == 9007199254740993" } });
  expect(found.rows.map(placeOf)).toEqual(["exact-0@0"]);
  const none = await page.records({ topics: ["exact"], filter: { expression: "value.id == 9007199254740992" } });
  expect([none.rows, none.end.isComplete]).toEqual([[], true]);
  const bytes = await page.records({ topics: ["exact"], limit: 1, decode: { exact: { key: "bytes" } } });
  expect(bytes.rows[0]!.key).toMatchObject({ text: "69 64", form: "bytes" });
});

test("a copy of a record has the same bytes, headers too", async () => {
  const from = { topic: "exact", partition: 0, offset: 0 } as const;
  const headers = [0, 1].map((header) => ({
    name: "trace",
    value: { from: { ...from, part: "key" as const, header } },
  }));
  const key = { from: { ...from, part: "key" as const } };
  const value = { from: { ...from, part: "value" as const } };
  const { lines } = await page.change({ kind: "records.send", topic: "exact", records: [{ key, value, headers }] });
  const end = lines.at(-1)!;
  const [sent] = end.kind === "end" ? end.sent! : [];
  const copied = await page.get("api/record", sent!);
  const original = await page.get("api/record", from);
  expect(copied.record).toMatchObject({
    key: original.record.key,
    value: original.record.value,
    headers: original.record.headers,
  });
});

test("a search finds in several topics, stops at its limit and goes on behind it", async () => {
  for (const name of ["orders", "payments", "letters"]) await admin.createTopic({ name, partitions: 3 });
  const records = Array.from({ length: 3_000 }, (_, at) => ({
    topic: "orders",
    key: `k${at}`,
    value: `{"n":${at},"big":${at % 600 === 0}}`,
  }));
  await producer.send(records);
  await producer.send([
    { topic: "orders", key: "ord-4711", value: "{}" },
    { topic: "payments", value: '{"orderId":"ord-4711"}' },
    { topic: "letters", value: "x", headers: { order: "ORD-4711" } },
  ]);
  const found = await page.records({
    topics: ["orders", "pay*", "letters"],
    back: true,
    filter: { text: "ord-4711" },
    isSearch: true,
  });
  expect(found.rows.map(({ hits, topic }) => [topic, hits[0]]).sort()).toEqual([
    ["letters", { part: "header", path: "order" }],
    ["orders", { part: "key", path: null }],
    ["payments", { part: "value", path: "orderId" }],
  ]);
  expect(found.end.isComplete).toBe(true);
  const filter = { expression: "value.big === true" };
  // The service ends each answer after a second, even if the search is not complete. On a busy machine, it may have found fewer than three records by then.
  const request = { topics: ["orders"], back: true, filter, limit: 3, isSearch: true };
  const first = await page.records(request);
  expect([first.rows.length <= 3, first.end.isComplete]).toEqual([true, false]);
  const rest = await page.allRecords({ ...request, position: first.end.position });
  const places = [...first.rows, ...rest].map(placeOf);
  expect([places.length, new Set(places).size]).toEqual([5, 5]);
});

test("the progress of a search counts from where it began", async () => {
  await admin.createTopic({ name: "counted", partitions: 1 });
  await producer.send(Array.from({ length: 10 }, () => ({ topic: "counted", value: "x" })));
  const request = { topics: ["counted"], from: { offset: 6 }, filter: { text: "x" }, limit: 1, isSearch: true };
  const { lines } = await page.records(request);
  expect(lines.find(({ kind }) => kind === "plan")).toMatchObject({ topics: [{ offsets: 4 }] });
  expect(lines.find(({ kind }) => kind === "progress")).toMatchObject({ topics: [{ offsets: 3 }] });
});

test("records that were deleted are told where somebody looks for them", async () => {
  await admin.createTopic({ name: "short", partitions: 1 });
  await producer.send(["a", "b", "c"].map((value) => ({ topic: "short", value })));
  await admin.deleteRecords([{ topic: "short", partition: 0, beforeOffset: 2 }]);
  const { lines, rows } = await page.records({ topics: ["short"], from: { offset: 0 } });
  expect(lines.filter(({ kind }) => kind === "gap")).toEqual([
    { kind: "gap", topic: "short", partition: 0, from: 0, to: 2, why: "deleted" },
  ]);
  expect(rows.map(({ value }) => value!.text)).toEqual(["c"]);
});

test("records of transactions show how those have ended, and an open one holds readers back", async () => {
  await admin.createTopic({ name: "booked", partitions: 1 });
  await using booking = new Producer({ bootstrapServers: broker.bootstrap, transactionalId: "booking" });
  await booking.initTransactions();
  for (const end of ["commit", "abort", "none"] as const) {
    const transaction = await booking.beginTransaction();
    await booking.send([{ topic: "booked", value: end }]);
    if (end === "commit") await transaction.commit();
    if (end === "abort") await transaction.abort();
  }
  const { lines, rows } = await page.records({ topics: ["booked"] });
  expect(rows.map(({ transaction, value }) => [value!.text, transaction!.state])).toEqual([
    ["commit", "committed"],
    ["abort", "aborted"],
    ["none", "open"],
  ]);
  const { record } = await page.get("api/record", { topic: "booked", partition: 0, offset: rows[2]!.offset });
  expect(record.transaction!.state).toBe("open");
  expect(lines.some(({ kind }) => kind === "gap")).toBe(false);
  const marked = await page.records({ topics: ["booked"], withMarks: true });
  expect(marked.rows.flatMap(({ mark }) => mark ?? [])).toEqual(["commit", "abort"]);
  const { transactions } = await page.get("api/transactions");
  expect(transactions.find(({ id }) => id === "booking")).toMatchObject({
    state: "Ongoing",
    partitions: [{ topic: "booked", partition: 0 }],
  });
  const { partitions } = await page.get("api/topic", { name: "booked" });
  expect(partitions.value![0]).toMatchObject({ stableEnd: 4, end: 5 });
});

test("Kafka's own records can be read", async () => {
  await admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset: 7 }]);
  const rows = await page.allRecords({ topics: ["__consumer_offsets"], back: true, filter: { text: "billing" } });
  expect(rows[0]!.key).toMatchObject({
    text: expect.stringContaining('"group":"billing","topic":"orders"'),
    schema: { type: "kafka", name: "offset commit" },
  });
  expect(rows[0]!.value!.text).toContain('"offset":7');
});

test("a large value is cut in lists, and downloaded whole", async () => {
  await admin.createTopic({ name: "large", partitions: 1, configs: { "max.message.bytes": "20000000" } });
  await using sender = new Producer({ bootstrapServers: broker.bootstrap, requestBytesMax: 20_000_000 });
  const value = Buffer.alloc(9_000_000, "0123456789");
  await sender.send([{ topic: "large", key: "big", value }]);
  const { rows } = await page.records({ topics: ["large"], back: true });
  expect(rows[0]!.value).toMatchObject({ bytes: value.length, isCut: true, form: "text" });
  expect(rows[0]!.value!.text).toHaveLength(1_024);
  const address = `${web.url}/api/bytes?topic=large&partition=0&offset=0&part=value`;
  const whole = await fetch(address);
  expect(Buffer.from(await whole.arrayBuffer()).equals(value)).toBe(true);
  expect(whole.headers.get("content-disposition")).toContain("attachment");
  const part = await fetch(address, { headers: { range: "bytes=5-9" } });
  expect([part.status, await part.text(), part.headers.get("content-range")]).toEqual([
    206,
    "56789",
    `bytes 5-9/${value.length}`,
  ]);
});

test("a link to a topic that was created again is refused", async () => {
  await admin.createTopic({ name: "again", partitions: 1 });
  const { end } = await page.records({ topics: ["again"] });
  await admin.deleteTopic("again");
  await admin.createTopic({ name: "again", partitions: 1 });
  await expect
    .poll(async () => (await page.send("api/records", { topics: ["again"], position: end.position })).status)
    .toBe(409);
});
