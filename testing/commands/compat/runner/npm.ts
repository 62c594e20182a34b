// Installs the npm packages that a test program in JavaScript needs, and copies the program into the same folder, so that it can import them.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cached, compatDir } from "./cache.ts";
import { mustRun } from "./process.ts";

/** Installs npm packages without running their install scripts. Returns the folder that has node_modules. */
export function npmPackages(folder: string, dependencies: Readonly<Record<string, string>>): Promise<string> {
  const manifest = JSON.stringify({ name: `compat-${folder}`, private: true, type: "module", dependencies }, null, 1);
  return cached(`${folder}-npm`, manifest, async (target) => {
    writeFileSync(join(target, "package.json"), manifest);
    const quiet = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error", "--engine-strict=false"];
    await mustRun("npm", ["install", ...quiet, "--no-workspaces"], { cwd: target });
  });
}

/**
 * Installs the npm packages that a Node.js program of `npm run check -- compat` needs, without running their install
 * scripts. Returns the folder with main.mjs, the files that it shares with other programs, and node_modules.
 */
export async function npmProgram(folder: string, dependencies: Readonly<Record<string, string>>): Promise<string> {
  const dir = await npmPackages(folder, dependencies);
  for (const name of readdirSync(join(compatDir, folder)))
    if (name.endsWith(".mjs")) copyIfChanged(join(compatDir, folder, name), join(dir, name));
  for (const name of ["checks.mjs", "member-events.mjs"]) copyIfChanged(join(compatDir, "js", name), join(dir, name));
  return dir;
}

/** Copies a file, unless the target already has the same content: another run's program may be reading it. */
function copyIfChanged(from: string, to: string): void {
  const text = readFileSync(from);
  if (!existsSync(to) || !readFileSync(to).equals(text)) writeFileSync(to, text);
}
