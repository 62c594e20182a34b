// Tests which declaration files go into a package, on a small project whose index re-exports two files.
import { expect, test } from "vitest";
import { neededDeclarations } from "./needed-declarations.ts";

const both = 'export * from "a";\nexport * from "b";';

function neededBy(entry: string): Map<string, string> {
  const texts: Record<string, string> = { entry, index: both, a: "export type A = 1;", b: "export type B = 2;" };
  const names: Record<string, string[]> = { index: ["A", "B"], a: ["A"], b: ["B"] };
  const files = {
    textOf: (file: string) => texts[file]!,
    exportsOf: (file: string) => new Set(names[file]),
    resolve: (specifier: string) => (specifier in texts ? specifier : null),
  };
  return neededDeclarations(files, ["entry"]);
}

test.each([
  'import { type A } from "index";',
  'import type { A as B } from "index";',
  'export { A } from "index";',
  'export declare const b: import("index").A;',
])("%s needs one half of the index", (entry) => {
  const needed = neededBy(entry);
  expect([...needed.keys()]).toEqual(["entry", "index", "a"]);
  expect(needed.get("index")).toBe('export * from "a";');
});

test.each([
  'import { type A, B } from "index";',
  'import { A } from "index";\nimport { B } from "index";',
  'import * as all from "index";',
  'export * from "index";\nexport * from "node:fs";',
  'export declare const all: typeof import("index");',
])("%j needs all of it", (entry) => {
  const needed = neededBy(entry);
  expect([...needed.keys()]).toEqual(["entry", "index", "a", "b"]);
  expect(needed.get("index")).toBe(both);
  expect(needed.get("entry")).toContain(entry);
});
