import { expect, test } from "vitest";
import { fittedName, foldedName, isUsableName, usableName } from "./file-names.ts";
import { fileRulesOf } from "./file-rules.ts";

const systems = ["linux", "darwin", "win32"].map((platform) => fileRulesOf(platform));

test.each([
  ["orders", "ORDERS", [false, true, true]],
  ["σ", "ς", [false, true, true]],
  ["\u00e9", "e\u0301", [false, true, false]],
  ["e", "é", [false, false, false]],
])("%s and %s are one name on Linux, macOS and Windows: %j", (one, other, expected) => {
  expect(systems.map((rules) => foldedName(one, rules) === foldedName(other, rules))).toEqual(expected);
});

test.each([
  ["age=<18|>", "age=%3C18%7C%3E"],
  ['a:"\\?*\n', "a%3A%22%5C%3F%2A%0A"],
  ["Inc.", "Inc%2E"],
  ["a b ", "a b%20"],
  ["NUL.avsc", "%4EUL.avsc"],
  ["com1", "%63om1"],
  ["ORDERS~1", "ORDERS%7E1"],
  ["p=1~2", "p=1~2"],
  ["console", "console"],
])("only Windows needs %j as %j", (name, escaped) => {
  expect(systems.map((rules) => usableName(name, rules))).toEqual([name, name, escaped]);
});

test.each([".", "..", "a/b", "a\0"])("no system has a file named %j", (name) => {
  expect(systems.filter((rules) => isUsableName(name, rules))).toEqual([]);
});

test("long names are cut between characters, and stay different", () => {
  const longest = "a".repeat(255);
  expect(fittedName(longest)).toBe(longest);
  expect(fittedName(`${longest}b`)).toMatch(/^a{222}\+[\da-f]{32}$/);
  expect(fittedName(`${longest}b`)).not.toBe(fittedName(`${longest}B`));
  expect(fittedName("é".repeat(30), 40)).toMatch(/^ééé\+/);
});
