import { Script } from "node:vm";
import { javaRegExp } from "@blumfeld/core/java";
import { expect, test, vi } from "vitest";
import { regexRouter } from "./routers.ts";

const name = `${"a".repeat(60)}!`;

test.each(["(a+)+b", "(?:a|aa)+b", "(a*)*b", "(x(a|a)*)*|(a|a?)+b"])("%s does not hold the event loop", (pattern) => {
  using runs = vi.spyOn(Script.prototype, "runInContext");
  const expression = javaRegExp(pattern, { isWhole: true });
  expect(() => expression.test(name)).toThrow("takes longer than 100 ms");
  // The engine ends each attempt after its timeout. An attempt is repeated if the process got little CPU time for it.
  expect(new Set(runs.mock.calls.map(([, options]) => options?.timeout))).toEqual(new Set([100]));
  expect(runs.mock.calls.length).toBeLessThanOrEqual(4);
  expect([expression.test("aab"), expression.test("c")]).toEqual([true, false]);
});

test.each([
  ["(?:[a-z]+-)+events", "shop-orders-events", ["shop-orders-events"]],
  ["(.*)-(.*)-(.*)", "a-b-c", ["a-b-c", "a", "b", "c"]],
])("%s, which is watched, matches like any other", (pattern, text, groups) => {
  const expression = javaRegExp(pattern);
  for (let round = 0; round < 2; round++) expect([...expression.exec(text)!]).toEqual(groups);
  expect(expression.exec("other")).toBeNull();
  expect(text.replace(expression, "x")).toBe("x");
});

test("a transform refuses the record, and the error names the pattern", () => {
  const given = { get: (setting: string) => (setting === "regex" ? "(a+)+b" : "c") };
  const route = regexRouter.create(given as unknown as Parameters<typeof regexRouter.create>[0]);
  const record = { topic: name } as Parameters<typeof route>[0];
  expect(() => route(record)).toThrow("(a+)+b");
});
