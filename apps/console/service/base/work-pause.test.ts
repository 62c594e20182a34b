import { expect, test } from "vitest";
import { WorkPause } from "./work-pause.ts";

function pauseAfter(...readsMs: number[]): number {
  const pause = new WorkPause();
  for (const ms of readsMs) pause.noteRead(ms);
  return pause.ms;
}

test("reading a large cluster takes a twentieth of the time", () => {
  expect(pauseAfter(3000)).toBe(60_000);
  expect(pauseAfter(10, 3000, 3000)).toBe(60_000);
});

test("one read that has waited for a broker does not delay the next", () => {
  expect(pauseAfter(10, 50_000)).toBe(200);
});
