// Corrects a running log's producers when the holes that a recovery has crossed are repaired, given up or deleted.
import { halfSwapped } from "../append/segment-swap.ts";
import type { LogState } from "../log-state.ts";

/** No append may be queued. If the disk fails, the directory goes offline, and the next start does this. */
export function replayBlindSpot(state: LogState): void {
  const { damage, logStartOffset, snapshots } = state;
  if (damage.blindSpot === null) return;
  try {
    // Their open transactions may have ended in a deleted hole. A start does not use these snapshots either.
    for (const offset of snapshots.filter((one) => one < logStartOffset)) state.removeSnapshot(offset);
    state.clearBlindSpot();
  } catch (error) {
    throw halfSwapped(state, error);
  }
  damage.publish();
}
