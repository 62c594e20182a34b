// Tests the S3 connectors with the S3 server SeaweedFS, and with Python's readers of Avro and Parquet.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { arrayOf, Decimal, date, decimal, mapOf, schemaOf, struct, timestamp } from "@blumfeld/connect";
import { s3Sink, s3Source } from "@blumfeld/connectors";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { startKilledWorker } from "../../commands/compat/connect/killed-servers.ts";
import { fetchLakeReaders, type LakeServer, startLake } from "../../commands/compat/connect/lake.ts";
import { compatDir } from "../../commands/compat/runner/cache.ts";
import { mustRun } from "../../commands/compat/runner/process.ts";
import { recordMaker, startSink, startSource } from "../../support/connect/connector-lab.ts";
import { startSubject } from "../client/subject.ts";

const python = await fetchLakeReaders();
const minutes = 60_000;
const optional = { isOptional: true };

const schema = struct(
  {
    id: schemaOf("int64"),
    "a.b": schemaOf("string", optional),
    price: decimal(2),
    counts: mapOf(schemaOf("string"), schemaOf("int32", optional), optional),
    inner: struct({ at: timestamp(), day: date(), list: arrayOf(schemaOf("float64", optional)) }, optional),
    bytes: schemaOf("bytes"),
  },
  { name: "shop.Order" },
);
const full = {
  id: 9007199254740993n,
  "a.b": "😀 ü",
  price: new Decimal(-1234567890123456789n, 2),
  counts: new Map<string, number | null>([
    ["red", 1],
    ["blue", null],
  ]),
  inner: { at: new Date(1e12), day: new Date("2024-02-29"), list: [1.5, null] },
  bytes: Buffer.from("hi"),
};
const sparse = { ...full, "a.b": null, counts: null, inner: null };

describe("S3", () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-lake-test-"));
  let lake: LakeServer;
  beforeAll(async () => {
    lake = await startLake();
  }, 5 * minutes);
  afterAll(async () => {
    await lake[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  });

  test.each([
    ["AvroFormat", { "avro.codec": "deflate" }],
    ["AvroFormat", { "avro.codec": "snappy" }],
    ["ParquetFormat", { "parquet.codec": "snappy" }],
    ["ParquetFormat", { "parquet.codec": "gzip" }],
  ])("Python reads %s with %o", { timeout: 2 * minutes }, async (format, codec) => {
    const topics = `${format}-${Object.values(codec)[0]}`;
    const make = recordMaker("orders");
    const config = { ...lake.settings, ...codec, "format.class": format, "flush.size": "2", "topics.dir": topics };
    await using sink = await startSink(s3Sink, config);
    await sink.put([make(full, { schema }), make(sparse, { schema })]);
    await vi.waitFor(async () => expect((await lake.read(`${topics}/`)).size).toBe(1), { timeout: minutes });
    const [[key, bytes]] = [...(await lake.read(`${topics}/`))] as [[string, Buffer]];
    const file = join(folder, key.replaceAll("/", "-"));
    writeFileSync(file, bytes);
    const field = format === "AvroFormat" ? "a_b" : "a.b";
    const row = {
      id: "9007199254740993",
      [field]: "😀 ü",
      price: "-12345678901234567.89",
      counts: { red: "1", blue: null },
      inner: { at: "2001-09-09 01:46:40+00:00", day: "2024-02-29", list: ["1.5", null] },
      bytes: "b'hi'",
    };
    expect(JSON.parse(await mustRun(python, [join(compatDir, "connect", "read_lake.py"), file]))).toEqual([
      row,
      { ...row, [field]: null, counts: null, inner: null },
    ]);
    if (format !== "AvroFormat") return;
    await using source = await startSource(s3Source, {
      ...lake.settings,
      "format.class": format,
      "topics.dir": topics,
    });
    expect((await source.read(2)).map(({ partition, topic, value }) => ({ partition, topic, value }))).toEqual([
      { topic: "orders", partition: 0, value: full },
      { topic: "orders", partition: 0, value: sparse },
    ]);
  });

  test("every offset is in one object after worker and bucket were killed", { timeout: 8 * minutes }, async () => {
    const broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
    try {
      await using admin = new Admin({ bootstrapServers: broker.bootstrap });
      await admin.createTopic({ name: "events", partitions: 2 });
      await using producer = new Producer({ bootstrapServers: broker.bootstrap });
      const produce = (from: number): Promise<unknown> =>
        Promise.all(
          Array.from({ length: 10_000 }, (_, index) =>
            producer.send({ topic: "events", partition: index % 2, value: `{"n":${from + index}}` }),
          ),
        );
      await produce(0);
      await using worker = await startKilledWorker(broker.bootstrap, folder);
      const sink = { "connector.class": "S3Sink", topics: "events", "tasks.max": "2", "format.class": "JsonFormat" };
      await worker.put("events-lake", { ...lake.settings, ...sink, "flush.size": "250" });
      for (let round = 1; round <= 3; round++) {
        await vi.waitFor(async () => expect((await lake.read("topics/events/")).size).toBeGreaterThan(round * 5), {
          timeout: minutes,
        });
        if (round === 2) await lake.kill();
        await produce(round * 10_000);
        await worker.kill();
        await worker.start();
        if (round === 2) await lake.start();
      }
      const numbers = async (): Promise<number[]> =>
        [...(await lake.read("topics/events/")).values()]
          .flatMap((bytes) => bytes.toString().trimEnd().split("\n"))
          .map((line) => (JSON.parse(line) as { readonly n: number }).n)
          .sort((one, other) => one - other);
      const all = Array.from({ length: 40_000 }, (_, n) => n);
      await vi.waitFor(async () => expect(await numbers()).toEqual(all), { timeout: 3 * minutes, interval: 1000 });
    } finally {
      await broker.close();
    }
  });
});
