// Tests the console's service with a real broker. The requests are those that the page sends.
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import * as consumers from "node:stream/consumers";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { isKafka, type Subject, startMsMax, startSubject } from "../../../testing/suites/client/subject.ts";
import { ConsoleClient } from "../../../testing/support/console/console-client.ts";
import type { RecordRow } from "../contract/index.ts";
import { startConsole } from "../index.ts";

let broker: Subject;
let web: Awaited<ReturnType<typeof startConsole>>;
let page: ConsoleClient;
let admin: Admin;
let producer: Producer;

beforeAll(async () => {
  broker = await startSubject({ "transaction.state.log.min.isr": 1, "group.initial.rebalance.delay.ms": 0 });
  web = await startConsole({ bootstrapServers: broker.bootstrap, port: 0 });
  page = new ConsoleClient(web.url);
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
}, startMsMax);
afterAll(async () => {
  await producer?.close();
  await admin?.close();
  await web?.close();
  await broker?.close();
});

const placeOf = ({ offset, partition, topic }: RecordRow): string => `${topic}-${partition}@${offset}`;

describe("who may ask", () => {
  const statusOf = async (init: RequestInit & { readonly path?: string }): Promise<[number, string]> => {
    const response = await fetch(`${web.url}/${init.path ?? "api/session"}`, init);
    return [response.status, ((await response.json()) as { code?: string }).code ?? ""];
  };

  test("check 53: a request that a foreign page could send gets nothing and changes nothing", async () => {
    const post = { method: "POST", path: "api/plan", body: "{}" };
    const json = { "content-type": "application/json" };
    expect(await statusOf({ headers: { "sec-fetch-site": "same-origin" } })).toEqual([200, ""]);
    expect(await statusOf({ ...post, headers: { ...json, origin: "http://example.test" } })).toEqual([
      403,
      "FOREIGN_PAGE",
    ]);
    expect(await statusOf({ ...post, headers: { origin: web.url } })).toEqual([403, "FOREIGN_PAGE"]);
    expect(await statusOf({ ...post, headers: { ...json, "sec-fetch-site": "cross-site" } })).toEqual([
      403,
      "FOREIGN_PAGE",
    ]);
    expect(await statusOf({ ...post, headers: { ...json, origin: web.url } })).toEqual([400, "BAD_REQUEST"]);
  });

  test("where others could reach it, it does not start for a cluster without logins", async () => {
    const starting = startConsole({ bootstrapServers: broker.bootstrap, host: "0.0.0.0", port: 0 });
    await expect(starting).rejects.toThrow("this cluster checks no logins");
  });

  test("check 53: a request for another host's name gets 403 and nothing of the page or the cluster", async () => {
    for (const path of ["/", "/api/topics"]) {
      const [response] = (await once(get(`${web.url}${path}`, { headers: { host: "example.test" } }), "response")) as [
        IncomingMessage,
      ];
      expect([response.statusCode, await consumers.json(response)]).toEqual([
        403,
        { code: "FOREIGN_HOST", message: expect.any(String), nextStep: expect.stringContaining("blumfeld.hosts") },
      ]);
    }
  });
});

describe("records", () => {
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
    expect(first.rows.map(({ value }) => value!.text)).toEqual(
      Array.from({ length: 100 }, (_, at) => String(299 - at)),
    );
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
    const { rows } = await page.records({ topics: ["__consumer_offsets"], back: true, filter: { text: "billing" } });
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

  test("a file holds every record, and no formula", async () => {
    await admin.createTopic({ name: "sheet", partitions: 1 });
    await producer.send([{ topic: "sheet", key: "=1+1", value: "-5", timestamp: 1_700_000_000_000 }]);
    const fileOf = async (format: "csv" | "jsonl"): Promise<string> => {
      const { path } = await page.post("api/downloads", { topics: ["sheet"], format });
      return (await fetch(`${web.url}/${path}`)).text();
    };
    expect((await fileOf("csv")).split("\r\n")[1]).toBe("sheet,0,0,2023-11-14T22:13:20.000Z,'=1+1,-5,");
    expect(JSON.parse(await fileOf("jsonl"))).toMatchObject({ key: "=1+1", value: "-5", headers: [] });
  });

  test("JSON Lines of a list that shows the newest first have the same records, the oldest first", async () => {
    const { rows } = await page.records({ topics: ["turns"], limit: 500 });
    const span = { topics: ["turns"], back: true, from: { timeMs: rows[250]!.timeMs }, untilMs: rows[100]!.timeMs };
    for (const filter of [undefined, { text: "7" }]) {
      const { path } = await page.post("api/downloads", { ...span, filter, format: "jsonl" });
      const lines = (await (await fetch(`${web.url}/${path}`)).text()).trim().split("\n");
      const written = lines.map((line) => JSON.parse(line) as { partition: number; value: string });
      const wanted = rows.slice(100, 251).filter(({ value }) => value!.text.includes(filter?.text ?? ""));
      // A search reads one partition after the other, so only the order within each partition is compared.
      expect(written.sort((one, other) => one.partition - other.partition).map(({ value }) => value)).toEqual(
        wanted.sort((one, other) => one.partition - other.partition).map(({ value }) => value!.text),
      );
    }
  });

  test("a link to a topic that was made anew is refused", async () => {
    await admin.createTopic({ name: "again", partitions: 1 });
    const { end } = await page.records({ topics: ["again"] });
    await admin.deleteTopic("again");
    await admin.createTopic({ name: "again", partitions: 1 });
    await expect
      .poll(async () => (await page.send("api/records", { topics: ["again"], position: end.position })).status, {
        timeout: 15_000,
      })
      .toBe(409);
  });
});

describe("changes", () => {
  test("a deletion can be stopped, names who reads the topic, and hits no namesake", async () => {
    await admin.createTopic({ name: "old", partitions: 1 });
    await producer.send([{ topic: "old", value: "1" }]);
    await admin.alterGroupOffsets("reader", [{ topic: "old", partition: 0, offset: 1 }]);
    const { id } = (await admin.describeTopics(["old"]))[0]!;
    await expect
      .poll(async () => (await page.post("api/plan", { kind: "topic.delete", topics: [{ name: "old", id }] })).hit, {
        timeout: 15_000,
      })
      .toEqual([{ about: { kind: "group", name: "reader" }, text: "has read it" }]);
    const plan = await page.post("api/plan", { kind: "topic.delete", topics: [{ name: "old", id }] });
    expect(plan).toMatchObject({
      typed: "old",
      delayMs: 5_000,
      lost: { offsets: 1 },
      commands: ["blum topic delete old"],
    });
    const stop = new AbortController();
    const response = await page.send("api/apply", { plan: plan.id, typed: "old" }, stop.signal);
    await response.body!.getReader().read();
    stop.abort();
    const gone = await page.send("api/apply", { plan: plan.id, typed: "old" });
    expect(gone.status).toBe(410);
    expect((await admin.describeTopics(["old"]))[0]!.error).toBeNull();
    const other = await page.send("api/plan", {
      kind: "topic.delete",
      topics: [{ name: "old", id: "AAAAAAAAAAAAAAAAAAAAAA" }],
    });
    expect([other.status, ((await other.json()) as { code: string }).code]).toEqual([409, "ANOTHER_TOPIC"]);
  });

  test("a deletion is refused if the topic was made anew since, and comes with the plan for the new one", async () => {
    const idOf = async (): Promise<string> => (await admin.describeTopics(["swapped"]))[0]!.id;
    await admin.createTopic({ name: "swapped", partitions: 1 });
    const id = await idOf();
    const plan = await page.post("api/plan", { kind: "topic.delete", topics: [{ name: "swapped", id }] });
    await admin.deleteTopic("swapped");
    await admin.createTopic({ name: "swapped", partitions: 1 });
    await producer.send([{ topic: "swapped", value: "new" }]);
    const refused = await page.send("api/apply", { plan: plan.id });
    expect([plan.lost, refused.status]).toEqual([null, 409]);
    expect(await refused.json()).toMatchObject({
      code: "PLAN_OUTDATED",
      plan: { id: expect.any(String), title: "Delete swapped", typed: "swapped", lost: { offsets: 1 } },
    });
    expect(await idOf()).not.toBe(id);
  });

  test("a setting tells where its value comes from, and goes back there", async () => {
    const settingOf = async () =>
      (await page.get("api/settings", { type: "topic", name: "orders" })).settings.value!.find(
        ({ name }) => name === "retention.ms",
      )!;
    const before = await settingOf();
    expect(before.source).toBe("default");
    const set = await page.change({
      kind: "settings",
      type: "topic",
      names: ["orders"],
      values: { "retention.ms": "9223372036854775807" },
    });
    expect(set.plan.undo).toBe("blum config alter topic orders --unset retention.ms");
    await expect
      .poll(settingOf)
      .toMatchObject({ value: "9223372036854775807", source: "own", inherited: before.value });
    await page.change({ kind: "settings", type: "topic", names: ["orders"], values: { "retention.ms": null } });
    await expect.poll(settingOf).toMatchObject({ value: before.value, source: "default" });
    const wrong = await page.post("api/plan", {
      kind: "settings",
      type: "topic",
      names: ["orders"],
      values: { "retention.ms": "soon" },
    });
    expect([wrong.id, wrong.refused[0]!.field]).toEqual([null, "retention.ms"]);
  });

  test("what was changed elsewhere is told with old and new values", async () => {
    const before = await page.get("api/picture");
    await admin.alterConfigs([
      { type: "topic", name: "payments", changes: [{ name: "retention.ms", operation: "set", value: "5000" }] },
    ]);
    await admin.createTopic({ name: "fresh", partitions: 2 });
    await expect
      .poll(async () => (await page.post("api/changes", before)).changes, { timeout: 45_000, interval: 2_000 })
      .toEqual(
        expect.arrayContaining([
          expect.objectContaining({
            about: { kind: "topic", name: "payments" },
            field: "retention.ms",
            from: null,
            to: "5000",
          }),
          expect.objectContaining({ about: { kind: "topic", name: "fresh" }, what: "added" }),
        ]),
      );
  }, 60_000);
});

describe("groups", () => {
  test("moving offsets waits for members, reads again what the preview says, and can be undone", async () => {
    await admin.createTopic({ name: "jobs", partitions: 2 });
    const startMs = Date.now() - 100_000;
    await producer.send(
      Array.from({ length: 100 }, (_, at) => ({
        topic: "jobs",
        partition: at % 2,
        value: String(at),
        timestamp: startMs + at * 1_000,
      })),
    );
    const consumer = new Consumer({
      bootstrapServers: broker.bootstrap,
      groupId: "workers",
      autoOffsetReset: "earliest",
    });
    await consumer.subscribe(["jobs"]);
    let count = 0;
    for await (const _ of consumer) if (++count === 100) break;
    await consumer.commit();
    const change = { kind: "group.move", group: "workers", to: { timeMs: startMs + 60_000 } } as const;
    const plan = await page.post("api/plan", change);
    expect(plan.waitsFor).toHaveLength(1);
    expect(plan.moves.map(({ first, from, readAgain, to }) => [from, to, readAgain, first!.value])).toEqual([
      [50, 30, 20, "60"],
      [50, 30, 20, "61"],
    ]);
    const applying = await page.send("api/apply", { plan: plan.id! });
    let lines = "";
    for await (const chunk of applying.body!) {
      // The first line of the answer says that the move of the offsets waits for the group's member to leave. So let the member leave now.
      if (lines === "") void consumer.close();
      lines += Buffer.from(chunk).toString();
    }
    expect(lines).toMatch(/^{"kind":"waiting"/);
    expect(lines).toMatch(/"kind":"end","outcome":"done".*\s$/);
    const offsets = async () => (await admin.listGroupOffsets("workers")).map(({ offset }) => offset);
    expect(await offsets()).toEqual([30, 30]);
    expect((await page.get("api/group", { id: "workers" })).undo.value).toMatchObject({ partitions: 2 });
    await page.change({ kind: "group.move", group: "workers", to: "undo" });
    expect(await offsets()).toEqual([50, 50]);
  }, 40_000);

  test("a group is found right after its creation, although the list of groups was read before", async () => {
    await admin.createTopic({ name: "young", partitions: 1 });
    await page.get("api/groups");
    await admin.alterGroupOffsets("newborn", [{ topic: "young", partition: 0, offset: 0 }]);
    expect((await page.get("api/group", { id: "newborn" })).row.id).toBe("newborn");
    expect(await page.get("api/group", { id: "unborn" })).toMatchObject({ code: "NOT_FOUND" });
  }, 40_000);

  test("records that were deleted before they were read are not behind, and a group that nobody is in says so", async () => {
    await admin.createTopic({ name: "lost", partitions: 1 });
    await producer.send(
      Array.from({ length: 10 }, (_, at) => ({ topic: "lost", value: String(at), timestamp: Date.now() - 600_000 })),
    );
    await admin.alterGroupOffsets("late", [{ topic: "lost", partition: 0, offset: 2 }]);
    await admin.deleteRecords([{ topic: "lost", partition: 0, beforeOffset: 6 }]);
    await expect
      .poll(async () => (await page.get("api/group", { id: "late" })).row, { timeout: 15_000 })
      .toMatchObject({
        behind: 4,
        lost: 4,
        cause: { kind: "nobody" },
      });
  });
});

test("lists answer only what has changed", async () => {
  await admin.createTopic({ name: "one-more", partitions: 1 });
  let list = await page.get("api/topics");
  await expect
    .poll(
      async () => {
        list = await page.get("api/topics");
        return list.rows.name;
      },
      { timeout: 15_000 },
    )
    .toContain("one-more");
  expect(list.isWhole).toBe(true);
  await admin.deleteTopic("one-more");
  await expect
    .poll(
      async () => {
        const next = await page.get("api/topics", { since: list.version });
        expect(next.isWhole).toBe(false);
        return next.gone;
      },
      { timeout: 15_000 },
    )
    .toContain("one-more");
});

test("every page of the cluster answers", async () => {
  const answers = await Promise.all([
    page.get("api/overview"),
    page.get("api/checks"),
    page.get("api/brokers"),
    page.get("api/quorum"),
    page.get("api/moves"),
    page.get("api/transactions"),
    page.get("api/features"),
    page.get("api/access"),
  ]);
  for (const answer of answers) expect(answer).not.toHaveProperty("code");
  const { cluster } = await page.get("api/session");
  expect(cluster).toMatchObject({ brokerCount: 1, awaySinceMs: null });
  if (isKafka) expect(cluster!.software).not.toBe("Blumfeld");
});
