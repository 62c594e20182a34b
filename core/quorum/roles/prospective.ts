// A voter that asks the others whether they would vote for it before it begins an epoch (KIP-996), so that a voter that was cut off does not disturb
// a working quorum. Writes nothing to disk.

import type { ReplicaKey } from "../base/replicated-log.ts";
import type { QuorumCore } from "../quorum-core.ts";
import { Ballot } from "./ballot.ts";
import { type LeaderPlace, QuorumRole } from "./role.ts";

export class Prospective extends QuorumRole {
  readonly name = "prospective";
  private readonly knownLeaderId: number;
  private place: LeaderPlace | null;

  /** `leaderId` and `place`: the leader of this epoch, as far as it is known. If this node would not win an election, it follows that leader again. */
  constructor(core: QuorumCore, leaderId: number, place: LeaderPlace | null) {
    super(core);
    this.knownLeaderId = leaderId;
    this.place = place;
  }

  override get leaderId(): number {
    return this.knownLeaderId;
  }

  override get leaderPlace(): LeaderPlace | null {
    return this.place;
  }

  /** Called when the address of this epoch's leader is learned. If the leader or its address was unknown until now, this node follows the leader at once. */
  onLeaderPlace(place: LeaderPlace): void {
    if (this.knownLeaderId < 0 || this.place === null) this.core.toFollower(this.core.epoch, place);
    else this.place = place;
  }

  begin(): void {
    const { core } = this;
    this.after(core.electionTimeoutMs(), () => {
      if (!ballot.stopWaiting()) this.giveUp();
    });
    const ballot = new Ballot({
      core,
      role: this,
      isPre: true,
      // Two voters with empty disks must not begin a new cluster while a third one has the old cluster's log.
      needsAll: core.emptyVoter !== null && core.logEnd.endOffset === 0,
      retryLater: (callback) => void this.after(core.settings.retryBackoffMs, callback),
      onWon: () => (core.supports(core.logEnd) ? core.toCandidate() : this.giveUp()),
      onLost: () => this.giveUp(),
    });
    ballot.begin();
  }

  private giveUp(): void {
    const { core, place } = this;
    if (place !== null) core.toFollower(core.epoch, place);
    else core.toUnattached(core.epoch, this.knownLeaderId);
  }

  grantsVote(candidate: ReplicaKey, isUpToDate: boolean, isPre: boolean): boolean {
    if (isPre) return isUpToDate;
    const voted = this.core.hasVotedFor(candidate);
    if (voted !== null) return voted;
    return this.knownLeaderId < 0 && isUpToDate;
  }
}
