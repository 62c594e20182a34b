import { gzipSync } from "node:zlib";
import {
  Decimal,
  decimal,
  mapOf,
  type Schema,
  type SourceRecord,
  schemaOf,
  struct,
  timestamp,
} from "@blumfeld/connect";
// The connector loads this module when its first task starts. It is loaded here already, so that it takes no time of the first test.
import "@blumfeld/host/remote";
import { BucketDouble } from "@blumfeld/testing/support/connect/bucket-double.ts";
import { recordMaker, startSink, startSource } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, test } from "vitest";
import { s3Sink, s3Source } from "../index.ts";
import { backupNames, taskOf } from "./object-names.ts";

const names = backupNames({ topicsFolder: "topics", folderDelimiter: "/", fileDelimiter: "+", extension: ".json" });

test("the name of a backup's object tells its topic, partition and series", () => {
  expect(names("topics/orders/partition=3/orders+3+0000000042.json.gz")).toEqual({
    series: "topics/orders/partition=3/orders+3+",
    order: "0000000000000000042.json.gz",
    topic: "orders",
    partition: 3,
  });
  const others = ["orders+3+0000000042.avro", "orders+3+0000000042.keys.json", "orders+3+00x.json", "readme.json"];
  for (const name of others) expect(names(`topics/orders/partition=3/${name}`)).toBeNull();
});

test("every series belongs to one task", () => {
  const tasks = Array.from({ length: 100 }, (_, number) => taskOf(`topics/orders/partition=${number}/`, 3));
  expect(new Set(tasks)).toEqual(new Set([0, 1, 2]));
});

const valuesOf = (records: readonly SourceRecord[]): unknown[] =>
  records.map(({ topic, value }) => `${topic} ${value}`);

test("a source goes on after its last record, and finds new objects", async () => {
  await using bucket = await BucketDouble.start();
  const config = {
    ...bucket.settings,
    "format.class": "StringFormat",
    mode: "GENERIC",
    "topics.dir": "logs",
    "topic.regex.list": "web:.*/web/.*,other:.*\\.txt",
    "s3.poll.interval.ms": "1",
  };
  bucket.objects.set("logs/web/1.txt.gz", gzipSync("one\r\ntwo\n\nfour"));
  bucket.objects.set("logs/a.txt", Buffer.from("five\n"));
  bucket.objects.set("logs/a.csv", Buffer.from("not read\n"));
  let stored: SourceRecord;
  {
    await using source = await startSource(s3Source, config);
    const records = await source.read(5);
    expect(valuesOf(records)).toEqual(["other five", "web one", "web two", "web ", "web four"]);
    stored = records[2]!;
    const nowMs = Date.now();
    bucket.objects.set("logs/web/2.txt", Buffer.from("six"));
    expect(valuesOf(await source.read(1, 100))).toEqual(["web six"]);
    expect(source.task.completeUpToMs!()).toBeGreaterThanOrEqual(nowMs);
    expect(source.task.pollIntervalMs).toBe(1);
  }
  const offsets = [{ partition: stored.sourcePartition, offset: stored.sourceOffset }];
  await using source = await startSource(s3Source, config, offsets);
  expect(valuesOf(await source.read(4))).toEqual(["other five", "web ", "web four", "web six"]);
});

test("a backup is read in the order of its offsets, also when they get another digit", async () => {
  await using bucket = await BucketDouble.start();
  const add = (offset: number, text: string): void =>
    void bucket.objects.set(`topics/orders/partition=0/orders+0+${offset}.json`, Buffer.from(`${text}\n`));
  add(9_999_999_998, "1");
  add(10_000_000_001, "2");
  const config = { ...bucket.settings, "format.class": "JsonFormat", "s3.poll.interval.ms": "1" };
  await using source = await startSource(s3Source, config);
  expect(valuesOf(await source.read(2))).toEqual(["orders 1", "orders 2"]);
  add(10_000_000_002, "3");
  expect(valuesOf(await source.read(1, 100))).toEqual(["orders 3"]);
});

test("an object is read again when its transfer breaks off", async () => {
  await using bucket = await BucketDouble.start();
  bucket.objects.set("topics/orders/partition=0/orders+0+0000000000.json", Buffer.from("1\n2\n3\n"));
  let breaks = 1;
  bucket.fault = (request) => (request.includes("orders%2B0") && breaks-- > 0 ? "half" : null);
  await using source = await startSource(s3Source, { ...bucket.settings, "format.class": "JsonFormat" });
  expect(valuesOf(await source.read(3))).toEqual(["orders 1", "orders 2", "orders 3"]);
  expect(breaks).toBeLessThan(0);
});

test("Avro's objects bring back the records that were written, whatever their fields are called", async () => {
  await using bucket = await BucketDouble.start();
  const item = (field: string): Schema => struct({ [field]: schemaOf("int64") }, { name: "shop.Item" });
  const schema = struct(
    {
      "first name": schemaOf("string"),
      "first-name": schemaOf("string", { isOptional: true }),
      price: decimal(2),
      at: timestamp(),
      // Avro does not allow two structs with the same name (`one` and `other`), and has no maps whose keys are not strings (`sizes` and `weights`). These
      // fields must come back unchanged all the same.
      one: item("1st"),
      other: item("n"),
      sizes: mapOf(schemaOf("int32"), schemaOf("string")),
      weights: mapOf(schemaOf("int32"), schemaOf("float64")),
    },
    { name: "shop.Order-Line", version: 3 },
  );
  const value = {
    "first name": "Ada",
    "first-name": null,
    price: new Decimal(1050n, 2),
    at: new Date(5),
    one: { "1st": 2n ** 60n },
    other: { n: 1n },
    sizes: new Map([[1, "S"]]),
    weights: new Map([[2, 0.5]]),
  };
  const config = { ...bucket.settings, "format.class": "AvroFormat" };
  {
    await using sink = await startSink(s3Sink, { ...config, "flush.size": "1" });
    await sink.put([recordMaker("orders")(value, { schema })]);
    await expect.poll(() => bucket.objects.size).toBe(1);
  }
  await using source = await startSource(s3Source, config);
  const [read] = await source.read(1);
  expect(read!.value).toEqual(value);
  expect(read!.valueSchema).toMatchObject({ name: "shop.Order-Line", version: 3 });
  const names = (own: Schema | null): unknown => own!.fields!.map((field) => [field.name, field.schema.name]);
  expect(names(read!.valueSchema)).toEqual(names(schema));
});

test("an object of another format is named", async () => {
  await using bucket = await BucketDouble.start();
  bucket.objects.set("topics/orders/partition=0/orders+0+0000000000.avro", Buffer.from("no Avro"));
  await using source = await startSource(s3Source, { ...bucket.settings, "format.class": "AvroFormat" });
  await expect(source.read(1)).rejects.toThrow("orders+0+0000000000.avro is not an Avro container file");
});

test("a proxy's page is taken neither for a stored object nor for an object's content", async () => {
  await using bucket = await BucketDouble.start();
  const pages = [/^PUT/, /^GET .*\.json/];
  bucket.fault = (request) => (pages[0]?.test(request) === true && pages.shift() ? "page" : null);
  const config = { ...bucket.settings, "format.class": "JsonFormat" };
  await using sink = await startSink(s3Sink, { ...config, "flush.size": "1" });
  await sink.put([recordMaker("t")("a")]);
  await expect.poll(() => sink.put([]).then(() => bucket.objects.size)).toBe(1);
  await using source = await startSource(s3Source, config);
  expect(valuesOf(await source.read(1))).toEqual(["t a"]);
  expect(pages).toEqual([]);
});
