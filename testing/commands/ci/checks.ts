// The checks that take too long to be in every run. CI queues them by what has changed, and the hunt by how long they
// have waited.
import { killTests } from "../seeded/kill-tests.ts";
import { plantedSuiteNames } from "../sim/planted/suite-names.ts";
import { secondsOf, systemTestFile } from "./affected.ts";
import { releasedParts } from "./released-parts.ts";
import { slices } from "./slices.ts";
import { check, foundSeedsFile, judges, killStep, type Step } from "./steps.ts";

export const queuedStages = ["seeded", "kills", "released", "system", "long"] as const;

export interface Check extends Step {
  readonly stage: (typeof queuedStages)[number];
  /** The folders whose faults it finds. A file of system tests has none, because its imports tell. */
  readonly folders: readonly string[];
  /** About how long it takes on two slow cores. */
  readonly seconds: number;
  /** Whether it needs what `npm run test:system -- --install` installs. */
  readonly needsServers?: boolean;
  /** Whether it is a further slice of a long run. Those follow the first slices of all affected runs. */
  readonly isFurther?: boolean;
}

/** The planted bugs of a suite are divided into so many parts, each of which needs about half a minute. */
const plantedParts = { quorum: 2, cluster: 8, damage: 4, bucket: 4, lake: 1, client: 3, standby: 4 } as const;

function plantedChecks(): Check[] {
  return plantedSuiteNames.flatMap((suite) =>
    Array.from({ length: plantedParts[suite] }, (_, index) => ({
      stage: "seeded",
      name: `planted-${suite}-${index + 1}`,
      command: check(`sim planted --suite ${suite} --part ${index + 1}/${plantedParts[suite]} --jobs 1`),
      folders: ["testing/commands/sim", "host/simulated"],
      seconds: 30,
    })),
  );
}

const referenceCases: Check = {
  stage: "seeded",
  name: "reference-cases",
  command: judges,
  folders: ["platform/ksql", "platform/streams", "platform/sql"],
  seconds: 90,
};

/** `files` are all files of the project. The commands may use the variable BLUMFELD_SEED. */
export function allChecks(files: readonly string[], hasJudges: boolean): Check[] {
  return [
    ...plantedChecks(),
    ...(hasJudges ? [referenceCases] : []),
    ...killTests.map((test): Check => ({ ...test, ...killStep(test), stage: "kills" })),
    ...releasedParts,
    ...files.filter((file) => systemTestFile.test(file) && file !== foundSeedsFile).map(systemCheck),
    ...slices,
  ];
}

function systemCheck(file: string): Check {
  const command = `npx vitest run ${file}`;
  return { stage: "system", name: file, command, folders: [], seconds: secondsOf(file), needsServers: true };
}

/** The step that runs one check, or several files of system tests side by side. */
export function stepOf(checks: readonly Check[]): Step {
  if (checks[0]!.stage !== "system") return checks[0]!;
  return {
    name: `${checks.length} ${checks.length === 1 ? "file" : "files"} of system tests`,
    command: `npx vitest run ${checks.map(({ name }) => name).join(" ")}`,
    isAlone: true,
  };
}
