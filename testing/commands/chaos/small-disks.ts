// Small file systems for the nodes of a chaos run. They are mounted in a namespace of the run's own, which needs Linux
// but no root, and vanish with its processes.
import { execFile, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

const insideVariable = "BLUMFELD_CHAOS_NAMESPACE";
/** The last bytes are written, because `fallocate` takes nothing if the node has meanwhile taken some of them. */
const writtenBytes = 8 * 2 ** 20;
const unshareOptions = process.getuid?.() === 0 ? ["--mount"] : ["--user", "--map-root-user", "--mount"];

export const isInMountNamespace = (): boolean => process.env[insideVariable] === "1";

export const hasMountNamespaces = (): boolean =>
  spawnSync("unshare", [...unshareOptions, "mount", "-t", "tmpfs", "none", "/tmp"]).status === 0;

/** Runs this program again in a new namespace, and returns its exit code. */
export async function runInMountNamespace(): Promise<number> {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, [insideVariable]: "1" };
  const child = spawn("unshare", [...unshareOptions, ...command], { stdio: "inherit", env });
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => child.kill(signal));
  const [code] = await once(child, "close");
  return code ?? 1;
}

export class SmallDisk {
  readonly path: string;
  readonly #filler: string;

  constructor(path: string, sizeBytes: number) {
    this.path = path;
    this.#filler = join(path, "another-program");
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${sizeBytes}`, "none", path]);
  }

  /** Another program takes all free space but `leftBytes`. */
  async fill(leftBytes: number): Promise<void> {
    const length = this.#freeBytes() - writtenBytes;
    await promisify(execFile)("fallocate", ["--length", `${length}`, this.#filler]);
    try {
      appendFileSync(this.#filler, Buffer.alloc(Math.max(this.#freeBytes() - leftBytes, 0)));
    } catch (error) {
      // The node may have been faster, and the disk is just as full.
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  }

  #freeBytes(): number {
    const { bavail, bsize } = statfsSync(this.path);
    return bavail * bsize;
  }

  free(): void {
    rmSync(this.#filler, { force: true });
  }

  unmount(): void {
    execFileSync("umount", ["--lazy", this.path]);
  }
}
