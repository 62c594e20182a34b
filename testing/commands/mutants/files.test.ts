import { resolve } from "node:path";
import { expect, test } from "vitest";
import { sourceFiles } from "./files.ts";

test("a source has the name that git gives it, however its path is written", () => {
  const file = "core/base/version.ts";
  expect(sourceFiles([resolve(file), `./${file}`])).toEqual([file]);
  expect(sourceFiles([resolve("core/base")])).toContain(file);
});
