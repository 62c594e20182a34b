// Tests that the producer keeps the order of its calls and its transactions whole, also if the program awaits nothing.
import { kafkajsCluster, testMsMax } from "@blumfeld/testing/suites/client/kafkajs-cluster.ts";
import { until } from "@blumfeld/testing/support/waiting.ts";
import { describe, expect, test } from "vitest";
import { deferred } from "../base/deferred.ts";
import { CompressionTypes, type Transaction } from "../index.ts";

const transactional = { transactionalId: "writer", idempotent: true };
const record = (topic: string, value: string) => ({ topic, messages: [{ value }] });
const offsets = (offset: string) => ({
  consumerGroupId: "group",
  topics: [{ topic: "in", partitions: [{ partition: 0, offset }] }],
});

describe("sends", { timeout: testMsMax }, () => {
  test("keep their order across look-ups, topics, acks and codecs, and disconnect waits for them", async () => {
    const kit = await kafkajsCluster();
    for (const name of ["out", "other"]) await kit.topic(name);
    const producer = await kit.producer();
    await producer.send(record("out", "first"));
    kit.cluster.fault.error({ api: "Produce", error: "NOT_ENOUGH_REPLICAS" });
    const values = Array.from({ length: 12 }, (_, index) => String(index));
    const sends = values.map((value, index) =>
      producer.sendBatch({
        acks: index % 6 < 3 ? -1 : 1,
        compression: index % 4 < 2 ? CompressionTypes.None : CompressionTypes.GZIP,
        topicMessages: [...(index % 5 === 0 ? [record("other", value)] : []), record("out", value)],
      }),
    );
    await Promise.all([...sends, producer.disconnect()]);
    expect(await kit.values("out")).toEqual(["first", ...values]);
  });

  test("need no producer id unless the producer is idempotent, which recovers when it is permitted", async () => {
    const kit = await kafkajsCluster();
    await kit.topic("out");
    const error = "CLUSTER_AUTHORIZATION_FAILED";
    const fault = kit.cluster.fault.error({ api: "InitProducerId", error, times: Number.POSITIVE_INFINITY });
    await (await kit.producer()).send(record("out", "plain"));
    const idempotent = await kit.producer({ idempotent: true });
    await expect(idempotent.send(record("out", "refused"))).rejects.toMatchObject({ type: error });
    fault.remove();
    await idempotent.send(record("out", "permitted"));
    expect(await kit.values("out")).toEqual(["plain", "permitted"]);
  });

  test("go on after a partitioner has thrown or returned a promise", async () => {
    const kit = await kafkajsCluster();
    await kit.topic("out");
    const answers = [() => JSON.parse("{"), () => Promise.reject(new Error("late")), () => 0];
    const producer = await kit.producer({ createPartitioner: () => () => answers.shift()!() });
    const results = await Promise.allSettled(["a", "b", "c"].map((value) => producer.send(record("out", value))));
    expect(results.map(({ status }) => status)).toEqual(["rejected", "rejected", "fulfilled"]);
    expect(await kit.values("out")).toEqual(["c"]);
  });
});

describe("a transaction", { timeout: testMsMax }, () => {
  test("includes what is pending at its commit, and passes nothing on after its abort", async () => {
    const kit = await kafkajsCluster();
    for (const name of ["in", "out", "other"]) await kit.topic(name);
    const producer = await kit.producer(transactional);
    const aborted = await producer.transaction();
    const pending = aborted.send(record("out", "aborted"));
    void aborted.sendOffsets(offsets("9"));
    await aborted.abort();
    const committed = await producer.transaction();
    await expect(pending).rejects.toThrow("aborted");
    await expect(aborted.send(record("out", "late"))).rejects.toThrow("has ended");
    void committed.send(record("out", "committed"));
    void committed.send(record("other", "committed"));
    void committed.sendOffsets(offsets("3"));
    await Promise.all([committed.commit(), producer.disconnect()]);
    await until(async () => (await kit.values("other")).length > 0 && (await kit.values("out")).length > 0);
    await until(async () => (await kit.committed("in")) === 3);
    expect(await kit.values("out")).toEqual(["committed"]);
  });

  test.each<[string, (transaction: Transaction) => Promise<unknown>]>([
    ["a message without a value", (transaction) => transaction.send({ topic: "out", messages: [{} as never] })],
    ["acks=1", (transaction) => transaction.send({ ...record("out", "v"), acks: 1 })],
    ["an invalid topic", (transaction) => transaction.send(record("no topic!", "v"))],
    ["no record", (transaction) => transaction.send(undefined as never)],
    ["offsets without topics", (transaction) => transaction.sendOffsets({ consumerGroupId: "group" } as never)],
  ])("is not committed after %s that nobody awaited", async (_name, refused) => {
    const kit = await kafkajsCluster();
    await kit.topic("out");
    const producer = await kit.producer(transactional);
    const failed = await producer.transaction();
    await failed.send(record("out", "debit"));
    void refused(failed);
    await expect(failed.commit()).rejects.toThrow();
    await failed.abort();
    const next = await producer.transaction();
    await next.send(record("out", "next"));
    await next.commit();
    await until(async () => (await kit.values("out")).length > 0);
    expect(await kit.values("out")).toEqual(["next"]);
  });

  test("whose commit has no known outcome cannot be aborted, and the producer can begin another", async () => {
    const kit = await kafkajsCluster();
    await kit.topic("out");
    const retry = { retries: 100, initialRetryTime: 100, maxRetryTime: 100 };
    const producer = await kit.producer({ ...transactional, transactionTimeout: 5000, retry });
    const transaction = await producer.transaction();
    await transaction.send(record("out", "v"));
    const fault = kit.cluster.fault.drop({ api: "EndTxn", lose: "answer", times: Number.POSITIVE_INFINITY });
    await expect(transaction.commit()).rejects.toMatchObject({ retriable: false, cause: { fate: "unknown" } });
    await expect(transaction.abort()).rejects.toMatchObject({ cause: { fate: "unknown" } });
    fault.remove();
    await (await producer.transaction()).abort();
  });

  test.each(["itself", "another consumer"])("of a zombie is refused when %s has the partition", async (successor) => {
    const kit = await kafkajsCluster();
    await kit.topic("in", 1);
    const producer = await kit.producer(transactional);
    const outcomes: string[] = [];
    const release = deferred();
    let calls = 0;
    const eachMessage = async (): Promise<void> => {
      const call = ++calls;
      if (call === 1) await release.promise;
      const transaction = await producer.transaction();
      try {
        await transaction.sendOffsets(offsets("1"));
        await transaction.commit();
        outcomes.push(`${call} committed`);
      } catch (error) {
        await transaction.abort();
        outcomes.push(`${call} refused`);
        throw error;
      }
    };
    const zombie = kit.consumer({ rebalanceTimeout: successor === "itself" ? 60_000 : 1000 });
    let joins = 0;
    zombie.on(zombie.events.GROUP_JOIN, () => joins++);
    await zombie.subscribe({ topic: "in", fromBeginning: true });
    await zombie.run({ autoCommit: false, eachMessage });
    await until(() => calls === 1);
    if (successor === "itself") {
      await kit.cluster.expireSession("group");
      await until(() => joins > 1);
      release.resolve();
      await until(() => outcomes.length === 2);
      expect(outcomes).toEqual(["1 refused", "2 committed"]);
      return;
    }
    await zombie.stop();
    const other = kit.consumer();
    await other.subscribe({ topic: "in", fromBeginning: true });
    await other.run({ autoCommit: false, eachMessage });
    await until(() => outcomes.length === 1);
    release.resolve();
    await until(() => outcomes.length === 2);
    expect(outcomes).toEqual(["2 committed", "1 refused"]);
  });
});
