// The two things that a reader can do about a damaged batch: tell the broker, and ask another replica.
import { ApiKey } from "@blumfeld/core/protocol";
import type { TopicPartitionInput } from "../base/records.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";

const reportMsMax = 2000;

/** Asks a broker to check its log at this offset, which starts a repair. Apache Kafka ignores it. Never rejects. */
export async function reportDamage(
  cluster: ClusterClient,
  nodeId: number,
  { offset, partition, topic }: TopicPartitionInput & { readonly offset: number },
): Promise<void> {
  const suspect = { topic, partition, offset };
  try {
    await cluster.request(nodeId, ApiKey.DescribeLogDirs, { topics: [], suspect }, { timeoutMs: reportMsMax });
  } catch (err) {
    cluster.context.logger.debug({ ...suspect, nodeId, err }, "the broker could not be told of the damaged batch");
  }
}

/** The running in-sync replicas, except the one on this broker. */
export function otherReplicas({ metadata }: ClusterClient, place: TopicPartitionInput, nodeId: number): number[] {
  const isr = metadata.partition(place.topic, place.partition)?.isr ?? [];
  return isr.filter((id) => id !== nodeId && metadata.brokers.has(id));
}
