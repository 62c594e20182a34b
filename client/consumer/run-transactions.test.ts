// Exactly once between a consumer and a producer: `run` with the option `transaction`, and the program's own transactions.
import { ApiKey, ErrorCode, type TxnOffsetCommitRequest } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import { Producer } from "../producer/producer.ts";
import { ConsumerFixture, type Options, protocols } from "../test-support/consumer-fixture.ts";
import { ModelTransactions } from "../test-support/model-transactions.ts";
import { Outcome } from "../test-support/outcome.ts";
import type { Consumer } from "./consumer.ts";
import type { MessageBatch } from "./message.ts";
import type { TransactionContext } from "./run-options.ts";

let fixture: ConsumerFixture;
let model: ModelTransactions;
let producer: Producer;
let callCount: number;

beforeEach(() => {
  fixture = new ConsumerFixture();
  const { bootstrapServers, ports } = fixture.cluster;
  fixture.cluster.createTopic("copies", 1);
  model = new ModelTransactions(fixture.cluster, true);
  fixture.cluster.transactions = model;
  producer = new Producer({ bootstrapServers, ports, transactionalId: "tx" });
  callCount = 0;
  fixture.fill(0, 2);
});
afterEach(async () => {
  await fixture.until(producer.close({ timeoutMs: 1 }));
  await fixture.close();
});

const member = (options: Options = {}) => fixture.member({ isolationLevel: "read_committed", ...options });
const visible = () => ({ values: model.committedValues("copies", 0), offset: model.offsets.get("g/orders-0") });
const sendPositions = (consumer: Consumer) =>
  producer.transaction((tx) => tx.sendOffsets(consumer.positions(), consumer.groupMetadata()));

function copy(batch: MessageBatch, { transaction }: TransactionContext): void {
  callCount++;
  for (const { value } of batch) void transaction.send({ topic: "copies", value });
}

test("results and offsets are committed together, and never by an automatic commit", async () => {
  const consumer = member({ autoCommitIntervalMs: 100 });
  void consumer.run({ transaction: producer, eachBatch: copy });
  await fixture.advance(1000);
  await fixture.until(consumer.close());
  expect(visible()).toEqual({ values: ["v0", "v1"], offset: 2 });
  expect(fixture.commitsSent()).toEqual([]);
});

test("a message is a transaction of its own, and one that fails comes again in the next run", async () => {
  const consumer = member();
  const eachMessage = ({ offset }: { offset: number }, { transaction }: TransactionContext): void => {
    callCount++;
    void transaction.send({ topic: "copies", value: callCount === 2 ? Buffer.alloc(2e6) : `copy ${offset}` });
  };
  const failing = consumer.run({ transaction: producer, eachMessage });
  await expect(fixture.until(failing)).rejects.toMatchObject({ code: "CLIENT_RECORD_TOO_LARGE", fate: "abort" });
  expect(visible()).toEqual({ values: ["copy 0"], offset: 1 });
  void consumer.run({ transaction: producer, eachMessage });
  await fixture.advance(1000);
  expect(visible()).toEqual({ values: ["copy 0", "copy 1"], offset: 2 });
});

test.each([ErrorCode.ILLEGAL_GENERATION, ErrorCode.TRANSACTION_ABORTABLE])(
  "offsets that are refused with the code %i are tried again without onError",
  async (errorCode) => {
    fixture.faults.refuse(ApiKey.TxnOffsetCommit, errorCode);
    void member().run({ transaction: producer, eachBatch: copy, onError: () => "skip" });
    await fixture.advance(2000);
    expect({ ...visible(), callCount }).toEqual({ values: ["v0", "v1"], offset: 2, callCount: 2 });
  },
);

test("a fenced producer ends the run whatever onError says, and the consumer returns to the group's offsets", async () => {
  fixture.faults.refuse(ApiKey.EndTxn, ErrorCode.PRODUCER_FENCED);
  const consumer = member();
  const eachBatch = (batch: MessageBatch, context: TransactionContext): void => {
    copy(batch, context);
    fixture.setCommitted(0, 1);
  };
  const running = consumer.run({ transaction: producer, eachBatch, onError: () => "skip" });
  await expect(fixture.until(running)).rejects.toMatchObject({ fate: "fatal" });
  expect(await fixture.poll(consumer)).toEqual([1]);
});

test.each([
  [{ concurrency: 2 }, {}, "concurrency=2"],
  [{ orderBy: "key" }, {}, "orderBy=key"],
  [{ retry: {} }, {}, "the option retry"],
  [{ transaction: true }, {}, "needs a Producer"],
  [{}, { isolationLevel: "read_uncommitted" }, "read_committed"],
] as const)("the options %o and %o are refused", async (runOptions, consumerOptions, message) => {
  const options = { transaction: producer, eachBatch: copy, ...runOptions };
  await expect(member(consumerOptions).run(options as never)).rejects.toThrow(message);
});

test.each(Object.values(protocols))("a member that was too slow cannot send its offsets", async (protocol) => {
  const consumer = member({ ...protocol, autoCommit: false, pollIntervalMsMax: 500 });
  await fixture.poll(consumer);
  await fixture.advance(2000);
  await expect(fixture.until(sendPositions(consumer))).rejects.toMatchObject({
    code: "UNKNOWN_MEMBER_ID",
    fate: "abort",
  });
  expect(fixture.bodies<TxnOffsetCommitRequest>(ApiKey.TxnOffsetCommit)).toEqual([]);
  // A copy of this object reaches the coordinator, which refuses a former generation but would accept -1.
  expect(consumer.groupMetadata().generation).toBeGreaterThan(0);
});

test("positions() in a handler includes its batch, and commit() there does not", async () => {
  const consumer = member({ autoCommit: false });
  void consumer.run({ eachBatch: () => consumer.commit().then(() => sendPositions(consumer)) });
  await fixture.advance(1000);
  expect([visible().offset, fixture.committed()]).toEqual([2, 0]);
});

test("positions() of concurrent handlers is refused, with the call to use instead", async () => {
  const consumer = member({ autoCommit: false });
  const running = new Outcome(consumer.run({ concurrency: 2, eachBatch: () => sendPositions(consumer) }));
  await fixture.advance(1000);
  expect(String(running.error)).toContain("use run({ transaction: producer })");
  expect(visible().offset).toBeUndefined();
});

test("a message whose offset a transaction has committed does not come again after break", async () => {
  const consumer = member({ autoCommit: false });
  const copyOne = async (): Promise<number | undefined> => {
    for await (const { offset } of consumer) return sendPositions(consumer).then(() => offset);
    return undefined;
  };
  expect([await fixture.until(copyOne()), await fixture.until(copyOne())]).toEqual([0, 1]);
});

test.each(["stop", "retry"] as const)(
  "a handler that fails after its transaction is not repeated by %s",
  async (decision) => {
    const consumer = member({ autoCommit: false });
    const eachBatch = async (): Promise<void> => {
      callCount++;
      await sendPositions(consumer);
      throw new Error("the metrics are down");
    };
    new Outcome(consumer.run({ eachBatch, onError: () => decision }));
    await fixture.advance(1000);
    expect([callCount, consumer.positions()[0]?.offset]).toEqual([1, 2]);
  },
);
