// Gives memory back to the operating system when a process has become idle. V8 keeps the memory that the process needed while it was busy. In a small service,
// this unused memory is larger than the memory that the service really needs.
import { mebibyte } from "@blumfeld/core/base";
import { holdNewSpace } from "./small-heap.ts";
import { systemClock } from "./system-clock.ts";

/** How often `giveBackIdleMemory` measures how busy the process is. The process counts as idle after two measurements in a row with little work. */
const lookMs = 2000;
/** A process counts as idle if it uses at most this part of one processor. */
const idleShareMax = 0.1;
/** Memory is given back only if the heap has grown by at least this much since memory was last given back. */
const grownBytesMin = 4 * mebibyte;
/** The memory of a larger heap is never given back, because the process would stand still for too long while V8 searches the heap for garbage. */
const heapBytesMax = 128 * mebibyte;

export interface Usage {
  readonly atMs: number;
  /** The CPU time that the process has used since its start. */
  readonly busyMs: number;
  /** The memory that V8 has taken from the operating system for its heap. */
  readonly heapBytes: number;
}

/** Decides when an idle process should give memory back. */
export class IdleMemory {
  #last: Usage;
  #wasIdle = false;
  #isIdle = false;
  #heapBytesAfter = 0;

  constructor(first: Usage) {
    this.#last = first;
  }

  /** Whether the process did little in the last two measurements. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  /** Call this regularly with the current measurements. Returns whether to give memory back now. */
  isDue(now: Usage): boolean {
    const isIdle = now.busyMs - this.#last.busyMs <= idleShareMax * (now.atMs - this.#last.atMs);
    this.#isIdle = isIdle && this.#wasIdle;
    this.#wasIdle = isIdle;
    this.#last = now;
    return this.#isIdle && now.heapBytes <= heapBytesMax && now.heapBytes - this.#heapBytesAfter >= grownBytesMin;
  }

  /** Call this when the process has given memory back to the operating system. `heapBytes`: the size of the heap after that. */
  given(heapBytes: number): void {
    this.#heapBytesAfter = heapBytes;
  }
}

function usage(): Usage {
  const { system, user } = process.cpuUsage();
  const { heapTotal } = process.memoryUsage();
  return { atMs: systemClock.monotonicMs(), busyMs: (user + system) / 1000, heapBytes: heapTotal };
}

/** Gives memory back whenever this process has become idle. Returns a function that ends this. */
export function giveBackIdleMemory(): () => void {
  const memory = new IdleMemory(usage());
  let wasIdle = false;
  const timer = setInterval(() => {
    const isDue = memory.isDue(usage());
    // Otherwise the little that an idle process still does, such as heartbeats, would soon take again a part of what was given back.
    if (memory.isIdle !== wasIdle) holdNewSpace(memory.isIdle);
    wasIdle = memory.isIdle;
    if (isDue) void collectGarbage().then(() => memory.given(process.memoryUsage().heapTotal));
  }, lookMs);
  timer.unref();
  return () => clearInterval(timer);
}

/** Collects all garbage, as V8 does when memory is short. Only Node.js's inspector offers this, so nothing happens in a Node.js that was built without it. */
async function collectGarbage(): Promise<void> {
  const inspector = await import("node:inspector").catch(() => null);
  if (inspector === null) return;
  const session = new inspector.Session();
  session.connect();
  await new Promise((resolve) => session.post("HeapProfiler.collectGarbage", resolve));
  session.disconnect();
}
