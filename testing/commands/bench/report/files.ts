// Reads and writes results.jsonl, which has every round of the published figures, and the two pages that show them.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Row } from "../measure.ts";
import { admit } from "./admission.ts";
import { pageBlocks, readmeBlocks, withBlocks } from "./render.ts";
import type { Origin, Result } from "./result.ts";

const projectDir = join(import.meta.dirname, "../../../..");
export const resultsPath = "testing/commands/bench/report/results.jsonl";
const read = (root: string, path: string): string => readFileSync(join(root, path), "utf8");

export const imageNodeMajor = (): number =>
  Number(/^FROM node:(\d+)/m.exec(read(projectDir, "deploy/docker/Dockerfile"))![1]);

function storedResults(root: string): Result[] {
  const lines = read(root, resultsPath).split("\n");
  return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as Result);
}

/** The pages with the stored figures, by their paths from docs/. */
export function measuredDocuments(root = projectDir): Record<string, string> {
  const results = storedResults(root);
  return {
    "reference/performance.md": withBlocks(read(root, "docs/reference/performance.md"), pageBlocks(results)),
    "../README.md": withBlocks(read(root, "README.md"), readmeBlocks(results)),
  };
}

/** Stores the rows of one measure and updates the pages, or returns why the rows are refused. */
export function publish(rows: readonly Row[], origin: Origin, root = projectDir): string[] {
  const { problems, results } = admit(storedResults(root), rows, origin);
  writeFileSync(join(root, resultsPath), results.map((result) => `${JSON.stringify(result)}\n`).join(""));
  for (const [path, text] of Object.entries(measuredDocuments(root))) writeFileSync(join(root, "docs", path), text);
  return problems;
}
