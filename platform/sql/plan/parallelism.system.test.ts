// Runs Flink's recorded cases with several subtasks. The order of the changes then differs from Flink's with one task, but the rows that are left at the end
// must be the same. That is also so if the number of subtasks changes at a savepoint in the middle of the input.
import { seededRandom } from "@blumfeld/core/base";
import { flinkTestObjects, goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { inputFile } from "@blumfeld/testing/support/sql-input-file.ts";
import { expect, test } from "vitest";
import { compare } from "./test-support/compare.ts";
import { DividedJob } from "./test-support/divided-job.ts";
import { withExactDeviations } from "./test-support/exact-deviations.ts";
import type { GoldenCase } from "./test-support/golden-case.ts";
import { ownAnswers } from "./test-support/own-answers.ts";
import { type CreateJob, inputOf, runCase } from "./test-support/run-case.ts";

const withoutChangelogs = <Answer>(each: Answer): Answer =>
  JSON.parse(JSON.stringify(each, (name, value: unknown) => (name === "changelog" ? undefined : value)));

const isComparable = ({ error, fault, id, sameAs }: GoldenCase): boolean =>
  [error, fault, sameAs].every((each) => each === undefined) && !ownAnswers.has(id);

/** Gives each job of a case another number of subtasks than the one before, from 1 to 4. The first has at least 2. */
function dividedJobs(seed: number): CreateJob {
  const random = seededRandom(seed);
  let count = 1;
  return (plan, host) => {
    count = 1 + ((count + random.below(3)) % 4);
    return new DividedJob(plan, host, count, random);
  };
}

const files = ["tables", "planned", "nexmark", "steps"].map((name) => `sql/${name}.jsonl`);
const sets = files.map((file) => ({ all: goldenObjects<GoldenCase>(file), isSkipped: missingGolden(file) }));

for (const { all, isSkipped } of [
  ...sets,
  { all: flinkTestObjects<GoldenCase>("program-cases.jsonl"), isSkipped: false },
]) {
  const cases = all.filter(isComparable).map(withExactDeviations);

  test.skipIf(isSkipped).each(cases)("$id has Flink's result, also if it is rescaled", (each) => {
    const createJob = dividedJobs(cases.indexOf(each));
    const { got, wanted } = compare(withoutChangelogs(each), runCase(each, inputFile, createJob));
    expect(got).toEqual(wanted);
    // Each subtask has its own CURRENT_WATERMARK, which a restart forgets, as in Flink.
    if (each.mode === "batch" || each.varies || each.query?.includes("CURRENT_WATERMARK")) return;
    // A restart forgets the watermarks of the splits, which changes what is late in some cases. So the peer here is a job with one subtask that restarts too.
    const restarted = { ...each, restoreAt: Math.floor(inputOf(each, inputFile).length / 2) };
    const rescaled = runCase(restarted, inputFile, createJob);
    expect(withoutChangelogs(rescaled)).toEqual(withoutChangelogs(runCase(restarted, inputFile)));
  });
}
