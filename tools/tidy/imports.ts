// Lint rules for imports: the layers of docs/internals/architecture.md, the order of packages in core, and which Node.js modules a layer may use.
import { posix } from "node:path";
import ts from "typescript";
import { type Finding, isGenerated, isTest, isTypeScript, lineAt, type SourceFile } from "./finding.ts";

type Layer = "core" | "host" | "broker" | "client" | "platform" | "apps" | "testing" | "tools";

const mayImport: Readonly<Record<Layer, readonly Layer[]>> = {
  core: ["core"],
  host: ["host", "core"],
  broker: ["broker", "host", "core"],
  client: ["client", "host", "core"],
  platform: ["platform", "client", "host", "core"],
  apps: ["apps", "platform", "client", "broker", "host", "core"],
  testing: ["testing", "tools", "apps", "platform", "client", "broker", "host", "core"],
  tools: ["tools", "testing", "apps", "platform", "client", "broker", "host", "core"],
};

const reasons: Readonly<Record<Layer, string>> = {
  core: "core decides and does nothing: what it needs from the world comes as an argument, so that a cluster can be simulated from one seed",
  host: "host implements core's ports for any program; a broker or a client is built on it, not into it",
  broker: "a broker and a client meet on the wire only, as strangers do; what apps compose a broker must not know",
  client: "a client must work against any Kafka cluster, so it may not know our broker",
  platform:
    "the platform is written as a user's program would be, on the client alone, so that it runs on any Kafka cluster",
  apps: "what users install may not carry tests or tools",
  testing: "testing may import everything",
  tools: "tools may import everything",
};

/** The packages of core. Each may import only those before it in this list. */
export const corePackages = [
  "base",
  "java",
  "json",
  "columns",
  "settings",
  "model",
  "compression",
  "protocol",
  "log",
  "delivery",
  "tiering",
  "replication",
  "quorum",
  "controller",
  "coordinator",
  "security",
  "balance",
  "freshness",
];

/** The packages of the platform. Each may import only those before it in this list. */
export const platformPackages = [
  "kafkajs",
  "schemas",
  "file-formats",
  "state",
  "iceberg",
  "service",
  "registry",
  "catalog",
  "connect",
  "connectors",
  "streams",
  "sql",
  "ksql",
  "rest-proxy",
  "mqtt",
  "balancer",
  "standby",
];

const workspaceFolders: readonly (readonly [name: string, folder: string])[] = [
  ["@blumfeld/core", "core"],
  ["@blumfeld/host", "host"],
  ["@blumfeld/broker", "broker"],
  ["@blumfeld/client", "client"],
  ["@blumfeld/kafkajs", "platform/kafkajs"],
  ["@blumfeld/schemas", "platform/schemas"],
  ["@blumfeld/state", "platform/state"],
  ["@blumfeld/file-formats", "platform/file-formats"],
  ["@blumfeld/iceberg", "platform/iceberg"],
  ["@blumfeld/catalog", "platform/catalog"],
  ["@blumfeld/service", "platform/service"],
  ["@blumfeld/registry", "platform/registry"],
  // The names under which the registry is published, which `paths` in tsconfig.json gives to the examples.
  ["@blumfeld/schema-registry/server", "platform/registry"],
  ["@blumfeld/schema-registry", "platform/registry/serdes"],
  ["@blumfeld/connect", "platform/connect"],
  ["@blumfeld/connectors", "platform/connectors"],
  ["@blumfeld/streams", "platform/streams"],
  ["@blumfeld/sql", "platform/sql"],
  ["@blumfeld/ksql", "platform/ksql"],
  ["@blumfeld/rest-proxy", "platform/rest-proxy"],
  ["@blumfeld/mqtt", "platform/mqtt"],
  ["@blumfeld/balancer", "platform/balancer"],
  ["@blumfeld/standby", "platform/standby"],
  ["@blumfeld/console", "apps/console"],
  ["@blumfeld/operations", "apps/operations"],
  ["@blumfeld/terminal", "apps/terminal"],
  ["@blumfeld/kafka-tools", "apps/kafka-tools"],
  ["@blumfeld/cli", "apps/cli"],
  ["@blumfeld/testing", "testing"],
  ["@blumfeld/testkit", "apps/testkit"],
  ["blumfeld", "apps/server"],
];

/** The folder with simulated clocks, disks and networks. Only tests and the published test kit may import it. */
const pretending = "host/simulated";
const mayPretend = /^(apps\/testkit|host\/simulated|testing|tools)\//;

/** Matches Node.js modules with side effects: files, sockets, processes, time. */
const doing =
  /^node:(fs|fs\/promises|net|tls|dgram|dns|dns\/promises|http|https|http2|child_process|cluster|timers|timers\/promises|worker_threads|perf_hooks|os)$/;
/** Connectors read and write other systems, so they may use files and sockets. */
const mayDo = /^platform\/(sql\/)?connectors\//;
/** Matches the Node.js modules that only apps may import, to read the machine's memory and cores and to measure the event loop. */
const doingInApps = /^node:(perf_hooks|os)$/;
/** Matches the Node.js modules with which commands may read and write the files that a user names. */
const doingInCommands = /^node:(fs|fs\/promises)$/;
const withUsersFiles = /^apps\/(cli|kafka-tools|terminal|operations\/inspect)\//;
/** Node.js modules that core may import. `module` is needed to load the codecs' native modules, `vm` to stop a slow pattern. */
const pureInCore = /^node:(buffer|zlib|crypto|util|assert|module|vm)$/;

interface Import {
  readonly name: string;
  readonly position: number;
}

const importsByFile = new WeakMap<SourceFile, Import[]>();

/** Every module that a file names in `import`, `export … from`, `import()`, `require()` or `declare module`, types included. */
export function importsIn(file: SourceFile): Import[] {
  const known = importsByFile.get(file);
  if (known !== undefined) return known;
  const imports: Import[] = [];
  const visit = (node: ts.Node): void => {
    const specifier = specifierOf(node);
    if (specifier !== undefined && ts.isStringLiteralLike(specifier))
      imports.push({ name: specifier.text, position: specifier.end });
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile(file.path, file.text, ts.ScriptTarget.Latest));
  importsByFile.set(file, imports);
  return imports;
}

function specifierOf(node: ts.Node): ts.Node | undefined {
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) return node.moduleSpecifier;
  if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)) return node.argument.literal;
  if (ts.isModuleDeclaration(node)) return node.name;
  if (!ts.isCallExpression(node)) return undefined;
  const callee = node.expression;
  const isImport =
    callee.kind === ts.SyntaxKind.ImportKeyword || (ts.isIdentifier(callee) && callee.text === "require");
  return isImport ? node.arguments[0] : undefined;
}

export function importFindings(file: SourceFile): Finding[] {
  const { path, text } = file;
  if (!isTypeScript(path) || isGenerated(path)) return [];
  const layer = path.split("/", 1)[0] as Layer;
  if (!(layer in mayImport)) return [];
  const findings: Finding[] = [];
  for (const { name, position } of importsIn(file)) {
    const complaint = name.startsWith("node:")
      ? builtinComplaint(layer, path, name)
      : layerComplaint(layer, path, name);
    if (complaint !== null)
      findings.push({ file: path, line: lineAt(text, position), rule: "imports", message: complaint });
  }
  return findings;
}

function builtinComplaint(layer: Layer, path: string, name: string): string | null {
  if (layer === "host" || layer === "testing" || layer === "tools" || isTest(path)) return null;
  if (layer === "core") return pureInCore.test(name) ? null : `core may not import ${name}: ${reasons.core}`;
  if (!doing.test(name) || (layer === "apps" && doingInApps.test(name))) return null;
  if (mayDo.test(path)) return null;
  if (withUsersFiles.test(path) && doingInCommands.test(name)) return null;
  return `${layer} may not import ${name}: files, sockets, processes and time are host's, behind ports that a test can replace`;
}

function layerComplaint(layer: Layer, path: string, name: string): string | null {
  const target = targetOf(path, name);
  if (target === null) return null;
  const targetLayer = target.split("/", 1)[0] as Layer;
  if (!(targetLayer in mayImport)) return null;
  if (target.startsWith(pretending) && !mayPretend.test(path) && !isTest(path))
    return `${path} may not import ${name}: a clock that is steered and a disk that fails have no place where somebody's data is kept`;
  if (!mayImport[layer].includes(targetLayer)) {
    // Tests may import the real implementations in host/, and everything in testing/.
    if ((targetLayer === "testing" || targetLayer === "host") && isTest(path)) return null;
    if (targetLayer === "testing") return `${layer} may not import ${name}: nothing that ships may depend on tests`;
    return `${layer} may not import ${name}: ${reasons[layer]}`;
  }
  if (layer !== targetLayer || isTest(path)) return null;
  if (layer === "platform") return platformComplaint(path, target, name);
  return layer === "core" ? coreComplaint(path, target, name) : null;
}

function platformComplaint(path: string, target: string, name: string): string | null {
  const own = path.split("/")[1]!;
  const other = target.split("/")[1]!;
  if (own === other || platformPackages.indexOf(other) < platformPackages.indexOf(own)) return null;
  return `platform/${own} may not import ${name}: inside the platform each package knows only those before it (${platformPackages.join(", ")}), so that schemas and state can be tested without a service`;
}

/** The path from the project's root that an import refers to, or null for external packages. */
export function targetOf(path: string, name: string): string | null {
  if (name.startsWith(".")) return posix.normalize(posix.join(posix.dirname(path), name));
  for (const [workspace, folder] of workspaceFolders)
    if (name === workspace || name.startsWith(`${workspace}/`)) return folder + name.slice(workspace.length);
  return null;
}

function coreComplaint(path: string, target: string, name: string): string | null {
  const own = path.split("/")[1]!;
  const other = target.split("/")[1]!;
  if (own === other) return null;
  const ownPlace = corePackages.indexOf(own);
  const otherPlace = corePackages.indexOf(other);
  if (otherPlace < 0) return `core has no package ${other}: add it to the order in tools/tidy/imports.ts`;
  if (otherPlace > ownPlace)
    return `core/${own} may not import core/${other}: inside core each package knows only those before it (${corePackages.join(", ")}), so that each can be read and tested alone`;
  if (name.startsWith(".") && !target.endsWith("/index.ts"))
    return `import ${other} through its index.ts: what a package exports is what others may rely on`;
  return null;
}
