// Tests the client with a broker that stops answering and keeps its connections open. All times are simulated.
import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { Consumer } from "../consumer/consumer.ts";
import { Producer } from "../producer/producer.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";
import { ModelGroup } from "../test-support/model-group.ts";

function start() {
  const cluster = new ModelCluster(3);
  cluster.createTopic("orders", 1);
  const [silent, other] = cluster.nodeIds as [number, number];
  cluster.moveLeader("orders", 0, silent);
  return {
    cluster,
    common: { bootstrapServers: cluster.bootstrapServers, ports: cluster.ports, metricsPush: false },
    freeze(): void {
      cluster.fault = ({ address }) => (address.startsWith(`node${silent}:`) ? new Promise(() => {}) : undefined);
    },
    fence(): void {
      cluster.moveLeader("orders", 0, other);
      cluster.fenced.add(silent);
    },
    /** The broker still sends heartbeats, so it stays in the metadata. */
    handOver(): void {
      cluster.moveLeader("orders", 0, other);
    },
  };
}

test.each(["fence", "handOver"] as const)("clients leave a silent broker within two seconds: %s", async (how) => {
  const { cluster, common, freeze, [how]: replace } = start();
  const { time } = cluster;
  const producer = new Producer(common);
  const consumer = new Consumer(common);
  consumer.assign([{ topic: "orders", partition: 0, startAt: "beginning" }]);
  await time.until(producer.send({ topic: "orders", value: "before" }));
  expect(await time.until(consumer.poll(60_000))).toHaveLength(1);
  freeze();
  const both = Promise.all([producer.send({ topic: "orders", value: "after" }), consumer.poll(60_000)]);
  await time.advance(9000);
  replace();
  const replacedMs = time.monotonicMs();
  const [, messages] = await time.until(both);
  expect(messages.map((message) => message.valueText())).toEqual(["after"]);
  expect(time.monotonicMs() - replacedMs).toBeLessThan(2000);
  await time.until(Promise.all([producer.close(), consumer.close()]));
});

test("a commit goes to the new coordinator within two seconds, although the silent one is still listed", async () => {
  const { cluster, common } = start();
  const { time } = cluster;
  const group = new ModelGroup(time);
  group.coordinator = 3;
  cluster.fault = (request) => group.answer(request);
  const consumer = new Consumer({ ...common, groupId: "billing" });
  consumer.assign([{ topic: "orders", partition: 0, startAt: "beginning" }]);
  await time.until(consumer.commit([{ topic: "orders", partition: 0, offset: 1 }]));
  cluster.fault = (request) => (request.address.startsWith("node3:") ? new Promise(() => {}) : group.answer(request));
  const committed = consumer.commit([{ topic: "orders", partition: 0, offset: 2 }]);
  await time.advance(9000);
  group.coordinator = 2;
  const replacedMs = time.monotonicMs();
  await time.until(committed);
  expect(time.monotonicMs() - replacedMs).toBeLessThan(2000);
  await time.until(consumer.close());
});

test("a slow broker keeps its requests if it lost a partition long before them", async () => {
  const { cluster, common, freeze } = start();
  const { time } = cluster;
  cluster.createTopic("returns", 1);
  cluster.givesLeaderHints = false;
  const producer = new Producer(common);
  await time.until(producer.send({ topic: "returns", value: "before" }));
  cluster.moveLeader("returns", 0, 2);
  await time.until(producer.send({ topic: "returns", value: "moved" }));
  await time.until(producer.send({ topic: "orders", value: "before" }));
  await time.advance(5000);
  const requestCount = cluster.requestsOf(ApiKey.Produce).length;
  freeze();
  const sent = producer.send({ topic: "orders", value: "waits" });
  await time.advance(20_000);
  cluster.fault = () => undefined;
  await time.advance(3000);
  expect(cluster.requestsOf(ApiKey.Produce)).toHaveLength(requestCount + 1);
  await time.until(sent);
  await time.until(producer.close());
});

test("a broker that is slow, and still in the cluster, keeps its requests", async () => {
  const { cluster, common, freeze } = start();
  const producer = new Producer(common);
  await cluster.time.until(producer.send({ topic: "orders", value: "before" }));
  freeze();
  const sent = producer.send({ topic: "orders", value: "waits" });
  await cluster.time.advance(25_000);
  cluster.fault = () => undefined;
  await cluster.time.advance(3000);
  expect(cluster.requestsOf(ApiKey.Produce)).toHaveLength(2);
  await cluster.time.until(sent);
  await cluster.time.until(producer.close());
});

test("new clients do not wait for a bootstrap address that is silent", async () => {
  const { cluster, common, fence, freeze } = start();
  freeze();
  fence();
  const startMs = cluster.time.monotonicMs();
  const bootstrapServers = cluster.nodeIds.map((id) => `node${id}:9092`).join(",");
  const producers = Array.from({ length: 12 }, () => new Producer({ ...common, bootstrapServers }));
  await cluster.time.until(Promise.all(producers.map((producer) => producer.send({ topic: "orders", value: "v" }))));
  expect(cluster.time.monotonicMs() - startMs).toBeLessThan(6000);
  await cluster.time.until(Promise.all(producers.map((producer) => producer.close())));
});
