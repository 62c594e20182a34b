// Runs the seeds that its parent sends, one after another. The parent can then name the seed even if this process
// crashes or hangs.
import { on } from "node:events";
import { pathToFileURL } from "node:url";
import { observeRareBranches } from "@blumfeld/core/base";
import type { RunSeed, SeedOutcome } from "./checks.ts";

export interface SeedRequest {
  readonly seed: number;
  readonly isTraced: boolean;
}

export interface SeedResponse extends SeedOutcome {
  /** The rare branches that the seed has reached, each as `CHECK: DESCRIPTION`. */
  readonly branches: readonly string[];
}

const [file, exportName] = process.argv.slice(2) as [string, string];
const requests = on(process, "message") as AsyncIterable<[SeedRequest]>;
process.once("disconnect", () => process.exit());
const branches = new Set<string>();
observeRareBranches((check, description) => branches.add(`${check}: ${description}`));
const runSeed: RunSeed = (await import(pathToFileURL(file).href))[exportName];

async function outcomeOf({ isTraced, seed }: SeedRequest): Promise<SeedOutcome> {
  try {
    const { failure, trace } = await runSeed(seed, isTraced);
    return { failure, trace: failure !== null || isTraced ? trace : undefined };
  } catch (error) {
    return { failure: String(error instanceof Error ? error.message : error), trace: (error as Error)?.stack };
  }
}

for await (const [request] of requests) {
  branches.clear();
  const outcome = await outcomeOf(request);
  process.send!({ ...outcome, branches: [...branches] } satisfies SeedResponse);
}
