// What the services share when they say up to when the outputs of their work are complete.
import type { Labels } from "@blumfeld/core/base";
import { type Freshness, freshnessStates, type Loss } from "@blumfeld/core/freshness";
import type { Notice } from "./notices/notice.ts";

/** The losses that notices report. One about a table concerns the topics that are named after it, if there are any. */
export function lossesOf(notices: readonly Notice[], writes: readonly string[]): Loss[] {
  return notices
    .filter(({ kind }) => kind === "missing")
    .map(({ subject, table }) => {
      const topics = table === undefined ? [] : writes.filter((topic) => topic.endsWith(`.${table}`));
      return { reason: `It has the notice ${subject} about missing data.`, topics: topics.length > 0 ? topics : null };
    });
}

type Gauge = (value: number, labels: Labels) => void;

/** Returns a function that adds one output to a service's two gauges of freshness. */
export function freshnessGauges(completeUpTo: Gauge, state: Gauge): (freshness: Freshness, labels: Labels) => void {
  return (freshness, labels) => {
    if (freshness.completeUpToMs !== null) completeUpTo(freshness.completeUpToMs / 1000, labels);
    for (const each of freshnessStates) state(Number(freshness.state === each), { ...labels, state: each });
  };
}
