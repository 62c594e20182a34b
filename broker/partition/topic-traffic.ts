// Traffic and offset metrics of topics, with the names of Kafka's JMX exporter (BrokerTopicMetrics) and of kafka_exporter. Each partition adds to its topic's
// counters. The counters are read only when somebody reads the metrics.
import { type Meter, sleep, type Timers } from "@blumfeld/core/base";
import type { Partition } from "./partition.ts";

export class TopicTraffic {
  recordsIn = 0;
  bytesIn = 0;
  bytesOut = 0;
  replicationBytesIn = 0;
  replicationBytesOut = 0;
}

/** The offsets of this many partitions are read before the event loop can do other work, so that ten thousand partitions do not delay a produce request. */
const partitionsPerTurn = 1000;

interface Traffic {
  readonly traffic: ReadonlyMap<string, TopicTraffic>;
  all(): Iterable<Partition>;
}

export function registerTopicMetrics(meter: Meter, timers: Timers, partitions: Traffic): void {
  meter.collect(async (reading) => {
    const recordsIn = reading.counter(
      "kafka_server_brokertopicmetrics_messagesin_total",
      "Records that producers have written.",
    );
    const bytesIn = reading.counter(
      "kafka_server_brokertopicmetrics_bytesin_total",
      "Bytes that producers have written.",
    );
    const bytesOut = reading.counter(
      "kafka_server_brokertopicmetrics_bytesout_total",
      "Bytes that consumers have read.",
    );
    const copiedIn = reading.counter(
      "kafka_server_brokertopicmetrics_replicationbytesin_total",
      "Bytes that replicas on this broker have copied from other brokers.",
    );
    const copiedOut = reading.counter(
      "kafka_server_brokertopicmetrics_replicationbytesout_total",
      "Bytes that other brokers have copied from this broker.",
    );
    for (const [topic, one] of partitions.traffic) {
      recordsIn(one.recordsIn, { topic });
      bytesIn(one.bytesIn, { topic });
      bytesOut(one.bytesOut, { topic });
      copiedIn(one.replicationBytesIn, { topic });
      copiedOut(one.replicationBytesOut, { topic });
    }
    const end = reading.gauge(
      "kafka_topic_partition_current_offset",
      "High watermark of a partition that this broker leads.",
    );
    const start = reading.gauge(
      "kafka_topic_partition_oldest_offset",
      "Log start offset of a partition that this broker leads.",
    );
    const size = reading.gauge("kafka_log_log_size", "Size of a replica on this broker.");
    const leaders = new Map<string, number>();
    let reported = 0;
    for (const { index, isLeader, log, topic } of partitions.all()) {
      if (log === null) continue;
      const labels = { topic, partition: String(index) };
      size(log.sizeBytes, labels);
      if (!isLeader) continue;
      leaders.set(topic, (leaders.get(topic) ?? 0) + 1);
      end(log.highWatermark, labels);
      start(log.logStartOffset, labels);
      if (++reported % partitionsPerTurn === 0) await sleep(timers, 0);
    }
    const led = reading.gauge(
      "kafka_topic_partitions",
      "Partitions of the topic that this broker leads; the sum over all brokers is the topic's number of partitions.",
    );
    for (const [topic, count] of leaders) led(count, { topic });
  });
}
