// The logs of a state store on disk, which have the commits that are not in a run (a file of sorted entries) yet. The process writes one of them. The others
// were left by earlier processes; their commits are in the memtable.
import type { Disk, DiskFile } from "@blumfeld/core/base";
import type { KeyRange } from "../base/store.ts";
import { CommitLog, type LoggedCommit, replayLog } from "./commit-log.ts";
import type { Memtable } from "./memtable.ts";

/**
 * When all logs together reach a maximum size, their commits are written to a run (a file of sorted entries), and the logs are deleted. Each log of an earlier
 * process counts as at least this many bytes, so that many small logs reach the maximum too.
 */
const oldLogBytesMin = 64 * 1024;

/** The part of a log that could not be applied: its bytes from the position `from` on. */
export interface LogRest {
  readonly path: string;
  readonly bytes: Buffer;
  readonly from: number;
}

export class StoredLogs {
  readonly #disk: Disk;
  readonly #directory: string;
  #log: CommitLog | null = null;
  #oldPaths: string[] = [];
  #oldBytes = 0;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  get sizeBytes(): number {
    return this.#oldBytes + (this.#log?.sizeBytes ?? 0);
  }

  get hasOld(): boolean {
    return this.#oldPaths.length > 0;
  }

  /** True if no log is open for writing. A new one must then be begun before the next commit. */
  get isEmpty(): boolean {
    return this.#log === null;
  }

  /** Begins a new log with this number. No other file of the store may have a higher one. */
  begin(number: number): void {
    this.#log = new CommitLog(this.#disk, this.#pathOf(number), number);
  }

  /** Writes the changes since the last commit as one record. */
  commit(
    number: number,
    deletedRanges: readonly KeyRange[],
    offsets: ReadonlyMap<string, number>,
    table: Memtable,
  ): void {
    const log = this.#log!;
    log.begin(number, deletedRanges, offsets);
    table.takeChanges((cursor) => log.add(cursor));
    log.end();
  }

  /**
   * Reads the logs with these numbers, and passes the commits of earlier processes to `apply`. `apply` returns false for a commit that does not follow the last
   * one. Before anything is cut off, `check` gets what could not be applied, and may throw.
   */
  replay(
    numbers: readonly number[],
    apply: (commit: LoggedCommit) => boolean,
    check: (rests: readonly LogRest[]) => void,
  ): void {
    const rests: LogRest[] = [];
    for (const path of numbers.map((number) => this.#pathOf(number))) {
      const bytes = this.#disk.readFile(path);
      if (rests.length > 0) {
        rests.push({ path, bytes, from: 0 });
        continue;
      }
      const end = replayLog(bytes, apply);
      this.#oldPaths.push(path);
      this.#oldBytes += Math.max(end, oldLogBytesMin);
      if (end < bytes.length) rests.push({ path, bytes, from: end });
    }
    check(rests);
    // An incomplete commit is cut off. The later logs do not follow the last good commit, so they are removed.
    const [torn, ...later] = rests;
    if (torn === undefined) return;
    const file = this.#disk.open(torn.path, "append");
    file.truncate(torn.from);
    file.close();
    for (const { path } of later) this.#disk.removeFile(path);
  }

  /** Called when the memtable is full: the next commit begins a new log. The files stay until `remove`. */
  end(): void {
    this.#log?.close();
    this.#log = null;
    this.#oldPaths = [];
    this.#oldBytes = 0;
  }

  /** Removes the logs whose numbers are at least `from` and less than `to`. */
  remove(from: number, to: number): void {
    for (let number = from; number < to; number++) {
      const path = this.#pathOf(number);
      if (this.#disk.status(path) !== null) this.#disk.removeFile(path);
    }
  }

  /** Opens those of the store's logs that earlier processes have written, so that the caller can sync them. The caller also closes them. */
  openOld(): DiskFile[] {
    const files: DiskFile[] = [];
    for (const path of this.#oldPaths) files.push(this.#disk.open(path, "append"));
    return files;
  }

  /** Resolves when the log of this process would survive a power failure. */
  async sync(): Promise<void> {
    await this.#log?.sync();
  }

  #pathOf(number: number): string {
    return `${this.#directory}/log-${number}`;
  }
}
