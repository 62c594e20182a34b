// Implements the Clock interface (core/base/ports.ts) with the process's wall clock and monotonic clock.
import { performance } from "node:perf_hooks";
import type { Clock } from "@blumfeld/core/base";
import { runnableMs } from "./runnable-time.ts";

export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  runnableMs,
};
