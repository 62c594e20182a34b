// The timers of Node.js in the form that the waits of core/base take.
import type { Timers } from "@blumfeld/core/base";
import { int32Max } from "./numbers.ts";

export const timers: Pick<Timers, "after"> = {
  after(delayMs, callback) {
    const timer = setTimeout(callback, Math.min(delayMs, int32Max));
    return { cancel: () => clearTimeout(timer) };
  },
};
