// Turns the batches of a queue into the steps of a run, each of which starts only if it can end in time.
import type { CheckHistory } from "./check-history.ts";
import { type Check, queuedStages, stepOf } from "./checks.ts";
import type { CiRun, PlannedStep } from "./ci-run.ts";
import { type Batch, hungSecondsOf, partWithin } from "./queue.ts";

export interface TimeLimits {
  /** A check starts only if it usually ends before this age of the run. */
  readonly plannedSeconds: number;
  /** At this age, a check that still runs is stopped. */
  readonly cutOffSeconds?: number;
}

export class QueueRun {
  readonly #run: Pick<CiRun, "elapsedSeconds" | "leftOut">;
  readonly #history: Pick<CheckHistory, "record">;
  readonly #ended = new Set<Check>();

  constructor(run: Pick<CiRun, "elapsedSeconds" | "leftOut">, history: Pick<CheckHistory, "record">) {
    this.#run = run;
    this.#history = history;
  }

  stepsOf(batches: readonly Batch[], { cutOffSeconds, plannedSeconds }: TimeLimits): PlannedStep[] {
    return batches.map((batch) => {
      let chosen: Batch = [];
      return {
        stage: batch[0]!.stage,
        isAlone: stepOf(batch).isAlone,
        deadlineMs: hungSecondsOf(batch) * 1000,
        cutOffSeconds,
        decide: () => {
          chosen = partWithin(batch, plannedSeconds - this.#run.elapsedSeconds);
          return chosen.length === 0 ? null : stepOf(chosen);
        },
        onEnd: (hasPassed) => {
          for (const check of chosen) {
            this.#ended.add(check);
            this.#history.record(check.name, hasPassed);
          }
        },
      };
    });
  }

  /** Notes the checks of these batches that have not run to their end. `which` describes them. */
  noteLeftOut(batches: readonly Batch[], which: string): void {
    for (const stage of queuedStages) {
      const own = batches.flat().filter((check) => check.stage === stage);
      const names = own.filter((check) => !this.#ended.has(check)).map(({ name }) => name);
      if (names.length > 0)
        this.#run.leftOut.push(`${stage}: ${names.length} of ${own.length} ${which}: .ci/run slice ${names.join(" ")}`);
    }
  }
}
