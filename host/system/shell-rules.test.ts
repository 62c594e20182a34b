// Tests the hints for each system's shells.
import { expect, test } from "vitest";
import { shellRulesOf, withLocalExamples } from "./shell-rules.ts";

const windows = shellRulesOf("win32", {});
const variables = new Map(Object.entries({ A: "C:\\it's", B: "b" }));

test("Linux, macOS and Git Bash export variables", () => {
  for (const rules of [shellRulesOf("linux", {}), shellRulesOf("darwin", {}), shellRulesOf("win32", { MSYSTEM: "M" })])
    expect(rules.setVariables(variables)).toEqual(["export A='C:\\it'\\''s' B=b"]);
});

test("Windows gets the lines for both of its shells", () => {
  expect(windows.setVariables(variables)).toEqual([
    "In PowerShell:",
    "  $env:A = 'C:\\it''s'",
    "  $env:B = 'b'",
    "In cmd:",
    `  set "A=C:\\it's"`,
    '  set "B=b"',
  ]);
});

test("a word for Windows has double quotes, unless PowerShell would expand something in them", () => {
  expect(["C:\\a", "a,b", "@a", "$(a)'"].map(windows.word)).toEqual(["C:\\a", '"a,b"', '"@a"', "'$(a)'''"]);
});

test("the examples of a help text follow the shell; its prose and SQL's strings stay", () => {
  const rest = `  blum sql -e "SELECT 'a' FROM t"\nIt takes 'a' too.`;
  const help = `  blum role 'a-*' '*'  the user's roles\n${rest}`;
  expect(withLocalExamples(help, windows)).toBe(`  blum role "a-*" "*"  the user's roles\n${rest}`);
  expect(withLocalExamples("  blum role 'a'", shellRulesOf("linux"))).toBe("  blum role 'a'");
});

test("a word that no quotes keep as text in both shells becomes a placeholder", () => {
  for (const word of ["a$&b", "`|b", "$>b", '$"', 'a"&b', "%PATH%", "!a!", "a\nb"])
    expect(windows.word(word), word).toBe("NAME");
  expect(["a&b", "5%", 'a"b'].map(windows.word)).toEqual(['"a&b"', '"5%"', '"a""b"']);
});
