// Bundles tests and checks, and keeps each bundle until one of its sources changes.
// docs/decisions/0085-bundled-quick-tests.md has the reasons and the measurements.
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import type { OutputFile, Plugin } from "esbuild";
import { installedPackages, requireBanner, sourceLocations } from "./bundling.ts";
import { slashed } from "./slashed.ts";

/** The stamp of each file from which a bundle was made. */
type Stamps = Record<string, string>;

/** This file is written last, so a folder that has it is complete. */
const stampsName = "sources.json";
/** A running check may still load the chunks of an outdated bundle, and the longest ones take five hours. */
const unusedMsMax = 6 * 3_600_000;

function stampOf(file: string): string {
  const stats = fs.statSync(file, { throwIfNoEntry: false });
  return `${stats?.mtimeMs} ${stats?.size}`;
}

function isCurrent(folder: string): boolean {
  const file = join(folder, stampsName);
  if (!fs.existsSync(file)) return false;
  const stamps: Stamps = JSON.parse(fs.readFileSync(file, "utf8"));
  return Object.entries(stamps).every(([source, stamp]) => stampOf(source) === stamp);
}

const outputNameOf = (root: string, entry: string): string => relative(root, entry).replace(/[\\/]/g, "--");

/** Returns the bundled file of each of the `entries`, which are absolute paths. The files share their modules. */
export async function bundled(root: string, entries: readonly string[]): Promise<Map<string, string>> {
  // Below node_modules, the bundles find the installed packages, and Vitest leaves them to Node.
  const cache = join(root, "node_modules", ".cache", "bundles");
  fs.mkdirSync(cache, { recursive: true });
  const key = createHash("sha256").update(entries.toSorted().join("\n")).digest("hex").slice(0, 12);
  const folders = fs.readdirSync(cache).map((name) => join(cache, name));
  const current = folders.find((folder) => basename(folder).startsWith(key) && isCurrent(folder));
  const folder = current ?? fs.mkdtempSync(join(cache, `${key}-`));
  fs.utimesSync(folder, new Date(), new Date());
  if (current === undefined) {
    removeUnused(folders);
    await writeBundle(root, entries, folder);
  }
  return new Map(entries.map((entry) => [entry, join(folder, `${outputNameOf(root, entry)}.mjs`)]));
}

function removeUnused(folders: readonly string[]): void {
  for (const folder of folders) {
    const usedMs = fs.statSync(folder, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (Date.now() - usedMs > unusedMsMax) fs.rmSync(folder, { recursive: true, force: true });
  }
}

/** The files that decide how the sources are resolved and compiled. */
function settingsOf(root: string): string[] {
  const { workspaces = [] } = JSON.parse(fs.readFileSync(join(root, "package.json"), "utf8"));
  const manifests = (workspaces as string[]).map((folder) => `${folder}/package.json`);
  const own = ["bundle-cache.ts", "bundling.ts"].map((name) => `testing/support/${name}`);
  return ["package.json", "package-lock.json", "tsconfig.json", ...manifests, ...own].map((file) => join(root, file));
}

async function writeBundle(root: string, entries: readonly string[], folder: string): Promise<void> {
  const stamps: Stamps = Object.fromEntries(settingsOf(root).map((file) => [file, stampOf(file)]));
  const withEffects = new Set(entries);
  const observer: Plugin = {
    name: "observer",
    setup(bundler) {
      bundler.onLoad({ filter: /./ }, ({ path }) => {
        stamps[path] = stampOf(path);
        for (const [, name] of fs.readFileSync(path, "utf8").matchAll(/^import "(\..*)";/gm))
          withEffects.add(resolve(dirname(path), name!));
        return null;
      });
    },
  };
  const { build } = await import("esbuild");
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: entries.map((entry) => ({ in: entry, out: outputNameOf(root, entry) })),
    outdir: folder,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    splitting: true,
    write: false,
    format: "esm",
    platform: "node",
    target: "node20",
    sourcemap: "linked",
    sourcesContent: false,
    banner: { js: requireBanner },
    logLevel: "silent",
    plugins: [observer, sourceLocations(/\.(tsx?|mjs)$/), installedPackages(root)],
  });
  const needed = chunksOf(outputFiles, new Set([...withEffects].map((file) => slashed(relative(root, file)))));
  for (const file of outputFiles)
    fs.writeFileSync(file.path, file.path.endsWith(".mjs") ? withoutIdleImports(file.text, needed) : file.contents);
  fs.writeFileSync(join(folder, `${stampsName}.part`), JSON.stringify(stamps));
  fs.renameSync(join(folder, `${stampsName}.part`), join(folder, stampsName));
}

/** The names of the chunks that contain these sources. esbuild begins each module with its path as a comment. */
function chunksOf(files: readonly OutputFile[], sources: ReadonlySet<string>): Set<string> {
  const chunks = files.filter(({ path }) => /^chunk-\w+\.mjs$/.test(basename(path)));
  const hasSource = ({ text }: OutputFile) =>
    [...text.matchAll(/^\/\/ (.*)$/gm)].some(([, path]) => sources.has(path!));
  return new Set(chunks.filter(hasSource).map(({ path }) => basename(path)));
}

/**
 * esbuild lets each entry import every chunk that it can reach, even through an unused line of an index.ts. For the
 * quick tests, Node would resolve 300,000 such imports. The lines stay as empty ones, so the source maps remain right.
 */
function withoutIdleImports(code: string, needed: ReadonlySet<string>): string {
  return code.replace(/^import "\.\/(chunk-\w+\.mjs)";$/gm, (line, chunk: string) => (needed.has(chunk) ? line : ""));
}
