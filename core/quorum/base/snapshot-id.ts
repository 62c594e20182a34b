// Names of snapshot files: the offset after the snapshot's last record (20 digits) and the epoch of that record (10 digits).
import type { Disk } from "../../base/index.ts";
import type { SnapshotId } from "./metadata-quorum.ts";

export const snapshotSuffix = ".checkpoint";
/** The ending of a snapshot's file name while the snapshot is being written. The next start of the node removes such files if a crash left any. */
export const snapshotPartSuffix = ".checkpoint.part";
/** The ending of the file name of a snapshot that Kafka has marked for deletion. */
const snapshotDeletedSuffix = ".checkpoint.deleted";

const snapshotName = /^(\d{20})-(\d{10})\.checkpoint$/;

export function snapshotFileName(id: SnapshotId): string {
  return `${String(id.endOffset).padStart(20, "0")}-${String(id.epoch).padStart(10, "0")}${snapshotSuffix}`;
}

function parseSnapshotFileName(name: string): SnapshotId | null {
  const match = snapshotName.exec(name);
  if (match === null) return null;
  return { endOffset: Number(match[1]), epoch: Number(match[2]) };
}

/** The snapshots in a metadata log's folder, oldest first. */
export function listSnapshots(disk: Disk, path: string): SnapshotId[] {
  return disk
    .listDirectory(path)
    .map((entry) => parseSnapshotFileName(entry.name))
    .filter((id): id is SnapshotId => id !== null)
    .sort((one, other) => one.endOffset - other.endOffset || one.epoch - other.epoch);
}

/** Removes partly written and partly deleted snapshots. */
export function removeSnapshotRemains(disk: Disk, path: string): void {
  for (const { name } of disk.listDirectory(path)) {
    if (name.endsWith(snapshotPartSuffix) || name.endsWith(snapshotDeletedSuffix)) disk.removeFile(`${path}/${name}`);
  }
}
