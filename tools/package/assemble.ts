// Assembles one npm package in a directory: bundle, type declarations, package.json and licence.
import { chmodSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { build } from "esbuild";
import { threadEntries, threadOptions } from "../build/bundle-options.mjs";
import { buildConsole } from "../build/console.mjs";
import { clientHalf } from "./client-half.ts";
import { declarationsOf, type Emission, textOf, workspaces, writeFiles } from "./declarations.ts";
import type { PublishedPackage } from "./packages.ts";

const manifestText = (root: string, workspace: string) =>
  JSON.parse(textOf(root, `${workspace}/package.json`)) as {
    readonly version: string;
    readonly engines: Readonly<Record<string, string>>;
    readonly dependencies?: Readonly<Record<string, string>>;
  };

/** The npm packages from outside the project that the workspaces in `used` depend on, with their version ranges. */
function outsideDependencies(root: string, used: readonly string[]): Record<string, string> {
  const all: Record<string, string> = {};
  for (const workspace of used) {
    for (const [name, version] of Object.entries(manifestText(root, workspace).dependencies ?? {}))
      if (!name.startsWith("@blumfeld/") && name !== "blumfeld") all[name] = version;
  }
  return all;
}

type Format = "esm" | "cjs";
const extensions: Readonly<Record<Format, string>> = { esm: ".mjs", cjs: ".cjs" };

/** Bundles the package's code into `directory`/lib, as ES modules and as CommonJS. Returns the source files in the bundles. */
export async function bundle(root: string, wanted: PublishedPackage, directory: string): Promise<string[]> {
  const inputs = await Promise.all(
    (["esm", "cjs"] as const).map((format) => bundleAs(format, root, wanted, directory)),
  );
  if (wanted.threads !== undefined) {
    const entryPoints = Object.fromEntries(wanted.threads.map((name) => [name, threadEntries[name]!]));
    await build({ ...threadOptions, absWorkingDir: root, entryPoints, outdir: join(directory, "lib") });
  }
  if (wanted.hasConsolePage === true) await buildConsole(root, join(directory, "lib", "console"));
  return [...new Set(inputs.flat())];
}

async function bundleAs(format: Format, root: string, wanted: PublishedPackage, directory: string): Promise<string[]> {
  const { bundlersEntry, commands, entries, importedOnly = [], isCommonJsOnly } = wanted;
  const { optional = {}, peers = {}, uses = [] } = wanted;
  const isCommonJs = format === "cjs";
  const given = isCommonJs || bundlersEntry === undefined ? entries : { ".": bundlersEntry };
  const named = Object.entries(given).filter(([as]) => !isCommonJs || !importedOnly.includes(as));
  const files = [
    ...named.map(([as, file]) => [entryName(as), file] as const),
    ...(isCommonJs ? [] : Object.entries(commands)),
  ];
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: Object.fromEntries(files.map(([name, file]) => [name, join(root, file)])),
    outdir: join(directory, "lib"),
    outExtension: { ".js": extensions[format] },
    format,
    // The entry points of a package share chunks of code, so that all of them use the same classes.
    splitting: !isCommonJs,
    bundle: true,
    platform: "node",
    target: "node20",
    logLevel: "warning",
    // CommonJS has no import.meta. core/base/installed.ts reads it only in ES modules, so esbuild's warning is turned off.
    logOverride: { "empty-import-meta": "silent" },
    metafile: true,
    external: [
      ...Object.keys(outsideDependencies(root, workspaces)),
      ...uses,
      ...Object.keys({ ...peers, ...optional }),
    ],
    plugins: wanted.isClient ? [clientHalf] : [],
    // Bundled CommonJS libraries load Node.js modules with `require`. ES modules have no `require`, so this banner creates one.
    banner: isCommonJs || (wanted.isClient && wanted.needsRequire !== true) ? {} : { js: bannerRequire },
    footer: isCommonJs && isCommonJsOnly === true ? { js: footerPlain } : {},
  });
  return Object.keys(metafile!.inputs);
}

/** Empties `directory` and writes the package there. `emission`: the type declarations of all packages. */
export async function assemble(
  root: string,
  wanted: PublishedPackage,
  emission: Emission,
  directory: string,
): Promise<void> {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const { peers = {}, uses = [] } = wanted;
  const inputs = await bundle(root, wanted, directory);
  const { files, dependencies: typed } = declarationsOf(root, emission, {
    entries: Object.values(wanted.entries),
    uses,
  });
  writeFiles(directory, files);
  writeImportedTypes(wanted, directory);
  // Take all dependencies of each workspace whose code is in the bundle, not only those that the bundler has found. Codecs are loaded at run time, where the
  // bundler cannot find them.
  const used = workspaces.filter((workspace) => inputs.some((path) => path.startsWith(`${workspace}/`)));
  const { version } = manifestText(root, "apps/server");
  const dependencies = {
    ...(wanted.isComplete === true ? {} : outsideDependencies(root, used)),
    ...Object.fromEntries(uses.map((name) => [name, version])),
  };
  const unnamed = [...typed].filter((name) => !(name in dependencies || name in peers));
  if (unnamed.length > 0)
    throw new Error(`the types of ${wanted.name} name packages that it does not depend on: ${unnamed}`);
  writeManifest(root, wanted, directory, dependencies);
  writeCommands(wanted, directory);
  writeFileSync(join(directory, "LICENSE"), textOf(root, "LICENSE"));
}

/**
 * The code at the beginning of an ES module bundle, which creates `require`. Normally it uses `import.meta.url` for this. But a user may bundle the ES module
 * again as CommonJS, where only `__filename` exists. So `__filename` is used if it exists, as in core/base/installed.ts.
 */
const bannerRequire =
  'import __module from "node:module"; import { isAbsolute as __isAbsolute } from "node:path"; const require = __module.createRequire(typeof __filename === "string" && __isAbsolute(__filename) ? __filename : import.meta.url);';
/**
 * The code at the end of a CommonJS bundle. It copies the exports without the mark of a transpiled module (`__esModule`). Then a default import, such as
 * `import kafkajs from "@blumfeld/kafkajs"`, gives all exports, whichever compiler built the program.
 */
const footerPlain = "module.exports = { ...module.exports };";

/** The name of an entry's file: "." becomes "index", "./assert" becomes "assert". */
function entryName(as: string): string {
  return as === "." ? "index" : as.replace(/^\.\//, "");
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

function writeManifest(
  root: string,
  wanted: PublishedPackage,
  directory: string,
  dependencies: Readonly<Record<string, string>>,
): void {
  const { engines, version } = manifestText(root, "apps/server");
  const entries = Object.entries(wanted.entries);
  const typesOf = (as: string, file: string): string =>
    `./types/${file.replace(/\.ts$/, wanted.importedOnly?.includes(as) ? ".d.mts" : ".d.ts")}`;
  const inner = entries.filter(([as]) => as !== ".");
  const bin = Object.fromEntries(Object.keys(wanted.commands).map((name) => [name, `./bin/${name}.mjs`]));
  const manifest = {
    name: wanted.name,
    version,
    description: wanted.description,
    keywords: wanted.keywords,
    license: "Apache-2.0",
    type: "commonjs",
    engines,
    exports: Object.fromEntries(entries.map(([as, file]) => [as, targetsOf(wanted, as, file)])),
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
    // The public types use Buffer. A TypeScript program knows Buffer only if it has the package @types/node.
    peerDependencies: { "@types/node": ">=20.19", ...wanted.peers },
    peerDependenciesMeta: Object.fromEntries(
      ["@types/node", ...Object.keys(wanted.peers ?? {})].map((name) => [name, { optional: true }]),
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
