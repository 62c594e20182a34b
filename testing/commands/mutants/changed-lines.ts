// Asks git which lines of the working tree differ from a commit.
import { execFileSync } from "node:child_process";

/** Tells whether the line with this number, counted from 1, is one of a selection. */
export type LineFilter = (line: number) => boolean;

export const everyLine: LineFilter = () => true;

const outputBytesMax = 2 ** 29;
/** These options override whatever the user has configured for the form of a diff. */
const plainDiff = [
  "--unified=0",
  "--inter-hunk-context=0",
  "--find-renames",
  "--no-prefix",
  "--no-color",
  "--no-ext-diff",
];

/** The TypeScript files with new or changed lines, committed or not. Throws git's error for an unknown commit. */
export function changedLines(root: string, commit: string): Map<string, LineFilter> {
  const git = (...args: string[]): string =>
    execFileSync("git", ["-c", "core.quotePath=false", ...args, "--", "*.ts"], {
      cwd: root,
      encoding: "utf8",
      stdio: "pipe",
      maxBuffer: outputBytesMax,
    });
  const changed = new Map<string, LineFilter>();
  for (const section of git("diff", ...plainDiff, commit).split(/^diff --git /m)) {
    const file = /^\+\+\+ ([^\t\n]+)/m.exec(section)?.[1];
    const hunks = [...section.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)]
      .map(([, first, count = "1"]) => ({ first: Number(first), count: Number(count) }))
      .filter(({ count }) => count > 0);
    if (file !== undefined && hunks.length > 0)
      changed.set(file, (line) => hunks.some(({ count, first }) => line >= first && line < first + count));
  }
  for (const file of git("ls-files", "--others", "--exclude-standard").split("\n"))
    if (file !== "") changed.set(file, everyLine);
  return changed;
}
