// Chooses the brokers for the replicas that a topic lacks, because it was created while the cluster had fewer brokers.

export interface RunningBroker {
  readonly nodeId: number;
  readonly host?: string;
  readonly rack: string | null;
}

export interface PartitionReplicas {
  readonly partition: number;
  readonly replicas: readonly number[];
}

/**
 * Returns the new lists of those partitions that can get closer to the replication factor. Existing replicas keep their
 * order, so no leader changes. A new replica prefers another rack, then another host, then the least used broker.
 */
export function withMissingReplicas(
  partitions: readonly PartitionReplicas[],
  brokers: readonly RunningBroker[],
  replicationFactor: number,
): PartitionReplicas[] {
  const counts = new Map<number, number>();
  const countOf = (nodeId: number): number => counts.get(nodeId) ?? 0;
  for (const nodeId of partitions.flatMap(({ replicas }) => replicas)) counts.set(nodeId, countOf(nodeId) + 1);

  const bestFor = (replicas: readonly number[]): RunningBroker | undefined => {
    const used = brokers.filter(({ nodeId }) => replicas.includes(nodeId));
    const sharing = (broker: RunningBroker, place: "rack" | "host"): number =>
      used.filter((other) => other[place] === broker[place]).length;
    return brokers
      .filter((broker) => !used.includes(broker))
      .sort(
        (one, other) =>
          sharing(one, "rack") - sharing(other, "rack") ||
          sharing(one, "host") - sharing(other, "host") ||
          countOf(one.nodeId) - countOf(other.nodeId),
      )[0];
  };

  return partitions.flatMap(({ partition, replicas: before }) => {
    const replicas = [...before];
    while (replicas.length < replicationFactor) {
      const broker = bestFor(replicas);
      if (broker === undefined) break;
      replicas.push(broker.nodeId);
      counts.set(broker.nodeId, countOf(broker.nodeId) + 1);
    }
    return replicas.length > before.length ? [{ partition, replicas }] : [];
  });
}
