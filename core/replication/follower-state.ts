// What a leader learns about one follower from the follower's fetches: how far the follower's log reaches, and when the follower was last caught up. The caller
// passes in the time.

/** The fetch offset of a follower that has not fetched from this leader yet. */
const followerOffsetNone = -1;
/** The broker epoch of a follower that did not send one, because its fetch has a version below 15 or comes from a tool. */
export const brokerEpochNone = -1;

export interface FollowerFetch {
  /** The next offset that the follower needs. The follower has all records below this offset. */
  readonly fetchOffset: number;
  readonly logStartOffset: number;
  /** The follower's broker epoch; -1 if the fetch request does not contain it. */
  readonly brokerEpoch: number;
  readonly nowMs: number;
  /** The leader's log end offset at the time of the fetch. */
  readonly leaderEndOffset: number;
}

export class FollowerState {
  readonly brokerId: number;
  logEndOffset = followerOffsetNone;
  logStartOffset = followerOffsetNone;
  /** The broker epoch in the follower's last fetch (KIP-903); null until its first fetch from this leader. */
  brokerEpoch: number | null = null;
  lastCaughtUpMs = Number.NEGATIVE_INFINITY;
  /** In this leader epoch. */
  fetchCount = 0;
  lastFetchMs = Number.NEGATIVE_INFINITY;
  private lastFetchLeaderEndOffset = followerOffsetNone;

  constructor(brokerId: number) {
    this.brokerId = brokerId;
  }

  /**
   * Begins a new leader epoch. A new leader knows nothing about its followers; a broker that was already the leader keeps what it knows. In-sync followers have
   * the whole replica.lag.time.max.ms to show that they are still in sync.
   */
  begin(options: { isNewLeader: boolean; isInSync: boolean; leaderEndOffset: number; nowMs: number }): void {
    const { isInSync, isNewLeader, leaderEndOffset, nowMs } = options;
    this.lastCaughtUpMs = isInSync ? nowMs : Number.NEGATIVE_INFINITY;
    this.fetchCount = 0;
    if (isNewLeader) {
      this.logEndOffset = followerOffsetNone;
      this.logStartOffset = followerOffsetNone;
      this.brokerEpoch = null;
      this.lastFetchMs = Number.NEGATIVE_INFINITY;
      this.lastFetchLeaderEndOffset = followerOffsetNone;
      return;
    }
    this.lastFetchLeaderEndOffset = leaderEndOffset;
    this.lastFetchMs = isInSync ? nowMs : Number.NEGATIVE_INFINITY;
  }

  /**
   * Updates what is known of the follower after a fetch. If the follower has reached the leader's log end, it is caught up now. Under constant load it never
   * gets that far, though it is in sync. So if it has reached the log end that the leader had at the follower's *previous* fetch, it counts as caught up at the
   * time of that fetch.
   */
  onFetch({ brokerEpoch, fetchOffset, leaderEndOffset, logStartOffset, nowMs }: FollowerFetch): void {
    if (fetchOffset >= leaderEndOffset) this.lastCaughtUpMs = Math.max(this.lastCaughtUpMs, nowMs);
    else if (fetchOffset >= this.lastFetchLeaderEndOffset)
      this.lastCaughtUpMs = Math.max(this.lastCaughtUpMs, this.lastFetchMs);
    this.logEndOffset = fetchOffset;
    this.logStartOffset = logStartOffset;
    this.lastFetchLeaderEndOffset = Math.max(leaderEndOffset, this.lastFetchLeaderEndOffset);
    this.lastFetchMs = nowMs;
    this.brokerEpoch = brokerEpoch;
    this.fetchCount++;
  }

  /** Whether the follower is at the leader's log end, or was caught up at some time in the last `lagMsMax` milliseconds. */
  isCaughtUp(leaderEndOffset: number, nowMs: number, lagMsMax: number): boolean {
    return this.logEndOffset === leaderEndOffset || nowMs - this.lastCaughtUpMs <= lagMsMax;
  }
}
