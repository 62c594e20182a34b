// Metrics with the names and labels of KMinion, a Prometheus exporter for Kafka, for existing dashboards. Each broker reports the partitions that it leads, the
// groups that it coordinates and the bytes that it stores. All brokers together report the same as KMinion. Most of these values are also among the broker's
// own metrics, under other names.
import { type Meter, type MetricReading, sleep } from "@blumfeld/core/base";
import { metadataVersionName } from "@blumfeld/core/controller";
import type { Broker } from "../broker.ts";
import { anyUnfencedBrokerId } from "../handlers/reachable-brokers.ts";
import { GroupLags } from "../lag/group-lag.ts";
import type { BrokerParts } from "../parts.ts";
import { observeGroups } from "./kminion-groups.ts";

/** How many partitions are counted before the event loop can do other work. */
const partitionsPerTurn = 1000;

export function registerKminionMetrics(meter: Meter, { coordinators, parts }: Pick<Broker, "coordinators" | "parts">) {
  const { groups } = coordinators;
  const lags = new GroupLags({ ...parts, groups });
  meter.collect(async (reading) => {
    const storedBytes = await observeTopics(reading, parts);
    observeCluster(reading, parts, storedBytes);
    await observeGroups(reading, { coordinatorId: parts.config.nodeId, groups, lags });
  });
}

function observeCluster(
  reading: MetricReading,
  { clusterId, config, metadata }: BrokerParts,
  storedBytes: number,
): void {
  const { image } = metadata;
  const own = image.cluster.broker(config.nodeId);
  if (own === undefined) return;
  const controllerId = anyUnfencedBrokerId(image);
  const [endpoint] = own.endpoints.values();
  const place = { address: endpoint?.host ?? "", port: String(endpoint?.port ?? ""), rack_id: own.rack ?? "" };
  const labels = { ...place, broker_id: String(own.id) };
  const stored = reading.gauge("kminion_kafka_broker_log_dir_size_total_bytes", "Bytes of all replicas on the broker.");
  stored(storedBytes, labels);
  const broker = reading.gauge("kminion_kafka_broker_info", "Information about the broker in labels.");
  broker(1, { ...labels, is_controller: String(own.id === controllerId) });
  // Only one broker reports the metrics of the cluster: the one that clients are told is the controller.
  if (own.id !== controllerId) return;
  const cluster = reading.gauge("kminion_kafka_cluster_info", "Information about the cluster in labels.");
  cluster(1, {
    broker_count: String([...image.cluster.brokers.values()].filter(({ fenced }) => !fenced).length),
    cluster_id: clusterId,
    controller_id: String(controllerId),
    cluster_version: metadataVersionName(image.features.metadataVersion),
  });
}

interface TopicSums {
  bytes: number;
  low: number;
  high: number;
}

/** Reports the metrics of topics. Resolves with the total size of all replicas on this broker, in bytes. */
async function observeTopics(reading: MetricReading, parts: BrokerParts): Promise<number> {
  const info = reading.gauge(
    "kminion_kafka_topic_info",
    "Information about the topic in labels; reported by the leader of its partition 0.",
  );
  const low = reading.gauge(
    "kminion_kafka_topic_partition_low_water_mark",
    "Log start offset of a partition that this broker leads.",
  );
  const high = reading.gauge(
    "kminion_kafka_topic_partition_high_water_mark",
    "High watermark of a partition that this broker leads.",
  );
  const sums = new Map<string, TopicSums>();
  let reported = 0;
  for (const { index, isLeader, log, topic } of parts.partitions.all()) {
    if (log === null) continue;
    const sum = sums.get(topic) ?? { bytes: 0, low: 0, high: 0 };
    sums.set(topic, sum);
    sum.bytes += log.sizeBytes;
    if (!isLeader) continue;
    const labels = { topic_name: topic, partition_id: String(index) };
    low(log.logStartOffset, labels);
    high(log.highWatermark, labels);
    sum.low += log.logStartOffset;
    sum.high += log.highWatermark;
    if (index === 0) info(1, infoOf(parts, topic));
    if (++reported % partitionsPerTurn === 0) await sleep(parts.timers, 0);
  }
  const lowSum = reading.gauge(
    "kminion_kafka_topic_low_water_mark_sum",
    "Sum of the log start offsets of the topic's partitions that this broker leads.",
  );
  const highSum = reading.gauge(
    "kminion_kafka_topic_high_water_mark_sum",
    "Sum of the high watermarks of the topic's partitions that this broker leads.",
  );
  const size = reading.gauge(
    "kminion_kafka_topic_log_dir_size_total_bytes",
    "Bytes of the topic's replicas on this broker.",
  );
  let storedBytes = 0;
  for (const [topic_name, sum] of sums) {
    lowSum(sum.low, { topic_name });
    highSum(sum.high, { topic_name });
    size(sum.bytes, { topic_name });
    storedBytes += sum.bytes;
  }
  return storedBytes;
}

function infoOf({ cluster, metadata }: BrokerParts, topic: string): Record<string, string> {
  const { configs, topicsByName } = metadata.image;
  const partitions = topicsByName.get(topic)?.partitions ?? [];
  return {
    topic_name: topic,
    partition_count: String(partitions.length),
    replication_factor: String(partitions[0]?.replicas.length ?? 0),
    cleanup_policy: String(cluster.settings.topic(configs.topic(topic)).get("cleanup.policy")),
  };
}
