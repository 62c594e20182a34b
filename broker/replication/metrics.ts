// Metrics of Kafka's ReplicaManager and its fetchers, with the names of the Prometheus JMX exporter.
import type { Meter } from "@blumfeld/core/base";
import type { Partition } from "../partition/partition.ts";
import type { PartitionManager } from "../partition/partition-manager.ts";
import type { Replication } from "./replication.ts";

export function registerReplicationMetrics(meter: Meter, partitions: PartitionManager, replication: Replication): void {
  const count = (isCounted: (partition: Partition) => boolean) => (): number => {
    let counted = 0;
    for (const partition of partitions.all()) if (isCounted(partition)) counted++;
    return counted;
  };
  const led = (isCounted: (partition: Partition) => boolean) =>
    count((partition) => partition.isLeader && isCounted(partition));
  meter.gauge(
    "kafka_server_replicamanager_partitioncount",
    "Partitions that have a replica on this broker.",
    count(() => true),
  );
  meter.gauge(
    "kafka_server_replicamanager_leadercount",
    "Partitions that this broker leads.",
    led(() => true),
  );
  meter.gauge(
    "kafka_server_replicamanager_offlinereplicacount",
    "Replicas whose log directory is offline.",
    count(({ log }) => log === null),
  );
  meter.gauge(
    "kafka_server_replicamanager_underreplicatedpartitions",
    "Partitions that this broker leads with replicas that are not in sync.",
    led(({ isr, replicas }) => isr.length < replicas.length),
  );
  meter.gauge(
    "kafka_server_replicamanager_underminisrpartitioncount",
    "Partitions that this broker leads with fewer than min.insync.replicas replicas in sync.",
    led((partition) => partition.isBelowMinIsr),
  );
  meter.gauge(
    "kafka_server_replicamanager_atminisrpartitioncount",
    "Partitions that this broker leads with exactly min.insync.replicas replicas in sync.",
    led((partition) => partition.isr.length === partition.minInsyncReplicas),
  );
  const { isrChanges } = replication;
  meter.gauge(
    "kafka_server_replicamanager_isrshrinks_total",
    "Changes that removed replicas from the in-sync replicas.",
    () => isrChanges.shrinkCount,
  );
  meter.gauge(
    "kafka_server_replicamanager_isrexpands_total",
    "Changes that added replicas to the in-sync replicas.",
    () => isrChanges.expandCount,
  );
  meter.gauge(
    "kafka_server_replicamanager_failedisrupdates_total",
    "Changes of the in-sync replicas that the controller refused.",
    () => isrChanges.failedCount,
  );
  meter.gauge(
    "blumfeld_replica_committed_truncations_total",
    "Truncations of a replica's log below its high watermark, which have removed committed records.",
    () => replication.committedTruncationCount,
  );
  meter.gauge(
    "kafka_server_replicafetchermanager_maxlag",
    "Largest number of records that a replica on this broker is behind its leader.",
    () => {
      let lag = 0;
      for (const { lagOffsets } of replication.followed()) lag = Math.max(lag, lagOffsets);
      return lag;
    },
  );
  meter.gauge(
    "kafka_server_replicafetchermanager_failedpartitionscount",
    "Replicas that stopped following their leader because of an error.",
    () => {
      let failed = 0;
      for (const { position } of replication.followed()) if (position.state === "failed") failed++;
      return failed;
    },
  );
}
