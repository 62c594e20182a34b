// Loads a cluster's metadata from the files of one node, which need not be running: from a snapshot, or from a folder's latest snapshot and the log after it.
// The end of the log may not be committed yet.
import type { Disk } from "@blumfeld/core/base";
import { MetadataDelta, MetadataImage, MetadataReplayer } from "@blumfeld/core/controller";
import { fileNameOffset, fileSuffix } from "@blumfeld/core/log";
import {
  listSnapshots,
  metadataLogFolder,
  readMetadataBatches,
  SnapshotDamaged,
  snapshotFileName,
} from "@blumfeld/core/quorum";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { Provenance } from "./metadata-tree.ts";

export interface LoadedMetadata {
  readonly image: MetadataImage;
  readonly provenance: Provenance;
}

/**
 * Loads the metadata from `path`: a snapshot, the folder of a metadata log, or the log directory that contains it. Throws CliFailure if there is no metadata or
 * it is damaged, and DiskError if a file cannot be read.
 */
export function loadMetadata(disk: Disk, path: string): LoadedMetadata {
  const files = filesOf(disk, path);
  const replayer = new MetadataReplayer(new MetadataImage());
  let provenance: Provenance = { offset: -1, epoch: -1, timestampMs: 0 };
  for (const { from, path: filePath } of files) {
    const file = disk.open(filePath, "read");
    try {
      // A running node may be writing the last batch, so an incomplete one is ignored.
      for (const batch of readMetadataBatches(file, 0, file.sizeBytes(), filePath, true)) {
        const { baseOffset, epoch, lastOffset, records, timestampMs } = batch;
        if (records.length === 0 || lastOffset < from) continue;
        const delta = new MetadataDelta();
        records.forEach((record, index) => {
          if (baseOffset + index >= from) replayer.replay(record, baseOffset + index, epoch, delta);
        });
        provenance = { offset: lastOffset, epoch, timestampMs };
      }
    } catch (error) {
      if (!(error instanceof SnapshotDamaged)) throw error;
      throw new CliFailure(error.message, "`blum fsck` checks a whole log directory");
    } finally {
      file.close();
    }
  }
  return { image: replayer.image, provenance };
}

/**
 * Returns the files in the order in which to read them. `from` is an offset: the file's records with lower offsets must be skipped, because the snapshot
 * already contains them.
 */
function filesOf(disk: Disk, path: string): readonly { readonly path: string; readonly from: number }[] {
  const status = disk.status(path);
  if (status === null)
    throw new CliFailure(`${path} is not there`, "name a snapshot (….checkpoint) or the folder that it is in");
  if (!status.isDirectory) return [{ path, from: 0 }];
  const inner = `${path}/${metadataLogFolder}`;
  const folder = disk.status(inner) === null ? path : inner;
  const newest = listSnapshots(disk, folder).at(-1);
  const segments = disk
    .listDirectory(folder)
    .filter(({ name }) => fileNameOffset(name) !== null && name.endsWith(fileSuffix.log))
    .map(({ name }) => ({ path: `${folder}/${name}`, from: newest?.endOffset ?? 0 }))
    .sort((one, other) => (one.path < other.path ? -1 : 1));
  if (newest === undefined && segments.length === 0)
    throw new CliFailure(
      `${path} holds no metadata`,
      `name a snapshot, or the log directory with ${metadataLogFolder} in it`,
    );
  return [...(newest === undefined ? [] : [{ path: `${folder}/${snapshotFileName(newest)}`, from: 0 }]), ...segments];
}
