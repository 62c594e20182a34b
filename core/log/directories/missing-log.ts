// Gives the only replica of a partition its offsets back after its folder was lost, so that they are not used again.
import { loadLog } from "../log-loader.ts";
import type { PartitionLog } from "../partition-log.ts";
import type { StorageHealth } from "./storage-health.ts";

/** Returns `created`, or opens its folder anew, with the records that the last stop left as damaged ranges. */
export function withLostRecords(created: PartitionLog, { shortLogs }: StorageHealth): PartitionLog {
  const { config, directory, environment, folder, logEndOffset: zero, topicId, topicPartition } = created.forCleaner;
  const inventory = shortLogs.find(
    (short) => short.missing?.topicId === topicId && short.topicPartition.partition === topicPartition.partition,
  )?.missing;
  if (inventory === undefined) return created;
  created.release();
  const options = { hadCleanShutdown: true, recoveryPoint: zero, logStartOffset: zero, highWatermark: zero, inventory };
  const { log } = loadLog(environment, { topicPartition, directory, folder }, config, options);
  environment.disk.syncDirectory(folder);
  environment.disk.syncDirectory(directory);
  return log;
}
