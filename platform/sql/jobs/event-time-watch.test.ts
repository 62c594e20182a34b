// Tests the limit of watermarks, and how often notices are raised.
import { expect, test } from "vitest";
import { EventTimeWatch } from "./event-time-watch.ts";

test("the limit follows the clock, allows for time zones, and is told once a minute", () => {
  let nowMs = 1000;
  const raised: string[] = [];
  const watch = new EventTimeWatch({
    aheadMsMax: 10,
    now: () => nowMs,
    raise: ({ kind, subject, text }) => raised.push(`${subject} ${kind} ${text}`),
  });
  expect([1010, 1011].map((time) => watch.admits(time, false))).toEqual([true, false]);
  expect([1010, 1011].map((time) => watch.admits(time + 14 * 3_600_000, true))).toEqual([true, false]);
  watch.onAllLate(0);
  watch.onAllLate(1);
  nowMs += 60_000;
  expect([1011, 1e18].map((time) => watch.admits(time, false))).toEqual([true, false]);
  const expected = [/^future doubtful .*01\.011Z/, /^late missing/, /^future .*0 ms after 1970/];
  expect(raised).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});
