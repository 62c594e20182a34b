// What the bundles of tests and of their programs need to run like their sources.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Plugin } from "esbuild";

/** The brackets keep `sourceLocations` from rewriting this text when this file is itself bundled. */
export const requireBanner =
  'import { createRequire as __createRequire } from "node:module"; const require = __createRequire(import.meta["url"]);';

/** Lets the bundled modules whose paths match still find the files beside their source. */
export const sourceLocations = (filter: RegExp): Plugin => ({
  name: "source-locations",
  setup(bundler) {
    bundler.onLoad({ filter }, ({ path }) => {
      const source = readFileSync(path, "utf8");
      if (!source.includes("import.meta.")) return null;
      const location = { url: pathToFileURL(path).href, dirname: dirname(path), filename: path };
      const contents = source.replace(/import\.meta\.(url|dirname|filename)\b/g, (_, key: keyof typeof location) =>
        JSON.stringify(location[key]),
      );
      return { contents, loader: "default" };
    });
  },
});

/** Leaves other people's packages to Node. Those that a workspace has installed for itself are named by their path. */
export function installedPackages(root: string): Plugin {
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
