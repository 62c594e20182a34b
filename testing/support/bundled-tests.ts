// A Vite plug-in that bundles the selected quick test files before they run. Vite would transform thousands of
// modules one by one, and send each to each worker. With this plug-in it sees one line for each test file, which
// imports the bundle, and Node loads the rest. docs/decisions/0085-bundled-quick-tests.md has the measurements.
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { type Plugin as BundlerPlugin, build } from "esbuild";
import type { Plugin } from "vitest/config";
import type { Reporter, TestSpecification } from "vitest/node";
import { requireBanner, sourceLocations } from "./bundling.ts";

/** A test that replaces a module or one of its exports needs Vite's loader. */
const replacesModules = /\bvi\.(mock|doMock|resetModules)\(|^import \* as (\w+) .*\.spyOn\(\2,/ms;

/** Leaves other people's packages to Node. Those that a workspace has installed for itself are named by their path. */
function installedPackages(root: string): BundlerPlugin {
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  const entries = Object.entries(packages as Record<string, { link?: boolean }>);
  const installed = entries.filter(([, { link }]) => link !== true).map(([path]) => path.split("node_modules/"));
  const direct = installed.filter((parts) => parts.length === 2) as [workspace: string, name: string][];
  const nested = direct.filter(([workspace]) => workspace !== "");
  return {
    name: "installed-packages",
    setup(bundler) {
      bundler.initialOptions.external = direct.filter(([workspace]) => workspace === "").map(([, name]) => name);
      for (const [workspace, name] of nested)
        bundler.onResolve({ filter: new RegExp(`^${name}(/|$)`) }, ({ importer, path }) =>
          importer.startsWith(join(root, workspace))
            ? { path: pathToFileURL(createRequire(importer).resolve(path)).href, external: true }
            : null,
        );
    },
  };
}

export class BundledTests implements Reporter {
  readonly #bundles = new Map<string, string>();

  readonly plugin: Plugin = {
    name: "blumfeld:bundled-tests",
    enforce: "pre",
    load: (id) => (this.#bundles.has(id) ? `import ${JSON.stringify(this.#bundles.get(id))};` : null),
  };

  async onTestRunStart(specifications: readonly TestSpecification[]): Promise<void> {
    const own = specifications.filter(
      ({ moduleId, project }) =>
        project.name.startsWith("quick-") && !replacesModules.test(readFileSync(moduleId, "utf8")),
    );
    // Watching needs Vite's graph of the modules.
    if (own.length === 0 || own[0]!.project.globalConfig.watch || process.env.BLUMFELD_UNBUNDLED === "1") return;
    const { root } = own[0]!.project.config;
    // Below node_modules, the bundles find the installed packages, and Vitest leaves them to Node.
    const cache = join(root, "node_modules", ".cache");
    mkdirSync(cache, { recursive: true });
    const folder = mkdtempSync(join(cache, "tests-"));
    process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
    const entryPoints = own.map(({ moduleId }) => ({
      in: moduleId,
      out: relative(root, moduleId).replace(/[\\/]/g, "--"),
    }));
    await build({
      absWorkingDir: root,
      entryPoints,
      outdir: folder,
      outExtension: { ".js": ".mjs" },
      bundle: true,
      splitting: true,
      format: "esm",
      platform: "node",
      target: "node20",
      sourcemap: "linked",
      sourcesContent: false,
      banner: { js: requireBanner },
      logLevel: "silent",
      plugins: [sourceLocations(/\.(tsx?|mjs)$/), installedPackages(root)],
    });
    for (const entry of entryPoints) this.#bundles.set(entry.in, join(folder, `${entry.out}.mjs`));
  }
}
