import { stripVTControlCharacters } from "node:util";
import type { CliIo } from "@blumfeld/terminal/io";
import { expect, test } from "vitest";
import { onlyAtTerminal, type ShowProgress, withProgress } from "./progress-bar.ts";

type Step = readonly [atMs: number, ...Parameters<ShowProgress>];

async function linesOf(isTerminal: boolean, steps: readonly Step[], flags?: { json: boolean }): Promise<string[]> {
  const written: string[] = [];
  const io = { isTerminal, columnCount: 41, error: (text: string) => void written.push(text) } as CliIo;
  let nowMs = 0;
  const work = async (show: ShowProgress) => {
    for (const [atMs, ...shown] of steps) {
      nowMs = atMs;
      show(...shown);
    }
  };
  await withProgress(io, "copy", work, { nowMs: () => nowMs, ...(flags && onlyAtTerminal(io, flags)) });
  return written.map(stripVTControlCharacters).filter((text) => text.startsWith("copy"));
}

test("a terminal gets a bar after half a second, if the total is known, and no line that wraps", async () => {
  const half = "█".repeat(12) + "░".repeat(12);
  expect(await linesOf(true, [[499, 1, 2]])).toEqual([]);
  expect((await linesOf(true, [[500, 1, 2]]))[0]).toContain(`copy ${half} 50 %, `);
  const lines = await linesOf(true, [
    [500, 0, null, "waiting"],
    [600, 2, 4, "{bar} is a table's name"],
  ]);
  expect([lines[0], lines.at(-1)]).toEqual(["copy: waiting", `copy ${half} {bar} is a`]);
});

test("a log gets a line every ten seconds", async () => {
  const steps: Step[] = [
    [9999, 1, 4],
    [10_000, 2, 4],
    [19_999, 3, 4],
    [20_000, 3, null, "3 rows"],
  ];
  expect(await linesOf(false, steps)).toEqual(["copy: 50 %\n", "copy: 3 rows\n"]);
  expect(await linesOf(false, steps, { json: false })).toEqual([]);
  expect(await linesOf(true, steps, { json: true })).toEqual([]);
  expect(await linesOf(true, steps, { json: false })).not.toEqual([]);
});
