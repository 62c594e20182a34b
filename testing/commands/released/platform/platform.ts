// The steps of every site: a release fills its directory, and the current build opens it and continues.
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectDir } from "../../compat/runner/cache.ts";
import type { Ending } from "../nodes.ts";
import type { Site, Stored } from "./site.ts";

/** The file with the lines that describe each kind of stored data. */
const linesFile = "lines.json";

/**
 * Calls `work` for all kinds side by side. Waits for all even if one fails, so that none starts a process after the
 * stop.
 */
async function forEachKind<Result>(site: Site, work: (kind: Stored) => Promise<Result>): Promise<Result[]> {
  const working = site.plan.kinds.map(work);
  const failures = (await Promise.allSettled(working)).flatMap((outcome, at) =>
    outcome.status === "rejected" ? [`${site.plan.kinds[at]!.name}: ${(outcome.reason as Error).stack}`] : [],
  );
  if (failures.length > 0) throw new Error(failures.join("\n"));
  return Promise.all(working);
}

/** Fills the site with a release's build, and stops it. Returns the number of lines that describe the data. */
export async function fillPlatform(site: Site, build: string, how: Ending): Promise<number> {
  try {
    await site.nodes.format(build);
    await site.startBroker(build);
    await site.addUsers();
    const lines = await forEachKind(site, async (kind) => [kind.name, await kind.fill(site)] as const);
    writeFileSync(join(site.root, linesFile), JSON.stringify(Object.fromEntries(lines), null, 1));
    await site.stop(how);
    site.ending = how;
    return lines.flatMap(([, each]) => each).length;
  } finally {
    await site.stop("by kill -9");
  }
}

function resumeAll(site: Site): Promise<string[][]> {
  const before: Record<string, string[]> = JSON.parse(readFileSync(join(site.root, linesFile), "utf8"));
  for (const kind of site.plan.kinds) kind.prepare?.(site, before[kind.name]!);
  return forEachKind(site, async (kind) =>
    (await kind.resume(site, before[kind.name]!)).map((text) => `${kind.name}: ${text}`),
  );
}

/** Opens a filled site with the current build. Returns what is wrong. */
export async function resumePlatform(site: Site): Promise<string[]> {
  try {
    await site.startBroker(projectDir);
    return [...(await resumeAll(site)).flat(), ...(await site.stop("cleanly"))];
  } finally {
    await site.stop("by kill -9");
  }
}

/**
 * Resumes a filled site. Then tests the comparison itself: damages each kind of data in a copy of what the release
 * left, which must be noticed. If it were not, the first result would mean nothing.
 */
export async function resumeAndDamage(site: Site): Promise<string[]> {
  const copy = `${site.root}-copy`;
  cpSync(site.root, copy, { recursive: true });
  try {
    const wrong = await resumePlatform(site);
    if (wrong.length > 0) return wrong;
    rmSync(site.root, { recursive: true });
    cpSync(copy, site.root, { recursive: true });
    await site.startBroker(projectDir);
    const patterns = await forEachKind(site, (kind) => kind.damage(site));
    const found = await resumeAll(site);
    return site.plan.kinds.flatMap(({ name }, i) =>
      patterns[i]!.filter((pattern) => !found[i]!.some((text) => pattern.test(text))).map(
        (pattern) => `${name}: the comparison does not notice the damage ${pattern}`,
      ),
    );
  } finally {
    await site.stop("by kill -9");
    rmSync(copy, { recursive: true });
  }
}
