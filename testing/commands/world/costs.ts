// What the product's processes cost at the end of a round, and whether that grows with age.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { processNames } from "./machine/site.ts";
import { until } from "./waiting.ts";
import type { World } from "./world.ts";

/** A cost has grown if it exceeds the earlier one by `growthFactorMax`, and by this much on top. */
const noise = { memoryBytes: 8_000_000, descriptors: 20, startBytes: 4_000_000 };
const growthFactorMax = 1.2;

/** The first round fills caches, so the third is the first whose costs are compared with those of the round before. */
export const costRoundMin = 3;

type Cost = Record<keyof typeof noise, number>;
/** By the name of the process. */
export type Costs = Record<string, Cost>;

/** Restarts the machine, to see how much a start reads. */
export async function measureCosts({ folder, machine }: World): Promise<Costs> {
  const costs: Costs = {};
  for (const name of processNames) {
    const pid = machine.site.pidOf(name);
    const file = join(folder, `cost-${pid}.json`);
    process.kill(pid, "SIGURG");
    await until(`${name} has reported its memory`, () => existsSync(file));
    costs[name] = JSON.parse(readFileSync(file, "utf8"));
  }
  await machine.site.stop();
  await machine.site.start();
  for (const name of processNames) costs[name]!.startBytes = machine.site.bytesReadBy(name);
  return costs;
}

export function grownCosts(before: Costs, now: Costs): string[] {
  const measures = Object.keys(noise) as (keyof Cost)[];
  return Object.entries(before).flatMap(([name, cost]) =>
    measures
      .filter((measure) => now[name]![measure] > cost[measure] * growthFactorMax + noise[measure])
      .map((measure) => `${measure} of ${name} has grown from ${cost[measure]} to ${now[name]![measure]}`),
  );
}
