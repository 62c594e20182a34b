// Makes a broker's `BucketOwnership` from the broker's options.
import { configResourceType } from "@blumfeld/core/controller";
import { formatHostAndPort } from "@blumfeld/core/model/settings";
import type { BrokerOptions } from "../broker.ts";
import { BucketOwnership } from "./bucket-ownership.ts";

const via = "blumfeld.replication.via";

/** Null without remote storage. `endpoint` returns the first listener's address, once that is bound. */
export function ownershipOf(
  options: BrokerOptions,
  endpoint: () => { readonly host: string; readonly port: number } | undefined,
): BucketOwnership | null {
  const { cluster, config, logManager, metadata, remoteStorage } = options;
  if (remoteStorage == null) return null;
  return new BucketOwnership({
    ...options,
    storage: remoteStorage,
    nodeId: config.nodeId,
    directoryIds: config.directoryIds,
    directories: logManager.directories.filter(({ isOffline }) => !isOffline).map(({ path }) => path),
    machineName: options.machineName ?? "",
    address: () => formatHostAndPort(endpoint()?.host ?? "", endpoint()?.port ?? 0),
    mayBeReplaced: () => cluster.mayBeReplaced,
    image: () => metadata.image,
    hasBucketTopics: () => cluster.settings.get(via) === "bucket" || hasTopicViaBucket(options),
  });
}

/** The host of the first listener in this broker's registration; null if it has none. */
export function registeredHost({ config, metadata }: BrokerOptions): string | null {
  const endpoints = metadata.image.cluster.broker(config.nodeId)?.endpoints;
  return endpoints?.get(config.listeners[0]?.name ?? "")?.host ?? null;
}

function hasTopicViaBucket({ metadata }: BrokerOptions): boolean {
  for (const { settings, type } of metadata.image.configs.resources())
    if (type === configResourceType.topic && settings.get(via) === "bucket") return true;
  return false;
}
