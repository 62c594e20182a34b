// Work that a job does again and again, such as its checkpoints.
import type { TimerHandle, Timers } from "@blumfeld/core/base";

/** Calls `work` again and again. Each interval begins when `work` has ended, so that slow work leaves time for other work. */
export function repeat(timers: Timers, intervalMs: number, work: () => Promise<void> | void): TimerHandle {
  let current: TimerHandle;
  let isCancelled = false;
  const again = (): void => {
    if (isCancelled) return;
    current = timers.after(intervalMs, () => {
      const done = work();
      if (done === undefined) again();
      else void done.then(again);
    });
  };
  again();
  return {
    cancel() {
      isCancelled = true;
      current.cancel();
    },
  };
}
