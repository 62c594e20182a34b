import { execFileSync } from "node:child_process";
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { bundled } from "./bundle-cache.ts";
import { writeInto } from "./user-programs.ts";

test("a bundle runs the modules that are imported for their effect, and is kept until a source changes", async () => {
  const root = realpathSync.native(mkdtempSync(join(tmpdir(), "blumfeld-bundle-")));
  onTestFinished(() => rmSync(root, { recursive: true }));
  writeInto(root, {
    "package.json": "{}",
    "package-lock.json": '{ "packages": {} }',
    "effect.ts": 'console.log("effect");',
    "value.ts": "export const value: number = 1;",
    "one.ts": 'import "./effect.ts";\nimport { value } from "./value.ts";\nconsole.log(String(value));',
    "other.ts": 'import "./effect.ts";',
  });
  const entries = ["one.ts", "other.ts"].map((name) => join(root, name));
  const bundle = async (): Promise<string> => (await bundled(root, entries)).get(entries[0]!)!;
  const outputOf = (file: string): string => execFileSync(process.execPath, [file], { encoding: "utf8" });
  const first = await bundle();
  expect(await bundle()).toBe(first);
  writeInto(root, { "value.ts": "export const value = 22;" });
  expect(outputOf(await bundle())).toBe("effect\n22\n");
  expect(outputOf(first)).toBe("effect\n1\n");
});
