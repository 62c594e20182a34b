// Tests which test files a mutant meets, and what the report says.
import { expect, test } from "vitest";
import type { Mutant } from "./instrument.ts";
import { reportOf } from "./report.ts";
import { type Subject, tryMutants } from "./schedule.ts";
import type { Verdict } from "./trial.ts";

/** A source with a mutant on each of nine lines. The first one is drawn. */
function subject(file: string, ...tests: string[]): Subject {
  const mutants = Array.from({ length: 9 }, (_, id) => ({
    id,
    file,
    line: id + 1,
    change: "changed",
    key: `${file} ${id}`,
  }));
  return { mutants, drawn: mutants.slice(0, 1), tests };
}

/** A test's name begins with the number of lines that it reaches. With "!", it notices their mutants. */
async function run(...subjects: Subject[]) {
  const learned = new Set<string>();
  const met: string[] = [];
  const judge = {
    learn: async (file: string) => void learned.add(file),
    filesReaching: ({ line }: Mutant) => [...learned].filter((file) => line <= Number(file[0])),
    async notices({ file }: Mutant, files: readonly string[]) {
      if (file === "a.ts") met.push(...files);
      return files.some((each) => each.endsWith("!"));
    },
    isReachedByLoading: ({ file }: Mutant) => file === "loaded.ts",
    noticesAfterLoading: async () => true,
  };
  const verdicts = new Map<Mutant, Verdict>();
  for await (const [mutant, verdict] of tryMutants(subjects, judge)) verdicts.set(mutant, verdict);
  const mutants = subjects.flatMap((each) => each.mutants);
  const found = {
    mutants,
    verdicts,
    seed: 7,
    listed: new Set(["listed.ts 0"]),
    wholeFiles: [],
    testCount: 2,
    seconds: 1,
  };
  return { learned: [...learned], met, lines: reportOf(found, "lines").split("\n") };
}

test("a survivor has met each of its tests that reaches it, those with the most lines first", async () => {
  expect(await run(subject("a.ts", "1", "3", "0", "2", "5"), subject("listed.ts"))).toMatchObject({
    met: ["3", "1", "5", "2"],
    lines: ["a.ts:1  changed", "2 of 18 mutants (seed 7), 2 tests, 1 s: 0 noticed, 1 not noticed, 1 equivalent"],
  });
});

test("a further test is loaded only while a mutant is left", async () => {
  expect((await run(subject("a.ts", "1", "2!", "3"))).learned).toEqual(["1", "2!"]);
});

test("of the tests of other sources, a mutant meets the four that reach the most lines", async () => {
  const others = [..."23456"].map((name) => subject(`${name}.ts`, name));
  expect((await run(subject("a.ts", "1"), ...others)).met).toEqual([..."65431"]);
});

test("code without a test is not reached, and code that runs while modules load gets another trial", async () => {
  const { lines } = await run(subject("a.ts"), subject("loaded.ts", "0"));
  expect(lines).toEqual(["a.ts:1  changed  (not reached)", expect.stringContaining("1 noticed, 1 not noticed")]);
});
