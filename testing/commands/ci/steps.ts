// The steps that every CI run has, by stage. The slices of the long runs are in long-runs.ts.
import { seededChecks } from "../seeded/checks.ts";
import { type KillTest, killTests } from "../seeded/kill-tests.ts";
import { plantedSuiteNames } from "../sim/planted/suite-names.ts";

export interface Step {
  readonly name: string;
  /** A command line for bash, run in the project's root. */
  readonly command: string;
  /** Whether the step keeps all cores busy or has tight timeouts, so that no other step may run beside it. */
  readonly isAlone?: boolean;
  /** Whether the step mostly waits, so that the next ones start without regard to it. */
  readonly isInBackground?: boolean;
}

/** What a stage depends on. With the same facts it has the same steps. */
export interface RunFacts {
  /** Derived from the commit's hash, or from the date in a nightly run. */
  readonly seed: number;
  readonly hasJudges: boolean;
  /** The folder in which the system tests find the changed files, and note the cases that they leave out. */
  readonly rotationFolder: string;
}

export interface Stage {
  readonly steps: readonly Step[];
  readonly leftOut?: readonly string[];
}

/** Reference cases that may not be in this repository, because of their licence. */
export const judges = "../shared/judges/run";

export const check = (words: string): string => `npm run --silent check -- ${words}`;
export const npmRun = (script: string): Step => ({ name: `npm run ${script}`, command: `npm run --silent ${script}` });

/** A time zone with an offset of minutes, and a locale with other digit groups and its own rules for upper case. */
const unusualPlace = "TZ=Pacific/Chatham LANG=tr_TR.UTF-8";

/** The planted bugs of a suite take turns in so many parts, each of which needs about half a minute. */
const plantedParts = { quorum: 2, cluster: 8, bucket: 4, lake: 1, client: 3, standby: 4 } as const;

export function seededSteps(seed: number, checks = seededChecks): Step[] {
  return checks.map(({ ciSeeds, name, words }) => ({
    name,
    command: check(`${words} --seed ${seed} --seeds ${ciSeeds} --jobs 1`),
  }));
}

export function killStep({ ciSeed, isAlone, name, short }: KillTest): Step {
  return { name, command: check(`${short} --seed ${ciSeed}`), isAlone };
}

/** Only some seeds find a planted bug, so the search always begins with seed 1, and the hash only selects the bugs. */
function plantedWords(seed: number): string {
  const parts = plantedSuiteNames.flatMap((suite) =>
    Array.from(
      { length: plantedParts[suite] },
      (_, part) => `--suite ${suite} --part ${part + 1}/${plantedParts[suite]}`,
    ),
  );
  return `sim planted ${parts[seed % parts.length]}`;
}

function seededStage({ hasJudges, seed }: RunFacts): Stage {
  const planted = plantedWords(seed);
  return {
    steps: [
      { name: "sim-planted", command: check(`${planted} --jobs 1`) },
      ...seededSteps(seed),
      ...(hasJudges ? [{ name: "reference cases", command: judges }] : []),
    ],
    leftOut: [
      `the planted bugs other than those of "${planted}": npm run check -- sim planted`,
      ...(hasJudges ? [] : [`the reference cases outside of the repository, because ${judges} does not exist`]),
    ],
  };
}

function killsStage({ seed }: RunFacts): Stage {
  const own = killTests.filter(({ needsServers }) => needsServers !== true);
  const alone = own.filter(({ isAlone }) => isAlone === true);
  const waiting = alone.filter((_, index) => index !== seed % alone.length);
  return {
    steps: own.filter((test) => !waiting.includes(test)).map(killStep),
    leftOut: waiting.map(({ name }) => `the kill test ${name}: .ci/run slice ${name}`),
  };
}

/** On a new machine this waits for downloads for minutes, so a run starts it long before the system tests. */
export const downloads: Step = { ...npmRun("test:system -- --download"), isInBackground: true };
export const systemTestsName = "npm run test:system";

/** The stages in their order. The quick ones come first, so that a failure shows early. */
export const stages: Readonly<Record<string, (facts: RunFacts) => Stage>> = {
  source: () => ({ steps: ["lint", "typecheck", "docs", "codegen -- --check", "surface -- --check"].map(npmRun) }),
  test: ({ seed }) => ({
    steps: [
      {
        name: "npm ci && npm test",
        command: `.ci/fresh-clone 'export BLUMFELD_CHECK_SKIPS=1 BLUMFELD_SEED=${seed} ${unusualPlace}; npm ci && npm test'`,
        isAlone: true,
      },
    ],
  }),
  seeded: seededStage,
  kills: killsStage,
  released: () => ({ steps: [{ name: "released", command: check("released") }] }),
  system: ({ rotationFolder, seed }) => ({
    steps: [
      // This step runs beside `released`.
      npmRun("test:system -- --install"),
      ...killTests.filter(({ needsServers }) => needsServers === true).map(killStep),
      {
        name: systemTestsName,
        command: `BLUMFELD_SEED=${seed} BLUMFELD_ROTATION_FOLDER=${rotationFolder} npm run --silent test:system`,
        isAlone: true,
      },
    ],
  }),
};
