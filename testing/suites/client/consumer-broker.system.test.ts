// Tests the consumer against a broker on real sockets: both group protocols, concurrent runs, and random schedules of pauses, seeks, members that come and go,
// and broker restarts. Every record must be handled, in the requested order, and only once unless a member died.
import { setImmediate as nextTurn } from "node:timers/promises";
import {
  Admin,
  type AnyAssignor,
  Consumer,
  type ConsumerOptions,
  Producer,
  type RebalanceEvent,
} from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { startBroker } from "blumfeld";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { keepsOldRecords } from "../../support/eager-housekeeping.ts";
import { letTimePass } from "../../support/real-time.ts";
import { isOlderKafka, type Subject, startMsMax, startSubject } from "./subject.ts";

let broker: Subject;
let admin: Admin;
let producer: Producer;
let bootstrapServers: string;

beforeAll(async () => {
  const properties = {
    "group.initial.rebalance.delay.ms": 0,
    "group.min.session.timeout.ms": 100,
    "group.consumer.min.heartbeat.interval.ms": 50,
    "group.consumer.heartbeat.interval.ms": 100,
    "group.consumer.assignment.interval.ms": 0,
  };
  broker = await startSubject({ ...keepsOldRecords, ...properties });
  bootstrapServers = broker.bootstrap;
  admin = new Admin({ bootstrapServers });
  producer = new Producer({ bootstrapServers });
}, startMsMax);
afterAll(async () => {
  await producer.close();
  await admin.close();
  await broker.close();
});

async function filled(topic: string, partitions: number, count: number, keys = 10): Promise<void> {
  await admin.createTopic({ name: topic, partitions });
  await producer.send(Array.from({ length: count }, (_, at) => ({ topic, key: `k${at % keys}`, value: `${at}` })));
}

function consumerOf(options: Partial<ConsumerOptions>): Consumer {
  const classic = options.groupProtocol === "classic" || options.assignors !== undefined;
  return new Consumer({
    bootstrapServers,
    autoOffsetReset: "earliest",
    ...(classic ? { heartbeatIntervalMs: 50, sessionTimeoutMs: 5000 } : {}),
    ...options,
  });
}

// Before Apache Kafka 4.0, the consumer protocol is a preview and is off by default.
const protocols = isOlderKafka ? (["classic"] as const) : (["classic", "consumer"] as const);

describe.each(protocols)("the %s protocol", (groupProtocol) => {
  const named = (name: string) => `${name}-${groupProtocol}`;

  test("members share the partitions, and hear what moved and why", async () => {
    await filled(named("share"), 4, 0);
    const options = { groupProtocol, groupId: named("share") };
    const heard: RebalanceEvent[] = [];
    await using first = consumerOf(options);
    first.subscribe([named("share")], { onRebalance: (event) => heard.push(event) });
    while (heard.flatMap(({ assigned }) => assigned).length < 4) await first.poll(50);
    expect(heard.at(-1)).toMatchObject({ protocol: groupProtocol, revoked: [], isLost: false });
    expect(first.assignment()).toHaveLength(4);
    expect(heard[0]!.reason).toMatch(/joined the group/);
    await using second = consumerOf(options);
    second.subscribe([named("share")]);
    while (first.assignment().length !== 2 || second.assignment().length !== 2)
      await Promise.all([first.poll(50), second.poll(50)]);
    const countOf = (lists: (readonly unknown[])[]) => lists.reduce((sum, { length }) => sum + length, 0);
    const gained = () => countOf(heard.map(({ assigned }) => assigned)) - countOf(heard.map(({ revoked }) => revoked));
    while (gained() !== 2) await first.poll(50);
    await second.close();
    while (first.assignment().length < 4) await first.poll(50);
  });

  test("a pattern takes in topics as they come", async () => {
    const prefix = named("pattern");
    await filled(`${prefix}-a`, 1, 3);
    await using consumer = consumerOf({ groupProtocol, groupId: prefix, metadataAgeMsMax: 100 });
    consumer.subscribe(new RegExp(`${prefix}-.`));
    const values: string[] = [];
    while (values.length < 3) values.push(...(await consumer.poll(50)).map(({ topic }) => topic));
    await filled(`${prefix}-b`, 1, 2);
    while (values.length < 5) values.push(...(await consumer.poll(50)).map(({ topic }) => topic));
    expect(values).toEqual([..."aaabb"].map((letter) => `${prefix}-${letter}`));
  });

  test("a pattern of the brokers' language", async () => {
    const prefix = named("broker-pattern");
    await filled(`${prefix}-a`, 1, 3);
    await filled(`${prefix}-b`, 1, 3);
    await using consumer = consumerOf({ groupProtocol, groupId: prefix });
    consumer.subscribe({ pattern: `${prefix}-[b-z]` });
    const topics: string[] = [];
    while (topics.length < 3) topics.push(...(await consumer.poll(50)).map(({ topic }) => topic));
    expect(topics).toEqual(Array.from({ length: 3 }, () => `${prefix}-b`));
  });

  test("a member with a name of its own comes back to its partitions", async () => {
    const topic = named("static");
    await filled(topic, 4, 0);
    const options = (groupInstanceId: string) => ({ groupProtocol, groupId: topic, groupInstanceId });
    await using other = consumerOf(options("other"));
    const events: RebalanceEvent[] = [];
    other.subscribe([topic], { onRebalance: (event) => events.push(event) });
    const first = consumerOf(options("one"));
    first.subscribe([topic]);
    while (first.assignment().length !== 2 || other.assignment().length !== 2)
      await Promise.all([first.poll(50), other.poll(50)]);
    const before = first.assignment();
    for (let round = 0; round < 5; round++) await Promise.all([first.poll(50), other.poll(50)]);
    const reported = events.length;
    await first.close();
    await using again = consumerOf(options("one"));
    again.subscribe([topic]);
    while (again.assignment().length !== 2) await Promise.all([again.poll(50), other.poll(50)]);
    expect(again.assignment()).toEqual(before);
    expect(events.slice(reported).flatMap(({ assigned, revoked }) => [...assigned, ...revoked])).toEqual([]);
  });

  test("concurrent handlers: each message once, in order within its key, and what is committed is done", async () => {
    const topic = named("concurrent");
    await filled(topic, 3, 600, 30);
    const done = new Map<string, number[]>();
    const random = seededRandom(5);
    const consume = async (until: number): Promise<void> => {
      const consumer = consumerOf({ groupProtocol, groupId: topic, autoCommitIntervalMs: 20 });
      consumer.subscribe([topic]);
      let count = 0;
      const stop = new AbortController();
      const active = new Set<string>();
      const activeMax = { count: 0 };
      await consumer.run({
        concurrency: 8,
        orderBy: "key",
        signal: stop.signal,
        eachMessage: async (message) => {
          const key = message.keyText()!;
          expect(active.has(key), "one of a key at a time").toBe(false);
          active.add(key);
          activeMax.count = Math.max(activeMax.count, active.size);
          await letTimePass(random.below(4), "the handlers overlap, and end in any order");
          active.delete(key);
          done.set(key, [...(done.get(key) ?? []), Number(message.valueText())]);
          count++;
          if (count === until) stop.abort();
        },
      });
      expect(activeMax.count).toBeGreaterThan(3);
      await consumer.close();
    };
    await consume(200);
    const before = [...done.values()].flat().length;
    expect(before).toBeGreaterThanOrEqual(200);
    await consume(600 - before);
    for (const [key, values] of done) {
      expect(values, key).toEqual([...values].sort((one, other) => one - other));
      expect(new Set(values).size).toBe(values.length);
    }
    expect([...done.values()].flat()).toHaveLength(600);
  });

  test("a handler that fails ends the run with its error, and its message comes again", async () => {
    const topic = named("failing");
    await filled(topic, 1, 20);
    const options = { groupProtocol, groupId: topic };
    await using consumer = consumerOf(options);
    consumer.subscribe([topic]);
    const handled: number[] = [];
    const run = consumer.run({
      concurrency: 4,
      orderBy: "none",
      eachMessage: async (message) => {
        await nextTurn();
        if (message.offset === 7) throw new Error("number seven");
        handled.push(message.offset);
      },
    });
    await expect(run).rejects.toThrow("number seven");
    await consumer.close();
    const offsets = await admin.listGroupOffsets(topic, [{ topic, partition: 0 }]);
    expect(offsets[0]!.offset).toBe(7);
    await using second = consumerOf(options);
    second.subscribe([topic]);
    const tries = new Map<number, number>();
    const stop = new AbortController();
    await second.run({
      signal: stop.signal,
      eachMessage: ({ offset }) => {
        tries.set(offset, (tries.get(offset) ?? 0) + 1);
        if (offset === 8 && tries.get(8)! < 3) throw new Error("not yet");
        if (offset === 9) throw new Error("never");
        if (offset === 19) stop.abort();
      },
      onError: (_error, { offset }) => (offset === 8 ? "retry" : "skip"),
    });
    expect([...tries.keys()]).toEqual(Array.from({ length: 13 }, (_, at) => at + 7));
    expect([tries.get(7), tries.get(8), tries.get(9)]).toEqual([1, 3, 1]);
  });

  test("batches, one of a partition at a time", async () => {
    const topic = named("batches");
    await filled(topic, 4, 400, 40);
    await using consumer = consumerOf({ groupProtocol, groupId: topic });
    consumer.subscribe([topic]);
    const active = new Set<number>();
    let count = 0;
    const stop = new AbortController();
    await consumer.run({
      concurrency: 4,
      signal: stop.signal,
      eachBatch: async (batch) => {
        expect(active.has(batch.partition)).toBe(false);
        active.add(batch.partition);
        await letTimePass(2, "the handlers overlap");
        active.delete(batch.partition);
        count += [...batch].length;
        if (count === 400) stop.abort();
      },
    });
    expect(count).toBe(400);
  });

  test("members that come and go while handlers run lose nothing and repeat nothing", async () => {
    const topic = named("moving");
    await filled(topic, 6, 1500, 60);
    const handled = new Map<string, number>();
    const lastOf = new Map<string, number>();
    const random = seededRandom(11);
    const start = () => {
      const consumer = consumerOf({ groupProtocol, groupId: topic, autoCommitIntervalMs: 50 });
      onTestFinished(() => consumer.close());
      consumer.subscribe([topic]);
      const run = consumer.run({
        concurrency: 3,
        orderBy: "key",
        eachMessage: async (message) => {
          await letTimePass(random.below(6), "members come and go while handlers run");
          const key = message.keyText()!;
          const value = Number(message.valueText());
          expect(value, "order within a key, over all members").toBeGreaterThan(lastOf.get(key) ?? -1);
          lastOf.set(key, value);
          handled.set(`${value}`, (handled.get(`${value}`) ?? 0) + 1);
        },
      });
      return { consumer, run };
    };
    const members = [start(), start()];
    while (handled.size < 1500) {
      const before = handled.size;
      await expect.poll(() => handled.size, { interval: 100 }).toBeGreaterThan(before);
      if (members.length < 4 && random.below(2) === 0) members.push(start());
      else if (members.length > 1) {
        const { consumer, run } = members.splice(random.below(members.length), 1)[0]!;
        await consumer.close();
        await run;
      }
    }
    for (const { consumer, run } of members) {
      await consumer.close();
      await run;
    }
    expect(handled.size).toBe(1500);
    expect([...handled.values()].filter((times) => times !== 1)).toEqual([]);
  });
});

test("automatic: the consumer protocol where it is offered, the classic one where assignors ask for it", async () => {
  await filled("auto", 2, 4);
  for (const [groupId, options, protocol] of [
    ["auto-new", {}, isOlderKafka ? "classic" : "consumer"],
    ["auto-sticky", { assignors: ["sticky"] }, "classic"],
  ] as const) {
    const events: RebalanceEvent[] = [];
    await using consumer = consumerOf({ groupId, ...options });
    consumer.subscribe(["auto"], { onRebalance: (event) => events.push(event) });
    let count = 0;
    while (count < 4) count += (await consumer.poll(50)).length;
    expect(events.at(-1)!.protocol).toBe(protocol);
  }
});

test("a group that classic members hold stays classic for one that could do otherwise", async () => {
  await filled("held", 2, 4);
  await using old = consumerOf({ groupId: "held", groupProtocol: "classic" });
  old.subscribe(["held"]);
  while (old.assignment().length < 2) await old.poll(50);
  await using young = consumerOf({ groupId: "held" });
  young.subscribe(["held"]);
  while (old.assignment().length + young.assignment().length !== 2 || young.assignment().length !== 1)
    await Promise.all([old.poll(50), young.poll(50)]);
  expect(old.assignment()).toHaveLength(1);
});

test("an assignor of one's own divides, by a promise too", async () => {
  const topic = "own-assignor";
  await filled(topic, 3, 0);
  const greedy: AnyAssignor = {
    name: "one-takes-all",
    protocol: "eager",
    assign: async (members, partitionCounts) => {
      await nextTurn();
      const all = [...partitionCounts].flatMap(([name, count]) =>
        Array.from({ length: count }, (_, partition) => ({ topic: name, partition })),
      );
      return new Map(members.map(({ instanceId, memberId }) => [memberId, instanceId === "greedy" ? all : []]));
    },
  };
  const events: RebalanceEvent[] = [];
  const member = (groupInstanceId: string) => consumerOf({ groupId: topic, groupInstanceId, assignors: [greedy] });
  await using modest = member("modest");
  await using taker = member("greedy");
  modest.subscribe([topic], { onRebalance: (event) => events.push(event) });
  taker.subscribe([topic]);
  while (events.length === 0 || taker.assignment().length < 3) await Promise.all([modest.poll(50), taker.poll(50)]);
  expect(modest.assignment()).toEqual([]);
  expect(events.at(-1)!.assignor).toBe("one-takes-all");
});

test("an operator puts members out: one by its instance, then all", async () => {
  const topic = "put-out";
  await filled(topic, 2, 0);
  // Without an offset, the group would expire as soon as it is empty.
  await admin.alterGroupOffsets(topic, [{ topic, partition: 0, offset: 0 }]);
  const member = (groupInstanceId?: string) =>
    consumerOf({ groupProtocol: "classic", groupId: topic, groupInstanceId });
  const members = [member("one"), member()];
  for (const one of members) one.subscribe([topic]);
  while (members.some((one) => one.assignment().length !== 1)) await Promise.all(members.map((one) => one.poll(50)));
  const named = await admin.removeMembers(topic, ["one", "ghost"], { reason: "moved" });
  expect(named.map(({ error, instanceId }) => [instanceId, error?.code ?? null])).toEqual([
    ["one", null],
    ["ghost", "UNKNOWN_MEMBER_ID"],
  ]);
  expect(await admin.removeMembers(topic, null)).toMatchObject([{ instanceId: null, error: null }]);
  expect((await admin.describeGroups([topic]))[0]).toMatchObject({ state: "Empty", members: [] });
  expect(await admin.removeMembers(topic, null)).toEqual([]);
  await Promise.all(members.map((one) => one.close()));
});

test("a topic by its id is described and deleted, and not the one created again under its name", async () => {
  const { id } = await admin.createTopic({ name: "reborn", partitions: 3 });
  expect(
    (await admin.describeTopics([{ id }, "reborn"])).map(({ name, partitions }) => [name, partitions.length]),
  ).toEqual([
    ["reborn", 3],
    ["reborn", 3],
  ]);
  await admin.deleteTopic({ id });
  await admin.createTopic({ name: "reborn", partitions: 1 });
  const [gone] = await admin.deleteTopics([{ id }]);
  expect(gone!.error?.code).toBe("UNKNOWN_TOPIC_ID");
  expect((await admin.describeTopics([{ id }]))[0]!.error).not.toBeNull();
  // Repeat the request, because Kafka's brokers know a new topic only a moment after its creation.
  await expect
    .poll(async () => (await admin.describeTopics(["reborn"]))[0])
    .toMatchObject({ error: null, partitions: [{ partition: 0 }] });
});

test("commits that nobody waits for keep their order, and tell what came of them", async () => {
  await filled("async-commits", 1, 10);
  const heard: unknown[] = [];
  const partition = { topic: "async-commits", partition: 0 };
  const consumer = consumerOf({ groupId: "async-commits", autoCommit: false });
  consumer.assign([partition]);
  for (const offset of [3, 7, 5])
    consumer.commitAsync([{ ...partition, offset }], (error, offsets) => heard.push(error ?? offsets![0]!.offset));
  await consumer.commitSync([{ ...partition, offset: 4 }]);
  expect(heard).toEqual([3, 7, 5]);
  expect((await consumer.committed([partition]))[0]!.offset).toBe(4);
  await consumer.close();
  const refused = new Promise((resolve) => consumer.commitAsync([{ ...partition, offset: 9 }], resolve));
  expect(await refused).toMatchObject({ code: "CLIENT_CLOSED" });
});

test("offsets kept elsewhere: onAssigned is the place to seek", async () => {
  await filled("external", 2, 40, 7);
  const kept = new Map<number, number>([
    [0, 3],
    [1, 5],
  ]);
  await using consumer = consumerOf({ groupId: "external", autoCommit: false });
  consumer.subscribe(["external"], {
    onAssigned: (partitions) => {
      for (const where of partitions) consumer.seek(where, kept.get(where.partition)!);
    },
  });
  const first = new Map<number, number>();
  while (first.size < 2) {
    for (const { offset, partition } of await consumer.poll(50))
      if (!first.has(partition)) first.set(partition, offset);
  }
  expect(first).toEqual(kept);
});

test("pauses, seeks, timestamps and a broker that restarts: nothing is lost, nothing is out of order", {
  timeout: 60_000,
}, async () => {
  const { mkdtempSync, rmSync } = await import("node:fs");
  const { tmpdir } = await import("node:os");
  const { join } = await import("node:path");
  const dataDirectory = mkdtempSync(join(tmpdir(), "blumfeld-consumer-"));
  let own = await startBroker({ storage: "file", dataDirectory, port: 0, properties: keepsOldRecords });
  const { port } = own;
  const random = seededRandom(23);
  try {
    await using ownAdmin = new Admin({ bootstrapServers: own.bootstrap });
    await ownAdmin.createTopic({ name: "t", partitions: 2 });
    await using source = new Producer({ bootstrapServers: own.bootstrap });
    const send = (from: number, to: number) =>
      source.send(
        Array.from({ length: to - from }, (_, at) => ({
          topic: "t",
          partition: (from + at) % 2,
          value: `${from + at}`,
          timestamp: 1000 * (from + at),
        })),
      );
    await send(0, 400);
    await using consumer = new Consumer({ bootstrapServers: own.bootstrap, autoOffsetReset: "earliest" });
    await consumer.assignTopics(["t"]);
    const expected = [0, 0];
    let sent = 400;
    for (let step = 0; step < 120; step++) {
      const where = { topic: "t", partition: random.below(2) };
      switch (random.below(12)) {
        case 0:
          consumer.pause([where]);
          break;
        case 1:
        case 2:
          consumer.resume([where]);
          break;
        case 3:
          expected[where.partition] = random.below(200);
          consumer.seek(where, expected[where.partition]!);
          break;
        case 4: {
          const offset = random.below(200);
          await consumer.seekToTimestamp(1000 * (offset * 2 + where.partition) - random.below(2), [where]);
          expected[where.partition] = offset;
          break;
        }
        case 5:
          if (step % 3 !== 0) break;
          await own.close();
          own = await startBroker({ storage: "file", dataDirectory, port, properties: keepsOldRecords });
          break;
        case 6:
          await send(sent, sent + 20);
          sent += 20;
          break;
        default:
          for (const { offset, partition } of await consumer.poll(20)) {
            expect(offset, `partition ${partition}`).toBe(expected[partition]);
            expected[partition]!++;
          }
      }
    }
    consumer.resume();
    while (expected[0]! + expected[1]! < sent) {
      for (const { offset, partition } of await consumer.poll(200)) {
        expect(offset).toBe(expected[partition]);
        expected[partition]!++;
      }
    }
  } finally {
    await own.close();
    rmSync(dataDirectory, { recursive: true, force: true });
  }
});
