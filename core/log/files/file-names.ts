// Kafka's names in a log directory: a folder for each partition, in it files named by the first offset they hold. Names only; touches no disk.
import type { DirectoryEntry, Random } from "../../base/index.ts";
import { type Offset, parseTopicPartition, type TopicPartition } from "../../model/index.ts";

export const fileSuffix = {
  log: ".log",
  offsetIndex: ".index",
  timeIndex: ".timeindex",
  transactionIndex: ".txnindex",
  producerSnapshot: ".snapshot",
  deleted: ".deleted",
  cleaned: ".cleaned",
  /** Blumfeld's own, for the new files of a repair. Every start treats them like those of a compaction. */
  repaired: ".repaired.cleaned",
  swap: ".swap",
  /** Blumfeld's own, for the copy of a checkpoint that has a checksum. */
  sealed: ".sealed",
} as const;

export const directoryFile = {
  recoveryPoints: "recovery-point-offset-checkpoint",
  logStartOffsets: "log-start-offset-checkpoint",
  highWatermarks: "replication-offset-checkpoint",
  cleanedOffsets: "cleaner-offset-checkpoint",
  cleanShutdown: ".kafka_cleanshutdown",
  lock: ".lock",
  /** Blumfeld's own. */
  reserve: "disk-reserve",
  inventory: "log-inventory",
} as const;

export const partitionFile = {
  leaderEpochs: "leader-epoch-checkpoint",
  metadata: "partition.metadata",
} as const;

/** Has a log's damaged ranges. Because of its suffix, Apache Kafka and earlier releases remove it before they change the log. */
export const damageFileName = "00000000000000000000.damage.deleted";
/** Says how far tombstones and markers were removed. It has that suffix for the same reason. */
export const removalsFileName = "00000000000000000000.removals.deleted";

/** Returns the name of a file that begins at `offset`. The offset has twenty digits, so that sorting by name sorts by offset. */
export function offsetFileName(offset: number, suffix: string): string {
  return `${String(offset).padStart(20, "0")}${suffix}`;
}

/** The offset in a file's name; null if the name does not begin with one. */
export function fileNameOffset(name: string): Offset | null {
  const dot = name.indexOf(".");
  const digits = dot < 0 ? name : name.slice(0, dot);
  if (!/^[0-9]{1,20}$/.test(digits)) return null;
  const offset = Number(digits);
  return Number.isSafeInteger(offset) ? (offset as Offset) : null;
}

export type PartitionFolderState = "live" | "delete" | "future" | "stray";

export interface PartitionFolder {
  readonly topicPartition: TopicPartition;
  readonly state: PartitionFolderState;
}

const folderNameCharactersMax = 255;
const suffixedFolder = /^(.+)-([0-9]+)\.([0-9a-f]{32})-(delete|future|stray)$/;

/** Returns the partition and the state that a folder's name stands for; null if it is not the name of a partition's folder. */
export function parsePartitionFolder(name: string): PartitionFolder | null {
  const suffixed = suffixedFolder.exec(name);
  if (suffixed !== null) {
    const topicPartition = parseTopicPartition(`${suffixed[1]}-${suffixed[2]}`);
    return topicPartition === null ? null : { topicPartition, state: suffixed[4] as PartitionFolderState };
  }
  if (/-(delete|future|stray)$/.test(name)) return null;
  const topicPartition = parseTopicPartition(name);
  return topicPartition === null ? null : { topicPartition, state: "live" };
}

const segmentFile = /^[0-9]{20}\./;

/** Whether a partition's folder may hold a file of this name: a segment's file with any suffix, or a file that `partitionFile` names, complete or temporary. */
export function isPartitionFile({ isDirectory, name }: DirectoryEntry): boolean {
  return !isDirectory && (segmentFile.test(name) || Object.values(partitionFile).some((file) => name.startsWith(file)));
}

/**
 * What a folder with a partition's name holds. "partition": only a partition's files. "empty": nothing. "mixed": a partition's files and others. "foreign":
 * only other files.
 */
export type FolderContent = "partition" | "empty" | "mixed" | "foreign";

/**
 * Returns what a folder contains whose name is that of a partition. The name alone proves nothing: the folder `node-1` may belong to partition 1 of the topic
 * `node`, or to a node of a cluster that was started in the same directory. In the second case the result is "foreign".
 */
export function contentOfFolder(entries: readonly DirectoryEntry[]): FolderContent {
  if (entries.length === 0) return "empty";
  const count = entries.filter(isPartitionFile).length;
  return count === 0 ? "foreign" : count === entries.length ? "partition" : "mixed";
}

/**
 * Returns a name for the folder of a partition that was deleted, is moving or is not wanted here: `<topic>-<partition>.<32 hex>-<state>`. The topic is
 * shortened if the name would be longer than file systems allow.
 */
export function suffixedFolderName(
  topicPartition: TopicPartition,
  state: Exclude<PartitionFolderState, "live">,
  random: Random,
): string {
  const end = `-${topicPartition.partition}.${random.bytes(16).toString("hex")}-${state}`;
  return topicPartition.topic.slice(0, folderNameCharactersMax - end.length) + end;
}
