// Bundles test files with the instrumented sources, so that a new test process has its modules within a moment.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin, transform } from "esbuild";
import { installedPackages, requireBanner, sourceLocations } from "../../support/bundling.ts";

/**
 * Each test file is bundled a second time with this suffix. Its imports are then shared, so esbuild moves them into
 * chunks, which stay loaded when the test file is evaluated again.
 */
const twinSuffix = "?twin";

const mutantSources = (instrumented: ReadonlyMap<string, string>): Plugin => ({
  name: "mutant-sources",
  setup(bundler) {
    bundler.onResolve({ filter: /\?twin$/ }, ({ path }) => ({
      path: path.slice(0, -twinSuffix.length),
      suffix: twinSuffix,
    }));
    bundler.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const text = instrumented.get(path);
      if (text === undefined) return null;
      // `sourceLocations` reads from the disk, so it cannot do this for an instrumented file.
      const location = { url: pathToFileURL(path).href, dirname: dirname(path), filename: path };
      const define = Object.fromEntries(
        Object.entries(location).map(([key, value]) => [`import.meta.${key}`, JSON.stringify(value)]),
      );
      return { contents: (await transform(text, { define, loader: "ts", sourcefile: path })).code, loader: "js" };
    });
  },
});

/** Node evaluates a module anew for each query. The import is in this text because Vite would rewrite it in the runner. */
const loaderText = (tests: readonly string[]): string => `
const tests = ${JSON.stringify(tests)};
let count = 0;
module.exports = (file) => (tests.includes(file) ? import("./" + tests.indexOf(file) + ".mjs?" + count++) : null);
`;

/** Takes absolute paths. Returns the path of a CommonJS module that exports a `BundleLoader`. */
export async function bundleTests(
  root: string,
  tests: readonly string[],
  instrumented: ReadonlyMap<string, string>,
): Promise<string> {
  // Below node_modules, the bundles find the installed packages.
  const cache = join(root, "node_modules", ".cache");
  mkdirSync(cache, { recursive: true });
  const folder = mkdtempSync(join(cache, "mutants-"));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  await build({
    absWorkingDir: root,
    entryPoints: tests.flatMap((test, index) => [
      { in: test, out: `${index}` },
      { in: test + twinSuffix, out: `${index}-twin` },
    ]),
    outdir: folder,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node20",
    banner: { js: requireBanner },
    logLevel: "silent",
    plugins: [mutantSources(instrumented), sourceLocations(/\.(tsx?|mjs)$/), installedPackages(root)],
  });
  const loader = join(folder, "loader.cjs");
  writeFileSync(loader, loaderText(tests));
  return loader;
}
