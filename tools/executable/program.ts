// Bundles what is the same in the executables of all machines: the command, its threads and the console's page.
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type BuildOptions, build, type Metafile, type Plugin } from "esbuild";
import { bundleOptions, commonJsOptions, threadEntries, threadOptions } from "../build/bundle-options.mjs";
import { buildConsole } from "../build/console.mjs";
import { thirdPartyLicenses } from "../build/third-party.mjs";
import { portableCodecs } from "../package/bundle.ts";
import { allAddons, packagesInside } from "./addons.ts";

export interface Program {
  /** Each file in this folder becomes an asset. Node.js runs entry.cjs. */
  readonly folder: string;
  /** The folder with the broker as one bundle, server.cjs, and with store-compiled.cjs. */
  readonly serverFolder: string;
  /** The licences of Blumfeld and of the bundled packages. */
  readonly licenses: string;
}

const inside = "tools/executable/inside";

/** Bundles a file of the folder `inside` instead of the project's file `original`. */
function replacing(root: string, original: string, substitute: string): Plugin {
  return {
    name: substitute,
    setup(build) {
      build.onResolve({ filter: new RegExp(`/${basename(original)}$`) }, ({ path, resolveDir }) =>
        join(resolveDir, path) === join(root, original) ? { path: join(root, inside, substitute) } : null,
      );
    },
  };
}

function packagesFromAssets(root: string): Plugin {
  return {
    name: "packages-from-assets",
    setup(build) {
      // Libraries use some of these packages too, as MongoDB's driver uses snappy.
      const namespace = "package-inside";
      build.onResolve({ filter: new RegExp(`^(${packagesInside.join("|")})$`) }, ({ path }) => ({ path, namespace }));
      build.onLoad({ filter: /./, namespace }, ({ path }) => ({
        contents: `import { requireInstalled } from "./installed.ts"; module.exports = requireInstalled("${path}");`,
        resolveDir: join(root, inside),
      }));
    },
  };
}

export async function bundleProgram(root: string, work: string): Promise<Program> {
  const folder = join(work, "program");
  const serverFolder = join(work, "server");
  const bundle = async (options: BuildOptions): Promise<Metafile> =>
    (await build({ outdir: folder, ...options, absWorkingDir: root, metafile: true })).metafile;
  // zstd has no addon for Windows on arm64, so a Node.js without its own zstd needs the portable codec.
  const common = [...bundleOptions.plugins, portableCodecs];
  const plugins = [
    ...common,
    packagesFromAssets(root),
    replacing(root, "core/base/installed.ts", "installed.ts"),
    replacing(root, "apps/cli/base/load-server.ts", "load-server.ts"),
  ];
  const metafiles = await Promise.all([
    bundle({ ...bundleOptions, plugins, entryPoints: { blum: "apps/cli/main.ts" } }),
    bundle({ ...bundleOptions, banner: {}, entryPoints: [`${inside}/module-hooks.ts`] }),
    bundle({ ...threadOptions, plugins, entryPoints: { ...threadEntries, entry: `${inside}/entry.ts` } }),
    bundle({
      ...commonJsOptions,
      plugins: [...common, replacing(root, "core/base/installed.ts", "server-installed.ts")],
      outdir: serverFolder,
      entryPoints: { server: "apps/server/index.ts", "store-compiled": "tools/executable/store-compiled.ts" },
    }),
    ...packagesInside.map((name) =>
      bundle({
        ...threadOptions,
        stdin: { contents: `module.exports = require("${name}");`, resolveDir: root },
        entryNames: `packages/${name}`,
        external: [...allAddons(root).map((addon) => addon.name), "*.node", "*.wasi.cjs"],
      }),
    ),
    buildConsole(root, join(folder, "console")).then((page) => page.metafile),
  ]);
  const own = ["NOTICE", "LICENSE"].map((name) => readFileSync(join(root, name), "utf8"));
  return { folder, serverFolder, licenses: [...own, thirdPartyLicenses(root, metafiles)].join("\n") };
}
