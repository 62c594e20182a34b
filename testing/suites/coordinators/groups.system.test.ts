// Tests group requests that name something that does not exist: partitions, groups, or the coordinators' topic. A new broker must answer them over the protocol
// as Apache Kafka 4.3 does.

import { type Uuid, uuidZero } from "@blumfeld/core/base";
import { consumerOffsetsTopic } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterEach, beforeEach, expect, test } from "vitest";
import { letTimePass } from "../../support/real-time.ts";
import { makeBatch } from "../../support/wire/index.ts";
import { Asker, groupKeyType, noIdentity } from "./asker.ts";

const { NONE, UNKNOWN_TOPIC_OR_PARTITION } = ErrorCode;
const topic = "two";
let broker: RunningBroker;
let asker: Asker;

beforeEach(async () => {
  const properties = { "offsets.topic.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1 };
  broker = await startBroker({ storage: "memory", port: 0, properties });
  asker = new Asker([broker.port]);
  const topics = [{ name: topic, numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }];
  await asker.ask(broker.port, ApiKey.CreateTopics, 7, { topics, timeoutMs: 10_000 });
});
afterEach(async () => {
  await asker[Symbol.asyncDispose]();
  await broker.close();
});

async function topicId(): Promise<Uuid> {
  const { topics } = await asker.ask(broker.port, ApiKey.Metadata, 12, { topics: [{ name: topic }] });
  return topics[0]!.topicId;
}

const offsetsOf = (...partitions: number[]) =>
  partitions.map((partitionIndex) => ({ partitionIndex, committedOffset: 1, committedMetadata: null }));
const codes = (...pairs: [number, number][]) =>
  pairs.map(([partitionIndex, errorCode]) => ({ partitionIndex, errorCode }));

/** The partitions for which the group has committed offsets. */
async function committed(groupId: string): Promise<number[]> {
  const groups = [{ groupId, topics: null }];
  const answer = await asker.ask(broker.port, ApiKey.OffsetFetch, 9, { groups, requireStable: false });
  return answer.groups[0]!.topics.flatMap(({ partitions }) => partitions.map(({ partitionIndex }) => partitionIndex));
}

test.each([9, 10])("OffsetCommit v%i takes no partition that is not there, and the others", async (version) => {
  await asker.coordinator("g", groupKeyType);
  const id = version >= 10 ? await topicId() : uuidZero;
  const commit = (...partitions: number[]) =>
    asker.settled(
      () =>
        asker.ask(broker.port, ApiKey.OffsetCommit, version, {
          groupId: "g",
          topics: [{ name: topic, topicId: id, partitions: offsetsOf(...partitions) }],
        }),
      ({ topics }) => topics[0]!.partitions.at(-1)!.errorCode,
    );
  const { topics } = await commit(5, 0, -1, 1);
  expect(topics).toHaveLength(1);
  expect(topics[0]!.topicId).toBe(id);
  expect(topics[0]!.partitions).toEqual(
    codes([5, UNKNOWN_TOPIC_OR_PARTITION], [-1, UNKNOWN_TOPIC_OR_PARTITION], [0, NONE], [1, NONE]),
  );
  expect((await commit(7)).topics[0]!.partitions).toEqual(codes([7, UNKNOWN_TOPIC_OR_PARTITION]));
  expect(await committed("g")).toEqual([0, 1]);
  const deletion = {
    groupId: "g",
    topics: [{ name: topic, partitions: [{ partitionIndex: 0 }, { partitionIndex: 9 }] }],
  };
  const deleted = await asker.ask(broker.port, ApiKey.OffsetDelete, 0, deletion);
  expect(deleted.topics[0]!.partitions).toEqual(codes([9, UNKNOWN_TOPIC_OR_PARTITION], [0, NONE]));
});

test("TxnOffsetCommit takes no partition that is not there, and the others", async () => {
  const identity = await asker.initProducer("id", noIdentity, 60_000);
  await asker.coordinator("g", groupKeyType);
  const topics = [{ name: topic, partitions: offsetsOf(5, 0) }];
  const { producerEpoch, producerId } = identity;
  const request = { transactionalId: "id", groupId: "g", producerId, producerEpoch, topics };
  const answer = await asker.settled(
    () => asker.ask(broker.port, ApiKey.TxnOffsetCommit, 5, request),
    ({ topics: answered }) => answered[0]!.partitions.at(-1)!.errorCode,
  );
  expect(answer.topics.map(({ partitions }) => partitions)).toEqual([
    codes([5, UNKNOWN_TOPIC_OR_PARTITION], [0, NONE]),
  ]);
});

test("AddOffsetsToTxn is the first that needs the topic of groups: it is made", async () => {
  const identity = await asker.initProducer("id", noIdentity, 60_000);
  const { topics } = await asker.ask(broker.port, ApiKey.Metadata, 12, { topics: null });
  expect(topics.map(({ name }) => name)).not.toContain(consumerOffsetsTopic);
  const { producerEpoch, producerId } = identity;
  const request = { transactionalId: "id", producerId, producerEpoch, groupId: "g" };
  expect((await asker.ask(broker.port, ApiKey.AddOffsetsToTxn, 4, request)).errorCode).toBe(NONE);
  const after = await asker.ask(broker.port, ApiKey.Metadata, 12, { topics: null });
  expect(after.topics.map(({ name }) => name)).toContain(consumerOffsetsTopic);
});

async function groupsListed(): Promise<string[]> {
  const { groups } = await asker.ask(broker.port, ApiKey.ListGroups, 5, { statesFilter: [], typesFilter: [] });
  return groups.map(({ groupId, groupState, groupType }) => `${groupId} ${groupType} ${groupState}`);
}

test("AlterShareGroupOffsets of a group that is not there makes an empty share group", async () => {
  await asker.coordinator("s", groupKeyType);
  const alter = (groupId: string, topicName: string, ...partitions: [number, number][]) =>
    asker.settled(
      () =>
        asker.ask(broker.port, ApiKey.AlterShareGroupOffsets, 0, {
          groupId,
          topics: [
            {
              topicName,
              partitions: partitions.map(([partitionIndex, startOffset]) => ({ partitionIndex, startOffset })),
            },
          ],
        }),
      ({ errorCode }) => errorCode,
    );
  const altered = async (...asked: Parameters<typeof alter>) => {
    const { errorCode, responses } = await alter(...asked);
    return [
      errorCode,
      responses.flatMap(({ partitions }) => partitions.map((one) => [one.partitionIndex, one.errorCode])),
    ];
  };
  const startOffsets = async (groupId: string) => {
    const groups = [{ groupId, topics: null }];
    const described = await asker.ask(broker.port, ApiKey.DescribeShareGroupOffsets, 1, { groups });
    const { errorCode, topics } = described.groups[0]!;
    return [
      errorCode,
      topics.flatMap(({ partitions }) => partitions.map((one) => [one.partitionIndex, one.startOffset])),
    ];
  };
  expect(await startOffsets("s")).toEqual([NONE, []]);
  expect(await altered("s", topic, [0, 7], [9, 7])).toEqual([
    NONE,
    [
      [0, NONE],
      [9, UNKNOWN_TOPIC_OR_PARTITION],
    ],
  ]);
  expect(await groupsListed()).toEqual(["s share Empty"]);
  expect(await startOffsets("s")).toEqual([NONE, [[0, 7n]]]);
  const described = await asker.ask(broker.port, ApiKey.ShareGroupDescribe, 1, {
    groupIds: ["s"],
    includeAuthorizedOperations: false,
  });
  expect(described.groups[0]).toMatchObject({ errorCode: NONE, groupState: "Empty", groupEpoch: 1 });
  expect(await altered("s", topic, [0, 3])).toEqual([NONE, [[0, NONE]]]);
  expect(await startOffsets("s")).toEqual([NONE, [[0, 3n]]]);
  // The topic does not exist. The response must say so, and no group may be created.
  expect(await altered("none", "nowhere", [0, 7])).toEqual([NONE, [[0, UNKNOWN_TOPIC_OR_PARTITION]]]);
  expect(await groupsListed()).toEqual(["s share Empty"]);
  await asker.ask(broker.port, ApiKey.OffsetCommit, 9, {
    groupId: "classic",
    topics: [{ name: topic, partitions: offsetsOf(0) }],
  });
  expect(await altered("classic", topic, [0, 7])).toEqual([ErrorCode.GROUP_ID_NOT_FOUND, []]);
  const { results } = await asker.ask(broker.port, ApiKey.DeleteGroups, 2, { groupsNames: ["s"] });
  expect(results[0]!.errorCode).toBe(NONE);
  expect(await groupsListed()).toEqual(["classic classic Empty"]);
});

test("ShareFetch waits until there is its minimum of bytes, at most as long as it says", {
  timeout: 60_000,
}, async () => {
  await asker.coordinator("s", groupKeyType);
  const id = await topicId();
  const write = async (bytes: number): Promise<void> => {
    const partitionData = [{ index: 0, records: makeBatch(["x".repeat(bytes)]) }];
    const request = { acks: -1, timeoutMs: 5_000, topicData: [{ name: topic, partitionData }] };
    const answer = await asker.ask(broker.port, ApiKey.Produce, 12, request);
    expect(answer.responses[0]!.partitionResponses[0]!.errorCode).toBe(NONE);
  };
  const configs = [{ name: "share.auto.offset.reset", configOperation: 0, value: "earliest" }];
  const resources = [{ resourceType: 32, resourceName: "s", configs }];
  await asker.ask(broker.port, ApiKey.IncrementalAlterConfigs, 1, { resources, validateOnly: false });
  const memberId = "AAAAAAAAAAAAAAAAAAAAAQ";
  await using member = new Asker([broker.port]);
  const heartbeat = (memberEpoch: number) =>
    member.ask(broker.port, ApiKey.ShareGroupHeartbeat, 1, {
      groupId: "s",
      memberId,
      memberEpoch,
      rackId: null,
      subscribedTopicNames: memberEpoch === 0 ? [topic] : null,
    });
  const joined = await member.settled(
    () => heartbeat(0),
    ({ errorCode }) => errorCode,
  );
  let epoch = joined.memberEpoch;
  for (let isAssigned = false; !isAssigned;) {
    const beat = await heartbeat(epoch);
    epoch = beat.memberEpoch;
    isAssigned = (beat.assignment?.topicPartitions.length ?? 0) > 0;
    if (!isAssigned) await new Promise((wake) => setTimeout(wake, 50));
  }
  let shareSessionEpoch = 0;
  const fetch = (minBytes: number, maxWaitMs: number) =>
    member.ask(broker.port, ApiKey.ShareFetch, 1, {
      groupId: "s",
      memberId,
      shareSessionEpoch: shareSessionEpoch++,
      maxWaitMs,
      minBytes,
      maxBytes: 1 << 20,
      maxRecords: 100,
      batchSize: 100,
      forgottenTopicsData: [],
      topics:
        shareSessionEpoch === 1
          ? [{ topicId: id, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }]
          : [],
    });
  const offsetsIn = (answer: Awaited<ReturnType<typeof fetch>>) =>
    answer.responses.flatMap(({ partitions }) =>
      partitions.flatMap(({ acquiredRecords }) => acquiredRecords.map((one) => [one.firstOffset, one.lastOffset])),
    );
  await write(100);
  // The fetch asks for at least 5,000 bytes, but the topic has fewer. So the broker returns the record only after the full wait of 3 s. In that time it can
  // load the share partition's state.
  expect(offsetsIn(await fetch(5_000, 3_000))).toEqual([[0n, 0n]]);
  await write(100);
  const waiting = fetch(5_000, 50_000);
  const held = letTimePass(300, "the fetch must go on waiting").then(() => "too little");
  const first = await Promise.race([waiting, held]);
  expect(first).toBe("too little");
  await write(10_000);
  expect(offsetsIn(await waiting).flat()).toEqual([1n, 2n]);
});
