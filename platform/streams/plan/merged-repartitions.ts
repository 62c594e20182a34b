// Merges the repartition topics behind an operation that changes keys. Without this, each aggregate and each join behind it writes the same records to a topic
// of its own. Which topics are merged, and the name of the result, are the same as in Kafka Streams, because its applications may share the topics.
import type { PlanNode } from "./plan.ts";
import type { PlanGraph } from "./plan-graph.ts";
import { Repartition } from "./streams.ts";

/**
 * Puts one merged topic directly after an operation that changes keys, in place of the repartition topics further on. The operations in between now read from
 * the merged topic. `keepsNullKeys`: whether the merged topic also has the records without a key, which these operations may need.
 *
 * Returns the operations in between that merge streams. Their input topics must now have equal numbers of partitions, so that equal keys still come together.
 */
export function mergeRepartitions(graph: PlanGraph, keepsNullKeys: boolean): ReadonlySet<PlanNode> {
  const merges = new Set<PlanNode>();
  for (const [changer, topics] of mergeableTopics(graph)) {
    if (topics.length === 0) continue;
    const merged = Repartition.merged(topics, changer, keepsNullKeys);
    graph.add(merged);
    for (const topic of topics) {
      for (const node of above(graph, topic, changer)) if (node.isMerge) merges.add(node);
      // `first` is the first operation after the change of keys, on the way to `topic`. It now reads from the merged topic, and `topic` is removed.
      const first = nearest(graph, topic, (node) => graph.parentsOf(node).includes(changer));
      if (first === null) continue;
      if (first !== merged) graph.replaceParent(first, changer, [merged]);
      graph.remove(topic);
    }
  }
  return merges;
}

/**
 * Finds the repartition topics that can be merged. Each key of the result is an operation that changes keys, or that merges streams whose keys were changed.
 * Its value is a list of later repartition topics. One new topic directly after the operation can replace them all.
 */
function mergeableTopics(graph: PlanGraph): Map<PlanNode, Repartition[]> {
  const topics = new Map<PlanNode, Repartition[]>();
  for (const node of graph.nodes) {
    if (node.changes === "keys") topics.set(node, []);
    if (!(node instanceof Repartition) || !node.isMergeable) continue;
    const changer = nearest(graph, node, ({ changes }) => changes !== null);
    // Repartition topics are merged into one topic directly after the operation that changes the keys. If a later operation changes the values, the repartition
    // topics behind it are not merged, because the merged topic would contain the old values.
    if (changer?.changes === "keys") topics.get(changer)!.push(node);
  }
  for (const merge of graph.nodes.filter(({ isMerge }) => isMerge)) {
    const changers = [...topics].filter(
      ([changer, each]) =>
        each.every((topic) => nearest(graph, topic, (node) => node === merge) !== null) &&
        nearest(graph, merge, (node) => graph.parentsOf(node).includes(changer)) !== null,
    );
    if (changers.length === 0) continue;
    for (const [changer] of changers) topics.delete(changer);
    topics.set(merge, [...new Set(changers.flatMap(([, each]) => each))]);
  }
  return topics;
}

/**
 * Searches upwards from `start`, and returns the first operation for which `matches` is true. All parents of an operation are tested, but the search goes on
 * only above the last of them, as in Kafka Streams.
 */
function nearest(graph: PlanGraph, start: PlanNode, matches: (node: PlanNode) => boolean): PlanNode | null {
  for (let node: PlanNode | undefined = start; node !== undefined;) {
    if (matches(node)) return node;
    const parents = graph.parentsOf(node);
    const found = parents.find(matches);
    if (found !== undefined) return found;
    node = parents.at(-1);
  }
  return null;
}

/** Returns the parents of `start`, their parents, and so on. The search stops at `end` and at repartition topics, and the result does not contain these. */
function above(graph: PlanGraph, start: PlanNode, end: PlanNode): ReadonlySet<PlanNode> {
  const found = new Set<PlanNode>();
  const waiting = [...graph.parentsOf(start)];
  for (let node = waiting.pop(); node !== undefined; node = waiting.pop()) {
    if (node === end || node instanceof Repartition || found.has(node)) continue;
    found.add(node);
    waiting.push(...graph.parentsOf(node));
  }
  return found;
}
