// A node must accept the settings that docs/run/security.md shows: each must be known, and they must fit together.
import { readFileSync } from "node:fs";
import { parseProperties } from "@blumfeld/core/model/settings";
import { configureNode } from "blumfeld";
import { expect, test } from "vitest";

const text = readFileSync(new URL("../../../docs/run/security.md", import.meta.url), "utf8");
const blocks = Array.from(text.matchAll(/```properties\n([\s\S]*?)```/g), ([, block]) => block!);

test.each(blocks.map((block, at) => [at + 1, block] as const))("settings %i", (_at, block) => {
  const pairs = parseProperties(block).map(({ name, value }) => [name, value] as const);
  expect(pairs.length).toBeGreaterThan(1);
  expect(configureNode({ properties: Object.fromEntries(pairs) }).warnings).toEqual([]);
});
