// Programs may throw any value, and may make a function async that has to be synchronous.
import { afterEach, beforeEach, expect, test } from "vitest";
import { Producer } from "../producer/producer.ts";
import { failureOrigin } from "../retry/failure-headers.ts";
import { string } from "../serde/serde.ts";
import { topic } from "../serde/topic.ts";
import { ConsumerFixture } from "../test-support/consumer-fixture.ts";
import { ModelTransactions } from "../test-support/model-transactions.ts";

let fixture: ConsumerFixture;
beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.cluster.createTopic("dead", 1);
  fixture.fill(0, 1);
});
afterEach(() => fixture.close());

const oddValues: readonly (readonly [string, unknown])[] = [
  ["undefined", undefined],
  ["a symbol", Symbol("odd")],
  ["an object without a prototype", Object.create(null)],
  ["an Error whose message is a list", Object.assign(new Error(), { message: ["too short"], name: 400, stack: null })],
];

test.each(oddValues)("a serde that rejects with %s fails its transaction", async (_, thrown) => {
  const { bootstrapServers, ports } = fixture.cluster;
  const model = new ModelTransactions(fixture.cluster, true);
  fixture.cluster.transactions = model;
  const producer = new Producer({ bootstrapServers, ports, transactionalId: "tx" });
  const typed = topic("dead", { ...string(), prepareWrite: () => Promise.reject(thrown) });
  const committed = producer.transaction((tx) => {
    void tx.send({ topic: "dead", value: "debit" });
    void tx.send({ topic: typed, value: "credit" });
  });
  await expect(fixture.until(committed)).rejects.toMatchObject({ code: "CLIENT_SERDE_FAILED" });
  expect(model.committedValues("dead", 0)).toEqual([]);
  await fixture.until(producer.close());
});

test.each(oddValues)("a handler that throws %s makes a dead letter", async (_, thrown) => {
  const retry = { attempts: 1, deadLetter: "dead" };
  void fixture.member().run({ retry, eachMessage: () => Promise.reject(thrown) });
  const reader = fixture.consumer({ groupId: undefined });
  reader.assign([{ topic: "dead", partition: 0 }]);
  const letters = await fixture.until(reader.poll(5000));
  expect(letters.map(failureOrigin)).toMatchObject([{ topic: "orders", offset: 0 }]);
});

test.each(oddValues)("listeners that throw %s are logged", async (_, thrown) => {
  const fail = (): Promise<void> => Promise.reject(thrown);
  const consumer = fixture.member({}, { onRebalance: fail, onRevoked: fail });
  await fixture.poll(consumer);
  await fixture.until(consumer.close());
  expect(fixture.warnings).toEqual(["onRebalance threw", "onRevoked threw"]);
});

test("an async isRetriable is awaited, and a dead letter is not copied to its own topic", async () => {
  let callCount = 0;
  const retry = { attempts: 3, deadLetter: "orders", isRetriable: async () => false };
  const running = fixture.member().run({ retry, eachMessage: () => Promise.reject(new Error(`call ${++callCount}`)) });
  await expect(fixture.until(running)).rejects.toThrow("call 1");
  expect(fixture.partition(0).endOffset + fixture.partition(1).endOffset).toBe(1);
});

test("an async serialize or partitioner is refused", async () => {
  const { bootstrapServers, ports } = fixture.cluster;
  const rejecting = (() => Promise.reject(new Error("later"))) as never;
  const producer = new Producer({ bootstrapServers, ports, partitioner: rejecting });
  const typed = topic("dead", { ...string(), serialize: rejecting });
  await expect(fixture.until(producer.send({ topic: typed, value: "v" }))).rejects.toThrow(
    "serialize has returned a promise",
  );
  await expect(fixture.until(producer.send({ topic: "dead", value: "v" }))).rejects.toThrow(
    "partitioner has returned a promise",
  );
  await fixture.until(producer.close());
});

test.each([
  [{ eachMessage() {}, onError: "skip" }, "onError=skip is not a function"],
  [{ eachBatch() {}, retry: {} }, "needs eachMessage"],
])("run refuses the options %o", async (options, message) => {
  await expect(fixture.member().run(options as never)).rejects.toThrow(message);
});
