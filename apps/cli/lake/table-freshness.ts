// Up to when a table of the lake is complete. One sink writes many tables, and a loss may concern only one of them.

import { absentStep, type Freshness, Pipelines } from "@blumfeld/core/freshness";
import type { Notice } from "@blumfeld/service/notices";
import { lossesOf } from "@blumfeld/service/step-reports";
import type { SourceState } from "./source-state.ts";

interface Table {
  readonly connector: string | null;
  readonly sources: readonly SourceState[];
  /** Those of the sink and its sources that concern this table. */
  readonly notices: readonly (Notice & { readonly connector: string })[];
}

export function tableFreshness(
  all: Pipelines,
  { connector, notices, sources }: Table,
  nowMs: number,
): Freshness | null {
  if (connector === null) return null;
  // This name, which no topic can have, links the sink with a source that is gone or has not written anything yet.
  const link = " ";
  const isSource = (name: string): boolean => sources.some((source) => source.connector === name);
  const steps = all.steps.map((step) => {
    if (step.kind !== "connector" || (step.name !== connector && !isSource(step.name))) return step;
    const own = notices.filter((notice) => notice.connector === step.name);
    const losses = lossesOf(own, []);
    return step.name === connector
      ? { ...step, losses, reads: [...step.reads, link] }
      : { ...step, losses, writes: [...step.writes, link] };
  });
  const obstacle = { state: "stalled", reason: "It does not exist on this worker." } as const;
  const missing = sources
    .filter(({ state }) => state === "MISSING")
    .map(({ connector: name }) => ({ ...absentStep("connector", name, obstacle), writes: [link] }));
  return new Pipelines([...steps, ...missing], nowMs).find("connector", connector);
}
