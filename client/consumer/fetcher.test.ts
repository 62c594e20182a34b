// Tests how a consumer fetches: its limits of memory, sessions, errors, followers, quotas and truncated logs.
import { ApiKey, ErrorCode, type FetchRequest } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, type Options, orders0, orders1, range } from "../test-support/consumer-fixture.ts";
import { refusal } from "../test-support/model-faults.ts";
import { ModelFetchSessions } from "../test-support/model-fetch-sessions.ts";
import type { Consumer } from "./consumer.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture(2);
  for (let count = 0; count < 5; count++) fixture.fill(0, 2);
});
afterEach(() => fixture.close());

/** A consumer without a group that reads orders-0, whose leader is node 1. */
function reader(options: Options = {}, startAt = 0): Consumer {
  const consumer = fixture.consumer({ groupId: undefined, ...options });
  consumer.assign([{ ...orders0, startAt }]);
  return consumer;
}

const fetches = (): FetchRequest[] => fixture.bodies<FetchRequest>(ApiKey.Fetch);
const fetchedNodes = (): string[] => fixture.cluster.requestsOf(ApiKey.Fetch).map(({ address }) => address.slice(0, 5));
const batchBytes = (): number => fixture.partition(0).batches[0]!.bytes.length;

/** Answers the next fetch with these fields for orders-0. */
function answerWith(fields: object): void {
  const topicId = fixture.cluster.topics.get("orders")!.id;
  const partitions = [{ partitionIndex: 0, errorCode: 0, highWatermark: 10, records: null, ...fields }];
  fixture.faults.plan(ApiKey.Fetch, () => ({ answer: { responses: [{ topicId, partitions }] } }));
}

/** Polls until a poll returns nothing. */
async function drain(consumer: Consumer, timeoutMs = 300): Promise<number[]> {
  const offsets = await fixture.poll(consumer, timeoutMs);
  return offsets.length === 0 ? [] : [...offsets, ...(await drain(consumer, timeoutMs))];
}

describe("memory", () => {
  test.each(["bufferBytes", "partitionBufferBytes", "the default"])(
    "%s limits what is fetched ahead",
    async (limit) => {
      const options = limit === "the default" ? {} : { [limit]: 2 * batchBytes() };
      const consumer = reader({ ...options, partitionBytesMax: batchBytes(), pollRecordsMax: 3 });
      await fixture.advance(100);
      expect(fetches()).toHaveLength(2);
      expect(await fixture.poll(consumer)).toEqual([0, 1, 2]);
      await fixture.advance(100);
      expect(fetches()).toHaveLength(3);
      expect(await drain(consumer)).toEqual(range(3, 10));
    },
  );

  test.each([
    ["seek", (consumer: Consumer) => consumer.seek(orders0, 0)],
    ["a seek with a lookup", (consumer: Consumer) => consumer.seekToBeginning()],
    ["seekToCommitted", (consumer: Consumer) => void consumer.seekToCommitted()],
    [
      "a new assignment",
      (consumer: Consumer) => {
        consumer.assign([]);
        consumer.assign([orders0]);
      },
    ],
  ])("%s frees the memory of the dropped records", async (_, drop) => {
    const consumer = reader({ groupId: "g", bufferBytes: batchBytes(), partitionBytesMax: batchBytes() });
    await fixture.advance(120);
    drop(consumer);
    await fixture.advance(120);
    expect([fetches().length, await drain(consumer)]).toEqual([2, range(0, 10)]);
  });

  test.each([
    [2048, 2],
    [3 * 2048, 3],
  ])("bufferBytes of %i holds %i small responses", async (bufferBytes, count) => {
    const consumer = reader({ bufferBytes, partitionBufferBytes: bufferBytes, partitionBytesMax: batchBytes() });
    await fixture.advance(100);
    expect([fetches().length, await drain(consumer)]).toEqual([count, range(0, 10)]);
  });

  test("fetches in flight count towards bufferBytes, and failed ones no longer do", async () => {
    fixture.fill(1, 1);
    const release = fixture.faults.hold(ApiKey.Fetch);
    fixture.faults.plan(ApiKey.Fetch, () => "close");
    const consumer = reader({ bufferBytes: 1000, partitionBytesMax: 700 });
    await fixture.advance(120);
    consumer.assign([orders0, { ...orders1, startAt: 0 }]);
    await fixture.advance(20);
    release();
    expect((await drain(consumer, 700)).length).toBe(11);
    expect(
      fetches()
        .slice(0, 2)
        .map(({ maxBytes }) => maxBytes),
    ).toEqual([1000, 300]);
    consumer.assign([orders0]);
    await fixture.advance(1100);
    expect(fetches().at(-1)!.maxBytes).toBe(1000);
  });

  test("partitions take turns after each fetch's records", async () => {
    for (let count = 0; count < 2; count++) fixture.fill(1, 2);
    const consumer = reader({ partitionBytesMax: batchBytes(), pollRecordsMax: 6 });
    consumer.assign([orders0, { ...orders1, startAt: 0 }]);
    await fixture.advance(120);
    const messages = await fixture.until(consumer.poll(100));
    expect(messages.filter(({ partition }) => partition === 1).length).toBeGreaterThanOrEqual(2);
    expect(messages.filter(({ partition }) => partition === 0).length).toBeGreaterThanOrEqual(2);
  });

  test("a batch that the response cuts off is fetched again", async () => {
    const whole = Buffer.concat(fixture.partition(0).batches.map(({ bytes }) => bytes));
    answerWith({ records: whole.subarray(0, 2 * batchBytes() - 1) });
    expect(await drain(reader())).toEqual(range(0, 10));
  });
});

describe("errors", () => {
  test.each([
    ["NOT_LEADER_OR_FOLLOWER", () => fixture.faults.refuse(ApiKey.Fetch, ErrorCode.NOT_LEADER_OR_FOLLOWER, Infinity)],
    ["a closed connection", () => fixture.faults.plan(ApiKey.Fetch, () => "close", Infinity)],
    [
      "an error of the whole request",
      () =>
        fixture.faults.plan(
          ApiKey.Fetch,
          () => ({ answer: { errorCode: ErrorCode.UNKNOWN_TOPIC_ID, responses: [] } }),
          Infinity,
        ),
    ],
  ])("after %s, the consumer pauses, refreshes its metadata and continues", async (_, fail) => {
    fail();
    const consumer = reader({ retryBackoffMs: 200, reconnectBackoffMs: 1, reconnectBackoffMsMax: 1 });
    expect(await fixture.poll(consumer, 100)).toEqual([]);
    expect(fetches()).toHaveLength(1);
    fixture.cluster.moveLeader("orders", 0, 2);
    await fixture.advance(500);
    expect(fetchedNodes().at(-1)).toBe("node2");
    fixture.faults.clear();
    expect(await fixture.poll(consumer)).toEqual(range(0, 10));
  });

  test("a new leader that the response names is asked at once", async () => {
    const consumer = reader({ retryBackoffMs: 1000 }, 10);
    await fixture.until(consumer.partitionsFor("orders"));
    await fixture.advance(120);
    fixture.cluster.moveLeader("orders", 0, 2);
    answerWith({ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, currentLeader: { leaderId: 2, leaderEpoch: 1 } });
    consumer.seek(orders0, 8);
    expect(await fixture.poll(consumer, 50)).toEqual([8, 9]);
  });

  test("a partition is read as soon as it has a leader", async () => {
    fixture.cluster.moveLeader("orders", 0, -1);
    const consumer = reader();
    expect(await fixture.poll(consumer, 200)).toEqual([]);
    fixture.cluster.moveLeader("orders", 0, 2);
    expect(await fixture.poll(consumer, 2000)).toEqual(range(0, 10));
  });

  test.each([
    ["TOPIC_AUTHORIZATION_FAILED", () => answerWith({ errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED })],
    ["CORRUPT_MESSAGE", () => answerWith({ errorCode: ErrorCode.CORRUPT_MESSAGE })],
    ["CLIENT_CORRUPT_BATCH", () => answerWith({ records: fixture.partition(0).batches[1]!.bytes.subarray(0, 30) })],
    ["CLIENT_CORRUPT_BATCH", () => answerWith({ records: fixture.partition(0).batches[0]!.bytes })],
    [
      "INVALID_REQUEST",
      () =>
        fixture.faults.plan(ApiKey.Fetch, () => ({ answer: { errorCode: ErrorCode.INVALID_REQUEST, responses: [] } })),
    ],
  ])("%s ends one read at once, and the next one continues after a pause (%#)", async (code, fail) => {
    // Damaged records would otherwise be fetched from the other replica.
    fixture.cluster.fenced.add(2);
    fail();
    const consumer = reader({}, 2);
    const startMs = fixture.cluster.time.nowMs;
    await expect(fixture.until(consumer.messages().next())).rejects.toMatchObject({ code });
    expect(fixture.cluster.time.nowMs - startMs).toBeLessThan(100);
    expect([await fixture.poll(consumer, 50), await fixture.poll(consumer)]).toEqual([[], range(2, 10)]);
  });

  test("a topic whose metadata is refused is reported", async () => {
    const brokers = [{ nodeId: 1, host: "node1", port: 9092 }];
    const topics = [{ name: "orders", errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, partitions: [] }];
    fixture.faults.plan(ApiKey.Metadata, () => ({ answer: { brokers, topics } }), Infinity);
    await expect(fixture.poll(reader())).rejects.toMatchObject({ code: "TOPIC_AUTHORIZATION_FAILED" });
  });

  test("a damaged batch names the offset at which reading can continue", async () => {
    fixture.partition(0).batches[1]!.bytes.writeUInt32BE(1, 17);
    const consumer = reader({}, 1);
    const messages = consumer.messages();
    await fixture.until(messages.next());
    await expect(fixture.until(messages.next())).rejects.toMatchObject({
      place: { ...orders0, offset: 2, nextOffset: 4 },
    });
  });

  test("fetched records are handed out before an offset that retention has removed is reset", async () => {
    const consumer = reader({ partitionBytesMax: batchBytes() });
    fixture.faults.plan(ApiKey.Fetch, () => undefined);
    fixture.faults.plan(ApiKey.Fetch, () => void Object.assign(fixture.partition(0), { startOffset: 8 }));
    await fixture.advance(300);
    expect(await drain(consumer)).toEqual([0, 1, 8, 9]);
  });

  test("a throttled consumer waits, and then continues", async () => {
    fixture.cluster.throttleTimeMs = ({ key }) => (key === ApiKey.Fetch ? 100 : 0);
    expect(await drain(reader({ partitionBytesMax: batchBytes() }))).toEqual(range(0, 10));
    expect(fixture.cluster.sentWhileThrottled).toEqual([]);
  });
});

describe("a follower in the consumer's rack", () => {
  beforeEach(() => void fixture.cluster.readReplicas.set("east", 2));

  test.each(["OFFSET_OUT_OF_RANGE", "NOT_LEADER_OR_FOLLOWER", "close"] as const)(
    "is left for the leader after %s, and the position stays",
    async (fault) => {
      fixture.faults.plan(ApiKey.Fetch, () => undefined);
      fixture.faults.plan(ApiKey.Fetch, (request) => (fault === "close" ? fault : refusal(request, ErrorCode[fault])));
      expect(await fixture.poll(reader({ rack: "east" }, 6))).toEqual(range(6, 10));
      expect(fetchedNodes().slice(0, 4)).toEqual(["node1", "node2", "node1", "node2"]);
    },
  );

  test("is used for metadataAgeMsMax, and then the leader is asked again", async () => {
    reader({ rack: "east", metadataAgeMsMax: 700 }, 10);
    await fixture.advance(1200);
    expect(fetchedNodes()).toEqual(["node1", "node2", "node2", "node1", "node2"]);
  });
});

describe("sessions", () => {
  let sessions: ModelFetchSessions;

  beforeEach(() => {
    sessions = new ModelFetchSessions(fixture.cluster);
    fixture.cluster.moveLeader("orders", 1, 1);
  });

  function serveSessions(): void {
    fixture.faults.plan(ApiKey.Fetch, (request) => sessions.answer(request), Infinity);
  }

  test("requests name only what has changed, and close ends the session", async () => {
    serveSessions();
    fixture.cluster.createTopic("other", 1);
    fixture.fill(0, 1, "other");
    const consumer = reader({ fetchWaitMsMax: 50 });
    consumer.assign([
      orders0,
      ...[orders1, { topic: "other", partition: 0 }].map((where) => ({ ...where, startAt: 0 })),
    ]);
    const messages = await fixture.until(consumer.poll(100));
    expect(messages.filter(({ topic }) => topic === "other")).toHaveLength(1);
    await fixture.advance(200);
    expect(fetches().at(-1)).toMatchObject({ sessionId: 1, topics: [], forgottenTopicsData: [] });
    fixture.fill(1, 2);
    expect(await fixture.poll(consumer)).toEqual([0, 1]);
    consumer.pause();
    await fixture.advance(100);
    await fixture.until(consumer.close());
    expect(sessions.byId.size).toBe(0);
  });

  test.each(["evicted", "of another epoch", "without a response"])("a session that is %s is replaced", async (what) => {
    fixture.faults.plan(ApiKey.Fetch, (request) => sessions.answer(request));
    fixture.faults.plan(ApiKey.Fetch, (request) => {
      if (what === "evicted") sessions.byId.clear();
      else sessions.byId.get(1)!.epoch++;
      return what === "without a response" ? "close" : sessions.answer(request);
    });
    serveSessions();
    const consumer = reader({ partitionBytesMax: batchBytes() });
    expect(await drain(consumer, what === "evicted" ? 90 : 300)).toEqual(range(0, 10));
    expect(fetches()[2]).toMatchObject({ sessionId: what === "evicted" ? 0 : 1, sessionEpoch: 0 });
  });

  test("a partition that is assigned again learns its end without new records", async () => {
    serveSessions();
    const consumer = reader({ fetchWaitMsMax: 100 }, 10);
    await fixture.advance(150);
    for (let count = 0; count < 2; count++) {
      consumer.assign([]);
      consumer.assign([{ ...orders0, startAt: 10 }]);
      await fixture.advance(20);
      expect(consumer.lags()).toMatchObject([{ endOffset: 10 }]);
      await fixture.advance(200);
    }
  });

  test("a new leader epoch is sent although the offset stays", async () => {
    serveSessions();
    const consumer = reader({ fetchWaitMsMax: 50 }, 10);
    await fixture.advance(100);
    fixture.cluster.moveLeader("orders", 0, 1);
    await fixture.advance(300);
    fixture.fill(0, 1);
    expect(await fixture.poll(consumer)).toEqual([10]);
  });
});

describe("an election", () => {
  /** The new leader lacks the records from `endOffset` on, and gets `count` others. */
  function elect(endOffset: number, count: number): void {
    const partition = fixture.partition(0);
    partition.batches = partition.batches.filter(({ baseOffset }) => baseOffset < endOffset);
    partition.endOffset = endOffset;
    partition.leaderEpoch++;
    if (count > 0) fixture.fill(0, count);
  }

  test.each([
    [2, [2, 3, 4], 1],
    [4, [4, 5, 6], 0],
    [6, [4, 5, 6, 7, 8], 0],
  ])("that cuts the log at %i, with the position at 4, gives %j", async (endOffset, offsets, warningCount) => {
    const consumer = reader({
      groupId: "g",
      pollRecordsMax: 4,
      autoOffsetReset: "latest",
      bufferBytes: 6 * batchBytes(),
    });
    await fixture.poll(consumer);
    await fixture.until(consumer.commit());
    elect(endOffset, 3);
    await fixture.advance(900);
    expect([await drain(consumer), fixture.warnings.length]).toEqual([offsets, warningCount]);
    expect(consumer.positions()).toEqual([{ ...orders0, offset: endOffset + 3, leaderEpoch: 1 }]);
  });

  test("moves the next commit back with the position", async () => {
    const consumer = reader({ groupId: "g" });
    await drain(consumer);
    elect(6, 0);
    await fixture.advance(900);
    await fixture.until(consumer.close());
    expect(fixture.group.offsets.get("orders-0")).toEqual({ offset: 6, leaderEpoch: 0 });
  });

  test("hands out nothing while the new leader is asked, and a seek meanwhile counts", async () => {
    const consumer = reader({ pollRecordsMax: 4 });
    await fixture.poll(consumer);
    const release = fixture.faults.hold(ApiKey.OffsetForLeaderEpoch);
    elect(2, 6);
    await fixture.advance(900);
    expect(await fixture.poll(consumer, 50)).toEqual([]);
    consumer.seek(orders0, 6);
    await fixture.advance(120);
    release();
    await fixture.advance(120);
    expect([await drain(consumer), fixture.bodies(ApiKey.OffsetForLeaderEpoch).length]).toEqual([[6, 7], 1]);
  });

  function answerEnd(fields: object): void {
    const partitions = [{ partition: 0, errorCode: 0, leaderEpoch: -1, endOffset: -1, ...fields }];
    fixture.faults.plan(ApiKey.OffsetForLeaderEpoch, () => ({ answer: { topics: [{ topic: "orders", partitions }] } }));
  }

  test.each([
    ["a closed connection", () => fixture.faults.plan(ApiKey.OffsetForLeaderEpoch, () => "close")],
    ["a retriable error", () => answerEnd({ errorCode: ErrorCode.FENCED_LEADER_EPOCH })],
    ["a response without the partition", () => answerEnd({ partition: 9 })],
  ])("is checked again after %s, with a pause", async (_, fail) => {
    const consumer = reader();
    await drain(consumer);
    fail();
    elect(6, 6);
    expect(await fixture.poll(consumer, 2000)).toEqual(range(6, 12));
    const [first, second] = fixture.cluster.requestsOf(ApiKey.OffsetForLeaderEpoch);
    expect(second!.sentMs - first!.sentMs).toBeGreaterThanOrEqual(100);
  });

  test("that cannot be checked for lack of a permission is reported", async () => {
    const consumer = reader();
    await drain(consumer);
    answerEnd({ errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED });
    elect(6, 6);
    await expect(fixture.poll(consumer, 2000)).rejects.toMatchObject({ code: "TOPIC_AUTHORIZATION_FAILED" });
  });

  test.each([
    ["earliest", range(0, 12)],
    [
      "none",
      {
        truncations: [{ position: 10, divergentOffset: null }],
        retriable: false,
        message: expect.stringContaining("does not know"),
      },
    ],
  ] as const)("whose leader does not know the epoch applies autoOffsetReset %s", async (autoOffsetReset, result) => {
    const consumer = reader({ autoOffsetReset });
    await drain(consumer);
    answerEnd({});
    elect(6, 6);
    expect(await fixture.poll(consumer, 2000).catch((error) => error)).toMatchObject(result);
  });

  test.each([0, 6])("is noticed also if the broker does not fence the old epoch (%i new records)", async (count) => {
    const consumer = reader({ autoOffsetReset: "latest" });
    await drain(consumer);
    const unfenced = (body: FetchRequest): FetchRequest => ({
      ...body,
      topics: body.topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((partition) => ({ ...partition, currentLeaderEpoch: -1 })),
      })),
    });
    fixture.faults.plan(
      ApiKey.Fetch,
      (request) => fixture.cluster.answer({ ...request, body: unfenced(request.body as FetchRequest) }),
      Infinity,
    );
    elect(6, 0);
    fixture.fill(0, 1 + count);
    expect(await fixture.poll(consumer, 2000)).toEqual(range(6, 7 + count));
  });
});
