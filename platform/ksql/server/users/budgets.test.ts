import { expect, test } from "vitest";
import { History } from "../commands/history.ts";
import { definitionBudget, ownCount, queryBudget } from "./budgets.ts";

const ana = { name: "ana", isAdministrator: false };

/** The default of each budget is 50, and that of each other limit 1000. */
function serverWith(given: Readonly<Record<string, number>>) {
  const get = (name: string): number => given[name] ?? (name.includes("budget") ? 50 : 1000);
  return { settings: { get, isGiven: (name: string) => name in given } as never };
}

test.each(["persistent", "push", "pull"] as const)("%s queries have the limit of their own setting", (kind) => {
  const setting = `blumfeld.budget.${kind}.queries`;
  const budget = queryBudget(serverWith({ [setting]: 1 }), kind);
  budget.take(ana);
  expect(() => budget.take(ana)).toThrow(new RegExp(`has 1 ${kind} queries.*, and ${setting} allows each user 1`));
});

test.each([
  ["persistent", "ksql.query.persistent.active.limit"],
  ["push", "ksql.max.push.queries"],
  ["pull", "ksql.query.pull.max.concurrent.requests"],
] as const)("the default budget of %s queries is at most half of %s", (kind, limit) => {
  const exceed = (given: Record<string, number>) => () => queryBudget(serverWith(given), kind).check(ana, 99);
  expect(exceed({})).toThrow("each user 50.");
  expect(exceed({ [limit]: 10 })).toThrow("each user 5.");
  expect(exceed({ [limit]: 10, [`blumfeld.budget.${kind}.queries`]: 9 })).toThrow("each user 9.");
});

test("a user's types count for that user alone, also those of a request that is not stored yet", () => {
  const create = (name: string) => ({ statement: "", type: { name, type: "INT" } });
  const history = new History();
  for (const [name, owner] of Object.entries({ A: "ana", B: "ben", C: "ben" })) {
    history.catalog = history.catalog.with(create(name));
    history.typeOwners.set(name, owner);
  }
  const count = ownCount("ana", "types", history.catalog.with(create("D")), history);
  const budget = definitionBudget(serverWith({ "blumfeld.budget.types": 2 }), "types");
  expect(() => budget.check(ana, count)).toThrow("User:ana has 2 types, and blumfeld.budget.types allows each user 2");
});
