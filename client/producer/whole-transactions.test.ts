// A transaction is committed with all that the program has put into it, or the program learns that it was not.
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { json } from "../serde/serde.ts";
import { topic } from "../serde/topic.ts";
import { Outcome } from "../test-support/outcome.ts";
import { member, offsetOf, recordOf, TransactionFixture } from "../test-support/transaction-fixture.ts";
import type { Producer } from "./producer.ts";
import type { Transaction } from "./transaction.ts";

const tooLarge = { topic: "orders", value: Buffer.alloc(2e6) };
const withdrawn = (producer: Producer): Promise<unknown> => {
  const stop = new AbortController();
  const sent = producer.send({ topic: "unknown", value: "credit" }, { signal: stop.signal });
  stop.abort();
  return sent;
};
const refusals: Record<string, (tx: Transaction, producer: Producer) => Promise<unknown>> = {
  "a record that is too large": (tx) => tx.send(tooLarge),
  "one record of a list": (tx) => tx.send([recordOf("fine"), tooLarge]),
  "a partition that does not exist": (tx) => tx.send(recordOf("credit", 9)),
  "a value that is not bytes": (tx) => tx.send({ topic: "orders", value: 5 as never }),
  "a value that its serde refuses": (tx) =>
    tx.send({ topic: topic("orders", { key: json<string>(), value: json<bigint>() }), value: 5n }),
  "something that is not a record": (tx) => tx.send(null as never),
  "a record sent through the producer": (_, producer) => producer.send(tooLarge),
  "a record whose signal aborts": (_, producer) => withdrawn(producer),
  "an offset that cannot be encoded": (tx) => tx.sendOffsets(offsetOf(Number.NaN), member),
};

describe.each([1, 2] as const)("with transactions v%i", (version) => {
  let fixture: TransactionFixture;
  beforeEach(() => {
    fixture = new TransactionFixture(version);
  });
  afterEach(() => fixture.close());
  const wait = (ms: number): Promise<void> => new Promise((resolve) => fixture.cluster.time.after(ms, resolve));

  test.each(Object.entries(refusals))("%s fails the transaction, and not the next", async (_, send) => {
    const producer = fixture.producer({ blockMsMax: 2000 });
    const work = (tx: Transaction): void => {
      void tx.send(recordOf("debit"));
      void send(tx, producer);
    };
    await expect(fixture.until(producer.transaction(work))).rejects.toMatchObject({ name: "TransactionError" });
    expect(fixture.visible().values).toEqual([]);
    await fixture.copy(producer, "next", 1);
    expect(fixture.visible().values).toEqual(["next"]);
  });

  test("a record that is sent while the commit waits for the others fails the transaction", async () => {
    const { tx } = await fixture.begin();
    void tx.send(recordOf("debit"));
    const committing = tx.commit();
    void tx.send(recordOf("credit"));
    await expect(fixture.until(committing)).rejects.toMatchObject({ fate: "abort" });
  });

  test("a record that is sent after its transaction does not get into the next", async () => {
    const producer = fixture.producer();
    const old = await fixture.until(producer.transaction((tx) => tx));
    await fixture.until(producer.transaction(() => void old.send(recordOf("late"))));
    expect(fixture.visible().values).toEqual([]);
  });

  test.each(["fenced", "closed"])("transaction rejects if the producer is %s while the work goes on", async (how) => {
    const producer = fixture.producer();
    if (how === "fenced") fixture.faults.refuse(ApiKey.Produce, ErrorCode.PRODUCER_FENCED);
    const work = async (tx: Transaction): Promise<void> => {
      void tx.send(recordOf("debit"));
      await wait(500);
      if (how === "closed") await producer.close();
    };
    await expect(fixture.until(producer.transaction(work))).rejects.toMatchObject({ fate: "fatal" });
  });

  test("transaction waits beyond blockMsMax for the outcome of its commit", async () => {
    const producer = fixture.producer({ blockMsMax: 1000, transactionTimeoutMs: 5000 });
    const release = fixture.faults.hold(ApiKey.EndTxn);
    const outcome = new Outcome(producer.transaction((tx) => void tx.send(recordOf("pay"))));
    await fixture.advance(5000);
    release();
    await fixture.advance(500);
    expect([outcome.state, fixture.visible().values]).toEqual(["resolved", ["pay"]]);
  });

  test("an outcome that stays unknown has a fate of its own, and the work cannot be run again", async () => {
    const producer = fixture.producer({ blockMsMax: 1000, transactionTimeoutMs: 2000 });
    const release = fixture.faults.hold(ApiKey.EndTxn);
    const pay = () => fixture.until(producer.transaction((tx) => void tx.send(recordOf("pay"))));
    await expect(pay()).rejects.toMatchObject({ code: "CLIENT_TIMEOUT", fate: "unknown" });
    release();
    await fixture.advance(500);
    await expect(pay()).rejects.toMatchObject({ fate: "fatal" });
    expect(fixture.visible().values).toEqual(["pay"]);
  });

  test("a commit that has timed out can be called again after it has succeeded", async () => {
    const { tx } = await fixture.begin({ blockMsMax: 1000 });
    const release = fixture.faults.hold(ApiKey.EndTxn);
    void tx.send(recordOf("pay"));
    await expect(fixture.until(tx.commit())).rejects.toMatchObject({ code: "CLIENT_TIMEOUT" });
    release();
    await fixture.advance(500);
    await expect(tx.abort()).rejects.toThrow("has ended");
    await expect(tx.commit()).resolves.toBeUndefined();
    await expect(tx.commit()).rejects.toThrow("has ended");
  });
});
