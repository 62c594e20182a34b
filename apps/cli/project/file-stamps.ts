// Notices saved files by comparing their sizes and times. The system's own notifications miss the saves of editors
// that replace a file, and those in a folder that is mounted into a container.
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { CliFailure } from "@blumfeld/terminal/failure";

const entriesMax = 20_000;
/** Hidden files, installed packages, and what builds and brokers write. */
const skippedName = /^(\.|blumfeld-data)|^(node_modules|dist|build|target|coverage|venv|__pycache__)$/;

/** A file may vanish at any moment, and one that may not be read cannot be a part of the project. */
function unlessUnreadable(error: NodeJS.ErrnoException): null {
  if (["ENOENT", "ENOTDIR", "EACCES", "EPERM", "ELOOP"].includes(error.code ?? "")) return null;
  throw error;
}

/** A string that changes when one of `paths` does, or a file below them whose name matches `wanted`. */
export async function stampOf(paths: readonly string[], wanted: RegExp, skipped: readonly string[]): Promise<string> {
  const stamps: string[] = [];
  const pending = [...paths];
  for (const path of pending) {
    const stats = await stat(path).catch(unlessUnreadable);
    if (stats?.isDirectory() !== true) {
      stamps.push(`${path} ${stats?.size} ${stats?.mtimeMs}`);
      continue;
    }
    for (const entry of (await readdir(path, { withFileTypes: true }).catch(unlessUnreadable)) ?? []) {
      const below = join(path, entry.name);
      if (skippedName.test(entry.name) || skipped.includes(below)) continue;
      if (entry.isDirectory() || wanted.test(entry.name)) pending.push(below);
    }
    if (pending.length > entriesMax)
      throw new CliFailure(
        `${paths[0]} has more than ${entriesMax} files and folders to watch`,
        "move the project into a folder of its own",
      );
  }
  return stamps.sort().join("\n");
}
