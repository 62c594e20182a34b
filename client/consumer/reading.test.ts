// Tests the calls around reading: assignments, seeks, pauses, lag, the ends of loops, and calls that are refused.
import { ApiKey, ErrorCode, type ListOffsetsRequest, type MetadataRequest } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, type Options, orders0, orders1, range } from "../test-support/consumer-fixture.ts";
import { Outcome } from "../test-support/outcome.ts";
import type { Consumer } from "./consumer.ts";
import type { ReadOptions } from "./reading.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.fill(0, 5);
  fixture.fill(0, 5);
});
afterEach(() => fixture.close());

/** A consumer without a group that reads orders-0. */
function reader(options: Options = {}): Consumer {
  const consumer = fixture.consumer({ groupId: undefined, ...options });
  consumer.assign([orders0]);
  return consumer;
}

async function collect(consumer: Consumer, options: ReadOptions, each = (): void => {}): Promise<number[]> {
  const offsets: number[] = [];
  for await (const { offset } of consumer.messages(options)) {
    offsets.push(offset);
    each();
  }
  return offsets;
}

const withCode = (code: string) => expect.objectContaining({ code });

test("a poll ends after 32 MiB", async () => {
  const key = Buffer.alloc(2 ** 24 - "v0".length);
  fixture.fill(1, [key, key, null]);
  const consumer = reader();
  consumer.assign([orders1]);
  expect([await fixture.poll(consumer), await fixture.poll(consumer)]).toEqual([[0, 1], [2]]);
});

describe("a full buffer", () => {
  function readerOfBoth(): Consumer {
    const consumer = reader({ bufferBytes: 1 });
    fixture.fill(1, 2);
    consumer.assign([orders0, orders1]);
    return consumer;
  }

  test("is not kept by a partition that has reached the loop's end", async () => {
    const offsets = await fixture.until(collect(readerOfBoth(), { until: "end" }));
    expect(offsets).toHaveLength(12);
  });

  test("is not kept by a paused partition", async () => {
    const consumer = readerOfBoth();
    const messages = consumer.messages();
    const first = (await fixture.until(messages.next())).value!;
    consumer.pause([first]);
    expect((await fixture.until(messages.next())).value!.partition).toBe(1 - first.partition);
    consumer.resume([first]);
    consumer.pause([{ topic: first.topic, partition: 1 - first.partition }]);
    expect((await fixture.until(messages.next())).value).toMatchObject({ partition: first.partition, offset: 1 });
  });
});

describe.each([undefined, "g"])("assign with the group id %s", (groupId) => {
  test("keeps the position of a partition that stays, and forgets that of one that goes", async () => {
    fixture.fill(1, 2);
    const consumer = reader({ groupId, autoCommit: false, pollRecordsMax: 3 });
    expect(await fixture.poll(consumer)).toEqual([0, 1, 2]);
    consumer.assign([orders0, { ...orders1, startAt: "end" }]);
    expect(await fixture.poll(consumer)).toEqual([3, 4, 5]);
    consumer.assign([orders1]);
    expect([await fixture.poll(consumer, 100), consumer.assignment()]).toEqual([[], [orders1]]);
    consumer.assign([orders0]);
    expect(await fixture.poll(consumer)).toEqual([0, 1, 2]);
    consumer.assign([{ ...orders0, startAt: 8 }]);
    expect(await fixture.poll(consumer)).toEqual([8, 9]);
  });

  test("changes nothing if one start is invalid", () => {
    const consumer = reader({ groupId });
    for (const startAt of [
      1.5,
      { offset: -1 },
      { offset: 1, leaderEpoch: -2 },
      { offset: 1, leaderEpoch: 0.5 },
      { timestamp: -1 },
    ])
      expect(() => consumer.assign([{ ...orders1, startAt }])).toThrow(withCode("CLIENT_INVALID_ARGUMENT"));
    expect(consumer.assignment()).toEqual([orders0]);
  });
});

describe("seeks", () => {
  const seeks: [string, (consumer: Consumer) => unknown, number][] = [
    ["seek", (consumer) => consumer.seek(orders0, 7), 7],
    ["seekToBeginning", (consumer) => consumer.seekToBeginning(), 0],
    ["seekToEnd", (consumer) => consumer.seekToEnd(), 10],
    ["seekToTimestamp", (consumer) => consumer.seekToTimestamp(1006), 6],
    ["seekToTimestamp after the last record", (consumer) => consumer.seekToTimestamp(5000), 10],
  ];

  test.each(seeks)("%s drops the fetched records", async (_, seek, offset) => {
    const consumer = reader();
    await fixture.until(consumer.messages().next());
    await fixture.until(Promise.resolve(seek(consumer)));
    expect([await fixture.poll(consumer, 200), await consumer.position(orders0)]).toEqual([range(offset, 10), 10]);
  });

  test.each([ApiKey.ListOffsets, ApiKey.Fetch])("a late response (API %i) does not undo a seek", async (key) => {
    const release = fixture.faults.hold(key);
    const consumer = reader();
    await fixture.advance(50);
    consumer.pause();
    consumer.seek(orders0, 7);
    release();
    await fixture.advance(50);
    expect(consumer.positions()).toMatchObject([{ offset: 7 }]);
    consumer.resume();
    expect(await fixture.poll(consumer)).toEqual([7, 8, 9]);
  });

  test("the later of two lookups counts", async () => {
    const release = fixture.faults.hold(ApiKey.ListOffsets);
    const consumer = reader();
    await fixture.advance(50);
    consumer.seekToEnd();
    release();
    expect(await fixture.until(consumer.position(orders0))).toBe(10);
  });

  test("seekToTimestamp resolves when the position is known, and a seek resolves a waiting position", async () => {
    const consumer = reader();
    await fixture.until(consumer.seekToTimestamp(1003));
    expect(consumer.positions()).toMatchObject([{ offset: 3 }]);
    fixture.faults.hold(ApiKey.ListOffsets);
    consumer.seekToEnd();
    const position = new Outcome(consumer.position(orders0));
    await fixture.advance(50);
    expect(consumer.positions()).toEqual([]);
    consumer.seek(orders0, 0);
    await fixture.advance(0);
    expect([position.value, consumer.positions()]).toEqual([0, [{ ...orders0, offset: 0, leaderEpoch: -1 }]]);
  });

  test.each([
    ["CLIENT_CLOSED", (consumer: Consumer) => void consumer.close()],
    ["CLIENT_NOT_ASSIGNED", (consumer: Consumer) => consumer.assign([])],
  ])("a waiting position rejects with %s", async (code, change) => {
    fixture.faults.hold(ApiKey.ListOffsets);
    const consumer = reader();
    const position = new Outcome(consumer.position(orders0));
    await fixture.advance(50);
    change(consumer);
    await fixture.advance(0);
    expect(position.error).toMatchObject({ code });
  });

  test("a refused lookup is reported, and repeated with pauses", async () => {
    fixture.faults.refuse(ApiKey.ListOffsets, ErrorCode.TOPIC_AUTHORIZATION_FAILED, Infinity);
    const consumer = reader();
    await expect(fixture.until(consumer.position(orders0))).rejects.toThrow(withCode("TOPIC_AUTHORIZATION_FAILED"));
    await fixture.advance(300);
    expect(fixture.bodies(ApiKey.ListOffsets).length).toBeLessThan(6);
    fixture.faults.clear();
    await fixture.advance(200);
    expect(await consumer.position(orders0)).toBe(0);
  });
});

describe("loops", () => {
  test("until an offset ends before it, and the next loop continues there", async () => {
    const consumer = reader();
    expect(await fixture.until(collect(consumer, { until: [{ ...orders0, offset: 3 }] }))).toEqual([0, 1, 2]);
    expect(await fixture.until(collect(consumer, { until: [{ ...orders0, offset: 3 }] }))).toEqual([]);
    expect(await fixture.until(collect(consumer, { until: "end" }))).toEqual(range(3, 10));
  });

  test("until the end leaves out records that arrive later, and ends at once on an empty partition", async () => {
    const consumer = reader();
    consumer.assign([orders0, orders1]);
    const release = fixture.faults.hold(ApiKey.Fetch);
    const offsets = collect(consumer, { until: "end" });
    await fixture.advance(50);
    fixture.fill(0, 2);
    release();
    expect([await fixture.until(offsets), await fixture.poll(consumer)]).toEqual([range(0, 10), [10, 11]]);
  });

  test.each(["before", "after"])(
    "until does not wait for a partition that goes %s its position is known",
    async (when) => {
      fixture.group.unstable.add("orders-1");
      const consumer = reader({ groupId: "g" });
      await fixture.advance(50);
      consumer.assign([orders0, { ...orders1, startAt: when === "after" ? 0 : undefined }]);
      const until = [orders0, orders1].map((where) => ({ ...where, offset: 2 }));
      const offsets = collect(consumer, { until });
      await fixture.advance(50);
      consumer.assign([orders0]);
      expect(await fixture.until(offsets)).toEqual([0, 1]);
    },
  );

  test("until fails if a position cannot be found", async () => {
    const offsets = collect(reader({ autoOffsetReset: "none" }), { until: [{ ...orders0, offset: 2 }] });
    await expect(fixture.until(offsets)).rejects.toThrow(withCode("CLIENT_NO_POSITION"));
  });

  test("a signal, close and return each stop a loop that has fetched records", async () => {
    const consumer = reader();
    const stop = new AbortController();
    const aborted = collect(consumer, { signal: stop.signal }, () => stop.abort("enough"));
    await expect(fixture.until(aborted)).rejects.toBe("enough");
    expect(await consumer.position(orders0)).toBeLessThanOrEqual(1);
    const messages = consumer.messages();
    await messages.return!();
    expect(await fixture.until(messages.next())).toEqual({ done: true, value: undefined });
    expect(await fixture.until(collect(consumer, {}, () => void consumer.close()))).toHaveLength(1);
  });

  test.each(["close", "return"])("%s ends a loop that waits to join, which takes no message", async (how) => {
    const release = fixture.faults.hold(ApiKey.ConsumerGroupHeartbeat);
    const consumer = fixture.member();
    const messages = consumer.messages();
    const next = new Outcome(messages.next());
    await fixture.advance(50);
    if (how === "close") void consumer.close();
    else {
      await messages.return!();
      release();
    }
    await fixture.advance(50);
    expect(next.value).toEqual({ done: true, value: undefined });
  });

  test("close ends a waiting poll", async () => {
    const consumer = reader({ autoOffsetReset: "latest" });
    const polled = new Outcome(consumer.poll(60_000));
    await fixture.advance(50);
    await fixture.until(consumer.close());
    expect(polled.value).toEqual([]);
  });

  test("a loop that never waits lets the event loop run", async () => {
    fixture.fill(0, 90);
    const { time } = fixture.cluster;
    let workMs = 0;
    const clock = { wallMs: () => time.wallMs(), monotonicMs: () => time.monotonicMs() + workMs };
    const consumer = reader({ ports: { ...fixture.cluster.ports, clock } });
    const turns = new Set<number>();
    let turn = 0;
    const work = (): void => {
      workMs++;
      if (!turns.has(turn)) time.atTurnEnd(() => turn++);
      turns.add(turn);
    };
    await fixture.until(collect(consumer, { until: "end" }, work));
    expect(turns.size).toBeGreaterThanOrEqual(3);
    expect(turns.size).toBeLessThanOrEqual(6);
  });

  test("resume wakes a waiting loop, and a paused partition is not fetched", async () => {
    const consumer = reader();
    consumer.pause();
    const { messages } = fixture.read(consumer);
    await fixture.advance(100);
    expect(fixture.bodies(ApiKey.Fetch)).toEqual([]);
    consumer.resume();
    await fixture.advance(50);
    expect([messages.length, consumer.paused()]).toEqual([10, []]);
    fixture.fill(0, 1);
    await fixture.advance(500);
    consumer.pause();
    consumer.seek(orders0, 0);
    consumer.resume();
    fixture.cluster.time.after(1, () => consumer.pause());
    await fixture.advance(50);
    expect(messages).toHaveLength(11);
    consumer.resume();
    await fixture.advance(0);
    expect(messages).toHaveLength(22);
  });

  test("an interceptor can leave out a batch", async () => {
    const consumer = reader({ interceptors: [{ onBatch: ({ firstOffset }) => firstOffset > 0 }] });
    expect((await fixture.until(consumer.batches().next())).value.firstOffset).toBe(5);
    expect(fixture.warnings).toEqual([]);
  });
});

describe("what the consumer tells", () => {
  test.each([
    ["read_uncommitted", 0, 20],
    ["read_committed", 1, 12],
  ] as const)("with %s, lag is counted to the end that it may read", async (isolationLevel, level, endOffset) => {
    const records = fixture.partition(0).batches[0]!.bytes;
    const progress = { highWatermark: 20, lastStableOffset: 12, logStartOffset: 0 };
    const partitions = [{ partitionIndex: 0, errorCode: 0, ...progress, records }];
    const topicId = fixture.cluster.topics.get("orders")!.id;
    fixture.faults.plan(ApiKey.Fetch, () => ({ answer: { responses: [{ topicId, partitions }] } }));
    fixture.faults.hold(ApiKey.Fetch);
    const consumer = reader({ isolationLevel, pollRecordsMax: 2 });
    consumer.seek(orders0, 0);
    expect([consumer.lags(), consumer.progress(orders0)]).toEqual([[], null]);
    await fixture.poll(consumer);
    expect(consumer.progress(orders0)).toEqual(progress);
    expect(consumer.lags()).toEqual([{ ...orders0, position: 2, endOffset, lag: endOffset - 2 }]);
    consumer.pause();
    consumer.seek(orders0, 0);
    expect(consumer.lags()).toMatchObject([{ lag: endOffset }]);
    consumer.seek(orders0, 30);
    expect(consumer.lags()).toMatchObject([{ lag: 0 }]);
    consumer.seekToEnd();
    expect(consumer.lags()).toEqual([]);
    await fixture.until(
      Promise.all([consumer.endOffsets([orders0]), consumer.offsetsForTimes([{ ...orders0, timestamp: 1 }])]),
    );
    const requests = [ApiKey.ListOffsets, ApiKey.Fetch].flatMap((key) => fixture.bodies<ListOffsetsRequest>(key));
    expect(new Set(requests.map((request) => request.isolationLevel))).toEqual(new Set([level]));
  });

  test("the first message is found by its time", async () => {
    const found = reader().offsetsForTimes([{ ...orders0, timestamp: 0 }]);
    expect(await fixture.until(found)).toEqual([{ ...orders0, offset: 0, timestamp: 1000 }]);
  });

  test.each([undefined, true])("partitionsFor waits for a topic until its timeout (creation: %s)", async (allowed) => {
    const consumer = fixture.consumer({ allowAutoTopicCreation: allowed });
    const brief = new Outcome(consumer.partitionsFor("later", { timeoutMs: 200 }));
    const patient = consumer.partitionsFor("later");
    await fixture.advance(300);
    fixture.cluster.createTopic("later", 3);
    expect([brief.state, (await fixture.until(patient)).length]).toEqual(["rejected", 3]);
    expect(fixture.bodies<MetadataRequest>(ApiKey.Metadata).at(-1)!.allowAutoTopicCreation).toBe(allowed === true);
    expect(consumer.clientInstanceId).toBeNull();
  });
});

describe("refused calls", () => {
  const invalid = withCode("CLIENT_INVALID_ARGUMENT");

  test("a consumer is either subscribed or assigned", () => {
    const consumer = reader({ groupId: "g" });
    expect(() => consumer.subscribe(["orders"])).toThrow(invalid);
    consumer.assign([]);
    consumer.subscribe(["orders"]);
    expect(() => consumer.assign([orders0])).toThrow(invalid);
  });

  test("calls of groups need a group id", () => {
    const consumer = reader();
    expect(() => consumer.subscribe(["orders"])).toThrow("groupId");
    expect(() => consumer.groupMetadata()).toThrow("groupId");
  });

  test("a seek needs an assigned partition and a valid place", async () => {
    const consumer = reader();
    expect(() => consumer.seek(orders1, 0)).toThrow(withCode("CLIENT_NOT_ASSIGNED"));
    for (const offset of [-1, 0.5]) expect(() => consumer.seek(orders0, offset)).toThrow(invalid);
    await expect(fixture.until(consumer.seekToTimestamp(-1))).rejects.toThrow(invalid);
  });

  test("a closed consumer refuses to read, and closes only once", async () => {
    const consumer = fixture.consumer();
    const closed = withCode("CLIENT_CLOSED");
    expect(consumer.close()).toBe(consumer.close());
    expect(() => consumer.assign([orders0])).toThrow(closed);
    expect(() => consumer.subscribe(["orders"])).toThrow(closed);
    await expect(fixture.until(consumer.poll(10))).rejects.toThrow(closed);
  });
});
