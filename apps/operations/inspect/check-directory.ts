// Checks a whole log directory of Blumfeld or Apache Kafka without a running broker: which cluster and node it belongs to, its checkpoints, its partitions, and
// the metadata log with its snapshots. Reads only.
import { type Disk, DiskError } from "@blumfeld/core/base";
import {
  checkpointBytesMax,
  decodeOffsetCheckpoint,
  directoryFile,
  MalformedCheckpoint,
  parsePartitionFolder,
} from "@blumfeld/core/log";
import {
  checkInventory,
  checkPartition,
  type Finding,
  Findings,
  type PartitionCheck,
} from "@blumfeld/core/log/inspect";
import { clusterMetadataTopic, topicPartitionKey } from "@blumfeld/core/model";
import {
  commitMarkName,
  listSnapshots,
  metaPropertiesName,
  parseMetaProperties,
  quorumStateName,
  readCommitMark,
  readQuorumState,
  readSnapshot,
  SnapshotDamaged,
  snapshotFileName,
} from "@blumfeld/core/quorum";

export interface CheckedPartition extends PartitionCheck {
  readonly name: string;
  readonly folder: string;
  readonly findings: readonly Finding[];
}

export interface DirectoryCheck {
  readonly path: string;
  readonly clusterId: string | null;
  readonly nodeId: number | null;
  readonly hadCleanShutdown: boolean;
  readonly partitions: readonly CheckedPartition[];
  /** The ranges of offsets whose records are only in remote storage (KIP-405), by partition. This check does not read these records. */
  readonly elsewhere: readonly ElsewherePart[];
  readonly findings: readonly Finding[];
}

export interface ElsewherePart {
  readonly partition: string;
  readonly fromOffset: number;
  /** The partition's first offset in this directory. The offsets from `fromOffset` up to this one are only in remote storage. */
  readonly toOffset: number;
}

/** Checks the log directory at `path`. Throws DiskError if the directory cannot be listed. */
export function checkDirectory(
  disk: Disk,
  path: string,
  onProgress: (done: { readonly loaded: number; readonly total: number }) => void = () => {},
): DirectoryCheck {
  const found = new Findings();
  const entries = disk.listDirectory(path);
  const names = new Set(entries.map(({ name }) => name));
  const identity = checkIdentity(disk, path, names, found);
  const hadCleanShutdown = names.has(directoryFile.cleanShutdown);
  const folders = entries.filter(({ isDirectory }) => isDirectory).map(({ name }) => name);
  const partitions: CheckedPartition[] = [];
  for (const [index, name] of folders.sort().entries()) {
    onProgress({ loaded: index, total: folders.length });
    const parsed = parsePartitionFolder(name);
    const folder = `${path}/${name}`;
    if (parsed === null) {
      if (name !== "lost+found") found.add("note", folder, null, "not a partition's directory; a start ignores it");
      continue;
    }
    if (parsed.state !== "live") {
      const what = {
        delete: "waits for its deletion",
        future: "a replica that was being moved to this directory",
        stray: "a partition that did not belong to this broker",
      };
      found.add("note", folder, null, `the folder ${what[parsed.state]}`);
      continue;
    }
    const own = new Findings();
    const isMetadata = parsed.topicPartition.topic === clusterMetadataTopic;
    const options = { hadCleanShutdown: hadCleanShutdown && !isMetadata, isGapless: isMetadata };
    const checked = checkPartition(disk, folder, own, options);
    if (isMetadata) checkMetadata(disk, folder, checked.endOffset, own);
    partitions.push({ ...checked, name, folder, findings: own.list });
  }
  onProgress({ loaded: folders.length, total: folders.length });
  if (hadCleanShutdown) checkInventory(disk, path, found);
  checkCheckpoints(disk, path, names, partitions, found);
  const findings = [...found.list, ...partitions.flatMap((partition) => partition.findings)];
  const elsewhere = names.has(directoryFile.logStartOffsets) ? elsewhereOf(disk, path, partitions) : [];
  return { path, ...identity, hadCleanShutdown, partitions, elsewhere, findings };
}

function elsewhereOf(disk: Disk, path: string, partitions: readonly CheckedPartition[]): ElsewherePart[] {
  const starts = new Map(partitions.map(({ localStartOffset, name }) => [name, localStartOffset]));
  try {
    const bytes = disk.readFile(`${path}/${directoryFile.logStartOffsets}`, checkpointBytesMax);
    return [...decodeOffsetCheckpoint(bytes)].flatMap(({ offset, topicPartition }) => {
      const partition = topicPartitionKey(topicPartition.topic, topicPartition.partition);
      const toOffset = starts.get(partition) ?? 0;
      return offset < toOffset ? [{ partition, fromOffset: offset, toOffset }] : [];
    });
  } catch (error) {
    // The list of records that are only in remote storage stays empty if the checkpoint with the log start offsets cannot be read. Another check reports the
    // error.
    if (error instanceof MalformedCheckpoint || error instanceof DiskError) return [];
    throw error;
  }
}

function checkIdentity(
  disk: Disk,
  path: string,
  names: ReadonlySet<string>,
  found: Findings,
): { clusterId: string | null; nodeId: number | null } {
  const file = `${path}/${metaPropertiesName}`;
  const nobody = { clusterId: null, nodeId: null };
  if (!names.has(metaPropertiesName)) {
    found.add(
      "damage",
      file,
      null,
      "the file is missing, so a node does not accept this as a data directory",
      "which cluster and node the directory belongs to",
    );
    return nobody;
  }
  const outcome = parseMetaProperties(disk.readFile(file, 65_536));
  if (outcome.kind === "damaged") {
    found.add("damage", file, null, outcome.problem, "which cluster and node the directory belongs to");
    return nobody;
  }
  const { clusterId, nodeId } = outcome.properties;
  return { clusterId, nodeId };
}

function checkCheckpoints(
  disk: Disk,
  path: string,
  names: ReadonlySet<string>,
  partitions: readonly CheckedPartition[],
  found: Findings,
): void {
  const ends = new Map(partitions.map(({ name, endOffset }) => [name, endOffset]));
  const checkpoints = [
    [directoryFile.recoveryPoints, "the recovery point"],
    [directoryFile.logStartOffsets, "the log start offset"],
    [directoryFile.highWatermarks, "the high watermark"],
    [directoryFile.cleanedOffsets, "the offset up to which the log is compacted"],
  ] as const;
  for (const [name, what] of checkpoints) {
    if (!names.has(name)) continue;
    const file = `${path}/${name}`;
    try {
      const bytes = disk.readFile(file, checkpointBytesMax);
      // Apache Kafka creates these files empty, and fills each when it first has something to store.
      if (bytes.length === 0) continue;
      for (const { topicPartition, offset } of decodeOffsetCheckpoint(bytes)) {
        const key = topicPartitionKey(topicPartition.topic, topicPartition.partition);
        const end = ends.get(key);
        if (end === undefined) found.add("note", file, null, `${key} is listed, but has no directory`);
        else if (offset > end)
          found.add(
            name === directoryFile.recoveryPoints ? "damage" : "mendable",
            file,
            null,
            `${what} of ${key} is ${offset}, but its log ends at ${end}`,
            name === directoryFile.recoveryPoints
              ? `records of ${key} that were flushed: offsets ${end} to ${offset - 1}`
              : null,
          );
      }
    } catch (error) {
      if (error instanceof MalformedCheckpoint)
        found.add("mendable", file, null, `${error.message}; a start continues without it`);
      else if (error instanceof DiskError) found.add("damage", file, null, `it cannot be read: ${error.code}`);
      else throw error;
    }
  }
}

/** Checks snapshots and quorum-state, which only the metadata log has. */
function checkMetadata(disk: Disk, folder: string, logEndOffset: number, found: Findings): void {
  for (const id of listSnapshots(disk, folder)) {
    const path = `${folder}/${snapshotFileName(id)}`;
    try {
      for (const batch of readSnapshot(disk, path)) void batch;
    } catch (error) {
      if (
        !(error instanceof SnapshotDamaged) &&
        (error as Error).name !== "MalformedMessage" &&
        !(error instanceof DiskError)
      )
        throw error;
      found.add("damage", path, null, (error as Error).message, "the cluster's metadata as of this snapshot");
    }
  }
  const loss = committedLoss(disk, folder, logEndOffset);
  if (loss !== null)
    found.add(
      "damage",
      folder,
      null,
      "the log lacks committed metadata",
      `offsets ${loss.startOffset} to ${loss.endOffset - 1}`,
    );
  if (readCommitMark(disk, folder) === "damaged")
    found.add(
      "damage",
      `${folder}/${commitMarkName}`,
      null,
      "its checksum is wrong",
      "what this node knew to be committed",
    );
  const outcome = readQuorumState(disk, folder);
  if (outcome.kind === "damaged")
    found.add("damage", `${folder}/${quorumStateName}`, null, outcome.problem, "this node's vote and epoch");
}

/** The committed records that a metadata folder once had behind its present end; null if there are none. */
export function committedLoss(
  disk: Disk,
  folder: string,
  logEndOffset: number,
): { readonly startOffset: number; readonly endOffset: number; readonly hasPeers: boolean } | null {
  const mark = readCommitMark(disk, folder);
  const startOffset = Math.max(logEndOffset, listSnapshots(disk, folder).at(-1)?.endOffset ?? 0);
  if (typeof mark === "string" || mark.storedEnd <= startOffset) return null;
  return { startOffset, endOffset: mark.storedEnd, hasPeers: mark.peerIds !== null };
}
