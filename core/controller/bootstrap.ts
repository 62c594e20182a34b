// Formats the directories of a new cluster. Also provides the cluster's first metadata records: those that formatting wrote to bootstrap.checkpoint, and those
// that the first active controller adds.
import { type Disk, type Random, randomUuid, type Uuid } from "../base/index.ts";
import type { BrokerSettings } from "../model/settings/index.ts";
import type { MetadataRecord, MetadataRecordInit } from "../protocol/index.ts";
import {
  bootstrapCheckpointName,
  formatMetaProperties,
  metadataLogFolder,
  metaPropertiesName,
  readSnapshot,
  SnapshotDamaged,
  type StorageRefusal,
  snapshotFileName,
  storageRefusal,
  type Voter,
  writeSnapshotNow,
} from "../quorum/index.ts";
import { featuresOfNewCluster } from "./decide/features-table.ts";
import { isrFloorRecords } from "./decide/index.ts";
import {
  MetadataDelta,
  MetadataImage,
  metadataVersionFeature,
  metadataVersions,
  type SupportedRange,
} from "./image/index.ts";

/**
 * Reads the records that formatting wrote to bootstrap.checkpoint or, as Apache Kafka 4.4 does, to the bootstrap
 * snapshot. Returns null if there are none, as in clusters that an older version of Kafka formatted. Returns a refusal
 * if the file is damaged.
 */
export function readBootstrap(
  disk: Disk,
  metadataDirectory: string,
): readonly MetadataRecord[] | null | StorageRefusal {
  const names = [bootstrapCheckpointName, `${metadataLogFolder}/${snapshotFileName({ endOffset: 0, epoch: 0 })}`];
  const path = names.map((name) => `${metadataDirectory}/${name}`).find((each) => disk.status(each) !== null);
  if (path === undefined) return null;
  try {
    const records = [...readSnapshot(disk, path)].flatMap((batch) => batch.records);
    return records.length === 0 ? null : records;
  } catch (error) {
    if (!(error instanceof SnapshotDamaged)) throw error;
    return storageRefusal(
      "damaged",
      `${error.message}. Format the directory again, or restore the file from a backup.`,
    );
  }
}

/** The records that a cluster's first active controller writes, in one metadata transaction if the metadata.version supports transactions. */
export function bootstrapRecords(
  bootstrap: readonly MetadataRecordInit[] | null,
  settings: BrokerSettings,
): readonly MetadataRecordInit[] {
  const records = [...(bootstrap ?? featureRecords(featuresOfNewCluster(metadataVersions.latestProduction)))];
  const image = new MetadataImage();
  for (const record of records) image.replay(record as MetadataRecord, new MetadataDelta());
  if (image.features.isElrEnabled) records.push(...isrFloorRecords({ image, settings }));
  if (image.features.metadataVersion < metadataVersions.transactions) return records;
  return [
    { type: "BeginTransactionRecord", version: 0, value: { name: "Bootstrap records" } },
    ...records,
    { type: "EndTransactionRecord", version: 0, value: {} },
  ];
}

export function featureRecords(levels: ReadonlyMap<string, number>): MetadataRecordInit[] {
  return [...levels].map(([name, featureLevel]) => ({
    type: "FeatureLevelRecord",
    version: 0,
    value: { name, featureLevel },
  }));
}

export interface FormatOptions {
  readonly disk: Disk;
  readonly random: Random;
  readonly nowMs: number;
  readonly nodeId: number;
  /** The id of the new cluster. Default: a random id. */
  readonly clusterId?: string;
  readonly logDirectories: readonly string[];
  readonly metadataDirectory: string;
  /** The metadata.version of the new cluster. Default: the newest one that is meant for production. */
  readonly metadataVersion?: number;
  /**
   * This node's endpoints, for a dynamic quorum (kraft.version 1) in which it is the only voter. Null if `initialVoters` has the voters, or if the voters are
   * static (kraft.version 0).
   */
  readonly standalone: { readonly endpoints: Voter["endpoints"] } | null;
  /**
   * The first voters of a dynamic quorum. If this node is one of them, its entry contains its directory id. Without this option, the only voter is this node if
   * `standalone` is set; otherwise the voters are static.
   */
  readonly initialVoters?: readonly Voter[] | null;
  /** Feature levels that differ from the defaults of a new cluster at `metadataVersion`. Level 0 turns a feature off. */
  readonly features?: ReadonlyMap<string, number>;
  /** More records for the new cluster's metadata log, such as SCRAM users. */
  readonly records?: readonly MetadataRecordInit[];
}

/** Formats directories as Kafka's storage tool does. The caller must first check that they are not formatted already. */
export function formatStorage(options: FormatOptions): { readonly clusterId: string } {
  const { disk, metadataDirectory, nodeId, nowMs, random } = options;
  const clusterId = options.clusterId ?? randomUuid(random);
  const metadataVersion = options.metadataVersion ?? metadataVersions.latestProduction;
  const levels = new Map(featuresOfNewCluster(metadataVersion));
  for (const [name, level] of options.features ?? []) {
    if (level === 0) levels.delete(name);
    else levels.set(name, level);
  }
  const bootstrap = [...featureRecords(levels), ...(options.records ?? [])];
  const own = options.initialVoters?.find(({ id }) => id === nodeId)?.directoryId ?? null;
  for (const path of new Set([...options.logDirectories, metadataDirectory])) {
    const directoryId = path === metadataDirectory && own !== null ? own : randomUuid(random);
    disk.makeDirectory(path);
    if (path === metadataDirectory) {
      formatMetadataDirectory(options, path, directoryId);
      const head = { id: { endOffset: 0, epoch: 0 }, lastContainedMs: 0, nowMs, quorum: null };
      writeSnapshotNow(disk, path, head, bootstrap, bootstrapCheckpointName);
    }
    // meta.properties is written last, because it marks the directory as formatted.
    const text = formatMetaProperties({ clusterId, nodeId, directoryId });
    disk.writeFileAtomic(`${path}/${metaPropertiesName}`, Buffer.from(text));
  }
  return { clusterId };
}

function formatMetadataDirectory(options: FormatOptions, path: string, directoryId: Uuid): void {
  const { disk, nodeId, nowMs, standalone } = options;
  const alone = standalone === null ? null : [{ id: nodeId, directoryId, endpoints: standalone.endpoints }];
  const voters = options.initialVoters ?? alone;
  if (voters === null) return;
  const metadataPath = `${path}/${metadataLogFolder}`;
  disk.makeDirectory(metadataPath);
  const id = { endOffset: 0, epoch: 0 };
  const quorum = { kraftVersion: 1, voters };
  writeSnapshotNow(disk, metadataPath, { id, lastContainedMs: nowMs, nowMs, quorum }, [], snapshotFileName(id));
}

/** Returns a refusal to start if the cluster has finalized a feature level that this release does not support; otherwise null. */
export function unsupportedFeature(
  image: MetadataImage,
  supported: ReadonlyMap<string, SupportedRange>,
): StorageRefusal | null {
  for (const [name, level] of image.features.finalized) {
    const range = supported.get(name);
    if (range !== undefined && level >= range.minVersion && level <= range.maxVersion) continue;
    const bound =
      range === undefined ? "does not support this feature" : `supports ${range.minVersion} to ${range.maxVersion}`;
    const isUnstable = name === metadataVersionFeature && level === metadataVersions.latest;
    const next = isUnstable ? "Set unstable.feature.versions.enable=true to use it." : "Use a newer release.";
    return storageRefusal("unsupported-feature", `The cluster has ${name}=${level}; this release ${bound}. ${next}`);
  }
  return null;
}
