// The requests of the authorization matrix about transactions, with a producer id that does not exist: the coordinator refuses it, but only after the
// authorization.
import { ApiKey } from "@blumfeld/core/protocol";
import { groups, topics, transactionalIds } from "../resources.ts";
import { transactionTimeoutMs } from "../state.ts";
import { type MatrixRequest, request } from "./request.ts";

const producer = { producerId: 987_654, producerEpoch: 0 };
const named = [topics.own, topics.foreign, topics.absent];
const initial = { transactionTimeoutMs, producerId: -1, producerEpoch: -1 };

const offsets = {
  groupId: groups.own,
  ...producer,
  topics: named.map((name) => ({
    name,
    partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }],
  })),
};
const added = (names: readonly string[]) => names.map((name) => ({ name, partitions: [0] }));
const addedOld = (names: readonly string[]) => ({
  v3AndBelowTransactionalId: transactionalIds.own,
  v3AndBelowTopics: added(names),
  v3AndBelowProducerId: producer.producerId,
  v3AndBelowProducerEpoch: producer.producerEpoch,
});

export const transactionRequests: readonly MatrixRequest[] = [
  request(ApiKey.InitProducerId, "idempotent", () => ({ ...initial, transactionalId: null })),
  request(ApiKey.InitProducerId, "for a transaction", () => ({ ...initial, transactionalId: transactionalIds.own }), {
    isAlone: true,
  }),
  request(
    ApiKey.InitProducerId,
    "for a foreign one",
    () => ({ ...initial, transactionalId: transactionalIds.foreign }),
    {
      isAlone: true,
    },
  ),
  request(ApiKey.FindCoordinator, "of transactions", () => ({
    keyType: 1,
    coordinatorKeys: [transactionalIds.own, transactionalIds.foreign],
  })),
  request(ApiKey.AddPartitionsToTxn, "", () => addedOld([topics.own]), { version: 3 }),
  request(ApiKey.AddPartitionsToTxn, "with foreign topics", () => addedOld(named), { version: 3 }),
  request(ApiKey.AddPartitionsToTxn, "by a broker", () => ({
    transactions: [transactionalIds.own, transactionalIds.foreign].map((transactionalId) => ({
      transactionalId,
      ...producer,
      verifyOnly: true,
      topics: added([topics.own]),
    })),
  })),
  request(ApiKey.AddOffsetsToTxn, "", () => ({
    transactionalId: transactionalIds.own,
    ...producer,
    groupId: groups.own,
  })),
  request(ApiKey.AddOffsetsToTxn, "of a foreign group", () => ({
    transactionalId: transactionalIds.own,
    ...producer,
    groupId: groups.foreign,
  })),
  request(ApiKey.TxnOffsetCommit, "", () => ({ transactionalId: transactionalIds.own, ...offsets }), {
    version: 5,
    isAlone: true,
  }),
  request(
    ApiKey.TxnOffsetCommit,
    "by topic ids",
    ({ state }) => ({
      transactionalId: transactionalIds.own,
      ...offsets,
      topics: offsets.topics.map((topic) => ({ ...topic, topicId: state.topicId(topic.name) })),
    }),
    { isAlone: true },
  ),
  request(ApiKey.TxnOffsetCommit, "in version 3", () => ({ transactionalId: transactionalIds.own, ...offsets }), {
    version: 3,
    isAlone: true,
  }),
  request(
    ApiKey.TxnOffsetCommit,
    "in a foreign one",
    () => ({ transactionalId: transactionalIds.foreign, ...offsets }),
    { version: 5, isAlone: true },
  ),
  request(ApiKey.EndTxn, "", () => ({ transactionalId: transactionalIds.own, ...producer, committed: false })),
  request(ApiKey.EndTxn, "of a foreign one", () => ({
    transactionalId: transactionalIds.foreign,
    ...producer,
    committed: false,
  })),
  request(ApiKey.DescribeTransactions, "", () => ({ transactionalIds: Object.values(transactionalIds) })),
  request(ApiKey.ListTransactions, "", () => ({ stateFilters: [], producerIdFilters: [] })),
];
