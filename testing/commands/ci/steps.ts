// The steps that every CI run has, by stage. Those of the queue are in checks.ts.
import { seededChecks } from "../seeded/checks.ts";
import type { KillTest } from "../seeded/kill-tests.ts";

export interface Step {
  readonly name: string;
  /** A command line for bash, run in the project's root. */
  readonly command: string;
  /** Whether the step keeps all cores busy or has tight timeouts, so that no other step may run beside it. */
  readonly isAlone?: boolean;
}

/** What a stage depends on. With the same facts it has the same steps. */
export interface RunFacts {
  /** Derived from the commit's hash, or from the date in a nightly run. */
  readonly seed: number;
  readonly hasJudges: boolean;
  /** Whether .ci/run has found a clone without any installed, built or changed file. */
  readonly isFreshClone: boolean;
  /** A temporary folder, in which the system tests find the changed files and note the cases that they leave out. */
  readonly folder: string;
}

/** Reference cases that may not be in this repository, because of their licence. */
export const judges = "../shared/judges/run";

export const check = (words: string): string => `npm run --silent check -- ${words}`;
export const npmRun = (script: string): Step => ({ name: `npm run ${script}`, command: `npm run --silent ${script}` });

/** A time zone with an offset of minutes, and a locale with other digit groups and its own rules for upper case. */
const unusualPlace = "TZ=Pacific/Chatham LANG=tr_TR.UTF-8";

export function seededSteps(seed: number, checks = seededChecks): Step[] {
  return checks.map(({ ciSeeds, name, words }) => ({
    name,
    command: check(`${words} --seed ${seed} --seeds ${ciSeeds} --jobs 1`),
  }));
}

export function killStep({ ciSeed, isAlone, name, short }: KillTest): Step {
  return { name, command: check(`${short} --seed ${ciSeed}`), isAlone };
}

export const installation = npmRun("test:system -- --install");

/** The seeds that have once found a fault. */
export const foundSeedsFile = "testing/commands/seeded/found-seeds.system.test.ts";

function testStep({ isFreshClone, seed }: RunFacts): Step {
  const variables = `export BLUMFELD_CHECK_SKIPS=1 BLUMFELD_CHECK_CPU=1 BLUMFELD_SEED=${seed} ${unusualPlace}`;
  // In a fresh clone, .ci/run has run `npm ci` with only Node already.
  const [script, name] = isFreshClone ? [".ci/only-node", "npm test"] : [".ci/fresh-clone", "npm ci && npm test"];
  return { name, command: `${script} '${variables}; ${name}'`, isAlone: true };
}

export const everyRun = {
  source: () => ["lint", "typecheck", "docs", "codegen -- --check", "surface -- --check"].map(npmRun),
  test: (facts) => [testStep(facts)],
  seeded: ({ seed }) => [{ name: "found seeds", command: `npx vitest run ${foundSeedsFile}` }, ...seededSteps(seed)],
} satisfies Record<string, (facts: RunFacts) => Step[]>;
