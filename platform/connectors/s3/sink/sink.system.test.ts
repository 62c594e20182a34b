import { gunzipSync } from "node:zlib";
import { type SinkRecord, schemaOf, struct } from "@blumfeld/connect";
import { plainFromJson, UnparsedJson } from "@blumfeld/connect/data";
import { seededRandom } from "@blumfeld/core/base";
import { dateFormatter, jodaTime } from "@blumfeld/core/java";
// The connector loads this module when its first task starts. It is loaded here already, so that it takes no time of the first test.
import "@blumfeld/host/remote";
import { BucketDouble } from "@blumfeld/testing/support/connect/bucket-double.ts";
import { recordMaker, startSink } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, test } from "vitest";
import { s3Sink } from "../index.ts";
import { type PartitionerOptions, partitionerFor } from "./partitioner.ts";

const orders = { topic: "orders", partition: 0 };
const hourMs = 3_600_000;

test.each([
  ["'year'=YYYY/'month'=MM/'day'=dd/'hour'=HH", "year=2026/month=03/day=09/hour=14"],
  ["yy-M-d EEE EEEE MMM h a D", "26-3-9 Mon Monday Mar 2 PM 68"],
  ["'it''s' HH:mm:ss.SSS", "it's 14:05:06.007"],
])("the path format %s", (pattern, expected) => {
  expect(dateFormatter(pattern, jodaTime)(Date.UTC(2026, 2, 9, 14, 5, 6, 7))).toBe(expected);
  expect(() => dateFormatter("hour=HH", jodaTime)).toThrow("letter o");
});

const options: PartitionerOptions = {
  kind: "time",
  fields: [],
  pathFormat: "YYYY-MM-dd HH",
  durationMs: hourMs,
  timeZone: "Europe/Berlin",
  clock: "RecordField",
  timestampField: "at",
  delimiter: "/",
};

test("a record's folder follows its time, its fields or its Kafka partition", () => {
  const make = recordMaker("orders");
  const record = make({ at: "2026-03-29T01:30:00Z", shop: { country: "de" }, open: true });
  const folder = (changes: Partial<PartitionerOptions>): string =>
    partitionerFor({ ...options, ...changes })(record, Date.UTC(2026, 0, 1)).folder;
  // The clocks in Berlin went forward at 01:00 UTC, so the record's time is 03:30 there.
  expect(folder({})).toBe("2026-03-29 03");
  expect(folder({ timeZone: "America/Sao_Paulo" })).toBe("2026-03-28 22");
  expect(folder({ clock: "Wallclock" })).toBe("2026-01-01 01");
  expect(folder({ kind: "field", fields: ["shop.country", "open"] })).toBe("shop.country=de/open=true");
  expect(folder({ kind: "default" })).toBe("partition=0");
  expect(() => folder({ timestampField: "shop" })).toThrow("no time in the field shop");
  expect(() => folder({ kind: "field", fields: ["city"] })).toThrow("no field city");
  // A record without a value has no fields, so its time is the record's own timestamp, even if the user has chosen a field for it.
  const { timestamp } = record;
  const tombstone = make(null);
  expect(partitionerFor({ ...options, kind: "field", fields: ["city"] })(tombstone, 0).timeMs).toBe(timestamp);
  expect(partitionerFor(options)(tombstone, 0).timeMs).toBe(timestamp);
});

/** The offsets in the finished objects, which have the values `{"n": OFFSET}`. */
function offsetsIn(bucket: BucketDouble): number[] {
  const lines = [...bucket.objects.values()].flatMap((bytes) => bytes.toString().trimEnd().split("\n"));
  return lines.map((line) => (JSON.parse(line) as { readonly n: number }).n).sort((one, other) => one - other);
}

test.each(Array.from({ length: 3 }, (_, seed) => seed))(
  "every offset is in exactly one object, whatever crashes and refusals happen (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    const chance = (percent: number): boolean => random.below(100) < percent;
    await using bucket = await BucketDouble.start();
    bucket.fault = () => (chance(5) ? "refused" : chance(3) ? "lost" : null);
    const make = recordMaker("orders");
    // Records whose times go forward hour by hour, with some late records of earlier hours between them.
    const records: SinkRecord[] = Array.from({ length: 400 }, (_, n) => {
      const hour = n / 50 - (chance(10) ? random.below(5) : 0);
      return { ...make({ n: BigInt(n) }), timestamp: Math.floor((1000 + hour) * hourMs) };
    });
    const config = {
      ...bucket.settings,
      "format.class": "JsonFormat",
      "flush.size": "40",
      "rotate.interval.ms": String(hourMs / 2),
      "partitioner.class": "HourlyPartitioner",
      "timestamp.extractor": "Record",
      "max.open.files.per.partition": "4",
    };
    const crashed: AsyncDisposable[] = [];
    let committed = 0;
    for (let crashes = 0; committed < 300 && crashes < 100; crashes++) {
      const lab = await startSink(s3Sink, config);
      let next = committed;
      while (next < records.length && !(crashes < 10 && chance(10))) {
        const batch = records.slice(next, next + 1 + random.below(60));
        await lab.put(batch);
        next += batch.length;
        if (chance(50)) committed = (await lab.task.preCommit!(new Map([[orders, next]]))).values().next().value!;
      }
      // A crashed task may still finish its uploads while the next one runs.
      if (crashes < 10 && chance(50)) {
        crashed.push(lab);
        continue;
      }
      await lab.put([]);
      committed = (await lab.task.preCommit!(new Map([[orders, next]]))).values().next().value!;
      await lab[Symbol.asyncDispose]();
    }
    for (const lab of crashed) await lab[Symbol.asyncDispose]();
    expect(committed).toBeGreaterThanOrEqual(300);
    const found = offsetsIn(bucket).filter((offset) => offset < committed);
    expect(found).toEqual(Array.from({ length: committed }, (_, offset) => offset));
  },
);

test("a topic that was deleted and made again is written from its first record on", async () => {
  await using bucket = await BucketDouble.start();
  const config = { ...bucket.settings, "format.class": "JsonFormat", "flush.size": "2" };
  await using lab = await startSink(s3Sink, config);
  const before = recordMaker("orders");
  const again = recordMaker("orders");
  await lab.put([0, 1, 2].map((n) => before({ n })));
  // The server refuses a request now and then, so the worker hands the same records over again. None of them is written twice.
  let requests = 0;
  bucket.fault = () => (++requests % 3 === 0 ? "refused" : null);
  await lab.put([3, 10, 11, 12, 13].map((n) => (n < 10 ? before : again)({ n })));
  await expect.poll(async () => [...(await lab.task.preCommit!(new Map([[orders, 4]]))).values()]).toEqual([4]);
  expect(offsetsIn(bucket)).toEqual([10, 11, 12, 13]);
});

test("JSON that nobody has parsed gives the same objects as its values, byte for byte", async () => {
  const texts = Array.from(
    { length: 9_000 },
    (_, n) => `{"n":${n},"shop":"${n % 2}","text":"${"Köln, 7 °C ".repeat(n % 40)}"}`,
  );
  const written = async (values: readonly unknown[]): Promise<Map<string, Buffer>> => {
    await using bucket = await BucketDouble.start();
    const make = recordMaker("orders");
    const fields = {
      "partitioner.class": "FieldPartitioner",
      "partition.field.name": "shop",
      "s3.compression.type": "gzip",
    };
    const config = { ...bucket.settings, "format.class": "JsonFormat", "flush.size": String(values.length), ...fields };
    await using lab = await startSink(s3Sink, config);
    await lab.put(values.map((value) => make(value)));
    await expect.poll(() => bucket.objects.size).toBe(2);
    return bucket.objects;
  };
  const objects = await written(texts.map(plainFromJson));
  expect(gunzipSync(objects.get("topics/orders/shop=0/orders+0+0000000000.json.gz")!).toString()).toBe(
    texts
      .filter((_, n) => n % 2 === 0)
      .map((text) => `${text}\n`)
      .join(""),
  );
  expect(await written(texts.map((text) => new UnparsedJson(Buffer.from(text), text.length)))).toEqual(objects);
});

test("objects get tags with their offsets, and are written without them if the server refuses tags", async () => {
  await using bucket = await BucketDouble.start();
  const make = recordMaker("orders");
  const config = {
    ...bucket.settings,
    "format.class": "JsonFormat",
    "flush.size": "2",
    "s3.object.tagging": "true",
    "s3.object.tagging.key.value.pairs": "team:shop",
  };
  await using lab = await startSink(s3Sink, config);
  await lab.put([1n, 2n].map((n) => make({ n })));
  await expect.poll(() => bucket.tags.size).toBe(1);
  const tags = [
    ...bucket.tags
      .get("topics/orders/partition=0/orders+0+0000000000.json")!
      .matchAll(/<Key>(\w+)<\/Key><Value>(\w+)</g),
  ];
  expect(tags.map(([, name, value]) => `${name}=${value}`)).toEqual([
    "team=shop",
    "startOffset=0",
    "endOffset=1",
    "recordCount=2",
  ]);
  bucket.fault = (request) => (request.includes("tagging") ? "refused" : null);
  await lab.put([3n, 4n].map((n) => make({ n })));
  await expect.poll(() => bucket.objects.size).toBe(2);
});

test("a large object goes in parts, and appears when it is complete", async () => {
  await using bucket = await BucketDouble.start();
  let isLost = false;
  // The response to the request that completes the upload is lost once. The library repeats the request, but the server has completed the upload and does not
  // know it any more.
  bucket.fault = (request) => {
    if (isLost || !request.startsWith("POST") || !request.includes("uploadId=")) return null;
    isLost = true;
    return "lost";
  };
  const make = recordMaker("orders");
  const config = { ...bucket.settings, "format.class": "JsonFormat", "flush.size": "3", "s3.part.size": "5242880" };
  await using lab = await startSink(s3Sink, config);
  const text = "x".repeat(6_000_000);
  await lab.put([make({ text }), make({ text })]);
  expect(bucket.objects.size).toBe(0);
  expect([...bucket.uploads.values()].map((parts) => parts.length)).toEqual([2]);
  await lab.put([make({ text: "end" })]);
  const key = "topics/orders/partition=0/orders+0+0000000000.json";
  await expect.poll(() => bucket.objects.get(key)?.length).toBe(12_000_000 + 3 + 3 * '{"text":""}\n'.length);
  await expect.poll(async () => [...(await lab.task.preCommit!(new Map([[orders, 3]]))).values()]).toEqual([3]);
});

test("keys and headers get objects of their own, and a tombstone has nothing else", async () => {
  await using bucket = await BucketDouble.start();
  const make = recordMaker("orders");
  const config = {
    ...bucket.settings,
    "format.class": "JsonFormat",
    "flush.size": "2",
    "behavior.on.null.values": "write",
    "store.kafka.keys": "true",
    "keys.format.class": "JsonFormat",
    "store.kafka.headers": "true",
    "headers.format.class": "JsonFormat",
  };
  await using lab = await startSink(s3Sink, config);
  const headers = [{ name: "from", schema: null, value: "shop" }];
  await lab.put([{ ...make({ n: 1n }, { key: "a" }), headers }, make(null, { key: "b" })]);
  await expect.poll(() => bucket.objects.size).toBe(5);
  expect(Object.fromEntries([...bucket.objects].map(([key, bytes]) => [key.slice(14), bytes.toString()]))).toEqual({
    "partition=0/orders+0+0000000000.json": '{"n":1}\n',
    "partition=0/orders+0+0000000000.keys.json": '"a"\n',
    "partition=0/orders+0+0000000000.headers.json": '[{"key":"from","value":"shop"}]\n',
    "tombstone/orders+0+0000000001.keys.json": '"b"\n',
    "tombstone/orders+0+0000000001.headers.json": "[]\n",
  });
});

test("a record that does not fit goes to the dead letter queue, and leaves no trace in the object", async () => {
  await using bucket = await BucketDouble.start();
  const make = recordMaker("orders");
  const schema = struct({ n: schemaOf("int32") });
  const config = { ...bucket.settings, "format.class": "ParquetFormat", "flush.size": "2" };
  await using lab = await startSink(s3Sink, config, { hasDeadLetters: true });
  await lab.put([
    make({ n: 1 }, { schema }),
    make({ n: null }, { schema }),
    make({ n: 3n }),
    make({ n: 4 }, { schema }),
  ]);
  expect(lab.reported.map(({ message }) => message)).toEqual([
    "the record orders-0 at offset 1 has null for a int32 that is neither optional nor has a default",
    "the record orders-0 at offset 2 has no schema, which Parquet needs; use a converter with schemas, or JsonFormat",
  ]);
  await expect.poll(() => bucket.objects.size).toBe(1);
});

test.each(["AvroFormat", "ParquetFormat"])(
  "%s: a field that a transform has cast is written by its type",
  async (format) => {
    await using bucket = await BucketDouble.start();
    const make = recordMaker("orders");
    // The transform Cast changes the type, and leaves the name of the logical type in the schema.
    const schema = struct({ day: schemaOf("string", { name: "org.apache.kafka.connect.data.Date", version: 1 }) });
    const config = { ...bucket.settings, "format.class": format, "flush.size": "1", "parquet.codec": "none" };
    await using lab = await startSink(s3Sink, config);
    await lab.put([make({ day: "2024-02-29" }, { schema })]);
    await expect.poll(() => bucket.objects.size).toBe(1);
    expect([...bucket.objects.values()][0]!.includes("2024-02-29")).toBe(true);
  },
);

test("wrong settings are all named at once", async () => {
  const wrong = {
    "s3.bucket.name": "lake",
    "flush.size": "1",
    "format.class": "CsvFormat",
    timezone: "Mars/Base",
    "partitioner.class": "TimeBasedPartitioner",
    "path.format": "year=YYYY",
    "aws.access.key.id": "me",
  };
  await expect(startSink(s3Sink, wrong)).rejects.toThrow(
    /secret\.access\.key is missing.*\n.*CsvFormat is not known.*\n.*Mars.*\n.*duration\.ms is missing.*\n.*letter r/,
  );
});

test("a task starts with the permission to write alone, but not with a wrong key", async () => {
  await using bucket = await BucketDouble.start();
  bucket.mayList = false;
  const config = { ...bucket.settings, "format.class": "JsonFormat", "flush.size": "1" };
  await using _lab = await startSink(s3Sink, config);
  await using refusing = await startHttpServer((_, response) => {
    response.writeHead(403).end("<Error><Code>InvalidAccessKeyId</Code></Error>");
  });
  await expect(startSink(s3Sink, { ...config, "store.url": refusing.url })).rejects.toThrow("InvalidAccessKeyId");
});
