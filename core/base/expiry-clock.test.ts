import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test } from "vitest";
import { ExpiryClock, expiryNowMs } from "./expiry-clock.ts";

const minuteMs = 60_000;

// Each step has the minutes that pass, the leap of the wall clock, and how far expiry is then behind it.
test.each<[string, number, [number, number, number][], number]>([
  [
    "time that passes and small steps are believed",
    60,
    [
      [9000, 0, 0],
      [1, 0.5, 0],
      [1, -0.5, 0],
    ],
    0,
  ],
  [
    "a leap is believed after the delay",
    60,
    [
      [5, 1, 1],
      [59, 0, 1],
      [1, 0, 0],
    ],
    1,
  ],
  [
    "a second leap does not prolong the first",
    60,
    [
      [0, 100, 100],
      [30, 7, 107],
      [30, 0, 7],
      [30, 0, 0],
    ],
    2,
  ],
  [
    "corrections undo leaps",
    60,
    [
      [0, 100, 100],
      [1, 7, 107],
      [1, -10, 97],
      [1, -96.5, 0],
    ],
    4,
  ],
  [
    "a step back is followed at once, and its return is a leap",
    60,
    [
      [0, -1, 0],
      [1, 1, 1],
    ],
    2,
  ],
  ["without a delay there is only the warning", 0, [[0, 100, 0]], 1],
])("%s", (_name, delay, steps, warningCount) => {
  let wallMs = 1e12;
  let monotonicMs = 5e6;
  const logger = lineLogger();
  const clock = new ExpiryClock({ wallMs: () => wallMs, monotonicMs: () => monotonicMs }, logger, delay * minuteMs);
  for (const [passed, leap, behind] of steps) {
    monotonicMs += passed * minuteMs;
    wallMs += (passed + leap) * minuteMs;
    expect(wallMs - clock.nowMs()).toBe(behind * minuteMs);
  }
  expect(logger.lines.filter((line) => line.startsWith("warn: the wall clock"))).toHaveLength(warningCount);
});

test("deletions go by the wall clock only if there is no clock for expiry", () => {
  const clock = { wallMs: () => 9, monotonicMs: () => 0 };
  expect([expiryNowMs(clock), expiryNowMs({ ...clock, expiryMs: () => 5 })]).toEqual([9, 5]);
});
