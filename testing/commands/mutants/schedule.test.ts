// Tests how a run shares its time, and what it reports when the time ends.
import { expect, test } from "vitest";
import type { Mutant } from "./instrument.ts";
import { reportOf } from "./report.ts";
import { type Outcomes, type Subject, tryMutants } from "./schedule.ts";
import { OutOfTime } from "./trial.ts";

function subject(file: string, count: number, ...tests: string[]): Subject {
  const mutantAt = (id: number): Mutant => ({ id, file, line: id + 1, change: "changed", key: `${file} ${id}` });
  return { mutants: Array.from({ length: count }, (_, id) => mutantAt(id)), stages: tests.map((name) => [name]) };
}

/** The test `slow` takes 10 s, and any other 1 s. All but `blind` notice every mutant. */
async function runFor(secondsMax: number, ...subjects: Subject[]) {
  let nowMs = 0;
  const learned: string[] = [];
  const judge = {
    learn: async (file: string) => void learned.push(file),
    async verdictOn(_: Mutant, [file]: readonly string[]) {
      nowMs += file === "slow" ? 10_000 : 1_000;
      if (nowMs > secondsMax * 1_000) throw new OutOfTime();
      return file === "blind" ? "survived" : "noticed";
    },
    isReachedByLoading: ({ file }: Mutant) => file === "loaded.ts",
    noticesAfterLoading: async () => true,
  };
  const outcomes: Outcomes = new Map();
  await tryMutants(subjects, judge, outcomes, () => nowMs);
  const mutants = subjects.flatMap((each) => each.mutants);
  const run = { mutants, outcomes, listed: new Set([]), wholeFiles: [], unreadFiles: [], testCount: 2, seconds: 1 };
  const { percent, text } = reportOf(run, "lines");
  return { learned, outcomes, percent, lines: text.split("\n") };
}

test("files get equal time, and the report counts what is left of each", async () => {
  const { lines, outcomes } = await runFor(60, subject("a.ts", 100, "slow"), subject("b.ts", 100, "quick"));
  expect(lines).toEqual([
    "no time for 97 of the 100 mutants of a.ts",
    "no time for 70 of the 100 mutants of b.ts",
    "200 mutants, 2 tests, 1 s: 33 noticed, 0 not noticed, 0 equivalent, 167 not tried. Score: 100.0 % of those tried",
  ]);
  const quarters = [...outcomes.keys()].map(({ id }) => Math.floor(id / 25));
  expect(new Set(quarters).size).toBe(4);
});

test("a further test is loaded only while a mutant is left", async () => {
  const subjects = [subject("a.ts", 2, "blind", "quick", "slow")];
  expect(await runFor(99, ...subjects)).toMatchObject({ learned: ["blind", "quick"], percent: 100 });
});

test("a mutant that has not met all of its tests counts as not noticed, and says so", async () => {
  const { lines, percent } = await runFor(3, subject("a.ts", 2, "blind", "quick"));
  expect([lines[0], percent]).toEqual(["a.ts:2  changed  (no time for further tests)", 50]);
});

test("a run that has tried nothing has no score, unless there was nothing to try", async () => {
  expect((await runFor(0, subject("a.ts", 1, "quick"))).percent).toBeNull();
  expect((await runFor(0)).percent).toBe(100);
});

test("code without a test is not reached, and code that runs while modules load gets another trial", async () => {
  const { lines, percent } = await runFor(9, subject("a.ts", 1), subject("loaded.ts", 1, "blind"));
  expect([lines[0], percent]).toEqual(["a.ts:1  changed  (not reached)", 50]);
});
