// Writes the type declarations of `import "blumfeld"` to dist/types, for programs that install this repository itself. Published packages get theirs from
// tools/package.
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { declarationsOf, emitDeclarations, writeFiles } from "../package/declarations.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");
const entries = ["apps/server/index.ts"];
const { files } = declarationsOf(await emitDeclarations(root, entries), { entries, uses: [] });
writeFiles(join(root, "dist"), files);
