// Implements the Timers interface (core/base/ports.ts): timers of the process, and callbacks at the end of a turn of the event loop, which all share one
// setImmediate.
//
// A timer keeps the process alive: a client that waits to reconnect has no socket, and its program must not end meanwhile. So cancel your timers when you
// close. Timers for housekeeping, such as those of the TCP transport, are unref'd by their owner.
import type { Timers } from "@blumfeld/core/base";

/** The longest delay that setTimeout supports, in milliseconds. Longer delays are divided into several. */
const delayMsMax = 0x7fff_ffff;
/**
 * A callback at the end of a turn of the event loop may queue further callbacks, which run right after it, in another round of the same turn. If that happens
 * more often than this, it may be an endless loop, so sockets are served before the next round.
 */
const turnEndRoundsMax = 100;

let waiting: (() => void)[] = [];
let isScheduled = false;

function schedule(): void {
  if (isScheduled) return;
  isScheduled = true;
  setImmediate(runTurnEnd);
}

function runTurnEnd(): void {
  let current: (() => void)[] = waiting;
  let at = 0;
  try {
    for (let round = 0; round < turnEndRoundsMax && current.length > 0; round++) {
      waiting = [];
      for (at = 0; at < current.length; at++) current[at]!();
      current = waiting;
    }
    at = -1;
  } finally {
    // If a callback throws, the others still run.
    if (at >= 0) waiting = [...current.slice(at + 1), ...waiting];
    isScheduled = false;
    if (waiting.length > 0) schedule();
  }
}

export const systemTimers: Timers = {
  // The environment carries the pace from a test to all processes and threads that it starts.
  get housekeepingMsMax() {
    const text = process.env.BLUMFELD_HOUSEKEEPING_MS ?? "";
    if (text === "") return undefined;
    if (/^[1-9]\d*$/.test(text)) return Number(text);
    throw new RangeError(`BLUMFELD_HOUSEKEEPING_MS is "${text}"; set it to an integer of at least 1, or unset it`);
  },
  after(delayMs, callback) {
    let handle: NodeJS.Timeout;
    const start = (leftMs: number): void => {
      handle =
        leftMs > delayMsMax
          ? setTimeout(() => start(leftMs - delayMsMax), delayMsMax)
          : setTimeout(callback, Math.max(0, Math.ceil(leftMs)));
    };
    start(delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
  atTurnEnd(callback) {
    waiting.push(callback);
    schedule();
  },
  nextTurn: (callback) => void setImmediate(callback),
};
