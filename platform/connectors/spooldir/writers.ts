// Tells whether somebody may still write to a file of the input folder, and notices it if somebody did after all.
import { lstatSync, readdirSync, readlinkSync, type Stats, statSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { basename } from "node:path";
import type { NoticeBoard } from "@blumfeld/connect";

/** Returns a file's size and modification time, which tell it from an earlier file of the same name. */
export const versionOf = (stats: Stats | undefined): string => `${stats?.size}@${stats?.mtimeMs}`;

/**
 * Whether the last thing that happened to the file was a write, so that more may follow. A write sets both times. A
 * rename, and an upload that restores the file's time at its end, set only `ctime`.
 */
export const isWrittenInPlace = ({ ctimeMs, mtimeMs }: Stats): boolean => ctimeMs === mtimeMs;

/**
 * Runs a read of /proc, and returns null if the system refuses it. Processes and descriptors vanish at any moment, and
 * those of other users are closed to us.
 */
function ifVisible<Result>(read: () => Result): Result | null {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return null;
  }
}

/**
 * Whether a descriptor's link in /proc leads to this file, and the descriptor is open for writing. Linux then sets the
 * owner's write bit (0o200) on the link itself.
 */
function writesTo(link: string, file: Stats | undefined): boolean {
  if (file === undefined) return false;
  const writes = ifVisible(() => {
    const target = statSync(link);
    return target.ino === file.ino && target.dev === file.dev && (lstatSync(link).mode & 0o200) !== 0;
  });
  return writes === true;
}

/** Finds the files that a process has open for writing. It sees only what Linux shows to the worker's user. */
export class OpenFiles {
  /** For each file that was found open, the link in /proc that has shown it. */
  #links = new Map<string, string>();

  /**
   * Returns the paths of those files that a process has open for writing. Searching all descriptors in /proc is slow.
   * So the descriptor that was found for a file is remembered in `#links`, and the search is only for the files without
   * one that still writes to them.
   */
  async among(files: ReadonlyMap<string, Stats>): Promise<ReadonlySet<string>> {
    this.#links = new Map([...this.#links].filter(([path, link]) => writesTo(link, files.get(path))));
    // A process in a container has other paths, but the same name for the file.
    const pathsToSearch = [...files.keys()].filter((path) => !this.#links.has(path));
    const pathsByName = new Map(pathsToSearch.map((path) => [basename(path), path]));
    const entries = pathsToSearch.length === 0 ? [] : (ifVisible(() => readdirSync("/proc")) ?? []);
    for (const pid of entries.filter((entry) => /^\d+$/.test(entry))) {
      for (const descriptor of ifVisible(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
        const link = `/proc/${pid}/fd/${descriptor}`;
        const path = pathsByName.get(basename(ifVisible(() => readlinkSync(link)) ?? ""));
        if (path !== undefined && writesTo(link, files.get(path))) this.#links.set(path, link);
      }
      // These calls block, so other tasks get a turn after each process.
      await new Promise((resolve) => setImmediate(resolve));
    }
    return new Set(this.#links.keys());
  }
}

/**
 * Whether the file ends as a whole row does: with a line break, or a closing brace or bracket. It reads the last two
 * bytes and drops zero bytes, so that it also works for UTF-16.
 */
export async function endsWithWholeRow(path: string, { size }: Stats): Promise<boolean> {
  const file = await open(path);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(2), 0, 2, Math.max(0, size - 2));
    return /[\n\r}\]]$/.test(buffer.toString("latin1", 0, bytesRead).replaceAll("\0", ""));
  } finally {
    await file.close();
  }
}

const watchedFilesMax = 64;
const watchMs = 10 * 60_000;

/** Watches finished files for a while. A writer that has one open goes on writing after it was moved or deleted. */
export class FinishedFiles {
  readonly #notices: NoticeBoard | undefined;
  readonly #files: { path: string; bytes: number; handle: FileHandle; untilMs: number }[] = [];

  constructor(notices: NoticeBoard | undefined) {
    this.#notices = notices;
  }

  /**
   * Begins to watch a file of which `bytes` were read. Call this before the file leaves the folder: the open handle
   * still shows its size after a move or a deletion. If too many are watched, the oldest gets its last check.
   */
  async add(path: string, bytes: number): Promise<void> {
    if (this.#files.length === watchedFilesMax) await this.#check(0, true);
    this.#files.push({ path, bytes, handle: await open(path), untilMs: performance.now() + watchMs });
  }

  /** Raises a notice for each file that has grown, and stops watching those whose time is over. */
  async check(): Promise<void> {
    for (let at = this.#files.length - 1; at >= 0; at--)
      await this.#check(at, performance.now() > this.#files[at]!.untilMs);
  }

  async close(): Promise<void> {
    for (const { handle } of this.#files.splice(0)) await handle.close();
  }

  /**
   * Warns the user if the watched file at this index has grown since it was read, because those rows were never sent.
   * The file is not watched any more after that warning, or if this is its last check.
   */
  async #check(at: number, isLast: boolean): Promise<void> {
    const { bytes, handle, path } = this.#files[at]!;
    const size = await handle.stat().then(
      (stats) => stats.size,
      // On NFS, a file that another machine has deleted is gone for its readers too.
      (error: NodeJS.ErrnoException) => (error.code === "ESTALE" ? bytes : Promise.reject(error)),
    );
    if (size > bytes)
      await this.#notices?.raise({
        subject: `file:${basename(path)}`,
        kind: "missing",
        text: `${path} grew after its ${bytes} bytes were read, so its later rows are missing, and the last one that was sent may be cut off. Put the whole file into the folder again. Upload files under another name and rename them, or raise file.minimum.age.ms.`,
      });
    if (size <= bytes && !isLast) return;
    this.#files.splice(at, 1);
    await handle.close();
  }
}
