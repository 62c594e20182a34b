// Opens the metadata log. All of it is checked at every start, even after a clean shutdown, as in Kafka.

import type { Clock, Disk, Logger, Random } from "@blumfeld/core/base";
import {
  createLog,
  type LogConfig,
  loadLog,
  logConfigDefaults,
  type PartitionLog,
  standaloneEnvironment,
  unlimited,
} from "@blumfeld/core/log";
import { type Offset, partitionIndexOf } from "@blumfeld/core/model";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { inspectMetadataFolder, quorumBatchBytesMax, type Storage } from "@blumfeld/core/quorum";
import { otherBootstrapServers } from "./base/format-options.ts";
import { StartRefused } from "./base/start-refused.ts";

export const metadataTopic = "__cluster_metadata";

function configuredPeerIds(settings: BrokerSettings): number[] | null {
  const { nodeId, quorumVoters } = settings.shape;
  const peerIds = quorumVoters.map((voter) => voter.nodeId).filter((id) => id !== nodeId);
  return peerIds.length > 0 || otherBootstrapServers(settings).length > 0 ? peerIds : null;
}

/** Opens the log of `__cluster_metadata`. Throws DiskError if a file cannot be read or written, and StartRefused if the only copy is damaged. */
export function openMetadataLog(
  settings: BrokerSettings,
  storage: Storage,
  ports: { readonly disk: Disk; readonly clock: Clock; readonly random: Random; readonly logger: Logger },
): PartitionLog {
  const environment = standaloneEnvironment(ports);
  const place = {
    topicPartition: { topic: metadataTopic, partition: partitionIndexOf(0) },
    directory: storage.metadataDirectory.path,
    folder: storage.metadataPath,
  };
  const config = metadataLogConfig(settings);
  if (ports.disk.status(place.folder) === null) return createLog(environment, place, config, null);
  const refusal = inspectMetadataFolder(ports, place.folder, configuredPeerIds(settings));
  if (refusal !== null) throw new StartRefused("disk", refusal.message, "");
  const start = 0 as Offset;
  const options = {
    hadCleanShutdown: false,
    isDurable: true,
    isGapless: true,
    recoveryPoint: start,
    logStartOffset: start,
    highWatermark: start,
  };
  const { log, report } = loadLog(environment, place, config, options);
  if (report.truncatedBytes > 0)
    ports.logger.warn(
      { path: place.folder, truncatedBytes: report.truncatedBytes },
      "the metadata log ended with an incomplete batch, which was removed",
    );
  return log;
}

/**
 * Returns the configuration of the metadata log. The log itself never deletes segments. The quorum deletes them, because it knows which records a snapshot
 * covers.
 */
function metadataLogConfig(settings: BrokerSettings): LogConfig {
  return {
    ...logConfigDefaults,
    segmentBytes: settings.get("internal.metadata.log.segment.bytes") ?? settings.get("metadata.log.segment.bytes"),
    segmentMs: settings.get("metadata.log.segment.ms"),
    retentionMs: -1,
    retentionBytes: -1,
    messageBytesMax: quorumBatchBytesMax,
    messageTimestampAfterMsMax: unlimited,
    cleanupPolicy: { delete: true, compact: false },
  };
}
