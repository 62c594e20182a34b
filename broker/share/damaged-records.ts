// Keeps damaged batches out of share fetches. Their offsets would go into the group's state, and members would reject
// records that a repair brings back.
import type { Logger } from "@blumfeld/core/base";
import { soundBytes } from "@blumfeld/core/log";
import { ErrorCode } from "@blumfeld/core/protocol";
import { soundRecords } from "../base/sound-records.ts";
import type { FetchItem } from "../fetch/fetch-item.ts";
import { failRead } from "../fetch/fetch-read.ts";

/** Cuts the records that were read before the first damaged batch. Refuses the item if none are left. */
export function dropDamage(fetch: FetchItem, logger: Logger): void {
  const { fetchOffset, partition, records, slice } = fetch;
  const log = partition?.log;
  if (records === null || slice === null || log == null) return;
  const isRemote = fetchOffset < log.localLogStartOffset;
  try {
    fetch.records = isRemote
      ? soundRecords(records, fetchOffset, log.highWatermark).records
      : records.subarray(0, soundBytes(log, slice, records));
    if (fetch.records.length === 0) fetch.refuse(isRemote ? ErrorCode.CORRUPT_MESSAGE : ErrorCode.KAFKA_STORAGE_ERROR);
  } catch (error) {
    failRead(fetch, error, logger);
  }
}
