// Writes the operations of a plan to a topology, when the program is complete.
import { BinaryHeap } from "@blumfeld/core/base";
import { TopologyDefinition } from "../topology/definition.ts";
import { mergeRepartitions } from "./merged-repartitions.ts";
import type { Plan, PlanNode } from "./plan.ts";
import { PlanGraph } from "./plan-graph.ts";

export function topologyOf({ differences, nodes, optimizations }: Plan): TopologyDefinition {
  for (const node of nodes) if (node.takesNullKeys) keepNullKeysBefore(node);
  const graph = graphOf(nodes);
  const { mergedTopicsKeepResults } = differences;
  const merges = optimizations.has("merge.repartition.topics")
    ? mergeRepartitions(graph, mergedTopicsKeepResults)
    : new Set<PlanNode>();
  const topology = new TopologyDefinition(differences);
  for (const node of inOrder(graph)) {
    const parents = Array.from(graph.parentsOf(node), ({ name }) => name);
    node.define(topology, parents);
    if (mergedTopicsKeepResults && merges.has(node)) topology.addCopartitioned(parents);
  }
  return topology;
}

/** Sources that read the same topics become one. */
function graphOf(nodes: readonly PlanNode[]): PlanGraph {
  const graph = new PlanGraph();
  const shared = new Map<PlanNode, PlanNode>();
  const sources = nodes.filter(({ parents }) => parents.length === 0);
  for (const [index, source] of sources.entries()) {
    const earlier = sources.slice(0, index).find((other) => !shared.has(other) && source.isSameSource(other));
    if (earlier !== undefined) shared.set(source, earlier);
  }
  for (const node of nodes) {
    if (shared.has(node)) continue;
    graph.add(
      node,
      node.parents.map((parent) => shared.get(parent) ?? parent),
    );
  }
  return graph;
}

/** The nodes in the order of their priorities, except that parents come before their children. */
function* inOrder(graph: PlanGraph): Generator<PlanNode> {
  const children = new Map<PlanNode, PlanNode[]>();
  const waiting = new Map<PlanNode, number>();
  const ready = new BinaryHeap<PlanNode>((one, other) => one.priority < other.priority);
  for (const node of graph.nodes) {
    const parents = graph.parentsOf(node);
    for (const parent of parents) children.set(parent, [...(children.get(parent) ?? []), node]);
    waiting.set(node, parents.length);
    if (parents.length === 0) ready.push(node);
  }
  for (let node = ready.pop(); node !== undefined; node = ready.pop()) {
    yield node;
    for (const child of children.get(node) ?? []) {
      const left = waiting.get(child)! - 1;
      waiting.set(child, left);
      if (left === 0) ready.push(child);
    }
  }
}

function keepNullKeysBefore({ parents }: PlanNode): void {
  for (const parent of parents) {
    if (parent.keepsNullKeys) continue;
    parent.keepsNullKeys = true;
    keepNullKeysBefore(parent);
  }
}
