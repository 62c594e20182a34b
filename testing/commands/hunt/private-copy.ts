// Copies the project as it is now and builds the copy, so that a hunt is not disturbed by edits, builds or `npm ci`.

import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { filesBelow } from "../../support/project-files.ts";
import { isAlive } from "../../support/service/started-command.ts";
import { mustRun } from "../compat/runner/process.ts";

/** npm replaces installed files and never changes them, so hard links are as private as copies, and much quicker. */
function linkTree(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const source = join(from, entry.name);
    const target = join(to, entry.name);
    if (/^\.(cache|vite.*)$/.test(entry.name)) continue;
    if (entry.isDirectory()) linkTree(source, target);
    // The links to the workspaces are relative, so in the copy they lead to the copy's.
    else if (entry.isSymbolicLink()) cpSync(source, target, { verbatimSymlinks: true });
    else linkOrCopy(source, target);
  }
}

function linkOrCopy(source: string, target: string): void {
  try {
    linkSync(source, target);
  } catch (error) {
    if (!/^(EXDEV|EPERM)$/.test((error as NodeJS.ErrnoException).code ?? "")) throw error;
    cpSync(source, target);
  }
}

/** Makes a folder for this hunt's copy, and removes those of hunts that were killed before they could do so. */
export function folderForCopy(): Readonly<Record<"root" | "project" | "temporary", string>> {
  for (const name of readdirSync(tmpdir())) {
    const pid = Number(/^blumfeld-hunt-(\d+)-/.exec(name)?.[1]);
    if (pid > 0 && !isAlive(pid)) rmSync(join(tmpdir(), name), { recursive: true, force: true });
  }
  const root = mkdtempSync(join(tmpdir(), `blumfeld-hunt-${process.pid}-`));
  // The checks' temporary files lie beside the project, so that an installed package does not find its node_modules.
  const temporary = join(root, "t");
  mkdirSync(temporary);
  // Databases run as other users.
  chmodSync(root, 0o755);
  chmodSync(temporary, 0o1777);
  return { root, project: join(root, "project"), temporary };
}

/** Copies the project in the current folder to `copy`. */
export async function makePrivateCopy(copy: string): Promise<void> {
  // Some checks build earlier releases, or ask git for the project's files.
  if (existsSync(".git")) {
    await mustRun("git", ["clone", "--quiet", "--shared", "--no-checkout", ".", copy]);
    await mustRun("git", ["reset", "--quiet"], { cwd: copy });
  }
  const files = filesBelow(".");
  for (const folder of new Set(files.map(dirname))) mkdirSync(join(copy, folder), { recursive: true });
  for (const file of files) copyFileSync(file, join(copy, file));
  const workspaces = files.filter((file) => /(^|\/)package\.json$/.test(file)).map(dirname);
  const installed = workspaces.map((folder) => join(folder, "node_modules")).filter(existsSync);
  for (const folder of installed) linkTree(folder, join(copy, folder));
  await mustRun(process.execPath, ["tools/build/build.mjs"], { cwd: copy });
}
