// The replicas of a partition from its leader's view: which are in sync, which records are committed, and which change of the in-sync replicas (ISR) to request
// from the controller. It gets fetches, metadata and responses, and returns what to do; it sends nothing itself.
//
//   committed → expanding: a follower that may join has caught up          committed → shrinking: a member has lagged for too long
//   expanding, shrinking → committed: the controller's answer, or metadata of this epoch, or a new epoch
//
// Until the controller has answered, the leader does not know whether the requested change is in force. The high watermark then depends on the larger of the
// two sets (the maximal ISR), so that every replica that the controller may elect has all acknowledged records. Only one change is requested at a time.
import { ErrorCode } from "../protocol/index.ts";
import { brokerEpochNone, type FollowerFetch, FollowerState } from "./follower-state.ts";

/** What a partition's leader needs to know from the metadata about the brokers that hold replicas. */
export interface ReplicaMembership {
  isFenced(brokerId: number): boolean;
  /** Whether the broker is in controlled shutdown. It cannot join the ISR then. */
  isLeaving(brokerId: number): boolean;
  /** The epoch of the broker's current registration; null if it is not registered or is fenced. */
  brokerEpochOf(brokerId: number): number | null;
}

export interface LeaderAssignment {
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

export interface IsrMember {
  readonly brokerId: number;
  /** The broker's epoch; -1 if unknown: the controller then does not check it. */
  readonly brokerEpoch: number;
}

/** A change of the ISR to request with AlterPartition. Each request has its own object, so that late responses to earlier ones are recognised. */
export interface IsrChange {
  readonly kind: "expand" | "shrink";
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly isr: readonly IsrMember[];
}

export interface IsrAnswer {
  readonly errorCode: number;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly isr: readonly number[];
}

/**
 * What a response to AlterPartition means for the leader. "changed": the ISR or the maximal ISR may have changed. "again": the leader must send the same
 * request again. "settled": there is nothing to do.
 */
export type IsrAnswerVerdict = "changed" | "again" | "settled";

/**
 * "taken": the fetch is accepted. "unknown": the local metadata does not have this replica. "stale": the fetch came from an earlier incarnation of the broker.
 */
export type FollowerFetchVerdict = "taken" | "unknown" | "stale";

export interface LeaderReplicasOptions {
  readonly localId: number;
  readonly membership: ReplicaMembership;
  /** replica.lag.time.max.ms: how long an in-sync replica may lag. The setting can change at any time. */
  readonly lagMsMax: () => number;
  readonly localBrokerEpoch: () => number;
}

export class LeaderReplicas {
  isr: readonly number[] = [];
  /** The present in-sync replicas and, while a request to add a replica is pending, that replica too. */
  maximalIsr: readonly number[] = [];
  leaderEpoch = -1;
  partitionEpoch = -1;
  private readonly options: LeaderReplicasOptions;
  /** All replicas except the local one. */
  private followers: FollowerState[] = [];
  private isrChange: IsrChange | null = null;
  /**
   * The log end offset at the start of this leader's epoch. A follower that has not reached it may still have records of an earlier leader, and cannot join the
   * ISR.
   */
  private epochStartOffset = 0;

  constructor(options: LeaderReplicasOptions) {
    this.options = options;
  }

  get isChanging(): boolean {
    return this.isrChange !== null;
  }

  follower(brokerId: number): FollowerState | null {
    for (const follower of this.followers) if (follower.brokerId === brokerId) return follower;
    return null;
  }

  allFollowers(): readonly FollowerState[] {
    return this.followers;
  }

  /** In-sync replicas that have not fetched in this leader epoch yet. They hold back the high watermark. */
  unseenMembers(): number[] {
    const unseen = this.followers.filter(({ fetchCount }) => fetchCount === 0);
    return unseen.map(({ brokerId }) => brokerId).filter((id) => this.isr.includes(id));
  }

  /**
   * Whether at least one follower was caught up with this leader at `timeMs` or later; true if there are no followers. If no follower was, another leader may
   * have been elected without the knowledge of this one.
   */
  isFollowedSince(timeMs: number): boolean {
    return this.followers.length === 0 || this.followers.some(({ lastCaughtUpMs }) => lastCaughtUpMs >= timeMs);
  }

  // --- metadata ----------------------------------------------------------------------------------

  /** Call this when this broker leads the partition in a new epoch. */
  begin(
    assignment: LeaderAssignment,
    options: { epochStartOffset: number; isNewLeader: boolean; nowMs: number },
  ): void {
    const { epochStartOffset, isNewLeader, nowMs } = options;
    this.takeOver(assignment);
    this.epochStartOffset = epochStartOffset;
    for (const follower of this.followers) {
      const isInSync = assignment.isr.includes(follower.brokerId);
      follower.begin({ isNewLeader, isInSync, leaderEndOffset: epochStartOffset, nowMs });
    }
  }

  /**
   * Applies new metadata of the current leader epoch. Returns false if the metadata is ignored. That is the case if the leader already has newer state from a
   * response of the controller. It is also the case if the metadata has nothing newer and a change of the ISR is still pending.
   */
  update(assignment: LeaderAssignment): boolean {
    if (assignment.partitionEpoch < this.partitionEpoch) return false;
    if (assignment.partitionEpoch === this.partitionEpoch && this.isrChange !== null) return false;
    this.takeOver(assignment);
    return true;
  }

  private takeOver({ isr, leaderEpoch, partitionEpoch, replicas }: LeaderAssignment): void {
    const { localId } = this.options;
    this.followers = replicas.filter((id) => id !== localId).map((id) => this.follower(id) ?? new FollowerState(id));
    this.leaderEpoch = leaderEpoch;
    this.partitionEpoch = partitionEpoch;
    this.settle(isr);
  }

  private settle(isr: readonly number[]): void {
    this.isrChange = null;
    this.isr = isr;
    this.maximalIsr = isr;
  }

  // --- fetches -----------------------------------------------------------------------------------

  onFetch(brokerId: number, fetch: FollowerFetch): FollowerFetchVerdict {
    const follower = this.follower(brokerId);
    if (follower === null) return "unknown";
    const known = this.options.membership.brokerEpochOf(brokerId);
    // A fetch from an earlier incarnation of the broker does not count: the current incarnation may have lost records that the earlier one had (KIP-903).
    if (fetch.brokerEpoch !== brokerEpochNone && known !== null && known > fetch.brokerEpoch) return "stale";
    follower.onFetch(fetch);
    return "taken";
  }

  /**
   * The offset below which every in-sync replica has all records. Replicas that a requested change would add to the ISR or remove from it count as in-sync
   * here. A follower that has nearly caught up and may join the ISR counts too. Otherwise a leader that is the only in-sync replica would commit each new
   * record at once, and the follower might never reach the end of the committed records.
   */
  committedOffset(leaderEndOffset: number, nowMs: number): number {
    let committed = leaderEndOffset;
    for (const follower of this.followers) {
      if (follower.logEndOffset >= committed) continue;
      if (this.maximalIsr.includes(follower.brokerId) || this.isJoining(follower, leaderEndOffset, nowMs))
        committed = follower.logEndOffset;
    }
    return committed;
  }

  private isJoining(follower: FollowerState, leaderEndOffset: number, nowMs: number): boolean {
    return follower.isCaughtUp(leaderEndOffset, nowMs, this.options.lagMsMax()) && this.isEligible(follower);
  }

  /** The lowest log start offset of the leader and its registered followers. DeleteRecords waits for it to rise. */
  lowWatermark(leaderStartOffset: number): number {
    const { membership } = this.options;
    let low = leaderStartOffset;
    for (const { brokerId, logStartOffset } of this.followers)
      if (membership.brokerEpochOf(brokerId) !== null) low = Math.min(low, logStartOffset);
    return low;
  }

  // --- the in-sync replicas ----------------------------------------------------------------------

  /** Whether the follower may join the ISR (KIP-841, KIP-903): it is neither fenced nor shutting down, and its fetches are from its current incarnation. */
  private isEligible({ brokerEpoch, brokerId }: FollowerState): boolean {
    const { membership } = this.options;
    if (membership.isFenced(brokerId) || membership.isLeaving(brokerId)) return false;
    const known = membership.brokerEpochOf(brokerId);
    return brokerEpoch !== null && known !== null && (brokerEpoch === brokerEpochNone || brokerEpoch === known);
  }

  /** Returns the change that adds this follower to the ISR; null if it cannot be added now. The change is pending until the controller has answered. */
  expansionOfIsr(brokerId: number, highWatermark: number): IsrChange | null {
    if (this.isrChange !== null || this.isr.includes(brokerId)) return null;
    const follower = this.follower(brokerId);
    if (follower === null || !this.isEligible(follower)) return null;
    if (follower.logEndOffset < highWatermark || follower.logEndOffset < this.epochStartOffset) return null;
    const isr = [...this.isr, brokerId];
    this.isrChange = this.newIsrChange("expand", isr);
    this.maximalIsr = isr;
    return this.isrChange;
  }

  /** Returns the change that removes lagging members from the ISR; null if there are none. */
  shrinkageOfIsr(leaderEndOffset: number, nowMs: number): IsrChange | null {
    if (this.isrChange !== null) return null;
    const lagMsMax = this.options.lagMsMax();
    const isr = this.isr.filter((id) => {
      if (id === this.options.localId) return true;
      return this.follower(id)?.isCaughtUp(leaderEndOffset, nowMs, lagMsMax) ?? false;
    });
    if (isr.length === this.isr.length) return null;
    this.isrChange = this.newIsrChange("shrink", isr);
    return this.isrChange;
  }

  private newIsrChange(kind: IsrChange["kind"], isr: readonly number[]): IsrChange {
    const { leaderEpoch, options, partitionEpoch } = this;
    const members = isr.map((brokerId) => ({
      brokerId,
      brokerEpoch:
        brokerId === options.localId
          ? options.localBrokerEpoch()
          : (this.follower(brokerId)?.brokerEpoch ?? brokerEpochNone),
    }));
    return { kind, leaderEpoch, partitionEpoch, isr: members };
  }

  isPending(isrChange: IsrChange): boolean {
    return this.isrChange === isrChange;
  }

  /** Handles the controller's response to the request for `isrChange`. Returns what the leader has to do next. */
  onAnswer(isrChange: IsrChange, answer: IsrAnswer): IsrAnswerVerdict {
    if (this.isrChange !== isrChange) return "settled";
    switch (answer.errorCode) {
      case ErrorCode.NONE:
        return this.onGranted(answer);
      // The controller has refused the request and changed nothing, so the previous ISR is still valid. The next fetch or the next regular check may request a
      // change again.
      case ErrorCode.OPERATION_NOT_ATTEMPTED:
      case ErrorCode.INELIGIBLE_REPLICA:
        this.settle(this.isr);
        return "changed";
      // The controller has newer metadata of this partition, which this leader has not received yet. Until it has, the request for the new ISR stays pending
      // and the maximal ISR stays in force.
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      case ErrorCode.UNKNOWN_TOPIC_ID:
      case ErrorCode.FENCED_LEADER_EPOCH:
      case ErrorCode.INVALID_UPDATE_VERSION:
      case ErrorCode.INVALID_REQUEST:
      case ErrorCode.NEW_LEADER_ELECTED:
        return "settled";
      default:
        return "again";
    }
  }

  private onGranted({ isr, leaderEpoch, partitionEpoch }: IsrAnswer): IsrAnswerVerdict {
    if (leaderEpoch !== this.leaderEpoch || partitionEpoch < this.partitionEpoch) return "settled";
    this.partitionEpoch = partitionEpoch;
    this.settle(isr);
    return "changed";
  }
}
