import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { loadPlugins } from "./load-plugins.ts";

const root = mkdtempSync(join(tmpdir(), "plugins-"));
afterAll(() => rmSync(root, { recursive: true }));

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

const upper = `function Upper(record) { return { ...record, topic: record.topic.toUpperCase() }; }`;

test("an installed package, a folder and a file", async () => {
  write("node_modules/one/package.json", `{"type":"module","exports":{".":{"types":"./x.d.ts","import":"./main.js"}}}`);
  write("node_modules/one/main.js", `export const plugins = [${upper}];`);
  write("two/package.json", `{"main":"lib.mjs"}`);
  write(
    "two/lib.mjs",
    `export const plugins = [{ kind: "predicate", name: "Never", version: "1", settings: {}, create: () => () => false }];`,
  );
  write("three.mjs", `export const plugins = [function Same(record) { return record; }];`);
  const { plugins, skipped } = await loadPlugins(["one", "./two", "three.mjs"], root);
  expect(plugins.map(({ kind, name }) => `${kind} ${name}`)).toEqual([
    "transformation Upper",
    "predicate Never",
    "transformation Same",
  ]);
  expect(skipped).toEqual([]);
});

test("folders without a package are left out: Java's configurations name such folders", async () => {
  write("java/some.jar", "");
  expect(await loadPlugins(["./java", "/usr/share/no-such-folder"], root)).toEqual({
    plugins: [],
    skipped: ["./java", "/usr/share/no-such-folder"],
  });
});

test.each([
  ["missing", null, "is not installed"],
  ["./bad-json", "", "is not valid JSON"],
  ["throws.mjs", "throw new Error('no licence');", "no licence"],
  ["nothing.mjs", "export const other = 1;", "exports no plug-ins"],
  ["kind.mjs", "export const plugins = [{ kind: 'cast' }];", "has the kind cast"],
  ["name.mjs", "export const plugins = [{ kind: 'sink', version: '1' }];", "has no name"],
  ["make.mjs", "export const plugins = [{ kind: 'sink', name: 'A', version: '1', settings: {} }];", "startTask"],
  ["arrow.mjs", "export const plugins = [(record) => record];", "without a name"],
])("%s cannot be loaded, and the error says why", async (entry, text, reason) => {
  if (text !== null) write(entry.startsWith("./") ? `${entry}/package.json` : entry, text);
  await expect(loadPlugins([entry], root)).rejects.toThrow(reason);
});
