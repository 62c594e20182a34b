// Tests what each error of a coordinator or a partition's leader means for a transaction: the request is retried, the
// transaction has to be aborted, or the producer has to be closed.
import { ApiKey, ErrorCode, type ErrorName, type FindCoordinatorRequest } from "@blumfeld/core/protocol";
import { afterEach, describe, expect, test } from "vitest";
import { member, offsetOf, recordOf, TransactionFixture } from "../test-support/transaction-fixture.ts";

type Api = keyof typeof ApiKey;

let fixture: TransactionFixture;

afterEach(() => fixture.close());

/** The transaction versions in which a producer sends this request. */
function versionsOf(api: Api): (1 | 2)[] {
  return api === "AddPartitionsToTxn" || api === "AddOffsetsToTxn" ? [1] : [1, 2];
}

function cases(table: Partial<Record<Api, readonly ErrorName[]>>): [Api, ErrorName, 1 | 2][] {
  return (Object.entries(table) as [Api, ErrorName[]][]).flatMap(([api, codes]) =>
    codes.flatMap((code) => versionsOf(api).map((version): [Api, ErrorName, 1 | 2] => [api, code, version])),
  );
}

/** Counts the lookups of the coordinator that this request goes to. */
function lookupCount(api: Api): number {
  const wanted = api === "TxnOffsetCommit" ? "g" : "tx";
  const lookups = fixture.bodies<FindCoordinatorRequest>(ApiKey.FindCoordinator);
  return lookups.filter(({ coordinatorKeys }) => coordinatorKeys.includes(wanted)).length;
}

test.each(
  cases({
    InitProducerId: ["COORDINATOR_LOAD_IN_PROGRESS", "CONCURRENT_TRANSACTIONS"],
    AddPartitionsToTxn: ["CONCURRENT_TRANSACTIONS", "UNKNOWN_TOPIC_OR_PARTITION"],
    AddOffsetsToTxn: ["CONCURRENT_TRANSACTIONS"],
    TxnOffsetCommit: ["COORDINATOR_LOAD_IN_PROGRESS", "UNKNOWN_TOPIC_OR_PARTITION"],
    EndTxn: ["CONCURRENT_TRANSACTIONS", "NOT_ENOUGH_REPLICAS"],
  }),
)("%s is retried at the same coordinator after %s (v%i)", async (api, code, version) => {
  fixture = new TransactionFixture(version);
  fixture.faults.refuse(ApiKey[api], ErrorCode[code], 2);
  await fixture.copy(fixture.producer(), "a", 1);
  expect([fixture.visible(), lookupCount(api)]).toEqual([{ values: ["a"], offset: 1 }, 1]);
});

test.each(
  cases({
    InitProducerId: ["NOT_COORDINATOR"],
    AddPartitionsToTxn: ["COORDINATOR_NOT_AVAILABLE"],
    AddOffsetsToTxn: ["NOT_COORDINATOR", "BROKER_NOT_AVAILABLE"],
    TxnOffsetCommit: ["NOT_COORDINATOR", "REQUEST_TIMED_OUT"],
    EndTxn: ["COORDINATOR_NOT_AVAILABLE", "NETWORK_EXCEPTION"],
  }),
)("%s looks for its coordinator again after %s (v%i)", async (api, code, version) => {
  fixture = new TransactionFixture(version);
  fixture.faults.refuse(ApiKey[api], ErrorCode[code]);
  await fixture.copy(fixture.producer(), "a", 1);
  expect([fixture.visible(), lookupCount(api)]).toEqual([{ values: ["a"], offset: 1 }, 2]);
});

test.each(
  cases({
    InitProducerId: ["TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "CLUSTER_AUTHORIZATION_FAILED"],
    AddPartitionsToTxn: ["TOPIC_AUTHORIZATION_FAILED", "OPERATION_NOT_ATTEMPTED"],
    Produce: ["TOPIC_AUTHORIZATION_FAILED", "INVALID_RECORD", "INVALID_PRODUCER_EPOCH", "TRANSACTION_ABORTABLE"],
    AddOffsetsToTxn: ["GROUP_AUTHORIZATION_FAILED", "TRANSACTION_ABORTABLE"],
    TxnOffsetCommit: [
      "GROUP_AUTHORIZATION_FAILED",
      "FENCED_INSTANCE_ID",
      "UNKNOWN_MEMBER_ID",
      "STALE_MEMBER_EPOCH",
      "REBALANCE_IN_PROGRESS",
    ],
    EndTxn: ["TRANSACTION_ABORTABLE"],
  }),
)("%s fails the transaction with %s, and the next one commits (v%i)", async (api, code, version) => {
  fixture = new TransactionFixture(version);
  const producer = fixture.producer();
  fixture.faults.refuse(ApiKey[api], ErrorCode[code]);
  await expect(fixture.copy(producer, "a", 1)).rejects.toMatchObject({
    name: "TransactionError",
    code,
    fate: "abort",
    retriable: false,
    nextStep: expect.stringContaining("Abort"),
    message: expect.not.stringContaining("timeout"),
  });
  expect(fixture.visible()).toEqual({ values: [], offset: undefined });
  await fixture.copy(producer, "b", 2);
  expect(fixture.visible()).toEqual({ values: ["b"], offset: 2 });
});

test.each(
  cases({
    InitProducerId: ["INVALID_TRANSACTION_TIMEOUT", "PRODUCER_FENCED"],
    AddPartitionsToTxn: ["TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "INVALID_PRODUCER_EPOCH", "INVALID_TXN_STATE"],
    Produce: [
      "CLUSTER_AUTHORIZATION_FAILED",
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
      "PRODUCER_FENCED",
      "UNSUPPORTED_VERSION",
    ],
    AddOffsetsToTxn: ["PRODUCER_FENCED"],
    TxnOffsetCommit: ["INVALID_PRODUCER_EPOCH", "UNKNOWN_SERVER_ERROR"],
    EndTxn: ["INVALID_TXN_STATE", "INVALID_PRODUCER_EPOCH"],
  }),
)("%s ends the producer with %s (v%i)", async (api, code, version) => {
  fixture = new TransactionFixture(version);
  const producer = fixture.producer();
  fixture.faults.refuse(ApiKey[api], ErrorCode[code]);
  const isFenced = code === "PRODUCER_FENCED" || code === "INVALID_PRODUCER_EPOCH";
  const fatal = { code: isFenced ? "PRODUCER_FENCED" : code, fate: "fatal" };
  const error = await fixture.copy(producer, "a", 1).catch((thrown) => thrown);
  expect(error).toMatchObject({ ...fatal, nextStep: expect.stringContaining("Close this producer") });
  expect(error.nextStep.includes("has taken over its transactional id")).toBe(isFenced);
  expect(error.message.includes("no open transaction")).toBe(code === "INVALID_TXN_STATE");
  expect(error.message.includes("commit: transactional id tx")).toBe(api === "EndTxn");
  const requestCount = fixture.cluster.requests.length;
  await expect(fixture.copy(producer, "b", 2)).rejects.toMatchObject(fatal);
  await expect(fixture.until(producer.initTransactions())).rejects.toMatchObject(fatal);
  await fixture.until(producer.close());
  expect([fixture.visible(), fixture.cluster.requests.length]).toEqual([
    { values: [], offset: undefined },
    requestCount,
  ]);
});

test.each(
  cases({
    AddPartitionsToTxn: ["INVALID_PRODUCER_ID_MAPPING", "UNKNOWN_PRODUCER_ID"],
    Produce: ["INVALID_PRODUCER_ID_MAPPING"],
    AddOffsetsToTxn: ["INVALID_PRODUCER_ID_MAPPING", "UNKNOWN_PRODUCER_ID"],
    EndTxn: ["INVALID_PRODUCER_ID_MAPPING", "UNKNOWN_PRODUCER_ID"],
  }),
)("%s says with %s that the id has expired: the producer gets a new one (v%i)", async (api, code, version) => {
  fixture = new TransactionFixture(version);
  const producer = fixture.producer();
  const release = fixture.faults.hold(ApiKey[api]);
  fixture.faults.refuse(ApiKey[api], ErrorCode[code]);
  fixture.cluster.time.after(200, () => {
    fixture.expireId();
    release();
  });
  await expect(fixture.copy(producer, "a", 1)).rejects.toMatchObject({ code, fate: "abort" });
  expect(fixture.count(ApiKey.EndTxn)).toBe(api === "EndTxn" ? 1 : 0);
  await fixture.copy(producer, "b", 2);
  expect([fixture.visible(), fixture.count(ApiKey.InitProducerId)]).toEqual([{ values: ["b"], offset: 2 }, 2]);
});

describe.each([1, 2] as const)("v%i", (version) => {
  test("an abort succeeds if the id has expired", async () => {
    fixture = new TransactionFixture(version);
    const { producer, tx } = await fixture.begin();
    await fixture.until(tx.send(recordOf("a")));
    fixture.expireId();
    await fixture.until(tx.abort());
    await fixture.copy(producer, "b", 2);
    expect(fixture.visible().values).toEqual(["b"]);
  });

  test.each([
    ["PRODUCER_FENCED", "fatal"],
    ["TRANSACTION_ABORTABLE", "abort"],
  ] as const)("an abort that is refused with %s rejects", async (code, fate) => {
    fixture = new TransactionFixture(version);
    const { tx } = await fixture.begin();
    await fixture.until(tx.send(recordOf("a")));
    fixture.faults.refuse(ApiKey.EndTxn, ErrorCode[code]);
    const message = expect.stringContaining("abort: transactional id tx");
    await expect(fixture.until(tx.abort())).rejects.toMatchObject({ code, fate, message });
    expect(tx.isOpen).toBe(fate === "abort");
  });

  test("a batch in flight is not retried once the transaction has failed", async () => {
    fixture = new TransactionFixture(version);
    const { tx } = await fixture.begin();
    const release = fixture.faults.hold(ApiKey.Produce);
    fixture.faults.refuse(ApiKey.Produce, ErrorCode.NOT_ENOUGH_REPLICAS);
    const sent = tx.send(recordOf("a"));
    await expect(fixture.until(tx.sendOffsets(offsetOf(1), { ...member, generation: 7 }))).rejects.toThrow();
    release();
    await expect(fixture.until(sent)).rejects.toThrow();
    expect(fixture.count(ApiKey.Produce)).toBe(1);
  });

  test("refused offsets fail the commit, although nobody awaits them", async () => {
    fixture = new TransactionFixture(version);
    const { tx } = await fixture.begin();
    tx.send(recordOf("a"));
    fixture.faults.refuse(ApiKey.TxnOffsetCommit, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    tx.sendOffsets(offsetOf(1), { ...member, generation: 7 });
    await expect(fixture.until(tx.commit())).rejects.toMatchObject({ code: "ILLEGAL_GENERATION", fate: "abort" });
    expect([tx.isOpen, fixture.count(ApiKey.EndTxn)]).toEqual([true, 0]);
  });

  test("a record that is refused during the commit fails it", async () => {
    fixture = new TransactionFixture(version);
    const { tx } = await fixture.begin();
    await fixture.until(tx.send(recordOf("a")));
    fixture.faults.refuse(ApiKey.Produce, ErrorCode.INVALID_RECORD);
    tx.send(recordOf("b"));
    await expect(fixture.until(tx.commit())).rejects.toMatchObject({ code: "INVALID_RECORD", fate: "abort" });
    expect(fixture.count(ApiKey.EndTxn)).toBe(0);
  });

  test("a failed transaction fails its waiting records and later calls with its first error", async () => {
    fixture = new TransactionFixture(version);
    const { producer, tx } = await fixture.begin({ lingerMs: 1000 });
    const first = { code: "ILLEGAL_GENERATION", fate: "abort" };
    const sent = tx.send(recordOf("a"));
    fixture.faults.refuse(ApiKey.TxnOffsetCommit, ErrorCode.ILLEGAL_GENERATION);
    fixture.faults.refuse(ApiKey.TxnOffsetCommit, ErrorCode.UNKNOWN_MEMBER_ID);
    await fixture.until(Promise.allSettled([1, 2].map((offset) => tx.sendOffsets(offsetOf(offset), member))));
    await expect(fixture.until(sent)).rejects.toMatchObject(first);
    await expect(fixture.until(tx.sendOffsets([], member))).rejects.toMatchObject(first);
    await expect(fixture.until(tx.commit())).rejects.toMatchObject(first);
    expect(() => producer.beginTransaction()).toThrow("abort it first");
    expect(fixture.count(ApiKey.Produce)).toBe(0);
  });

  test.each([
    ["UNKNOWN_MEMBER_ID", "PRODUCER_FENCED"],
    ["PRODUCER_FENCED", "UNKNOWN_MEMBER_ID"],
  ] as const)("of %s and %s, the fatal one counts", async (...codes) => {
    fixture = new TransactionFixture(version);
    const { tx } = await fixture.begin();
    for (const code of codes) fixture.faults.refuse(ApiKey.TxnOffsetCommit, ErrorCode[code]);
    await fixture.until(Promise.allSettled([1, 2].map((offset) => tx.sendOffsets(offsetOf(offset), member))));
    await expect(fixture.until(tx.abort())).rejects.toMatchObject({ code: "PRODUCER_FENCED", fate: "fatal" });
    expect(fixture.count(ApiKey.EndTxn)).toBe(0);
  });

  test("a producer that is fenced while its abort waits for a request stays fenced", async () => {
    fixture = new TransactionFixture(version);
    const { producer, tx } = await fixture.begin();
    const release = fixture.faults.hold(ApiKey.TxnOffsetCommit);
    fixture.faults.refuse(ApiKey.TxnOffsetCommit, ErrorCode.PRODUCER_FENCED);
    tx.sendOffsets(offsetOf(1), member);
    await fixture.advance(50);
    fixture.cluster.time.after(50, release);
    await expect(fixture.until(tx.abort())).rejects.toMatchObject({ code: "PRODUCER_FENCED" });
    expect(() => producer.beginTransaction()).toThrow("another producer");
  });
});

test.each([
  ["OPERATION_NOT_ATTEMPTED", "TOPIC_AUTHORIZATION_FAILED"],
  ["TOPIC_AUTHORIZATION_FAILED", "OPERATION_NOT_ATTEMPTED"],
] as const)("if partitions are refused with %s and %s, the error names the cause", async (...codes) => {
  fixture = new TransactionFixture(1);
  const { tx } = await fixture.begin();
  const resultsByPartition = codes.map((code, at) => ({ partitionIndex: at, partitionErrorCode: ErrorCode[code] }));
  const answer = { resultsByTopicV3AndBelow: [{ name: "orders", resultsByPartition }] };
  fixture.faults.plan(ApiKey.AddPartitionsToTxn, () => ({ answer }));
  tx.send([recordOf("a", 0), recordOf("b", 1)]);
  await expect(fixture.until(tx.commit())).rejects.toMatchObject({ code: "TOPIC_AUTHORIZATION_FAILED" });
});

test.each(["a partition", "a group"])(
  "an abort finds no transaction although %s was added: that is fatal",
  async (part) => {
    fixture = new TransactionFixture(1);
    const { tx } = await fixture.begin();
    await fixture.until<unknown>(part === "a group" ? tx.sendOffsets(offsetOf(1), member) : tx.send(recordOf("a")));
    fixture.faults.refuse(ApiKey.EndTxn, ErrorCode.INVALID_TXN_STATE);
    await expect(fixture.until(tx.abort())).rejects.toMatchObject({ code: "INVALID_TXN_STATE", fate: "fatal" });
  },
);

test("an abort may find no transaction if nothing was added, whatever the transaction before it added", async () => {
  fixture = new TransactionFixture(1);
  const producer = fixture.producer();
  await fixture.copy(producer, "a", 1);
  fixture.faults.refuse(ApiKey.AddPartitionsToTxn, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  await expect(fixture.copy(producer, "b", 2)).rejects.toMatchObject({ code: "TOPIC_AUTHORIZATION_FAILED" });
  await fixture.copy(producer, "c", 3);
  expect(fixture.visible().values).toEqual(["a", "c"]);
});

test.each([
  ["CONCURRENT_TRANSACTIONS", 20, 100],
  ["COORDINATOR_LOAD_IN_PROGRESS", 3, 6],
] as const)("after %s, a second has %i to %i attempts", async (code, countMin, countMax) => {
  fixture = new TransactionFixture(2);
  fixture.faults.refuse(ApiKey.InitProducerId, ErrorCode[code], Infinity);
  fixture
    .producer()
    .initTransactions()
    .catch(() => {});
  await fixture.advance(1000);
  expect(fixture.count(ApiKey.InitProducerId)).toBeGreaterThanOrEqual(countMin);
  expect(fixture.count(ApiKey.InitProducerId)).toBeLessThanOrEqual(countMax);
});
