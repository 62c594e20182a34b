// Makes a user's project that has the packages and the tour.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { type CommandOptions, mustRun, run } from "../compat/runner/process.ts";
import type { TourPlan } from "./tour/main.ts";

export const npmInstall = ["npm", "install", "--no-audit", "--no-fund", "--prefer-offline"];

/** The options with which npm takes the native packages of another machine. */
export const npmTarget = (os: string, cpu: string): string[] => [`--os=${os}`, `--cpu=${cpu}`, "--ignore-scripts"];

/** `install`: the command that adds the tarballs. */
export async function makeProject(folder: string, plan: TourPlan, install: string[], env = {}): Promise<void> {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "package.json"), '{ "name": "user", "private": true }\n');
  writeFileSync(join(folder, "tour.json"), JSON.stringify(plan));
  await build({
    entryPoints: [join(import.meta.dirname, "tour", "main.ts")],
    outfile: join(folder, "tour.mjs"),
    bundle: true,
    packages: "external",
    format: "esm",
    platform: "node",
    target: "node20",
  });
  await mustRun(install[0]!, install.slice(1), { cwd: folder, env });
}

/** Runs the tour, prints its output, and resolves with whether it has passed. `node`: the command that starts Node. */
export async function runTour([program, ...args]: readonly string[], options: CommandOptions): Promise<boolean> {
  const onLine = (line: string): void => void process.stdout.write(`${line}\n`);
  return (await run(program!, [...args, "tour.mjs"], { deadlineMs: 1_800_000, onLine, ...options })).code === 0;
}
