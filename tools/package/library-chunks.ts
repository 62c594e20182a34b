// Shortens the local names in chunks that consist of bundled libraries, such as the database drivers. Functions and
// classes keep their names, because libraries read them. Our own code keeps all names, for stack traces.
import { readFile, writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { sum } from "@blumfeld/core/base";
import { type Metafile, transform } from "esbuild";
import { minify } from "rolldown/utils";

/** The rest of such a chunk is its imports, and the few lines with which we load the library. */
const libraryShareMin = 0.97;

export async function shortenLibraryChunks(root: string, metafile: Metafile, lineLimit: number): Promise<Metafile> {
  for (const [file, { bytes, inputs }] of Object.entries(metafile.outputs)) {
    const libraries = Object.entries(inputs).filter(([source]) => source.includes("node_modules/"));
    if (sum(libraries, ([, { bytesInOutput }]) => bytesInOutput) < bytes * libraryShareMin) continue;
    const path = resolve(root, file);
    // esbuild can keep names only by adding a call for each function, which costs what it saves.
    const options = { compress: false, mangle: { toplevel: false, keepNames: true } };
    const { code, errors } = await minify(file, await readFile(path, "utf8"), options);
    if (errors.length > 0) throw new Error(`${file} cannot be minified: ${errors[0]!.message}`);
    // The drivers' tables of character sets would be twice as large with escapes.
    const printed = await transform(code, { minifyWhitespace: true, target: "node20", charset: "utf8", lineLimit });
    await writeFile(path, printed.code);
  }
  return metafile;
}
