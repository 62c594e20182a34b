// The error that a reader gets from a replica whose read has failed.
import type { DiskError } from "@blumfeld/core/base";
import { DamagedSegment, readErrorCode } from "@blumfeld/core/log";
import { ErrorCode } from "@blumfeld/core/protocol";
import type { Partition } from "../partition/partition.ts";
import { holds } from "./sound-batches.ts";

/** Whether the read has met damage of which another replica or the bucket may have a sound copy. */
export function awaitsRepair({ log, lostRanges, replicas }: Partition, error: DiskError): boolean {
  if (!(error instanceof DamagedSegment)) return false;
  // The error names the start of the hole, which DeleteRecords may have passed.
  const offset = Math.max(error.offset, log?.logStartOffset ?? 0);
  return (replicas.length > 1 || log?.isTiered === true) && !lostRanges.some((range) => holds(range, offset));
}

/** Clients retry after KAFKA_STORAGE_ERROR, and look for the new leader. CORRUPT_MESSAGE reaches the application. */
export function replicaErrorCode(partition: Partition, error: DiskError): ErrorCode {
  return awaitsRepair(partition, error) ? ErrorCode.KAFKA_STORAGE_ERROR : readErrorCode(error);
}
