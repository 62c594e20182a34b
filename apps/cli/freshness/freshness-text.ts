// The column of the lists that says up to when an output is complete, and the lines below them.
import type { Freshness } from "@blumfeld/core/freshness";
import { durationText } from "@blumfeld/operations/base/duration-text";
import { heldBackText, type StepName } from "@blumfeld/operations/freshness/freshness-words";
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

/** Names the step that holds each output back. That an output has just started needs no explanation. */
export function heldBackLines(outputs: readonly (StepName & Listed)[]): string {
  const texts = outputs.flatMap(({ freshness, ...output }) =>
    freshness === null || freshness.state === "starting" ? [] : (heldBackText(output, freshness) ?? []),
  );
  const lines = [...new Set(texts)].map((text) => `${plainText(text)}\n`);
  return lines.length === 0 ? "" : `\n${lines.join("")}`;
}
