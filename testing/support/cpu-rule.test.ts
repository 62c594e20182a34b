import { expect, test } from "vitest";
import { cpuRuleFindings } from "./cpu-rule.ts";

function namedFiles(seconds: number, othersSeconds: number): (string | undefined)[] {
  const others = Array.from({ length: 100 }, (_, at) => [`${at}.test.ts`, othersSeconds / 100] as const);
  return cpuRuleFindings(new Map([["slow.test.ts", seconds], ...others])).map((text) => text.split("\n")[0]);
}

test("a file breaks the rule above three seconds, unless the whole machine is slow", () => {
  expect(namedFiles(3, 50)).toEqual([]);
  expect(namedFiles(3.1, 50)).toEqual(["slow.test.ts"]);
  expect(namedFiles(6, 200)).toEqual([]);
  expect(namedFiles(9, 200)).toEqual(["slow.test.ts"]);
});
