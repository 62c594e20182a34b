import { offsetCopiesTopic, offsetCopyAgeMsMax } from "@blumfeld/core/model";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { startCluster, type TestCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Admin } from "../admin/admin.ts";
import { KafkaError, ofTopic } from "../base/errors.ts";
import type { Subscription } from "../consumer/group/subscription.ts";
import { TransactionError } from "../producer/transaction-error.ts";
import { WorkerOffsets } from "./worker-offsets.ts";

const orders = { topic: "orders", partition: 0 };
const topic = offsetCopiesTopic("mail");
let cluster: TestCluster;

beforeEach(async () => {
  cluster = await startCluster();
  await cluster.admin().createTopic({ name: "orders" });
  await cluster.producer().send(["a", "b", "c"].map((value) => ({ ...orders, value })));
});
afterEach(async () => {
  vi.restoreAllMocks();
  await cluster.close();
});

/** Runs a worker for one message. */
async function work({ hasRetry = true, topics = ["orders"] as Subscription } = {}) {
  const logger = lineLogger();
  const consumer = cluster.consumer({ groupId: "mail", autoOffsetReset: "earliest", logger });
  const stop = new AbortController();
  let offset = -1;
  consumer.subscribe(topics);
  await consumer.run({
    ...(hasRetry && { retry: {} }),
    signal: stop.signal,
    eachMessage(message) {
      offset = message.offset;
      stop.abort();
    },
  });
  await consumer.close();
  return { offset, log: logger.lines.join() };
}

async function copies(): Promise<object[]> {
  const reader = cluster.consumer();
  const until = await reader.endOffsets(await reader.assignTopics([topic], "beginning"));
  const found: object[] = [];
  for await (const message of reader.messages({ until })) found.push(JSON.parse(message.valueText()!));
  return found;
}

async function changeCopy(change: object): Promise<void> {
  const value = JSON.stringify({ ...(await copies()).at(-1), ...change });
  await cluster.producer().send({ topic, key: "orders-0", value });
}

test.each([
  ["continues after an expiry", { committedMs: 0 }, true, 1],
  ["begins again after a deletion", {}, true, 0],
  ["begins again in another log", { committedMs: 0, topicId: "other" }, true, 0],
  ["ignores the copies without retry", { committedMs: 0 }, false, 0],
])("a worker %s", async (_, change, hasRetry, offset) => {
  await work();
  await changeCopy(change);
  await cluster.admin().deleteGroups(["mail"]);
  expect(await work({ hasRetry })).toMatchObject({ offset });
});

test("a reset wins over the copy, and is copied", async () => {
  await work();
  await changeCopy({ committedMs: 0 });
  await cluster.admin().alterGroupOffsets("mail", [{ ...orders, offset: 0 }]);
  expect(await work()).toMatchObject({ offset: 0 });
  expect((await copies()).slice(-2)).toMatchObject([{ offset: 0 }, { offset: 1 }]);
});

test("a worker that may not create the topic runs with a warning", async () => {
  const error = new KafkaError({ code: "TOPIC_AUTHORIZATION_FAILED", message: "no", retriable: false });
  vi.spyOn(Admin.prototype, "createTopics").mockResolvedValue([{ error }] as never);
  expect(await work()).toEqual({ offset: 0, log: expect.stringContaining("have no copy") });
});

test("a worker never reads its own copies as messages", async () => {
  expect(await work({ topics: /orders|mail.*/ })).toEqual({ offset: 0, log: expect.stringContaining("have no copy") });
});

test("only a commit dates a copy, however late it is written", async () => {
  let nowMs = 0;
  const offsets = new WorkerOffsets({
    options: cluster.clientOptions,
    groupId: "mail",
    logger: lineLogger(),
    wallMs: () => nowMs,
    newReader: () => cluster.consumer(),
    topicIdOf: () => "id",
    owns: ({ partition }) => partition === 0,
    matches: () => false,
  });
  offsets.onCommitted([0, 1].map((partition) => ({ ...orders, partition, offset: 2 })));
  for (nowMs of [offsetCopyAgeMsMax, 2 * offsetCopyAgeMsMax]) await offsets.renew();
  await vi.waitFor(async () => expect(await offsets.open(undefined)).toBe(true));
  for (const offset of [2, 1]) offsets.onFetched([{ ...orders, offset }]);
  offsets.onCommitted([{ ...orders, offset: 1 }]);
  await offsets.close();
  expect(await copies()).toEqual([
    { topicId: "id", offset: 2, committedMs: 0 },
    { topicId: "id", offset: 1 },
    { topicId: "id", offset: 1, committedMs: nowMs },
  ]);
});

test.each([
  ["continues at its copy", null, 1],
  ["stays where the program has moved it", 0, 0],
])("a worker that was assigned its partition before the run %s", async (_, sought, wanted) => {
  await work();
  await changeCopy({ committedMs: 0 });
  await cluster.admin().deleteGroups(["mail"]);
  const consumer = cluster.consumer({ groupId: "mail", autoOffsetReset: "earliest", logger: lineLogger() });
  consumer.assign([orders]);
  await consumer.position(orders);
  if (sought !== null) consumer.seek(orders, sought);
  const stop = new AbortController();
  await consumer.run({ retry: {}, signal: stop.signal, eachMessage: ({ offset }) => stop.abort(offset) });
  expect(stop.signal.reason).toBe(wanted);
});

test("a run with transactions continues at its last committed copy after an expiry", async () => {
  const transaction = cluster.producer({ transactionalId: "tx" });
  const offsets: number[] = [];
  const runOnce = async (): Promise<void> => {
    const consumer = cluster.consumer({
      groupId: "mail",
      autoOffsetReset: "earliest",
      isolationLevel: "read_committed",
      logger: lineLogger(),
    });
    consumer.subscribe(["orders"]);
    await consumer.run({
      transaction,
      eachMessage({ offset }) {
        offsets.push(offset);
        return consumer.close();
      },
    });
  };
  await runOnce();
  await changeCopy({ committedMs: 0 });
  const value = JSON.stringify({ ...(await copies()).at(-1), offset: 2 });
  const aborted = transaction.beginTransaction();
  await aborted.send({ topic, key: "orders-0", value });
  await aborted.abort();
  await cluster.admin().deleteGroups(["mail"]);
  await runOnce();
  expect(offsets).toEqual([0, 1]);
});

test.each([
  ["TOPIC_AUTHORIZATION_FAILED", topic, false, [true, 0]],
  ["UNKNOWN_TOPIC_OR_PARTITION", topic, true, [true, 1]],
  ["TOPIC_AUTHORIZATION_FAILED", "results", false, [false, 1]],
  ["INVALID_PRODUCER_ID_MAPPING", topic, false, [false, 1]],
] as const)("the blame for %s of %s, and the next transaction's copies", async (code, failed, retriable, wanted) => {
  const offsets = new WorkerOffsets({
    options: cluster.clientOptions,
    groupId: "mail",
    logger: lineLogger(),
    wallMs: () => 0,
    newReader: () => cluster.consumer(),
    topicIdOf: () => "id",
    owns: () => true,
    matches: () => false,
  });
  await offsets.prepare(undefined);
  const cause = ofTopic(new KafkaError({ code, message: `a record for ${topic} or another`, retriable }), failed);
  const isBlamed = offsets.takesBlame(new TransactionError(cause, "abort"));
  await offsets.prepare(undefined);
  expect([isBlamed, offsets.recordsOf([{ ...orders, offset: 1 }]).length]).toEqual(wanted);
});
