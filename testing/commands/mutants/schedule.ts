// Decides which mutant is tried next. The file that has had the least time goes on, so a run that ends early has spent
// about as much on each file.
import type { Mutant } from "./instrument.ts";
import { OutOfTime, type Trials, type Verdict } from "./trial.ts";

export interface Subject {
  readonly mutants: readonly Mutant[];
  /** Groups of test files. A group is only loaded for the mutants that those before it have not noticed. */
  readonly stages: readonly (readonly string[])[];
}

export interface Outcome {
  readonly verdict: Verdict;
  /** False while some of the mutant's tests are still to be run. */
  readonly isFinal: boolean;
}

/** A mutant without an entry has not been tried. */
export type Outcomes = Map<Mutant, Outcome>;

type Judge = Pick<Trials, "learn" | "verdictOn" | "isReachedByLoading" | "noticesAfterLoading">;
/** Yields after each piece of work. */
type Steps = AsyncGenerator<void>;

const goldenRatio = (1 + Math.sqrt(5)) / 2;
/** Neighbouring mutants are mostly noticed by the same test, so a few of them stay together. */
const neighbourCount = 4;

/** The first step of a turn may load tests. The turn goes on for this long, so that the loading pays off. */
const turnMs = 1_000;

/** An order of which every beginning covers the whole list about evenly, in runs of `runLength` neighbours. */
function scattered<Item>(items: readonly Item[], runLength: number): Item[] {
  const placed = items.map((item, at) => ({ item, place: (Math.floor(at / runLength) * goldenRatio) % 1 }));
  return placed.sort((one, other) => one.place - other.place).map(({ item }) => item);
}

const undecided = (mutants: readonly Mutant[], outcomes: Outcomes): Mutant[] =>
  scattered(mutants, neighbourCount).filter((mutant) => outcomes.get(mutant)?.isFinal !== true);

async function* stepsOfTests({ mutants, stages }: Subject, judge: Judge, outcomes: Outcomes): Steps {
  if (stages.length === 0)
    for (const mutant of undecided(mutants, outcomes)) outcomes.set(mutant, { verdict: "not reached", isFinal: true });
  for (const files of stages) {
    const open = undecided(mutants, outcomes);
    if (open.length === 0) return;
    for (const file of files) await judge.learn(file);
    if (files === stages[0]) yield;
    for (const mutant of open) {
      const found = await judge.verdictOn(mutant, files);
      const verdict = found === "not reached" ? (outcomes.get(mutant)?.verdict ?? found) : found;
      const isLastChance = files === stages.at(-1) && !judge.isReachedByLoading(mutant);
      outcomes.set(mutant, { verdict, isFinal: verdict === "noticed" || isLastChance });
      yield;
    }
  }
}

async function* stepsOfLoading({ mutants, stages }: Subject, judge: Judge, outcomes: Outcomes): Steps {
  for (const mutant of undecided(mutants, outcomes)) {
    const isNoticed = await judge.noticesAfterLoading(mutant, stages.flat());
    outcomes.set(mutant, { verdict: isNoticed ? "noticed" : "survived", isFinal: true });
    yield;
  }
}

async function takeTurns(all: readonly Steps[], nowMs: () => number): Promise<void> {
  const waiting = scattered(all, 1).map((steps) => ({ steps, spentMs: 0 }));
  while (waiting.length > 0) {
    const next = waiting.reduce((least, each) => (each.spentMs < least.spentMs ? each : least));
    const startedMs = nowMs();
    let step = await next.steps.next();
    // The first file of a package loads the modules for all of them, so a file's first step is not charged to it.
    const chargedFromMs = next.spentMs === 0 ? nowMs() : startedMs;
    const endMs = nowMs() + turnMs;
    while (step.done !== true && nowMs() < endMs) step = await next.steps.next();
    if (step.done === true) waiting.splice(waiting.indexOf(next), 1);
    next.spentMs += nowMs() - chargedFromMs;
  }
}

/** Fills in `outcomes` until all are final or the judge has run out of time. */
export async function tryMutants(
  subjects: readonly Subject[],
  judge: Judge,
  outcomes: Outcomes,
  nowMs: () => number,
): Promise<void> {
  try {
    // A mutant that runs while modules load needs a process of its own, so those come last.
    for (const stepsOf of [stepsOfTests, stepsOfLoading]) {
      const steps = subjects.map((subject) => stepsOf(subject, judge, outcomes));
      await takeTurns(steps, nowMs);
    }
  } catch (error) {
    if (!(error instanceof OutOfTime)) throw error;
  }
}
