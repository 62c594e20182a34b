// npm run check -- world: every kind of lasting work processes the same orders, while a calendar of events goes by.
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { readCommandLine, refuseCommandLine, wholeNumberOption } from "../../support/command-line.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { freshSeed } from "../seeded/seeds.ts";
import { calendar, statesOf } from "./calendar.ts";
import { costRoundMin } from "./costs.ts";
import { Coverage } from "./coverage.ts";
import { disasterEvents } from "./disasters/all-disasters.ts";
import { Outcomes } from "./disasters/outcomes.ts";
import { allEvents } from "./events/all-events.ts";
import { loadClockLibrary } from "./machine/openssl-clock.ts";
import { allParts } from "./parts/all-parts.ts";
import { runCalendar, say } from "./run-calendar.ts";

const namesOf = (items: readonly { readonly name: string }[]): string[] => items.map(({ name }) => name);

const usage = `npm run check -- world
  --seed N         decides the calendar, but not the timing (default: a fresh one)
  --steps N        how many steps run (default: one round, which has each event once)
  --from N         leaves out the steps before this one
  --minutes N      continues with the next seeds for so long, and sums their tables
  --long           runs until each part has met each event in each state, and fails if one has not
  --build DIR      the built checkout whose blum and libraries run (default: this one)
  --parts NAME,…   only these of ${namesOf(allParts).join(", ")}
  --events NAME,…  only these of ${namesOf(allEvents).join(", ")}
  --disasters      only ${namesOf(disasterEvents).join(", ")}, and those of --events

After a step with a fault, the world's folder is kept, and the calendar continues in a new world.
`;

const text = { type: "string" } as const;
const { values } = readCommandLine(usage, {
  options: {
    seed: text,
    steps: text,
    from: text,
    minutes: text,
    long: { type: "boolean" },
    disasters: { type: "boolean" },
    build: text,
    parts: text,
    events: text,
  },
});

function chosen<Item extends { readonly name: string }>(option: "parts" | "events", all: readonly Item[]): Item[] {
  const added = option === "events" && values.disasters ? namesOf(disasterEvents) : [];
  const names = [...added, ...(values[option]?.split(",") ?? [])];
  const unknown = names.find((name) => !namesOf(all).includes(name));
  if (unknown !== undefined) refuseCommandLine(usage, `--${option} ${unknown}: choose from the names below.`);
  return all.filter(({ name }) => names.length === 0 || names.includes(name));
}

const parts = chosen("parts", allParts);
const events = chosen("events", allEvents);
const firstSeed = wholeNumberOption(usage, "seed", values.seed, 0, 2 ** 31 - 1) ?? freshSeed();
const roundCount = values.long ? Math.max(costRoundMin, ...parts.map((part) => statesOf(part).length)) : 1;
const stepCount = wholeNumberOption(usage, "steps", values.steps, 1) ?? roundCount * events.length;
const firstStep = wholeNumberOption(usage, "from", values.from, 1, stepCount) ?? 1;
const minutes = wholeNumberOption(usage, "minutes", values.minutes, 1);
const build = resolve(values.build ?? projectDir);
if (!existsSync(join(build, "dist/blum.mjs")))
  refuseCommandLine(usage, `${build} is not built: run npm run build there.`);

function commandOf(seed: number): string {
  const options = Object.entries({ ...values, seed }).filter(([name]) => name !== "minutes");
  const words = options.map(([name, value]) => (value === true ? `--${name}` : `--${name} ${value}`));
  return `npm run check -- world ${words.join(" ")}`;
}

await loadClockLibrary();
const coverage = new Coverage(parts, namesOf(events));
const outcomes = new Outcomes(namesOf(events.filter((event) => disasterEvents.includes(event))));
const hasTime = (): boolean => minutes === undefined || process.uptime() < minutes * 60;
const faults: string[] = [];
const seeds: number[] = [];
do {
  const seed = firstSeed + seeds.length;
  seeds.push(seed);
  // The calendar is drawn for all parts, so that --parts narrows a failed run without changing its steps.
  const drawn = calendar(seed, allParts, events, roundCount);
  const steps = Array.from({ length: stepCount }, () => drawn.next().value).slice(firstStep - 1);
  const found = await runCalendar(seed, steps, { build, coverage, hasTime, outcomes, parts });
  if (found.length > 0) console.log(`REPEAT  ${commandOf(seed)}`);
  faults.push(...found);
} while (minutes !== undefined && hasTime());

console.log(coverage.table());
for (const line of outcomes.lines()) console.log(line);
if (values.long && coverage.unreachedCount > 0) faults.push("some cells of the table were never reached");
for (const fault of faults) console.log(`WRONG: ${fault}`);
say(
  `${faults.length === 0 ? "RIGHT" : "WRONG"}: seed ${seeds.join(", ")}: ${parts.length} parts, ${coverage.summary()}`,
);
process.exitCode = faults.length === 0 ? 0 : 1;
