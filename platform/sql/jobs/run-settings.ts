// What the runs of a job take from its settings.
import type { Checkpoints } from "./checkpoints.ts";
import type { JobSettings } from "./job-settings.ts";

export function aheadMsMaxOf({ aheadMsMax = 0, isAheadSet, isBatch }: JobSettings, stored: Checkpoints): number {
  return isBatch !== true && (isAheadSet === true || stored.limitsWatermarks) ? aheadMsMax : 0;
}

/** Which of the defaults of earlier releases the job keeps. */
export const oldDefaultsOf = (stored: Checkpoints) => ({
  hasOldDefaults: stored.hasOldDefaults,
  advancesIdleWindows: !stored.hasDefaultsOf("0.6"),
});

export const runSettingsOf = (settings: JobSettings) => ({
  checkpointIntervalMs: settings.checkpointIntervalMs,
  hasDefaultInterval: settings.hasDefaultInterval === true,
  isBatch: settings.isBatch === true,
  idleTimeoutMs: settings.idleTimeoutMs,
  stateRecordsMax: settings.stateRecordsMax,
  stateBytesMax: settings.stateBytesMax,
  isStateOnDisk: settings.isStateOnDisk === true,
});
