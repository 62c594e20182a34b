// Lists the partitions' folders of a stopped node, with where each log ends. Reads only the ends of the logs, and
// changes no file.
import { type Disk, type DiskFile, mebibyte, sum, type Uuid } from "@blumfeld/core/base";
import {
  decodePartitionMetadata,
  fileNameOffset,
  fileSuffix,
  parsePartitionFolder,
  partitionFile,
} from "@blumfeld/core/log";
import { decodeProducerSnapshotEntries, type ScannedBatch, scanSegment } from "@blumfeld/core/log/inspect";
import { clusterMetadataTopic, originalProducerId } from "@blumfeld/core/model";

export interface FoundFolder {
  readonly directory: string;
  readonly name: string;
  readonly topic: string;
  readonly partition: number;
  readonly topicId: Uuid | null;
  readonly isStray: boolean;
  readonly sizeBytes: number;
  readonly endOffset: number;
  /** Both are -1 if the log shows none. */
  readonly lastEpoch: number;
  readonly producerIdMax: number;
}

const tailBytes = 2 * mebibyte;

export const pathOf = ({ directory, name }: FoundFolder): string => `${directory}/${name}`;

/** The better of two copies comes first: the one in use, then the one with the later epoch, then the longer one. */
export function findFolders(disk: Disk, directories: readonly string[]): FoundFolder[] {
  const found: FoundFolder[] = [];
  for (const directory of directories) {
    for (const { isDirectory, name } of disk.listDirectory(directory)) {
      const parsed = isDirectory ? parsePartitionFolder(name) : null;
      if (parsed?.state !== "live" && parsed?.state !== "stray") continue;
      if (parsed.topicPartition.topic === clusterMetadataTopic) continue;
      const log = describeLog(disk, `${directory}/${name}`);
      if (log !== null)
        found.push({ ...parsed.topicPartition, ...log, directory, name, isStray: parsed.state === "stray" });
    }
  }
  return found.sort(
    (one, other) =>
      Number(one.isStray) - Number(other.isStray) || other.lastEpoch - one.lastEpoch || other.endOffset - one.endOffset,
  );
}

/** The names of the files that are named by an offset, in its order. */
export function filesEndingWith(disk: Disk, folder: string, suffix: string): string[] {
  const names = disk.listDirectory(folder).map(({ name }) => name);
  return names.filter((name) => name.endsWith(suffix) && fileNameOffset(name) !== null).sort();
}

export function topicIdIn(disk: Disk, folder: string): Uuid | null {
  const path = `${folder}/${partitionFile.metadata}`;
  return disk.status(path) === null ? null : decodePartitionMetadata(disk.readFile(path));
}

/** Null if the folder belongs to another program. */
function describeLog(disk: Disk, folder: string) {
  const segments = filesEndingWith(disk, folder, fileSuffix.log);
  const topicId = topicIdIn(disk, folder);
  if (segments.length === 0 && topicId === null) return null;
  let batches: readonly ScannedBatch[] = [];
  for (const name of segments.toReversed()) if (batches.length === 0) batches = lastBatches(disk, `${folder}/${name}`);
  const producers = filesEndingWith(disk, folder, fileSuffix.producerSnapshot)
    .slice(-1)
    .flatMap((name) => decodeProducerSnapshotEntries(disk.readFile(`${folder}/${name}`)) ?? []);
  return {
    topicId,
    sizeBytes: sum(segments, (name) => disk.status(`${folder}/${name}`)!.sizeBytes),
    endOffset: Math.max((batches.at(-1)?.lastOffset ?? -1) + 1, fileNameOffset(segments.at(-1) ?? "") ?? 0),
    lastEpoch: batches.at(-1)?.leaderEpoch ?? -1,
    // A standby stores the ids of copied batches in a range from which no producer may get one.
    producerIdMax: [...producers, ...batches].reduce(
      (max, { producerId }) => Math.max(max, originalProducerId(producerId)),
      -1,
    ),
  };
}

function lastBatches(disk: Disk, path: string): readonly ScannedBatch[] {
  const file = disk.open(path, "read");
  try {
    const start = Math.max(0, file.sizeBytes() - tailBytes);
    const tail: Pick<DiskFile, "read" | "sizeBytes"> = {
      sizeBytes: () => file.sizeBytes() - start,
      read: (bytes, position) => file.read(bytes, start + position),
    };
    const { batches, damaged } = scanSegment(tail as DiskFile);
    // The tail begins inside a batch, whose values may look like batches. Only a real one ends with the file.
    return damaged.at(-1)?.isTail === true ? scanSegment(file).batches : batches;
  } finally {
    file.close();
  }
}
