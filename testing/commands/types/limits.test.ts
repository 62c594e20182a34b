import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { limits } from "./limits.ts";

test("the manual's table has the limits that the check accepts, and no others", () => {
  const page = readFileSync(new URL("../../../docs/data/connect/types.md", import.meta.url), "utf8");
  const rows = [...page.matchAll(/^\| (.+?) \| (changed|refused)\b/gm)];
  expect(rows.map(([, title, result]) => [title, result])).toEqual(
    limits.map(({ isChanged, title }) => [title, isChanged ? "changed" : "refused"]),
  );
});
