// The columns of the lists that say up to when an output is complete and with which guarantee, and the lines below them.
import type { Freshness } from "@blumfeld/core/freshness";
import { durationText } from "@blumfeld/operations/base/duration-text";
import {
  guaranteeWords,
  heldBackText,
  repeatsText,
  type StepName,
} from "@blumfeld/operations/freshness/freshness-words";
import { plainText } from "@blumfeld/terminal/plain-text";

interface Listed {
  readonly freshness: Freshness | null;
}

export function freshnessCell(freshness: Freshness | null, nowMs: number): string {
  if (freshness === null) return "-";
  const { completeUpToMs, isCurrent, state } = freshness;
  if (completeUpToMs === null) return state;
  const age = `${durationText(Math.max(0, nowMs - completeUpToMs))} ago`;
  return isCurrent ? age : `${age}, ${state}`;
}

export const freshnessColumn = {
  title: "COMPLETE UP TO",
  cell: ({ freshness }: Listed): string => freshnessCell(freshness, Date.now()),
};

export const guaranteeColumn = {
  title: "GUARANTEE",
  cell: ({ freshness }: Listed): string => (freshness?.guarantee ? guaranteeWords[freshness.guarantee] : "-"),
};

/** Names the steps that hold outputs back or may repeat records. That an output has just started needs no explanation. */
export function heldBackLines(outputs: readonly (StepName & Listed)[]): string {
  const texts = outputs.flatMap(({ freshness, ...output }) =>
    freshness === null || freshness.state === "starting" ? [] : (heldBackText(output, freshness) ?? []),
  );
  const repeats = outputs.flatMap(({ freshness }) => (freshness && repeatsText(freshness)) ?? []);
  const lines = [...new Set([...texts, ...repeats])].map((text) => `${plainText(text)}\n`);
  return lines.length === 0 ? "" : `\n${lines.join("")}`;
}
