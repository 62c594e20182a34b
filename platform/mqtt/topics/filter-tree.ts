// Finds the filters that match a topic name. Filters without wildcards are in a map; those with wildcards are in a tree of levels. Each node of the tree is
// visited at most once for a name.
import { hasWildcard } from "./topic-name.ts";

class Node<Value> {
  readonly children = new Map<string, Node<Value>>();
  readonly values = new Set<Value>();
}

export class FilterTree<Value> {
  readonly #exact = new Map<string, Set<Value>>();
  readonly #root = new Node<Value>();
  /** A number that changes whenever a filter is added or removed. By this number, a caller can tell whether its cached results are still valid. */
  revision = 0;

  add(filter: string, value: Value): void {
    this.revision++;
    if (!hasWildcard(filter)) {
      const known = this.#exact.get(filter);
      if (known === undefined) this.#exact.set(filter, new Set([value]));
      else known.add(value);
      return;
    }
    let node = this.#root;
    for (const level of filter.split("/")) {
      let next = node.children.get(level);
      if (next === undefined) {
        next = new Node();
        node.children.set(level, next);
      }
      node = next;
    }
    node.values.add(value);
  }

  remove(filter: string, value: Value): void {
    this.revision++;
    if (!hasWildcard(filter)) {
      const known = this.#exact.get(filter);
      known?.delete(value);
      if (known?.size === 0) this.#exact.delete(filter);
      return;
    }
    const path: [parent: Node<Value>, level: string][] = [];
    let node = this.#root;
    for (const level of filter.split("/")) {
      const next = node.children.get(level);
      if (next === undefined) return;
      path.push([node, level]);
      node = next;
    }
    node.values.delete(value);
    for (const [parent, level] of path.reverse()) {
      const child = parent.children.get(level)!;
      if (child.values.size > 0 || child.children.size > 0) return;
      parent.children.delete(level);
    }
  }

  /** Calls `found` with the value that is stored for each filter that matches the name. */
  match(name: string, found: (value: Value) => void): void {
    const exact = this.#exact.get(name);
    if (exact !== undefined) for (const value of exact) found(value);
    if (this.#root.children.size === 0) return;
    const levels = name.split("/");
    // Wildcards in the first level do not match names such as `$SYS/load`.
    const isSpecial = name.startsWith("$");
    const visit = (node: Node<Value>, index: number): void => {
      const isOpen = index > 0 || !isSpecial;
      if (isOpen) for (const value of node.children.get("#")?.values ?? none) found(value as Value);
      if (index === levels.length) {
        for (const value of node.values) found(value);
        return;
      }
      const same = node.children.get(levels[index]!);
      if (same !== undefined) visit(same, index + 1);
      const any = isOpen ? node.children.get("+") : undefined;
      if (any !== undefined) visit(any, index + 1);
    };
    visit(this.#root, 0);
  }
}

const none: readonly unknown[] = [];
