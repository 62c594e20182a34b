// Runs the steps of one seed. A fault or an upgrade ends a world, and the calendar continues in a new one.
import { rmSync } from "node:fs";
import { releasedBuild } from "../released/release.ts";
import type { Step } from "./calendar.ts";
import { type Costs, costRoundMin, grownCosts, measureCosts } from "./costs.ts";
import type { Coverage } from "./coverage.ts";
import type { Outcomes } from "./disasters/outcomes.ts";
import { yearMs } from "./machine/clocks.ts";
import type { Part } from "./parts/part.ts";
import { runStep, warmUp } from "./run-step.ts";
import { World } from "./world.ts";

/** The authority of `--secure` ends after ten years, and an event may take one. */
const ageMsMax = 8 * yearMs;

export interface Run {
  readonly build: string;
  readonly parts: readonly Part[];
  readonly coverage: Coverage;
  readonly outcomes: Outcomes;
  hasTime(): boolean;
}

export const say = (line: string): void => console.log(`${process.uptime().toFixed(0).padStart(5)} s  ${line}`);

async function judgeCosts(world: World, rounds: Costs[]): Promise<void> {
  const costs = await measureCosts(world);
  console.table(costs);
  const grown = rounds.push(costs) < costRoundMin ? [] : grownCosts(rounds.at(-2)!, costs);
  if (grown.length > 0) world.faults.set("costs", grown.join("; "));
  await warmUp(world);
}

/** Takes steps from `left` while the world lasts. Returns the last one that has begun. */
async function live(
  world: World,
  left: Step[],
  { coverage, hasTime, outcomes, parts }: Run,
): Promise<Step | undefined> {
  const hasCosts = left.filter(({ endsRound }) => endsRound).length >= costRoundMin;
  const rounds: Costs[] = [];
  let step: Step | undefined;
  await world.attempt("machine", async () => {
    await world.start(parts);
    await warmUp(world);
    while (world.faults.size === 0 && left.length > 0 && hasTime()) {
      step = left.shift()!;
      say(`step ${step.number}, ${step.event}, ${step.isBusy ? "busy" : "idle"}: ${step.text}`);
      await world.attempt("machine", () => runStep(world, step!, coverage));
      outcomes.note(step.event, parts, world);
      if (hasCosts && step.endsRound && world.faults.size === 0) await judgeCosts(world, rounds);
      if (left[0]?.release || world.clocks.trueMs - Date.now() > ageMsMax) return;
    }
  });
  return step;
}

/** Returns a line for each fault. */
export async function runCalendar(seed: number, steps: readonly Step[], run: Run): Promise<string[]> {
  const left = [...steps];
  const lines: string[] = [];
  let { parts } = run;
  while (left.length > 0 && parts.length > 0 && run.hasTime()) {
    const { release } = left[0]!;
    const world = new World(run.build, release === null ? null : await releasedBuild(release));
    say(`seed ${seed}: a new world in ${world.folder}`);
    const step = await live(world, left, { ...run, parts });
    const where = step === undefined ? "the start" : `step ${step.number}, ${step.event}`;
    for (const [name, fault] of world.faults) {
      const state = step?.states.get(name);
      lines.push(`seed ${seed}, ${where}: ${name}${state === undefined ? "" : ` (${state})`}`);
      console.log(`WRONG: ${lines.at(-1)}: ${fault}`);
    }
    await world[Symbol.asyncDispose]();
    if (world.faults.size === 0) rmSync(world.folder, { recursive: true, maxRetries: 10 });
    // A part that cannot even start must not keep the others from their events.
    if (step === undefined)
      parts = world.faults.has("machine") ? [] : parts.filter(({ name }) => !world.faults.has(name));
  }
  return lines;
}
