// Lint rule for the whole project: each workspace declares the packages that it imports, and no others. Without it, an
// import works only because npm has put another workspace's dependency into the common node_modules.
import { packageOf } from "../package/declarations.ts";
import { type Finding, isGenerated, isTest, isTypeScript, lineAt, type SourceFile } from "./finding.ts";
import { importsIn, targetOf } from "./imports.ts";

interface Manifest {
  readonly name: string;
  readonly workspaces?: readonly string[];
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

interface Workspace {
  /** The workspace's folder with a slash at its end; empty for the root, which has the tools and the examples. */
  readonly prefix: string;
  readonly name: string;
  readonly forShipping: readonly string[];
  readonly forDevelopment: readonly string[];
  readonly imported: Set<string>;
}

const codecs = ["@node-rs/crc32", "@toondepauw/node-zstd", "lz4-napi", "snappy"];

/** Dependencies that no import names, by workspace: they are loaded by name at run time, or run as programs. */
const usedWithoutImport: Readonly<Record<string, readonly string[]>> = {
  // dist/ loads these beside itself, also where this repository is installed from its git URL.
  "": [
    ...codecs,
    "pino",
    "koffi",
    "vega-datasets",
    "@biomejs/biome",
    "tsx",
    "typescript-native",
    "@types/node",
    "kafkajs",
  ],
  "core/": [...codecs, "koffi"],
  "host/": ["koffi"],
  // For host, pino is optional. The package blumfeld always logs with it.
  "apps/server/": ["pino"],
  "platform/connectors/": ["libsql"],
  "testing/": ["axe-core"],
};

export function dependencyFindings(files: readonly SourceFile[]): Finding[] {
  const workspaces = workspacesOf(files);
  const root = workspaces.at(-1)!;
  const ownerOf = (path: string) => workspaces.find(({ prefix }) => `${path}/`.startsWith(prefix))!;
  const findings: Finding[] = [];
  for (const file of files.filter(({ path }) => isChecked(path))) {
    const own = ownerOf(file.path);
    const isShipped = own !== root && !isTest(file.path);
    for (const { name: imported, position } of importsIn(file)) {
      const target = targetOf(file.path, imported);
      const other = target === null ? null : ownerOf(target);
      const name = other?.name ?? packageOf(imported);
      if (/^(node:|\*)/.test(imported) || other === own) continue;
      own.imported.add(name);
      // The root names the workspaces in `workspaces`. Every test may use the helpers of testing/.
      if (other !== null && (own === root || (!isShipped && other.prefix === "testing/"))) continue;
      if (own.forShipping.includes(name) || (!isShipped && own.forDevelopment.includes(name))) continue;
      // All tests share the root's tools, such as Vitest.
      if (!isShipped && root.forDevelopment.includes(name)) root.imported.add(name);
      else {
        const field = isShipped ? "dependencies" : "devDependencies";
        const message = `imports ${name}: add it to the ${field} of ${own.prefix}package.json, and run npm install`;
        findings.push({ file: file.path, line: lineAt(file.text, position), rule: "dependencies", message });
      }
    }
  }
  return [...findings, ...workspaces.flatMap((workspace) => unusedIn(workspace, workspaces))];
}

/**
 * The JavaScript programs in testing/ run in projects of their own, in which their runners install other clients. Those
 * in bin/ only start the bundle in dist/, and VitePress's settings import what tools/site/package.json installs.
 */
function isChecked(path: string): boolean {
  return (
    (isTypeScript(path) && !isGenerated(path)) ||
    (path.endsWith(".mjs") && !/^testing\/|\/(bin|\.vitepress)\//.test(path))
  );
}

function unusedIn(own: Workspace, all: readonly Workspace[]): Finding[] {
  const isUsed = (name: string): boolean =>
    own.imported.has(name) ||
    usedWithoutImport[own.prefix]?.includes(name) === true ||
    (name.startsWith("@types/") && all.some(({ imported }) => imported.has(name.slice("@types/".length))));
  return [...new Set([...own.forShipping, ...own.forDevelopment])]
    .filter((name) => !isUsed(name))
    .map((name) => ({
      file: `${own.prefix}package.json`,
      line: 0,
      rule: "dependencies",
      message: `nothing here imports ${name}: remove it, or list it in usedWithoutImport of tools/tidy/dependencies.ts`,
    }));
}

/** The root comes last, so that the first workspace whose prefix matches a path is the path's owner. */
function workspacesOf(files: readonly SourceFile[]): Workspace[] {
  const manifestOf = (prefix: string): Manifest =>
    JSON.parse(files.find(({ path }) => path === `${prefix}package.json`)!.text);
  return [...(manifestOf("").workspaces ?? []).map((folder) => `${folder}/`), ""].map((prefix) => {
    const { dependencies, devDependencies, name, optionalDependencies, peerDependencies } = manifestOf(prefix);
    const forShipping = Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies });
    return { prefix, name, forShipping, forDevelopment: Object.keys(devDependencies ?? {}), imported: new Set() };
  });
}
