import { expect, test } from "vitest";
import { Timers } from "./index.ts";

test("a timer is called once, however many of its intervals have passed, and then at the next multiple", () => {
  const timers = new Timers();
  const calls: number[] = [];
  timers.schedule(0, 10, (time) => calls.push(time));
  for (const now of [3, 9, 10, 12, 47, 49, 50]) timers.advance(now);
  expect(calls).toEqual([3, 10, 47, 50]);
});

test("timers that are due together are called in the order of their times, and may cancel themselves", () => {
  const timers = new Timers();
  const calls: string[] = [];
  timers.schedule(20, 10, () => calls.push("later"));
  const once = timers.schedule(5, 10, () => {
    calls.push("once");
    once.cancel();
  });
  expect(timers.nextAt).toBe(5);
  expect([timers.advance(4), timers.advance(25), timers.advance(30)]).toEqual([false, true, true]);
  expect(calls).toEqual(["once", "later", "later"]);
});

test("an interval below a millisecond is refused", () => {
  expect(() => new Timers().schedule(0, 0, () => {})).toThrow("interval of 0 ms");
});
