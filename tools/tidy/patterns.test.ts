import { expect, test } from "vitest";
import { patternFindings } from "./patterns.ts";

test.each([
  ["host/a.ts", "const f = (text) => new RegExp(text);", 1],
  ["host/a.ts", 'function f(text) { return RegExp("^" + text); }', 1],
  ["platform/sql/a.ts", 'import { RE2JS } from "re2js";', 1],
  ["host/a.ts", 'const f = () => new RegExp("a+", "g");', 0],
  ["host/a.ts", 'const digit = "[0-9]"; const number = new RegExp(digit + "+");', 0],
  ["host/a.test.ts", "const f = (text) => new RegExp(text);", 0],
  ["core/java/bounded-matching.ts", "const f = (text) => new RegExp(text);", 0],
])("%s with `%s` has %i findings", (path, text, count) => {
  expect(patternFindings({ path, text })).toHaveLength(count);
});
