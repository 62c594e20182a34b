// The rule that keeps `npm test` quick: the tests of one file take at most three seconds of CPU time.

declare module "vitest" {
  interface TaskMeta {
    /** The CPU time of a file's tests and hooks, without loading its modules. */
    cpuSeconds?: number;
    /** The CPU time of the processes that they have started and waited for. Only Linux tells it. */
    childCpuSeconds?: number;
  }
}

const cpuSecondsMax = 3;
/** On a slow machine every file takes longer, so a file must also stand out from the whole run. */
const shareMax = 0.04;

/** Takes the CPU seconds of all files of the quick tier, and returns a message for each that takes too long. */
export function cpuRuleFindings(secondsByFile: ReadonlyMap<string, number>): string[] {
  const total = [...secondsByFile.values()].reduce((sum, seconds) => sum + seconds, 0);
  const limit = Math.max(cpuSecondsMax, shareMax * total);
  return [...secondsByFile]
    .filter(([, seconds]) => seconds > limit)
    .map(
      ([file, seconds]) =>
        `${file}\nIts tests took ${seconds.toFixed(1)} s of CPU time, and a quick file may take ${limit.toFixed(1)} s ` +
        "on this machine. Make it cheaper, or name it .system.test.ts.",
    );
}
