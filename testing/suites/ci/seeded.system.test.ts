// The driver of the seeded checks, on a check whose seeds fail, throw, crash and hang on purpose.
import { expect, test } from "vitest";
import { type SeededCheck, seededChecks } from "../../commands/seeded/checks.ts";
import { rareBranchesOf } from "../../commands/seeded/rare-branches.ts";
import { runSeeds, type SeedPlan } from "../../commands/seeded/run-seeds.ts";
import { itemOfSeed, seedOf } from "../../commands/seeded/seeds.ts";

const check: SeededCheck = {
  name: "sim-lake",
  words: "faulty",
  runSeed: ["seeded/test-support/faulty-check", "runFaultySeed"],
  folders: [],
  ciSeeds: 2,
  longSeeds: 4,
};

async function outcomeOf(changes: Partial<SeedPlan>) {
  const plan = { firstSeed: 1, seedCount: 1, seconds: Infinity, jobs: 1, isTraced: false, seedMsMax: 200_000 };
  const lines: string[] = [];
  const hasPassed = await runSeeds(check, { ...plan, rareBranches: [], ...changes }, (line) => lines.push(line));
  return { hasPassed, output: lines.join("\n") };
}

test("a seed that fails, throws or ends its process is named with its command, and later seeds still run", async () => {
  const { hasPassed, output } = await outcomeOf({ firstSeed: 100, seedCount: 20 });
  expect(hasPassed).toBe(false);
  expect(output).toContain("seed 101: a record is lost\nREPEAT  npm run check -- faulty --seed 101");
  expect(output).toContain("seed 103: an invariant is broken\nREPEAT  npm run check -- faulty --seed 103");
  expect(output).toContain("seed 105: the process ended with SIGKILL\nREPEAT  npm run check -- faulty --seed 105");
  expect(output).toContain("6 seeds from 100, 3 failed");
});

test("an endless loop is a failure of its seed", async () => {
  const { hasPassed, output } = await outcomeOf({ firstSeed: 200, seedMsMax: 1000 });
  expect({ hasPassed, output }).toEqual({ hasPassed: false, output: expect.stringContaining("seed 200: no end") });
});

test("only a long run fails because of a rare branch that no seed has reached", async () => {
  const rareBranches = ["sim-lake: an even seed", "sim-lake: never"];
  expect(await outcomeOf({ seedCount: 3, rareBranches })).toMatchObject({ hasPassed: true });
  const { hasPassed, output } = await outcomeOf({ seedCount: 4, jobs: 2, rareBranches });
  expect(hasPassed).toBe(false);
  expect(output).toMatch(/ 2 {2}an even seed\n +0 {2}never\nFAIL {2}sim-lake: never/);
});

test("every simulation has rare branches to reach", () => {
  const simulations = seededChecks.map(({ name }) => name).filter((name) => /^(sim-|schedules)/.test(name));
  expect(simulations.filter((name) => rareBranchesOf(name).length < 3)).toEqual([]);
});

test("commits get different seeds, and consecutive seeds take every case once", () => {
  expect(seedOf("one")).toBe(seedOf("one"));
  expect(seedOf("one")).not.toBe(seedOf("two"));
  const cases = Array.from({ length: 360 }, (_, index) => index);
  expect(new Set(cases.map((index) => itemOfSeed(cases, 999_999_000 + index))).size).toBe(cases.length);
});
