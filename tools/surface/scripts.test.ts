import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { promisedLines } from "./releases.ts";
import { scriptLines } from "./scripts.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

test("every script of a release still exists", () => {
  const promised = [...promisedLines().values()].flat().filter((line) => line.startsWith("script "));
  expect(promised).toContain("script demo");
  expect(scriptLines(root)).toEqual(expect.arrayContaining(promised));
});

test("a script counts only if its programs exist", () => {
  const scripts = {
    "// a heading": "",
    format: "biome check --write .",
    fuzz: "tsx testing/commands/main.ts fuzz",
    lostCheck: "tsx testing/commands/main.ts lost",
    lostProgram: "tsx tools/generate.ts && node tools/lost.mjs",
  };
  expect(scriptLines(root, scripts)).toEqual(["script format", "script fuzz"]);
});
