// Installs Python packages into virtual environments in the cache.
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { cached, requireTool } from "./cache.ts";
import { fetchFromConda } from "./conda.ts";
import { mustRun } from "./process.ts";

/** The machine's Python, or conda-forge's if a version is given. */
async function pythonOf(version: string | undefined): Promise<string> {
  if (version !== undefined) return join(await fetchFromConda(`python-${version}`, `python=${version}`), "python3");
  await requireTool("python3", ["-m", "venv", "--help"], "Python 3.15 with venv is needed");
  return "python3";
}

/** Returns the `bin` folder of an environment with these packages, which are written as pip takes them. */
export async function pythonEnvironment(name: string, packages: readonly string[], version?: string): Promise<string> {
  const folder = await cached(name, packages.concat(version ?? []).join(), async (target) => {
    await mustRun(await pythonOf(version), ["-m", "venv", join(target, "venv")]);
    const pip = join(target, "venv", "bin", "pip");
    await mustRun(pip, ["install", "-q", "--no-compile", "--prefer-binary", ...packages]);
  });
  return join(folder, "venv", "bin");
}

/** Throws unless each package has an exact version. */
function requirementsIn(file: string): string[] {
  const packages = readFileSync(file, "utf8")
    .split("\n")
    .map((line) => line.replace(/#.*/, "").trim())
    .filter((line) => line !== "");
  const unpinned = packages.find((line) => !line.includes("=="));
  if (unpinned !== undefined) throw new Error(`${file}: pin ${unpinned} to a version with ==`);
  return packages;
}

/**
 * Returns the `bin` folder of an environment with the packages of a requirements file, and with `more`. If one of them has no build for the newest Python, a
 * file `.python-version` beside the requirements names an older one.
 */
export function environmentFor(name: string, requirements: string, more: readonly string[] = []): Promise<string> {
  const file = join(dirname(requirements), ".python-version");
  const version = existsSync(file) ? readFileSync(file, "utf8").trim() : undefined;
  return pythonEnvironment(name, [...requirementsIn(requirements), ...more], version);
}

/** Returns the path of the Python in such an environment. */
export const pythonFor = async (name: string, requirements: string): Promise<string> =>
  join(await environmentFor(name, requirements), "python");
