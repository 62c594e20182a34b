// Format 2: everything that the platform stores. A release fills a directory; the current build opens it and continues.
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectDir } from "../../compat/runner/cache.ts";
import type { Ending } from "../nodes.ts";
import { storedConnectors } from "./connect.ts";
import { storedSessions } from "./mqtt.ts";
import { storedSchemas } from "./registry.ts";
import type { Site, Stored } from "./site.ts";
import { storedJobs } from "./sql.ts";
import { storedState } from "./streams.ts";

const kinds: readonly Stored[] = [storedSchemas, storedConnectors, storedSessions, storedState, storedJobs];

/** The file with the lines that describe each kind of stored data. */
export const linesFile = "lines.json";

/**
 * Calls `work` for all kinds side by side. Waits for all even if one fails, so that none starts a process after the
 * stop.
 */
async function forEachKind<Result>(work: (kind: Stored) => Promise<Result>): Promise<Result[]> {
  const working = kinds.map(work);
  await Promise.allSettled(working);
  return Promise.all(working);
}

/** Fills the site with a release's build, and stops it. Returns the number of lines that describe the data. */
export async function fillPlatform(site: Site, build: string, how: Ending): Promise<number> {
  try {
    await site.nodes.format(build);
    await site.startBroker(build);
    const lines = await forEachKind(async (kind) => [kind.name, await kind.fill(site)] as const);
    writeFileSync(join(site.root, linesFile), JSON.stringify(Object.fromEntries(lines), null, 1));
    await site.stop(how);
    return lines.flatMap(([, each]) => each).length;
  } finally {
    await site.stop("by kill -9");
  }
}

function resumeAll(site: Site): Promise<string[][]> {
  const before: Record<string, string[]> = JSON.parse(readFileSync(join(site.root, linesFile), "utf8"));
  return forEachKind(async (kind) =>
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
    const patterns = await forEachKind((kind) => kind.damage(site));
    const found = await resumeAll(site);
    return kinds.flatMap(({ name }, i) =>
      patterns[i]!.filter((pattern) => !found[i]!.some((text) => pattern.test(text))).map(
        (pattern) => `${name}: the comparison does not notice the damage ${pattern}`,
      ),
    );
  } finally {
    await site.stop("by kill -9");
    rmSync(copy, { recursive: true });
  }
}
