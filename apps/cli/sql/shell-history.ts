// The statements that were typed at the prompt. They are kept in a file, one on each line, the newest first.

import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, realpathSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { renameFile, writePrivateFile } from "@blumfeld/host/disk";
import { profilePath } from "@blumfeld/terminal/connection/profile-file";
import type { CliIo } from "@blumfeld/terminal/io";

export const historyCountMax = 1_000;

export interface HistoryDialect {
  /** The prompt's word, which also names the file of the history. */
  readonly name: string;
  /** Matches quoted text and block comments, in its group, or else the line ends and line comments between two words. */
  readonly quotedOrLineEnd: RegExp;
}

/** Joins the lines of a statement, so that the up arrow brings back all of it. A line end inside quotes is part of a value, so it ends an entry. */
const entriesOf = (typed: string, dialect: HistoryDialect): string[] =>
  `${typed}\n`
    .replace(dialect.quotedOrLineEnd, (_, quoted: string | undefined) => quoted ?? " ")
    .trim()
    .split("\n")
    .filter((line) => line !== "");

const withNewest = (added: readonly string[], older: readonly string[]): string[] =>
  [...new Set([...added.toReversed(), ...older])].slice(0, historyCountMax);

export class ShellHistory {
  /** The entries, the newest first. */
  entries: readonly string[] = [];
  readonly #dialect: HistoryDialect;
  readonly #warn: (text: string) => void;
  #path: string | null;

  /** The file lies beside the connection profiles. Only the user may read it, because statements may have passwords in their options. */
  constructor(environment: CliIo["environment"], dialect: HistoryDialect, warn: (text: string) => void) {
    const profiles = profilePath(environment);
    this.#path = profiles === null ? null : join(dirname(profiles), `${dialect.name}-history`);
    this.#dialect = dialect;
    this.#warn = warn;
    this.#withFile((path) => {
      this.entries = readEntries(path);
    });
  }

  add(typed: string): void {
    const added = entriesOf(typed, this.#dialect);
    if (added.length === 0) return;
    this.entries = withNewest(added, this.entries);
    this.#withFile((path) => {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      // The file is read again, because another shell may have added to it.
      replaceFile(path, `${withNewest(added, readEntries(path)).join("\n")}\n`);
    });
  }

  /** If the file cannot be used, the shell says so once and goes on without it. */
  #withFile(use: (path: string) => void): void {
    if (this.#path === null) return;
    try {
      use(this.#path);
    } catch (error) {
      this.#path = null;
      this.#warn(`the history is not kept for the next start: ${(error as Error).message}`);
    }
  }
}

/** Writes a new file and renames it. So a full disk or a kill leaves the old text, and only the user can read the new one, whatever the old mode was. */
function replaceFile(path: string, text: string): void {
  const found = statSync(path, { throwIfNoEntry: false });
  // A link to /dev/null is the usual way to keep no history.
  if (found?.isCharacterDevice()) return;
  const target = found === undefined ? path : realpathSync(path);
  const temporary = `${target}.${randomUUID()}`;
  try {
    writePrivateFile(temporary, text, { flag: "wx", flush: true });
    renameFile(temporary, target);
  } finally {
    rmSync(temporary, { force: true });
  }
}

function readEntries(path: string): string[] {
  try {
    return readFileSync(path, "utf8")
      .split("\n")
      .filter((line) => line !== "");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}
