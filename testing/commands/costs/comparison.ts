// Compares the counts of two builds, and formats the result.
import { sum } from "@blumfeld/core/base";
import { textTable } from "@blumfeld/terminal/text-table";
import type { Counts } from "./counted-process.ts";

export const growthPercentMax = 10;

/** What one process has done in all steps of a workload. */
export interface Cost {
  readonly workload: string;
  readonly process: string;
  readonly stepCount: number;
  readonly fetchRoundsMax?: number | undefined;
  readonly counts: Counts;
}

/** One count for each step, in both builds. */
export interface Figure {
  readonly name: string;
  readonly before: number;
  readonly now: number;
  readonly hasFailed: boolean;
  /** The fixed bound, if the figure has one. */
  readonly max?: number | undefined;
}

export interface Comparison {
  readonly workload: string;
  readonly process: string;
  readonly figures: readonly Figure[];
}

/** Only the two totals must not grow, so that a change may replace one kind of call or memory with another. */
export function compare(before: Cost, now: Cost): Comparison {
  const figure = (name: string, count: (counts: Counts) => number, isBounded = false): Figure => ({
    name,
    before: count(before.counts) / before.stepCount,
    now: count(now.counts) / now.stepCount,
    hasFailed: isBounded && 100 * count(now.counts) > (100 + growthPercentMax) * count(before.counts),
  });
  const callNames = Object.keys({ ...before.counts.calls, ...now.counts.calls }).sort();
  const rounds = figure("fetch rounds", ({ fetches }) => fetches);
  const max = now.fetchRoundsMax;
  const figures = [
    figure("allocated bytes", ({ bufferBytes, heapBytes }) => heapBytes + bufferBytes, true),
    figure("allocated bytes: buffers", ({ bufferBytes }) => bufferBytes),
    figure("system calls", ({ calls }) => sum(Object.values(calls), (count) => count), true),
    ...callNames.map((name) => figure(`system calls: ${name}`, ({ calls }) => calls[name] ?? 0)),
    figure("wake-ups", ({ wakeUps }) => wakeUps),
    { ...rounds, max, hasFailed: max !== undefined && rounds.now > max },
  ];
  return { workload: now.workload, process: now.process, figures };
}

/** The table omits what happens less often in a step. */
const shownCountMin = 0.05;

const formatted = (count: number): string =>
  count < 1000 ? count.toFixed(2) : Math.round(count).toLocaleString("en-US");

function changeOf({ before, now }: Figure): string {
  if (before === 0) return "new";
  return `${now > before ? "+" : ""}${(100 * (now / before - 1)).toFixed(1)} %`;
}

export function tableOf({ figures, process, workload }: Comparison): string {
  const table = textTable<Figure>(
    [
      { title: "for each step", cell: ({ name }) => name.replace(/^.*: /, "  ") },
      { title: "before", cell: ({ before }) => formatted(before), align: "right" },
      { title: "now", cell: ({ now }) => formatted(now), align: "right" },
      { title: "change", cell: changeOf, align: "right" },
      { title: "", cell: ({ hasFailed, max }) => (hasFailed ? `FAILED: above ${max ?? `${growthPercentMax} %`}` : "") },
    ],
    figures.filter(({ before, hasFailed, now }) => hasFailed || Math.max(before, now) >= shownCountMin),
  );
  return `${process}: ${workload}\n${table}\n`;
}
