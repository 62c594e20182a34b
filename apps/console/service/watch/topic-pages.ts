// Reads the descriptions of all topics page by page, so that those of a large cluster are never in memory as objects.
import type { Admin } from "@blumfeld/client";

/** Gets the topics of a cluster: for each, `topic`, then `partition` for each of its partitions, then `operations`. */
export interface TopicSink {
  /** If the partitions of a topic come in several answers, this is called for each of them. */
  topic(name: string, id: string, isInternal: boolean): void;
  /** The arrays are only valid during the call. */
  partition(index: number, leader: number, replicas: readonly number[], isr: readonly number[]): void;
  /** What the user may do with the topic, as a bit mask; null if the cluster does not say so. */
  operations(bits: number | null): void;
}

/** Describes all topics, some thousand partitions at a time. Leaves out those that the cluster is deleting. */
export async function readTopics(admin: Admin, sink: TopicSink, timeoutMs: number): Promise<void> {
  for await (const page of admin.describeAllTopics({ timeoutMs }))
    for (const { authorizedOperations, error, id, isInternal, name, partitions } of page) {
      if (error !== null) continue;
      sink.topic(name, id, isInternal);
      for (const { isr, leader, partition, replicas } of partitions) sink.partition(partition, leader, replicas, isr);
      sink.operations(authorizedOperations);
    }
}
