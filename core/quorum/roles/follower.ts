// A node that replicates its leader's log. If the leader does not answer within the fetch timeout, a voter starts an election, and an observer asks
// other nodes who leads.
import type { TimerHandle } from "../../base/index.ts";
import type { ReplicaKey } from "../base/replicated-log.ts";
import type { QuorumCore } from "../quorum-core.ts";
import { type LeaderPlace, QuorumRole } from "./role.ts";
import { VoterUpdater } from "./voter-updater.ts";

/** All followers see their leader die at the same moment. They stand this far apart, so that they do not split the vote. */
const standingStepMs = 150;

export class Follower extends QuorumRole {
  readonly name = "follower";
  private place: LeaderPlace;
  private fetchTimer: TimerHandle | null = null;
  private electionTimer: TimerHandle | null = null;
  /**
   * Whether the leader has answered a fetch of this node. Before that, this node does not know that the leader is alive, so it grants pre-votes to other
   * candidates (KIP-996).
   */
  hasFetched = false;
  /** Whether the leader has failed to answer in time. An observer then also asks other nodes who leads. */
  isLeaderSilent = false;
  /** Whether the leader's port has refused within the last fetch timeout, so that an election is about to end. */
  isLeaderGone = false;

  constructor(core: QuorumCore, place: LeaderPlace) {
    super(core);
    this.place = place;
  }

  override get leaderId(): number {
    return this.place.id;
  }

  override get leaderPlace(): LeaderPlace {
    return this.place;
  }

  begin(): void {
    const { core } = this;
    core.electionTries = 0;
    this.awaitLeader();
    core.fetcher.kick();
    new VoterUpdater(core, this, (delayMs, callback) => this.after(delayMs, callback)).begin();
  }

  /**
   * Called when this node learns an address of the leader from another node. Uses it only if the leader does not answer at the current address. The fetch
   * timeout continues, because the leader has not answered yet.
   */
  onLeaderPlace(place: LeaderPlace): void {
    if (this.isLeaderSilent || this.core.fetcher.hasFailed) this.place = place;
  }

  /** Called when the leader has answered. The fetch timeout then starts again. */
  onFetched(): void {
    this.hasFetched = true;
    this.core.guard.onLeader();
    this.core.lastFollowed = { leaderId: this.place.id, heardMs: this.core.options.clock.monotonicMs() };
    this.isLeaderSilent = false;
    this.isLeaderGone = false;
    // If the leader has resigned and there is no new leader yet, the election that is already scheduled is not postponed.
    if (this.electionTimer === null) this.awaitLeader();
  }

  /**
   * Called when the leader's port refuses a connection. If it has answered before, its process is gone, and nobody waits
   * for the fetch timeout. If only this node thinks so, it loses the pre-vote.
   */
  onLeaderRefused(): void {
    const { core, leaderId } = this;
    if (!this.hasFetched || this.isLeaderSilent) return;
    this.isLeaderSilent = true;
    this.isLeaderGone = true;
    core.lastFollowed = { leaderId, heardMs: core.lastFollowed!.heardMs, isGone: true };
    const rank = core.voters.filter(({ id }) => id !== leaderId && id < core.nodeId).length;
    if (core.mayStand) this.electionTimer ??= this.after(rank * standingStepMs, () => core.toProspective());
  }

  private awaitLeader(): void {
    this.fetchTimer?.cancel();
    this.fetchTimer = this.after(this.core.settings.fetchTimeoutMs, () => {
      if (this.core.mayStand) {
        this.core.toProspective();
        return;
      }
      this.isLeaderSilent = true;
      this.isLeaderGone = false;
      this.awaitLeader();
      this.core.fetcher.kick();
    });
  }

  /**
   * Called when the leader resigns. `rank`: this node's place in the leader's list of candidates, or -1 if it is not in the list. The first candidate, which
   * has most of the log, starts its election at once; the others start later, in the order of the list.
   */
  onLeaderResigned(rank: number, candidateCount: number): void {
    const { core } = this;
    if (!core.mayStand) return;
    this.electionTimer?.cancel();
    const delayMs = rank === 0 ? 0 : core.rankedBackoffMs(rank < 0 ? candidateCount : rank, candidateCount + 1);
    this.electionTimer = this.after(delayMs, () => core.toProspective());
  }

  grantsVote(candidate: ReplicaKey, isUpToDate: boolean, isPre: boolean): boolean {
    // Pre-votes are granted as in KIP-996, with one addition: a node whose leader is silent grants them too. According to KIP-996, it would first have to start
    // an election itself. But a node that does not know yet that it is a voter never does that, and so would never grant a pre-vote.
    if (isPre) return isUpToDate && (!this.hasFetched || this.isLeaderSilent);
    return this.core.hasVotedFor(candidate) ?? false;
  }
}
