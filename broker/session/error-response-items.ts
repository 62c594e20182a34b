// Error responses of APIs that have no field for an error of the whole request: the response repeats each requested item, with the error. Part of
// `error-response.ts`.
import { type Uuid, uuidZero } from "@blumfeld/core/base";
import type { ApiKey, RequestOf, ResponseInitOf } from "@blumfeld/core/protocol";

export type ErrorResponseBuilder<Key extends ApiKey> = (
  request: RequestOf<Key>,
  errorCode: number,
  message: string | null,
  version: number,
) => ResponseInitOf<Key>;

export const none = -1;
export const throttleTimeMs = 0;

/** The empty fields of a group that could not be described. */
const nothingOfGroup = { groupState: "", groupEpoch: 0, assignmentEpoch: 0, members: [] };

type TopicsById = readonly {
  readonly topicId: Uuid;
  readonly partitions: readonly { readonly partition: number }[];
}[];

/** Builds the results of an error response for the APIs of share group state, which list partitions by topic id. */
function byTopicId<Partition>(
  topics: TopicsById,
  answer: (partition: number) => Partition,
): { readonly results: { readonly topicId: Uuid; readonly partitions: Partition[] }[] } {
  const results = topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition }) => answer(partition)),
  }));
  return { results };
}

function errorsByTopicId(topics: TopicsById, errorCode: number, errorMessage: string | null) {
  return byTopicId(topics, (partition) => ({ partition, errorCode, errorMessage }));
}

/**
 * For each API without a field for an error of the whole request, by API number: the function that builds the error response. The response repeats each
 * requested item, with the error.
 */
export const besideEach: { readonly [Key in ApiKey]?: ErrorResponseBuilder<Key> } = {
  0: (request, errorCode, errorMessage) => ({
    responses: request.topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) => ({ index, errorCode, baseOffset: none, errorMessage })),
    })),
  }),
  2: (request, errorCode) => ({
    throttleTimeMs,
    topics: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode,
        timestamp: none,
        offset: none,
      })),
    })),
  }),
  3: (request, errorCode) => ({
    throttleTimeMs,
    brokers: [],
    clusterId: null,
    controllerId: none,
    topics: (request.topics ?? []).map(({ name, topicId }) => ({
      errorCode,
      name: name ?? "",
      topicId,
      isInternal: false,
      partitions: [],
    })),
  }),
  8: (request, errorCode) => ({
    throttleTimeMs,
    topics: request.topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  }),
  9: (request, errorCode) => ({
    throttleTimeMs,
    topics: [],
    errorCode,
    groups: request.groups.map(({ groupId }) => ({ groupId, topics: [], errorCode })),
  }),
  15: (request, errorCode) => ({
    throttleTimeMs,
    groups: request.groups.map((groupId) => ({
      errorCode,
      groupId,
      groupState: "",
      protocolType: "",
      protocolData: "",
      members: [],
    })),
  }),
  19: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    topics: request.topics.map(({ name }) => ({ name, errorCode, errorMessage })),
  }),
  20: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    responses: [
      ...request.topicNames.map((name) => ({ name, errorCode, errorMessage })),
      ...request.topics.map(({ name, topicId }) => ({ name, topicId, errorCode, errorMessage })),
    ],
  }),
  21: (request, errorCode) => ({
    throttleTimeMs,
    topics: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, lowWatermark: none, errorCode })),
    })),
  }),
  23: (request, errorCode) => ({
    throttleTimeMs,
    topics: request.topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition }) => ({ errorCode, partition })),
    })),
  }),
  // AddPartitionsToTxn: versions 0 to 3 repeat the topics of one transaction, each partition with the error; later versions have one error for the whole
  // request.
  24: (request, errorCode) => ({
    throttleTimeMs,
    errorCode,
    resultsByTransaction: [],
    resultsByTopicV3AndBelow: request.v3AndBelowTopics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode: errorCode })),
    })),
  }),
  27: (request, errorCode) => ({
    markers: request.markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
    })),
  }),
  28: (request, errorCode) => ({
    throttleTimeMs,
    topics: request.topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  }),
  30: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    results: request.creations.map(() => ({ errorCode, errorMessage })),
  }),
  31: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    filterResults: request.filters.map(() => ({ errorCode, errorMessage, matchingAcls: [] })),
  }),
  32: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    results: request.resources.map(({ resourceType, resourceName }) => ({
      errorCode,
      errorMessage,
      resourceType,
      resourceName,
      configs: [],
    })),
  }),
  33: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    responses: request.resources.map(({ resourceType, resourceName }) => ({
      errorCode,
      errorMessage,
      resourceType,
      resourceName,
    })),
  }),
  34: (request, errorCode) => ({
    throttleTimeMs,
    results: request.dirs.flatMap(({ topics }) =>
      topics.map(({ name, partitions }) => ({
        topicName: name,
        partitions: partitions.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
    ),
  }),
  37: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    results: request.topics.map(({ name }) => ({ name, errorCode, errorMessage })),
  }),
  42: (request, errorCode) => ({
    throttleTimeMs,
    results: request.groupsNames.map((groupId) => ({ groupId, errorCode })),
  }),
  44: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    responses: request.resources.map(({ resourceType, resourceName }) => ({
      errorCode,
      errorMessage,
      resourceType,
      resourceName,
    })),
  }),
  49: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    entries: request.entries.map(({ entity }) => ({ errorCode, errorMessage, entity })),
  }),
  51: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    results: [...request.deletions, ...request.upsertions].map(({ name }) => ({ user: name, errorCode, errorMessage })),
  }),
  61: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    topics: request.topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        errorCode,
        errorMessage,
        activeProducers: [],
      })),
    })),
  }),
  65: (request, errorCode) => ({
    throttleTimeMs,
    transactionStates: request.transactionalIds.map((transactionalId) => ({
      errorCode,
      transactionalId,
      transactionState: "",
      transactionTimeoutMs: 0,
      transactionStartTimeMs: 0,
      producerId: 0,
      producerEpoch: 0,
      topics: [],
    })),
  }),
  69: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    groups: request.groupIds.map((groupId) => ({
      ...nothingOfGroup,
      assignorName: "",
      groupId,
      errorCode,
      errorMessage,
    })),
  }),
  75: (request, errorCode) => ({
    throttleTimeMs,
    topics: request.topics.map(({ name }) => ({ errorCode, name, topicId: uuidZero, partitions: [] })),
  }),
  77: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    groups: request.groupIds.map((groupId) => ({
      ...nothingOfGroup,
      assignorName: "",
      groupId,
      errorCode,
      errorMessage,
    })),
  }),
  83: ({ topics }, errorCode, errorMessage) => errorsByTopicId(topics, errorCode, errorMessage),
  84: ({ topics }, errorCode, errorMessage) =>
    byTopicId(topics, (partition) => ({
      partition,
      errorCode,
      errorMessage,
      stateEpoch: 0,
      startOffset: 0,
      stateBatches: [],
    })),
  85: ({ topics }, errorCode, errorMessage) => errorsByTopicId(topics, errorCode, errorMessage),
  86: ({ topics }, errorCode, errorMessage) => errorsByTopicId(topics, errorCode, errorMessage),
  87: ({ topics }, errorCode, errorMessage) =>
    byTopicId(topics, (partition) => ({
      partition,
      errorCode,
      errorMessage,
      stateEpoch: 0,
      leaderEpoch: 0,
      startOffset: 0,
    })),
  89: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    groups: request.groupIds.map((groupId) => ({
      ...nothingOfGroup,
      groupId,
      errorCode,
      errorMessage,
    })),
  }),
  90: (request, errorCode, errorMessage) => ({
    throttleTimeMs,
    groups: request.groups.map(({ groupId }) => ({ groupId, topics: [], errorCode, errorMessage })),
  }),
};
