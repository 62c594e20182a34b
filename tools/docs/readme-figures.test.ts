// The README and docs/reference/performance.md get their figures from the same stored results, so the two cannot differ.
import { readFileSync } from "node:fs";
import { measuredDocuments } from "@blumfeld/testing/commands/bench/report/files.ts";
import { expect, test } from "vitest";

const read = (path: string): string => readFileSync(new URL(`../../docs/${path}`, import.meta.url), "utf8");

test.each(["../README.md", "reference/performance.md"])(
  "%s has the stored figures, as npm run codegen writes them",
  (path) => {
    expect(read(path)).toBe(measuredDocuments()[path]);
  },
);

test("the README has no ratio, rate or size that a benchmark did not write", () => {
  const rest = read("../README.md").replace(/<!-- bench:.*?<!-- \/bench -->/gs, "");
  expect(rest.replace(/\s+/g, " ").match(/\S+ times\b|[\d,.]+ ?(%|×|[MG]B\b|\/s\b)/g)).toBeNull();
});
