import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { type RunSeed, seededCheck, seededChecks } from "./checks.ts";

const lines = readFileSync(new URL("found-seeds.txt", import.meta.url), "utf8").split(/\r?\n/);
const found = lines.filter((line) => line !== "" && !line.startsWith("#"));

test("every line names a check whose seeds repeat exactly, and a seed", () => {
  const names = seededChecks.filter(({ isTimed }) => isTimed !== true).map(({ name }) => name);
  expect(found.filter((line) => !new RegExp(`^(${names.join("|")}) \\d+$`).test(line))).toEqual([]);
});

test.each(found)("%s passes", async (line) => {
  const [name, seed] = line.split(" ") as [string, string];
  const [module, exportName] = seededCheck(name).runSeed;
  const runSeed: RunSeed = (await import(/* @vite-ignore */ `${import.meta.dirname}/../${module}.ts`))[exportName];
  const { failure, trace } = await runSeed(Number(seed), false);
  expect(failure, trace).toBeNull();
});
