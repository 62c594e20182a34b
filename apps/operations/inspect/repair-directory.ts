// Repairs a log directory as a broker's start would. Opens the log of each damaged partition as if the broker had crashed and had never flushed that log: this
// checks every batch, truncates the log at the first damaged one, and rebuilds indexes, leader epochs and producer state.
import type { Disk, Logger } from "@blumfeld/core/base";
import {
  checkpointBytesMax,
  decodeOffsetCheckpoint,
  directoryFile,
  encodeOffsetCheckpoint,
  fileSuffix,
  type LoadOptions,
  loadLog,
  logConfigDefaults,
  MalformedCheckpoint,
  parsePartitionFolder,
  standaloneEnvironment,
} from "@blumfeld/core/log";
import { clusterMetadataTopic, topicPartitionKey } from "@blumfeld/core/model";
import { commitMarkName } from "@blumfeld/core/quorum";
import { systemClock, systemRandom } from "@blumfeld/host/process";
import { committedLoss, type DirectoryCheck } from "./check-directory.ts";

export interface RepairedPartition {
  readonly name: string;
  readonly endOffset: number;
  readonly truncatedBytes: number;
}

/** Repairs the damage that `check` has found, and returns the repaired partitions. Throws DiskError if a file cannot be read or written. */
export function repairDirectory(disk: Disk, check: DirectoryCheck, logger: Logger): RepairedPartition[] {
  const environment = standaloneEnvironment({ disk, clock: systemClock, random: systemRandom, logger });
  const repaired: RepairedPartition[] = [];
  for (const { findings, folder, name } of check.partitions) {
    const topicPartition = parsePartitionFolder(name)?.topicPartition;
    if (topicPartition === undefined || findings.every(({ severity }) => severity === "note")) continue;
    const start = 0 as LoadOptions["recoveryPoint"];
    const { log, report } = loadLog(
      environment,
      { topicPartition, directory: check.path, folder },
      // Treat the topic as compacted, because it is unknown here whether it is. Compaction leaves gaps between offsets, so gaps do not count as damage.
      { ...logConfigDefaults, cleanupPolicy: { delete: true, compact: true } },
      {
        hadCleanShutdown: false,
        recoveryPoint: start,
        logStartOffset: start,
        highWatermark: start,
        truncatesAtDamage: true,
        isGapless: topicPartition.topic === clusterMetadataTopic,
      },
    );
    log.close();
    // The only controller would refuse to start. One with peers needs the mark, so that it votes with care.
    if (committedLoss(disk, folder, log.logEndOffset)?.hasPeers === false)
      disk.removeFile(`${folder}/${commitMarkName}`);
    repaired.push({ name, endOffset: log.logEndOffset, truncatedBytes: report.truncatedBytes });
  }
  const ends = new Map(check.partitions.map(({ endOffset, name }) => [name, endOffset]));
  for (const { endOffset, name } of repaired) ends.set(name, endOffset);
  mendCheckpoints(disk, check.path, ends);
  const path = `${check.path}/${directoryFile.cleanShutdown}`;
  // Remove the file that marks a clean shutdown, so that the next start checks the repaired logs again.
  if (repaired.length > 0 && disk.status(path) !== null) disk.removeFile(path);
  return repaired;
}

/** Lowers offsets in checkpoints that are beyond the end of their log. Deletes checkpoints that cannot be read, because a broker can start without them. */
function mendCheckpoints(disk: Disk, directory: string, ends: ReadonlyMap<string, number>): void {
  for (const name of [
    directoryFile.recoveryPoints,
    directoryFile.logStartOffsets,
    directoryFile.highWatermarks,
    directoryFile.cleanedOffsets,
  ]) {
    const path = `${directory}/${name}`;
    if (disk.status(path) === null) continue;
    try {
      const entries = decodeOffsetCheckpoint(disk.readFile(path, checkpointBytesMax));
      const mended = entries.map((entry) => {
        const end = ends.get(topicPartitionKey(entry.topicPartition.topic, entry.topicPartition.partition));
        return end === undefined || entry.offset <= end ? entry : { ...entry, offset: end as typeof entry.offset };
      });
      if (mended.every((entry, index) => entry === entries[index])) continue;
      // A start would take a change of one bit for damage, and use the sealed copy.
      if (disk.status(path + fileSuffix.sealed) !== null) disk.removeFile(path + fileSuffix.sealed);
      disk.writeFileAtomic(path, encodeOffsetCheckpoint(mended));
    } catch (error) {
      if (!(error instanceof MalformedCheckpoint)) throw error;
      disk.removeFile(path);
    }
  }
}
