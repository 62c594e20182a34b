// Tells Node.js from the runtimes that imitate it.

/** Bun and Deno report versions of Node.js and V8, and have private parts of the same names that behave differently. */
export function isNodeItself(versions: Readonly<Record<string, string | undefined>> = process.versions): boolean {
  return versions.bun === undefined && versions.deno === undefined;
}
