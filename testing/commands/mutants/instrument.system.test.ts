import ts from "typescript";
import { expect, test } from "vitest";
import { everyLine } from "./changed-lines.ts";
import { instrument } from "./instrument.ts";
import { Switches } from "./switches.ts";
import { typedSources } from "./typed-sources.ts";

/** The export makes the source a module, as the project's files are. */
function instrumented(source: string, isWanted = everyLine) {
  const ending = "\nexport {};";
  const { mutants, text } = instrument(typedSources(new Map([["some.ts", source + ending]]))[0]!, 7, isWanted);
  return { mutants, text: text.replace(ending, "") };
}

/** Returns the result of `subject(...args)` for the code as it is, and for each mutant by its change. */
function results(source: string, ...args: unknown[]): Record<string, unknown> {
  const { mutants, text } = instrumented(source);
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
    "`1` as `2` in `a < 1`": "yes",
    "`'yes'` as `\"yes~\"` in `a < 1 || b === undefined ? 'yes' : 'no'`": "no",
    "`'no'` as `\"no~\"` in `a < 1 || b === undefined ? 'yes' : 'no'`": "no~",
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
    "`2` as `3` in `Math.min(a, 2)`": 13,
    "`1` as `2` in `[1, 2]`": 10,
    "`2` as `3` in `[1, 2]`": 10,
    "`2` as `3` in `each * 2`": 9,
    "`a` as `sum` in `a - each * 2`": 0,
    "`each` as `sum` in `each * 2`": 2,
    "`sum` as `a` in `return sum;`": 8,
  });
});

test("a variable or a field is mistaken only for one of its type that has a value", () => {
  const source = `function subject(from: string, range: { name: string; low: number; high: number }) {
    const to = from.toUpperCase();
    return { to, bound: range.low };
  }`;
  expect(results(source, "a", { low: 1, high: 2 })).toEqual({
    none: { to: "A", bound: 1 },
    "`to` as `from` in `{ to, bound: range.low }`": { to: "a", bound: 1 },
    "`range.low` as `range.high` in `bound: range.low`": { to: "A", bound: 2 },
  });
});

test("arguments are swapped, an optional one is forgotten, and a named constant changes where it is used", () => {
  const source = `const countMax = 2 * 5;
  const listOf: (first: number, second?: number) => unknown = Array.of;
  function subject(count: number) { return listOf(count, countMax); }`;
  expect(results(source, 1)).toEqual({
    none: [1, 10],
    "`count` swapped with `countMax`": [10, 1],
    "`countMax` as `countMax + 1` in `listOf(count, countMax)`": [1, 11],
    "`countMax` as `undefined` in `listOf(count, countMax)`": [1, undefined],
  });
  expect(instrumented(source, (line) => line === 1).mutants).toMatchObject([
    { line: 1, change: expect.stringContaining("countMax + 1") },
  ]);
});

test("targets of assignments, sentences, addresses and what is deleted get no wrong value", () => {
  const source = `function subject(a: string, b: string, c: number, d: number) {
    return [([a, b] = []), ({ a } = {}), c++, rmSync(join(a, "b")), "it is late", "127.0.0.1"];
  }`;
  expect(instrumented(source).mutants).toEqual([]);
});

test("messages, assertions and code outside of functions stay as they are", () => {
  const source = `const bound = 2 * 1024;
  function subject(a: number) {
    assert(a > 0, "positive");
    this.logger.warn({ next: a + 1 }, "next");
    throw new Error(a > 1 ? "many" : "one");
  }`;
  expect(instrumented(source)).toEqual({ text: source, mutants: [] });
});

test("keys tell equal changes apart, and stay the same when code moves", () => {
  const source = "class Some {\n  twice() {\n    this.step();\n    this.step();\n  }\n}";
  const keysOf = (text: string) => instrumented(text).mutants.map(({ key }) => key);
  expect(keysOf(source)).toEqual([
    "some.ts twice: `this.step();` removed",
    "some.ts twice: `this.step();` removed (2)",
  ]);
  expect(keysOf(`// A comment.\n\n${source}`)).toEqual(keysOf(source));
  expect(instrumented(source).mutants.map(({ line }) => line)).toEqual([3, 4]);
  expect(instrumented(source, (line) => line === 4).mutants.map(({ key }) => key)).toEqual(keysOf(source).slice(1));
});
