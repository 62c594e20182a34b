// All checks of both lists: that of behaviour, and that of a release.
import { type KillTest, killTests } from "../seeded/kill-tests.ts";
import { plantedSuiteNames } from "../sim/planted/suite-names.ts";
import { systemTestFile } from "./affected.ts";
import { releasedParts } from "./released-parts.ts";
import { slices } from "./slices.ts";
import { type Check, check, everyRun, folderOfCommand, foundSeedsFile, judges } from "./steps.ts";

/** The planted bugs of a suite are divided into so many parts, each of which needs about half a minute. */
const plantedParts = { quorum: 2, cluster: 8, damage: 4, bucket: 4, lake: 1, client: 3, standby: 4 } as const;

function plantedChecks(): Check[] {
  return plantedSuiteNames.flatMap((suite) =>
    Array.from({ length: plantedParts[suite] }, (_, index) => ({
      stage: "seeded",
      name: `planted-${suite}-${index + 1}`,
      command: check(`sim planted --suite ${suite} --part ${index + 1}/${plantedParts[suite]} --jobs 1`),
      folders: everyRun.find(({ name }) => name === `sim-${suite}`)!.folders,
      sources: ["testing/commands/sim", "host/simulated"],
      isForRelease: true,
    })),
  );
}

const referenceCases: Check = {
  stage: "seeded",
  name: "reference-cases",
  command: judges,
  folders: ["platform/ksql", "platform/streams", "platform/sql"],
};

function killCheck({ ciSeed, folders, name, short }: KillTest): Check {
  const command = check(`${short} --seed ${ciSeed}`);
  // A world has some 20 processes that are never idle, and clocks that run faster. Beside another check, it times out.
  const isAlone = short.startsWith("world ");
  return { stage: "kills", name, command, folders, sources: [folderOfCommand(short)], isAlone };
}

/** `files` are all files of the project. */
export function allChecks(files: readonly string[], hasJudges: boolean): Check[] {
  const systemFiles = files.filter((file) => systemTestFile.test(file) && file !== foundSeedsFile);
  return [
    ...everyRun,
    ...plantedChecks(),
    ...(hasJudges ? [referenceCases] : []),
    ...killTests.map(killCheck),
    ...releasedParts,
    ...slices,
    ...systemFiles.map((name): Check => ({ stage: "system", name, command: `npx vitest run ${name}` })),
  ];
}
