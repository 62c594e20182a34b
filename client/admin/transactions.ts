// Transactions for administrators (KIP-664): lists and describes them, lists the producers of a partition, and aborts hanging transactions.

import { pipelinedCalls, readAhead, sideBySide } from "@blumfeld/core/base";
import { ApiKey, type ResponseOf } from "@blumfeld/core/protocol";
import { clientError } from "../base/errors.ts";
import type { TopicPartitionInput } from "../base/records.ts";
import { type AdminCalls, type CallOptions, type ItemResult, itemError, throwCode, throwItem } from "./calls.ts";
import { describeTopics } from "./topics.ts";

/** A transaction in the result of `listTransactions`. */
export interface ListedTransaction {
  readonly transactionalId: string;
  readonly producerId: number;
  /** The transaction's state: "Ongoing", "CompleteCommit" and so on. */
  readonly state: string;
  readonly coordinatorId: number;
}

/** The current transaction of a transactional id. */
export interface TransactionDescription extends ItemResult {
  readonly transactionalId: string;
  readonly state: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** When the transaction began, in milliseconds since 1970. Null before the first transaction. */
  readonly startMs: number | null;
  readonly partitions: readonly TopicPartitionInput[];
}

/** An idempotent or transactional producer whose state a partition's leader keeps. */
export interface ActiveProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly lastSequence: number;
  readonly lastTimestampMs: number;
  /** The coordinator epoch of the producer's last transaction marker; -1 if there was none. */
  readonly coordinatorEpoch: number;
  /** The first offset of the producer's open transaction in this partition; null if none is open. */
  readonly transactionStartOffset: number | null;
}

/** Which transactions to list. A missing field matches every transaction. */
export interface TransactionFilter {
  readonly states?: readonly string[];
  readonly producerIds?: readonly number[];
  /** Selects transactions that have been running for longer than this, in milliseconds. */
  readonly runningMsMin?: number;
  /** An RE2 pattern for the whole transactional id; the broker evaluates it. */
  readonly idPattern?: string;
  /** The brokers to ask for the transactions that they coordinate. Default: all brokers. If one of them does not answer, the call fails. */
  readonly coordinatorIds?: readonly number[];
}

/** An open transaction that no coordinator will end. Consumers with read_committed cannot read past it. */
export interface HangingTransaction extends TopicPartitionInput {
  readonly producer: ActiveProducer;
  /** The producer's transactional id; null if unknown. */
  readonly transactionalId: string | null;
}

export async function listTransactions(
  calls: AdminCalls,
  filter: TransactionFilter,
  options: CallOptions,
): Promise<ListedTransaction[]> {
  const body = {
    stateFilters: filter.states ?? [],
    producerIdFilters: (filter.producerIds ?? []).map(BigInt),
    ...(filter.runningMsMin === undefined ? {} : { durationFilter: BigInt(filter.runningMsMin) }),
    ...(filter.idPattern === undefined ? {} : { transactionalIdPattern: filter.idPattern }),
  };
  const lists = await sideBySide(filter.coordinatorIds ?? (await calls.brokerIds(options)), async (coordinatorId) => {
    const answer = await calls.broker(coordinatorId, ApiKey.ListTransactions, body, options, (all) =>
      throwCode(all.errorCode, `transactions of broker ${coordinatorId}`),
    );
    if (answer.unknownStateFilters.length > 0)
      throw clientError(
        "CLIENT_INVALID_ARGUMENT",
        `the broker does not know these transaction states: ${answer.unknownStateFilters.join(", ")}`,
      );
    return answer.transactionStates.map(({ producerId, transactionState, transactionalId }) => ({
      transactionalId,
      producerId: Number(producerId),
      state: transactionState,
      coordinatorId,
    }));
  });
  return lists.flat();
}

export async function describeTransaction(
  calls: AdminCalls,
  transactionalId: string,
  options: CallOptions,
): Promise<TransactionDescription> {
  const what = `transactional id ${transactionalId}`;
  const body = { transactionalIds: [transactionalId] };
  const answer = await calls.coordinator(
    "transaction",
    transactionalId,
    ApiKey.DescribeTransactions,
    body,
    options,
    (all) => throwCode(all.transactionStates[0]?.errorCode ?? 0, what),
  );
  const one = answer.transactionStates[0]!;
  const startMs = Number(one.transactionStartTimeMs);
  return {
    transactionalId,
    error: itemError(one.errorCode, what),
    state: one.transactionState,
    producerId: Number(one.producerId),
    producerEpoch: one.producerEpoch,
    timeoutMs: one.transactionTimeoutMs,
    startMs: startMs < 0 ? null : startMs,
    partitions: one.topics.flatMap(({ partitions, topic }) => partitions.map((partition) => ({ topic, partition }))),
  };
}

/** The idempotent and transactional producers whose state the partition's leader keeps. */
export async function describeProducers(
  calls: AdminCalls,
  { partition, topic }: TopicPartitionInput,
  options: CallOptions,
): Promise<ActiveProducer[]> {
  const leader = await leaderOf(calls, { partition, topic }, options);
  const body = { topics: [{ name: topic, partitionIndexes: [partition] }] };
  const answer = await calls.broker(leader, ApiKey.DescribeProducers, body, options, (all) => {
    const found = all.topics[0]?.partitions[0];
    throwCode(found?.errorCode ?? 0, `${topic}-${partition}`, found?.errorMessage);
  });
  return answer.topics[0]!.partitions[0]!.activeProducers.map(activeProducer);
}

type DescribedProducer = ResponseOf<
  typeof ApiKey.DescribeProducers
>["topics"][number]["partitions"][number]["activeProducers"][number];

function activeProducer(producer: DescribedProducer): ActiveProducer {
  const start = Number(producer.currentTxnStartOffset);
  return {
    producerId: Number(producer.producerId),
    producerEpoch: producer.producerEpoch,
    lastSequence: producer.lastSequence,
    lastTimestampMs: Number(producer.lastTimestamp),
    coordinatorEpoch: producer.coordinatorEpoch,
    transactionStartOffset: start < 0 ? null : start,
  };
}

/** One request asks a leader about the producers of at most this many partitions. */
const partitionsPerRequestMax = 1000;

/** Yields the producers of many partitions. One request asks a leader about up to a thousand partitions. */
async function* producersOf(
  calls: AdminCalls,
  partitions: readonly TopicPartitionInput[],
  options: CallOptions,
): AsyncGenerator<TopicPartitionInput & { readonly producers: readonly ActiveProducer[] }> {
  const names = [...new Set(partitions.map(({ topic }) => topic))];
  const leaders = new Map<string, number>();
  for (const { name, partitions: described } of await describeTopics(calls, names, options))
    for (const { leader, partition } of described) leaders.set(`${name}-${partition}`, leader);
  const byLeader = new Map<number, TopicPartitionInput[]>();
  for (const { partition, topic } of partitions) {
    const leader = leaders.get(`${topic}-${partition}`) ?? -1;
    const list = byLeader.get(leader);
    if (list === undefined) byLeader.set(leader, [{ topic, partition }]);
    else list.push({ topic, partition });
  }
  const requests = [...byLeader].flatMap(([leader, list]) =>
    Array.from({ length: Math.ceil(list.length / partitionsPerRequestMax) }, (_, at) => ({
      leader,
      places: list.slice(at * partitionsPerRequestMax, (at + 1) * partitionsPerRequestMax),
    })),
  );
  const ask = async ({ leader, places }: (typeof requests)[number]) => {
    const found = leader < 0 ? new Map<string, never>() : await producersAt(calls, leader, places, options);
    // `found` lacks a partition if it has no leader, or if its leader has just changed. Then ask about this partition
    // alone: that call waits for the new leader.
    return sideBySide(places, async (place) => ({
      ...place,
      producers: found.get(`${place.topic}-${place.partition}`) ?? (await describeProducers(calls, place, options)),
    }));
  };
  for await (const some of readAhead(requests, ask)) yield* some;
}

/**
 * Asks the broker `leader` about the producers of these partitions. If the broker returns an error for a partition, for example because another broker leads it
 * now, the result lacks that partition.
 */
async function producersAt(
  calls: AdminCalls,
  leader: number,
  places: readonly TopicPartitionInput[],
  options: CallOptions,
): Promise<Map<string, readonly ActiveProducer[]>> {
  const byTopic = new Map<string, number[]>();
  for (const { partition, topic } of places) byTopic.set(topic, [...(byTopic.get(topic) ?? []), partition]);
  const topics = [...byTopic].map(([name, partitionIndexes]) => ({ name, partitionIndexes }));
  const answer = await calls.broker(leader, ApiKey.DescribeProducers, { topics }, options);
  return new Map(
    answer.topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(({ errorCode }) => errorCode === 0)
        .map(
          ({ activeProducers, partitionIndex }) =>
            [`${name}-${partitionIndex}`, activeProducers.map(activeProducer)] as const,
        ),
    ),
  );
}

/** InitProducerId needs a transaction timeout. This value is never used for a transaction, because the request is only sent to abort the open one. */
const fencingTimeoutMs = 1;

/** Makes the coordinator abort the id's open transaction, and fences the producer that uses the id. */
export async function fenceProducer(calls: AdminCalls, transactionalId: string, options: CallOptions): Promise<void> {
  const body = { transactionalId, transactionTimeoutMs: fencingTimeoutMs };
  await calls.coordinator("transaction", transactionalId, ApiKey.InitProducerId, body, options, ({ errorCode }) =>
    throwCode(errorCode, `transactional id ${transactionalId}`),
  );
}

/** Aborts the open transaction that begins at `startOffset`, even if its coordinator does not know it. */
export async function abortTransaction(
  calls: AdminCalls,
  { partition, topic }: TopicPartitionInput,
  startOffset: number,
  options: CallOptions,
): Promise<ActiveProducer> {
  const producers = await describeProducers(calls, { partition, topic }, options);
  const producer = producers.find(({ transactionStartOffset }) => transactionStartOffset === startOffset);
  if (producer === undefined)
    throw clientError(
      "CLIENT_INVALID_ARGUMENT",
      `${topic}-${partition} has no open transaction that begins at offset ${startOffset}`,
    );
  const marker = {
    producerId: BigInt(producer.producerId),
    producerEpoch: producer.producerEpoch,
    transactionResult: false,
    // -1: the partition has no transaction marker of this producer yet, so it accepts any coordinator epoch. Send 0, the lowest one.
    coordinatorEpoch: Math.max(0, producer.coordinatorEpoch),
    topics: [{ name: topic, partitionIndexes: [partition] }],
  };
  const leader = await leaderOf(calls, { partition, topic }, options);
  const answer = await calls.broker(leader, ApiKey.WriteTxnMarkers, { markers: [marker] }, options);
  const code = answer.markers[0]!.topics[0]!.partitions[0]!.errorCode;
  throwItem({ error: itemError(code, `${topic}-${partition}`) });
  return producer;
}

/**
 * Finds hanging transactions, like `kafka-transactions find-hanging`: open ones whose last record is older than `olderMs` and that no coordinator lists for the
 * partition. `olderMs` should be the longest transaction timeout that the brokers allow, since the coordinator may still end younger transactions.
 */
export async function findHangingTransactions(
  calls: AdminCalls,
  partitions: readonly TopicPartitionInput[],
  olderMs: number,
  options: CallOptions,
): Promise<HangingTransaction[]> {
  const { clock } = calls.cluster.context;
  const suspects: (TopicPartitionInput & { readonly producer: ActiveProducer })[] = [];
  for await (const { partition, producers, topic } of producersOf(calls, partitions, options)) {
    for (const producer of producers) {
      const isOld = clock.wallMs() - producer.lastTimestampMs > olderMs;
      if (producer.transactionStartOffset !== null && isOld) suspects.push({ topic, partition, producer });
    }
  }
  if (suspects.length === 0) return [];
  const producerIds = [...new Set(suspects.map(({ producer }) => producer.producerId))];
  const listed = await listTransactions(calls, { producerIds }, options);
  const idOf = new Map(listed.map(({ producerId, transactionalId }) => [producerId, transactionalId]));
  const judge = async (suspect: (typeof suspects)[number]): Promise<HangingTransaction[]> => {
    const transactionalId = idOf.get(suspect.producer.producerId) ?? null;
    const isOpen = transactionalId !== null && (await isOpenIn(calls, transactionalId, suspect, options));
    return isOpen ? [] : [{ ...suspect, transactionalId }];
  };
  return (await sideBySide(suspects, judge, pipelinedCalls)).flat();
}

/** Whether the coordinator lists the partition in an open transaction. If so, the coordinator will end that transaction. */
async function isOpenIn(
  calls: AdminCalls,
  transactionalId: string,
  { partition, producer, topic }: TopicPartitionInput & { readonly producer: ActiveProducer },
  options: CallOptions,
): Promise<boolean> {
  const described = await describeTransaction(calls, transactionalId, options);
  if (described.error !== null || described.producerId !== producer.producerId) return false;
  return described.partitions.some((one) => one.topic === topic && one.partition === partition);
}

async function leaderOf(
  calls: AdminCalls,
  { partition, topic }: TopicPartitionInput,
  options: CallOptions,
): Promise<number> {
  const { context, metadata } = calls.cluster;
  const where = `${topic}-${partition}`;
  return calls.cluster.retrying(
    async (leftMs) => {
      const info = await metadata.waitForTopic(topic, context.clock.monotonicMs() + leftMs, options.signal);
      const found = info.partitions[partition];
      if (found === undefined)
        throw clientError("UNKNOWN_TOPIC_OR_PARTITION", `there is no partition ${where}`, undefined, false);
      if (found.leaderId < 0) throw clientError("LEADER_NOT_AVAILABLE", `${where} has no leader`);
      return found.leaderId;
    },
    { signal: options.signal, timeoutMs: options.timeoutMs },
  );
}
