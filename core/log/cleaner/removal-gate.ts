// Decides whether one pass of compaction may remove a tombstone or a transaction marker whose delete horizon has passed.
// Another replica may still have the records that it cancels, and pass them on to a third. So it stays until every
// replica has compacted these records away. docs/decisions/0067-compaction-waits-for-every-replica.md has the reasons.

/** The state of a log at the beginning of a pass. */
export interface PassStart {
  /** The log was compacted below this offset. */
  readonly cleanedOffset: number;
  readonly nowMs: number;
}

/** What a pass has kept only because other replicas had not compacted far enough. */
export interface HeldRemovals {
  /** The first tombstone or marker that was not below the removal floor; infinity if there was none. */
  readonly firstOffset: number;
  /** The oldest pass whose markers wait for the other replicas to compact as far as this one had; null if none do. */
  readonly markersOf: PassStart | null;
}

/** Whether another pass would remove some of what was held, now that all other replicas are compacted below `floor`. */
export function isReleased(held: HeldRemovals | null, floor: number): boolean {
  if (held === null) return false;
  return floor > held.firstOffset || (held.markersOf !== null && floor >= held.markersOf.cleanedOffset);
}

export class RemovalGate {
  /** The offset behind the last tombstone or marker that was released because of other replicas' reports. */
  releasedEndOffset = 0;
  /** The same, also if there were no other replicas. */
  private neededFloor = 0;
  private readonly floor: number;
  /** Markers with a later delete horizon stay. */
  private readonly markerHorizonMsMax: number;
  private readonly waitingPass: PassStart;
  private firstHeldOffset = Number.POSITIVE_INFINITY;
  private isMarkerHeld = false;

  /** `floor`: all other replicas are compacted below this offset. `before`: what the previous pass has held. */
  constructor(floor: number, start: PassStart, before: HeldRemovals | null) {
    this.floor = floor;
    // A marker gets its horizon when its records are gone from this log. The records that replaced them may be anywhere
    // in what was compacted by then, so the other replicas must have come as far. In a busy log they may never catch up
    // with the latest pass, which is why an earlier one is remembered until they have reached it.
    const earlier = before?.markersOf ?? null;
    const reached = [start, earlier].find((pass) => pass !== null && floor >= pass.cleanedOffset);
    this.markerHorizonMsMax = reached?.nowMs ?? Number.NEGATIVE_INFINITY;
    this.waitingPass = reached === undefined ? (earlier ?? start) : start;
  }

  /** What this pass has held so far; null if nothing. */
  get held(): HeldRemovals | null {
    if (!this.isMarkerHeld && this.firstHeldOffset === Number.POSITIVE_INFINITY) return null;
    return { firstOffset: this.firstHeldOffset, markersOf: this.isMarkerHeld ? this.waitingPass : null };
  }

  releasesTombstone(offset: number): boolean {
    if (!this.isBelowFloor(offset)) return false;
    this.noteReleased(offset);
    return true;
  }

  releasesMarker(offset: number, horizonMs: number): boolean {
    if (!this.isBelowFloor(offset)) return false;
    if (horizonMs <= this.markerHorizonMsMax) {
      this.noteReleased(offset);
      return true;
    }
    this.isMarkerHeld = true;
    return false;
  }

  /** Whether this floor would have held something that was released. */
  exceeds(floor: number): boolean {
    return this.neededFloor > floor;
  }

  private noteReleased(offset: number): void {
    this.neededFloor = Math.max(this.neededFloor, offset + 1);
    if (Number.isFinite(this.floor)) this.releasedEndOffset = Math.max(this.releasedEndOffset, offset + 1);
  }

  private isBelowFloor(offset: number): boolean {
    if (offset < this.floor) return true;
    this.firstHeldOffset = Math.min(this.firstHeldOffset, offset);
    return false;
  }
}
