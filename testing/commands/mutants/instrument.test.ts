import ts from "typescript";
import { expect, test } from "vitest";
import { instrument } from "./instrument.ts";
import { Switches } from "./switches.ts";

/** Returns the result of `subject(...args)` for the code as it is, and for each mutant by its change. */
function results(source: string, ...args: unknown[]): Record<string, unknown> {
  const { mutants, text } = instrument("some.ts", source, 7);
  const script = ts.transpile(text, { target: ts.ScriptTarget.ES2023 });
  const resultWith = (id: number | null): unknown => {
    const switches = new Switches();
    switches.active = id;
    return new Function("__mutants", `${script}; return subject`)(switches)(...args);
  };
  return Object.fromEntries([["none", resultWith(null)], ...mutants.map(({ change, id }) => [change, resultWith(id)])]);
}

test("a condition, its parts and its bounds are changed one at a time", () => {
  const source = "function subject(a: number, b?: number) { return a < 1 || b === undefined ? 'yes' : 'no'; }";
  expect(results(source, 1, 2)).toEqual({
    none: "no",
    "`a < 1 || b === undefined` as true": "yes",
    "`a < 1 || b === undefined` as false": "no",
    "`a < 1` as false": "no",
    "`a < 1` with <=": "yes",
    "`b === undefined` as false": "no",
  });
});

test("statements are removed, and operators keep their precedence", () => {
  const source = `function subject(a: number) {
    let sum = Math.min(a, 2);
    for (const each of [1, 2]) sum += a - each * 2;
    return sum;
  }`;
  expect(results(source, 8)).toEqual({
    none: 12,
    "`Math.min(a, 2)` with max": 18,
    "`sum += a - each * 2;` removed": 2,
    "`a - each * 2` with +": 24,
    "`each * 2` with /": 16.5,
  });
});

test("messages, assertions and code outside of functions stay as they are", () => {
  const source = `const bound = 2 * 1024;
  function subject(a: number) {
    assert(a > 0, "positive");
    this.logger.warn({ next: a + 1 }, "next");
    throw new Error(a > 1 ? "many" : "one");
  }`;
  expect(instrument("some.ts", source, 0)).toEqual({ text: source, mutants: [] });
});

test("keys tell equal changes apart, and stay the same when code moves", () => {
  const source = "class Some {\n  twice() {\n    this.step();\n    this.step();\n  }\n}";
  const keysOf = (text: string) => instrument("some.ts", text, 0).mutants.map(({ key }) => key);
  expect(keysOf(source)).toEqual([
    "some.ts twice: `this.step();` removed",
    "some.ts twice: `this.step();` removed (2)",
  ]);
  expect(keysOf(`// A comment.\n\n${source}`)).toEqual(keysOf(source));
  expect(instrument("some.ts", source, 0).mutants.map(({ line }) => line)).toEqual([3, 4]);
});
