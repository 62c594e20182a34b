// How the worker's three topics are created: that of the connectors, that of the offsets and that of the states.
import type { CompactedTopic } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";

export const storageKinds = ["config", "offset", "status"] as const;
export type StorageKind = (typeof storageKinds)[number];

const ownNames = new Set(["topic", "partitions", "replication.factor", "file.filename"]);

/**
 * What a worker's properties say about a missing topic, besides its size. A setting that the worker does not know
 * itself, such as `config.storage.min.insync.replicas`, is one of the topic.
 */
export function creationOf(kind: StorageKind, worker: Config): Omit<CompactedTopic, "topic"> {
  const prefix = `${kind}.storage.`;
  const configs = Object.entries(worker)
    .filter(([name]) => name.startsWith(prefix))
    .map(([name, value]) => [name.slice(prefix.length), value] as const)
    .filter(([name]) => !ownNames.has(name));
  return {
    replicationFactorMin: 1,
    configs: Object.fromEntries(configs),
    mayCreate: worker["internal.topics.automatic.creation.enable"]?.trim().toLowerCase() !== "false",
  };
}
