import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Pattern } from "./pattern.ts";
import { PatternProblem } from "./pattern-syntax.ts";

const atom = fc.constantFrom(
  "a",
  "b",
  ".",
  "[ab]",
  "[^a]",
  "\\d",
  "\\b",
  "\\w",
  "^",
  "$",
  "(?<=a)",
  "(?<!b)",
  "é",
  "😀",
);
const { pattern } = fc.letrec<{ pattern: string; part: string }>((tie) => ({
  part: fc.oneof(
    { maxDepth: 4 },
    atom,
    fc
      .tuple(tie("pattern"), fc.constantFrom("", "*", "+", "?", "{2}", "{1,3}", "*?"))
      .map(([inner, times]) => `(?:${inner})${times}`),
    fc.tuple(fc.constantFrom("?=", "?!", "?<=", "?<!", ""), tie("pattern")).map(([look, inner]) => `(${look}${inner})`),
  ),
  pattern: fc.oneof(
    fc.array(tie("part"), { maxLength: 4 }).map((parts) => parts.join("")),
    fc.tuple(tie("part"), tie("part")).map((branches) => branches.join("|")),
  ),
}));
const text = fc.array(fc.constantFrom("a", "b", "1", " ", "é", "\n"), { maxLength: 7 }).map((parts) => parts.join(""));

describe("patterns", () => {
  it("match what JavaScript's own regular expressions match", () => {
    fc.assert(
      fc.property(pattern, fc.array(text, { minLength: 5, maxLength: 5 }), (source, texts) => {
        const native = new RegExp(source, "u");
        const ours = new Pattern(source);
        for (const each of texts)
          expect(ours.test(each), `${source} on ${JSON.stringify(each)}`).toBe(native.test(each));
      }),
      { numRuns: 300 },
    );
  });

  it("count an emoji as one character", () => {
    expect(new Pattern("^(?=.)(.|x)$").test("😀")).toBe(true);
    expect(new Pattern("(?<=^[😀é]{2})a").test("é😀a")).toBe(true);
  });

  it("take no longer for texts that nearly match", () => {
    expect(new Pattern("^(a+)+$").test(`${"a".repeat(5000)}b`)).toBe(false);
    expect(new Pattern("^(?!.*(.*x){3})(a|a)*$").test(`${"a".repeat(5000)}b`)).toBe(false);
  });

  it.each([
    ["(a)\\1", "a backreference cannot be matched in a bounded time: write out what it repeats (at character 4)"],
    ["(?i)a", "JavaScript has no such group (at character 2)"],
    ["[b-a]", "a range has its ends in the wrong order (at character 5)"],
    ["(a{1000}){1000}", "it takes more than 20000 steps, with its repetitions written out"],
  ])("%s is refused", (source, message) => {
    expect(() => new Pattern(source)).toThrow(new PatternProblem(message));
  });

  it("may escape signs that need no escape, as other languages allow", () => {
    expect(new Pattern("^\\w+\\@\\w+$").test("a@b")).toBe(true);
  });
});
