// A seeded check for the tests of the driver. Some of its seeds go wrong, each in another way.
import { rareBranch } from "@blumfeld/core/base";
import type { SeedOutcome } from "../checks.ts";

export function runFaultySeed(seed: number): SeedOutcome {
  if (seed % 2 === 0) rareBranch("sim-lake", "an even seed");
  if (seed === 103) throw new Error("an invariant is broken");
  if (seed === 105) process.kill(process.pid, "SIGKILL");
  while (seed === 200) performance.now();
  return { failure: seed === 101 ? "a record is lost" : null };
}
