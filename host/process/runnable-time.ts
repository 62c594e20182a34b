// How long the calling thread has run or has waited for a CPU, from Linux's scheduler statistics.
import { openSync, readSync } from "node:fs";

const line = Buffer.alloc(128);
/** Null where the system has no such statistics; undefined before the first call. */
let descriptor: number | null | undefined;

/** Milliseconds from an arbitrary start. Always 0 where the system does not report them. */
export function runnableMs(): number {
  if (descriptor === undefined) descriptor = openStatistics();
  if (descriptor === null) return 0;
  const [ranNs, waitedNs] = line.toString("latin1", 0, readSync(descriptor, line, 0, line.length, 0)).split(" ");
  return (Number(ranNs) + Number(waitedNs)) / 1e6;
}

function openStatistics(): number | null {
  try {
    return openSync("/proc/thread-self/schedstat", "r");
  } catch {
    return null;
  }
}
