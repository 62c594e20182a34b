import { expect, test } from "vitest";
import {
  isMetered,
  metered,
  spendOnValue,
  spendSteps,
  type WorkBudget,
  withinBudget,
  writtenBytesOf,
} from "./work-meter.ts";

/** What a meter is told during `work`. */
function reportsOf(work: () => unknown): string[] {
  const reports: string[] = [];
  // This hands over the steps that earlier work has left unchecked.
  spendSteps(1_000);
  metered(
    { onSteps: (count) => reports.push(`${count} steps`), onLargeValue: (bytes) => reports.push(`${bytes} bytes`) },
    work,
  );
  return reports;
}

test("steps are reported in batches, and values only if they are large", () => {
  expect(reportsOf(() => [255, undefined, 100, 200].map((count) => spendSteps(count)))).toEqual([
    "256 steps",
    "300 steps",
  ]);
  expect(reportsOf(() => [1_023, 1_024].map(spendOnValue))).toEqual(["1024 bytes"]);
});

test("the outer meter counts again when an inner one has ended", () => {
  const reports = reportsOf(() => {
    metered({ onSteps() {}, onLargeValue() {} }, () => spendOnValue(2_000));
    expect(isMetered()).toBe(true);
    spendOnValue(3_000);
  });
  expect([reports, isMetered()]).toEqual([["3000 bytes"], false]);
});

test("a value's size counts a member each time that it occurs, and measuring it costs steps", () => {
  const shared = { text: "abc" };
  expect(["abc", new Uint8Array(5), 1, null, undefined, [shared, shared]].map(writtenBytesOf)).toEqual([
    3, 5, 8, 8, 8, 30,
  ]);
  expect(reportsOf(() => writtenBytesOf(Array(300).fill(0)))).toEqual(["300 steps"]);
});

test("work runs within a budget if there is one", () => {
  const events: string[] = [];
  const budget = { run: (work: () => void) => [events.push("budget"), work()] } as WorkBudget;
  for (const each of [undefined, budget]) withinBudget(each, () => events.push("work"));
  expect(events).toEqual(["work", "budget", "work"]);
});
