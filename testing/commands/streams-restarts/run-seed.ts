// Runs a golden case of Streams on disk, with restarts and with the cache. Each way must give the plain run's results.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryDisk } from "@blumfeld/host/disk";
import type { GoldenCase } from "@blumfeld/streams/test-support/golden-case.ts";
import { compareWays } from "@blumfeld/streams/test-support/other-runs.ts";
import { goldenObjects } from "../../golden/index.ts";
import type { SeedOutcome } from "../seeded/checks.ts";
import { itemOfSeed } from "../seeded/seeds.ts";

const cases = ["cases", "generated", "wire"].flatMap((name) => goldenObjects<GoldenCase>(`streams/${name}.jsonl`));
/** Real files are slow, so only one seed in so many uses them. The others keep their files in memory. */
const seedsPerRealDisk = 11;

export async function runRestartsSeed(seed: number): Promise<SeedOutcome> {
  const goldenCase = itemOfSeed(cases, seed);
  const stateDirectory = mkdtempSync(join(tmpdir(), "blumfeld-restarts-"));
  try {
    const disk = seed % seedsPerRealDisk === 0 ? undefined : new MemoryDisk();
    const ways = await compareWays(goldenCase, { stateDirectory, disk });
    const trace = ways.map(
      ({ difference, exemption, way }) => `${way}: ${exemption ?? JSON.stringify(difference ?? "same")}`,
    );
    const different = ways.filter(({ difference }) => difference !== null).map(({ way }) => way);
    const failure = different.length === 0 ? null : `${goldenCase.name} differs: ${different.join(", ")}`;
    return { failure, trace: [goldenCase.name, ...trace].join("\n") };
  } finally {
    rmSync(stateDirectory, { recursive: true, force: true });
  }
}
