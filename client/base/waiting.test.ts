// Tests two ways to wait for the result of a producer's or consumer's call: a promise with a signal that ends the wait, and a callback instead of the promise.
// Uses a model cluster in simulated time.
import { ApiKey } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import { Admin } from "../admin/admin.ts";
import { Consumer } from "../consumer/consumer.ts";
import type { ProducerOptions } from "../producer/options.ts";
import { Producer } from "../producer/producer.ts";
import { json } from "../serde/serde.ts";
import { topic } from "../serde/topic.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";
import { ModelTransactions } from "../test-support/model-transactions.ts";

let cluster: ModelCluster;
let producer: Producer;
const until = <Result>(promise: Promise<Result>): Promise<Result> => cluster.time.until(promise);
const common = () => ({ bootstrapServers: cluster.bootstrapServers, ports: cluster.ports });
const make = (options: Partial<ProducerOptions> = {}) => {
  producer = new Producer({ ...common(), ...options });
};
const record = (value: string, partition = 0) => ({ topic: "orders", partition, value });

beforeEach(() => {
  cluster = new ModelCluster(3);
  cluster.createTopic("orders", 3);
});
afterEach(async () => {
  await until(producer.close({ timeoutMs: 1 }));
  expect(cluster.network.openCount).toBe(0);
  expect(cluster.time.pendingCount).toBe(0);
});

test("callbacks come once, in the order of a partition's records; one that throws harms nobody", async () => {
  make();
  const heard: unknown[] = [];
  for (const value of ["a", "b", "c"])
    producer.send(record(value), (error, metadata) => {
      heard.push(error?.code ?? metadata!.offset);
      if (value === "a") throw new Error("the callback's own");
    });
  producer.send(record("nowhere", 9), (error, metadata) => heard.push(error?.code ?? metadata));
  producer.send([record("d"), record("e")], (_, all) => heard.push(all!.map(({ offset }) => offset)));
  expect(heard).toEqual([]);
  await until(producer.flush());
  expect(heard.filter((one) => one !== "CLIENT_INVALID_ARGUMENT")).toEqual([0, 1, 2, [3, 4]]);
  expect(heard).toHaveLength(5);
});

test("a record that waits for room when its signal aborts is never written; those behind it are", async () => {
  make({ bufferBytes: 20_000, batchBytes: 10_000 });
  await until(producer.send(record("first")));
  cluster.fault = (request) => (request.key === ApiKey.Produce ? "silence" : undefined);
  const large = "x".repeat(9000);
  const written = producer.send([record(large), record(large)]);
  const stop = new AbortController();
  const withdrawn = producer.send(record(`withdrawn${large}`), { signal: stop.signal });
  const behind = producer.send(record("behind"));
  stop.abort(new RangeError("enough"));
  await expect(withdrawn).rejects.toThrow("enough");
  cluster.fault = () => undefined;
  await until(Promise.all([written, behind]));
  expect(cluster.valuesOf("orders", 0)).toEqual(["first", large, large, "behind"]);
});

test("a record on the wire cannot be taken back: its send rejects and it is written", async () => {
  make();
  await until(producer.send(record("first")));
  const stop = new AbortController();
  cluster.fault = ({ key }) => {
    if (key === ApiKey.Produce) stop.abort();
    return undefined;
  };
  await expect(until(producer.send(record("second"), { signal: stop.signal }))).rejects.toThrow("aborted");
  await until(producer.flush());
  expect(cluster.valuesOf("orders", 0)).toEqual(["first", "second"]);
  await expect(producer.send(record("third"), { signal: stop.signal })).rejects.toBe(stop.signal.reason);
  expect(cluster.valuesOf("orders", 0)).toHaveLength(2);
});

test("neither is one written whose serde was not ready yet", async () => {
  make();
  let isReady: () => void = () => {};
  let ready: Promise<void> | null = new Promise((resolve) => {
    isReady = resolve;
  });
  const orders = topic("orders", { ...json<string>(), prepareWrite: () => ready });
  const stop = new AbortController();
  const withdrawn = producer.send({ topic: orders, partition: 0, value: "a" }, { signal: stop.signal });
  const kept = producer.send({ topic: orders, partition: 0, value: "b" });
  stop.abort();
  await expect(withdrawn).rejects.toBe(stop.signal.reason);
  ready = null;
  isReady();
  await until(kept);
  expect(cluster.valuesOf("orders", 0)).toEqual(['"b"']);
});

test("a transaction whose signal aborts is aborted, and the next one is well", async () => {
  cluster.transactions = new ModelTransactions(cluster, true);
  make({ transactionalId: "tx" });
  const stop = new AbortController();
  const never = producer.transaction(
    async (tx) => {
      await tx.send(record("lost"));
      stop.abort();
      await new Promise(() => {});
    },
    { signal: stop.signal },
  );
  await expect(until(never)).rejects.toThrow("aborted");
  await until(producer.transaction((tx) => tx.send(record("kept"))));
  expect(cluster.transactions.committedValues("orders", 0)).toEqual(["kept"]);
});

test("whoever asks a silent cluster may stop waiting", async () => {
  make();
  const consumer = new Consumer({ ...common(), groupId: "g" });
  const admin = new Admin(common());
  consumer.assign([{ topic: "orders", partition: 0, startAt: 0 }]);
  cluster.fault = () => "silence";
  const where = [{ topic: "orders", partition: 0 }];
  const stop = new AbortController();
  const { signal } = stop;
  const asked: readonly Promise<unknown>[] = [
    ...[producer.partitionsFor("orders", { signal }), consumer.partitionsFor("orders", { signal })],
    ...[consumer.beginningOffsets(where, { signal }), consumer.endOffsets(where, { signal })],
    consumer.offsetsForTimes([{ ...where[0]!, timestamp: 1 }], { signal }),
    consumer.seekToTimestamp(1, where, { signal }),
    ...[consumer.seekToCommitted(where, { signal }), consumer.committed(where, { signal })],
    ...[admin.listTopics({ signal }), admin.createTopic({ name: "new" }, { signal }), admin.listGroups({ signal })],
    ...[admin.describeGroups(["g"], { signal }), admin.describeLogDirs(null, { signal })],
    ...[
      consumer.assignTopics(["others"], "end", { signal }),
      consumer.commit([{ ...where[0]!, offset: 1 }], { signal }),
    ],
  ];
  const settled = Promise.allSettled(asked);
  await cluster.time.advance(100);
  const beganMs = cluster.time.monotonicMs();
  stop.abort();
  const outcomes = await until(settled);
  expect(outcomes.map((outcome) => outcome.status === "rejected" && outcome.reason === signal.reason)).toEqual(
    asked.map(() => true),
  );
  expect(cluster.time.monotonicMs() - beganMs).toBeLessThan(50);
  await until(Promise.all([consumer.close(), admin.close()]));
});

test("a call lasts no longer than it is given", async () => {
  make();
  const admin = new Admin(common());
  cluster.fault = () => "silence";
  const beganMs = cluster.time.monotonicMs();
  await expect(until(admin.listTopics({ timeoutMs: 200 }))).rejects.toMatchObject({ code: "CLIENT_TIMEOUT" });
  await expect(until(admin.listGroups({ timeoutMs: 200 }))).rejects.toMatchObject({ code: "CLIENT_TIMEOUT" });
  expect(cluster.time.monotonicMs() - beganMs).toBeLessThan(450);
  await admin.close();
});
