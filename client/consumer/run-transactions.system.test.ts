// Exactly once between a consumer and a producer: `run` with the option `transaction`, and the program's own transactions.

import { ApiKey, ErrorCode, type TxnOffsetCommitRequest } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { clientError } from "../base/errors.ts";
import { Producer } from "../producer/producer.ts";
import { ConsumerFixture, type Options, orders0, protocols } from "../test-support/consumer-fixture.ts";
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

describe("onError", () => {
  const skip = (): "skip" => "skip";

  test('"skip" commits the offset without the results', async () => {
    const eachBatch = (batch: MessageBatch, context: TransactionContext): void => {
      copy(batch, context);
      throw new Error("a bad batch");
    };
    void member().run({ transaction: producer, eachBatch, onError: skip });
    await fixture.advance(1000);
    expect(visible()).toEqual({ values: [], offset: 2 });
  });

  test("is not asked if the producer is in another transaction", async () => {
    await fixture.until(producer.initTransactions());
    producer.beginTransaction();
    const running = member().run({ transaction: producer, eachBatch: copy, onError: skip });
    await expect(fixture.until(running)).rejects.toMatchObject({ code: "INVALID_TXN_STATE" });
    expect(callCount).toBe(0);
  });

  test("is not asked if the producer has no transactional id", async () => {
    const { bootstrapServers, ports } = fixture.cluster;
    await using plain = new Producer({ bootstrapServers, ports });
    const running = member().run({ transaction: plain, eachBatch: copy, onError: skip });
    await expect(fixture.until(running)).rejects.toThrow("transactionalId");
  });

  test("cannot skip messages whose offsets the group may not commit", async () => {
    for (const _ of ["the batch", "the skip"])
      fixture.faults.refuse(ApiKey.TxnOffsetCommit, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    const running = member().run({ transaction: producer, eachBatch: copy, onError: skip });
    await expect(fixture.until(running)).rejects.toMatchObject({ code: "GROUP_AUTHORIZATION_FAILED" });
  });

  test("is asked about a retriable error that the handler itself has thrown", async () => {
    const timeout = clientError("CLIENT_TIMEOUT", "of another client");
    const running = member().run({ transaction: producer, eachBatch: () => Promise.reject(timeout) });
    await expect(fixture.until(running)).rejects.toBe(timeout);
  });
});

test.each([
  ["its first offset", 0, (consumer: Consumer) => consumer.seek(orders0, 0)],
  ["its second offset", 1, (consumer: Consumer) => consumer.seek(orders0, 1)],
  ["the beginning", 0, (consumer: Consumer) => consumer.seekToBeginning([orders0])],
])("a handler that seeks to %s commits that position", async (_, offset, seek) => {
  const consumer = member();
  const eachBatch = (): void => {
    consumer.pause([orders0]);
    seek(consumer);
  };
  void consumer.run({ transaction: producer, eachBatch });
  await fixture.advance(1000);
  expect(visible().offset).toBe(offset);
});

test("a new group that starts at the end keeps the offset of a first message that fails", async () => {
  const eachBatch = (): Promise<void> => Promise.reject(new Error("the database is down"));
  const running = new Outcome(member({ autoOffsetReset: "latest" }).run({ transaction: producer, eachBatch }));
  await fixture.advance(1000);
  fixture.fill(0, 1);
  await fixture.advance(1000);
  expect([running.state, visible().offset]).toEqual(["rejected", 2]);
});

test("a record that is sent after its transaction has been committed ends the run", async () => {
  const eachBatch = (batch: MessageBatch, context: TransactionContext): void => {
    fixture.cluster.time.after(500, () => copy(batch, context));
  };
  const running = member().run({ transaction: producer, eachBatch });
  await expect(fixture.until(running)).rejects.toThrow("after its handler had returned");
});

test("a record in the form of kafkajs is refused", async () => {
  const eachBatch = (_: MessageBatch, { transaction }: TransactionContext): void =>
    void transaction.send({ topic: "copies", messages: [{ value: "v" }] } as never);
  await expect(fixture.until(member().run({ transaction: producer, eachBatch }))).rejects.toThrow('has "messages"');
  expect(visible()).toEqual({ values: [], offset: undefined });
});

test("a handler that returns after its partition was lost and assigned again commits nothing", async () => {
  const consumer = member({ ...protocols.eager, pollIntervalMsMax: 60_000 });
  const eachBatch = async (batch: MessageBatch, context: TransactionContext): Promise<void> => {
    copy(batch, context);
    if (callCount > 1) return;
    fixture.group.expel(consumer.groupMetadata().memberId);
    await new Promise<void>((resolve) => fixture.cluster.time.after(2000, resolve));
    model.generation = consumer.groupMetadata().generation;
  };
  void consumer.run({ transaction: producer, eachBatch });
  await fixture.advance(5000);
  expect({ ...visible(), callCount }).toEqual({ values: ["v0", "v1"], offset: 2, callCount: 2 });
});

test("a record that has timed out is sent again in a new transaction, without onError", async () => {
  const { bootstrapServers, ports } = fixture.cluster;
  const options = { transactionalId: "tx", requestTimeoutMs: 500, deliveryTimeoutMs: 1000 };
  producer = new Producer({ bootstrapServers, ports, ...options });
  fixture.faults.refuse(ApiKey.Produce, ErrorCode.NOT_ENOUGH_REPLICAS, 1000);
  void member().run({ transaction: producer, eachBatch: copy, onError: () => "skip" });
  await fixture.advance(1500);
  fixture.faults.clear();
  await fixture.advance(3000);
  expect(visible()).toEqual({ values: ["v0", "v1"], offset: 2 });
});

test("a consumer makes no automatic commit after a run with transactions", async () => {
  const consumer = member({ autoCommitIntervalMs: 100 });
  const stop = new AbortController();
  void consumer.run({ transaction: producer, eachBatch: copy, signal: stop.signal });
  await fixture.advance(500);
  stop.abort();
  await fixture.advance(100);
  fixture.fill(0, 1);
  fixture.read(consumer);
  await fixture.advance(1000);
  await fixture.until(consumer.close());
  expect(fixture.commitsSent()).toEqual([]);
});

test("a run that its handler's error has ended does not ask the group where to continue", async () => {
  const consumer = member();
  const running = consumer.run({ transaction: producer, eachBatch: () => Promise.reject(new Error("a bad batch")) });
  await expect(fixture.until(running)).rejects.toThrow("a bad batch");
  expect([await fixture.poll(consumer), fixture.bodies(ApiKey.OffsetFetch).length]).toEqual([[0, 1], 1]);
});

test("a quiet partition's offset is committed again after a minute, but not during a handler's transaction", async () => {
  const consumer = member();
  const handler = fixture.handler("1:0");
  void consumer.run({ transaction: producer, eachMessage: handler.eachMessage });
  await fixture.advance(55_000);
  model.offsets.delete("g/orders-0");
  fixture.fill(1, 1);
  await fixture.advance(10_000);
  expect(visible().offset).toBeUndefined();
  handler.finish("1:0");
  await fixture.advance(1000);
  expect([visible().offset, model.offsets.get("g/orders-1"), fixture.commitsSent()]).toEqual([2, 1, []]);
});

test.each([
  ["begins before its offsets", ApiKey.TxnOffsetCommit, null],
  ["begins before its commit", ApiKey.EndTxn, null],
  ["lets it time out", ApiKey.EndTxn, ErrorCode.PRODUCER_FENCED],
  ["leaves it aborted", ApiKey.EndTxn, ErrorCode.INVALID_TXN_STATE],
])("a run goes on after a renewal with an outage that %s", async (_, key, errorCode) => {
  void member().run({ transaction: producer, eachBatch: copy });
  await fixture.advance(1000);
  fixture.faults.refuse(key, ErrorCode.COORDINATOR_NOT_AVAILABLE, 1000);
  await fixture.advance(200_000);
  fixture.faults.clear();
  if (errorCode !== null) {
    // The coordinator keeps the next epoch for the producer whose transaction it has aborted.
    const held = model.byId.get("tx")!;
    const epochBefore = held.epoch;
    model.timeOut("tx");
    Object.assign(held, { state: "empty", epochBefore });
    fixture.faults.refuse(key, errorCode);
  }
  fixture.fill(0, 1);
  await fixture.advance(5000);
  expect(visible()).toEqual({ values: ["v0", "v1", "v2"], offset: 3 });
});

test("a producer that was replaced during a renewal stays fenced", async () => {
  const running = member().run({ transaction: producer, eachBatch: copy });
  await fixture.advance(1000);
  fixture.faults.refuse(ApiKey.EndTxn, ErrorCode.PRODUCER_FENCED);
  await fixture.advance(61_000);
  fixture.fill(0, 1);
  await expect(fixture.until(running)).rejects.toMatchObject({ fate: "fatal" });
  expect(fixture.bodies(ApiKey.InitProducerId)).toHaveLength(1);
});

test("a program that has begun to commit in transactions gets no renewal outside them", async () => {
  const consumer = member({ autoCommit: false });
  fixture.read(consumer);
  await fixture.advance(1000);
  await fixture.until(consumer.commit());
  await fixture.until(sendPositions(consumer));
  await fixture.advance(130_000);
  expect(fixture.commitsSent()).toEqual([2]);
});

test("onError can use the producer although a renewal is due", async () => {
  const handler = fixture.handler("0:1");
  const onError = async () => {
    await producer.transaction((transaction) => transaction.send({ topic: "copies", value: "dead" }));
    return "skip" as const;
  };
  void member().run({ transaction: producer, eachMessage: handler.eachMessage, onError });
  await fixture.advance(61_000);
  handler.fail("0:1");
  await fixture.advance(1000);
  expect(visible()).toEqual({ values: ["dead"], offset: 2 });
});

test("a failed renewal is repeated after a minute", async () => {
  void member().run({ transaction: producer, eachBatch: copy });
  await fixture.advance(1000);
  model.offsets.clear();
  fixture.faults.refuse(ApiKey.TxnOffsetCommit, ErrorCode.TRANSACTION_ABORTABLE);
  await fixture.advance(125_000);
  expect(visible().offset).toBe(2);
});

test.each([
  ["consumer", false, 1],
  ["consumer", true, 0],
  ["classic", false, 0],
] as const)(
  "old offsets of own transactions give a warning: %s, sent again %s",
  async (groupProtocol, isSent, count) => {
    const consumer = member({ autoCommit: false, groupProtocol });
    fixture.read(consumer);
    await fixture.advance(5000);
    await fixture.until(sendPositions(consumer));
    const { time } = fixture.cluster;
    const startMs = time.wallMs();
    const wallMs = vi.spyOn(time, "wallMs").mockReturnValue(startMs + 80_000_000);
    if (isSent) await fixture.until(sendPositions(consumer));
    await fixture.advance(6000);
    expect(fixture.warnings).toEqual([]);
    wallMs.mockReturnValue(startMs + 86_400_000);
    await fixture.advance(20_000);
    expect(fixture.warnings).toEqual(Array(count).fill(expect.stringContaining("not committed for a day")));
  },
);

describe("while the first transaction is prepared", () => {
  function duringPreparation(act: () => unknown): void {
    vi.spyOn(producer, "transaction").mockImplementationOnce((work) => {
      act();
      return producer.transaction(work);
    });
  }

  test.each(["close", "abort"])("%s ends the run before its handler starts", async (how) => {
    const consumer = member();
    const stop = new AbortController();
    const onError = vi.fn();
    duringPreparation(() => (how === "close" ? consumer.close() : stop.abort()));
    await fixture.until(consumer.run({ transaction: producer, eachBatch: copy, onError, signal: stop.signal }));
    expect({ ...visible(), callCount }).toEqual({ values: [], offset: undefined, callCount: 0 });
    expect(onError).not.toHaveBeenCalled();
  });

  test("a pause holds the handler back until the resume, and costs no attempt", async () => {
    const consumer = member();
    const eachBatch = vi.fn(copy).mockRejectedValueOnce(new Error("bad order"));
    const onError = vi.fn(() => "retry" as const);
    duringPreparation(() => consumer.pause([orders0]));
    void consumer.run({ transaction: producer, eachBatch, onError });
    await fixture.advance(2000);
    expect(eachBatch).not.toHaveBeenCalled();
    consumer.resume([orders0]);
    await fixture.advance(1000);
    expect(onError.mock.calls).toEqual([[new Error("bad order"), expect.anything(), 1]]);
    expect(visible()).toEqual({ values: ["v0", "v1"], offset: 2 });
  });
});
