// Draws the mutants that a run tries.
import { hash } from "node:crypto";
import type { Mutant } from "./instrument.ts";

/** Keeps the order. A mutant's lot depends only on its key, so an edit elsewhere leaves most of the sample as it is. */
export function drawMutants(mutants: readonly Mutant[], count: number, seed: number): Mutant[] {
  const lots = mutants.map(({ key }) => hash("sha256", `${seed} ${key}`));
  const drawn = new Set(lots.toSorted().slice(0, count));
  return mutants.filter((_, index) => drawn.has(lots[index]!));
}
