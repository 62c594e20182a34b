// Tests when a broker says that CPU time limits it.
import { expect, test, vi } from "vitest";
import { watchCore } from "./core-watch.ts";

const use = { brokerCount: 1, conflictingFlag: null };

function watched(coreCount = 4) {
  const times = { nowMs: 7000, runningMs: 500, waitingMs: 900, idleMs: 80_000 };
  const cpu = {
    thread: vi.fn((): typeof times | null => ({ ...times })),
    machine: vi.fn(() => ({ coreCount, idleMs: times.idleMs })),
  };
  const cancel = vi.fn();
  const after = vi.fn((_delayMs: number, _callback: () => void) => ({ cancel }));
  const watch = watchCore(use, { cpu, clock: { monotonicMs: () => times.nowMs }, timers: { after } });
  /** Lets time pass with a load that is given in cores, and returns what the broker then reports. */
  function pass(seconds: number, { idle = 3, running = 0, waiting = 0 }) {
    for (const endMs = times.nowMs + seconds * 1000; times.nowMs < endMs;) {
      const [delayMs, callback] = after.mock.lastCall!;
      times.nowMs += delayMs;
      times.runningMs += running * delayMs;
      times.waitingMs += waiting * delayMs;
      times.idleMs += idle * delayMs;
      callback();
    }
    return watch.limit();
  }
  return { cancel, cpu, pass, watch };
}

test("a minute of load is reported, survives a dip, and clears when the load ends", () => {
  const { pass } = watched();
  const load = { running: 0.96, waiting: 0.02 };
  expect(pass(50, load)).toBeNull();
  expect(pass(10, load)).toEqual({
    ...use,
    isStarved: false,
    runningPercent: 96,
    waitingPercent: 2,
    coreCount: 4,
    hasSpareCore: true,
  });
  expect(pass(10, { running: 0.6 })).toMatchObject({ runningPercent: 90, hasSpareCore: true });
  pass(600, load);
  expect(pass(10, {})).toBeNull();
});

test("an idle broker does not look at the machine, and a spike is not reported", () => {
  const { cpu, pass } = watched();
  expect(pass(120, { running: 0.01 })).toBeNull();
  expect(cpu.machine).not.toHaveBeenCalled();
  expect(pass(50, { running: 1 })).toBeNull();
});

test.each([
  ["is blocked on a disk most of the time", { running: 0.3, waiting: 0.05 }, undefined],
  ["has a little room", { running: 0.84 }, undefined],
  ["has no room", { running: 0.85 }, false],
  ["sometimes waits", { running: 0.72, waiting: 0.18 }, false],
  ["often waits", { running: 0.79, waiting: 0.21 }, true],
])("a thread that %s", (_name, load, isStarved) => {
  expect(watched().pass(60, load)?.isStarved).toBe(isStarved);
});

test.each([
  [2, 0.5, true],
  [2, 0.4, false],
  [1.5, 30, false],
])("with a limit of %d cores and %d idle ones, a core is spare: %s", (coreCount, idle, hasSpareCore) => {
  expect(watched(coreCount).pass(60, { running: 1, idle })).toMatchObject({ hasSpareCore });
});

test("without the thread's times nothing is reported, and closing cancels the timer", () => {
  const { cancel, cpu, pass, watch } = watched();
  pass(60, { running: 1 });
  cpu.thread.mockReturnValue(null);
  expect(pass(10, { running: 1 })).toBeNull();
  watch.close();
  expect(cancel).toHaveBeenCalledOnce();
});
