// Resolves paths of the metadata shell, absolute or relative to the current folder. Each part may contain `*`, `?` and `{one,other}`.
import picomatch from "picomatch";
import type { MetadataFolder, MetadataNode } from "./metadata-tree.ts";

export interface Found {
  /** The names on the way from the root to this file or folder, including its own name. Empty for the root itself. */
  readonly path: readonly string[];
  readonly node: MetadataNode;
}

/** Returns the files and folders that match the pattern, sorted by name. `..` at the root is the root. */
export function findNodes(root: MetadataFolder, from: readonly string[], pattern: string): readonly Found[] {
  let found: readonly Found[] = [nodeAt(root, pattern.startsWith("/") ? [] : from)];
  for (const step of pattern.split("/")) {
    if (step === "" || step === ".") continue;
    found = found.flatMap((each) => (step === ".." ? [nodeAt(root, each.path.slice(0, -1))] : [...inside(each, step)]));
  }
  return found;
}

function nodeAt(root: MetadataFolder, path: readonly string[]): Found {
  let node: MetadataNode = root;
  for (const name of path) node = (node as MetadataFolder).get(name)!();
  return { path, node };
}

function* inside({ node, path }: Found, step: string): Generator<Found> {
  if (typeof node === "string") return;
  const named = node.get(step);
  if (named !== undefined) return yield { path: [...path, step], node: named() };
  const isWanted = picomatch(step, { dot: true, noextglob: true, nobracket: true, nonegate: true });
  for (const [name, make] of node) if (isWanted(name)) yield { path: [...path, name], node: make() };
}
