// Node and npm for Windows, in a Wine prefix of their own. Debian's Wine 8 lacks some things, which are replaced here.
import { spawnSync } from "node:child_process";
import { copyFileSync, cpSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { cached } from "../compat/runner/cache.ts";
import { installFromDebian } from "../compat/runner/debian.ts";
import { mustRun, run } from "../compat/runner/process.ts";

export interface Wine {
  /** The folder that is `C:\`. */
  readonly drive: string;
  /** Runs Node, prints its output, and resolves with whether it has succeeded. */
  node(args: readonly string[], cwd: string, deadlineMs?: number): Promise<boolean>;
}

const variablesOf = (prefix: string): NodeJS.ProcessEnv => ({
  WINEPREFIX: prefix,
  WINEDEBUG: "-all",
  // Without this, Wine offers to download Mono and Gecko.
  WINEDLLOVERRIDES: "mscoree,mshtml=",
  WINEPATH: "C:\\nodejs",
  LC_ALL: "C.UTF-8",
});

async function makePrefix(folder: string): Promise<void> {
  const options = { cwd: folder, env: variablesOf(join(folder, "prefix")) };
  await mustRun("sh", ["-c", "wine winecfg -v win10 && wineserver --wait"], options);
  // Go and Rust get random numbers from a library that Wine 8 lacks. It has the same function in an older one.
  const exported = ["EXPORTS", "ProcessPrng=advapi32.SystemFunction036", ""];
  writeFileSync(join(folder, "random.def"), exported.join("\n"));
  const library = "prefix/drive_c/windows/system32/bcryptprimitives.dll";
  await mustRun("ld", ["-mi386pep", "--dll", "--shared", "--entry=0", "--output", library, "random.def"], options);
}

async function installNode(folder: string, nodeExe: string): Promise<void> {
  const npm = dirname(dirname(realpathSync((await mustRun("which", ["npm"])).trim())));
  mkdirSync(folder);
  copyFileSync(nodeExe, join(folder, "node.exe"));
  cpSync(npm, join(folder, "node_modules", "npm"), { recursive: true });
  for (const name of ["npm", "npm.cmd", "npx", "npx.cmd"]) copyFileSync(join(npm, "bin", name), join(folder, name));
  copyFileSync(join(import.meta.dirname, "wine-preload.cjs"), join(folder, "preload.cjs"));
}

/** Creates the prefix in `folder`. Its processes end with this one. */
export async function startWine(folder: string, nodeExe: string): Promise<Wine> {
  await installFromDebian(["wine", "wine64", "binutils"]);
  const made = await cached("wine", await mustRun("dpkg-query", ["--show", "wine64"]), makePrefix);
  await mustRun("cp", ["-a", join(made, "prefix"), folder]);
  const prefix = join(folder, "prefix");
  const drive = join(prefix, "drive_c");
  await installNode(join(drive, "nodejs"), nodeExe);
  const env = { ...variablesOf(prefix), NODE_OPTIONS: "--require C:/nodejs/preload.cjs", NO_COLOR: "1" };
  process.prependOnceListener("exit", () => spawnSync("wineserver", ["--kill"], { env: { ...process.env, ...env } }));
  return {
    drive,
    async node(args, cwd, deadlineMs = 1_800_000) {
      // Under Wine, Node cannot use the pipes and files that Linux has opened.
      const words = ["cmd", "/c", "node", ...args, ">", "C:\\output.txt", "2>&1"];
      const silent = ["-c", 'exec wine "$@" >/dev/null 2>&1', "wine"];
      const { code } = await run("sh", [...silent, ...words], { cwd, env, deadlineMs });
      process.stdout.write(readFileSync(join(drive, "output.txt"), "utf8"));
      return code === 0;
    },
  };
}
