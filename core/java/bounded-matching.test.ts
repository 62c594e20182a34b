import { Script } from "node:vm";
import { expect, test, vi } from "vitest";
import { javaPattern, javaRegExp } from "./bounded-matching.ts";
import { likeRegExp, starRegExp } from "./wildcards.ts";

const name = `${"a".repeat(60)}!`;

const slow = ["(a+)+b", "(?:a|aa)+b", "(a*)*b", "(x(a|a)*)*|(a|a?)+b"];

test.each([...slow, `${"a?".repeat(60)}${"a".repeat(60)}b`])(
  "%s is matched by RE2, without a time limit",
  (pattern) => {
    using runs = vi.spyOn(Script.prototype, "runInContext");
    const expression = javaRegExp(pattern, { isWhole: true });
    expect([expression.test(name), expression.test(`${"a".repeat(60)}b`)]).toEqual([false, true]);
    expect(runs).not.toHaveBeenCalled();
  },
);

test("a long string from a remote peer is matched by RE2, where backtracking would need 10^14 steps", () => {
  expect(javaPattern("a*a*b", { isForRemoteInput: true }).test("a".repeat(50_000))).toBe(false);
});

test.each([
  ["(".repeat(201), "more than 200 levels"],
  ["\\pL".repeat(400), "more than 200000 ranges"],
])("a pattern that would take long to translate is refused: %#", (pattern, message) => {
  expect(() => javaRegExp(pattern)).toThrow(message);
});

test.each(slow.map((pattern) => `(?=.)(?:${pattern})`))("%s does not hold the event loop", (pattern) => {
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
])("%s, which may be slow, matches like any other", (pattern, text, groups) => {
  const expression = javaRegExp(pattern);
  for (let round = 0; round < 2; round++) expect([...expression.exec(text)!]).toEqual(groups);
  expect(expression.exec("other")).toBeNull();
  expect(text.replace(expression, "x")).toBe("x");
});

test("wildcards match in bounded time, and other characters stand for themselves", () => {
  expect(likeRegExp(`${"%a".repeat(30)}%b`).test(name)).toBe(false);
  expect(starRegExp(`${"*a".repeat(30)}*b`).test(name)).toBe(false);
  expect(["É_.-x\n", "é_a-x", "éa.-x"].map((text) => likeRegExp("é\\_.-_%", true).test(text))).toEqual([
    true,
    false,
    false,
  ]);
  expect(["a.b-1", "axb-1"].map((text) => starRegExp("a.b-*").test(text))).toEqual([true, false]);
});
