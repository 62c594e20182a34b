// Answers Fetch v12–18 of the metadata log (KIP-595) for brokers and other controllers. As in Kafka, a request has only one partition and no fetch session.
// Replicas read uncommitted records too, because a record is committed only once a majority has it. From v17 on, a request also has the replica's directory id,
// and from v18 on its high watermark (KIP-1166). A fetch that finds nothing waits until the log end, the high watermark or the leader changes, or its maximum
// wait is over. `onFetch` returns null if the client has disconnected.
import { uuidMetadataTopic, uuidZero } from "../../base/index.ts";
import { clusterMetadataTopic } from "../../model/index.ts";
import { ErrorCode, type FetchRequest, type FetchResponseInit } from "../../protocol/index.ts";
import type { Lineage } from "../base/lineage.ts";
import { checkPosition, quorumFetchBytesMax } from "../base/replicated-log.ts";
import { lineageOf } from "../history/history-guard.ts";
import type { QuorumCore } from "../quorum-core.ts";
import { Leader } from "../roles/leader.ts";
import { clusterProblem, leaderEndpoints, leaderProblem } from "./peer-answers.ts";
import type { PeerContext } from "./peer-context.ts";

/** The first version of Fetch whose responses contain the leader's address. */
const leaderEndpointVersion = 17;
/** The maximum time that a fetch waits, whatever the request asks for. */
export const controllerFetchWaitMsMax = 5 * 60 * 1000;

type Partition = FetchRequest["topics"][number]["partitions"][number];
type PartitionAnswer = FetchResponseInit["responses"][number]["partitions"][number];

export async function onFetch(
  core: QuorumCore,
  request: FetchRequest,
  context: PeerContext,
): Promise<FetchResponseInit | null> {
  const cluster = clusterProblem(core.clusterId, request.clusterId);
  if (cluster !== null) return refusal(cluster);
  const partition = onlyPartition(request);
  if (partition === undefined) return refusal(ErrorCode.INVALID_REQUEST);
  const stranger = core.guard.refusalOf(request, partition.currentLeaderEpoch);
  if (stranger !== null) return { ...refusal(stranger.errorCode), ...stranger };
  // Apache Kafka and earlier releases send no lineage. Without a high watermark, the field has the largest value.
  if (partition.highWatermark > 0n && partition.highWatermark <= partition.fetchOffset) core.guard.onFounded();
  const fetch = new QuorumFetch(core, request, context, partition);
  const now = await fetch.answer(context.nowMs);
  if (fetch.isWorthAnswering(now)) return fetch.response(now);
  await fetch.wait();
  // Do not answer a replica that has disconnected while its fetch waited: `fetch.answer` would note that the replica is alive.
  if (context.isOpen?.() === false) return null;
  return fetch.response(await fetch.answer(core.options.clock.wallMs()));
}

function refusal(errorCode: ErrorCode): FetchResponseInit {
  return { throttleTimeMs: 0, errorCode, responses: [], nodeEndpoints: [] };
}

function onlyPartition(request: FetchRequest): Partition | undefined {
  const [topic, ...others] = request.topics;
  if (topic === undefined || others.length > 0 || topic.topicId !== uuidMetadataTopic) return undefined;
  const [first] = topic.partitions;
  return topic.partitions.length === 1 && first!.partition === 0 ? first : undefined;
}

class QuorumFetch {
  private readonly core: QuorumCore;
  private readonly request: FetchRequest;
  private readonly context: PeerContext;
  private readonly partition: Partition;
  private readonly lineage: Lineage;

  constructor(core: QuorumCore, request: FetchRequest, context: PeerContext, partition: Partition) {
    this.core = core;
    this.request = request;
    this.context = context;
    this.partition = partition;
    this.lineage = lineageOf(request);
  }

  async answer(nowMs: number): Promise<PartitionAnswer> {
    const { currentLeaderEpoch, fetchOffset, lastFetchedEpoch } = this.partition;
    const offset = Number(fetchOffset);
    if (this.request.maxWaitMs < 0 || offset < 0 || lastFetchedEpoch < 0 || currentLeaderEpoch < 0) {
      return this.empty(ErrorCode.INVALID_REQUEST);
    }
    const { core } = this;
    const problem = leaderProblem(core, currentLeaderEpoch);
    if (problem !== null) return this.refused(problem, offset);
    // A voter that forgot its vote has let an epoch have two leaders. The replica's records of it are not committed.
    const twin = this.lineage.firstTwin(core.lineage);
    if (twin !== undefined) {
      const epoch = this.lineage.spanAt(twin.startOffset - 1)?.epoch ?? 0;
      return { ...this.empty(ErrorCode.NONE), divergingEpoch: { epoch, endOffset: twin.startOffset } };
    }
    const answer = await this.found(offset, lastFetchedEpoch, nowMs);
    // Check again that this node leads in this epoch. If it lost the leadership during the read, it may have truncated its log, and the read may have returned
    // records of the new leader.
    const changed = leaderProblem(core, currentLeaderEpoch);
    return changed === null ? answer : this.empty(changed);
  }

  private async found(offset: number, lastFetchedEpoch: number, nowMs: number): Promise<PartitionAnswer> {
    const { core } = this;
    const { earliest, latest } = core.keeper;
    const position = checkPosition(core.log, { earliest, latest }, offset, lastFetchedEpoch);
    if (position.kind === "valid") core.run(() => this.note(offset, nowMs));
    const highWatermark = core.role instanceof Leader ? core.role.highWatermarkForReaders : -1;
    const answer = { ...this.empty(ErrorCode.NONE), highWatermark };
    switch (position.kind) {
      case "diverging":
        return { ...answer, divergingEpoch: { epoch: position.epoch, endOffset: position.endOffset } };
      case "snapshot":
        return { ...answer, snapshotId: position.id };
      case "valid":
        return { ...answer, records: await this.recordsFrom(offset) };
    }
  }

  private async recordsFrom(offset: number): Promise<Buffer> {
    const { scrubber, tail } = this.core;
    const inMemory = tail.read(offset, this.bytesMax);
    return inMemory === null ? (await scrubber.read(offset, this.bytesMax)).bytes : Buffer.concat(inMemory);
  }

  /** A replica that has lost committed records gets them along with the error, and verifies them itself (`mendLog`). */
  private async refused(errorCode: ErrorCode, offset: number): Promise<PartitionAnswer> {
    const { isRunning, log } = this.core;
    const canHelp =
      isRunning && offset >= log.logStartOffset && offset < Math.min(this.lineage.committedEnd, log.logEndOffset);
    const records = canHelp ? await this.recordsFrom(offset) : Buffer.alloc(0);
    return { ...this.empty(errorCode), records };
  }

  private note(offset: number, nowMs: number): void {
    const { replicaId, replicaState } = this.request;
    const id = replicaState.replicaId >= 0 ? replicaState.replicaId : replicaId;
    const { role } = this.core;
    if (role instanceof Leader) role.onFetch({ id, directoryId: this.partition.replicaDirectoryId }, offset, nowMs);
  }

  private get bytesMax(): number {
    // Before Kafka 4.3, replicas send no limit for the partition. Only the limit for the whole response then applies.
    const { partitionMaxBytes } = this.partition;
    const asked = partitionMaxBytes > 0 ? Math.min(partitionMaxBytes, this.request.maxBytes) : this.request.maxBytes;
    return Math.max(0, Math.min(asked, quorumFetchBytesMax));
  }

  private empty(errorCode: ErrorCode): PartitionAnswer {
    const { leader, log } = this.core;
    const currentLeader = { leaderId: leader.leaderId, leaderEpoch: leader.epoch };
    return {
      partitionIndex: 0,
      errorCode,
      highWatermark: -1,
      logStartOffset: log.logStartOffset,
      currentLeader,
      records: Buffer.alloc(0),
      abortedTransactions: [],
    };
  }

  isWorthAnswering(answer: PartitionAnswer): boolean {
    if (answer.errorCode !== ErrorCode.NONE || this.request.maxWaitMs === 0) return true;
    if (answer.divergingEpoch !== undefined || answer.snapshotId !== undefined) return true;
    if ((answer.records as Buffer).length > 0) return true;
    // If the high watermark has risen since the replica's last fetch (KIP-1166), the response is sent at once, so that the replica learns which records are
    // committed.
    return BigInt(answer.highWatermark) > BigInt(this.partition.highWatermark);
  }

  /** Resolves when the log end, the high watermark or the leader has changed, the maximum wait is over, or the client has disconnected. */
  wait(): Promise<void> {
    const { core } = this;
    const { whenClosed } = this.context;
    return new Promise((resolve) => {
      const end = (): void => {
        forgetLog();
        forgetConnection();
        timer.cancel();
        resolve();
      };
      const forgetLog = core.whenAdvanced(end);
      const forgetConnection = whenClosed?.(end) ?? (() => {});
      const timer = core.options.timers.after(Math.min(this.request.maxWaitMs, controllerFetchWaitMsMax), end);
    });
  }

  response(partition: PartitionAnswer): FetchResponseInit {
    const { apiVersion, listenerName } = this.context;
    const endpoints = apiVersion < leaderEndpointVersion ? [] : leaderEndpoints(this.core, listenerName);
    const topic = { topic: clusterMetadataTopic, topicId: this.request.topics[0]?.topicId ?? uuidZero };
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      responses: [{ ...topic, partitions: [partition] }],
      nodeEndpoints: endpoints.map((endpoint) => ({ ...endpoint, rack: null })),
    };
  }
}
