import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parserFindings, parserRules } from "./parsers.ts";

const rulesOf = (text: string, path = "platform/mqtt/new.ts"): string[] =>
  parserFindings({ path, text }).map(({ rule }) => rule);

test.each([
  ["new WebAssembly.Module(bytes)", "no-webassembly"],
  ["bytes.utf8Slice(0, 3)", "private-buffer-method"],
  ["const { latin1Write } = Buffer.prototype", "private-buffer-method"],
  ["if (code === 0x7b) depth++;\nelse if (code === 0x5c) at++;", "one-json-parser"],
  [String.raw`/-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y`, "one-json-parser"],
  [String.raw`const escapes = { "\b": "\\b" }`, "one-json-escaping"],
])("%s is refused outside core/json and tests", (text, rule) => {
  expect(rulesOf(text)).toEqual([rule]);
  expect([...rulesOf(text, "core/json/cursor.ts"), ...rulesOf(text, "platform/mqtt/new.test.ts")]).toEqual([]);
});

test("a look at the first character is allowed", () => {
  expect(rulesOf('if (bytes[0] === 0x7b) return JSON.parse(bytes.toString("utf8"));')).toEqual([]);
});

test("each exception is still needed", () => {
  for (const { exceptions = {}, rule } of parserRules)
    for (const path of Object.keys(exceptions))
      expect(rulesOf(readFileSync(new URL(`../../${path}`, import.meta.url), "utf8")), path).toContain(rule);
});
