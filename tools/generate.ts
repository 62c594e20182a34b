// npm run codegen [-- --check]: writes all generated files, first the protocol's codecs and then the documents, which
// are made from them. With --check it writes nothing, and fails if a file is not current.
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";

for (const generator of ["codegen", "docs"]) {
  const program = fileURLToPath(new URL(`${generator}/main.ts`, import.meta.url));
  const { status } = spawnSync(process.execPath, [...process.execArgv, program, ...process.argv.slice(2)], {
    stdio: "inherit",
  });
  if (status !== 0) process.exit(status ?? 1);
}
