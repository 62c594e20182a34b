// Answers FetchSnapshot v0–1 (KIP-630): one piece of a metadata snapshot, from any position. Never sends the bootstrap snapshot, which a node writes when its
// directory is formatted: the records of that snapshot are in the log too.
import { within } from "../../base/index.ts";
import { clusterMetadataTopic } from "../../model/index.ts";
import { ErrorCode, type FetchSnapshotRequest, type FetchSnapshotResponseInit } from "../../protocol/index.ts";
import type { SnapshotId } from "../base/metadata-quorum.ts";
import { bootstrapSnapshotId, quorumFetchBytesMax } from "../base/replicated-log.ts";
import { snapshotFileName } from "../base/snapshot-id.ts";
import type { QuorumCore } from "../quorum-core.ts";
import { Leader } from "../roles/leader.ts";
import { clusterProblem, leaderEndpoints, leaderProblem } from "./peer-answers.ts";
import type { PeerContext } from "./peer-context.ts";

/** The first version of FetchSnapshot whose responses contain the leader's address. */
const endpointsVersion = 1;

type TopicRequest = FetchSnapshotRequest["topics"][number];
type PartitionRequest = TopicRequest["partitions"][number];
type PartitionAnswer = FetchSnapshotResponseInit["topics"][number]["partitions"][number];

export async function onFetchSnapshot(
  core: QuorumCore,
  request: FetchSnapshotRequest,
  context: PeerContext,
): Promise<FetchSnapshotResponseInit> {
  const [topic] = request.topics;
  const asked = topic?.partitions[0];
  const problem =
    clusterProblem(core.clusterId, request.clusterId) ??
    (request.topics.length !== 1 || topic!.partitions.length !== 1 ? ErrorCode.INVALID_REQUEST : null);
  if (problem !== null) return { throttleTimeMs: 0, errorCode: problem, topics: [], nodeEndpoints: [] };
  const stranger = core.guard.refusalOf(request, asked!.currentLeaderEpoch);
  if (stranger !== null) return { throttleTimeMs: 0, topics: [], nodeEndpoints: [], ...stranger };
  const { role } = core;
  if (role instanceof Leader) role.onSnapshotFetch({ id: request.replicaId, directoryId: asked!.replicaDirectoryId });
  const partition = await answerOf(core, topic!, asked!, request.maxBytes);
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    topics: [{ name: topic!.name, partitions: [partition] }],
    nodeEndpoints: context.apiVersion < endpointsVersion ? [] : leaderEndpoints(core, context.listenerName),
  };
}

async function answerOf(
  core: QuorumCore,
  { name }: TopicRequest,
  asked: PartitionRequest,
  bytesMax: number,
): Promise<PartitionAnswer> {
  const { disk, log } = { disk: core.options.disk, log: core.log };
  const { epoch, leaderId } = core.leader;
  const none = { snapshotId: { endOffset: 0, epoch: 0 }, size: 0, position: 0, unalignedRecords: Buffer.alloc(0) };
  const currentLeader = { leaderId, leaderEpoch: epoch };
  const refused = (errorCode: ErrorCode): PartitionAnswer => ({
    ...none,
    index: asked.partition,
    errorCode,
    currentLeader,
  });
  if (name !== clusterMetadataTopic || asked.partition !== 0) return refused(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const problem = leaderProblem(core, asked.currentLeaderEpoch);
  if (problem !== null) return refused(problem);
  const id: SnapshotId = { endOffset: Number(asked.snapshotId.endOffset), epoch: asked.snapshotId.epoch };
  const isBootstrap = id.endOffset === bootstrapSnapshotId.endOffset && id.epoch === bootstrapSnapshotId.epoch;
  const path = `${log.path}/${snapshotFileName(id)}`;
  if (!isBootstrap && core.keeper.has(id) && Number(asked.position) === 0 && !(await mayBeSound(core, id)))
    return refused(ErrorCode.SNAPSHOT_NOT_FOUND);
  // The thread pool may be removing the file of a snapshot that is no longer kept.
  const isHere = !isBootstrap && core.keeper.has(id) && disk.status(path) !== null;
  if (!isHere) return refused(ErrorCode.SNAPSHOT_NOT_FOUND);
  const file = disk.open(path, "read");
  try {
    const size = file.sizeBytes();
    const position = Number(asked.position);
    if (position < 0 || position >= size) return refused(ErrorCode.POSITION_OUT_OF_RANGE);
    const length = Math.max(0, Math.min(bytesMax, quorumFetchBytesMax, size - position));
    const bytes = Buffer.allocUnsafeSlow(length);
    const count = await file.readAsync(bytes, position);
    return {
      index: 0,
      errorCode: ErrorCode.NONE,
      snapshotId: id,
      currentLeader,
      size,
      position,
      unalignedRecords: bytes.subarray(0, count),
    };
  } finally {
    file.close();
  }
}

/** The check of a large snapshot goes on beside its download, so that the request does not time out. */
async function mayBeSound({ options, scrubber, settings }: QuorumCore, id: SnapshotId): Promise<boolean> {
  return (await within(options.timers, settings.requestTimeoutMs / 4, scrubber.checkSnapshot(id))) !== false;
}
