// Tests that connectors that are planned side by side get the verdicts of a plan in order.
import { CliFailure } from "@blumfeld/terminal/failure";
import { expect, test } from "vitest";
import { type DraftedEntry, planWithBudget } from "./task-budget.ts";

const budget = 5;

function entry(addedTasks: number, isValid = true): DraftedEntry {
  const shown = { kind: "connector", name: String(addedTasks) };
  const plan = async (taskCount: number) => {
    if (!isValid || taskCount + addedTasks > budget) throw new CliFailure("refused");
    return [{ action: "create" as const, ...shown, details: [], make: async () => {} }];
  };
  return { ...shown, draft: async () => ({ addedTasks, plan }) };
}

test.each([
  ["all fit", [entry(2), entry(3)], [true, true], 5],
  ["a refused connector takes no room", [entry(2), entry(4), entry(3)], [true, false, true], 5],
  ["a refused connector makes no room", [entry(4), entry(-2, false), entry(3)], [true, false, false], 4],
])("%s", async (_, entries, accepted, count) => {
  const tasks = { count: 0 };
  expect((await planWithBudget(entries, tasks)).map(({ obstacle }) => obstacle === undefined)).toEqual(accepted);
  expect(tasks.count).toBe(count);
});
