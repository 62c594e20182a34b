// Lets a plan see the topics and schemas that `blum apply` will have created by the time that the script runs.
import { parseAssumed, withAssumedSchemas } from "@blumfeld/registry/assumed";
import type { Cluster } from "../engine/index.ts";
import { apiError } from "./base/errors.ts";

/** `given`: the member `assumed` of the request. */
export function assumedCluster(cluster: Cluster, given: unknown): Cluster {
  if (given === undefined) return cluster;
  const assumed = parseAssumed(JSON.stringify(given));
  if (assumed === null) throw apiError("badRequest", "assumed must have the lists topics and schemas.");
  const firstOffsets = cluster.firstOffsets?.bind(cluster);
  return {
    registry: cluster.registry && withAssumedSchemas(cluster.registry, assumed.schemas),
    createTopic: (topic) => cluster.createTopic(topic),
    deleteTopic: (name) => cluster.deleteTopic(name),
    hasRecords: async (name) => (await cluster.hasRecords?.(name)) === true,
    orderWarnings: async (names) => cluster.orderWarnings?.(names) ?? [],
    async topic(name) {
      const present = await cluster.topic(name);
      const coming = assumed.topics.find((topic) => topic.name === name);
      if (coming === undefined) return present;
      const { partitions, retentionMs = present?.retentionMs ?? null } = coming;
      return partitions === 0 ? null : { partitions, retentionMs, replicas: present?.replicas ?? null };
    },
    ...(firstOffsets && {
      firstOffsets: async (name: string) => ((await cluster.topic(name)) === null ? [] : firstOffsets(name)),
    }),
  };
}
