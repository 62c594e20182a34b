// Reads from a step's output how many of its cases passed and failed, and why they failed.
import { stripVTControlCharacters } from "node:util";

export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  /** The lines that say what failed. Empty if nothing did. */
  readonly reasons: readonly string[];
}

const reasonLinesMax = 120;
const linesOfFailedTest = 8;

/** A step that prints no totals is one case. A step that exits with an error has at least one failed case. */
export function outcomeOf(output: string, exitCode: number): Outcome {
  const lines = stripVTControlCharacters(output).trimEnd().split("\n");
  const totals = lines.flatMap(totalsOf);
  const sum = (key: "passed" | "failed"): number => totals.reduce((count, each) => count + each[key], 0);
  const failed = Math.max(sum("failed"), exitCode === 0 ? 0 : 1);
  const passed = totals.length === 0 ? 1 - failed : sum("passed");
  return { passed, failed, reasons: failed === 0 ? [] : reasonsOf(lines) };
}

/** Vitest prints `Tests  3 failed | 40 passed (43)`, and `npm run check -- compat` prints `total  OK FAILED KNOWN SECONDS`. */
function totalsOf(line: string): { passed: number; failed: number }[] {
  const compat = /^total +(\d+) +(\d+) +\d+ +[\d.]+$/.exec(line);
  if (compat !== null) return [{ passed: Number(compat[1]), failed: Number(compat[2]) }];
  if (!/^ +Tests {2}\d/.test(line)) return [];
  return [{ passed: Number(/(\d+) passed/.exec(line)?.[1] ?? 0), failed: Number(/(\d+) failed/.exec(line)?.[1] ?? 0) }];
}

function reasonsOf(lines: readonly string[]): string[] {
  const reasons: string[] = [];
  let left = 0;
  for (const line of lines.filter((each) => each.trim() !== "")) {
    if (/^ FAIL |^⎯+ *Un(caught|handled) (Exception|Rejection)/.test(line)) left = linesOfFailedTest;
    if (left-- > 0 || /^(FAIL|REPEAT) {2}/.test(line)) reasons.push(line);
  }
  return (
    reasons.length > 0
      ? reasons.filter((line, at) => at < reasonLinesMax || line.startsWith("REPEAT"))
      : lines.slice(-30)
  ).map((line) => line.slice(0, 1200));
}
