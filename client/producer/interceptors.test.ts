// Tests interceptors, traces, hot keys spread over several partitions, and invalid options, against a model cluster.
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { ProduceEvent } from "../base/diagnostics.ts";
import { KafkaError } from "../base/errors.ts";
import { Consumer } from "../consumer/consumer.ts";
import type { MessageBatch } from "../consumer/message.ts";
import { spread } from "../reading/hot-keys.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";
import type { ProducerInterceptor } from "./interceptors.ts";
import { Producer } from "./producer.ts";

let cluster: ModelCluster;
const until = <Result>(promise: Promise<Result>): Promise<Result> => cluster.time.until(promise);
const common = () => ({ bootstrapServers: cluster.bootstrapServers, ports: cluster.ports });
const written = (partition = 0) =>
  cluster.topics.get("orders")!.partitions[partition]!.batches.flatMap(({ records }) => records);

beforeEach(() => {
  cluster = new ModelCluster(1);
  cluster.createTopic("orders", 8);
});
afterEach(() => {
  expect(cluster.network.openCount).toBe(0);
});

test("interceptors change records in their order and hear of each result; one that throws changes nothing", async () => {
  const heard: unknown[] = [];
  const marking = (mark: string): ProducerInterceptor => ({
    onSend: (record) => ({ ...record, value: `${record.value}${mark}` }),
    onResult: (result, { value }) =>
      heard.push([mark, value, result instanceof KafkaError ? result.code : result.offset]),
  });
  const throwing: ProducerInterceptor = {
    onSend: () => {
      throw new Error("broken");
    },
  };
  const producer = new Producer({ ...common(), interceptors: [marking("a"), throwing, marking("b")] });
  await until(producer.send({ topic: "orders", partition: 0, value: "1" }));
  const list = producer.send([
    { topic: "orders", partition: 0, value: "2" },
    { topic: "orders", partition: 9, value: "3" },
  ]);
  await expect(until(list)).rejects.toMatchObject({ code: "CLIENT_INVALID_ARGUMENT" });
  await until(producer.close());
  expect(written().map(({ value }) => value!.toString())).toEqual(["1ab", "2ab"]);
  expect(heard).toEqual([
    ...[
      ["a", "1ab", 0],
      ["b", "1ab", 0],
      ["a", "2ab", 1],
      ["b", "2ab", 1],
    ],
    ...[
      ["a", "3ab", "CLIENT_INVALID_ARGUMENT"],
      ["b", "3ab", "CLIENT_INVALID_ARGUMENT"],
    ],
  ]);
});

test("a hot key goes over some partitions, others stay where every client puts them, and it is read back in order", async () => {
  const hot = spread({ ways: 3, isHot: (key) => key === "hot", random: cluster.ports.random });
  const producer = new Producer({ ...common(), partitioner: hot.partitioner });
  const plain = new Producer(common());
  const send = (by: Producer, key: string) =>
    until(by.send(Array.from({ length: 40 }, (_, at) => ({ topic: "orders", key, value: `${at}`, timestamp: at }))));
  const partitions = new Set((await send(producer, "hot")).map(({ partition }) => partition));
  expect([...partitions].sort()).toEqual(hot.partitionsOf("hot", 8).sort());
  expect(partitions.size).toBe(3);
  expect((await send(producer, "cold"))[0]!.partition).toBe((await send(plain, "cold"))[0]!.partition);
  const reading = (async () => {
    const values: number[] = [];
    for await (const message of hot.read(common(), "orders", "hot")) values.push(Number(message.valueText()));
    return values;
  })();
  expect(await until(reading)).toEqual(Array.from({ length: 40 }, (_, at) => at));
  await until(Promise.all([producer.close(), plain.close()]));
});

test("a compound key: what belongs together stays in one partition and in order, the hot key in several", async () => {
  const hot = spread({ ways: 4, by: ({ headers }) => String((headers as { order: string }).order) });
  const producer = new Producer({ ...common(), partitioner: hot.partitioner });
  const records = Array.from({ length: 120 }, (_, at) => ({
    topic: "orders",
    key: "acme",
    value: `${at}`,
    headers: { order: `o${at % 12}` },
  }));
  const placeOf = new Map<string, Set<number>>();
  (await until(producer.send(records))).forEach(({ partition }, at) => {
    const { order } = records[at]!.headers;
    placeOf.set(order, (placeOf.get(order) ?? new Set()).add(partition));
  });
  expect([...placeOf.values()].every(({ size }) => size === 1)).toBe(true);
  const used = new Set([...placeOf.values()].flatMap((places) => [...places]));
  expect([...used].sort()).toEqual(hot.partitionsOf("acme", 8).sort());
  await until(producer.close());
});

test("batches are told to those who listen", async () => {
  const heard: ProduceEvent[] = [];
  const listen = (event: unknown): void => void heard.push(event as ProduceEvent);
  subscribe("blumfeld.client.produce", listen);
  const producer = new Producer(common());
  await until(producer.send([1, 2, 3].map((value) => ({ topic: "orders", partition: 1, value: `${value}` }))));
  unsubscribe("blumfeld.client.produce", listen);
  await until(producer.close());
  expect(heard).toMatchObject([{ topic: "orders", partition: 1, recordCount: 3, attempts: 1, error: null }]);
});

test("an option that is none is refused with the nearest that is", () => {
  const wrong = (options: object) => () => new Producer({ ...common(), ...options });
  expect(wrong({ lingerMS: 5 })).toThrow("lingerMS is not an option of this client; did you mean lingerMs?");
  expect(wrong({ "linger.ms": 5 })).toThrow(/producerOptionsFromProperties/);
  expect(() => new Consumer({ ...common(), groupID: "g" } as never)).toThrow(/did you mean groupId/);
});

test("a batch as columns is what its messages are, from the place where reading begins", async () => {
  const producer = new Producer(common());
  const headers = { trace: "x" };
  const records = Array.from({ length: 5 }, (_, at) => ({
    topic: "orders",
    partition: 0,
    key: at % 2 === 0 ? null : `k${at}`,
    value: `value ${at}`,
    timestamp: 100 + at,
    ...(at === 3 ? { headers } : {}),
  }));
  await until(producer.send(records));
  const consumer = new Consumer(common());
  consumer.assign([{ topic: "orders", partition: 0, startAt: 2 }]);
  const batch: MessageBatch = (await until(consumer.batches().next())).value;
  const columns = batch.columns();
  expect([...columns.offsets]).toEqual([2, 3, 4]);
  expect([...columns.timestamps]).toEqual([102, 103, 104]);
  const messages = [...batch];
  messages.forEach((message, at) => {
    expect([columns.key(at), columns.value(at), columns.headers(at)]).toEqual([
      message.key,
      message.value,
      message.headers,
    ]);
  });
  expect(columns.headers(1).map(({ key }) => key)).toEqual(["trace"]);
  expect(consumer.lags()).toEqual([{ topic: "orders", partition: 0, position: 5, endOffset: 5, lag: 0 }]);
  await until(Promise.all([producer.close(), consumer.close()]));
});
