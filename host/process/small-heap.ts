// Keeps the heap of this process small, at the price of more work for the garbage collector. V8 would otherwise let garbage grow to many times the memory that
// the program needs.
import { setFlagsFromString } from "node:v8";

/** Whether `keepHeapSmall` was called. */
let isKeptSmall = false;

/**
 * Collects garbage whenever the old generation of the heap has grown by `growthPercent`. By default, V8 chooses up to 300 % by itself. Each collection costs
 * CPU time: a Connect worker that copies records spends a tenth of its time on them at 40 %. Call this once, when the process starts.
 */
export function collectGarbageEarly(growthPercent: number): void {
  setFlagsFromString(`--heap-growing-percent=${growthPercent}`);
}

/**
 * Keeps the heap of this process as small as possible. For programs that mostly wait, such as a service with few clients: a busy program would need up to twice
 * the CPU time. Call this once, when the process starts.
 */
export function keepHeapSmall(): void {
  isKeptSmall = true;
  setFlagsFromString("--optimize-for-size");
  // Compiles a function to fast machine code only after it has run nine times as long as usual. V8's compiler and its results take several megabytes.
  setFlagsFromString("--interrupt-budget=1200000");
  holdNewSpace(true);
}

/**
 * Sets whether V8 may enlarge its space for new objects. While it may not, the space keeps its size, which is one megabyte at first. Otherwise it grows while
 * the process is busy, to at most 32 megabytes. After `keepHeapSmall`, it never may.
 */
export function holdNewSpace(isHeld: boolean): void {
  setFlagsFromString(`--semi-space-growth-factor=${isHeld || isKeptSmall ? 1 : 2}`);
}
