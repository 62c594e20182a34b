// Locks and checks a node's data directories at its start, and formats them if they are empty. Kafka requires its format tool to be run first; this server
// takes an empty directory for a new one.
import type { Clock, Disk, DiskLock, Logger, Random } from "@blumfeld/core/base";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import type { MetadataRecordInit } from "@blumfeld/core/protocol";
import { openStorage, type Storage, type StorageRefusal } from "@blumfeld/core/quorum";
import { lockDirectory, lockFileName } from "./base/directory-lock.ts";
import { formatNode } from "./base/format.ts";
import { StartRefused } from "./base/start-refused.ts";
import { isNodeFolder } from "./node-folders.ts";
import { refuseUnfinishedRecovery } from "./recovery/metadata-swap.ts";

export interface NodeStorage {
  readonly storage: Storage;
  release(): void;
}

/**
 * Locks and checks the node's data directories, and formats them if they are empty. Throws StartRefused if a directory is in use or is not a data directory of
 * this node, and DiskError if a disk fails. Releases the locks before it throws.
 */
export function openNodeStorage(
  settings: BrokerSettings,
  ports: { readonly disk: Disk; readonly random: Random; readonly clock: Clock; readonly logger: Logger },
  firstRecords: readonly MetadataRecordInit[] = [],
): NodeStorage {
  const { clock, disk, logger, random } = ports;
  const { logDirectories, metadataLogDirectory, nodeId } = settings.shape;
  const paths = [...new Set([...logDirectories, metadataLogDirectory])];
  const locks: DiskLock[] = [];
  const release = (): void => {
    for (const lock of locks.splice(0)) lock.release();
  };
  try {
    for (const path of paths) locks.push(lockDirectory(disk, path));
    refuseUnfinishedRecovery(disk, metadataLogDirectory);
    const options = { disk, random, logDirectories, metadataDirectory: metadataLogDirectory, nodeId };
    let opened = openStorage(options);
    if (opened.kind === "refused" && opened.code === "unformatted") {
      for (const path of paths) checkEmpty(disk, path);
      const { clusterId } = formatNode(settings, {
        disk,
        random,
        nowMs: clock.wallMs(),
        clusterId: null,
        records: firstRecords,
      });
      logger.info({ clusterId, directories: paths }, "formatted new data directories");
      opened = openStorage(options);
    }
    if (opened.kind === "refused") throw refused(opened);
    return { storage: opened.storage, release };
  } catch (error) {
    release();
    throw error;
  }
}

/**
 * Refuses to format a directory that contains anything but a lock file, `lost+found`, and the folders of the nodes of a cluster that an earlier version created
 * there.
 */
function checkEmpty(disk: Disk, path: string): void {
  const other = disk
    .listDirectory(path)
    .find(({ name }) => name !== lockFileName && name !== "lost+found" && !isNodeFolder(disk, `${path}/${name}`));
  if (other === undefined) return;
  throw new StartRefused(
    "directory-foreign",
    `${path} is not a data directory of Kafka: it has no meta.properties, and it contains ${other.name}`,
    "choose an empty directory, or the directory that contains the data, with --data",
  );
}

function refused({ code, message }: StorageRefusal): StartRefused {
  return new StartRefused(code === "disk" ? "disk" : "directory-foreign", message, "");
}
