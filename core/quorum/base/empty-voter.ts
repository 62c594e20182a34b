// A voter of a static quorum that starts with an empty log may have lost its disk, and with it records that were
// committed with its help. Its vote could then elect a voter that lacks them. So until it has copied a leader's log, it
// supports only the best of all voters' logs. Voters without a leader tell it their logs in their pre-votes.
// The same holds for any voter whose start has found records or its vote missing.
import type { Clock, Logger } from "../../base/index.ts";
import type { SnapshotId } from "./metadata-quorum.ts";

export interface EmptyVoterParts {
  /** Null if the node has lost the list of voters too. It can then compare nothing, and only a wait of 0 lets it vote. */
  readonly otherVoterIds: readonly number[] | null;
  /** How long to wait for the logs of absent voters; -1 means no limit. */
  readonly waitMs: number;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Pick<Logger, "warn">;
}

/** Whether a log that ends at `one` has everything that a majority can have committed in a log that ends at `other`. */
export function isUpToDate(one: SnapshotId, other: SnapshotId): boolean {
  return one.epoch > other.epoch || (one.epoch === other.epoch && one.endOffset >= other.endOffset);
}

export class EmptyVoter {
  private readonly parts: EmptyVoterParts;
  private readonly logEnds = new Map<number, SnapshotId>();
  private waitingSinceMs: number | null = null;
  private isOver = false;
  private hasDeclined = false;

  constructor(parts: EmptyVoterParts) {
    this.parts = parts;
  }

  onVoteRequest(voterId: number, logEnd: SnapshotId): void {
    if (this.parts.otherVoterIds?.includes(voterId)) this.logEnds.set(voterId, logEnd);
  }

  /** Whether this voter may help to elect a node, also itself, whose log ends there. */
  supports(logEnd: SnapshotId): boolean {
    const known = [...this.logEnds.values()];
    const isNewCluster = [logEnd, ...known].every(({ endOffset }) => endOffset === 0);
    // Most voters may have lost their disks, which looks the same. Only a wait without a limit covers that too.
    if (this.isOver || (isNewCluster && this.parts.waitMs >= 0)) return true;
    if (this.parts.otherVoterIds === null) return this.votesBlindly();
    const absent = this.parts.otherVoterIds.filter((id) => !this.logEnds.has(id));
    if (absent.length === 0 && known.every((other) => isUpToDate(logEnd, other))) return true;
    return this.hasWaited(absent);
  }

  private votesBlindly(): boolean {
    const { logger, waitMs } = this.parts;
    if (waitMs === 0) return this.hasWaited([]);
    if (!this.hasDeclined)
      logger.warn(
        {},
        "this controller has lost its metadata, so it votes only when it has caught up with a leader; start the other " +
          "controllers. If too few have their metadata, run `blum cluster recover`, or restart this one with " +
          "blumfeld.quorum.empty.voter.wait.ms=0, which may lose the latest changes",
      );
    this.hasDeclined = true;
    return false;
  }

  private hasWaited(absent: readonly number[]): boolean {
    const { clock, logger, waitMs } = this.parts;
    if (this.waitingSinceMs === null) {
      this.waitingSinceMs = clock.monotonicMs();
      logger.warn(
        { absent, waitMs },
        "this controller has an empty or damaged disk, so it votes only when it has compared the metadata logs of all other " +
          "controllers; start those that are absent",
      );
    }
    this.isOver = waitMs >= 0 && clock.monotonicMs() - this.waitingSinceMs >= waitMs;
    if (this.isOver)
      logger.warn(
        { absent },
        "blumfeld.quorum.empty.voter.wait.ms is over, and this controller votes again; changes of the metadata that " +
          "only the absent controllers have may be lost",
      );
    return this.isOver;
  }
}
