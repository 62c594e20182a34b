// Tests the fetcher without a consumer around it: what it asks for, what it buffers, and when it wakes the program.
import { type Uuid, uuidZero } from "@blumfeld/core/base";
import {
  ApiKey,
  ErrorCode,
  type FetchRequest,
  type FetchResponse,
  type MetadataResponse,
} from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { clientFacts } from "../base/client-facts.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { ConsumerFixture, type Options } from "../test-support/consumer-fixture.ts";
import { ModelFetchSessions } from "../test-support/model-fetch-sessions.ts";
import { AssignedPartition } from "./assigned-partition.ts";
import { Fetcher } from "./fetcher.ts";
import { resolveConsumerOptions } from "./options.ts";

let fixture: ConsumerFixture;
let client: ClusterClient;
let fetcher: Fetcher;
let wakeCount: number;

beforeEach(() => {
  fixture = new ConsumerFixture(2);
  fixture.cluster.moveLeader("orders", 1, 1);
  fixture.fill(0, 2);
  wakeCount = 0;
});
afterEach(async () => {
  await fixture.until(fetcher.close());
  await fixture.close();
});

const decoding = { isReadCommitted: true, checkCrcs: true, decompressedBytesMax: 1000 };
const fetches = (): FetchRequest[] => fixture.bodies(ApiKey.Fetch);
const countOf = (key: ApiKey): number => fixture.cluster.requestsOf(key).length;
const fetchedNodes = (): string[] => fixture.cluster.requestsOf(ApiKey.Fetch).map(({ address }) => address.slice(0, 5));

/** Makes a fetcher that knows the metadata of "orders", and is given orders-0 at this offset. */
async function start(options: Options = {}, offset = 0): Promise<AssignedPartition> {
  client = fixture.client(options);
  fetcher = new Fetcher(client, resolveConsumerOptions({ bootstrapServers: "", ...options }), () => wakeCount++);
  client.metadata.touch("orders");
  await refresh();
  return add(0, offset);
}

function add(index: number, offset = 0, topic = "orders"): AssignedPartition {
  const partition = new AssignedPartition(topic, index, `${topic}-${index}`, clientFacts(client, null));
  partition.seek(offset);
  fetcher.partitions.set(partition.key, partition);
  fetcher.schedule();
  return partition;
}

const refresh = (): Promise<void> => fixture.until(client.metadata.refresh());

/** Takes all buffered messages, and returns their offsets. */
function take(partition: AssignedPartition): number[] {
  const before = partition.bufferedBytes;
  const offsets: number[] = [];
  for (let next = partition.takeMessage(decoding); next !== null; next = partition.takeMessage(decoding))
    offsets.push(next.offset);
  fetcher.freed(before);
  return offsets;
}

function alterFetch(fields: object, count = 1): void {
  const change = ({ responses }: FetchResponse) => Object.assign(responses[0]!.partitions[0]!, fields);
  fixture.faults.alter(ApiKey.Fetch, change, count);
}

function alterTopic(change: (topic: MetadataResponse["topics"][number]) => unknown, count = Infinity): void {
  fixture.faults.alter<MetadataResponse>(ApiKey.Metadata, ({ topics }) => topics.forEach(change), count);
}

describe("requests", () => {
  test.each([
    ["read_committed", 1, []],
    ["read_uncommitted", 0, [0, 1]],
  ] as const)("%s is sent as level %i, and the aborted transactions are kept", async (isolationLevel, level, read) => {
    const { aborted, batches } = fixture.partition(0);
    batches[0]!.bytes.writeInt16BE(0b1_0000, 21);
    batches[0]!.bytes.writeBigInt64BE(5n, 43);
    aborted.push({ producerId: 5, firstOffset: 0 });
    const partition = await start({ isolationLevel });
    await fixture.advance(20);
    const batch = partition.takeBatch({ ...decoding, checkCrcs: false }) ?? [];
    expect([fetches()[0]!.isolationLevel, [...batch].map(({ offset }) => offset)]).toEqual([level, read]);
    expect(partition.progress).toEqual({ highWatermark: 2, lastStableOffset: 2, logStartOffset: 0 });
  });

  test("a cluster without topic ids is asked by name, in the last version that has names", async () => {
    alterTopic((topic) => Object.assign(topic, { topicId: uuidZero }));
    fixture.cluster.createTopic("other", 1);
    fixture.fill(0, 1, "other");
    const partitions = [await start()];
    partitions[0]!.isPaused = true;
    await fixture.until(client.metadata.waitForTopic("other", Infinity));
    partitions[0]!.isPaused = false;
    partitions.push(add(0, 0, "other"));
    await fixture.advance(600);
    expect([fixture.cluster.requestsOf(ApiKey.Fetch)[0]!.version, ...partitions.map(take)]).toEqual([12, [0, 1], [0]]);
  });

  test("a fetch may wait at the broker for longer than requestTimeoutMs", async () => {
    await start({ requestTimeoutMs: 200, fetchWaitMsMax: 400 }, 2);
    await fixture.advance(900);
    expect(new Set(fixture.cluster.requestsOf(ApiKey.Fetch).map(({ connectionId }) => connectionId)).size).toBe(1);
    expect(fetches()).toHaveLength(3);
  });

  test("a fetch reserves room for each of its partitions, and a third fetch waits for a free lane", async () => {
    const partition = await start({ bufferBytes: 1000, partitionBytesMax: 100 }, 2);
    add(1);
    await fixture.advance(20);
    partition.seek(2);
    fetcher.schedule();
    await fixture.advance(20);
    partition.seek(2);
    fetcher.schedule();
    await fixture.advance(5);
    expect(fetches().map(({ maxBytes }) => maxBytes)).toEqual([1000, 800]);
  });

  test("a topic that the metadata lacks is asked for, and waited for without an error", async () => {
    await start();
    const partition = add(0, 0, "later");
    await fixture.advance(200);
    fixture.cluster.createTopic("later", 1);
    fixture.fill(0, 1, "later");
    await fixture.advance(300);
    expect([fetcher.error, take(partition)]).toEqual([null, [0]]);
  });

  test("a throttled broker is asked after the pause, and then for the latest position", async () => {
    fixture.cluster.throttleTimeMs = () => (fetches().length === 1 ? 100 : 0);
    const partition = await start();
    await fixture.advance(20);
    partition.seek(1);
    fetcher.schedule();
    await fixture.advance(100);
    expect(fetches().map(({ topics }) => Number(topics[0]!.partitions[0]!.fetchOffset))).toEqual([0, 1, 2]);
  });
});

test("many changes in one round cause one look at the partitions, and a throttle has one timer", async () => {
  fixture.cluster.throttleTimeMs = () => (fetches().length === 1 ? 100 : 0);
  await start();
  await fixture.advance(20);
  const { deadlines, timers } = client.context;
  const timerCount = deadlines.pendingCount;
  const atTurnEnd = vi.spyOn(timers, "atTurnEnd");
  for (const _ of [1, 2, 3]) fetcher.schedule();
  await fixture.advance(0);
  expect([atTurnEnd.mock.calls.length, deadlines.pendingCount]).toEqual([1, timerCount]);
});

describe("responses", () => {
  test("a late one is dropped after a seek, and does not cause a second fetch beside the new one", async () => {
    const releaseOld = fixture.faults.hold(ApiKey.Fetch);
    const partition = await start({ partitionBufferBytes: 1 });
    await fixture.advance(20);
    const releaseNew = fixture.faults.hold(ApiKey.Fetch);
    partition.seek(1);
    fetcher.schedule();
    await fixture.advance(20);
    releaseOld();
    await fixture.advance(20);
    expect([fetches().length, partition.hasData, wakeCount]).toEqual([2, false, 0]);
    releaseNew();
    await fixture.advance(20);
    expect(take(partition)).toEqual([1]);
  });

  test("topics and partitions that were not asked for are ignored", async () => {
    fixture.faults.alter<FetchResponse>(ApiKey.Fetch, (answer) => {
      const first = answer.responses[0]!;
      const otherTopic = { ...first, topicId: "topic9999999999999999A" };
      const otherPartition = { ...first, partitions: [{ ...first.partitions[0], partitionIndex: 1 }] };
      Object.assign(answer, { responses: [otherTopic, otherPartition, first] });
    });
    const partition = await start();
    await fixture.advance(20);
    expect([take(partition), fetcher.error]).toEqual([[0, 1], null]);
  });

  test("records wake the program although the next partition has an error, and an error alone does not", async () => {
    const refusal = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, records: null };
    alterFetch(refusal);
    fixture.faults.alter<FetchResponse>(ApiKey.Fetch, ({ responses }) =>
      Object.assign(responses[0]!.partitions[1]!, refusal),
    );
    const first = await start({ retryBackoffMs: 1000 });
    await fixture.advance(20);
    expect(wakeCount).toBe(0);
    first.seek(0);
    add(1);
    await fixture.advance(20);
    expect([wakeCount, take(first)]).toEqual([1, [0, 1]]);
  });

  test("a broker that cannot be fetched from at all is reported, and tried again only after a pause", async () => {
    const withoutFetch = (answer: { apiKeys: { apiKey: number }[] }) =>
      Object.assign(answer, { apiKeys: answer.apiKeys.filter(({ apiKey }) => apiKey !== ApiKey.Fetch) });
    fixture.faults.alter(ApiKey.ApiVersions, withoutFetch, Infinity);
    await start();
    await fixture.advance(20);
    expect([fetcher.error?.code, wakeCount]).toEqual(["UNSUPPORTED_VERSION", 1]);
  });

  test("a closed connection is not reported to the program", async () => {
    fixture.faults.plan(ApiKey.Fetch, () => "close");
    const partition = await start();
    await fixture.advance(300);
    expect([fetcher.error, take(partition)]).toEqual([null, [0, 1]]);
  });

  test("an error that new metadata cannot fix causes no request for it", async () => {
    alterFetch({ errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED });
    await start();
    await fixture.advance(200);
    expect([fetcher.error?.code, countOf(ApiKey.Metadata)]).toEqual(["TOPIC_AUTHORIZATION_FAILED", 1]);
  });

  test("a new leader that only the response knows is asked at the address that it gives", async () => {
    fixture.cluster.fenced.add(2);
    const partition = await start({ retryBackoffMs: 1000 });
    fixture.cluster.moveLeader("orders", 0, 2);
    fixture.faults.alter<FetchResponse>(ApiKey.Fetch, (answer) => {
      Object.assign(answer.responses[0]!.partitions[0]!, { currentLeader: { leaderId: 2, leaderEpoch: 1 } });
      Object.assign(answer, { nodeEndpoints: [1, 2].map((id) => ({ nodeId: id, host: `node${id}`, port: 9092 })) });
    });
    await fixture.advance(30);
    expect(take(partition)).toEqual([0, 1]);
  });
});

describe("the broker with the id 0", () => {
  beforeEach(() => void Object.assign(fixture.cluster, { nodeIds: [1, 2, 0] }));

  test("can lead", async () => {
    fixture.cluster.moveLeader("orders", 0, 0);
    const partition = await start();
    await fixture.advance(20);
    expect(take(partition)).toEqual([0, 1]);
  });

  test("can be a follower that lags, which does not reset the position", async () => {
    fixture.cluster.readReplicas.set("east", 0);
    alterFetch({});
    alterFetch({ errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, records: null });
    const partition = await start({ rack: "east" });
    await fixture.advance(150);
    expect([fetchedNodes().slice(0, 4), take(partition)]).toEqual([
      ["node1", "node0", "node1", "node0"],
      [0, 1],
    ]);
  });
});

test("a follower that has left the cluster is given up at once, and the leader's refusal then counts", async () => {
  fixture.cluster.readReplicas.set("east", 2);
  const partition = await start({ rack: "east", autoOffsetReset: "none", partitionBufferBytes: 1 });
  await fixture.advance(20);
  fixture.cluster.readReplicas.clear();
  fixture.cluster.fenced.add(2);
  await refresh();
  partition.seek(9);
  fetcher.freed(0);
  await fixture.advance(20);
  expect([fetchedNodes(), fetcher.error?.code]).toEqual([["node1", "node2", "node1"], "OFFSET_OUT_OF_RANGE"]);
});

describe("a position that is not known", () => {
  test.each([
    [{ autoOffsetResetByTopic: { orders: "earliest" } }, "earliest"],
    [{ autoOffsetReset: { timestamp: 5 } }, { timestamp: 5 }],
    [{ autoOffsetReset: { byDurationMs: 1000 } }, { timestamp: 4000 }],
  ] as const)("is looked up with %j at %j, if the time is 5000", async (options, target) => {
    await start(options);
    fixture.cluster.time.setWallMs(5000);
    expect(fetcher.resetTarget("orders")).toEqual(target);
  });

  test("wakes the program when it is found, and is fetched from", async () => {
    const partition = await start({}, 0);
    partition.requireReset("latest");
    await fixture.advance(20);
    expect([partition.position, wakeCount, fetches().length, fetcher.bufferedBytes]).toEqual([2, 1, 1, 0]);
  });

  test("is reported if the lookup is refused, and looked up again", async () => {
    fixture.faults.refuse(ApiKey.ListOffsets, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    (await start()).requireReset("latest");
    await fixture.advance(20);
    expect([fetcher.error?.code, fetcher.bufferedBytes]).toEqual(["TOPIC_AUTHORIZATION_FAILED", 0]);
    await fixture.advance(120);
    expect(countOf(ApiKey.ListOffsets)).toBe(2);
  });

  test("and cannot be looked up is reported, and never fetched", async () => {
    await start({ autoOffsetReset: "none" }, -1);
    await fixture.advance(150);
    expect([fetcher.error?.code, fetches(), wakeCount]).toEqual(["CLIENT_NO_POSITION", [], 1]);
  });
});

describe("a new leader", () => {
  /** Reads both records, and lets no further fetch begin until they are taken. */
  async function readTwo(options: Options = {}): Promise<AssignedPartition> {
    const partition = await start({ partitionBufferBytes: 1, ...options });
    await fixture.advance(20);
    return partition;
  }

  test("is asked once although the buffer is full, and the program is woken after its answer", async () => {
    await readTwo();
    const release = fixture.faults.hold(ApiKey.OffsetForLeaderEpoch);
    fixture.cluster.moveLeader("orders", 0, 2);
    await refresh();
    await fixture.advance(20);
    fetcher.schedule();
    await fixture.advance(20);
    wakeCount = 0;
    release();
    await fixture.advance(20);
    expect([countOf(ApiKey.OffsetForLeaderEpoch), wakeCount]).toEqual([1, 1]);
  });

  test.each(["isPaused", "isFetching"] as const)("is not asked while the partition %s", async (state) => {
    (await readTwo())[state] = true;
    fixture.cluster.moveLeader("orders", 0, 2);
    await refresh();
    await fixture.advance(20);
    expect(countOf(ApiKey.OffsetForLeaderEpoch)).toBe(0);
  });

  test("that the metadata does not name yet has its records read at once if none were read before", async () => {
    fixture.partition(0).batches[0]!.bytes.writeInt32BE(5, 12);
    expect(take(await readTwo())).toEqual([0, 1]);
  });

  test("is not suspected because of a response without records", async () => {
    const partition = await readTwo({ fetchWaitMsMax: 10 });
    take(partition);
    await fixture.advance(50);
    expect([fetcher.error, countOf(ApiKey.Metadata)]).toEqual([null, 1]);
  });

  test("is not looked for if the cluster reports no leader epochs", async () => {
    alterTopic(({ partitions }) => Object.assign(partitions[0]!, { leaderEpoch: -1 }));
    const partition = await readTwo();
    take(partition);
    fixture.fill(0, 1);
    await fixture.advance(20);
    expect(take(partition)).toEqual([2]);
  });

  test("may be the reason for each OFFSET_OUT_OF_RANGE, so the leader is asked at once each time", async () => {
    const partition = await readTwo();
    for (const offset of [2, 3]) {
      alterFetch({ errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, records: null });
      fixture.fill(0, 1);
      take(partition);
      await fixture.advance(20);
      expect(partition.fetchOffset).toBe(offset + 1);
    }
    expect(countOf(ApiKey.OffsetForLeaderEpoch)).toBe(2);
  });
});

describe("a topic that is created again", () => {
  function createAgain(): void {
    const topic = fixture.cluster.createTopic("orders", 2);
    expect(topic.id).not.toBe(client.metadata.topic("orders")!.id);
    fixture.fill(0, 3);
  }

  test("is read from its beginning, after the records that were fetched from the old one", async () => {
    const partition = await start({ partitionBufferBytes: 1 });
    await fixture.advance(20);
    createAgain();
    await refresh();
    await fixture.advance(20);
    expect([take(partition), fixture.warnings]).toEqual([[0, 1], []]);
    await fixture.advance(20);
    expect([take(partition), fixture.warnings.length]).toEqual([[0, 1, 2], 1]);
  });

  test("is not fetched at the old offset while there is room in the buffer", async () => {
    const partition = await start({ fetchWaitMsMax: 50 });
    await fixture.advance(20);
    partition.isPaused = true;
    await fixture.advance(60);
    createAgain();
    await refresh();
    partition.isPaused = false;
    fetcher.schedule();
    await fixture.advance(20);
    expect(take(partition)).toEqual([0, 1]);
  });

  test.each([
    [0, "CLIENT_NO_POSITION"],
    [2, "CLIENT_NO_POSITION"],
    [-1, undefined],
  ])("with autoOffsetReset none and the position %i gives the error %s", async (offset, code) => {
    const partition = await start({ autoOffsetReset: "none" }, offset);
    partition.isPaused = true;
    await fixture.advance(20);
    createAgain();
    await refresh();
    await fixture.advance(20);
    expect([fetcher.error?.code, partition.position, partition.tracker.startOffset]).toEqual([code, -1, -1]);
  });

  test("is not read twice because outdated metadata names the old one once more", async () => {
    const oldId: Uuid = fixture.cluster.topics.get("orders")!.id;
    const partition = await start({ partitionBufferBytes: 1 });
    await fixture.advance(20);
    createAgain();
    await refresh();
    take(partition);
    await fixture.advance(20);
    alterTopic((topic) => Object.assign(topic, { topicId: oldId }), 1);
    await refresh();
    expect(take(partition)).toEqual([0, 1, 2]);
    fixture.fill(0, 1);
    await fixture.advance(150);
    expect([take(partition), fixture.warnings.length]).toEqual([[3], 1]);
  });
});

describe("close", () => {
  test("lets no scheduled fetch begin", async () => {
    await start();
    await fixture.until(fetcher.close());
    await fixture.advance(20);
    expect([fetches(), fetcher.error]).toEqual([[], null]);
  });

  test.each([
    ["a fetch", ApiKey.Fetch, false],
    ["a fetch that fails", ApiKey.Fetch, true],
    ["a connection", ApiKey.ApiVersions, false],
    ["a lookup", ApiKey.ListOffsets, false],
  ])("ignores what comes of %s that is under way", async (_, key, isCut) => {
    const partition = await start();
    const release = fixture.faults.hold(key);
    if (key === ApiKey.ListOffsets) partition.requireReset("earliest");
    await fixture.advance(20);
    await fixture.until(fetcher.close());
    if (isCut) client.close();
    release();
    await fixture.advance(20);
    expect([wakeCount, fetcher.error, fetches().length]).toEqual([0, null, key === ApiKey.Fetch ? 1 : 0]);
  });

  test.each([
    ["that the broker has not opened", false, 0, false],
    ["whose fetch is waiting", true, 2, false],
    ["whose connection is gone", true, 0, true],
  ])("sends nothing for a session %s", async (_, hasSessions, offset, isCut) => {
    const sessions = new ModelFetchSessions(fixture.cluster);
    if (hasSessions) fixture.faults.plan(ApiKey.Fetch, (request) => sessions.answer(request), Infinity);
    await start({ partitionBufferBytes: 1, fetchWaitMsMax: 100 }, offset);
    await fixture.advance(150);
    if (isCut) fixture.cluster.network.cut("node1:9092");
    const count = fetches().length;
    await fixture.until(fetcher.close());
    expect(fetches()).toHaveLength(count);
  });
});
