// npm run check -- machines: tries the installed packages on other systems, disks, processors and package managers.
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { executableFile, type Target } from "../../../tools/executable/targets.ts";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { mustRun } from "../compat/runner/process.ts";
import { machines } from "./machines.ts";

const usage = `npm run check -- machines [MACHINE…] [options]
  MACHINE                  ${Object.keys(machines).join(", ")}; default: all
  --only NAME              a stop of the tour, or for wine-tests a part of the tests' paths ("." for all); may be repeated
  --packages DIRECTORY     the output of \`npm run package\`, which is otherwise made again
  --executables DIRECTORY  the executables of \`npm run release\`, which are otherwise made again
  --keep                   keep the projects and their data

It needs Debian on x64. As root, it installs Wine, qemu and ntfs-3g. Only root can mount the disk of "caseless".
`;
const { positionals, values } = readCommandLine(usage, {
  allowPositionals: true,
  options: {
    only: { type: "string", multiple: true },
    packages: { type: "string" },
    executables: { type: "string" },
    keep: { type: "boolean" },
  },
});
const unknown = positionals.find((name) => !Object.hasOwn(machines, name));
if (unknown !== undefined) refuseCommandLine(usage, `There is no machine named ${unknown}.`);

const root = mkdtempSync(join(tmpdir(), "blumfeld-machines-"));
if (values.keep) process.stdout.write(`The files stay in ${root}\n`);
else process.once("exit", () => rmSync(root, { recursive: true, force: true, maxRetries: 5 }));

const runTool = (...args: string[]) => mustRun(process.execPath, ["--import", "tsx", ...args], { cwd: projectDir });

async function tarballs(): Promise<string[]> {
  const folder = resolve(values.packages ?? join(root, "packages"));
  if (!existsSync(folder)) await runTool("tools/package/main.ts", folder);
  return readdirSync(folder).flatMap((name) => (name.endsWith(".tgz") ? [join(folder, name)] : []));
}

async function executable(target: Target): Promise<string> {
  const file = resolve(values.executables ?? root, executableFile(target));
  if (!existsSync(file)) await runTool("tools/executable/main.ts", "--target", target, file);
  return file;
}

for (const name of positionals.length === 0 ? Object.keys(machines) : positionals) {
  process.stdout.write(`\n${name}\n`);
  const folder = mkdtempSync(join(root, `${name}-`));
  if (await machines[name]!({ folder, only: values.only, tarballs, executable })) continue;
  process.stdout.write(`REPEAT  npm run check -- machines ${name}\n`);
  process.exitCode = 1;
}
