import { expect, test } from "vitest";
import { connectBudgets, tasksMaxOf } from "./budgets.ts";

const limits = { "blumfeld.budget.tasks": 1, "blumfeld.budget.transforms": 2, "blumfeld.budget.dry.runs": 3 };

test.each([
  ["tasks", "9 tasks, and blumfeld.budget.tasks allows each user 1. Lower tasks.max,"],
  ["transforms", "9 transforms in this connector, and blumfeld.budget.transforms allows each user 2. Use fewer,"],
  ["dryRuns", "9 dry runs in progress, and blumfeld.budget.dry.runs allows each user 3. Wait"],
] as const)("the budget for %s has the limit of its own setting", (kind, message) => {
  const budget = connectBudgets((setting) => limits[setting])[kind];
  expect(() => budget.check({ name: "ana", isAdministrator: false }, 9)).toThrow(message);
});

test("a connector counts for at least one task", () => {
  expect(["3", "0", "-2", "many"].map((text) => tasksMaxOf({ "tasks.max": text }))).toEqual([3, 1, 1, 1]);
  expect(tasksMaxOf({})).toBe(1);
});
