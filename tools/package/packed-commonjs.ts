// Stores the CommonJS copy of a package compressed, with a small file for each entry that unpacks it. Only loaders that
// cannot require ES modules use that copy, which Jest is, and unpacked it would be as large as all other code together.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { brotliCompress, constants } from "node:zlib";

export const packedFile = "entries.cjs.br";

/**
 * Exports a function for each entry, or null in a user's bundle, which has left the packed file behind. Node's modules do
 * not come from `require`, because a test may have replaced `fs` with a mock.
 */
const unpacker = `"use strict";
// ${packedFile} is this package's code as CommonJS, compressed with Brotli. The .mjs files have the same code.
const fs = process.getBuiltinModule("node:fs");
const path = typeof __filename === "string" ? \`\${__filename}.br\` : "";
module.exports = null;
if (fs.existsSync(path)) {
  const code = process.getBuiltinModule("node:zlib").brotliDecompressSync(fs.readFileSync(path)).toString();
  const source = \`(function (exports, require, __filename, __dirname) {\${code}\\n})\\n//# sourceURL=\${encodeURI(path)}\`;
  const entries = {};
  (0, eval)(source)(entries, require, __filename, __dirname);
  module.exports = entries;
}
`;

/** A bundler follows the second `require`, so a user's bundle has the ES module. */
const entryFile = (name: string): string => `"use strict";
const entries = require("./entries.cjs");
module.exports = entries === null ? require("./${name}.mjs") : entries["${name}"]();
`;

/** `code`: a CommonJS bundle that exports, for each of the `names`, a function that loads this entry. */
export async function writePackedCommonJs(folder: string, names: readonly string[], code: Uint8Array): Promise<void> {
  // This quality is slow, but saves an eighth over the fast ones, which keeps the packages within their size bound.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 10, [constants.BROTLI_PARAM_SIZE_HINT]: code.length };
  // With room for the whole result, zlib's thread does not wait for this one after each piece.
  const options = { params, chunkSize: code.length };
  await writeFile(join(folder, packedFile), await promisify(brotliCompress)(code, options));
  await writeFile(join(folder, "entries.cjs"), unpacker);
  for (const name of names) await writeFile(join(folder, `${name}.cjs`), entryFile(name));
}
