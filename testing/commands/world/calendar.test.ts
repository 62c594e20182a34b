// The calendar follows from its seed, and a few rounds fill the table of parts and events.
import { expect, test } from "vitest";
import { calendar, type Named, type Step } from "./calendar.ts";
import { Coverage } from "./coverage.ts";
import { durationsBetween } from "./events/durations.ts";
import { fixedEvent } from "./events/event.ts";
import { dayMs } from "./machine/clocks.ts";

const parts: Named[] = [
  { name: "sink", holds: ["paused", "stopped"] },
  { name: "topic", holds: [] },
];
const names = ["kill", "sleep"];
const events = names.map((name) => fixedEvent(name, name, async () => {}));

function threeRounds(seed: number): Step[] {
  const steps = calendar(seed, parts, events);
  return Array.from({ length: 3 * events.length }, () => steps.next().value);
}

test("a seed decides the steps", () => {
  expect(threeRounds(1)).toEqual(threeRounds(1));
  expect(threeRounds(1)).not.toEqual(threeRounds(2));
  expect(threeRounds(1).map(({ endsRound }) => endsRound)).toEqual([false, true, false, true, false, true]);
});

test("as many rounds as a part has states reach every cell", () => {
  const coverage = new Coverage(parts, names);
  expect(coverage.unreachedCount).toBe(8);
  for (const step of threeRounds(3)) for (const { name } of parts) coverage.count(step, name);
  expect(coverage.unreachedCount).toBe(0);
  expect(coverage.table().split("\n")).toEqual([
    "              kill sleep",
    "sink running     1     1",
    "sink paused      1     1",
    "sink stopped     1     1",
    "topic running    3     3",
  ]);
});

test("the first rounds of consecutive seeds reach every cell", () => {
  const coverage = new Coverage(parts, names);
  const steps = [7, 8, 9].flatMap((seed) => threeRounds(seed).slice(0, events.length));
  for (const step of steps) for (const { name } of parts) coverage.count(step, name);
  expect(coverage.summary()).toBe("6 steps, 8 of 8 cells");
});

test("the upgrades meet every state before the rounds begin", () => {
  const drawn = calendar(1, parts, [events[0]!, { ...events[1]!, release: "old" }], 3);
  const steps = Array.from({ length: 5 }, () => drawn.next().value);
  expect(steps.map(({ release }) => release)).toEqual(["old", "old", "old", null, null]);
  expect(new Set(steps.slice(0, 3).map(({ states }) => states.get("sink"))).size).toBe(3);
});

test("time passes by just less and just more than the retention of offsets", () => {
  expect(durationsBetween(7 * dayMs, 8 * dayMs).map((ms) => ms / dayMs)).toEqual([6.65, 7.35]);
});
