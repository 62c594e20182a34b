// Makes V8 optimize this process's code only after the process has worked for some seconds. V8's optimizing compiler and the code that it makes take some 8
// megabytes, a tenth of a small service. A service with little to do is fast enough without them.
import { setFlagsFromString } from "node:v8";

/** How often `optimizeLate` measures how much the process works. */
const lookMs = 1000;
/** A process works if it uses at least this part of one processor. */
const workShareMin = 0.1;
/** The CPU time that the process must have worked before V8 optimizes its code. */
const workMsMin = 3000;

/** Adds up the CPU time in which a process works. */
export class WorkTime {
  #lastMs: number;
  #workMs = 0;

  /** `busyMs`: the CPU time that the process has used since its start. */
  constructor(busyMs: number) {
    this.#lastMs = busyMs;
  }

  /** Call this every `lookMs` with the CPU time that the process has used since its start. Returns whether it has worked long enough. */
  isLong(busyMs: number): boolean {
    const usedMs = busyMs - this.#lastMs;
    this.#lastMs = busyMs;
    if (usedMs >= workShareMin * lookMs) this.#workMs += usedMs;
    return this.#workMs >= workMsMin;
  }
}

function busyMs(): number {
  const { system, user } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Call this once, when the process starts. Returns a function that ends the measurements. */
export function optimizeLate(): () => void {
  setFlagsFromString("--no-opt");
  const work = new WorkTime(busyMs());
  const timer = setInterval(() => {
    if (!work.isLong(busyMs())) return;
    setFlagsFromString("--opt");
    clearInterval(timer);
  }, lookMs);
  timer.unref();
  return () => clearInterval(timer);
}
