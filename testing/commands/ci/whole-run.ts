// .ci/run: the steps of every run, and then the queue for as long as the half hour allows.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { filesBelow } from "../../support/project-files.ts";
import { changedFilesName, leftOutName } from "../../support/rotation.ts";
import { testsAffectedBy } from "./affected.ts";
import { committedChanges } from "./changes.ts";
import { allChecks, queuedStages } from "./checks.ts";
import { always, type CiRun, type PlannedStep } from "./ci-run.ts";
import { type Queue, queueOf } from "./queue.ts";
import type { QueueRun } from "./run-queue.ts";
import { everyRun, installation, judges, type RunFacts } from "./steps.ts";

export const stageNames = [...new Set([...Object.keys(everyRun), ...queuedStages])];

/** This leaves time to stop a check and to print the summary. */
const cutOffSeconds = 30 * 60 - 30;
const affectedLimits = { plannedSeconds: 29 * 60, cutOffSeconds };
/** Nobody should wait as long for checks that the change cannot affect. */
const turnLimits = { plannedSeconds: 25 * 60, cutOffSeconds };

export async function queueOfCommit(names: readonly string[], { hasJudges, seed }: RunFacts): Promise<Queue> {
  const files = await committedChanges();
  const checks = allChecks(filesBelow("."), hasJudges).filter(({ stage }) => names.includes(stage));
  return queueOf(checks, { files, testDistances: testsAffectedBy(files).distances }, seed);
}

/** The steps of these stages, in the order of their start. */
export function plannedSteps(
  names: readonly string[],
  facts: RunFacts,
  queue: Queue,
  queueRun: QueueRun,
): PlannedStep[] {
  const fixed = (stage: keyof typeof everyRun): PlannedStep[] =>
    names.includes(stage) ? everyRun[stage](facts).map((step) => always(stage, step)) : [];
  const needsServers = [...queue.affected, ...queue.inTurn].flat().some((check) => check.needsServers === true);
  return [
    ...fixed("source"),
    ...fixed("test"),
    // It runs beside the seeded checks. The checks that need it run alone, so they wait for its end.
    ...(needsServers ? [always("install", installation)] : []),
    ...fixed("seeded"),
    ...queueRun.stepsOf(queue.affected, affectedLimits),
    ...queueRun.stepsOf(queue.inTurn, turnLimits),
  ];
}

export function missingJudges({ hasJudges }: RunFacts): string[] {
  return hasJudges ? [] : [`the reference cases outside of the repository, because ${judges} does not exist`];
}

export async function runStages(
  run: CiRun,
  queueRun: QueueRun,
  names: readonly string[],
  facts: RunFacts,
): Promise<void> {
  const { folder } = facts;
  writeFileSync(join(folder, changedFilesName), (await committedChanges()).join("\n"));
  writeFileSync(join(folder, leftOutName), "");
  const queue = await queueOfCommit(names, facts);
  // The sources do not change during a run, so its batches of system tests can share the transformed modules.
  const env = { BLUMFELD_ROTATION_FOLDER: folder, BLUMFELD_MODULES_FOLDER: join(folder, "modules") };
  const steps = plannedSteps(names, facts, queue, queueRun);
  await run.runAll(steps.map((step) => (step.stage === "system" ? { ...step, env } : step)));

  queueRun.noteLeftOut(queue.affected, "checks that the change can affect, for lack of time");
  queueRun.noteLeftOut(queue.inTurn, "other checks, which wait for their turn");
  const waitingCases = readFileSync(join(folder, leftOutName), "utf8").split("\n").slice(0, -1);
  run.leftOut.push(...new Set(waitingCases.map((line) => `in npm run test:system, ${line}`)), ...missingJudges(facts));
  const otherStages = stageNames.filter((name) => !names.includes(name));
  if (otherStages.length > 0) run.leftOut.push(`the other stages: .ci/run ${otherStages.join(" ")}`);
}
