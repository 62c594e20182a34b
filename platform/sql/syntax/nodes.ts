// Searches a syntax tree.

/** All nodes of a syntax tree that are of this kind. */
export function nodesOf<Node extends { readonly kind: string }>(part: unknown, kind: Node["kind"]): Node[] {
  if (typeof part !== "object" || part === null || part instanceof Uint8Array) return [];
  const inner = Object.values(part).flatMap((child) => nodesOf<Node>(child, kind));
  return "kind" in part && part.kind === kind ? [part as Node, ...inner] : inner;
}
