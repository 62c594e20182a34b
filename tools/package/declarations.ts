// Collects the type declarations of a package: those that its entry files reach. Names of workspaces become relative
// paths, so that the package is complete in itself.
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { builtinModules } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join, posix, sep } from "node:path";
import { promisify } from "node:util";
import { outlineOf, type Statement } from "./declaration-outline.ts";
import { mergedDeclarations } from "./merged-declarations.ts";
import { memoized } from "./needed-declarations.ts";

export interface Declarations {
  /** File contents by path in the package, such as "types/client/index.d.ts". */
  readonly files: ReadonlyMap<string, string>;
  /** External packages that the types refer to. */
  readonly dependencies: ReadonlySet<string>;
}

/** The folders of the workspaces whose code may be published. */
export function workspacesOf(root: string): string[] {
  const { workspaces } = JSON.parse(readProjectFile(root, "package.json")) as {
    readonly workspaces: readonly string[];
  };
  return workspaces.filter((folder) => folder !== "testing");
}

/** The declarations of all published packages. Source files are named by their paths from the project's root. */
export interface Emission {
  readonly outlineOf: (source: string) => readonly Statement[];
  /** Returns the source file that an import names; null if it is not one of this project. */
  readonly resolve: (specifier: string, source: string) => string | null;
}

/** Compiles the declarations of the entries and of all that they import. */
export async function emitDeclarations(root: string, entries: readonly string[]): Promise<Emission> {
  const paths = workspacePaths(root);
  const { messages, texts } = await compiled(root, entries, paths);
  const patterns = Object.keys(paths).filter((name) => name.includes("*"));
  const ofWorkspace = (specifier: string): string | undefined => {
    if (Object.hasOwn(paths, specifier)) return paths[specifier];
    const matching = patterns.flatMap((pattern) => {
      const [before = "", after = ""] = pattern.split("*");
      if (!specifier.startsWith(before) || !specifier.endsWith(after)) return [];
      return paths[pattern]!.replace("*", specifier.slice(before.length, specifier.length - after.length));
    });
    return matching.find((source) => texts.has(source)) ?? matching[0];
  };
  return {
    outlineOf: memoized((source) => {
      const text = texts.get(source);
      // A message about a file that no public type reaches does no harm.
      if (text === undefined || messages.includes(`${source}(`))
        throw new Error(`the declarations of ${source} do not compile:\n${messages}`);
      return outlineOf(text);
    }),
    resolve: (specifier, source) =>
      specifier.startsWith(".") ? posix.join(posix.dirname(source), specifier) : (ofWorkspace(specifier) ?? null),
  };
}

/** Runs TypeScript 7, and returns the declarations of each source. It checks no types: `npm run typecheck` does that. */
async function compiled(
  root: string,
  entries: readonly string[],
  paths: Readonly<Record<string, string>>,
): Promise<{ readonly texts: ReadonlyMap<string, string>; readonly messages: string }> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-declarations-"));
  const compilerOptions = {
    noEmit: false,
    noCheck: true,
    allowJs: false,
    checkJs: false,
    declaration: true,
    emitDeclarationOnly: true,
    incremental: false,
    tsBuildInfoFile: null,
    outDir: folder,
    rootDir: root,
    stripInternal: true,
    typeRoots: [join(root, "node_modules", "@types")],
    // Without these paths the compiler would find the workspaces in node_modules and take them for external packages, for which it writes no declarations.
    paths: Object.fromEntries(Object.entries(paths).map(([name, file]) => [name, [join(root, file)]])),
  };
  const files = entries.map((entry) => join(root, entry));
  try {
    const config = { extends: join(root, "tsconfig.json"), include: [], files, compilerOptions };
    writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
    // Each further thread would have a checker of its own, which infers the same types again.
    const command = [join(root, "node_modules", "typescript-native", "bin", "tsc"), "-p", folder, "--singleThreaded"];
    const messages = await promisify(execFile)(process.execPath, command, { cwd: root }).then(
      () => "",
      ({ message, stdout }) => `${stdout}${message}`,
    );
    const written = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) => path.endsWith(".d.ts"));
    const sourceOf = (path: string): string => path.replaceAll(sep, "/").replace(/\.d\.ts$/, ".ts");
    return { messages, texts: new Map(written.map((path) => [sourceOf(path), readProjectFile(folder, path)])) };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The source file for each name that a workspace exports. Both may have a `*`. */
function workspacePaths(root: string): Record<string, string> {
  const paths: Record<string, string> = {};
  for (const workspace of workspacesOf(root)) {
    const { exports, name } = JSON.parse(readProjectFile(root, `${workspace}/package.json`)) as {
      readonly name: string;
      readonly exports: Readonly<Record<string, string | { readonly default: string }>>;
    };
    for (const [as, to] of Object.entries(exports)) {
      const file = typeof to === "string" ? to : to.default;
      paths[as.replace(/^\./, name)] = posix.join(workspace, file);
    }
  }
  return paths;
}

/**
 * Returns the type declarations that the package's entry files reach. `uses`: published packages whose types are imported
 * and not copied into this package.
 */
export function declarationsOf(
  emission: Emission,
  { entries, uses }: { readonly entries: readonly string[]; readonly uses: readonly string[] },
): Declarations {
  const resolve = (specifier: string, source: string): string | null =>
    uses.includes(specifier) ? null : emission.resolve(specifier, source);
  const { foreign, texts } = mergedDeclarations({ outlineOf: emission.outlineOf, resolve }, entries);
  return {
    files: new Map(Array.from(texts, ([path, text]) => [join("types", path.replace(/\.ts$/, ".d.ts")), text])),
    dependencies: new Set([...foreign].filter((specifier) => !isBuiltin(specifier)).map(packageOf)),
  };
}

function isBuiltin(specifier: string): boolean {
  return specifier.startsWith("node:") || builtinModules.includes(specifier);
}

/** The name of the package that an import names: "pg/lib/utils" is in "pg". */
export function packageOf(specifier: string): string {
  const [scope, name] = specifier.split("/");
  return specifier.startsWith("@") ? `${scope}/${name}` : scope!;
}

export function writeFiles(directory: string, files: ReadonlyMap<string, string>): void {
  for (const [path, text] of files) {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}

/** Reads a file of this project. */
export function readProjectFile(root: string, path: string): string {
  return readFileSync(join(root, path), "utf8");
}
