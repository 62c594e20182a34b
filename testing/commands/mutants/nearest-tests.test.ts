import { expect, test } from "vitest";
import { nearestTests } from "./nearest-tests.ts";

test("a file's own test comes first, and of the distant ones only a changed one is taken", () => {
  const neighbours = [..."abcdefghijk"].map((name) => `core/log/${name}.test.ts`);
  const distant = ["apps/server/old.test.ts", "apps/server/new.test.ts"];
  const importers = new Map([
    ["core/log/segment.ts", ["core/log/index.ts"]],
    ["core/log/index.ts", [...neighbours, "core/log/segment.test.ts", "broker/node.ts"]],
    ["broker/node.ts", distant],
  ]);
  const tests = [...distant, "core/log/unrelated.test.ts", ...neighbours, "core/log/segment.test.ts"];
  expect(nearestTests("core/log/segment.ts", { tests, importers, isChanged: (file) => file.includes("new") })).toEqual([
    "core/log/segment.test.ts",
    ...neighbours.slice(0, 9),
    "apps/server/new.test.ts",
  ]);
});

test("a test that shares a word with the file comes before a nearer one", () => {
  const tests = ["client/base/numbers.test.ts", "apps/cli/replay.test.ts"];
  const source = "client/reading/replay-targets.ts";
  const importers = new Map([[source, tests]]);
  expect(nearestTests(source, { tests, importers, isChanged: () => false })).toEqual(tests.toReversed());
});
