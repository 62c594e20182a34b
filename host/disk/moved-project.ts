// Recognizes paths that lead to where a project was before it was moved. Creating such a folder again, or waiting for a
// file in it, would look like success.
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { FileDisk } from "./file-disk.ts";

/** In this variable, `blum start` tells its services the folder that it has given to `recordFolderPath`. */
export const recordedFolderVariable = "BLUM_RECORDED_FOLDER";
const fileName = "paths";
const pathCountMax = 16;

/** Adds the folder's absolute path to a list in the folder. */
export function recordFolderPath(folder: string): void {
  const paths = recordedPathsOf(folder);
  if (paths.includes(folder)) return;
  const text = [...paths, folder].slice(-pathCountMax).join("\n");
  new FileDisk().writeFileAtomic(join(folder, fileName), Buffer.from(text));
}

/** The error message if the path is below a missing folder that once contained the project. Otherwise null. */
export function movedProjectProblem(path: string): string | null {
  const folder = process.env[recordedFolderVariable];
  if (folder === undefined) return null;
  const paths = recordedPathsOf(folder);
  for (let above = resolve(path); above !== dirname(above) && !existsSync(above); above = dirname(above))
    if (paths.some((former) => former.startsWith(above + sep)))
      return `${path} no longer exists, because the project was moved from ${above}; change the path, or create that folder again`;
  return null;
}

function recordedPathsOf(folder: string): string[] {
  const file = join(folder, fileName);
  return existsSync(file) ? readFileSync(file, "utf8").split("\n") : [];
}
