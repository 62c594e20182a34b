// Tests which declarations go into a package, and into which files, on a small project whose index re-exports two files.
// package.system.test.ts has the compiler check the real ones.
import { expect, test } from "vitest";
import { outlineOf } from "./declaration-outline.ts";
import { mergedDeclarations } from "./merged-declarations.ts";
import { memoized } from "./needed-declarations.ts";

const a = "export type A = 1;";
const b = "export type B = 2;";

/** The package's files, without the line that ends each. */
function packed(entry: string, others: Readonly<Record<string, string>> = {}): Record<string, string> {
  const sources: Record<string, string> = { entry, index: 'export * from "a";\nexport * from "b";', a, b, ...others };
  const files = {
    outlineOf: memoized((file) => outlineOf(sources[file]!)),
    resolve: (specifier: string) => (specifier in sources ? specifier : null),
  };
  const { texts } = mergedDeclarations(files, ["entry"]);
  return Object.fromEntries(Array.from(texts, ([path, text]) => [path, text.replace(/\nexport \{\};\n$/, "")]));
}

test.each([
  'import { type A } from "index";\nexport type C = A;',
  'import type { A as B } from "index";\nexport { B };',
  'export type { A } from "index";',
  'export declare const b: import("index").A;',
])("%j needs one half of the index, and not the index", (entry) => {
  expect(packed(entry)).toEqual({ entry: entry.replace("index", "./shared-1.js"), "shared-1.ts": a });
});

test.each([
  'import * as all from "index";\nexport type C = all.A;',
  'export * as all from "index";',
  'export * from "index";\nexport * from "node:fs";',
  'export declare const all: typeof import("index");',
])("%j needs all of it, as modules", (entry) => {
  const index = 'export * from "./a";\nexport * from "./b";';
  expect(packed(entry)).toEqual({ entry: entry.replace("index", "./index"), index, a, b });
});

test("a name keeps its overloads, its comments and what it mentions, and nothing else of its file", () => {
  const kept = [
    "declare const key: unique symbol;",
    '/** The first, from "index". */\nexport declare function f(a: { [key]: A; B: 1 }): void;',
    "export declare function f(): void;",
  ];
  const c = ['import type { A, B } from "index";', "/** Unused. */\nexport type D = B;", ...kept].join("\n");
  expect(packed('export { f } from "c";', { c })["shared-1.ts"]).toBe([...kept, a].join("\n"));
});

test.each([
  ["declare the same name", "type Own = 1;\nexport type A = Own;", "type Own = 2;\nexport type B = Own;"],
  ["would hide a global name", "type Request = 1;\nexport type A = Request;", "export type B = Request;"],
  [
    "import it from two places",
    'import { X } from "x";\nexport type A = X;',
    'import { X } from "y";\nexport type B = X;',
  ],
])("files that %s stay apart", (_, one, other) => {
  expect(packed('export { A, B } from "index";', { a: one, b: other })).toEqual({
    entry: 'export { A } from "./shared-1.js";\nexport { B } from "./shared-2.js";',
    "shared-1.ts": one,
    "shared-2.ts": other,
  });
});

test("merged files import a name once", () => {
  const using = (name: string): string => `import { X } from "x";\nexport type ${name} = X;`;
  const files = packed('export { A, B } from "index";', { a: using("A"), b: using("B") });
  expect(files["shared-1.ts"]).toBe(`${using("A")}\nexport type B = X;`);
});

test("what extends the global scope stays, with what it mentions", () => {
  const files = packed('import { A } from "index";\ndeclare global { var c: A }');
  expect(files).toEqual({ entry: expect.stringContaining("declare global"), "shared-1.ts": a });
});

test("a name may come from another package through two indexes", () => {
  const foreign = 'export * from "node:fs";';
  expect(packed('export { Stats } from "index";', { a: foreign })).toMatchObject({ a: foreign });
});
