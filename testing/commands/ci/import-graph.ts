// Which files import which, so that `.ci/run changed` finds the tests that load a changed file.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, posix, relative, sep } from "node:path";

/** Imports of types alone are left out, because they load nothing, and the type check covers them. */
const importPattern =
  /^(?:import|export) (?!type )(?:[^"';]*? from )?"([^"]+)"|\bimport\("([^"]+)"\)|\bURL\("(\.[^"]+)"/gm;
const workspacePattern = /^(@blumfeld\/|blumfeld(\/|$))/;

/** For each file, the files that import it. All paths are relative to `root`. */
export function importersByFile(root: string, files: readonly string[]): Map<string, string[]> {
  const { resolve } = createRequire(join(root, "package.json"));
  const entryPoints = new Map<string, string | null>();
  const entryPointOf = (name: string): string | null => {
    try {
      return relative(root, resolve(name)).replaceAll(sep, "/");
    } catch (error) {
      // Templates and examples import names that exist only in the published packages.
      if (/NOT_(FOUND|EXPORTED)/.test((error as NodeJS.ErrnoException).code ?? "")) return null;
      throw error;
    }
  };
  const targetOf = (file: string, name: string): string | null => {
    if (name.startsWith(".")) return posix.join(posix.dirname(file), name);
    if (!workspacePattern.test(name)) return null;
    if (!entryPoints.has(name)) entryPoints.set(name, entryPointOf(name));
    return entryPoints.get(name) ?? null;
  };
  const importers = new Map<string, string[]>();
  for (const file of files.filter((each) => /\.(tsx?|mjs)$/.test(each))) {
    for (const [, imported, loaded, located] of readFileSync(join(root, file), "utf8").matchAll(importPattern)) {
      const target = targetOf(file, (imported ?? loaded ?? located)!);
      if (target !== null) importers.set(target, [...(importers.get(target) ?? []), file]);
    }
  }
  return importers;
}

/** Every file that loads a changed one, with the number of imports that lie between them. */
export function distancesFrom(changed: readonly string[], importers: ReadonlyMap<string, readonly string[]>) {
  const distances = new Map(changed.map((file) => [file, 0]));
  // The loop also visits the entries that it adds, so this is a breadth-first search.
  for (const [file, distance] of distances)
    for (const importer of importers.get(file) ?? [])
      if (!distances.has(importer)) distances.set(importer, distance + 1);
  return distances;
}
