// The order in which Kafka Streams prints the nodes of a topology. Programs compare the printed text, so this order is repeated here. The more paths through
// the topology begin at a node, the earlier the node is printed. But Java sorts the nodes while it still counts these paths, and it takes the nodes from a hash
// set. So the result also depends on the hashes of the nodes' names.
import { inHashOrder, javaStringHash } from "@blumfeld/core/java";

/** Returns the names in the order in which Java's HashSet has them. */
export const hashOrder = (names: readonly string[]): string[] => inHashOrder([...new Set(names)], javaStringHash);

export class DescribedNode {
  readonly name: string;
  readonly predecessors = new NodeTree();
  readonly successors = new NodeTree();
  /** How many paths through the topology begin at this node. */
  #size = 1;

  constructor(name: string) {
    this.name = name;
  }

  /** Whether this node is printed before `other`: it is if more paths begin at this node. If the numbers are equal, the names decide. */
  isBefore(other: DescribedNode): boolean {
    return this.#size === other.#size ? this.name < other.name : this.#size > other.#size;
  }

  follow(predecessor: DescribedNode): void {
    this.predecessors.add(predecessor);
    predecessor.successors.add(this);
    predecessor.#grow(this.#size);
  }

  #grow(count: number): void {
    this.#size += count;
    for (const predecessor of this.predecessors) predecessor.#grow(count);
  }
}

interface Branch {
  readonly node: DescribedNode;
  before: Branch | null;
  after: Branch | null;
}

/**
 * The predecessors or successors of a node, in the order in which Kafka Streams prints them: the more paths through the topology begin at a node, the earlier
 * it comes. A node keeps its place even if its number of paths rises later.
 */
class NodeTree {
  #root: Branch | null = null;

  get names(): string[] {
    return Array.from(this, ({ name }) => name);
  }

  add(node: DescribedNode): void {
    const branch = { node, before: null, after: null };
    if (this.#root === null) this.#root = branch;
    else {
      for (let at = this.#root; at.node !== node;) {
        const side = node.isBefore(at.node) ? "before" : "after";
        const next = at[side];
        if (next === null) at[side] = branch;
        at = next ?? branch;
      }
    }
  }

  *[Symbol.iterator](): Iterator<DescribedNode> {
    yield* inOrder(this.#root);
  }
}

function* inOrder(branch: Branch | null): Generator<DescribedNode> {
  if (branch === null) return;
  yield* inOrder(branch.before);
  yield branch.node;
  yield* inOrder(branch.after);
}
