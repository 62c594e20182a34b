// Asks git which files a run has to care about.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { projectDir } from "../compat/runner/cache.ts";
import { mustRun, run } from "../compat/runner/process.ts";

const recentSeconds = 4 * 3600;
const skipsFile = "testing/skips.txt";

export async function git(...args: string[]): Promise<string> {
  return (await mustRun("git", args, { cwd: projectDir })).trim();
}

async function succeeds(...args: string[]): Promise<boolean> {
  return (await run("git", args, { cwd: projectDir })).code === 0;
}

const linesOf = (text: string): string[] => [...new Set(text.split("\n"))].filter((line) => line !== "");

async function givenBase(): Promise<string | null> {
  const given = process.env.CI_BASE ?? "";
  return given !== "" && (await succeeds("cat-file", "-e", given)) ? given : null;
}

/** For a whole run: the files of the commits since CI_BASE, or else of the four hours before the last commit. */
export async function committedChanges(): Promise<string[]> {
  const base = await givenBase();
  const since = Number(await git("log", "-1", "--format=%ct")) - recentSeconds;
  return linesOf(await git("log", "--name-only", "--format=", base === null ? `--since=@${since}` : `${base}..HEAD`));
}

const passedFile = async (): Promise<string> => resolve(projectDir, await git("rev-parse", "--git-path", "ci-passed"));
const isClean = async (): Promise<boolean> => (await git("--no-optional-locks", "status", "--porcelain")) === "";

/** Remembers that the current commit has passed, unless the run has tested uncommitted changes instead. */
export async function rememberPassed(commit: string): Promise<void> {
  if (await isClean()) writeFileSync(await passedFile(), commit);
}

async function baseOfOwnChanges(): Promise<string> {
  const file = await passedFile();
  const passed = existsSync(file) ? readFileSync(file, "utf8") : null;
  if (passed !== null && (await succeeds("merge-base", "--is-ancestor", passed, "HEAD"))) return passed;
  const isAhead = !(await succeeds("merge-base", "--is-ancestor", "HEAD", "@{upstream}"));
  if (isAhead && (await succeeds("rev-parse", "@{upstream}"))) return git("merge-base", "HEAD", "@{upstream}");
  return (await isClean()) ? "HEAD~1" : "HEAD";
}

/** For `.ci/run changed`: what differs in the working tree from the base that its help describes, new files included. */
export async function ownChanges(): Promise<{ base: string; files: string[] }> {
  const base = (await givenBase()) ?? (await baseOfOwnChanges());
  const changed = await git("diff", "--name-only", "--no-renames", base);
  const added = await git("ls-files", "--others", "--exclude-standard");
  return { base: await git("rev-parse", "--short", base), files: linesOf(`${changed}\n${added}`) };
}

/** The commit that the working tree equals, or null if it has changes. */
export async function cleanCommit(): Promise<string | null> {
  return (await isClean()) ? git("rev-parse", "HEAD") : null;
}

/** Whether the tracked files are still those of the commit. Checks make other files for a while, as VitePress does. */
export async function isStillAt(commit: string): Promise<boolean> {
  const changes = await git("--no-optional-locks", "status", "--porcelain", "--untracked-files=no");
  return changes === "" && (await git("rev-parse", "HEAD")) === commit;
}

/** The files in which the last commit differs from another, or null if this clone does not have that one. */
export async function filesChangedSince(commit: string): Promise<string[] | null> {
  if (!(await succeeds("cat-file", "-e", `${commit}^{commit}`))) return null;
  const files = linesOf(await git("diff", "--name-only", "--no-renames", commit, "HEAD"));
  // Every test depends on the list of skips, but a further line there cannot fail a test that has passed.
  const hasOnlyNewSkips = /^\d+\t0\t/.test(await git("diff", "--numstat", commit, "HEAD", "--", skipsFile));
  return hasOnlyNewSkips ? files.filter((file) => file !== skipsFile) : files;
}
