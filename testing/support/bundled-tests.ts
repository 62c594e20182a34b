// A Vite plug-in that bundles the selected test files before they run. Vite would transform thousands of
// modules one by one, and send each to each worker. With this plug-in it sees one line for each test file, which
// imports the bundle, and Node loads the rest. docs/decisions/0085-bundled-quick-tests.md has the measurements.
import { readFileSync } from "node:fs";
import type { Plugin } from "vitest/config";
import type { Reporter, TestSpecification } from "vitest/node";
import { bundled } from "./bundle-cache.ts";
import { filesBelow } from "./project-files.ts";
import { slashed } from "./slashed.ts";

/** A test that replaces a module or one of its exports needs Vite's loader. Others say so in a comment. */
const needsVite = /\bvi\.(mock|doMock|resetModules)\(|^import \* as (\w+) .*\.spyOn\(\2,|^\/\/ Not bundled, because /ms;
const slowTest = /\.(system|long)\.test\.ts$/;

const canBeBundled = (file: string): boolean => !needsVite.test(readFileSync(file, "utf8"));

/** One bundle of all system and long tests. CI starts Vitest a hundred times, and each start uses this one. */
export function bundleSlowTests(root: string): Promise<Map<string, string>> {
  const files = filesBelow(slashed(root)).filter((file) => slowTest.test(file));
  return bundled(root, files.filter(canBeBundled));
}

export class BundledTests implements Reporter {
  #bundles = new Map<string, string>();

  readonly plugin: Plugin = {
    name: "blumfeld:bundled-tests",
    enforce: "pre",
    load: (id) => (this.#bundles.has(id) ? `import ${JSON.stringify(this.#bundles.get(id))};` : null),
  };

  async onTestRunStart(specifications: readonly TestSpecification[]): Promise<void> {
    const files = specifications.map(({ moduleId }) => moduleId).filter(canBeBundled);
    if (files.length === 0 || process.env.BLUMFELD_UNBUNDLED === "1") return;
    const { config, globalConfig } = specifications[0]!.project;
    // Watching needs Vite's graph of the modules.
    if (globalConfig.watch) return;
    const isShared = process.env.BLUMFELD_SHARED_BUNDLE === "1" && files.every((file) => slowTest.test(file));
    this.#bundles = await (isShared ? bundleSlowTests(config.root) : bundled(config.root, files));
  }
}
