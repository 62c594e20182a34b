// Fetches an npm package that is not installed because it is for another machine, and keeps it in the user's cache.
import { execFileSync, execSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

export interface PinnedPackage {
  readonly name: string;
  readonly version: string;
  /** The hash of the tarball, as package-lock.json writes it. */
  readonly integrity: string;
}

const downloadMsMax = 600_000;

/** npm knows the user's registry and proxy. On Windows it is a script, which only a shell can start. */
function downloadWithNpm(specifier: string, folder: string): void {
  execSync(`npm pack --prefer-offline --loglevel error ${specifier}`, {
    cwd: folder,
    stdio: "pipe",
    timeout: downloadMsMax,
  });
}

export const userCache = (): string => join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "blumfeld-build");

/** Returns the folder with the package's files. Throws if its tarball has another hash. None of its scripts runs. */
export function fetchPackage(wanted: PinnedPackage, cache = userCache(), download = downloadWithNpm): string {
  const specifier = `${wanted.name}@${wanted.version}`;
  const pin = createHash("sha256").update(wanted.integrity).digest("hex").slice(0, 16);
  const folder = join(cache, `${specifier.replace("/", "+")}-${pin}`);
  if (existsSync(folder)) return folder;
  mkdirSync(cache, { recursive: true });
  const work = mkdtempSync(join(cache, "download-"));
  try {
    download(specifier, work);
    const tarball = readdirSync(work)[0]!;
    const bytes = readFileSync(join(work, tarball));
    const integrity = `sha512-${createHash("sha512").update(bytes).digest("base64")}`;
    if (integrity !== wanted.integrity)
      throw new Error(`${specifier} has the hash ${integrity}, but ${wanted.integrity} is pinned; check your registry`);
    // Node's packages have thousands of C headers.
    execFileSync("tar", ["--exclude", "package/include", "-xzf", tarball], { cwd: work, stdio: "pipe" });
    // Another build may have fetched the package meanwhile.
    if (!existsSync(folder)) renameSync(join(work, "package"), folder);
    return folder;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
