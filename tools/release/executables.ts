// The files of a release that are made from the executables: an archive, a wheel and the Maven files for each target.
import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { canSignForMacos, signerMissing } from "../executable/signatures.ts";
import {
  executableFile,
  isSameMachine,
  licensesFile,
  machineOf,
  parseTargets,
  programFile,
  type Target,
  targets,
} from "../executable/targets.ts";
import { buildMavenArchives, buildWheels } from "../fixtures/build.ts";
import { builtExecutable } from "../fixtures/executable.ts";

export interface ReleaseFlags {
  readonly target?: readonly string[] | undefined;
  /** A folder with executables that are built already. */
  readonly executables?: string | undefined;
}

export interface Plan {
  readonly targets: readonly Target[];
  readonly hasMaven: boolean;
  /** A sentence for each part of a release that this machine cannot make. */
  readonly omissions: readonly string[];
}

const installedTools = () => ({
  canSign: canSignForMacos(),
  hasMaven: spawnSync("mvn --version", { shell: true }).status === 0,
});

/** A target that the flags name is never omitted: its build fails instead. */
export function planOf(flags: ReleaseFlags, { canSign, hasMaven } = installedTools()): Plan {
  const omissions = hasMaven ? [] : ["The Maven files were omitted: install Java 25 and Maven."];
  if (canSign || flags.target !== undefined || flags.executables !== undefined)
    return { targets: parseTargets(flags.target ?? targets), hasMaven, omissions };
  return {
    targets: targets.filter((target) => machineOf(target).platform !== "darwin"),
    hasMaven,
    omissions: [...omissions, `macOS was omitted, because ${signerMissing}.`],
  };
}

/** Packs the executables of the folder `from` into the folder `to`. */
export function packExecutables(plan: Plan, version: string, from: string, to: string): void {
  const fileOf = (target: Target): string => join(from, executableFile(target));
  for (const target of plan.targets) writeArchive(target, fileOf(target), version, to);
  const executables = plan.targets.map((target) => builtExecutable(target, fileOf(target)));
  buildWheels(executables, to);
  if (plan.hasMaven) buildMavenArchives(executables, to);
}

function writeArchive(target: Target, file: string, version: string, folder: string): void {
  const machine = machineOf(target);
  const name = `blum-${version}-${machine.platform}-${machine.arch}`;
  const copy = join(folder, name, programFile("blum", machine));
  fs.cpSync(file, copy);
  fs.cpSync(licensesFile(file), licensesFile(copy));
  // The artifacts of a workflow lose their modes.
  fs.chmodSync(copy, 0o755);
  if (isSameMachine(machine, process)) {
    const said = execFileSync(copy, ["--version"], { encoding: "utf8" }).trim();
    if (said !== version) throw new Error(`${file} has the version ${said}, not ${version}; build it again`);
  }
  execFileSync("tar", ["-czf", `${name}.tar.gz`, name], { cwd: folder, stdio: "pipe" });
  fs.rmSync(join(folder, name), { recursive: true });
}
