// The compatibility tests' cache of everything that is fetched from package registries. An entry is complete or absent: it is built in its folder, and at the
// end a stamp marks it as complete. The stamp contains the entry's recipe, such as the versions in it. If the recipe has changed, the entry is built again.
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "./process.ts";

const here = dirname(fileURLToPath(import.meta.url));

/** The folder testing/commands/compat. */
export const compatDir = dirname(here);
/** The project's root. */
export const projectDir = dirname(dirname(dirname(compatDir)));
/** Root starts PostgreSQL and some other programs as other users, who cannot enter root's home. */
const usualCacheHome =
  process.platform === "linux" && process.getuid?.() === 0 ? "/var/cache" : join(homedir(), ".cache");
/** The folder of everything that is fetched. All clones of a machine share it. */
export const cacheDir = resolve(
  process.env.BLUMFELD_COMPAT_CACHE ?? join(process.env.XDG_CACHE_HOME || usualCacheHome, "blumfeld"),
);
/** The folder of what is built from this clone's sources, such as the packed tarballs. */
export const cloneCacheDir = join(compatDir, ".work");

const lockAgeMsMax = 2 * 60_000;
const lockRenewalMs = 5_000;

/**
 * Runs `body` while it holds the lock `name`, for which other calls wait, in this process and in others. For work that must not happen twice at the same time,
 * such as building an entry of the cache or installing Debian's packages.
 */
export async function inTurn<T>(name: string, body: () => Promise<T>, parent = cacheDir): Promise<T> {
  mkdirSync(parent, { recursive: true });
  const file = join(parent, `${name}.lock`);
  for (;;) {
    try {
      mkdirSync(file);
      break;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
      // Another run holds the lock, so wait for it. But a lock that was not renewed for `lockAgeMsMax` was left by a run that was killed, and is removed.
      const renewedMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
      if (Date.now() - renewedMs > lockAgeMsMax) rmSync(file, { recursive: true, force: true });
      else await new Promise((wake) => setTimeout(wake, 300));
    }
  }
  // Renews the lock while `body` runs. Building a large program may take longer than `lockAgeMsMax`, and others remove a lock that was not renewed for that
  // long.
  const renewal = setInterval(() => {
    const now = new Date();
    if (existsSync(file)) utimesSync(file, now, now);
  }, lockRenewalMs);
  const release = (): void => rmSync(file, { recursive: true, force: true });
  // CI and the hunt stop a check when their time is over, and the next run must not wait for its lock.
  process.once("exit", release);
  try {
    return await body();
  } finally {
    clearInterval(renewal);
    process.off("exit", release);
    release();
  }
}

/**
 * The folder of a cache entry. `install` fills it if the entry is absent or was built from another recipe.
 * @param recipe any text that changes when the entry must be built again: versions, or the content of a lock file.
 */
export async function cached(
  name: string,
  recipe: string,
  install: (dir: string) => Promise<void>,
  parent = cacheDir,
): Promise<string> {
  const dir = join(parent, name);
  const stamp = join(dir, ".complete");
  const complete = (): boolean => existsSync(stamp) && readFileSync(stamp, "utf8") === recipe;
  if (complete()) return dir;
  const build = async (): Promise<string> => {
    if (complete()) return dir;
    rmSync(dir, { recursive: true, force: true });
    mkdirSync(dir, { recursive: true });
    await install(dir);
    writeFileSync(stamp, recipe);
    return dir;
  };
  return inTurn(name, build, parent);
}

/** Like `cached`, for an entry that is built from this clone's sources. */
export function cachedInClone(name: string, recipe: string, install: (dir: string) => Promise<void>): Promise<string> {
  return cached(name, recipe, install, cloneCacheDir);
}

/** Throws an error that names the missing program and where to get it, unless `command` can be run. */
export async function requireTool(command: string, args: readonly string[], hint: string): Promise<void> {
  const result = await run(command, args, { deadlineMs: 60_000 });
  if (result.code === 127) throw new Error(`${command} is not installed: ${hint}`);
  if (result.code !== 0) throw new Error(`${command} ${args.join(" ")} failed:\n${result.output.slice(-1000)}`);
}
