// Finds the real path of a file, without symbolic links.
import { readlink, realpath } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";

/** How many links in a row may lead to nothing. More are taken for a circle. */
const danglingLinksMax = 40;

/**
 * Returns `path` without symbolic links. The part that does not exist yet stays as it is, so that the path of a new file can be checked before the file is
 * created.
 */
export const realPath = (path: string): Promise<string> => follow(path, danglingLinksMax);

async function follow(path: string, linksLeft: number): Promise<string> {
  const whole = resolve(path);
  try {
    return await realpath(whole);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT" || dirname(whole) === whole || linksLeft < 0) throw error;
    const folder = await follow(dirname(whole), linksLeft);
    // A link whose target is missing still says where a new file would be created.
    const target = await readlink(whole).catch(() => null);
    return target === null ? join(folder, basename(whole)) : follow(resolve(folder, target), linksLeft - 1);
  }
}
