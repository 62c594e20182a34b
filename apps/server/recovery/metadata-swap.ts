// Replaces a node's metadata folder, and keeps the old one. A mark names the kept folder until the new one is complete.
// While the mark exists, the node does not start, and a repeated recovery reads the kept folder.
import type { Disk, Random } from "@blumfeld/core/base";
import { parsePartitionFolder, suffixedFolderName } from "@blumfeld/core/log";
import { clusterMetadataTopic, partitionIndexOf } from "@blumfeld/core/model";
import { metadataLogFolder } from "@blumfeld/core/quorum";
import { StartRefused } from "../base/start-refused.ts";

const markOf = (directory: string): string => `${directory}/recovery-unfinished`;

export function refuseUnfinishedRecovery(disk: Disk, directory: string): void {
  if (disk.status(markOf(directory)) === null) return;
  const message = `a recovery of ${directory} was interrupted`;
  throw new StartRefused("directory-foreign", message, "run the same `blum cluster recover` again");
}

function markedFolder(disk: Disk, directory: string): string | null {
  const mark = markOf(directory);
  return disk.status(mark) === null ? null : `${directory}/${disk.readFile(mark)}`;
}

/** The folder with the metadata that the node last ran with. It may be missing. */
export function metadataFolderIn(disk: Disk, directory: string): string {
  const kept = markedFolder(disk, directory);
  return kept !== null && disk.status(kept) !== null ? kept : `${directory}/${metadataLogFolder}`;
}

/** The folders that earlier recoveries have kept, newest first. */
export function keptMetadataFolders(disk: Disk, directory: string): string[] {
  if (disk.status(directory) === null) return [];
  const isKept = ({ name }: { name: string }): boolean =>
    name !== metadataLogFolder && parsePartitionFolder(name)?.topicPartition.topic === clusterMetadataTopic;
  const paths = disk
    .listDirectory(directory)
    .filter(isKept)
    .map(({ name }) => `${directory}/${name}`);
  return paths.sort((one, other) => disk.status(other)!.modifiedMs - disk.status(one)!.modifiedMs);
}

/** Leaves the metadata folder empty, and returns the path of the kept one. */
export function beginSwap(disk: Disk, random: Random, directory: string): string {
  const live = `${directory}/${metadataLogFolder}`;
  if (markedFolder(disk, directory) === null) {
    // Apache Kafka refuses a log directory with a folder that is not named like a partition's.
    const name = suffixedFolderName({ topic: clusterMetadataTopic, partition: partitionIndexOf(0) }, "stray", random);
    disk.writeFileAtomic(markOf(directory), Buffer.from(name));
  }
  const kept = markedFolder(disk, directory)!;
  if (disk.status(kept) === null) {
    disk.makeDirectory(live);
    disk.rename(live, kept);
  }
  disk.makeDirectory(live);
  disk.syncDirectory(directory);
  for (const { name } of disk.listDirectory(live)) disk.removeFile(`${live}/${name}`);
  disk.syncDirectory(live);
  return kept;
}

export function finishSwap(disk: Disk, directory: string): void {
  disk.removeFile(markOf(directory));
  disk.syncDirectory(directory);
}
