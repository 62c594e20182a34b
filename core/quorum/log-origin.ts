// Tells whether the metadata log of a leader that compares no lineages (Apache Kafka, or an earlier release) has the
// same beginning as this node's. The first batches of a cluster that was founded twice differ, at least in their time.

import { iterateBatches, type Offset } from "../model/index.ts";
import { DeliberateStop } from "./base/deliberate-stop.ts";
import type { QuorumLog } from "./base/quorum-log.ts";
import { wholeBatches } from "./healing/sound-batches.ts";

/** Only a few small control batches come before the first metadata. */
const lookedBytesMax = 64 * 1024;

/**
 * The checksum of the log's first batch. Null if that is deleted, or may never have been committed. A controller writes
 * metadata only when its epoch's first record is committed, and with it all earlier ones.
 */
export function committedOrigin(log: QuorumLog): number | null {
  if (log.logStartOffset > 0 || log.logEndOffset === 0) return null;
  const slice = log.read(0 as Offset, { bytesMax: lookedBytesMax, upTo: log.logEndOffset, minOneBatch: true });
  if (slice.kind !== "slice") return null;
  const bytes = Buffer.alloc(slice.sizeBytes);
  const batches = [...iterateBatches(bytes, 0, slice.file.read(bytes, slice.position))];
  return batches.some(({ isControl }) => !isControl) ? batches[0]!.crc : null;
}

/** `records` is the leader's response to a fetch of offset 0. It is empty if the leader offers a snapshot instead. */
export function expectOrigin(origin: number, records: Buffer | null, leaderId: number, path: string): void {
  const [first] = wholeBatches(records ?? Buffer.alloc(0));
  if (first === undefined || first.baseOffset !== 0 || first.crc === origin) return;
  throw new DeliberateStop(
    `the metadata log of controller ${leaderId} has another beginning than ${path}, so controllers with empty disks ` +
      "have begun a new cluster with this cluster's id. This node keeps its data and stops. To continue the old " +
      "cluster, stop those controllers, empty their directories, and start them after one that has its old disk",
  );
}
