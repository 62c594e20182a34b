// npm run check -- world: every kind of lasting work processes the same orders, while a calendar of events goes by.
import { existsSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { readCommandLine, refuseCommandLine, wholeNumberOption } from "../../support/command-line.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { freshSeed } from "../seeded/seeds.ts";
import { calendar, type Step, statesOf } from "./calendar.ts";
import { type Costs, grownCosts, measureCosts } from "./costs.ts";
import { Coverage } from "./coverage.ts";
import { allEvents } from "./events/all-events.ts";
import { allParts } from "./parts/all-parts.ts";
import { runStep, warmUp } from "./run-step.ts";
import { World } from "./world.ts";

const namesOf = (items: readonly { readonly name: string }[]): string[] => items.map(({ name }) => name);

const usage = `npm run check -- world
  --seed N         decides the calendar, but not the timing (default: a fresh one)
  --steps N        how many steps run (default: one round, which has each event once)
  --long           runs until each part has met each event in each state, and fails if one has not
  --build DIR      the built checkout whose blum and libraries run (default: this one)
  --parts NAME,…   only these of ${namesOf(allParts).join(", ")}
  --events NAME,…  only these of ${namesOf(allEvents).join(", ")}

After a step with a fault, the world's folder is kept, and the calendar continues in a new world.
`;

/** The first round fills caches, so the third is the first whose costs are compared with those of the round before. */
const costRoundMin = 3;

const text = { type: "string" } as const;
const { values } = readCommandLine(usage, {
  options: { seed: text, steps: text, long: { type: "boolean" }, build: text, parts: text, events: text },
});

function chosen<Item extends { readonly name: string }>(option: "parts" | "events", all: readonly Item[]): Item[] {
  const names = values[option]?.split(",") ?? namesOf(all);
  const unknown = names.find((name) => !namesOf(all).includes(name));
  if (unknown !== undefined) refuseCommandLine(usage, `--${option} ${unknown}: choose from the names below.`);
  return all.filter(({ name }) => names.includes(name));
}

const parts = chosen("parts", allParts);
const events = chosen("events", allEvents);
const seed = wholeNumberOption(usage, "seed", values.seed, 0, 2 ** 31 - 1) ?? freshSeed();
const roundCount = values.long ? Math.max(costRoundMin, ...parts.map((part) => statesOf(part).length)) : 1;
const stepCount = wholeNumberOption(usage, "steps", values.steps, 1) ?? roundCount * events.length;
const build = resolve(values.build ?? projectDir);
if (!existsSync(join(build, "dist/blum.mjs")))
  refuseCommandLine(usage, `${build} is not built: run npm run build there.`);

// The calendar is drawn for all parts, so that --parts narrows a failed run without changing its steps.
const steps = calendar(seed, allParts, events);
const coverage = new Coverage(parts, namesOf(events));
let stepNumber = 0;

const say = (line: string): void => console.log(`${process.uptime().toFixed(0).padStart(5)} s  ${line}`);

async function judgeCosts(world: World, rounds: Costs[]): Promise<void> {
  const costs = await measureCosts(world);
  console.table(costs);
  const grown = rounds.push(costs) < costRoundMin ? [] : grownCosts(rounds.at(-2)!, costs);
  if (grown.length > 0) world.faults.set("costs", grown.join("; "));
  await warmUp(world);
}

/** Runs steps until the last one or a fault. Returns the last step that has begun. */
async function live(world: World): Promise<Step | undefined> {
  const rounds: Costs[] = [];
  let step: Step | undefined;
  await world.attempt("machine", async () => {
    await world.start(parts);
    await warmUp(world);
    while (world.faults.size === 0 && stepNumber < stepCount) {
      step = steps.next().value;
      say(`step ${++stepNumber}, ${step.event}, ${step.isBusy ? "busy" : "idle"}: ${step.text}`);
      await runStep(world, step, coverage);
      const hasCosts = step.endsRound && stepCount >= costRoundMin * events.length;
      if (hasCosts && world.faults.size === 0) await judgeCosts(world, rounds);
    }
  });
  return step;
}

while (stepNumber < stepCount) {
  const world = new World(build);
  say(`seed ${seed}: a new world in ${world.folder}`);
  const step = await live(world);
  for (const [name, fault] of world.faults) {
    const state = step?.states.get(name);
    console.log(`WRONG: ${step?.event ?? "the start"}: ${name}${state === undefined ? "" : ` (${state})`}: ${fault}`);
    process.exitCode = 1;
  }
  await world[Symbol.asyncDispose]();
  if (world.faults.size === 0) rmSync(world.folder, { recursive: true, maxRetries: 10 });
  if (step === undefined) break;
}

console.log(coverage.table());
if (values.long && coverage.unreachedCount > 0) {
  console.log(`WRONG: ${coverage.unreachedCount} cells of the table were never reached`);
  process.exitCode = 1;
}
if (process.exitCode === 1) {
  const words = [...process.argv.slice(2), ...(values.seed === undefined ? ["--seed", seed] : [])];
  console.log(`REPEAT  npm run check -- world ${words.join(" ")}`);
} else say(`RIGHT: seed ${seed}: ${parts.length} parts in ${stepCount} steps`);
