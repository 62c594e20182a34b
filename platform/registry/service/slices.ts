// Runs long work in slices, so that other requests are answered meanwhile, and ends it if it takes too long.
import { type Clock, sleep, type Timers } from "@blumfeld/core/base";
import { isSteps, type Steps } from "../decisions/steps.ts";
import { refusals } from "../refusals.ts";

/** How long the work for one request may run before other requests are handled, in milliseconds. */
const sliceMsMax = 20;
/** How long the work for one request may take in all. The time in which other requests are handled does not count. */
export const workMsMax = 10_000;

export interface SlicePorts {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "after">;
}

/** Runs the work in slices, and resolves with its result. Rejects with error 422 when the work takes longer than `workMsMax`. */
export async function inSlices<Result extends object>(
  work: Result | Steps<Result>,
  { clock, timers }: SlicePorts,
): Promise<Result> {
  if (!isSteps(work)) return work;
  let workedMs = 0;
  for (;;) {
    const startedMs = clock.monotonicMs();
    let sliceMs = 0;
    while (sliceMs < sliceMsMax) {
      const step = work.next();
      if (step.done === true) return step.value;
      sliceMs = clock.monotonicMs() - startedMs;
    }
    workedMs += sliceMs;
    if (workedMs > workMsMax) throw refusals.tooMuchWork(workMsMax / 1000);
    await sleep(timers, 0);
  }
}
