// Ends a load that makes no progress, so that a benchmark never hangs.
import type { RawConnection } from "./raw-connection.ts";

const stallMsMax = 60_000;

/**
 * Resolves with the result of `work`. Rejects if a connection has ended, or if `progress` stands still for a minute.
 */
export function whileProgress<T>(
  work: Promise<T>,
  connections: readonly RawConnection[],
  progress: () => number,
): Promise<T> {
  let last = -1;
  let lastMs = performance.now();
  let watch: NodeJS.Timeout | undefined;
  return new Promise<T>((resolve, reject) => {
    watch = setInterval(() => {
      const ended = connections.map((each) => each.ended).find((each) => each !== null);
      if (progress() !== last) {
        last = progress();
        lastMs = performance.now();
      }
      if (ended) reject(ended);
      else if (performance.now() - lastMs > stallMsMax) reject(new Error(`no answer for ${stallMsMax / 1000} s`));
    }, 250);
    work.then(resolve, reject);
  }).finally(() => clearInterval(watch));
}
