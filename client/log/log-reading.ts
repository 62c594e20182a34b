// Reads from the logs of partitions, once, without a consumer. This is for tools that show everything that is in a log. One request to a broker covers all
// partitions that it leads. If a partition cannot be read, its result has an error, and the other partitions are read nevertheless.
import { mebibyte, unlessAborted, uuidZero } from "@blumfeld/core/base";
import { DecompressionProblem, storedBatch } from "@blumfeld/core/compression";
import {
  fetchedOrder,
  misplacedReason,
  numberFromInt64,
  storedDamage,
  storedNextOffset,
  topicPartitionKey,
  wholeSizeAt,
} from "@blumfeld/core/model";
import { ApiKey, ErrorCode, type FetchResponse } from "@blumfeld/core/protocol";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import type { TopicPartitionInput } from "../base/records.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { AbortedTransactions } from "./aborted-transactions.ts";
import { CorruptBatchError, corruptMessageError } from "./corrupt-batch.ts";
import { otherReplicas, reportDamage } from "./damage-report.ts";
import { LogBatch, markOf, type TransactionEnd } from "./log-batch.ts";

/** Where to read in a partition's log. */
export interface LogRequest extends TopicPartitionInput {
  readonly offset: number;
  /** About how many bytes to return. If the first batch is larger, it is returned whole. Default: 1 MiB. */
  readonly bytesMax?: number;
}

/** How much to read, and how long to wait for it. */
export interface LogReadOptions {
  /** About how many bytes each broker may return for all its partitions together. Default: 8 MiB. */
  readonly bytesMax?: number;
  /** If none of the partitions has anything new, wait this long for it. Default: 0. */
  readonly waitMsMax?: number;
  /** How long a broker may take to answer. Default: the client's requestTimeoutMs. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/** What was read from one partition. */
export interface LogPart extends TopicPartitionInput {
  /** The batches in the order of the log. The first one may begin before the requested offset, because brokers return whole batches. */
  readonly batches: readonly LogBatch[];
  /** The offset from which to continue with the next request. */
  readonly nextOffset: number;
  /** The partition's log start offset; -1 if the broker has not reported it. */
  readonly logStartOffset: number;
  readonly highWatermark: number;
  /** The partition's last stable offset: no transaction is open below it. Consumers with read_committed get only the records before this offset. */
  readonly lastStableOffset: number;
  /** Why the partition could not be read, or could not be read beyond `nextOffset`; null if nothing was wrong. */
  readonly error: KafkaError | null;
}

type PartitionData = FetchResponse["responses"][number]["partitions"][number];

const partitionBytesMax = mebibyte;
const answerBytesMax = 8 * mebibyte;
const convertedBytesMax = 256 * mebibyte;
const versionWithTopicIds = 13;
const movedCodes: ReadonlySet<string> = new Set([
  "NOT_LEADER_OR_FOLLOWER",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_LEADER_EPOCH",
]);

/** Reads the logs of the partitions in `requests`, which must name each partition only once. Resolves with the results in the order of `requests`. */
export async function readLogs(
  cluster: ClusterClient,
  requests: readonly LogRequest[],
  options: LogReadOptions,
): Promise<LogPart[]> {
  const { metadata } = cluster;
  for (const { topic } of requests) metadata.touch(topic);
  if (requests.some(({ topic }) => metadata.topic(topic) === undefined))
    await unlessAborted(metadata.refresh(), options.signal);
  const parts = new Map<LogRequest, LogPart>();
  const read = async (asked: readonly LogRequest[], isCommitted: boolean, waitMsMax: number): Promise<void> => {
    const byLeader = leadersOf(cluster, asked, parts);
    await Promise.all(
      [...byLeader].map(async ([nodeId, list]) => {
        await readFrom(cluster, nodeId, list, { ...options, isCommitted, waitMsMax }, parts);
        for (const request of list)
          if (parts.get(request)!.error instanceof CorruptBatchError)
            await readElsewhere(cluster, nodeId, request, { ...options, isCommitted, waitMsMax: 0 }, parts);
      }),
    );
  };
  // The first round asks for committed records, because only then does a broker tell which transactions were aborted.
  await read(requests, true, 0);
  const moved = requests.filter((request) => movedCodes.has(parts.get(request)!.error?.code ?? ""));
  if (moved.length > 0) {
    await unlessAborted(metadata.refresh(), options.signal);
    await read(moved, true, 0);
  }
  // The first requests return only records before the first open transaction. Where they have returned nothing, a second request also reads the records after
  // that point, and may wait for new ones.
  const isEmpty = (request: LogRequest): boolean => {
    const { batches, error } = parts.get(request)!;
    return batches.length === 0 && error === null;
  };
  const left = requests.filter(isEmpty);
  const waitMsMax = left.length === requests.length ? (options.waitMsMax ?? 0) : 0;
  const open = left.filter((request) => waitMsMax > 0 || parts.get(request)!.highWatermark > request.offset);
  if (open.length > 0) await read(open, false, waitMsMax);
  return requests.map((request) => parts.get(request)!);
}

function leadersOf(
  { metadata }: ClusterClient,
  requests: readonly LogRequest[],
  parts: Map<LogRequest, LogPart>,
): Map<number, LogRequest[]> {
  const byLeader = new Map<number, LogRequest[]>();
  for (const request of requests) {
    const { partition, topic } = request;
    const where = topicPartitionKey(topic, partition);
    const found = metadata.partition(topic, partition);
    if (found === undefined) {
      const error = clientError("UNKNOWN_TOPIC_OR_PARTITION", `there is no partition ${where}`, undefined, false);
      parts.set(request, failed(request, metadata.refusal(topic) ?? error));
    } else if (found.leaderId < 0) {
      metadata.requestRefresh();
      parts.set(request, failed(request, clientError("LEADER_NOT_AVAILABLE", `${where} has no leader`)));
    } else {
      const list = byLeader.get(found.leaderId);
      if (list === undefined) byLeader.set(found.leaderId, [request]);
      else list.push(request);
    }
  }
  return byLeader;
}

interface RoundOptions extends LogReadOptions {
  readonly isCommitted: boolean;
  readonly waitMsMax: number;
}

/** Reports the damage to the leader, and replaces its result with that of the replica which gets furthest. */
async function readElsewhere(
  cluster: ClusterClient,
  leaderId: number,
  request: LogRequest,
  options: RoundOptions,
  parts: Map<LogRequest, LogPart>,
): Promise<void> {
  let best = parts.get(request)!;
  await unlessAborted(reportDamage(cluster, leaderId, { ...request, offset: best.nextOffset }), options.signal);
  for (const nodeId of otherReplicas(cluster, request, leaderId)) {
    await readFrom(cluster, nodeId, [request], options, parts);
    const part = parts.get(request)!;
    if (part.nextOffset <= best.nextOffset) continue;
    // A follower may not know the latest high watermark, up to which the caller has to read.
    best = { ...part, highWatermark: Math.max(part.highWatermark, best.highWatermark) };
    if (part.error === null) break;
  }
  parts.set(request, best);
}

async function readFrom(
  cluster: ClusterClient,
  nodeId: number,
  requests: readonly LogRequest[],
  options: RoundOptions,
  parts: Map<LogRequest, LogPart>,
): Promise<void> {
  const { bytesMax = answerBytesMax, isCommitted, signal, waitMsMax } = options;
  const { metadata } = cluster;
  const topics = new Map<string, { readonly topicId: string; readonly requests: LogRequest[] }>();
  for (const request of requests) {
    const known = topics.get(request.topic);
    if (known === undefined)
      topics.set(request.topic, { topicId: metadata.topic(request.topic)!.id, requests: [request] });
    else known.requests.push(request);
  }
  const hasAllIds = [...topics.values()].every(({ topicId }) => topicId !== uuidZero);
  const body = {
    maxWaitMs: waitMsMax,
    minBytes: waitMsMax > 0 ? 1 : 0,
    maxBytes: bytesMax,
    isolationLevel: isCommitted ? 1 : 0,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [...topics].map(([topic, { requests: asked, topicId }]) => ({
      topic,
      topicId: topicId as typeof uuidZero,
      partitions: asked.map(({ bytesMax: most = partitionBytesMax, offset, partition }) => ({
        partition,
        currentLeaderEpoch: metadata.partition(topic, partition)?.leaderEpoch ?? -1,
        fetchOffset: offset,
        partitionMaxBytes: most,
      })),
    })),
  };
  const timeoutMs = (options.timeoutMs ?? cluster.context.options.requestTimeoutMs) + waitMsMax;
  try {
    // A request that waits for records at the broker delays all later ones on its connection. So it gets a connection that nothing else here uses.
    const lane = waitMsMax > 0 ? "fetch" : "fetch-second";
    const versionMax = hasAllIds ? undefined : versionWithTopicIds - 1;
    const sent = cluster.request(nodeId, ApiKey.Fetch, body, { lane, signal, timeoutMs, versionMax });
    const { body: answer } = await unlessAborted(sent, signal);
    if (answer.errorCode !== ErrorCode.NONE) throw errorFromCode(answer.errorCode, "Fetch");
    const found = new Map<string, PartitionData>();
    for (const response of answer.responses) {
      const topic = response.topic !== "" ? response.topic : metadata.topicName(response.topicId);
      for (const data of response.partitions) found.set(topicPartitionKey(topic ?? "", data.partitionIndex), data);
    }
    for (const request of requests) {
      const data = found.get(topicPartitionKey(request.topic, request.partition));
      parts.set(
        request,
        data === undefined ? nothing(request) : partOf(request, data, isCommitted, requests.length === 1),
      );
    }
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    metadata.requestRefresh();
    for (const request of requests) parts.set(request, failed(request, error));
  }
}

const nothing = ({ offset, partition, topic }: LogRequest): LogPart => ({
  topic,
  partition,
  batches: [],
  nextOffset: offset,
  logStartOffset: -1,
  highWatermark: -1,
  lastStableOffset: -1,
  error: null,
});

const failed = (request: LogRequest, error: KafkaError): LogPart => ({ ...nothing(request), error });

/** `isAlone`: the request was for this partition only, so the broker had room for a whole batch. */
function partOf(request: LogRequest, data: PartitionData, isCommitted: boolean, isAlone: boolean): LogPart {
  const { offset, partition, topic } = request;
  const facts = {
    topic,
    partition,
    logStartOffset: numberFromInt64(data.logStartOffset) ?? -1,
    highWatermark: numberFromInt64(data.highWatermark) ?? -1,
    lastStableOffset: numberFromInt64(data.lastStableOffset) ?? -1,
  };
  if (data.errorCode !== ErrorCode.NONE) {
    const error =
      data.errorCode === ErrorCode.CORRUPT_MESSAGE
        ? corruptMessageError({ topic, partition, fetchOffset: offset }, Number(data.soundStartOffset))
        : errorFromCode(data.errorCode, `${topicPartitionKey(topic, partition)} at offset ${offset}`);
    return { ...facts, batches: [], nextOffset: offset, error };
  }
  const buffer = data.records ?? Buffer.alloc(0);
  const ends = isCommitted ? endsInCommitted(data) : endsInAll(buffer);
  const batches: LogBatch[] = [];
  let next = offset;
  let error: KafkaError | null = null;
  const { isMisplaced, sizeBytes } = fetchedOrder(buffer, offset, facts.highWatermark);
  for (let at = 0; at < sizeBytes;) {
    const size = wholeSizeAt(buffer, at);
    const end = storedNextOffset(buffer, at);
    const view = storedDamage(buffer, at) ?? storedBatch(buffer, at, { outputBytesMax: convertedBytesMax });
    if (typeof view === "string" || view instanceof DecompressionProblem) {
      const nextOffset = Number.isSafeInteger(end) && end > next ? end : next + 1;
      error = new CorruptBatchError(
        { topic, partition, offset: next, nextOffset },
        String(view),
        "CLIENT_CORRUPT_BATCH",
      );
      break;
    }
    batches.push(new LogBatch(request, view, ends(view)));
    next = Math.max(next, end);
    at += size;
  }
  if (isMisplaced || (isAlone && sizeBytes === 0 && buffer.length > 0)) {
    const reason = isMisplaced ? misplacedReason : "the broker's response does not contain a complete batch";
    error ??= new CorruptBatchError(
      { topic, partition, offset: next, nextOffset: next + 1 },
      reason,
      "CLIENT_CORRUPT_BATCH",
    );
  }
  return { ...facts, batches, nextOffset: next, error };
}

/** Returns how the transaction of a batch has ended; null if that is not known, or if the batch belongs to none. Call it for each batch in order. */
type EndOf = (view: LogBatch["view"]) => TransactionEnd | null;

/**
 * Returns a function that tells for each batch of a read_committed response whether its transaction was committed or aborted. The response lists the aborted
 * transactions, and contains no records of open ones.
 */
function endsInCommitted({ abortedTransactions }: PartitionData): EndOf {
  const aborted = new AbortedTransactions(
    (abortedTransactions ?? []).map(({ firstOffset, producerId }) => ({
      producerId: Number(producerId),
      firstOffset: Number(firstOffset),
    })),
  );
  return (view) => {
    const isAborted = view.producerId >= 0 && aborted.includes(view);
    return !view.isTransactional || view.isControl ? null : isAborted ? "aborted" : "committed";
  };
}

/**
 * Returns the function that says how a batch's transaction has ended, for the answer to a request with read_uncommitted. It knows this only if the answer also
 * contains the transaction's commit or abort marker.
 */
function endsInAll(buffer: Buffer): EndOf {
  const marks = new Map<number, { readonly offset: number; readonly end: TransactionEnd }[]>();
  for (let at = 0; ;) {
    const size = wholeSizeAt(buffer, at);
    if (size < 0 || storedDamage(buffer, at) !== null) break;
    const view = storedBatch(buffer, at, { outputBytesMax: convertedBytesMax });
    if (!(view instanceof DecompressionProblem) && view.isControl) {
      const mark = markOf(view);
      if (mark === "commit" || mark === "abort") {
        const list = marks.get(view.producerId) ?? [];
        list.push({ offset: view.baseOffset, end: mark === "commit" ? "committed" : "aborted" });
        marks.set(view.producerId, list);
      }
    }
    at += size;
  }
  return (view) => {
    if (!view.isTransactional || view.isControl) return null;
    return marks.get(view.producerId)?.find(({ offset }) => offset > view.lastOffset)?.end ?? null;
  };
}
