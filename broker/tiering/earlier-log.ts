// The leader epochs and the producers' state with which a follower starts its log after the records in remote storage.
// They come from the last segment there, as in Kafka. If that cannot be read, they come from the leader.
import { DiskError, type Logger } from "@blumfeld/core/base";
import {
  decodeLeaderEpochs,
  encodeLeaderEpochs,
  type LeaderEpochEntry,
  earlierLogOf as localEarlierLog,
  type PartitionLog,
} from "@blumfeld/core/log";
import { type Offset, offsetOf } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import {
  type RemoteSegment,
  type RemoteSegments,
  type RemoteStorage,
  RemoteStorageError,
  remoteKey,
} from "@blumfeld/core/tiering";
import type { Partition } from "../partition/partition.ts";
import type { RemoteEarlierLog } from "../partition/partition-remote.ts";
import type { PeerAddress, Peers } from "../peers/peers.ts";
import { remoteIndexFileBytesMax } from "./remote-files.ts";
import type { RemoteLogMetadata } from "./remote-log-metadata.ts";

const requestMsMax = 10_000;

export interface EarlierLogParts {
  readonly nodeId: number;
  readonly storage: RemoteStorage;
  readonly metadata: Pick<RemoteLogMetadata, "segmentsOf">;
  readonly peers: Peers;
  readonly addressOf: (brokerId: number) => PeerAddress | null;
  readonly logger: Logger;
}

export async function earlierLogOf(
  parts: EarlierLogParts,
  partition: Partition,
  leaderLocalStart: Offset,
): Promise<RemoteEarlierLog> {
  const { logger, metadata } = parts;
  const remote = metadata.segmentsOf(partition.topicId, partition.index);
  if (remote === null) throw new RemoteStorageError("the metadata of remote storage has not been read yet");
  const last = latestWith(remote, leaderLocalStart - 1);
  if (last === null) {
    // The leader may have no earlier records at all. If it only names an offset that was just copied, the metadata is late.
    const told = await askLeader(parts, partition);
    if (told !== null && told.endOffset >= leaderLocalStart) return told;
    throw new RemoteStorageError(`remote storage has no segment with offset ${leaderLocalStart - 1}`);
  }
  const [checkpoint, producers] = await Promise.all([
    readOrError(parts, remoteKey(last, ".leader-epoch-checkpoint")),
    readOrError(parts, remoteKey(last, ".snapshot")),
  ]);
  if (Buffer.isBuffer(checkpoint) && Buffer.isBuffer(producers))
    return after(last, remote, decodeLeaderEpochs(checkpoint), producers);
  const errors = [checkpoint, producers].filter((file) => file instanceof RemoteStorageError);
  const fields = { partition: partition.name, error: errors[0]?.message };
  const told = await askLeader(parts, partition);
  if (told !== null) {
    logger.warn(fields, "the replica takes its state from the leader, because remote storage does not give it");
    return told;
  }
  const failure = errors.find(({ isMissing }) => !isMissing);
  if (failure !== undefined) throw failure;
  logger.warn(
    fields,
    "the replica starts with an incomplete state, because neither remote storage nor the leader gives it",
  );
  const epochs = Buffer.isBuffer(checkpoint) ? decodeLeaderEpochs(checkpoint) : epochsUpTo(last, remote);
  return after(last, remote, epochs, Buffer.isBuffer(producers) ? producers : null);
}

/** The leader's side: Blumfeld's own tags in its response to OffsetForLeaderEpoch. */
export function earlierLogFields(log: PartitionLog) {
  try {
    const earlier = localEarlierLog(log);
    return {
      localStartOffset: log.localLogStartOffset,
      logStartOffset: log.logStartOffset,
      leaderEpochs: encodeLeaderEpochs(earlier?.epochs ?? []),
      producerSnapshot: earlier?.producers ?? null,
    };
  } catch (error) {
    if (error instanceof DiskError) return { errorCode: ErrorCode.KAFKA_STORAGE_ERROR };
    throw error;
  }
}

/** Null if the leader does not know the tags, as Apache Kafka's brokers do not. */
async function askLeader(parts: EarlierLogParts, partition: Partition): Promise<RemoteEarlierLog | null> {
  const { index, leaderEpoch, leaderId, topic } = partition;
  const address = parts.addressOf(leaderId);
  if (address === null) throw new Error(`${partition.name} has no leader`);
  const asked = { partition: index, currentLeaderEpoch: leaderEpoch, leaderEpoch, wantsEarlierLog: true };
  const request = { replicaId: parts.nodeId, topics: [{ topic, partitions: [asked] }] };
  const options = { timeoutMs: requestMsMax, lane: "earlier-log" };
  const response = await parts.peers.request(address, ApiKey.OffsetForLeaderEpoch, request, options);
  const told = response.topics[0]?.partitions[0];
  if (told?.errorCode !== ErrorCode.NONE) {
    const { name } = errorOf(told?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
    throw new Error(`broker ${leaderId} did not give the state of ${partition.name}: ${name}`);
  }
  if (told.leaderEpochs === null) return null;
  const earlier = {
    logStartOffset: offsetOf(Number(told.logStartOffset)),
    epochs: decodeLeaderEpochs(told.leaderEpochs),
    // The response's memory is reused after this turn.
    producers: told.producerSnapshot && Buffer.from(told.producerSnapshot),
  };
  return { earlier, endOffset: offsetOf(Number(told.localStartOffset)) };
}

function readOrError({ storage }: EarlierLogParts, key: string): Promise<Buffer | RemoteStorageError> {
  return storage.readWhole(key, remoteIndexFileBytesMax).catch((error: unknown) => {
    if (error instanceof RemoteStorageError) return error;
    throw error;
  });
}

function after(
  last: RemoteSegment,
  remote: RemoteSegments,
  epochs: readonly LeaderEpochEntry[],
  producers: Buffer | null,
): RemoteEarlierLog {
  // The follower's log starts at the first offset that remote storage has for these leader epochs. If the leader's log
  // starts later by now, because older segments were deleted, the follower learns this from the leader's next responses.
  const logStartOffset = remote.firstOffset(epochs[0]?.startOffset ?? 0, epochs) ?? last.startOffset;
  return { endOffset: last.endOffset, earlier: { logStartOffset, epochs, producers } };
}

/** The leader epochs up to a segment's end, from the metadata of this segment and those before it. */
function epochsUpTo(last: RemoteSegment, remote: RemoteSegments): LeaderEpochEntry[] {
  let epochs = [...last.epochs];
  for (
    let one = latestWith(remote, last.startOffset - 1);
    one !== null;
    one = latestWith(remote, one.startOffset - 1)
  ) {
    const [first] = epochs;
    const earlier = one.epochs.filter(({ startOffset }) => startOffset < (first?.startOffset ?? 0));
    const latest = earlier.at(-1);
    // A later epoch before an earlier one belongs to another history, which an unclean election has ended.
    if (first === undefined || latest === undefined || latest.epoch > first.epoch) break;
    epochs = [...earlier, ...epochs.slice(latest.epoch === first.epoch ? 1 : 0)];
  }
  return epochs;
}

/**
 * Finds the remote segment that has this offset. If several have it, takes the one with the latest leader epoch. This may
 * be the wrong one, because the leader's own log may have another epoch at this offset. The leader's response to the
 * follower's next fetch then says so (KIP-595).
 */
function latestWith(remote: RemoteSegments, offset: number): RemoteSegment | null {
  const epochOf = ({ epochs }: RemoteSegment): number => epochs.at(-1)?.epoch ?? -1;
  let latest: RemoteSegment | null = null;
  for (const segment of remote.all()) {
    if (segment.state !== "copied" || segment.startOffset > offset || segment.endOffset <= offset) continue;
    if (latest === null || epochOf(segment) > epochOf(latest)) latest = segment;
  }
  return latest;
}
