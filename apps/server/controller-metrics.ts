// The controller's metrics, under the names that Prometheus's JMX exporter gives to those of Apache Kafka. Only the active controller reports numbers about the
// cluster. All other nodes report zeros, so that sums and maxima over all nodes are right.
import type { MetadataNode } from "@blumfeld/broker/metadata";
import { type Meter, sleep, type Timers } from "@blumfeld/core/base";
import type { MetadataImage } from "@blumfeld/core/controller";

/** The partitions are counted topic by topic. After this many topics the count pauses, so that other work can run. */
const topicsPerTurn = 500;

interface Counted {
  partitions: number;
  offline: number;
  notPreferred: number;
}

export function showControllerMetrics(node: MetadataNode, nodeId: number, meter: Meter, timers: Timers): void {
  meter.collect(async (reading) => {
    const isActive = node.leader.leaderId === nodeId;
    const { image } = node;
    const counted = isActive ? await countPartitions(image, timers) : { partitions: 0, offline: 0, notPreferred: 0 };
    const brokers = isActive ? [...image.cluster.brokers.values()] : [];
    const unfenced = brokers.filter(({ fenced }) => !fenced).length;
    const active = reading.gauge(
      "kafka_controller_kafkacontroller_activecontrollercount",
      "1 on the node that is the active controller, 0 on other nodes.",
    );
    active(isActive ? 1 : 0, {});
    const serving = reading.gauge(
      "kafka_controller_kafkacontroller_activebrokercount",
      "Registered brokers that are active.",
    );
    serving(unfenced, {});
    const fenced = reading.gauge(
      "kafka_controller_kafkacontroller_fencedbrokercount",
      "Registered brokers that are fenced.",
    );
    fenced(brokers.length - unfenced, {});
    const topics = reading.gauge(
      "kafka_controller_kafkacontroller_globaltopiccount",
      "Number of topics in the cluster.",
    );
    topics(isActive ? image.topicsByName.size : 0, {});
    const all = reading.gauge(
      "kafka_controller_kafkacontroller_globalpartitioncount",
      "Number of partitions in the cluster.",
    );
    all(counted.partitions, {});
    const offline = reading.gauge(
      "kafka_controller_kafkacontroller_offlinepartitionscount",
      "Partitions without a leader.",
    );
    offline(counted.offline, {});
    const imbalance = reading.gauge(
      "kafka_controller_kafkacontroller_preferredreplicaimbalancecount",
      "Partitions that are not led by their preferred replica.",
    );
    imbalance(counted.notPreferred, {});
    const unclean = reading.counter(
      "kafka_controller_controllerstats_uncleanleaderelections_total",
      "Leaders that this controller has elected although they were not known to have every committed record.",
    );
    unclean(node.uncleanElections.count, {});
    const known = reading.gauge(
      "kafka_brokers",
      "Number of brokers in the cluster, under the name that kafka_exporter uses.",
    );
    known(unfenced, {});
  });
}

async function countPartitions(image: MetadataImage, timers: Timers): Promise<Counted> {
  const counted: Counted = { partitions: 0, offline: 0, notPreferred: 0 };
  let reported = 0;
  for (const { partitions } of image.topicsByName.values()) {
    for (const { leader, replicas } of partitions) {
      counted.partitions++;
      if (leader < 0) counted.offline++;
      else if (leader !== replicas[0]) counted.notPreferred++;
    }
    if (++reported % topicsPerTurn === 0) await sleep(timers, 0);
  }
  return counted;
}

/**
 * Counts the node's replicas that are not in sync with their leader. It omits those that waiting would not help, because
 * their partition has no leader, and those that a reassignment is adding.
 */
export function replicasOutOfSync(image: MetadataImage, nodeId: number): number {
  let count = 0;
  for (const { partitions } of image.topicsByName.values())
    for (const { addingReplicas, isr, leader, replicas } of partitions)
      if (leader >= 0 && replicas.includes(nodeId) && !isr.includes(nodeId) && !addingReplicas.includes(nodeId))
        count++;
  return count;
}
