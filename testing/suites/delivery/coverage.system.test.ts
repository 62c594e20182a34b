// Tests that the table in README.md names a delivery test for every connector, and that this test knows the connector.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connectors } from "@blumfeld/connectors";
import { expect, test } from "vitest";
import { projectDir } from "../../commands/compat/runner/cache.ts";

const readme = readFileSync(join(import.meta.dirname, "README.md"), "utf8");
const covered = [...readme.matchAll(/^\| (`.*`) \| `([\w./-]+\.ts)` \|/gm)].flatMap(([, names = "", file = ""]) =>
  names.split(", ").map((name) => ({ name: name.replaceAll("`", ""), file })),
);

test("the table has every connector once", () => {
  expect(covered.map(({ name }) => name).sort()).toEqual(connectors.map(({ name }) => name).sort());
});

test.each(covered)("$name is in $file", ({ file, name }) => {
  const isInSuite = !file.includes("/");
  const text = readFileSync(join(isInSuite ? import.meta.dirname : projectDir, file), "utf8");
  const { otherNames = [] } = connectors.find((connector) => connector.name === name) ?? {};
  const spellings = isInSuite ? [`"${name}"`] : [name, ...otherNames];
  expect(spellings.filter((spelling) => text.includes(spelling))).not.toEqual([]);
});
