// Reads verified batches from remote storage, with which a damaged local segment is repaired.
import { mebibyte } from "@blumfeld/core/base";
import { DamagedSegment } from "@blumfeld/core/log";
import { batchHeaderBytes, offsetOf, storedSizeAt } from "@blumfeld/core/model";
import { bytesAt, findBatch, type RemoteSegment, RemoteStorageError } from "@blumfeld/core/tiering";
import { soundRecords } from "../base/sound-records.ts";
import type { Partition } from "../partition/partition.ts";
import type { RemoteFiles } from "./remote-files.ts";
import type { RemoteLogMetadata } from "./remote-log-metadata.ts";

interface CopyParts {
  readonly files: Pick<RemoteFiles, "run">;
  readonly metadata: Pick<RemoteLogMetadata, "segmentsOf">;
}

/** See `PartitionRemote.copiedBatches`. */
export async function* copiedBatches(
  { files, metadata }: CopyParts,
  { index, log, name, topicId }: Partition,
  from: number,
  upTo: number,
): AsyncGenerator<Buffer> {
  if (log === null) return;
  const remote = metadata.segmentsOf(topicId, index);
  if (remote === null) throw new RemoteStorageError(`the list of the remote segments of ${name} is not read yet`);
  try {
    for (let next = from; next < upTo;) {
      const place = remote.find(offsetOf(next), log.leaderEpochs);
      if (place === null || place.segment.isSkipped === true) return;
      if (!(yield* segmentBatches(files, place, next, upTo))) return;
      next = place.endOffset;
    }
  } catch (error) {
    const isLost = error instanceof DamagedSegment || (error instanceof RemoteStorageError && error.isMissing);
    if (!isLost) throw error;
  }
}

/** From `endOffset` on, the segment has the records of another leader. Returns false if it has met damage. */
async function* segmentBatches(
  files: CopyParts["files"],
  { endOffset, segment }: { readonly segment: RemoteSegment; readonly endOffset: number },
  from: number,
  upTo: number,
): AsyncGenerator<Buffer, boolean> {
  const first = await files.run(findBatch(segment, from));
  if (first === null) return false;
  const foreign = endOffset < segment.endOffset ? await files.run(findBatch(segment, endOffset)) : null;
  const end = foreign?.position ?? segment.sizeBytes;
  let next = from;
  for (let position = first.position; position < end && next < upTo;) {
    const batchBytes = storedSizeAt(await files.run(bytesAt(segment, position, batchHeaderBytes)), 0);
    if (position + batchBytes > end) return false;
    // The next header confirms the offset of a large batch.
    const length = Math.min(Math.max(mebibyte, batchBytes + batchHeaderBytes), end - position);
    const bytes = await files.run(bytesAt(segment, position, length));
    const { isDamaged, nextOffset, records } = soundRecords(bytes, next, endOffset);
    if (records.length === 0) return false;
    yield records;
    if (isDamaged) return false;
    position += records.length;
    next = nextOffset;
  }
  return true;
}
