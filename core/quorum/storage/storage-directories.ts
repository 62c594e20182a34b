// Checks a node's log directories when the node starts: whether they belong to this node and cluster, and which one holds the metadata log. Writes only
// meta.properties, for a new directory or to add a missing directory id. All files have Kafka's format. A refusal contains a message for the operator.

import { type Disk, DiskError, type Random, randomUuid, type Uuid, uuidZero } from "../../base/index.ts";
import { parsePartitionFolder, partitionFile } from "../../log/index.ts";
import {
  formatMetaProperties,
  type MetaProperties,
  metaPropertiesName,
  parseMetaProperties,
} from "./meta-properties.ts";

/** The metadata log's folder in its log directory. */
export const metadataLogFolder = "__cluster_metadata-0";
export const bootstrapCheckpointName = "bootstrap.checkpoint";
const metaPropertiesBytesMax = 64 * 1024;

export interface StorageDirectory {
  readonly path: string;
  readonly directoryId: Uuid;
}

export interface Storage {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly directories: readonly StorageDirectory[];
  /** The log directory that holds the metadata log. */
  readonly metadataDirectory: StorageDirectory;
  /** The path of the metadata log's folder: `<log directory>/__cluster_metadata-0`. */
  readonly metadataPath: string;
}

export type StorageRefusalCode =
  | "unformatted"
  | "damaged"
  | "foreign-cluster"
  | "wrong-node"
  | "duplicate-directory-id"
  | "metadata-elsewhere"
  | "metadata-missing"
  | "quorum-state-missing"
  | "unsupported-feature"
  | "unsupported-quorum"
  | "disk";

export interface StorageRefusal {
  readonly kind: "refused";
  readonly code: StorageRefusalCode;
  /** The message for the operator. It names the file or directory, the wrong value and what to do. */
  readonly message: string;
}

export type StorageOutcome = { readonly kind: "opened"; readonly storage: Storage } | StorageRefusal;

export interface StorageOptions {
  readonly disk: Disk;
  readonly random: Random;
  /** log.dirs, and metadata.log.dir if that is a different directory. */
  readonly logDirectories: readonly string[];
  /** metadata.log.dir; by default the first of log.dirs. */
  readonly metadataDirectory: string;
  readonly nodeId: number;
  /** The expected cluster id, if the caller knows it. */
  readonly clusterId?: string;
}

export function storageRefusal(code: StorageRefusalCode, message: string): StorageRefusal {
  return { kind: "refused", code, message };
}

/**
 * Checks the log directories and returns what they contain, or a refusal. A new directory beside formatted ones is accepted and gets its own meta.properties,
 * as in Kafka.
 */
export function openStorage(options: StorageOptions): StorageOutcome {
  try {
    return readDirectories(options);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return storageRefusal("disk", `${error.path} cannot be used: ${error.code}. Check that it exists and is writable.`);
  }
}

function readDirectories(options: StorageOptions): StorageOutcome {
  const { disk, metadataDirectory } = options;
  const paths = [...new Set([metadataDirectory, ...options.logDirectories])];
  const found = new Map<string, MetaProperties | null>();
  for (const path of paths) {
    const outcome = readMetaProperties(disk, path);
    if (outcome !== null && "kind" in outcome) return outcome;
    found.set(path, outcome);
  }
  const first = found.get(metadataDirectory) ?? null;
  if (first === null) {
    const elsewhere = paths.filter((path) => found.get(path) != null);
    return storageRefusal(
      "unformatted",
      elsewhere.length === 0
        ? `No meta.properties in ${paths.join(", ")}: the storage is not formatted. Format it before the first start.`
        : `There is no meta.properties in the metadata log directory ${metadataDirectory}, but there is one in ${elsewhere.join(", ")}. Set metadata.log.dir to the directory that contains ${metadataLogFolder}.`,
    );
  }
  for (const [path, properties] of found) {
    const refusal = properties === null ? null : propertiesRefusal(path, properties, first, options);
    if (refusal !== null) return refusal;
  }
  return completeDirectories(options, found, first);
}

function readMetaProperties(disk: Disk, path: string): MetaProperties | null | StorageRefusal {
  const file = `${path}/${metaPropertiesName}`;
  if (disk.status(file) === null) return null;
  const outcome = parseMetaProperties(disk.readFile(file, metaPropertiesBytesMax));
  if (outcome.kind === "read") return outcome.properties;
  return storageRefusal("damaged", `${file} has ${outcome.problem}. ${outcome.nextStep}.`);
}

function propertiesRefusal(
  path: string,
  properties: MetaProperties,
  first: MetaProperties,
  options: StorageOptions,
): StorageRefusal | null {
  const file = `${path}/${metaPropertiesName}`;
  const clusterId = options.clusterId ?? first.clusterId;
  if (properties.clusterId !== clusterId) {
    return storageRefusal(
      "foreign-cluster",
      `${file} has cluster.id=${properties.clusterId}, but this node belongs to cluster ${clusterId}. Use a directory of this cluster, or remove this one from log.dirs.`,
    );
  }
  if (properties.nodeId !== options.nodeId) {
    return storageRefusal(
      "wrong-node",
      `${file} has node.id=${properties.nodeId}, but node.id=${options.nodeId} is configured. Start node ${properties.nodeId} here, or give node ${options.nodeId} a directory of its own.`,
    );
  }
  return null;
}

function completeDirectories(
  options: StorageOptions,
  found: ReadonlyMap<string, MetaProperties | null>,
  first: MetaProperties,
): StorageOutcome {
  const { disk, metadataDirectory, nodeId, random } = options;
  const owners = new Map<Uuid, string>();
  const directories: StorageDirectory[] = [];
  for (const [path, properties] of found) {
    const misplaced = path !== metadataDirectory && disk.status(`${path}/${metadataLogFolder}`) !== null;
    if (misplaced) {
      return storageRefusal(
        "metadata-elsewhere",
        `${path} contains ${metadataLogFolder}, but the metadata log directory is ${metadataDirectory}. Set metadata.log.dir=${path}, or move the folder.`,
      );
    }
    const directoryId = properties?.directoryId ?? randomUuid(random);
    const owner = owners.get(directoryId);
    if (owner !== undefined || directoryId === uuidZero) {
      return storageRefusal(
        "duplicate-directory-id",
        `${path} and ${owner ?? "no directory"} have the same directory.id=${directoryId}, but each log directory needs its own. If one is a copy of the other, remove the copy from log.dirs.`,
      );
    }
    owners.set(directoryId, path);
    directories.push({ path, directoryId });
    if (properties === null || properties.directoryId === null) {
      disk.makeDirectory(path);
      const text = formatMetaProperties({ clusterId: first.clusterId, nodeId, directoryId });
      disk.writeFileAtomic(`${path}/${metaPropertiesName}`, Buffer.from(text));
    }
  }
  return {
    kind: "opened",
    storage: {
      clusterId: first.clusterId,
      nodeId,
      directories: directories.filter(({ path }) => options.logDirectories.includes(path)),
      metadataDirectory: directories.find(({ path }) => path === metadataDirectory)!,
      metadataPath: `${metadataDirectory}/${metadataLogFolder}`,
    },
  };
}

/** Whether a log directory has a replica of a topic that a controller has created. */
export function hasPartitions(disk: Disk, { directories }: Storage): boolean {
  return directories.some(({ path }) =>
    disk
      .listDirectory(path)
      .filter(
        ({ isDirectory, name }) =>
          isDirectory && name !== metadataLogFolder && parsePartitionFolder(name)?.state === "live",
      )
      .some(({ name }) => disk.status(`${path}/${name}/${partitionFile.metadata}`) !== null),
  );
}
