// The manual's tables of packages must give the order that lint enforces.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { corePackages, platformPackages } from "./imports.ts";

const page = readFileSync(new URL("../../docs/internals/architecture.md", import.meta.url), "utf8");

function packagesListedFor(layer: string): string[] {
  const [, table = ""] = page.slice(page.indexOf(`Inside \`${layer}/\``)).split("\n\n");
  return Array.from(table.matchAll(/^\| `([a-z-]+)` \|/gm), ([, name = ""]) => name);
}

test("docs/internals/architecture.md lists the packages in the order in which they may import each other", () => {
  expect(packagesListedFor("core")).toEqual(corePackages);
  expect(packagesListedFor("platform")).toEqual(platformPackages);
});
