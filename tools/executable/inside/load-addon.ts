// Loads a native addon from bytes. Every system loads libraries only from files, so this makes one that no other user can
// have written, and that does not pile up when processes are killed.
import { createHash, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join, toNamespacedPath } from "node:path";

export interface Addon {
  /** Its position among the executable's addons. */
  readonly index: number;
  readonly bytes: Buffer;
}

export interface AddonHost {
  readonly platform: string;
  /** The folder for temporary files; on Windows, the user's folder for the data of applications. */
  readonly folder: string;
  open(path: string): unknown;
}

function thisHost(): AddonHost {
  const { env, platform } = process;
  return {
    platform,
    folder: platform === "win32" ? env.LOCALAPPDATA || join(homedir(), "AppData", "Local") : tmpdir(),
    open(path) {
      const loaded = { exports: {} };
      process.dlopen(loaded, toNamespacedPath(path));
      return loaded.exports;
    },
  };
}

/** Returns the addon's exports. */
export function loadAddon(addon: Addon, host: AddonHost = thisHost()): unknown {
  if (host.platform === "win32") return fromCachedFile(addon, host);
  if (host.platform !== "linux") return fromTemporaryFile(addon, host);
  try {
    return fromNamelessFile(addon, host);
  } catch {
    // Some file systems have no nameless files, and some containers have no /proc.
    return fromTemporaryFile(addon, host);
  }
}

/** Linux's O_TMPFILE, which Node.js does not name. */
const namelessFlags = 0o20000000 | fs.constants.O_DIRECTORY | fs.constants.O_RDWR;

function fromNamelessFile({ bytes, index }: Addon, { folder, open }: AddonHost): unknown {
  const descriptor = fs.openSync(folder, namelessFlags, 0o700);
  try {
    fs.writeFileSync(descriptor, bytes);
    // dlopen recognizes a loaded library by its path, and descriptors are reused. So each addon spells the path differently.
    return open(`/proc/self/fd/${"./".repeat(index)}${descriptor}`);
  } finally {
    fs.closeSync(descriptor);
  }
}

function fromTemporaryFile({ bytes }: Addon, { folder, open }: AddonHost): unknown {
  const path = join(folder, `blumfeld-${randomUUID()}.node`);
  try {
    fs.writeFileSync(path, bytes, { flag: "wx", mode: 0o700 });
    return open(path);
  } finally {
    fs.rmSync(path, { force: true });
  }
}

/** Windows cannot delete a library while it is loaded. So all processes share one copy, which is named by its hash. */
function fromCachedFile({ bytes }: Addon, { folder, open }: AddonHost): unknown {
  const cache = join(folder, "blumfeld", "addons");
  const path = join(cache, `${createHash("sha256").update(bytes).digest("hex").slice(0, 32)}.node`);
  const isCached = (): boolean => fs.existsSync(path) && fs.readFileSync(path).equals(bytes);
  if (isCached()) return open(path);
  fs.mkdirSync(cache, { recursive: true });
  const draft = join(cache, `${randomUUID()}.tmp`);
  try {
    fs.writeFileSync(draft, bytes);
    fs.renameSync(draft, path);
  } catch (error) {
    fs.rmSync(draft, { force: true });
    // The rename is refused if another process has just written and loaded the same addon.
    if (!isCached()) throw error;
  }
  return open(path);
}
