// Tests topics that are read and written without CREATE TABLE, and the options of Kafka tables, with a real broker.
import { createServer } from "node:net";
import { Admin, Producer, type ProducerRecord } from "@blumfeld/client";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { keepsOldRecords } from "@blumfeld/testing/support/eager-housekeeping.ts";
import { finalRows } from "@blumfeld/testing/support/sql-change-topics.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { slicesOf } from "../catalog/topic-sample.ts";
import { type Execution, SqlEngine } from "./index.ts";

let broker: Awaited<ReturnType<typeof startSubject>>;
let engine: SqlEngine;
let producer: Producer;
let admin: Admin;
const warnings: string[] = [];

beforeAll(async () => {
  broker = await startSubject(keepsOldRecords);
  const cluster = { "bootstrap.servers": broker.bootstrap };
  engine = new SqlEngine({ cluster, onWarning: (message) => warnings.push(message) });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
});

afterAll(async () => {
  await Promise.all([engine.close(), producer.close(), admin.close()]);
  await broker.close();
});

async function fill(topic: string, records: readonly (string | Omit<ProducerRecord, "topic">)[], partitions = 1) {
  await admin.createTopics([{ name: topic, partitions }]);
  await producer.send(
    records.map((each) => ({ topic, partition: 0, ...(typeof each === "string" ? { value: each } : each) })),
  );
}

/** Runs statements in a new session, and returns the execution of the last one. */
async function start(settings: Readonly<Record<string, string>>, ...statements: readonly string[]) {
  const common = { "table.local-time-zone": "UTC", "restart-strategy.type": "none" };
  const runner = engine.openRunner(new Map(Object.entries({ ...common, ...settings })));
  for (const statement of statements.slice(0, -1)) await runner.execute(statement);
  return runner.execute(statements.at(-1)!);
}

const batch = async (...statements: readonly string[]): Promise<string[]> =>
  finalRows(await start({ "execution.runtime-mode": "batch", "table.dml-sync": "true" }, ...statements));

const described = async (topic: string): Promise<string[]> =>
  (await batch(`DESCRIBE ${topic}`)).map((line) => line.split(" | ").slice(0, 2).join(" "));

async function firstRows(execution: Execution, count: number): Promise<unknown[]> {
  const rows: unknown[] = [];
  while (rows.length < count) rows.push(...(await execution.take(100, 1000))!.map(({ row }) => row));
  return rows;
}

const kafka = (connector = "kafka"): string =>
  `'connector' = '${connector}', 'properties.bootstrap.servers' = '${broker.bootstrap}'`;

const valuesOf = (topic: string): Promise<string[]> =>
  batch(
    `CREATE TABLE v (v STRING) WITH (${kafka()}, 'topic' = '${topic}', 'format' = 'raw',
      'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset')`,
    "SELECT v FROM v",
  );

describe("the columns of a topic", () => {
  test("keep all digits of numbers", async () => {
    await fill("digits", [
      '{"id":1234567890123456789,"u":18446744073709551615,"m":0.5,"f":0.10000000000000001,"p":90071992547409.93,"s":"12345678901234567890"}',
      '{"id":-1234567890123456790,"u":1,"m":9007199254740993,"f":1e300,"p":1,"w":1234567890123456789012345678901234567890}',
    ]);
    expect(await batch("SELECT * FROM digits")).toEqual([
      "-1234567890123456790 | 1 | 9007199254740993.0 | 1.0E300 | 1.00 | NULL | 1234567890123456789012345678901234567890",
      "1234567890123456789 | 18446744073709551615 | 0.5 | 0.1 | 90071992547409.93 | 12345678901234567890 | NULL",
    ]);
  });

  test("come from older records too, which change nothing for INSERT", async () => {
    await fill("sales", ['{"coupon":"x","total":12.5}', ...Array<string>(60).fill('{"total":10}')]);
    expect(await batch("SELECT SUM(total), MAX(coupon) FROM sales")).toEqual(["612.5 | x"]);
    await batch("INSERT INTO sales VALUES (0.25)");
    await batch("INSERT INTO sales (coupon, total) VALUES ('y', 1)");
    expect(await valuesOf("sales")).toEqual(expect.arrayContaining(['{"total":0.25}', '{"total":1.0,"coupon":"y"}']));
  });

  test("include the field of one record among thousands, if a query names it", async () => {
    await fill(
      "rare",
      Array.from({ length: 8000 }, (_, n) => (n === 500 ? '{"n":0.5,"note":"x"}' : '{"n":1}')),
    );
    expect(await batch("SELECT n, note FROM rare WHERE note IS NOT NULL")).toEqual(["0.5 | x"]);
    expect(await batch("SELECT SUM(n) FROM rare")).toEqual(["7999.5"]);
  });

  test("outlast a record that is no JSON, which is counted", async () => {
    await fill("mixed", ['{"id":1}', "hello", '{"id":2}']);
    expect(await batch("SELECT SUM(id) FROM mixed")).toEqual(["3"]);
    const { status } = engine.jobs.all().find((job) => job.status.statement.includes("mixed"))!;
    expect(status.dropped).toMatchObject([{ count: 1 }]);
    expect(await batch("SELECT COUNT(`value`) FROM mixed")).toEqual(["3"]);
  });

  test("of a large topic come from slices that include its first and last records", () => {
    const slices = slicesOf([{ partition: 0, from: 100, until: 8100 }], 80).flat();
    expect([slices[0], slices.at(-1)]).toMatchObject([
      { from: 100, until: 110 },
      { from: 8090, until: 8100 },
    ]);
  });
});

describe("metadata and times", () => {
  const noon = Date.UTC(2026, 2, 1, 12);
  const times = ["12:00:10Z", "14:00:50.000001+02:00", "12:01:05Z", "12:00:20Z", "07:05:00-0500"];

  beforeAll(() =>
    fill(
      "events",
      times.map((time, at) => ({
        key: `k${at}`,
        value: JSON.stringify({ ts: `2026-03-01T${time}`, offset: 100 + at }),
        timestamp: noon + at * 40_000,
        headers: { trace: `t${at}` },
      })),
      2,
    ),
  );

  test("are columns, but a field keeps its name, and * has only the fields", async () => {
    expect(await described("events")).toEqual([
      "headers MAP<STRING, STRING>",
      "key STRING",
      "offset BIGINT",
      "partition INT",
      "record_offset BIGINT",
      "timestamp TIMESTAMP_LTZ(3)",
      "ts TIMESTAMP_LTZ(6)",
    ]);
    const columns = "*, `key`, `timestamp`, `partition`, headers['trace'], record_key";
    expect(await batch(`SELECT ${columns} FROM events e WHERE e.record_offset = 2`)).toEqual([
      "2026-03-01T12:01:05Z | 102 | k2 | 2026-03-01 12:01:20.000 | 0 | t2 | k2",
    ]);
    const view = "CREATE VIEW keyed AS SELECT `key` AS k FROM events";
    expect(await batch(view, "DESCRIBE events", "SELECT * FROM events", "SELECT MAX(k) FROM keyed")).toEqual(["k4"]);
  });

  test("do not take a name from another table", async () => {
    expect(await batch("SELECT DISTINCT `key` FROM events, (VALUES ('own')) AS t(`key`)")).toEqual(["own"]);
  });

  test.each([
    ["SUBSTRING(ts, 11, 3) FROM events WHERE ts = '2026-03-01T12:00:10Z'", "T12"],
    ["COUNT(*) FROM events WHERE ts LIKE '%Z'", "3"],
    ["COUNT(*) FROM events WHERE ts BETWEEN TIMESTAMP '2026-03-01 12:00:15' AND TIMESTAMP '2026-03-01 12:01:00'", "2"],
    ["COUNT(*) FROM events WHERE HOUR(ts) = 12 AND ts > '2026-03-01 12:01:00'", "2"],
    ["MAX(ts) FROM events", "2026-03-01 12:05:00.000000"],
    ["ts + INTERVAL '1' HOUR FROM events WHERE `offset` = 101", "2026-03-01 13:00:50.000001"],
  ])("SELECT %s", async (query, expected) => {
    expect(await batch(`SELECT ${query}`)).toEqual([expected]);
  });

  test.each([
    ["ts", [3, 1, 1]],
    ["record_timestamp", [2, 1, 2]],
  ])("events per minute by %s are one statement, although a partition is empty", async (column, counts) => {
    const query = `SELECT MINUTE(window_start), COUNT(*) FROM TUMBLE(TABLE events, DESCRIPTOR(${column}), INTERVAL '1' MINUTE)
      GROUP BY window_start, window_end`;
    expect((await batch(query)).map((row) => Number(row.split(" | ")[1]))).toEqual(counts);
    const running = await start({ "table.exec.source.idle-timeout": "50 ms" }, query);
    expect(await firstRows(running, 2)).toEqual(counts.slice(0, 2).map((count, minute) => [minute, count]));
    await running.close();
  });
});

describe("a Kafka table", () => {
  test("writes each row to the topic that it names, if that is one of the table's", async () => {
    const table = `CREATE TABLE t (v STRING, topic STRING METADATA)
      WITH (${kafka()}, 'topic' = 'east;west', 'format' = 'raw', 'sink.semantic' = 'at-least-once')`;
    await batch(table, "INSERT INTO t VALUES ('a', 'east'), ('b', 'west'), ('c', 'east')");
    expect([await valuesOf("east"), await valuesOf("west")]).toEqual([["a", "c"], ["b"]]);
    await expect(batch(table, "INSERT INTO t VALUES ('d', 'north')")).rejects.toThrow("one of east, west");
    await expect(batch(table.replace("METADATA", "METADATA VIRTUAL"), "INSERT INTO t VALUES ('d')")).rejects.toThrow(
      "METADATA FROM 'topic'",
    );
  });

  test("with a buffer writes only the last change of each key", async () => {
    await start(
      { "table.dml-sync": "true" },
      `CREATE TABLE t (k STRING, n BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH (${kafka("upsert-kafka")}, 'topic' = 'last',
        'key.format' = 'raw', 'value.format' = 'csv', 'sink.buffer-flush.max-rows' = '9', 'sink.buffer-flush.interval' = '1 h')`,
      "INSERT INTO t SELECT k, COUNT(*) FROM (VALUES ('x'), ('y'), ('x'), ('x')) AS v(k) GROUP BY k",
    );
    expect(await valuesOf("last")).toEqual(["x,3", "y,1"]);
  });

  test("reads a partition that 'specific-offsets' leaves out, and converts metadata to its column's type", async () => {
    await fill("listed", ["a", "b", { partition: 1, value: "c", timestamp: 1500 }], 2);
    const table = `CREATE TABLE t (v STRING, ts TIMESTAMP(6) METADATA FROM 'timestamp') WITH (${kafka()},
      'topic' = 'listed', 'format' = 'raw', 'scan.bounded.mode' = 'latest-offset',
      'scan.startup.mode' = 'specific-offsets', 'scan.startup.specific-offsets' = 'partition:0,offset:1')`;
    expect(await batch(table, "SELECT v FROM t")).toEqual(["b", "c"]);
    expect(await batch(table, "SELECT ts FROM t WHERE v = 'c'")).toEqual(["1970-01-01 00:00:01.500000"]);
  });

  test("finds a new partition within its interval, and does not wait for it beyond its idle timeout", async () => {
    await fill("growing", [{ value: "a", timestamp: 1000 }]);
    const table = `CREATE TABLE t (v STRING, ts TIMESTAMP_LTZ(3) METADATA FROM 'timestamp', WATERMARK FOR ts AS ts)
      WITH (${kafka()}, 'topic' = 'growing', 'format' = 'raw', 'scan.startup.mode' = 'earliest-offset',
        'scan.topic-partition-discovery.interval' = '50 ms', 'scan.watermark.idle-timeout' = '50 ms',
        'scan.watermark.idle-advance' = 'false')`;
    const running = await start({}, table, "SELECT v FROM t ORDER BY ts");
    await expect.poll(() => engine.jobs.find(running.jobId!)!.status.sources[0]?.rows, { timeout: 100_000 }).toBe(1);
    await admin.createPartitions([{ name: "growing", count: 3 }]);
    await using fresh = new Producer({ bootstrapServers: broker.bootstrap });
    await fresh.send([2000, 3000].map((timestamp) => ({ topic: "growing", partition: 1, value: "b", timestamp })));
    expect((await firstRows(running, 2)).slice(0, 2)).toEqual([["a"], ["b"]]);
    await running.close();
  });

  test("keeps a window open while its producer pauses, unless it asks for 'idle-advance'", async () => {
    await fill("pausing", [{ value: "a", timestamp: 1000 }]);
    const counting = (more: string) =>
      start(
        {},
        `CREATE TABLE t (v STRING, ts TIMESTAMP_LTZ(3) METADATA FROM 'timestamp', WATERMARK FOR ts AS ts)
          WITH (${kafka()}, 'topic' = 'pausing', 'format' = 'raw', 'scan.startup.mode' = 'earliest-offset',
            'scan.watermark.idle-timeout' = '50 ms' ${more})`,
        `SELECT CAST(COUNT(*) AS INT) FROM TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' SECOND)
          GROUP BY window_start, window_end`,
      );
    const waiting = await counting("");
    const advancing = await counting(", 'scan.watermark.idle-advance' = 'true'");
    expect(await firstRows(advancing, 1)).toEqual([[1]]);
    await producer.send([1500, 5000].map((timestamp) => ({ topic: "pausing", value: "b", timestamp })));
    expect(await firstRows(waiting, 1)).toEqual([[2]]);
    await Promise.all([waiting.close(), advancing.close()]);
  });

  test("does not let an older upsert from another partition replace a key's row", async () => {
    await fill("moved", [{ partition: 1, key: "a", value: "new", timestamp: 2000 }], 2);
    const table = `CREATE TABLE t (k STRING, v STRING, PRIMARY KEY (k) NOT ENFORCED) WITH (${kafka("upsert-kafka")},
      'topic' = 'moved', 'key.format' = 'raw', 'value.format' = 'raw', 'value.fields-include' = 'EXCEPT_KEY')`;
    const running = await start({}, table, "SELECT k, v FROM t");
    expect(await firstRows(running, 1)).toEqual([["a", "new"]]);
    await producer.send(
      ["a", "b"].map((key) => ({ topic: "moved", partition: 0, key, value: "old", timestamp: 1000 })),
    );
    expect(await firstRows(running, 1)).toEqual([["b", "old"]]);
    await running.close();
  });

  test("sends a watermark with each row if it says so, and reads all partitions when they are aligned", async () => {
    const records = [0, 1].flatMap((partition) =>
      [1, 2, 3].map((second) => ({ partition, value: `${partition}`, timestamp: partition * 60_000 + second * 1000 })),
    );
    await fill("aligned", records, 2);
    const table = `CREATE TABLE t (v STRING, ts TIMESTAMP_LTZ(3) METADATA FROM 'timestamp', WATERMARK FOR ts AS ts)
      WITH (${kafka()}, 'topic' = 'aligned', 'format' = 'raw', 'scan.startup.mode' = 'earliest-offset',
        'scan.watermark.emit.strategy' = 'on-event', 'scan.watermark.alignment.group' = 'g',
        'scan.watermark.alignment.max-drift' = '1 s', 'scan.watermark.alignment.update-interval' = '1 ms')`;
    const running = await start({ "pipeline.auto-watermark-interval": "1 h" }, table, "SELECT v FROM t ORDER BY ts");
    expect((await firstRows(running, 2)).slice(0, 2)).toEqual([["0"], ["0"]]);
    await expect.poll(() => engine.jobs.find(running.jobId!)!.status.sources[0]?.rows, { timeout: 100_000 }).toBe(6);
    await running.close();
  });

  test("says which cluster does not answer", async () => {
    await using silent = createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
    const address = `127.0.0.1:${(silent.address() as { port: number }).port}`;
    const running = await start(
      {},
      `CREATE TABLE t (v STRING) WITH ('connector' = 'kafka', 'properties.bootstrap.servers' = '${address}',
        'topic' = 't', 'format' = 'raw', 'scan.startup.mode' = 'earliest-offset')`,
      "SELECT v FROM t",
    );
    await expect.poll(() => warnings.join(), { timeout: 100_000 }).toContain(`Kafka at ${address} does not respond`);
    await running.close();
  });
});

const warningsOf = async (query: string): Promise<string> => {
  const execution = await start({ "execution.runtime-mode": "batch" }, query);
  await finalRows(execution);
  return (execution.warnings ?? []).join("\n");
};

describe("numbers in strings", () => {
  const rows = [
    { id: "9", amount: "9.5", zip: "01067", local: "9,5", version: "1.1", least: "5" },
    { id: "10", amount: "100", zip: "10115", local: "100", version: "1.10", least: "5" },
    { id: "11", amount: "-25.00", zip: "20095", local: "25", version: "1.9", least: "5" },
  ];
  beforeAll(() =>
    fill(
      "cells",
      rows.map((row) => JSON.stringify(row)),
    ),
  );

  test.each([
    ["SELECT MIN(amount), MAX(amount), SUM(amount), MAX(id) FROM cells", "-25.0 | 100.0 | 84.5 | 11"],
    ["SELECT COUNT(*) FROM cells WHERE amount > 9", "2"],
    ["SELECT amount, zip FROM cells ORDER BY id LIMIT 1", "9.5 | 01067"],
    ["SELECT MIN(zip), MAX(amount || '!') FROM cells", "01067 | 9.5!"],
    ["SELECT amount FROM cells WHERE id = '10'", "100"],
    ["SELECT MAX(a) FROM (SELECT b AS a FROM (SELECT amount AS b FROM cells))", "100.0"],
    ["SELECT zip, amount FROM cells ORDER BY 2 DESC LIMIT 1", "10115 | 100.0"],
    ["SELECT COUNT(*) FROM cells WHERE id > `least`", "3"],
  ])("%s", async (query, row) => {
    expect(await batch(query)).toEqual([row]);
    expect(await warningsOf(query)).toBe("");
  });

  test("versions stay apart", async () => {
    expect(await batch("SELECT version FROM cells GROUP BY version ORDER BY version")).toEqual(["1.1", "1.10", "1.9"]);
  });

  test("a job that writes gets numbers only where strings are invalid", async () => {
    const sink = (type: string) => `CREATE TABLE sink (a ${type}) WITH ('connector' = 'blackhole')`;
    const settings = { "execution.runtime-mode": "batch", "table.dml-sync": "true" };
    const sorted = await start(
      settings,
      sink("STRING"),
      "INSERT INTO sink SELECT CAST(MAX(amount) AS STRING) FROM cells",
    );
    expect(sorted.warnings).toEqual([expect.stringContaining("amount of cells is read as a STRING")]);
    const summed = await start(settings, sink("DOUBLE"), "INSERT INTO sink SELECT SUM(amount) FROM cells");
    expect(summed.warnings ?? []).toEqual([]);
  });

  test.each([
    "SELECT MAX(`local`) FROM cells",
    "SELECT MAX(COALESCE(amount, '0')) FROM cells",
    "SELECT MAX(amount) FROM cells WHERE amount LIKE '%5'",
  ])("%s warns that it compares strings", async (query) =>
    expect(await warningsOf(query)).toContain("is read as a STRING"),
  );
});

describe("Connect's JSON with schemas", () => {
  const field = (name: string, type: string, more = {}) => ({ field: name, type, optional: true, ...more });
  const struct = (...fields: readonly object[]) => ({ type: "struct", optional: true, fields });
  const price = field("price", "bytes", { name: "org.apache.kafka.connect.data.Decimal", parameters: { scale: "2" } });
  const row = struct(field("id", "int32"), price, field("since", "int32", { name: "io.debezium.time.Date" }));
  const wrapped = (schema: object, payload: object | null): string => JSON.stringify({ schema, payload });
  const key = (id: number): string => wrapped(struct(field("id", "int32")), { id });
  const [before, after] = ["before", "after"].map((name) => ({ ...row, field: name }));
  const message = struct(
    before!,
    after!,
    { ...struct(field("table", "string")), field: "source" },
    field("op", "string"),
  );
  const change = (op: string, id: number, cents: string) => ({
    key: key(id),
    value: wrapped(message, { before: null, after: { id, price: cents, since: 20513 }, source: { table: "t" }, op }),
  });

  test("changes are the rows of their table, unless the statement names the payload", async () => {
    const changes = [
      change("r", 1, "AGQ="),
      change("r", 2, "AGQ="),
      change("u", 1, "BOI="),
      { key: key(2), value: null },
    ];
    await fill("captured", changes);
    expect(await batch("SELECT * FROM captured")).toEqual(["1 | 12.50 | 2026-03-01"]);
    expect(await batch("SELECT COUNT(payload.op) FROM captured")).toEqual(["3"]);
    expect(await warningsOf("SELECT COUNT(payload.op) FROM captured")).toBe("");
  });

  test("other structs are rows, and a column that a record lacks is counted", async () => {
    await fill("copied", [
      { value: wrapped(struct(field("id", "int32")), { id: 1 }), timestamp: Date.now() - 1000 },
      { value: wrapped(row, { id: 2, price: "BOI=", since: 20513 }), timestamp: Date.now() },
    ]);
    expect(await batch("SELECT COUNT(*), SUM(price) FROM copied")).toEqual(["2 | 12.50"]);
    expect(engine.jobs.all().at(-1)!.status.changedValues).toMatchObject([
      { count: 1, reason: expect.stringContaining("lacks the column price") },
    ]);
  });
});

test("a tombstone in a topic that is no table gives a warning", async () => {
  await fill("removed", [
    { key: "1", value: '{"id":1}' },
    { key: "1", value: null },
  ]);
  expect(await warningsOf("SELECT * FROM removed")).toContain("has tombstones");
  expect(await warningsOf("SELECT * FROM `removed$records`")).toBe("");
});
