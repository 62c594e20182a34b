// What the bundles of tests and of their programs need to run like their sources.
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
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
