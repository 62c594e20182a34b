// Remembers when each check last ran, and in which commit it last passed. The folder lies outside of the clone, so that
// all clones of a machine share it. Only the hunt reads it: what CI runs must follow from the commit alone.
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

export interface LastRun {
  /** The wall clock's time at the end of the check's last turn, whatever its result. 0 if it has never run. */
  readonly endedMs: number;
  readonly passedCommit: string | null;
}

const usualFolder = (): string =>
  process.env.BLUMFELD_CHECK_HISTORY ??
  join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "blumfeld", "checks");

export class CheckHistory {
  readonly #commit: string;
  readonly #folder: string;
  readonly #wallMs: () => number;

  constructor(commit: string, folder = usualFolder(), wallMs = Date.now) {
    this.#commit = commit;
    this.#folder = folder;
    this.#wallMs = wallMs;
  }

  lastRunOf(name: string): LastRun {
    try {
      return JSON.parse(readFileSync(this.#fileOf(name), "utf8"));
    } catch (error) {
      // A crash of the machine may leave an empty file.
      const isMissing = error instanceof SyntaxError || (error as NodeJS.ErrnoException).code === "ENOENT";
      if (!isMissing) throw error;
      return { endedMs: 0, passedCommit: null };
    }
  }

  /** A failure to write is only printed, because it must not change a run's verdict. */
  record(name: string, hasPassed: boolean): void {
    const file = this.#fileOf(name);
    try {
      const passedCommit = hasPassed ? this.#commit : this.lastRunOf(name).passedCommit;
      mkdirSync(this.#folder, { recursive: true });
      writeFileSync(`${file}.${process.pid}`, JSON.stringify({ endedMs: this.#wallMs(), passedCommit }));
      renameSync(`${file}.${process.pid}`, file);
    } catch (error) {
      console.warn(`The run of ${name} could not be remembered: ${error}`);
    }
  }

  #fileOf(name: string): string {
    return join(this.#folder, `${encodeURIComponent(name)}.json`);
  }
}
