import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { bundled } from "../../support/bundle-cache.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { type RunSeed, seededCheck, seededChecks } from "./checks.ts";

const lines = readFileSync(new URL("found-seeds.txt", import.meta.url), "utf8").split(/\r?\n/);
const found = lines.filter((line) => line !== "" && !line.startsWith("#"));
const sourceOf = (module: string): string => join(import.meta.dirname, "..", `${module}.ts`);
const bundles = await bundled(projectDir, [...new Set(seededChecks.map(({ runSeed }) => sourceOf(runSeed[0])))]);

test("every line names a check whose seeds repeat exactly, and a seed", () => {
  const names = seededChecks.filter(({ isTimed }) => isTimed !== true).map(({ name }) => name);
  expect(found.filter((line) => !new RegExp(`^(${names.join("|")}) \\d+$`).test(line))).toEqual([]);
});

test.each(found)("%s passes", async (line) => {
  const [name, seed] = line.split(" ") as [string, string];
  const [module, exportName] = seededCheck(name).runSeed;
  const runSeed: RunSeed = (await import(pathToFileURL(bundles.get(sourceOf(module))!).href))[exportName];
  const { failure, trace } = await runSeed(Number(seed), false);
  expect(failure, trace).toBeNull();
});
