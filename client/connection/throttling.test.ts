// Tests how the client reacts when a broker throttles it (KIP-219). The simulated broker reads no requests during the throttle time that it has announced.
import { ApiKey } from "@blumfeld/core/protocol";
import { beforeEach, expect, test } from "vitest";
import { Admin } from "../admin/admin.ts";
import { Consumer } from "../consumer/consumer.ts";
import { Producer } from "../producer/producer.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";
import { ModelGroup } from "../test-support/model-group.ts";
import type { ClientOptions } from "./options.ts";

let cluster: ModelCluster;
let common: ClientOptions;

beforeEach(() => {
  cluster = new ModelCluster(1);
  cluster.createTopic("orders", 3);
  common = { bootstrapServers: cluster.bootstrapServers, ports: cluster.ports, metricsPush: false };
});

/** Makes the broker throttle the client for `throttleTimeMs` at each of the first `count` requests of this API. */
function throttle(key: ApiKey, throttleTimeMs: number, count = 1): void {
  let left = count;
  cluster.throttleTimeMs = (request) => (request.key === key && left-- > 0 ? throttleTimeMs : 0);
}

test("a producer sends nothing until the time is over, however long, and nothing twice", async () => {
  throttle(ApiKey.Produce, 40_000, 3);
  const producer = new Producer({ ...common, acks: 1, deliveryTimeoutMs: 300_000 });
  for (const value of ["1", "2", "3", "4"])
    await cluster.time.until(producer.send({ topic: "orders", partition: 0, value }));
  await cluster.time.until(producer.close());
  expect(cluster.sentWhileThrottled).toEqual([]);
  expect(cluster.valuesOf("orders", 0)).toEqual(["1", "2", "3", "4"]);
});

test("requests that were on their way when the broker began to throttle get that time on top of their own", async () => {
  const producer = new Producer({ ...common, acks: 1, deliveryTimeoutMs: 300_000 });
  await cluster.time.until(producer.send({ topic: "orders", partition: 0, value: "connects" }));
  throttle(ApiKey.Produce, 40_000);
  // Each of these records fills a batch. A full batch is sent at once, even if the answer to the previous one has not arrived.
  const large = (at: number) => ({ topic: "orders", partition: at, value: `${at}`.repeat(20_000) });
  const sent: Promise<unknown>[] = [];
  for (const at of [0, 1, 2]) {
    sent.push(producer.send(large(at)));
    await cluster.time.settle();
  }
  await cluster.time.until(Promise.all(sent));
  await cluster.time.until(producer.close());
  expect(cluster.requestsOf(ApiKey.Produce)).toHaveLength(4);
  expect([0, 1, 2].map((partition) => cluster.valuesOf("orders", partition).length)).toEqual([2, 1, 1]);
});

test("a record whose delivery time ends while the client is throttled is refused and never sent", async () => {
  throttle(ApiKey.Produce, 60_000);
  const options = { acks: 1, requestTimeoutMs: 5000, deliveryTimeoutMs: 10_000 } as const;
  const producer = new Producer({ ...common, ...options });
  await cluster.time.until(producer.send({ topic: "orders", partition: 0, value: "sent" }));
  const late = expect(producer.send({ topic: "orders", partition: 0, value: "late" })).rejects.toMatchObject({
    code: "CLIENT_DELIVERY_TIMEOUT",
  });
  await cluster.time.until(late);
  await cluster.time.advance(100_000);
  await cluster.time.until(producer.close());
  expect([cluster.sentWhileThrottled, cluster.valuesOf("orders", 0)]).toEqual([[], ["sent"]]);
});

test("a call of the admin client waits, or is given up without having been sent", async () => {
  const admin = new Admin({ ...common, apiTimeoutMs: 50_000 });
  const ask = () => admin.listOffsets([{ topic: "orders", partition: 0, spec: "latest" }]);
  throttle(ApiKey.ListOffsets, 40_000);
  await cluster.time.until(ask());
  await cluster.time.until(ask());
  expect(cluster.sentWhileThrottled).toEqual([]);
  throttle(ApiKey.ListOffsets, 80_000);
  await cluster.time.until(ask());
  const { length } = cluster.requests;
  await cluster.time.until(expect(ask()).rejects.toThrow(/throttles this client for another/));
  await cluster.time.advance(100_000);
  await cluster.time.until(admin.close());
  expect(cluster.requests).toHaveLength(length);
});

test("a consumer that reads too fast waits with all of its fetches and stays in its group", async () => {
  const group = new ModelGroup(cluster.time);
  cluster.fault = (request) => group.answer(request);
  const partitions = cluster.topics.get("orders")!.partitions;
  const fill = (value: string): void => {
    for (const partition of partitions)
      cluster.append(partition, (builder) => {
        builder.append(1000, null, value);
        return builder.build();
      });
  };
  fill("first");
  throttle(ApiKey.Fetch, 60_000, 2);
  const times = { sessionTimeoutMs: 10_000, heartbeatIntervalMs: 1000 };
  const consumer = new Consumer({ ...common, ...times, groupId: "readers", autoOffsetReset: "earliest" });
  consumer.subscribe(["orders"]);
  const values: (string | null)[] = [];
  const reading = (async () => {
    for await (const message of consumer) values.push(message.valueText());
  })();
  await cluster.time.advance(30_000);
  fill("second");
  await cluster.time.advance(120_000);
  expect(values.sort()).toEqual(["first", "first", "first", "second", "second", "second"]);
  await cluster.time.until(consumer.close());
  await reading;
  expect([cluster.sentWhileThrottled, group.expired]).toEqual([[], []]);
});
