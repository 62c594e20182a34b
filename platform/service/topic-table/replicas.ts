// How many replicas a service's new topic can have. `ReplicaRepair` adds the others when their brokers have come.
import type { Admin } from "@blumfeld/client";

/** Limits a replication factor to the cluster's brokers. One that is down for the moment counts too. */
export async function possibleReplicas(admin: Admin, replicationFactor = Number.POSITIVE_INFINITY): Promise<number> {
  const { nodes } = await admin.describeCluster({ includeFencedBrokers: true });
  return Math.min(replicationFactor, nodes.length);
}
