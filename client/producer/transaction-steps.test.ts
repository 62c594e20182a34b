// Tests the steps of a transaction: which requests it sends and in which order, calls that overlap or take too long,
// closing, and two-phase commit.
import {
  type AddPartitionsToTxnRequest,
  ApiKey,
  type EndTxnRequest,
  ErrorCode,
  type InitProducerIdRequest,
  type TxnOffsetCommitRequest,
} from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Outcome } from "../test-support/outcome.ts";
import { member, offsetOf, recordOf, TransactionFixture } from "../test-support/transaction-fixture.ts";

let fixture: TransactionFixture;

afterEach(() => fixture.close());

const wrongState = { code: "INVALID_TXN_STATE" };
const endings = (): boolean[] => fixture.bodies<EndTxnRequest>(ApiKey.EndTxn).map(({ committed }) => committed);

describe.each([1, 2] as const)("v%i", (version) => {
  beforeEach(() => {
    fixture = new TransactionFixture(version);
  });

  test("transactions follow each other with one InitProducerId, and an empty one sends nothing", async () => {
    const producer = fixture.producer({ transactionTimeoutMs: 1234 });
    await fixture.copy(producer, "a", 1);
    await fixture.copy(producer, "b", 2);
    await fixture.until(producer.transaction((tx) => tx.sendOffsets([], member)));
    expect([fixture.visible(), endings()]).toEqual([{ values: ["a", "b"], offset: 2 }, [true, true]]);
    const init = { transactionTimeoutMs: 1234, producerEpoch: -1, enable2Pc: false, keepPreparedTxn: false };
    expect(fixture.bodies(ApiKey.InitProducerId)).toMatchObject([init]);
    const isNewVersion = [ApiKey.EndTxn, ApiKey.TxnOffsetCommit].map(
      (key) => fixture.cluster.requestsOf(key)[0]!.version >= 5,
    );
    expect(isNewVersion).toEqual([version === 2, version === 2]);
    expect(fixture.count(ApiKey.AddPartitionsToTxn) + fixture.count(ApiKey.AddOffsetsToTxn)).toBe(
      version === 1 ? 4 : 0,
    );
  });

  test("a transaction of offsets alone commits them with their epochs, metadata and member", async () => {
    const { tx } = await fixture.begin();
    const offsets = [...offsetOf(0), { topic: "in", partition: 1, offset: 9, leaderEpoch: 0, metadata: "note" }];
    tx.sendOffsets(offsets, { ...member, groupInstanceId: "host-1" });
    await fixture.until(tx.commit());
    expect(Object.fromEntries(fixture.model.offsets)).toEqual({ "g/in-0": 0, "g/in-1": 9 });
    const partitions = [
      { committedLeaderEpoch: -1, committedMetadata: "" },
      { committedLeaderEpoch: 0, committedMetadata: "note" },
    ];
    expect(fixture.bodies<TxnOffsetCommitRequest>(ApiKey.TxnOffsetCommit)).toMatchObject([
      { memberId: "m", groupInstanceId: "host-1", topics: [{ partitions }] },
    ]);
  });

  test.each(["Produce", "TxnOffsetCommit"] as const)("a commit waits for a %s that is retried", async (api) => {
    const { tx } = await fixture.begin();
    const errorCode = api === "Produce" ? ErrorCode.NOT_ENOUGH_REPLICAS : ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    fixture.faults.refuse(ApiKey[api], errorCode, 2);
    tx.send(recordOf("a"));
    tx.sendOffsets(offsetOf(1), member);
    await fixture.until(tx.commit());
    expect(fixture.visible()).toEqual({ values: ["a"], offset: 1 });
  });

  test.each([
    ["Produce", "NOT_ENOUGH_REPLICAS"],
    ["Produce", "INVALID_RECORD"],
    ["TxnOffsetCommit", "COORDINATOR_LOAD_IN_PROGRESS"],
    ["TxnOffsetCommit", "ILLEGAL_GENERATION"],
  ] as const)("an abort waits for a %s in flight, which is not retried after %s", async (api, code) => {
    const { producer, tx } = await fixture.begin();
    await fixture.until(tx.send(recordOf("a")));
    const release = fixture.faults.hold(ApiKey[api]);
    fixture.faults.refuse(ApiKey[api], ErrorCode[code]);
    const sent = new Outcome<unknown>(api === "Produce" ? tx.send(recordOf("b")) : tx.sendOffsets(offsetOf(1), member));
    await fixture.advance(50);
    const count = fixture.count(ApiKey[api]);
    const aborted = tx.abort();
    await fixture.advance(50);
    expect(endings()).toEqual([]);
    release();
    await fixture.until(aborted);
    expect([sent.state, fixture.count(ApiKey[api]), endings()]).toEqual(["rejected", count, [false]]);
    await fixture.copy(producer, "c", 2);
    expect(fixture.visible()).toEqual({ values: ["c"], offset: 2 });
  });

  test.each(["refused", "dropped while it waits for its retry"])(
    "after a batch was %s, the sequence numbers begin again in a new epoch",
    async (how) => {
      const { producer, tx } = await fixture.begin({ transactionTimeoutMs: 1234 });
      await fixture.until(tx.send(recordOf("a")));
      fixture.faults.refuse(
        ApiKey.Produce,
        how === "refused" ? ErrorCode.INVALID_RECORD : ErrorCode.NOT_ENOUGH_REPLICAS,
      );
      tx.send(recordOf("b"));
      await fixture.advance(20);
      await fixture.until(tx.abort());
      await fixture.copy(producer, "c", 1);
      await fixture.copy(producer, "d", 2);
      expect(fixture.visible().values).toEqual(["c", "d"]);
      // In v2 the abort itself returns the new epoch.
      const renewal = { producerEpoch: 0, transactionTimeoutMs: 1234, enable2Pc: false, keepPreparedTxn: false };
      expect(fixture.bodies(ApiKey.InitProducerId).slice(1)).toMatchObject(version === 1 ? [renewal] : []);
    },
  );

  test.each(["commit", "abort"] as const)("a lost response to the %s is asked for again", async (ending) => {
    const { producer, tx } = await fixture.begin();
    await fixture.until(tx.send(recordOf("a")));
    fixture.faults.plan(ApiKey.EndTxn, () => "lose-answer");
    await fixture.until(tx[ending]());
    await fixture.copy(producer, "b", 1);
    expect(fixture.visible().values).toEqual(ending === "commit" ? ["a", "b"] : ["b"]);
  });

  test.each([
    ["commit", "abort", "being committed"],
    ["abort", "commit", "being aborted"],
  ] as const)("during the %s, the same call joins it and all others are refused", async (ending, opposite, hint) => {
    const { producer, tx } = await fixture.begin();
    await fixture.until(tx.send(recordOf("a")));
    const release = fixture.faults.hold(ApiKey.EndTxn);
    const both = Promise.all([tx[ending](), tx[ending]()]);
    await expect(fixture.until(tx[opposite]())).rejects.toThrow(new RegExp(`^${opposite} of .* ${hint}`));
    await expect(fixture.until(tx.send(recordOf("b")))).rejects.toMatchObject(wrongState);
    await expect(fixture.until(tx.sendOffsets(offsetOf(1), member))).rejects.toMatchObject(wrongState);
    expect(() => producer.beginTransaction()).toThrow("has not finished ending");
    fixture.cluster.time.after(50, release);
    await fixture.copy(producer, "c", 2);
    await both;
    expect(endings()).toEqual([ending === "commit", true]);
  });

  test.each(["commit", "abort"] as const)("after its %s, a transaction cannot touch the next one", async (ending) => {
    const { producer, tx } = await fixture.begin();
    expect(tx.isOpen).toBe(true);
    await fixture.until(tx[ending]());
    const next = producer.beginTransaction();
    const calls = [tx.send(recordOf("a")), tx.sendOffsets(offsetOf(1), member), tx.commit(), tx.abort(), tx.prepare()];
    const results = await fixture.until(Promise.allSettled(calls));
    expect(results).toMatchObject(calls.map(() => ({ reason: wrongState })));
    expect([tx.isOpen, next.isOpen]).toEqual([false, true]);
  });

  test("close completes a commit that has begun", async () => {
    const { producer, tx } = await fixture.begin();
    tx.send(recordOf("a"));
    fixture.faults.refuse(ApiKey.EndTxn, ErrorCode.CONCURRENT_TRANSACTIONS, 2);
    await fixture.until(Promise.all([tx.commit(), producer.close()]));
    expect(fixture.visible().values).toEqual(["a"]);
  });

  test("close aborts a failed transaction", async () => {
    const { producer, tx } = await fixture.begin();
    await fixture.until(tx.send(recordOf("a")));
    await expect(fixture.until(tx.sendOffsets(offsetOf(1), { ...member, generation: 7 }))).rejects.toThrow();
    await fixture.until(producer.close());
    expect(endings()).toEqual([false]);
  });

  test("a commit that close has no time for rejects, and so does every later call", async () => {
    const { producer, tx } = await fixture.begin();
    await fixture.until(tx.send(recordOf("a")));
    fixture.faults.hold(ApiKey.EndTxn);
    const committed = new Outcome(tx.commit());
    await fixture.until(producer.close({ timeoutMs: 50 }));
    expect(committed.error).toMatchObject({ code: "CLIENT_CLOSED" });
    await expect(fixture.until(tx.abort())).rejects.toMatchObject({ code: "CLIENT_CLOSED", fate: "fatal" });
  });
});

describe("v1 adds partitions and groups", () => {
  beforeEach(() => {
    fixture = new TransactionFixture(1);
  });

  const added = (): number[][] =>
    fixture
      .bodies<AddPartitionsToTxnRequest>(ApiKey.AddPartitionsToTxn)
      .map(({ v3AndBelowTopics }) => v3AndBelowTopics.flatMap(({ partitions }) => [...partitions]));

  test("once for each transaction, and the partitions of one turn together", async () => {
    const producer = fixture.producer();
    for (let count = 0; count < 2; count++) {
      const committed = producer.transaction(async (tx) => {
        for (const offset of [1, 2]) {
          await tx.send([recordOf("a", 0), recordOf("b", 1)]);
          await tx.sendOffsets(offsetOf(offset), member);
        }
        await tx.sendOffsets(offsetOf(3), { ...member, groupId: "h" });
      });
      await fixture.until(committed);
    }
    expect(added()).toEqual([
      [0, 1],
      [0, 1],
    ]);
    expect(fixture.count(ApiKey.AddOffsetsToTxn)).toBe(4);
  });

  test("also a partition that is first written while another is being added", async () => {
    const { tx } = await fixture.begin();
    const release = fixture.faults.hold(ApiKey.AddPartitionsToTxn);
    for (const partition of [0, 1, 2]) {
      tx.send(recordOf("a", partition));
      await fixture.advance(20);
    }
    expect(fixture.count(ApiKey.Produce)).toBe(0);
    release();
    await fixture.until(tx.commit());
    expect([0, 1, 2].map((at) => fixture.model.committedValues("orders", at))).toEqual([["a"], ["a"], ["a"]]);
  });

  test.each(["AddPartitionsToTxn", "AddOffsetsToTxn"] as const)(
    "and aborts after a %s whose response was lost",
    async (api) => {
      const { tx } = await fixture.begin();
      fixture.faults.plan(ApiKey[api], () => "lose-answer");
      if (api === "AddOffsetsToTxn") tx.sendOffsets(offsetOf(1), member);
      else tx.send(recordOf("a"));
      await fixture.advance(20);
      await fixture.until(tx.abort());
      expect([fixture.model.byId.get("tx")!.state, fixture.count(ApiKey[api])]).toEqual(["aborted", 1]);
    },
  );

  test("but none of an aborted transaction to the next", async () => {
    const { producer, tx } = await fixture.begin();
    const release = fixture.faults.hold(ApiKey.AddPartitionsToTxn);
    fixture.faults.refuse(ApiKey.AddPartitionsToTxn, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    for (const partition of [1, 2]) {
      tx.send(recordOf("a", partition));
      await fixture.advance(20);
    }
    release();
    await fixture.until(tx.abort());
    await fixture.copy(producer, "b", 1);
    expect([added().at(-1), fixture.count(ApiKey.InitProducerId)]).toEqual([[0], 1]);
  });
});

describe("waiting", () => {
  beforeEach(() => {
    fixture = new TransactionFixture(2);
  });

  test("initTransactions rejects after blockMsMax, and the next call waits for the same request", async () => {
    const producer = fixture.producer({ blockMsMax: 100 });
    const release = fixture.faults.hold(ApiKey.InitProducerId);
    await expect(fixture.until(producer.initTransactions())).rejects.toMatchObject({ code: "CLIENT_TIMEOUT" });
    const again = producer.initTransactions();
    release();
    expect([await fixture.until(again), fixture.count(ApiKey.InitProducerId)]).toEqual([null, 1]);
  });

  test("offsets that take longer than blockMsMax are still part of the transaction", async () => {
    const { tx } = await fixture.begin({ blockMsMax: 100 });
    const release = fixture.faults.hold(ApiKey.TxnOffsetCommit);
    await expect(fixture.until(tx.sendOffsets(offsetOf(1), member))).rejects.toMatchObject({ code: "CLIENT_TIMEOUT" });
    release();
    await fixture.until(tx.commit());
    expect(fixture.visible().offset).toBe(1);
  });

  test("a signal ends the wait for a commit, not the commit", async () => {
    const { producer, tx } = await fixture.begin();
    tx.send(recordOf("a"));
    await expect(fixture.until(tx.commit({ signal: AbortSignal.abort("enough") }))).rejects.toBe("enough");
    await fixture.advance(100);
    expect(fixture.visible().values).toEqual(["a"]);
    await expect(fixture.until(tx.abort())).rejects.toMatchObject(wrongState);
    await fixture.until(producer.close());
    expect(() => producer.beginTransaction()).toThrow("the producer is closed");
  });

  test("a signal during the work aborts the transaction", async () => {
    const stop = new AbortController();
    const committed = fixture.producer().transaction(
      async (tx) => {
        await tx.send(recordOf("a"));
        stop.abort("enough");
      },
      { signal: stop.signal },
    );
    await expect(fixture.until(committed)).rejects.toBe("enough");
    expect(endings()).toEqual([false]);
  });
});

describe("two-phase commit", () => {
  const twoPhase = { twoPhaseCommit: true };

  beforeEach(() => {
    fixture = new TransactionFixture(2);
  });

  test("prepare writes everything, and close leaves it for the next producer", async () => {
    const { producer, tx } = await fixture.begin({ ...twoPhase, lingerMs: 1000 });
    tx.send(recordOf("a"));
    tx.sendOffsets(offsetOf(1), member);
    const state = await fixture.until(tx.prepare());
    await expect(fixture.until(producer.send(recordOf("b")))).rejects.toMatchObject(wrongState);
    await expect(fixture.until(tx.commit())).rejects.toMatchObject(wrongState);
    await fixture.until(producer.close());
    expect([state, fixture.cluster.valuesOf("orders", 0), endings()]).toEqual(["100:0", ["a"], []]);
    const next = fixture.producer(twoPhase);
    await fixture.until(next.initTransactions({ keepPrepared: true }));
    await fixture.until(next.completeTransaction(state));
    expect(fixture.visible()).toEqual({ values: ["a"], offset: 1 });
    expect(fixture.bodies<InitProducerIdRequest>(ApiKey.InitProducerId)).toMatchObject([
      { enable2Pc: true, keepPreparedTxn: false },
      { enable2Pc: true, keepPreparedTxn: true },
    ]);
  });

  test("the state of an earlier transaction aborts the prepared one, and an invalid state decides nothing", async () => {
    const { producer, tx } = await fixture.begin(twoPhase);
    tx.send(recordOf("a"));
    const earlier = await fixture.until(tx.prepare());
    await fixture.until(producer.completeTransaction(earlier));
    const next = producer.beginTransaction();
    next.send(recordOf("b"));
    const state = await fixture.until(next.prepare());
    for (const invalid of ["", `x${state}`, `${state}x`]) {
      const completed = fixture.until(producer.completeTransaction(invalid));
      await expect(completed).rejects.toMatchObject({ code: "CLIENT_INVALID_ARGUMENT" });
    }
    expect(await fixture.until(producer.completeTransaction(earlier))).toBe("aborted");
    expect(fixture.visible().values).toEqual(["a"]);
  });

  test("a transaction with a refused record cannot be prepared, and the producer stays two-phase", async () => {
    fixture.model.isV2 = false;
    const { producer, tx } = await fixture.begin(twoPhase);
    fixture.faults.refuse(ApiKey.Produce, ErrorCode.INVALID_RECORD);
    tx.send(recordOf("a"));
    await expect(fixture.until(tx.prepare())).rejects.toMatchObject({ code: "INVALID_RECORD" });
    await expect(fixture.until(tx.prepare())).rejects.toMatchObject({ code: "INVALID_RECORD" });
    expect(await fixture.until(producer.completeTransaction(null))).toBe("none");
    await fixture.until(tx.abort());
    expect(fixture.bodies(ApiKey.InitProducerId)).toMatchObject([{ enable2Pc: true }, { enable2Pc: true }]);
  });

  test("a transaction that is being committed cannot be prepared", async () => {
    const { tx } = await fixture.begin(twoPhase);
    tx.send(recordOf("a"));
    const results = await fixture.until(Promise.allSettled([tx.commit(), tx.prepare()]));
    expect(results).toMatchObject([{ status: "fulfilled" }, { reason: wrongState }]);
  });

  test("prepare needs the option, but deciding what another producer has prepared does not", async () => {
    const plain = await fixture.begin();
    await expect(fixture.until(plain.tx.prepare())).rejects.toMatchObject({ code: "CLIENT_INVALID_ARGUMENT" });
    const { tx } = await fixture.begin(twoPhase);
    tx.send(recordOf("a"));
    const state = await fixture.until(tx.prepare());
    expect(await fixture.until(fixture.producer().initTransactions({ keepPrepared: true }))).toBe(state);
  });
});
