import { VirtualTime } from "@blumfeld/host/simulated";
import type { UserRights } from "@blumfeld/service";
import { expect, test } from "vitest";
import { spendOnValue } from "../../operators/base/work-meter.ts";
import { GatewayBudgets } from "./gateway-budgets.ts";

const limits = { sessions: 1, jobs: 2, "statement.characters": 3, "cpu.ms": 60_000, "memory.bytes": 5_000 };
const user = (name: string | null, isAdministrator = false) => ({ name, isAdministrator }) as UserRights;

function newBudgets(): GatewayBudgets {
  const time = new VirtualTime();
  const settings = new Map(Object.entries(limits).map(([name, limit]) => [`blumfeld.budget.${name}`, limit]));
  return new GatewayBudgets({ clock: time, timers: time, settings } as never);
}

test.each([
  ["sessions", "9 sessions, and blumfeld.budget.sessions allows each user 1. Close one,"],
  ["jobs", "9 running queries and jobs, and blumfeld.budget.jobs allows each user 2. Find one"],
  ["statementCharacters", "in open sessions, and blumfeld.budget.statement.characters allows each user 3. Shorten"],
] as const)("the budget for %s has the limit of its own setting", (kind, message) => {
  expect(() => newBudgets()[kind].check(user("ana"), 9)).toThrow(message);
});

test("all work of a user has one budget, and there is none for administrators or without logins", () => {
  const budgets = newBudgets();
  const ofAna = budgets.workOf(user("ana"));
  expect(() => ofAna?.run(() => spendOnValue(5_001))).toThrow("the budget of one user is 5000");
  expect(budgets.workOf(user("ben"))).not.toBe(ofAna);
  expect(budgets.workOf(user("ana"))).toBe(ofAna);
  expect([budgets.workOf(user("admin", true)), budgets.workOf(user(null))]).toEqual([undefined, undefined]);
});
