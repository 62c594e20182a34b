import { expect, test } from "vitest";
import { checkReplicas } from "./partitions.ts";

type Place = Parameters<typeof checkReplicas>[0] extends Iterable<infer Each> ? Each : never;

const place = (topic: string, replicas: readonly number[], minIsr: number) =>
  ({ topic, partition: 0, leader: 1, replicas, isr: replicas, minIsr }) as Place;

function topicsWithoutSpare(places: readonly Place[], brokerIds: readonly number[]): string[] {
  const brokers = brokerIds.map((nodeId) => ({ nodeId, rack: null }));
  return checkReplicas(places, brokers)
    .filter(({ check }) => check === "redundancy")
    .flatMap(({ text }) => text.split(": ")[1]!.split(", "));
}

test("a topic cannot spare a broker if it has no replica beyond min.insync.replicas", () => {
  const places = [place("two", [1, 2], 2), place("one", [1], 1), place("safe", [1, 2, 3], 2), place("lax", [1, 2], 1)];
  expect(topicsWithoutSpare(places, [1, 2, 3])).toEqual(["one", "two"]);
});

test("every such topic is named, unless the cluster has only one broker", () => {
  const names = Array.from({ length: 100 }, (_, at) => `topic-${100 + at}`);
  const places = names.map((name) => place(name, [1], 1));
  expect(topicsWithoutSpare(places, [1, 2])).toEqual(names);
  expect(topicsWithoutSpare(places, [1])).toEqual([]);
});

test("a partition whose replicas are all in sync takes writes, however few they are", () => {
  const refusesWrites = (one: Place) => checkReplicas([one], []).some(({ text }) => text.includes("refuse writes"));
  expect([place("one", [1], 2), { ...place("two", [1, 2], 3), isr: [1] }].map(refusesWrites)).toEqual([false, true]);
});
