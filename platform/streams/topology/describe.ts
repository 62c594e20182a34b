// The description of a topology, and its text as Kafka Streams prints it, so that tools which read or compare that text work here too.
import type { NodeDefinition, TopologyDefinition } from "./definition.ts";
import { DescribedNode, hashOrder } from "./java-order.ts";
import { isGlobal, subtopologiesOf } from "./subtopologies.ts";

export interface NodeDescription {
  readonly kind: "source" | "processor" | "sink";
  readonly name: string;
  /** The topics that a source reads, or the topic that a sink writes to, unless a function chooses that topic. */
  readonly topics: readonly string[];
  /** The pattern of the topics that a source reads. */
  readonly pattern: RegExp | null;
  /** The stores that a processor uses. */
  readonly stores: readonly string[];
  readonly predecessors: readonly string[];
  readonly successors: readonly string[];
}

export interface SubtopologyDescription {
  readonly id: number;
  /** Whether the subtopology fills a global table, of which every instance has all rows. */
  readonly isGlobal: boolean;
  readonly nodes: readonly NodeDescription[];
}

export class TopologyDescription {
  readonly subtopologies: readonly SubtopologyDescription[];

  constructor(topology: TopologyDefinition) {
    this.subtopologies = subtopologiesOf(topology).map((nodes, id) => ({
      id,
      isGlobal: isGlobal(nodes),
      nodes: describeNodes(nodes),
    }));
  }

  /** Returns the text that Kafka Streams' `Topology.describe()` gives for the same topology. */
  toString(): string {
    const parts = this.subtopologies.map(({ id, isGlobal, nodes }) => {
      const lines = nodes.map((node) => `    ${describeNode(node)}\n`).join("");
      return `  Sub-topology: ${id}${isGlobal ? " for global store (will not generate tasks)" : ""}\n${lines}${isGlobal ? "" : "\n"}`;
    });
    return `Topologies:\n ${parts.join("")}`;
  }
}

function describeNodes(definitions: readonly NodeDefinition[]): NodeDescription[] {
  const byName = new Map(definitions.map((definition) => [definition.name, definition]));
  const nodes = new Map<string, DescribedNode>();
  for (const name of hashOrder([...byName.keys()])) nodes.set(name, new DescribedNode(name));
  for (const node of nodes.values()) {
    const definition = byName.get(node.name)!;
    if (definition.kind !== "source") for (const parent of definition.parents) node.follow(nodes.get(parent)!);
  }
  return [...nodes.values()]
    .sort((one, other) => (one.isBefore(other) ? -1 : 1))
    .map((node) => {
      const definition = byName.get(node.name)!;
      return {
        kind: definition.kind,
        name: node.name,
        topics: topicsOf(definition),
        pattern: definition.kind === "source" && definition.topics instanceof RegExp ? definition.topics : null,
        stores: definition.kind === "processor" ? hashOrder(definition.stores) : [],
        predecessors: node.predecessors.names,
        successors: node.successors.names,
      };
    });
}

function topicsOf(node: NodeDefinition): readonly string[] {
  if (node.kind === "source") return node.topics instanceof RegExp ? [] : hashOrder(node.topics);
  return node.kind === "sink" && typeof node.topic === "string" ? [node.topic] : [];
}

function describeNode({ kind, name, pattern, predecessors, stores, successors, topics }: NodeDescription): string {
  const after = `\n      --> ${successors.join(", ") || "none"}`;
  const before = `\n      <-- ${predecessors.join(", ") || "none"}`;
  if (kind === "source") return `Source: ${name} (topics: ${pattern?.source ?? `[${topics.join(", ")}]`})${after}`;
  if (kind === "processor") return `Processor: ${name} (stores: [${stores.join(", ")}])${after}${before}`;
  const target = topics.length === 0 ? "extractor class: function" : `topic: ${topics[0]}`;
  return `Sink: ${name} (${target})${before}`;
}
