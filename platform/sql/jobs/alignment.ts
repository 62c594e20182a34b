// Keeps splits from running ahead of others in event time, which would pile up state in windows and joins.
import type { Source } from "../connectors/connector.ts";
import type { SourceFeed } from "./source-feed.ts";

export interface AlignedSource {
  readonly source: Pick<Source, "alignment" | "hasBacklog" | "holdBack">;
  readonly feed: Pick<SourceFeed, "watermarks">;
}

/**
 * Holds back the splits of `aligned` that are too far ahead in its group. Only splits with unread records are waited
 * for, so a quiet partition never stops the others.
 */
export function align(aligned: AlignedSource, all: Iterable<AlignedSource>): void {
  const { driftMsMax, group } = aligned.source.alignment!;
  let lowest = Number.POSITIVE_INFINITY;
  for (const { feed, source } of all)
    if (source.alignment?.group === group)
      for (const [split, watermark] of feed.watermarks)
        if (watermark < lowest && Number.isFinite(watermark) && source.hasBacklog?.(split)) lowest = watermark;
  const ahead = [...aligned.feed.watermarks].filter(([, watermark]) => watermark > lowest + driftMsMax);
  aligned.source.holdBack?.(new Set(ahead.map(([split]) => split)));
}
