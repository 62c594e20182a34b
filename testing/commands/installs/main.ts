// npm run check -- installs: installs Blumfeld as a user who is not root, from the tarballs and from a git URL, on Node
// 20, 22, 24 and 26. Each installation must embed a broker, run all services, serve the console's page and return a record.
// Root runs this as the user `nobody`.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { buildSync } from "esbuild";
import { readCommandLine, refuseCommandLine, wholeNumberOption } from "../../support/command-line.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { fetchFromConda } from "../compat/runner/conda.ts";
import { mustRun } from "../compat/runner/process.ts";

const usage = `npm run check -- installs [options]
  --node MAJOR          a version of Node, which conda-forge supplies; may be repeated (default 20, 22, 24 and 26)
  --from SOURCE         tarballs, or git for the last commit; may be repeated (default both)
  --packages DIRECTORY  the output of \`npm run package\`, which is otherwise made again
`;
const { values } = readCommandLine(usage, {
  options: {
    node: { type: "string", multiple: true, default: ["20", "22", "24", "26"] },
    from: { type: "string", multiple: true, default: ["tarballs", "git"] },
    packages: { type: "string" },
  },
});
for (const major of values.node) wholeNumberOption(usage, "node", major, 20);
for (const source of values.from)
  if (source !== "tarballs" && source !== "git") refuseCommandLine(usage, `--from ${source}: give tarballs or git.`);
const stepMsMax = 20 * 60_000;
const nobody = 65_534;
const isRoot = process.getuid?.() === 0;
const home = mkdtempSync(join(tmpdir(), "blumfeld-installs-"));

/** Puts a source where the user can read it. Returns the arguments of `npm install`. */
async function prepare(source: string): Promise<string[]> {
  const folder = join(home, source);
  if (source === "git") {
    await mustRun("git", ["clone", "--quiet", "--bare", "--depth=1", pathToFileURL(projectDir).href, folder]);
    return [`git+${pathToFileURL(folder).href}`];
  }
  const packed = values.packages ?? join(home, "packed");
  if (values.packages === undefined)
    await mustRun("npm", ["run", "package", "--", packed], { cwd: projectDir, deadlineMs: stepMsMax });
  mkdirSync(folder);
  const names = readdirSync(packed).filter((name) => name.endsWith(".tgz"));
  for (const name of names) copyFileSync(join(packed, name), join(folder, name));
  return names.map((name) => join(folder, name));
}

async function programsOfNode(major: string): Promise<string> {
  if (process.versions.node.startsWith(`${major}.`)) return dirname(process.execPath);
  return fetchFromConda(`node-${major}`, `nodejs=${major}`);
}

try {
  const sources = new Map<string, string[]>();
  for (const source of values.from) sources.set(source, await prepare(source));
  // The user may be unable to read the clone, so the program that uses an installation is copied as one file.
  const use = join(home, "use.mjs");
  const entryPoints = [fileURLToPath(new URL("use-installation.ts", import.meta.url))];
  buildSync({ entryPoints, outfile: use, bundle: true, format: "esm", platform: "node" });
  const registry = execFileSync("npm", ["config", "get", "registry"], { cwd: home, encoding: "utf8" }).trim();
  if (isRoot) await mustRun("chown", ["-R", `${nobody}:${nobody}`, home]);
  // `npm run` describes this project and root's folders in variables that the user's npm would obey.
  const inherited = Object.entries(process.env).filter(([name]) => !/^(npm_|XDG_)/i.test(name));
  for (const major of values.node) {
    const PATH = `${await programsOfNode(major)}${delimiter}${process.env.PATH}`;
    const env = { ...Object.fromEntries(inherited), PATH, HOME: home, TMPDIR: home, npm_config_registry: registry };
    const asUser = (cwd: string, program: string, ...args: string[]): string =>
      execFileSync(program, args, {
        cwd,
        env,
        encoding: "utf8",
        timeout: stepMsMax,
        ...(isRoot ? { uid: nobody, gid: nobody } : {}),
      });
    for (const [source, packages] of sources) {
      const project = join(home, `${source}-on-${major}`);
      asUser(home, "mkdir", project);
      asUser(project, "npm", "init", "--yes");
      asUser(project, "npm", "install", "--prefer-offline", "--no-audit", "--no-fund", ...packages);
      process.stdout.write(`ok from ${source}: ${asUser(project, "node", use, major)}`);
    }
  }
} finally {
  rmSync(home, { recursive: true, force: true });
}
