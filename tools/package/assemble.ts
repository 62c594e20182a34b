// Assembles one npm package in a directory: bundles, type declarations, package.json, README and licences.
import { chmodSync, copyFileSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Metafile } from "esbuild";
import { loadedByName } from "../build/bundle-options.mjs";
import { bundledFiles, writeLegalFiles } from "../build/third-party.mjs";
import { bundle, entryName, installedDependencies, internalName } from "./bundle.ts";
import { declarationsOf, type Emission, packageOf, readProjectFile, workspacesOf, writeFiles } from "./declarations.ts";
import { type PublishedPackage, version } from "./packages.ts";

/** Empties `directory` and writes the package there. `emission`: the type declarations of all packages, which are awaited after the bundles. */
export async function assemble(
  root: string,
  wanted: PublishedPackage,
  emission: Promise<Emission>,
  directory: string,
): Promise<void> {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const { uses = [] } = wanted;
  const peers = peersOf(wanted);
  const ownPeers = Object.keys(peers).filter((name) => name.startsWith("@blumfeld/"));
  const metafiles = await bundle(root, wanted, directory);
  const { files, dependencies: typed } = declarationsOf(await emission, {
    entries: Object.values(wanted.entries),
    uses: [...uses, ...ownPeers],
  });
  writeFiles(directory, new Map(Array.from(files, ([path, text]) => [path, allowingAbsence(text, ownPeers)])));
  writeImportedTypes(wanted, directory);
  const dependencies = wanted.isComplete === true ? {} : librariesUsed(root, metafiles, typed);
  const unnamed = [...typed].filter((name) => !(name in dependencies || name in peers || uses.includes(name)));
  if (unnamed.length > 0)
    throw new Error(`the types of ${wanted.name} name packages that it does not depend on: ${unnamed}`);
  writeLegalFiles(root, metafiles, directory);
  copyFileSync(join(root, wanted.folder, "README.md"), join(directory, "README.md"));
  writeManifest(root, wanted, directory, dependencies);
  writeCommands(wanted, directory);
}

function peersOf({ peers, typePeers = [] }: PublishedPackage): Record<string, string> {
  return { ...peers, ...Object.fromEntries(typePeers.map((name) => [name, version])) };
}

/** Lets declarations compile where these optional peers are not installed. Their types are then `any`. */
function allowingAbsence(declarations: string, peers: readonly string[]): string {
  const namesPeer = (line: string): boolean => peers.some((name) => line.includes(`"${name}"`));
  return declarations.replace(/^.*$/gm, (line) =>
    namesPeer(line) ? `// @ts-ignore: an optional peer\n${line}` : line,
  );
}

/** The dependencies of the bundled workspaces that the bundles import or load by name, or that the types name. */
function librariesUsed(root: string, metafiles: readonly Metafile[], typed: Iterable<string>): Record<string, string> {
  const inputs = bundledFiles(metafiles);
  const workspaces = workspacesOf(root).filter((workspace) => inputs.some((path) => path.startsWith(`${workspace}/`)));
  const imports = metafiles.flatMap(({ outputs }) => Object.values(outputs).flatMap((output) => output.imports));
  const used = new Set([...loadedByName, ...typed, ...imports.map(({ path }) => packageOf(path))]);
  return Object.fromEntries(Object.entries(installedDependencies(root, workspaces)).filter(([name]) => used.has(name)));
}

/** Returns what the `exports` of package.json say about one entry point: the paths of its types and of its code. */
function targetsOf(wanted: PublishedPackage, as: string, file: string) {
  const typesOf = (extension: string): string => `./types/${file.replace(/\.ts$/, extension)}`;
  const code = `./lib/${entryName(as)}`;
  const required = { types: typesOf(".d.ts"), default: `${code}.cjs` };
  if (wanted.isCommonJsOnly === true)
    return { types: required.types, module: `${code}.mjs`, default: required.default };
  const imported = { types: typesOf(".d.mts"), default: `${code}.mjs` };
  if (wanted.importedOnly?.includes(as)) return imported;
  // Node.js uses "module-sync" for `import` and `require`, so that a program has one copy of each class and `instanceof` works. Jest and bundlers use "import"
  // and "require".
  return { "module-sync": imported, import: imported, require: required };
}

function internalTargetsOf(as: string) {
  const code = `./lib/${internalName(as)}`;
  return { "module-sync": `${code}.mjs`, import: `${code}.mjs`, require: `${code}.cjs` };
}

function writeManifest(
  root: string,
  wanted: PublishedPackage,
  directory: string,
  dependencies: Readonly<Record<string, string>>,
): void {
  const { engines } = JSON.parse(readProjectFile(root, "apps/server/package.json"));
  const entries = Object.entries(wanted.entries);
  const typesOf = (as: string, file: string): string =>
    `./types/${file.replace(/\.ts$/, wanted.importedOnly?.includes(as) ? ".d.mts" : ".d.ts")}`;
  const inner = entries.filter(([as]) => as !== ".");
  const bin = Object.fromEntries(Object.keys(wanted.commands).map((name) => [name, `./bin/${name}.mjs`]));
  const manifest = {
    name: wanted.name,
    version: wanted.ownVersion ?? version,
    description: wanted.description,
    keywords: wanted.keywords,
    license: "Apache-2.0",
    type: "commonjs",
    engines,
    exports: Object.fromEntries([
      ...entries.map(([as, file]) => [as, targetsOf(wanted, as, file)]),
      ...Object.keys(wanted.internalEntries ?? {}).map((as) => [`./internal/${entryName(as)}`, internalTargetsOf(as)]),
    ]),
    // This entry is for resolvers that ignore `exports`, such as TypeScript's `node10`.
    main: "./lib/index.cjs",
    types: typesOf(".", wanted.entries["."]!),
    ...(inner.length > 0
      ? { typesVersions: { "*": Object.fromEntries(inner.map(([as, file]) => [entryName(as), [typesOf(as, file)]])) } }
      : {}),
    ...(Object.keys(bin).length > 0 ? { bin } : {}),
    files: readdirSync(directory).concat(Object.keys(bin).length > 0 ? ["bin"] : []),
    dependencies,
    ...(wanted.optional === undefined ? {} : { optionalDependencies: wanted.optional }),
    peerDependencies: {
      // The public types use Buffer. A TypeScript program knows Buffer only if it has the package @types/node.
      "@types/node": ">=20.19",
      ...peersOf(wanted),
      // pnpm and Yarn look up an ordinary dependency in the registry, even if the project has its tarball.
      ...Object.fromEntries((wanted.uses ?? []).map((name) => [name, version])),
    },
    peerDependenciesMeta: Object.fromEntries(
      ["@types/node", ...Object.keys(peersOf(wanted))].map((name) => [name, { optional: true }]),
    ),
  };
  writeFileSync(join(directory, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
}

/** Writes the type declarations for ES modules. They re-export those for CommonJS, so that both share one type for each class. */
function writeImportedTypes(wanted: PublishedPackage, directory: string): void {
  if (wanted.isCommonJsOnly === true) return;
  for (const [as, file] of Object.entries(wanted.entries)) {
    const path = join(directory, "types", file.replace(/\.ts$/, ""));
    if (wanted.importedOnly?.includes(as)) renameSync(`${path}.d.ts`, `${path}.d.mts`);
    else writeFileSync(`${path}.d.mts`, `export * from "./${basename(path)}.js";\n`);
  }
}

function writeCommands(wanted: PublishedPackage, directory: string): void {
  for (const name of Object.keys(wanted.commands)) {
    mkdirSync(join(directory, "bin"), { recursive: true });
    const file = join(directory, "bin", `${name}.mjs`);
    writeFileSync(file, `#!/usr/bin/env node\nimport { main } from "../lib/${name}.mjs";\nawait main();\n`);
    chmodSync(file, 0o755);
  }
}
