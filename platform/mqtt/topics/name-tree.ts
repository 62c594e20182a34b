// Stores a value for each topic name, for example its retained message, and finds the values of all names that a filter matches. The search is a generator: a
// subscriber takes the results as fast as it can, and the tree may change meanwhile.
import { hasWildcard } from "./topic-name.ts";

class Node<Value> {
  readonly children = new Map<string, Node<Value>>();
  value: Value | undefined;
}

export class NameTree<Value> {
  readonly #root = new Node<Value>();
  #count = 0;

  get size(): number {
    return this.#count;
  }

  get(name: string): Value | undefined {
    let node: Node<Value> | undefined = this.#root;
    for (const level of name.split("/")) {
      node = node.children.get(level);
      if (node === undefined) return undefined;
    }
    return node.value;
  }

  set(name: string, value: Value): void {
    let node = this.#root;
    for (const level of name.split("/")) {
      let next = node.children.get(level);
      if (next === undefined) {
        next = new Node();
        node.children.set(level, next);
      }
      node = next;
    }
    if (node.value === undefined) this.#count++;
    node.value = value;
  }

  delete(name: string): void {
    const path: [parent: Node<Value>, level: string][] = [];
    let node = this.#root;
    for (const level of name.split("/")) {
      const next = node.children.get(level);
      if (next === undefined) return;
      path.push([node, level]);
      node = next;
    }
    if (node.value === undefined) return;
    node.value = undefined;
    this.#count--;
    for (const [parent, level] of path.reverse()) {
      const child = parent.children.get(level)!;
      if (child.value !== undefined || child.children.size > 0) return;
      parent.children.delete(level);
    }
  }

  /** The values that are stored for all names that the filter matches. */
  *matching(filter: string): Generator<Value> {
    if (!hasWildcard(filter)) {
      const value = this.get(filter);
      if (value !== undefined) yield value;
      return;
    }
    yield* search(this.#root, filter.split("/"), 0, true);
  }
}

function* search<Value>(
  node: Node<Value>,
  levels: readonly string[],
  index: number,
  isRoot: boolean,
): Generator<Value> {
  const level = levels[index];
  // The filter `a/#` also matches the name `a`.
  if ((level === undefined || level === "#") && node.value !== undefined) yield node.value;
  if (level === undefined) return;
  if (level !== "#" && level !== "+") {
    const child = node.children.get(level);
    if (child !== undefined) yield* search(child, levels, index + 1, false);
    return;
  }
  for (const [name, child] of node.children) {
    // A wildcard in the first level does not match names such as `$SYS/load`.
    if (isRoot && name.startsWith("$")) continue;
    yield* search(child, levels, level === "#" ? index : index + 1, false);
  }
}
