// What a check is, and the checks that every CI run has. checks.ts lists the others.
import { seededChecks } from "../seeded/checks.ts";

export const stageNames = ["source", "test", "seeded", "kills", "released", "system", "long"] as const;

export interface Check {
  readonly name: string;
  readonly stage: (typeof stageNames)[number] | "install" | "nightly";
  /** A command line for bash, run in the project's root. It may use the variable BLUMFELD_SEED. */
  readonly command: string;
  /** The folders whose faults it finds. A file of system tests has none, because its imports tell. */
  readonly folders?: readonly string[];
  /** The folders and files of the check's own code. */
  readonly sources?: readonly string[];
  /** Whether it needs the whole machine or fixed ports, so that no other check may run beside it. */
  readonly isAlone?: boolean;
  /** Whether it runs on the machine with Docker, Kubernetes and systemd, which serves one check at a time. */
  readonly needsDockerMachine?: boolean;
  /** Whether a run with a time limit has it in any case. */
  readonly isInEveryRun?: boolean;
  /** Whether it belongs to the release's list instead of the list of behaviour. */
  readonly isForRelease?: boolean;
  /** Whether most seeds find something that no change has caused, so that a run with a time limit never has it. */
  readonly isSearch?: boolean;
}

/** Reference cases that may not be in this repository, because of their licence. */
export const judges = "../shared/judges/run";
/** The seeds that have once found a fault. */
export const foundSeedsFile = "testing/commands/seeded/found-seeds.system.test.ts";

/** The same as `npm run check -- WORDS`, with two processes fewer. */
export const check = (words: string): string => `node --import tsx testing/commands/main.ts ${words}`;
export const folderOfCommand = (words: string): string => `testing/commands/${words.split(" ")[0]}`;

export function sourceCheck(name: string, command = `npm run --silent ${name}`): Check {
  return { name, stage: "source", command, isInEveryRun: true };
}

export const installation: Check = {
  name: "installation",
  stage: "install",
  command: "npm run --silent test:system -- --install",
  isInEveryRun: true,
};

export const waitsForInstallation = ({ stage }: Check): boolean =>
  ["kills", "released", "system", "long"].includes(stage);

/** A time zone with an offset of minutes, and a locale with other digit groups and its own rules for upper case. */
const unusualPlace = "TZ=Pacific/Chatham LANG=tr_TR.UTF-8";
const variables = `export BLUMFELD_CHECK_SKIPS=1 BLUMFELD_CHECK_CPU=1 BLUMFELD_SEED=$BLUMFELD_SEED ${unusualPlace}`;

const quickTests: Check = {
  name: "quick-tests",
  stage: "test",
  // In a fresh clone, .ci/run has run `npm ci` with only Node already.
  command:
    `if [[ $BLUMFELD_CI_FRESH ]]; then .ci/only-node "${variables}; npm test"; ` +
    `else .ci/fresh-clone "${variables}; npm ci && npm test"; fi`,
  isAlone: true,
  isInEveryRun: true,
};

export const seededSteps: readonly Check[] = seededChecks.map(({ ciSeeds, folders, name, runSeed, words }) => ({
  name,
  stage: "seeded",
  command: check(`${words} --seed $BLUMFELD_SEED --seeds ${ciSeeds} --jobs 1`),
  folders,
  sources: [`testing/commands/${runSeed[0]}.ts`, `${folderOfCommand(words)}/main.ts`],
  isInEveryRun: true,
}));

const foundSeeds: Check = {
  name: "found-seeds",
  stage: "seeded",
  command: `npx vitest run ${foundSeedsFile}`,
  folders: seededChecks.flatMap(({ folders }) => folders),
  sources: [foundSeedsFile, "testing/commands/seeded", ...seededSteps.flatMap(({ sources = [] }) => sources)],
  isInEveryRun: true,
};

export const generatedFiles = sourceCheck("codegen", "npm run --silent codegen -- --check");

export const everyRun: readonly Check[] = [
  quickTests,
  ...["lint", "typecheck", "docs"].map((script) => sourceCheck(script)),
  generatedFiles,
  sourceCheck("surface", "npm run --silent surface -- --check"),
  foundSeeds,
  ...seededSteps,
];
