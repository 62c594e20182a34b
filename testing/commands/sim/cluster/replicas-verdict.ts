// Checks that all replicas of a partition would give a consumer the same, once the nodes have nothing left to replicate.
import { isInternalTopic, shareGroupStateTopic } from "@blumfeld/core/model";
import {
  type Comparison,
  compareEnds,
  compareLogs,
  compareLogsFrom,
  compareTables,
} from "../../../support/replicas/replica-files.ts";
import type { ClusterNode } from "./cluster-node.ts";

function comparisonOf(
  topic: string,
  configs: ReadonlyMap<string, unknown>,
  compactsInternalTopics: boolean,
): Comparison {
  if (isInternalTopic(topic)) return compactsInternalTopics ? compareTables : compareLogs;
  if (configs.get("cleanup.policy") === "compact") return compareTables;
  return configs.has("retention.ms") ? compareEnds : compareLogs;
}

const logOf = ({ process }: ClusterNode, topic: string, index: number) =>
  process?.broker?.parts.partitions.get(topic, index)?.log;

/** What the replica would tell a `read_committed` consumer to skip, as producer@offset. */
function abortedTransactions(node: ClusterNode, topic: string, index: number): string {
  const log = logOf(node, topic, index);
  const aborted = log?.abortedTransactions(log.logStartOffset, log.logEndOffset) ?? [];
  return `[${aborted.map(({ firstOffset, producerId }) => `${producerId}@${firstOffset}`)}]`;
}

/** Describes the first replica that differs; null if all are equal. */
export function unequalReplica(nodes: readonly ClusterNode[], compactsInternalTopics = false): string | null {
  const image = nodes[0]!.process!.metadata!.image;
  for (const { name, partitions } of image.topics.byName.values()) {
    const compare = comparisonOf(name, image.configs.topic(name), compactsInternalTopics);
    for (const [index, { leader, replicas }] of partitions.entries()) {
      const on = (id: number) => ({ disk: nodes[id - 1]!.disk, path: `/data/${name}-${index}` });
      const abortedAt = (id: number) => abortedTransactions(nodes[id - 1]!, name, index);
      // The share coordinator deletes old records, so a follower that was away begins at the leader's start offset.
      const compareFiles =
        name === shareGroupStateTopic
          ? compareLogsFrom(logOf(nodes[leader - 1]!, name, index)!.logStartOffset)
          : compare;
      const [first, ...others] = replicas;
      for (const other of others) {
        let difference = compareFiles(on(first!), on(other));
        if (compare === compareLogs && abortedAt(first!) !== abortedAt(other))
          difference ??= `tell consumers of different aborted transactions: ${abortedAt(first!)} and ${abortedAt(other)}`;
        if (difference !== null) return `${name}-${index}: nodes ${first} and ${other} ${difference}`;
      }
    }
  }
  return null;
}
