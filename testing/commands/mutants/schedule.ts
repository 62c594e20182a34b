// Decides which test files a mutant meets, and in which order.
import type { Mutant } from "./instrument.ts";
import type { Trials, Verdict } from "./trial.ts";

/** A source file. */
export interface Subject {
  /** All of its mutants. Their switches tell which lines a test reaches. */
  readonly mutants: readonly Mutant[];
  /** Those that are to be tried. */
  readonly drawn: readonly Mutant[];
  /** The test files that may reach it, the most promising first. */
  readonly tests: readonly string[];
}

type Judge = Pick<Trials, "learn" | "filesReaching" | "notices" | "isReachedByLoading" | "noticesAfterLoading">;

/** So many of a source's test files always run. The others run only if a mutant is left then. */
const firstTestsMax = 2;
/** A mutant also meets the test files of other sources that reach it. In the broker these may be hundreds. */
const otherTestsMax = 4;

/** The test files that reach the mutant. Those that reach the most lines of its source come first. */
function rankedTests(mutant: Mutant, { mutants, tests }: Subject, judge: Judge): string[] {
  const lines = new Map(judge.filesReaching(mutant).map((file) => [file, new Set<number>()]));
  for (const each of mutants) for (const file of judge.filesReaching(each)) lines.get(file)?.add(each.line);
  const ranked = [...lines].sort(([, one], [, other]) => other.size - one.size).map(([file]) => file);
  const others = ranked.filter((file) => !tests.includes(file)).slice(0, otherTestsMax);
  return ranked.filter((file) => tests.includes(file) || others.includes(file));
}

/** Yields the verdict on each drawn mutant. */
export async function* tryMutants(subjects: readonly Subject[], judge: Judge): AsyncGenerator<[Mutant, Verdict]> {
  const open = new Set(
    subjects.flatMap((subject) => subject.drawn.map((mutant) => ({ mutant, subject, met: new Set<string>() }))),
  );
  for (const testsMax of [firstTestsMax, Number.POSITIVE_INFINITY]) {
    for (const file of new Set([...open].flatMap(({ subject }) => subject.tests.slice(0, testsMax))))
      await judge.learn(file);
    for (const trial of open) {
      const { met, mutant, subject } = trial;
      const files = rankedTests(mutant, subject, judge).filter((file) => !met.has(file));
      for (const file of files) met.add(file);
      if (!(await judge.notices(mutant, files))) continue;
      open.delete(trial);
      yield [mutant, "noticed"];
    }
  }
  // A mutant that runs while modules load needs a process of its own, so that trial comes last.
  for (const { met, mutant, subject } of open)
    if (!judge.isReachedByLoading(mutant)) yield [mutant, met.size === 0 ? "not reached" : "survived"];
    else yield [mutant, (await judge.noticesAfterLoading(mutant, subject.tests)) ? "noticed" : "survived"];
}
