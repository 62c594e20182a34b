// Builds the page of the web console into dist/console: files whose names hold a hash of their content, packed once here, and a list that names the first ones.
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";
import { build } from "esbuild";

const source = "apps/console/page/main.tsx";

/**
 * Writes the page into `folder`. Returns the names of the files, and what esbuild has put into them.
 * @param {string} root
 */
export async function buildConsole(root, folder = join(root, "dist", "console")) {
  const { metafile, outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: { main: source },
    outdir: "dist/console",
    bundle: true,
    splitting: true,
    format: "esm",
    // The browsers that docs/start/console.md names.
    target: ["chrome123", "firefox125", "safari17.5"],
    entryNames: "[name]-[hash]",
    chunkNames: "[name]-[hash]",
    assetNames: "[name]-[hash]",
    loader: { ".svg": "file", ".woff2": "file", ".png": "file" },
    define: { "process.env.NODE_ENV": '"production"' },
    jsx: "automatic",
    jsxImportSource: "preact",
    minify: true,
    metafile: true,
    write: false,
    logLevel: "warning",
  });
  mkdirSync(folder, { recursive: true });
  const names = ["manifest.json"];
  for (const { contents, path } of outputFiles) {
    names.push(`${basename(path)}.br`);
    const options = {
      params: { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_SIZE_HINT]: contents.length },
    };
    writeFileSync(join(folder, `${basename(path)}.br`), brotliCompressSync(contents, options));
  }
  const main = Object.entries(metafile.outputs).find(([, { entryPoint }]) => entryPoint === source);
  if (main === undefined) throw new Error(`esbuild made no script of ${source}`);
  const [script, { cssBundle }] = main;
  const styles = cssBundle === undefined ? [] : [basename(cssBundle)];
  writeFileSync(join(folder, "manifest.json"), `${JSON.stringify({ script: basename(script), styles })}\n`);
  return { names, metafile };
}
