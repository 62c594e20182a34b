// Flink's options `scan.watermark.*`, with which a table overrides how its watermarks are made.
import type { TableOptions } from "./table-options.ts";

export const idleAdvanceOption = "scan.watermark.idle-advance";

export interface WatermarkOptions {
  /** Null: `table.exec.source.idle-timeout` counts. */
  readonly idleTimeoutMs: number | null;
  /** Whether time passes while all splits are idle. Null: the table does not say. */
  readonly advancesWhenIdle: boolean | null;
  /** Null: all splits are read as fast as they can be. */
  readonly alignment: Alignment | null;
}

/** A split pauses while its watermark is more than `driftMsMax` ahead of the lowest one in its group. */
export interface Alignment {
  readonly group: string;
  readonly driftMsMax: number;
  readonly intervalMs: number;
}

export function watermarkOptions(options: TableOptions): WatermarkOptions {
  // The planner reads this one.
  options.choice("scan.watermark.emit.strategy", ["on-event", "on-periodic"], "on-periodic");
  const idleTimeoutMs = options.duration("scan.watermark.idle-timeout", -1);
  const group = options.text("scan.watermark.alignment.group");
  const driftMsMax = options.duration("scan.watermark.alignment.max-drift", -1);
  const intervalMs = Math.max(1, options.duration("scan.watermark.alignment.update-interval", 1000));
  if ((group === null) !== driftMsMax < 0)
    options.problem("'scan.watermark.alignment.group' and 'scan.watermark.alignment.max-drift' need each other");
  const advancesWhenIdle = options.boolean(idleAdvanceOption);
  return {
    idleTimeoutMs: idleTimeoutMs < 0 ? null : idleTimeoutMs,
    advancesWhenIdle: options.text(idleAdvanceOption) === null ? null : advancesWhenIdle,
    alignment: group === null ? null : { group, driftMsMax, intervalMs },
  };
}
