// The machines and package managers on which the tour runs. All are imitated on Linux x64.
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { shellWord } from "@blumfeld/core/base";
import { fetchNode, newestNodeVersion } from "../../../tools/executable/node-builds.ts";
import type { Target } from "../../../tools/executable/targets.ts";
import { cached } from "../compat/runner/cache.ts";
import { installFromDebian } from "../compat/runner/debian.ts";
import { mustRun } from "../compat/runner/process.ts";
import type { TourPlan } from "./tour/main.ts";
import { makeProject, npmInstall, npmTarget, runTour } from "./user-project.ts";
import { startWine } from "./wine.ts";
import { runTestsUnderWine } from "./wine-tests.ts";

export interface Trial {
  /** An empty folder, which is removed afterwards. */
  readonly folder: string;
  /** The values of `--only`: stops of the tour, or filters of tests. */
  readonly only: readonly string[] | undefined;
  tarballs(): Promise<string[]>;
  executable(target: Target): Promise<string>;
}

const planOf = ({ only }: Trial, usual: TourPlan = {}): TourPlan =>
  only === undefined ? usual : { ...usual, stops: only as TourPlan["stops"] };

/** Installs a tool from its makers' package, and returns the path of its command. */
async function toolFromNpm(command: string, spec: string): Promise<string> {
  const folder = await cached(`${command}-tool`, spec, async (target) => {
    await mustRun("npm", [...npmInstall.slice(1), "--prefix", target, spec]);
  });
  return join(folder, "node_modules", ".bin", command);
}

async function onLinux(trial: Trial, plan: TourPlan, node = process.execPath): Promise<boolean> {
  const cwd = join(trial.folder, "project");
  const env = { PATH: dirname(node) + delimiter + process.env.PATH, DO_NOT_TRACK: "1" };
  await makeProject(cwd, planOf(trial, plan), [...npmInstall, ...(await trial.tarballs())]);
  return runTour([node], { cwd, env });
}

async function withPnpm(trial: Trial): Promise<boolean> {
  const pnpm = await toolFromNpm("pnpm", "pnpm@10");
  const install = [pnpm, "add", "--config.update-notifier=false", ...(await trial.tarballs())];
  await makeProject(trial.folder, planOf(trial), install);
  return runTour([process.execPath], { cwd: trial.folder });
}

/** Yarn's default is Plug'n'Play, which has no node_modules and keeps the packages in zip files. */
async function withYarn(trial: Trial): Promise<boolean> {
  const yarn = await toolFromNpm("yarn", "@yarnpkg/cli-dist@4.19.0");
  const registry = new URL((await mustRun("npm", ["config", "get", "registry"], { cwd: trial.folder })).trim());
  const env = {
    YARN_ENABLE_TELEMETRY: "0",
    YARN_GLOBAL_FOLDER: join(trial.folder, ".yarn-global"),
    YARN_NPM_REGISTRY_SERVER: registry.href,
    YARN_UNSAFE_HTTP_WHITELIST: registry.hostname,
  };
  await makeProject(trial.folder, planOf(trial), [yarn, "add", ...(await trial.tarballs())], env);
  return runTour([yarn, "node"], { cwd: trial.folder, env });
}

async function onCaselessDisk(trial: Trial): Promise<boolean> {
  await installFromDebian(["ntfs-3g"]);
  const image = join(trial.folder, "ntfs.img");
  const folder = join(trial.folder, "ntfs");
  mkdirSync(folder);
  writeFileSync(image, "");
  truncateSync(image, 16 * 1024 ** 3);
  await mustRun("mkntfs", ["--force", "--quick", image]);
  await mustRun("lowntfs-3g", [image, folder, "-o", "ignore_case"]);
  process.prependOnceListener("exit", () => spawnSync("umount", ["--lazy", folder]));
  return onLinux(trial, { folder });
}

/** Returns a script that runs a program on a Cortex-A72, which has only the first instructions of arm64. */
async function emulated(folder: string, ...command: string[]): Promise<string> {
  await installFromDebian(["qemu-user", "libc6-arm64-cross", "libstdc++6-arm64-cross"]);
  const script = join(folder, "emulated");
  const words = ["qemu-aarch64", "-cpu", "cortex-a72", "-L", "/usr/aarch64-linux-gnu", ...command];
  writeFileSync(script, `#!/bin/sh\nexec ${words.map((word) => shellWord(word)).join(" ")} "$@"\n`, { mode: 0o755 });
  return script;
}

async function onArm64(trial: Trial): Promise<boolean> {
  // The kernel cannot start Node for arm64 by itself, so child processes must go through the script too.
  const preload = join(trial.folder, "preload.cjs");
  const node = await emulated(trial.folder, fetchNode("linux-arm64"), "--require", preload);
  writeFileSync(preload, `process.execPath = ${JSON.stringify(node)};\n`);
  const plan = planOf(trial, { stops: ["codecs", "cleanup", "commands", "logins", "libraries"] });
  await makeProject(trial.folder, plan, [...npmInstall, ...npmTarget("linux", "arm64"), ...(await trial.tarballs())]);
  return runTour([node], { cwd: trial.folder });
}

async function underWine(trial: Trial, executable?: string): Promise<boolean> {
  const wine = await startWine(trial.folder, fetchNode("windows-x64"));
  const project = join(wine.drive, "My project");
  if (executable !== undefined) copyFileSync(executable, join(wine.drive, "blum.exe"));
  const plan = planOf(trial, executable === undefined ? {} : { executable: "C:\\blum.exe" });
  await makeProject(project, plan, [...npmInstall, ...npmTarget("win32", "x64"), ...(await trial.tarballs())]);
  return wine.node(["tour.mjs"], project);
}

/** Each resolves with whether everything has passed. */
export const machines: Readonly<Record<string, (trial: Trial) => Promise<boolean>>> = {
  wine: (trial) => underWine(trial),
  "wine-tests": async ({ folder, only = ["host/", "apps/cli/", "apps/terminal/"] }) =>
    runTestsUnderWine(await startWine(folder, fetchNode("windows-x64")), only),
  caseless: onCaselessDisk,
  arm64: onArm64,
  "newest-node": (trial) => onLinux(trial, {}, fetchNode("linux-x64", newestNodeVersion)),
  pnpm: withPnpm,
  yarn: withYarn,
  bun: async (trial) => onLinux(trial, { runtime: await toolFromNpm("bun", "bun@1.5.0") }),
  executable: async (trial) => onLinux(trial, { executable: await trial.executable("linux-x64") }),
  "wine-executable": async (trial) => underWine(trial, await trial.executable("windows-x64")),
  "arm64-executable": async (trial) =>
    onLinux(trial, {
      executable: await emulated(trial.folder, await trial.executable("linux-arm64")),
      stops: ["codecs"],
    }),
};
