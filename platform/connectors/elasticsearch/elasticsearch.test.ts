import { RetriableError, type SinkRecord, schemaOf, struct } from "@blumfeld/connect";
import { plainFromJson, UnparsedJson } from "@blumfeld/connect/data";
import { recordMaker, silentLogger, startSink } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { SearchDouble } from "@blumfeld/testing/support/connect/search-double.ts";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { fateOf } from "./answer.ts";
import { BulkQueue } from "./bulk-queue.ts";
import { elasticsearchSink, openSearchSink } from "./index.ts";
import { OperationMaker, UnfitRecord } from "./operation.ts";
import type { DocumentOptions } from "./options.ts";

const documents: DocumentOptions = {
  isKeyIgnored: () => false,
  isSchemaIgnored: () => false,
  keylessId: "place",
  hasClusterIds: false,
  isMapCompact: true,
  isUpsert: false,
  onNull: "delete",
  versionHeader: null,
  indices: new Map(),
  dataStream: null,
};
const maker = (options: Partial<DocumentOptions> = {}): OperationMaker =>
  new OperationMaker({ ...documents, ...options });
const linesOf = (record: SinkRecord, options: Partial<DocumentOptions> = {}): unknown[] =>
  (maker(options).operationFor(record)?.lines ?? "")
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));

test("a record becomes the lines of a bulk request", () => {
  const make = recordMaker("_Orders");
  const versioned = { _index: "orders", _id: "7", version: 0, version_type: "external" };
  expect(linesOf(make({ a: 1n }, { key: 7n }))).toEqual([{ index: versioned }, { a: 1 }]);
  expect(linesOf(make(null, { key: 7n }))).toEqual([{ delete: { ...versioned, version: 1 } }]);
  expect(linesOf(make(null, { key: 7n }), { onNull: "ignore" })).toEqual([]);
  expect(linesOf(make({ a: 1n }), { isKeyIgnored: () => true })).toEqual([
    { index: { _index: "orders", _id: "_Orders+0+3" } },
    { a: 1 },
  ]);
  expect(linesOf(make({ a: 1n }, { key: "k" }), { isUpsert: true })).toEqual([
    { update: { _index: "orders", _id: "k", retry_on_conflict: 5 } },
    { doc: { a: 1 }, doc_as_upsert: true },
  ]);
  expect(linesOf(make({ a: 1n }, { key: "k" }), { hasClusterIds: true })).toEqual([
    { index: { _index: "orders" } },
    { a: 1 },
  ]);
  const dataStream = { name: "logs-shop-$" + "{topic}", timestampFields: ["at"] };
  expect(linesOf(make({ at: 5n }), { dataStream })).toEqual([
    { create: { _index: "logs-shop-_orders", _id: "_Orders+0+6" } },
    { "@timestamp": 5, at: 5 },
  ]);
  const own = { ...dataStream, timestampFields: ["@timestamp"] };
  const lines = maker({ dataStream: own }).operationFor(make({ "@timestamp": 5n }))!.lines;
  expect(lines.split("\n")[1]).toBe('{"@timestamp":5}');
});

test("a document for a data stream has one field @timestamp, whatever the record has", () => {
  const make = recordMaker("t");
  const dataStream = { name: "logs-shop-x", timestampFields: ["at"] };
  const optional = schemaOf("int64", { isOptional: true });
  const schema = struct({ at: schemaOf("int64"), "@timestamp": optional });
  const documentOf = (record: SinkRecord): string => maker({ dataStream }).operationFor(record)!.lines.split("\n")[1]!;
  const expected = '{"@timestamp":5,"at":5}';
  expect(documentOf(make({ "@timestamp": 9n, at: 5n }))).toBe(expected);
  expect(documentOf(make({ "@timestamp": null, at: 5n }, { schema }))).toBe(expected);
  expect(documentOf(make({ at: 5n }, { schema }))).toBe(expected);
  const text = '{"at":5,"@timestamp":9}';
  expect(documentOf(make(new UnparsedJson(Buffer.from(text), text.length)))).toBe(expected);
});

test("JSON that nobody has parsed becomes the same lines as its value", () => {
  const make = recordMaker("t");
  const text = '{"at":5,"tags":["a"],"size":3.0}';
  const dataStream = { name: "logs-shop-x", timestampFields: ["at"] };
  for (const options of [{}, { isUpsert: true }, { isMapCompact: false }, { dataStream }]) {
    const record = make(plainFromJson(text), { key: "k" });
    const unparsed = { ...record, value: new UnparsedJson(Buffer.from(text), text.length) };
    const expected = maker(options).operationFor(record)!.lines;
    expect(expected).toContain("3.0");
    expect(maker(options).operationFor(unparsed)!.lines).toBe(expected);
  }
  const list = make(new UnparsedJson(Buffer.from("[1]"), 3), { key: "k" });
  expect(() => maker().operationFor(list)).toThrow("is not an object");
});

test.each([
  ["no key", recordMaker("t")({ a: 1n }), "has no key"],
  ["a key with fields", recordMaker("t")({ a: 1n }, { key: { id: 1n } }), "ExtractField"],
  ["a key that is too long", recordMaker("t")({ a: 1n }, { key: "x".repeat(513) }), "513 bytes"],
  ["a value that is no object", recordMaker("t")("text", { key: "k", schema: schemaOf("string") }), "is not an object"],
])("a record with %s is no document", (_, record, message) => {
  expect(() => maker().operationFor(record)).toThrow(UnfitRecord);
  expect(() => maker().operationFor(record)).toThrow(message);
});

test("each answer to an operation has a consequence", () => {
  const index = { kind: "index", isVersioned: true } as const;
  const update = { kind: "update", isVersioned: false } as const;
  const closed = { type: "index_closed_exception" };
  expect(fateOf(index, { status: 201 })).toBe("written");
  expect(fateOf(index, { status: 409 })).toBe("written");
  expect(fateOf(update, { status: 409 })).toBe("retry");
  expect(fateOf({ kind: "delete", isVersioned: true }, { status: 404 })).toBe("written");
  expect(fateOf(index, { status: 429 })).toBe("retry");
  expect(fateOf(index, { status: 400, error: closed })).toBe("retry");
  expect(fateOf(index, { status: 400, error: { type: "mapper_parsing_exception" } })).toBe("refused");
  expect(fateOf(index, { status: 403 })).toBe("failed");
});

test("a document's operations overtake each other only if they have versions and delete nothing", () => {
  const make = recordMaker("t");
  const limits = { requestRecordsMax: 1, requestBytesMax: 1000, requestsMax: 9, lingerMs: 0 };
  const taken = (options: Partial<DocumentOptions>, values: readonly unknown[]): number => {
    const queue = new BulkQueue(limits);
    for (const value of values) queue.add(maker(options).operationFor(make(value, { key: "same" }))!, 0);
    let count = 0;
    while (queue.take(0) !== null) count++;
    return count;
  };
  expect(taken({}, [{}, {}, {}])).toBe(3);
  expect(taken({}, [{}, {}, null, {}])).toBe(2);
  expect(taken({ isUpsert: true }, [{}, {}])).toBe(1);
});

const config = { "linger.ms": "0", "retry.backoff.ms": "1", "schema.ignore": "true" };

test.each(["INSERT", "UPSERT"])(
  "after refusals, lost connections and busy answers the index equals the topic, with %s",
  async (method) => {
    await using double = await SearchDouble.start();
    const make = recordMaker("t");
    const records = Array.from({ length: 600 }, (_, index) => make({ n: BigInt(index) }, { key: `k${index % 40}` }));
    double.faults.push({ status: 503 }, "close", { items: { 0: 429, 3: 503 } }, { status: 429 }, { items: { 5: 429 } });
    await using lab = await startSink(elasticsearchSink, {
      ...config,
      "connection.url": double.url,
      "batch.size": "30",
      "write.method": method,
    });
    await lab.put(records);
    const last = Object.fromEntries(
      records.map(({ key, value }) => [`t/${key}`, { n: Number((value as { n: bigint }).n) }]),
    );
    expect(Object.fromEntries(double.documents)).toEqual(last);
  },
);

test("only the offsets before the first unwritten record may be committed", async () => {
  await using double = await SearchDouble.start();
  const make = recordMaker("t");
  const partition = { topic: "t", partition: 0 };
  await using lab = await startSink(elasticsearchSink, {
    ...config,
    "connection.url": double.url,
    "batch.size": "10",
    "retry.backoff.ms": "60000",
  });
  double.faults.push({ items: { 4: 429 } });
  await lab.task.put(Array.from({ length: 10 }, (_, index) => make({}, { key: `${index}` })));
  await expect.poll(() => double.requests.length).toBe(1);
  const committed = async (): Promise<number> =>
    (await lab.task.preCommit!(new Map([[partition, 10]]))).get(partition)!;
  await expect.poll(committed).toBe(4);
});

test("the record that fails the task is not committed, so that it is read again once the index takes it", async () => {
  await using double = await SearchDouble.start();
  const make = recordMaker("t");
  const partition = { topic: "t", partition: 0 };
  double.faults.push({ items: { 1: 400 } });
  await using lab = await startSink(elasticsearchSink, { ...config, "connection.url": double.url });
  await lab.task.put(["a", "b", "c"].map((key) => make({}, { key })));
  await expect(lab.task.flush!()).rejects.toThrow("refuses the record t-0 at offset 1");
  expect([...(await lab.task.preCommit!(new Map([[partition, 3]]))).values()]).toEqual([1]);
});

test("records of a partition that went to another task are not sent again", async () => {
  await using double = await SearchDouble.start();
  const make = recordMaker("t");
  const own = { ...config, "connection.url": double.url, "write.method": "UPSERT", "retry.backoff.ms": "60000" };
  double.faults.push({ items: { 0: 429 } });
  const warn = vi.spyOn(silentLogger, "warn");
  onTestFinished(() => warn.mockRestore());
  await using lab = await startSink(elasticsearchSink, own);
  await lab.task.put([make({ n: 1n }, { key: "a" })]);
  await expect.poll(() => double.requests.length).toBe(1);
  // Wait until the task is in the pause before its next attempt to write the document.
  await expect.poll(() => warn.mock.calls.flat()).toContain("documents are sent again");
  await lab.task.close!([{ topic: "t", partition: 0 }]);
  await lab.task.flush!();
  expect([double.requests.length, double.documents.size]).toEqual([1, 0]);
});

test("a cluster that was away and then wants smaller requests is back", async () => {
  await using double = await SearchDouble.start();
  const make = recordMaker("t");
  double.faults.push({ status: 503 }, { status: 413 });
  await using lab = await startSink(elasticsearchSink, { ...config, "connection.url": double.url, "max.retries": "0" });
  await lab.put(["a", "b"].map((key) => make({}, { key }))).catch(() => {});
  await expect.poll(() => double.documents.size).toBe(2);
  await lab.task.put([]);
});

test("a refused document fails the task, or goes to the dead letter queue", async () => {
  await using double = await SearchDouble.start();
  const make = recordMaker("t");
  const own = { ...config, "connection.url": double.url };
  double.faults.push({ items: { 1: 400 } }, { items: { 1: 400 } });
  await using strict = await startSink(elasticsearchSink, own, { hasDeadLetters: true });
  await expect(strict.put([make({}, { key: "a" }), make({}, { key: "b" })])).rejects.toThrow(
    "the index t refuses the record t-0 at offset 1: error_400: by script",
  );
  await using lax = await startSink(
    openSearchSink,
    { ...own, "behavior.on.malformed.documents": "warn" },
    { hasDeadLetters: true },
  );
  await lax.put([make({}, { key: "a" }), make({}, { key: "b" })]);
  expect(lax.reported.map(({ record }) => record.offset)).toEqual([3]);
});

test("wrong settings are all named at once", async () => {
  const wrong = {
    "connection.url": "ftp://x",
    "connection.username": "me",
    "data.stream.type": "logs",
    "write.method": "UPSERT",
  };
  await expect(startSink(elasticsearchSink, wrong)).rejects.toThrow(
    /connection\.url=ftp.*\n.*connection\.password is missing.*\n.*data\.stream\.dataset is missing.*\n.*write\.method=UPSERT/,
  );
});

test("nulls become the defaults of their schema, as in the Java connector", () => {
  const schema = struct({ a: schemaOf("int32", { defaultValue: 5 }), b: schemaOf("string", { isOptional: true }) });
  expect(linesOf(recordMaker("t")({ a: null, b: null }, { key: "k", schema }))[1]).toEqual({ a: 5, b: null });
});

test("a login in connection.url is used, and no error shows it", async () => {
  const logins = new Set<string | undefined>();
  await using server = await startHttpServer(({ headers }, response) => {
    logins.add(headers.authorization);
    response.end('{"errors":false,"items":[]}');
  });
  const url = server.url.replace("//", "//me:s3%40cret@");
  await using sink = await startSink(elasticsearchSink, { "connection.url": url, "key.ignore": "true" });
  await sink.put([recordMaker("t")({ a: 1n })]);
  await sink.task.flush!();
  expect([...logins]).toEqual([`Basic ${btoa("me:s3@cret")}`]);
  await expect(startSink(elasticsearchSink, { "connection.url": "http://me:s3cret@127.0.0.1:port" })).rejects.toThrow(
    "connection.url=http://[hidden]@127.0.0.1:port is not a valid address",
  );
});

test("an answer to a whole request says nothing about a document, unless the cluster names one", async () => {
  await using double = await SearchDouble.start();
  const make = recordMaker("t");
  const own = {
    "connection.url": double.url,
    "behavior.on.null.values": "delete",
    "behavior.on.malformed.documents": "warn",
  };
  await using lab = await startSink(elasticsearchSink, { ...own, "retry.backoff.ms": "1" }, { hasDeadLetters: true });
  const pages = [200, 302, 400, 401, 403, 404, 409, 413, 502].map((status) => ({ status }));
  const parameter = '{"error":{"type":"illegal_argument_exception","reason":"unrecognized parameter"}}';
  for (const fault of [...pages, { status: 200, body: "{}" }, { status: 400, body: parameter }]) {
    double.faults.push(fault);
    await lab.put([make({}, { key: "a" })]);
    expect([...double.documents.keys()], JSON.stringify(fault)).toEqual(["t/a"]);
    double.faults.push(fault);
    await lab.put([make(null, { key: "a" })]);
    expect([...double.documents.keys()], JSON.stringify(fault)).toEqual([]);
  }
  expect(lab.reported).toEqual([]);
  const tooLong = {
    status: 400,
    body: '{"error":{"type":"action_request_validation_exception","reason":"id is too long"}}',
  };
  double.faults.push(tooLong, tooLong);
  await lab.put(["long", "b"].map((key) => make({}, { key })));
  expect([lab.reported.map(({ record }) => record.key), [...double.documents.keys()]]).toEqual([["long"], ["t/b"]]);
});

test("a proxy's answers about an index are not taken for the cluster's", async () => {
  const statuses = [404, 404, 404, 200, 403, 403, 404];
  const created: string[] = [];
  await using server = await startHttpServer(({ method, url }, response) => {
    const status = statuses.shift();
    if (status !== undefined) return void response.writeHead(status).end("<html>no route</html>");
    if (method === "PUT") created.push(url!);
    response.end('{"errors":false,"items":[{"index":{"status":201}}]}');
  });
  await using sink = await startSink(elasticsearchSink, { "connection.url": server.url, "retry.backoff.ms": "1" });
  await sink.put([recordMaker("t")({}, { key: "a" })]);
  expect(created).toEqual(["/t"]);
});

test("a null stays null in a field that has a default", () => {
  const schema = struct({ a: schemaOf("int32", { isOptional: true, defaultValue: 5 }) });
  expect(linesOf(recordMaker("t")({ a: null }, { key: "k", schema }))[1]).toEqual({ a: null });
});

test("later documents wait for a request that has failed as a whole", async () => {
  await using double = await SearchDouble.start();
  const make = recordMaker("t");
  double.faults.push({ status: 404 }, { status: 404 }, { status: 404 });
  await using lab = await startSink(elasticsearchSink, { "connection.url": double.url, "retry.backoff.ms": "40" });
  await lab.task.put([make({}, { key: "a" })]);
  await expect.poll(() => double.faults.length, { interval: 5 }).toBeLessThan(2);
  await lab.put([make({}, { key: "b" })]);
  expect(double.requests).toEqual([["a"], ["b"]]);
});

test("a task fails if TLS works with none of its nodes", async () => {
  await using server = await startHttpServer((_, response) => void response.end());
  const url = server.url.replace("http:", "https:");
  const config = {
    "connection.url": `${url}/a,${url}/b`,
    "key.ignore": "true",
    "schema.ignore": "true",
    "retry.backoff.ms": "1",
  };
  await using sink = await startSink(elasticsearchSink, config);
  await expect(sink.put([recordMaker("t")({ a: 1n })]).then(() => sink.task.flush!())).rejects.toThrow(/SSL|EPROTO/);
});

test("an idle sink tries its login until it has worked once", async () => {
  const statuses = [401, 403, 401];
  await using server = await startHttpServer((_, response) => void response.writeHead(statuses.shift()!).end());
  await using sink = await startSink(elasticsearchSink, { "connection.url": server.url });
  await expect(sink.task.put([])).rejects.toThrow("refuses the login");
  await sink.task.put([]);
  await sink.task.put([]);
  expect(statuses).toEqual([401]);
});

test("an idle sink waits for a cluster that does not respond, unless its retries are limited", async () => {
  await using server = await startHttpServer((_, response) => void response.destroy());
  await using sink = await startSink(elasticsearchSink, { "connection.url": server.url });
  await expect(sink.task.put([])).rejects.toThrow(RetriableError);
  await using limited = await startSink(elasticsearchSink, { "connection.url": server.url, "max.retries": "1" });
  await limited.task.put([]);
});
