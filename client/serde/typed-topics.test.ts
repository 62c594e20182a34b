// Tests typed topics: a wrong type does not compile, keys and values have the same bytes as those of Kafka's Java serializers, and a serde that has to fetch
// something keeps the order.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Consumer } from "../consumer/consumer.ts";
import { Producer } from "../producer/producer.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";
import { bytes, float32, float64, int16, int32, int64, json, nullable, type Serde, string, uuid } from "./serde.ts";
import { topic } from "./topic.ts";

interface Order {
  readonly id: number;
  readonly amount: number;
}

const orders = topic<Order>("orders", json<Order>());
const context = { topic: "orders", part: "value" } as const;
const noHeaders = { header: () => undefined };

let cluster: ModelCluster;
let producer: Producer;
let consumer: Consumer;
const until = <Result>(promise: Promise<Result>): Promise<Result> => cluster.time.until(promise);
const written = () => cluster.topics.get("orders")!.partitions[0]!.batches.flatMap(({ records }) => records);

beforeEach(() => {
  cluster = new ModelCluster(1);
  cluster.createTopic("orders", 1);
  const common = { bootstrapServers: cluster.bootstrapServers, ports: cluster.ports };
  producer = new Producer(common);
  consumer = new Consumer({ ...common, autoOffsetReset: "earliest" });
});
afterEach(async () => {
  await until(Promise.all([producer.close({ timeoutMs: 1 }), consumer.close()]));
  expect(cluster.network.openCount).toBe(0);
});

describe("serdes write what Kafka's serializers write", () => {
  test.each<[Serde<never>, unknown, string]>([
    [string() as Serde<never>, "é", "c3a9"],
    [bytes() as Serde<never>, Buffer.from([0, 255]), "00ff"],
    [json() as Serde<never>, { a: 1 }, "7b2261223a317d"],
    [int16() as Serde<never>, -2, "fffe"],
    [int32() as Serde<never>, 258, "00000102"],
    [int64() as Serde<never>, -1n, "ffffffffffffffff"],
    [float32() as Serde<never>, 1.5, "3fc00000"],
    [float64() as Serde<never>, 1.5, "3ff8000000000000"],
    [
      uuid() as Serde<never>,
      "0f8fad5b-d9cb-469f-a165-70867728950e",
      Buffer.from("0f8fad5b-d9cb-469f-a165-70867728950e").toString("hex"),
    ],
  ])("%o", (serde, value, hex) => {
    const wire = Buffer.from(serde.serialize(value as never, context) as Uint8Array);
    expect(wire.toString("hex")).toBe(hex);
    expect(serde.deserialize(wire, context, noHeaders)).toEqual(value);
  });

  test.each<[Serde<never>, unknown]>([
    [int16() as Serde<never>, 32_768],
    [int32() as Serde<never>, 1.5],
    [int64() as Serde<never>, 2n ** 63n],
    [uuid() as Serde<never>, "0f8fad5b"],
    [string() as Serde<never>, 5],
    [json() as Serde<never>, undefined],
  ])("%o refuses %o", (serde, value) => {
    expect(() => serde.serialize(value as never, context)).toThrow(TypeError);
  });
});

test("a wrong field does not compile", () => {
  // These functions are never called: it is enough that the compiler checks them.
  const programs = [
    () => producer.send({ topic: orders, key: "1", value: { id: 1, amount: 2 } }),
    // @ts-expect-error: the field's name is wrong
    () => producer.send({ topic: orders, key: "1", value: { id: 1, amuont: 2 } }),
    // @ts-expect-error: the field's type is wrong
    () => producer.send({ topic: orders, key: "1", value: { id: 1, amount: "2" } }),
    // @ts-expect-error: keys are text
    () => producer.send({ topic: orders, key: 1, value: { id: 1, amount: 2 } }),
    // @ts-expect-error: a tombstone needs nullable
    () => producer.send({ topic: orders, key: "1", value: null }),
    // @ts-expect-error: one of a list is wrong
    () => producer.send([{ topic: orders, value: { id: 1 } }]),
    // @ts-expect-error: the same within a transaction
    () => producer.transaction((tx) => tx.send({ topic: orders, value: { id: 1 } })),
    () => consumer.run({ eachMessage: orders.handler((order) => order.value.amount.toFixed()) }),
    // @ts-expect-error: there is no such field to read
    () => consumer.run({ eachMessage: orders.handler((order) => order.value.amuont) }),
  ];
  expect(programs).toHaveLength(9);
});

test("what is sent typed is read typed, and is plain to everybody else", async () => {
  const sent = [1, 2, 3].map((id) => ({ topic: orders, key: `k${id}`, value: { id, amount: id * 10 } }));
  const [first] = await until(producer.send(sent));
  expect(first).toMatchObject({ topic: "orders", offset: 0 });
  expect(written()[1]!.value!.toString()).toBe('{"id":2,"amount":20}');
  await until(consumer.assignTopics([orders]));
  const read: [string | null, number][] = [];
  const reading = (async () => {
    for await (const order of orders.messages(consumer.messages({ until: "end" })))
      read.push([order.key, order.value.amount]);
  })();
  await until(reading);
  expect(read).toEqual([
    ["k1", 10],
    ["k2", 20],
    ["k3", 30],
  ]);
});

test("what cannot be decoded is told where it is looked at, with its place, and the loop goes on", async () => {
  await until(producer.send(["{", '{"id":1,"amount":2}'].map((value) => ({ topic: "orders", partition: 0, value }))));
  await until(producer.send({ topic: "orders", partition: 0, value: null }));
  await until(consumer.assignTopics([orders]));
  const read: unknown[] = [];
  const reading = (async () => {
    for await (const order of orders.messages(consumer.messages({ until: "end" }))) {
      try {
        read.push(order.value.id);
      } catch (error) {
        read.push((error as Error).message.replace(/:.*/, ""));
      }
    }
  })();
  await until(reading);
  expect(read).toEqual([
    "the value of orders-0 offset 0 is not a valid json",
    1,
    "the value of orders-0 offset 2 is not a valid json",
  ]);
});

test("tombstones are values where the topic says so", async () => {
  const users = topic("orders", { key: int32(), value: nullable(json<{ name: string }>()) });
  await until(producer.send({ topic: users, key: 7, value: null }));
  const [record] = written();
  expect([record!.key!.toString("hex"), record!.value]).toEqual(["00000007", null]);
});

describe("a serde that has to fetch something first", () => {
  /** A serde that, like a schema registry's, has to wait for a schema before it can encode the first value. */
  function slow(delayMs: number, failure?: Error): Serde<string> {
    let isKnown = false;
    return {
      ...string(),
      prepareWrite: () => {
        if (isKnown) return null;
        return new Promise((resolve, reject) => {
          cluster.ports.timers.after(delayMs, () => {
            isKnown = failure === undefined;
            if (failure === undefined) resolve();
            else reject(failure);
          });
        });
      },
    };
  }
  const valuesWritten = () => written().map(({ value }) => value!.toString());

  test("keeps the order of the calls, and flush waits for it", async () => {
    const slowly = topic("orders", slow(500));
    const sends = [
      producer.send({ topic: slowly, value: "first" }),
      producer.send({ topic: "orders", partition: 0, value: "second" }),
      producer.send([
        { topic: slowly, value: "third" },
        { topic: slowly, value: "fourth" },
      ]),
    ];
    await until(producer.flush());
    expect(valuesWritten()).toEqual(["first", "second", "third", "fourth"]);
    await until(Promise.all(sends));
  });

  test("refuses its own records where it fails, and no others", async () => {
    const broken = topic("orders", slow(500, new Error("no such schema")));
    const refused = expect(producer.send({ topic: broken, value: "first" })).rejects.toMatchObject({
      code: "CLIENT_SERDE_FAILED",
      retriable: true,
    });
    await until(producer.send({ topic: "orders", partition: 0, value: "second" }));
    await refused;
    expect(valuesWritten()).toEqual(["second"]);
  });
});
