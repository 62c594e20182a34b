// Locks the directories of a stopped node, and checks whose they are. Unlike a start, this formats nothing.
import { type Disk, type DiskLock, type Random, randomUuid, type Uuid } from "@blumfeld/core/base";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import {
  formatMetaProperties,
  type MetaProperties,
  metaPropertiesName,
  parseMetaProperties,
} from "@blumfeld/core/quorum";
import { lockDirectory } from "../base/directory-lock.ts";
import { StartRefused } from "../base/start-refused.ts";

/** Returns the id of the directories' cluster, which must be `expectedId` if that is given. Adds to `locks`. */
export function claimDirectories(
  disk: Disk,
  { shape }: BrokerSettings,
  locks: DiskLock[],
  expectedId?: string,
): string {
  const paths = [...new Set([shape.metadataLogDirectory, ...shape.logDirectories])];
  let clusterId = expectedId;
  for (const path of paths) {
    if (disk.status(path) === null) continue;
    const found = propertiesIn(disk, path);
    clusterId ??= found?.clusterId;
    if (found !== null && (found.clusterId !== clusterId || found.nodeId !== shape.nodeId))
      throw new StartRefused(
        "directory-foreign",
        `${path} belongs to node ${found.nodeId} of cluster ${found.clusterId}, not to node ${shape.nodeId} of ${clusterId}`,
        "give each node's own server.properties, with directories of its own",
      );
    locks.push(lockDirectory(disk, path, "stop that node, and run this command again"));
  }
  if (clusterId !== undefined) return clusterId;
  throw new StartRefused(
    "directory-foreign",
    `there is nothing to recover: no ${metaPropertiesName} in ${paths.join(", ")}`,
    "name the surviving node's server.properties with --config",
  );
}

/** Returns the id of the node's metadata directory, which is formatted first if it is new. */
export function ensureMetadataDirectory(
  disk: Disk,
  random: Random,
  { shape }: BrokerSettings,
  clusterId: string,
): Uuid {
  const { metadataLogDirectory: path, nodeId } = shape;
  const known = propertiesIn(disk, path)?.directoryId ?? null;
  if (known !== null) return known;
  const directoryId = randomUuid(random);
  disk.writeFileAtomic(
    `${path}/${metaPropertiesName}`,
    Buffer.from(formatMetaProperties({ clusterId, nodeId, directoryId })),
  );
  return directoryId;
}

function propertiesIn(disk: Disk, directory: string): MetaProperties | null {
  const file = `${directory}/${metaPropertiesName}`;
  if (disk.status(file) === null) return null;
  const outcome = parseMetaProperties(disk.readFile(file));
  if (outcome.kind === "read") return outcome.properties;
  throw new StartRefused("directory-foreign", `${file} has ${outcome.problem}`, outcome.nextStep);
}
