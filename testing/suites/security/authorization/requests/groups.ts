// The authorization matrix is the test in which every principal sends every request. These are its requests about groups of both protocols, their offsets,
// share groups and streams groups. The members do not exist, so requests are refused after the authorization and change nothing.
import { ApiKey } from "@blumfeld/core/protocol";
import { groups, topics } from "../resources.ts";
import { streamsMember } from "../state.ts";
import { type Asking, type MatrixRequest, request } from "./request.ts";

const named = [topics.own, topics.foreign, topics.absent];
const stranger = "stranger";

const committed =
  (names: readonly string[]) =>
  ({ state }: Asking) =>
    names.map((name) => ({
      name,
      topicId: state.topicId(name),
      partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }],
    }));

const askedFor = ({ state }: Asking, names: readonly string[]) =>
  names.map((name) => ({ name, topicId: state.topicId(name), partitionIndexes: [0] }));

const joining = {
  sessionTimeoutMs: 30_000,
  protocolType: "consumer",
  protocols: [{ name: "range", metadata: Buffer.alloc(6) }],
};
const withOffsets = async ({ state }: Asking): Promise<void> => {
  for (const group of [groups.own, groups.foreign]) await state.commitOffsets(group);
};
const withDoomedGroups = async ({ state }: Asking): Promise<void> => {
  for (const group of [groups.ownDoomed, groups.foreignDoomed]) await state.commitOffsets(group);
};

const offsetRequests: readonly MatrixRequest[] = [
  request(ApiKey.OffsetCommit, "by id", (asking) => ({
    groupId: groups.own,
    topics: committed([topics.own, topics.foreign])(asking),
  })),
  request(ApiKey.OffsetCommit, "by name", (asking) => ({ groupId: groups.own, topics: committed(named)(asking) }), {
    version: 9,
  }),
  request(ApiKey.OffsetFetch, "of two groups", () => ({
    groups: [groups.own, groups.foreign].map((groupId) => ({ groupId, topics: null })),
  })),
  request(ApiKey.OffsetFetch, "by id", (asking) => ({
    groups: [{ groupId: groups.own, topics: askedFor(asking, [topics.own, topics.foreign]) }],
  })),
  request(
    ApiKey.OffsetFetch,
    "by name",
    (asking) => ({ groups: [{ groupId: groups.own, topics: askedFor(asking, named) }] }),
    { version: 9 },
  ),
  request(ApiKey.OffsetFetch, "in version 7", (asking) => ({ groupId: groups.own, topics: askedFor(asking, named) }), {
    version: 7,
  }),
  request(ApiKey.OffsetFetch, "in version 7, all", () => ({ groupId: groups.own, topics: null }), { version: 7 }),
  request(
    ApiKey.OffsetDelete,
    "",
    () => ({ groupId: groups.own, topics: named.map((name) => ({ name, partitions: [{ partitionIndex: 0 }] })) }),
    { restore: withOffsets },
  ),
];

const classicRequests: readonly MatrixRequest[] = [
  request(ApiKey.FindCoordinator, "of groups", () => ({ keyType: 0, coordinatorKeys: [groups.own, groups.foreign] })),
  request(ApiKey.FindCoordinator, "in version 3", () => ({ keyType: 0, key: groups.own }), { version: 3 }),
  request(ApiKey.JoinGroup, "", () => ({ ...joining, groupId: groups.ownClassic, memberId: stranger })),
  request(ApiKey.SyncGroup, "", () => ({
    groupId: groups.ownClassic,
    generationId: 1,
    memberId: stranger,
    assignments: [],
    protocolType: "consumer",
    protocolName: "range",
  })),
  request(ApiKey.Heartbeat, "", () => ({ groupId: groups.ownClassic, generationId: 1, memberId: stranger })),
  request(ApiKey.LeaveGroup, "", () => ({ groupId: groups.ownClassic, members: [{ memberId: stranger }] })),
  request(ApiKey.DescribeGroups, "", () => ({
    groups: [groups.ownClassic, groups.foreign],
    includeAuthorizedOperations: true,
  })),
  request(ApiKey.ListGroups, "", () => ({ statesFilter: [], typesFilter: [] })),
  request(ApiKey.ListGroups, "of consumers", () => ({ statesFilter: [], typesFilter: ["consumer"] })),
  request(
    ApiKey.DeleteGroups,
    "",
    () => ({ groupsNames: [groups.ownDoomed, groups.foreignDoomed, groups.ownClassic] }),
    {
      restore: withDoomedGroups,
    },
  ),
];

const heartbeat = { memberId: stranger, memberEpoch: 5, rebalanceTimeoutMs: 60_000 };

const consumerRequests: readonly MatrixRequest[] = [
  request(ApiKey.ConsumerGroupHeartbeat, "", () => ({
    ...heartbeat,
    groupId: groups.ownConsumer,
    subscribedTopicNames: [topics.own],
  })),
  request(ApiKey.ConsumerGroupHeartbeat, "for a foreign topic", () => ({
    ...heartbeat,
    groupId: groups.ownConsumer,
    subscribedTopicNames: [topics.own, topics.foreign],
  })),
  request(ApiKey.ConsumerGroupHeartbeat, "by a pattern", () => ({
    ...heartbeat,
    groupId: groups.ownConsumer,
    subscribedTopicRegex: ".*",
  })),
  request(ApiKey.ConsumerGroupDescribe, "", () => ({
    groupIds: [groups.ownConsumer, groups.foreignConsumer],
    includeAuthorizedOperations: true,
  })),
  request(ApiKey.StreamsGroupHeartbeat, "", () => ({
    ...streamsMember(groups.ownStreams, stranger, [topics.own]),
    memberEpoch: 5,
    topology: null,
  })),
  request(ApiKey.StreamsGroupTopologyDescriptionUpdate, "", () => ({
    groupId: groups.ownStreams,
    memberId: stranger,
    topologyEpoch: 0,
    topologyDescription: { subtopologies: [], globalStores: [] },
  })),
  request(ApiKey.StreamsGroupDescribe, "", () => ({
    groupIds: [groups.ownStreams, groups.foreign],
    includeAuthorizedOperations: true,
  })),
];

/** Returns the principal's own member id. Each principal needs one, because share sessions are kept by member. */
const shareMember = ({ index }: Asking): string =>
  Buffer.from(`share-member-${`${index}`.padStart(3, "0")}`).toString("base64url");
const shareTopics = ({ state }: Asking) =>
  [topics.own, topics.foreign].map((name) => ({
    topicId: state.topicId(name),
    partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }],
  }));

const shareRequests: readonly MatrixRequest[] = [
  request(ApiKey.ShareGroupHeartbeat, "", () => ({
    ...heartbeat,
    groupId: groups.ownShare,
    subscribedTopicNames: [topics.own],
  })),
  request(ApiKey.ShareGroupHeartbeat, "for a foreign topic", () => ({
    ...heartbeat,
    groupId: groups.ownShare,
    subscribedTopicNames: [topics.own, topics.foreign],
  })),
  request(ApiKey.ShareGroupDescribe, "", () => ({
    groupIds: [groups.ownShare, groups.foreignShare],
    includeAuthorizedOperations: true,
  })),
  request(
    ApiKey.ShareFetch,
    "",
    (asking) => ({
      groupId: groups.ownShare,
      memberId: shareMember(asking),
      shareSessionEpoch: 0,
      maxWaitMs: 0,
      minBytes: 0,
      maxRecords: 1,
      batchSize: 1,
      forgottenTopicsData: [],
      topics: shareTopics(asking),
    }),
    { isOnlyErrors: true },
  ),
  request(ApiKey.ShareAcknowledge, "", (asking) => ({
    groupId: groups.ownShare,
    memberId: shareMember(asking),
    shareSessionEpoch: 1,
    topics: shareTopics(asking),
  })),
  request(ApiKey.DescribeShareGroupOffsets, "", () => ({
    groups: [groups.ownShare, groups.foreignShare].map((groupId) => ({ groupId, topics: null })),
  })),
  request(ApiKey.DescribeShareGroupOffsets, "by name", () => ({
    groups: [{ groupId: groups.ownShare, topics: named.map((topicName) => ({ topicName, partitions: [0] })) }],
  })),
  request(ApiKey.AlterShareGroupOffsets, "", () => ({
    groupId: groups.ownShare,
    topics: named.map((topicName) => ({ topicName, partitions: [{ partitionIndex: 0, startOffset: 0 }] })),
  })),
  request(ApiKey.DeleteShareGroupOffsets, "", () => ({
    groupId: groups.ownShare,
    topics: named.map((topicName) => ({ topicName })),
  })),
];

const stateOf = ({ state }: Asking, partition: object) => ({
  groupId: groups.ownShare,
  topics: [{ topicId: state.topicId(topics.open), partitions: [{ partition: 0, ...partition }] }],
});

/** Requests that only brokers normally send, and only to each other. */
const shareStateRequests: readonly MatrixRequest[] = [
  request(ApiKey.FindCoordinator, "of share state", ({ state }) => ({
    keyType: 2,
    coordinatorKeys: [`${groups.ownShare}:${state.topicId(topics.own)}:0`],
  })),
  request(ApiKey.ReadShareGroupStateSummary, "", (asking) => stateOf(asking, { leaderEpoch: 0 }) as never),
  request(ApiKey.ReadShareGroupState, "", (asking) => stateOf(asking, { leaderEpoch: 0 }) as never),
  request(
    ApiKey.WriteShareGroupState,
    "",
    (asking) => stateOf(asking, { stateEpoch: 9, leaderEpoch: 0, startOffset: 0, stateBatches: [] }) as never,
  ),
  request(ApiKey.DeleteShareGroupState, "", (asking) => stateOf(asking, {}) as never),
  request(
    ApiKey.InitializeShareGroupState,
    "",
    (asking) => stateOf(asking, { stateEpoch: 0, startOffset: 0 }) as never,
  ),
];

export const groupRequests: readonly MatrixRequest[] = [
  ...offsetRequests,
  ...classicRequests,
  ...consumerRequests,
  ...shareRequests,
  ...shareStateRequests,
];
