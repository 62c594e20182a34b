// Tests what the sink's task writes when MongoDB refuses documents, loses connections or changes its primary.
import { type Config, RecordFailure, RetriableError } from "@blumfeld/connect";
import { recordMaker, startSink } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { type Document, MongoServerError } from "mongodb";
import { expect, onTestFinished, test } from "vitest";
import { mongoSink } from "../index.ts";
import { type Fault, MongodbDouble } from "../test-support/mongodb-double.ts";

const isWrite = (command: Document): boolean => command.writeConcern !== undefined;
const valid = (...ids: number[]) => ids.map((_id) => ({ _id }));
const invalid = (_id: number) => ({ _id, isInvalid: true });

async function setUp(config: Config = {}, { hasDeadLetters = false, uriOptions = "" } = {}) {
  const server = await MongodbDouble.start();
  onTestFinished(() => server[Symbol.asyncDispose]());
  const all = { "connection.uri": server.uri + uriOptions, database: "shop", ...config };
  const sink = await startSink(mongoSink, all, { hasDeadLetters });
  onTestFinished(async () => sink[Symbol.asyncDispose]());
  const record = recordMaker("orders");
  const recordsOf = (values: readonly unknown[]) => values.map((value) => record(value));
  const ids = (collection = "orders") => server.documents(`shop.${collection}`).map(({ _id }) => _id);
  const reportedOffsets = () => sink.reported.map((report) => report.record.offset);
  return { server, sink, record, recordsOf, ids, reportedOffsets };
}

const mixed = [invalid(0), ...valid(1), invalid(2), invalid(3), ...valid(4, 5), "no document", ...valid(7), invalid(8)];

test.each(["0", "3"])(
  "with max.batch.size=%s, each refused record is reported and all others are written",
  async (size) => {
    const { ids, recordsOf, reportedOffsets, sink } = await setUp({ "max.batch.size": size }, { hasDeadLetters: true });
    await sink.put(recordsOf(mixed));
    expect(ids()).toEqual([1, 4, 5, 7]);
    expect(reportedOffsets().sort()).toEqual([0, 2, 3, 6, 8]);
    expect(sink.reported.at(-1)?.message).toMatch(/offset 8 of orders-0 .*Document failed validation/);
  },
);

test("errors.tolerance=all skips refused records without a dead letter queue too", async () => {
  const { ids, recordsOf, sink } = await setUp({ "errors.tolerance": "all" });
  await sink.put(recordsOf(mixed));
  expect(ids()).toEqual([1, 4, 5, 7]);
});

test("without tolerance a refused document fails the task, and nothing after it is written", async () => {
  const { ids, recordsOf, sink } = await setUp();
  await expect(sink.task.put(recordsOf([...valid(0), invalid(1), ...valid(2)]))).rejects.toThrow(RecordFailure);
  expect(ids()).toEqual([0]);
});

const notPrimary = { code: 10_107, errmsg: "not primary" };

test.each<Fault>([
  "request lost",
  "response lost",
  { ok: 0, ...notPrimary },
  { ok: 1, writeErrors: [{ index: 0, ...notPrimary }] },
  { ok: 1, writeConcernError: { code: 64, errmsg: "waiting for replication timed out" } },
])("after %j the unfinished batches are sent again, with the same generated ids", async (fault) => {
  const { recordsOf, reportedOffsets, server, sink } = await setUp({ "max.batch.size": "2" }, { hasDeadLetters: true });
  const records = recordsOf([{ isInvalid: true }, { n: 1 }, { n: 2 }, { n: 3 }, { n: 4 }]);
  server.failOnce(isWrite, fault, 3);
  await expect(sink.task.put(records)).rejects.toThrow(RetriableError);
  await sink.task.put(records);
  expect(server.commands[3]?.updates).toEqual(server.commands[2]?.updates);
  const written = new Map(server.documents("shop.orders").map(({ _id, n }) => [String(_id), n]));
  expect([[...written.values()], reportedOffsets()]).toEqual([[1, 2, 3, 4], [0]]);
});

test.each([
  { ok: 0, code: 13, errmsg: "not authorized" },
  { ok: 1, writeConcernError: { code: 100, errmsg: "not enough members" } },
])("%j fails the task, and no record is taken for invalid", async (reply) => {
  const { recordsOf, reportedOffsets, server, sink } = await setUp({}, { hasDeadLetters: true });
  server.failOnce(isWrite, reply);
  await expect(sink.task.put(recordsOf(valid(0)))).rejects.toThrow(MongoServerError);
  expect(reportedOffsets()).toEqual([]);
});

test("writes and deletes keep their order, and each topic has its collection", async () => {
  const { ids, record, server, sink } = await setUp({
    "document.id.strategy": "com.mongodb.kafka.connect.sink.processor.id.strategy.ProvidedInKeyStrategy",
    "delete.on.null.values": "true",
    "topic.override.returns.collection": "refunds",
  });
  const write = (_id: number, value: Document | null) => record(value, { key: { _id } });
  const other = { ...write(3, {}), topic: "returns" };
  await sink.put([write(1, { n: 1 }), write(1, null), write(1, { n: 2 }), other, write(2, {}), write(2, null)]);
  expect([server.documents("shop.orders"), ids("refunds")]).toEqual([[{ _id: 1, n: 2 }], [3]]);
});

const inserting = {
  "writemodel.strategy": "com.mongodb.kafka.connect.sink.writemodel.strategy.InsertOneDefaultStrategy",
};

test("inserts whose response was lost are not refused as duplicates, unlike another document with the id", async () => {
  const { ids, recordsOf, reportedOffsets, server, sink } = await setUp(inserting, { hasDeadLetters: true });
  server.write("shop.orders", "c", { by: "another" });
  server.failOnce(isWrite, "response lost");
  const records = recordsOf([..."abcd"].map((_id) => ({ by: "the sink", _id })));
  await expect(sink.task.put(records)).rejects.toThrow(RetriableError);
  await sink.put(records);
  expect([ids(), reportedOffsets()]).toEqual([[..."cabd"], [2]]);
});

test("an insert of an id that exists is refused, and the next one is written", async () => {
  const { ids, recordsOf, reportedOffsets, sink } = await setUp(inserting, { hasDeadLetters: true });
  await sink.put(recordsOf(valid(1, 1, 2)));
  expect([ids(), reportedOffsets()]).toEqual([[1, 2], [1]]);
});

test.each([
  ["2", 5, [2, 2, 1]],
  ["0", 1001, [1000, 1]],
])("max.batch.size=%s divides %i records into commands of %j", async (size, count, sizes) => {
  const { recordsOf, server, sink } = await setUp({ "max.batch.size": size });
  await sink.put(recordsOf(valid(...Array(count).keys())));
  expect(server.commands.map(({ updates }) => updates.length)).toEqual(sizes);
});

test.each([
  ["", { w: "majority" }],
  ["&w=2&journal=true&wtimeoutMS=500", { w: 2, j: true, wtimeout: 500 }],
])("the write concern for the options %j is %j", async (uriOptions, writeConcern) => {
  const { recordsOf, server, sink } = await setUp({}, { uriOptions });
  await sink.put(recordsOf(valid(1)));
  expect(server.commands[0]?.writeConcern).toEqual(writeConcern);
});

test("a task that starts while MongoDB is unavailable waits for it", async () => {
  const { ids, recordsOf, server, sink } = await setUp({}, { uriOptions: "&serverSelectionTimeoutMS=200" });
  const records = recordsOf(valid(1));
  server.isDown = true;
  await expect(sink.task.put(records)).rejects.toThrow(RetriableError);
  server.isDown = false;
  await sink.put(records);
  expect(ids()).toEqual([1]);
});

test("a task that is stopped writes no more", async () => {
  const { ids, recordsOf, sink } = await setUp();
  await sink.put(recordsOf(valid(1)));
  await sink.task.stop?.();
  await expect(sink.task.put(recordsOf(valid(2)))).rejects.toThrow();
  expect(ids()).toEqual([1]);
});

test("a sink connects before it has records", async () => {
  const { server, sink } = await setUp({}, { uriOptions: "&serverSelectionTimeoutMS=50" });
  server.isDown = true;
  await expect(sink.task.put([])).rejects.toThrow(RetriableError);
});
