import { expect, test } from "vitest";
import { nearestTests } from "./nearest-tests.ts";

test("a file's own test comes first, and of the distant ones only a changed one is taken", () => {
  const neighbours = [..."abcdefg"].map((name) => `core/log/${name}.test.ts`);
  const distant = ["apps/server/old.test.ts", "apps/server/new.test.ts"];
  const importers = new Map([
    ["core/log/segment.ts", ["core/log/index.ts"]],
    ["core/log/index.ts", [...neighbours, "core/log/segment.test.ts", "broker/node.ts"]],
    ["broker/node.ts", distant],
  ]);
  const tests = [...distant, "core/log/unrelated.test.ts", ...neighbours, "core/log/segment.test.ts"];
  expect(nearestTests("core/log/segment.ts", { tests, importers, isChanged: (file) => file.includes("new") })).toEqual([
    "core/log/segment.test.ts",
    ...neighbours.slice(0, 5),
    "apps/server/new.test.ts",
  ]);
});
