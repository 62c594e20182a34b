// Searches in remote storage outside of fetches: offsets by timestamp, and the end offset.
import type { TimestampedOffset } from "@blumfeld/core/log";
import type { Offset } from "@blumfeld/core/model";
import { findTimestamp, RemoteStorageError } from "@blumfeld/core/tiering";
import type { Partition } from "../partition/partition.ts";
import type { RemoteFiles } from "./remote-files.ts";
import type { RemoteLogMetadata } from "./remote-log-metadata.ts";

export interface RemoteLookUpsParts {
  readonly files: RemoteFiles;
  readonly metadata: RemoteLogMetadata;
}

export async function remoteOffsetForTimestamp(
  { files, metadata }: RemoteLookUpsParts,
  { index, log, topicId }: Partition,
  timestamp: number,
): Promise<TimestampedOffset | null> {
  const remote = metadata.segmentsOf(topicId, index);
  if (remote === null) throw new RemoteStorageError("the metadata of remote storage has not been read yet");
  if (log === null) return null;
  const { leaderEpochs, logStartOffset } = log;
  for (const segment of remote.chain(logStartOffset, leaderEpochs).segments) {
    if (segment.maxTimestampMs < timestamp || segment.isSkipped === true) continue;
    const found = await files.run(findTimestamp(segment, timestamp, logStartOffset));
    if (found !== null) return found;
  }
  return null;
}

export function remoteEnd({ metadata }: RemoteLookUpsParts, { index, log, topicId }: Partition): Offset | null {
  const remote = metadata.segmentsOf(topicId, index);
  if (remote === null || log === null) return null;
  const { endOffset, segments } = remote.chain(log.logStartOffset, log.leaderEpochs);
  return segments.length === 0 ? null : endOffset;
}
