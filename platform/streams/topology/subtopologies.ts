// Parts of a topology that share neither records nor stores. Each runs on its own: one task for each partition of its topics.
import { groupBy } from "@blumfeld/core/base";
import type { NodeDefinition, TopologyDefinition } from "./definition.ts";

/** Returns the nodes of each subtopology, in the topology's order. The index of a subtopology in this list is its id. */
export function subtopologiesOf({ nodes }: TopologyDefinition): NodeDefinition[][] {
  // Each node points at another node of its subtopology. Whichever node of a subtopology you begin at, these links lead to the same last node, which points at
  // itself. So this last node identifies the subtopology.
  const linkOf = new Map<string, string>();
  const rootOf = (name: string): string => {
    let root = name;
    for (let link = linkOf.get(root)!; link !== root; link = linkOf.get(root)!) root = link;
    linkOf.set(name, root);
    return root;
  };
  const userOfStore = new Map<string, string>();
  for (const node of nodes.values()) {
    const { name } = node;
    linkOf.set(name, name);
    if (node.kind === "source") continue;
    for (const parent of node.parents) linkOf.set(rootOf(parent), rootOf(name));
    if (node.kind === "sink") continue;
    for (const store of node.stores) {
      const user = userOfStore.get(store) ?? name;
      linkOf.set(rootOf(user), rootOf(name));
      userOfStore.set(store, name);
    }
  }
  const parts = groupBy(nodes.values(), ({ name }) => rootOf(name));
  return [...parts.values()];
}

/** Whether these nodes of one subtopology fill a global table. Every instance does this for itself, and there are no tasks for it. */
export function isGlobal([source]: readonly NodeDefinition[]): boolean {
  return source?.kind === "source" && source.isGlobal === true;
}
