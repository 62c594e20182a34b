import { expect, test } from "vitest";
import { queryBudget } from "./budgets.ts";

test.each(["persistent", "push", "pull"] as const)("%s queries have the limit of their own setting", (kind) => {
  const setting = `blumfeld.budget.${kind}.queries`;
  const budget = queryBudget({ settings: new Map([[setting, 1]]) as never }, kind);
  const ana = { name: "ana", isAdministrator: false };
  budget.take(ana);
  expect(() => budget.take(ana)).toThrow(new RegExp(`has 1 ${kind} queries.*, and ${setting} allows each user 1`));
});
