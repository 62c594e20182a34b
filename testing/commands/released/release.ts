// The build of an earlier release: its files from git, its dependencies by its own lock file. Stays in the cache between runs.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Client from "@blumfeld/client";
import { bundled } from "../../support/bundle-cache.ts";
import { cached, projectDir } from "../compat/runner/cache.ts";
import { mustRun, run } from "../compat/runner/process.ts";

/**
 * The commits of the releases, by the format that they store. A current build must be able to read everything that they
 * stored.
 */
export const releasedCommits = {
  1: "dd7bdae6be93b41b52979f1691ca5e186815ae90",
  2: "90a4e0ac2e75162e8140ce636b176918076f4261",
  3: "d10b260ea49a6d175cae903aac643d9268a1a942",
  4: "8dd1ecf7fa667626a481f9e7fccae62435c3f2fe",
  5: "684ed252c49d07e464418b850ab182b1a373466b",
} as const;

export const lastReleasedCommit = Object.values(releasedCommits).at(-1)!;

const installMsMax = 15 * 60_000;

/** Builds the release if it is not in the cache yet, and returns its folder. */
export async function releasedBuild(commit: string): Promise<string> {
  const isKnown = await run("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: projectDir });
  if (isKnown.code !== 0)
    throw new Error(
      `git does not have commit ${commit.slice(0, 7)} here, probably because the clone is shallow: run \`git fetch --unshallow\`, or \`git fetch origin ${commit}\``,
    );
  return cached(`released-${commit.slice(0, 7)}`, commit, async (directory) => {
    process.stderr.write(`building ${commit.slice(0, 7)} in ${directory}, which takes a few minutes the first time\n`);
    const archive = join(directory, "release.tar");
    await mustRun("git", ["archive", "--output", archive, commit], { cwd: projectDir });
    await mustRun("tar", ["xf", archive], { cwd: directory });
    await mustRun("npm", ["ci", "--no-audit", "--no-fund"], { cwd: directory, deadlineMs: installMsMax });
  });
}

/** Loads the client of a build. */
export async function clientOf(build: string): Promise<typeof Client> {
  const [bundle] = (await bundled(build, [join(build, "client", "index.ts")])).values();
  return import(pathToFileURL(bundle!).href);
}
