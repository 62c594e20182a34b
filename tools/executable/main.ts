// npm run executable: builds the blum command with Node.js and all dependencies as one file.
import { statSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { buildExecutables, type Executable, pinnedRuntime, runningRuntime } from "./build.ts";
import { releaseNodeVersion } from "./node-builds.ts";
import { executableFile, parseTargets, programFile, targets } from "./targets.ts";

const usage = `npm run executable [-- FILE]                  for this machine, with the running Node.js. Default: dist/blum
npm run executable -- --target TARGET [FILE]  with Node.js ${releaseNodeVersion}. Default: dist/executables/blum-TARGET

--target can be repeated: ${targets.join(", ")}, or all.
Distribute FILE.LICENSES.txt with the executable.
`;

// By default, esbuild spends a quarter of its time on collecting garbage.
process.env.GOGC ??= "800";
process.env.GOMEMLIMIT ??= "1500MiB";

const root = fileURLToPath(new URL("../..", import.meta.url));

function executablesFor(files: readonly string[], targetNames: readonly string[]): Executable[] {
  const wanted = parseTargets(targetNames);
  const [file, ...more] = files.map((name) => resolve(name));
  if (more.length > 0 || (file !== undefined && wanted.length > 1))
    throw new Error(`name at most one file, and only for one target\n${usage}`);
  if (wanted.length === 0)
    return [{ file: file ?? join(root, "dist", programFile("blum", process)), runtime: runningRuntime() }];
  return wanted.map((target) => ({
    file: file ?? join(root, "dist", "executables", executableFile(target)),
    runtime: pinnedRuntime(target),
  }));
}

async function build(executables: readonly Executable[]): Promise<string> {
  await buildExecutables(root, executables);
  const megabytes = (file: string): string => (statSync(file).size / 1e6).toFixed(0);
  return executables.map(({ file, runtime }) => `${file} (${megabytes(file)} MB, Node ${runtime.version})\n`).join("");
}

try {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: { target: { type: "string", multiple: true }, help: { type: "boolean" } },
  });
  process.stdout.write(values.help ? usage : await build(executablesFor(positionals, values.target ?? [])));
} catch (error) {
  process.stderr.write(`executable: ${(error as Error).message}\n`);
  process.exitCode = 1;
}
