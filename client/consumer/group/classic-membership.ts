// What a consumer in a classic group does with its partitions when the group rebalances. `ClassicSession` sends the requests to join and to sync, and
// `GroupSession` sets the positions in the partitions.
//
// The member joins only when the program asks for messages. Until then, the program keeps the partitions that it is working on.
import { readConsumerAssignment, writeConsumerSubscription } from "@blumfeld/core/protocol";
import type { KafkaError } from "../../base/errors.ts";
import type { TopicPartitionInput } from "../../base/records.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import { ClassicSession, type GroupProtocol, type GroupRole, type JoinAnswer } from "../../group/classic-session.ts";
import { divide, partitionsByTopic } from "./divide.ts";
import type { GroupMetadata } from "./group-offsets.ts";
import {
  closedReason,
  type GroupMembership,
  type MembershipOwner,
  PollWatch,
  type RebalanceEvent,
  tooSlowReason,
  without,
} from "./membership.ts";
import type { ResolvedGroupOptions } from "./options.ts";

const revokedReason = "this member gave up partitions that were assigned to other members";

export class ClassicMembership implements GroupMembership, GroupRole {
  readonly watch: PollWatch;
  readonly #cluster: ClusterClient;
  readonly #options: ResolvedGroupOptions;
  readonly #owner: MembershipOwner;
  readonly #session: ClassicSession;
  /** The member's partitions when the rebalance began; null: no rebalance is in progress. */
  #before: readonly TopicPartitionInput[] | null = null;
  #wasLost = false;
  /**
   * The partitions that this member got in the last rebalance. Eager sticky assignors need them: the member has given them up before it joins again, but still
   * sends them to the leader.
   */
  #assigned: readonly TopicPartitionInput[] = [];
  #generationAssigned = -1;
  /**
   * The members of the last generation if this member was its leader; otherwise null. The next RebalanceEvent says which members have joined or left since
   * then.
   */
  #membersBefore: readonly string[] | null = null;

  constructor(cluster: ClusterClient, options: ResolvedGroupOptions, owner: MembershipOwner) {
    this.#cluster = cluster;
    this.#options = options;
    this.#owner = owner;
    this.watch = new PollWatch(cluster.context.clock);
    const rebalanceTimeoutMs = options.pollIntervalMsMax;
    this.#session = new ClassicSession(cluster, { ...options, protocolType: "consumer", rebalanceTimeoutMs }, this);
  }

  /** Whether the member has to join before messages are handed out. */
  get needsWork(): boolean {
    return this.#session.needsWork;
  }

  get isLost(): boolean {
    return this.#session.isLost;
  }

  get isExchanging(): boolean {
    return this.#session.isExchanging;
  }

  get committer(): GroupMetadata {
    return this.#session.metadata;
  }

  rejoin(reason: string): void {
    this.#session.rejoin(reason);
  }

  ensureStable(): Promise<void> {
    return this.#session.ensureStable();
  }

  onRefusedCommit(error: KafkaError): void {
    this.#session.onRefused(error);
  }

  leave(): Promise<void> {
    return this.#session.leave(closedReason);
  }

  get holdsWork(): boolean {
    return this.#owner.owned().length > 0;
  }

  async release(isLost: boolean): Promise<void> {
    const owned = this.#owner.owned();
    this.#before ??= owned;
    if (isLost) {
      this.#wasLost = true;
      this.#assigned = [];
      await this.#owner.revoke(owned, true);
      return;
    }
    const isCooperative = this.#options.assignors.every(({ protocol }) => protocol === "cooperative");
    if (!isCooperative && owned.length > 0) await this.#owner.revoke(owned, false);
  }

  async protocols(): Promise<GroupProtocol[]> {
    const topics = await this.#owner.topics();
    const { generation: generationId } = this.#session;
    const ownedPartitions = partitionsByTopic(this.#owner.owned());
    const state = { topics, assigned: this.#assigned, generation: this.#generationAssigned };
    return this.#options.assignors.map((assignor) => {
      const userData = assignor.userData?.(state) ?? null;
      const metadata = writeConsumerSubscription({ topics, ownedPartitions, generationId, userData });
      return { name: assignor.name, metadata };
    });
  }

  assign(joined: JoinAnswer): Promise<{ memberId: string; assignment: Buffer }[]> {
    return divide(this.#cluster, this.#options.assignors, joined);
  }

  /**
   * Applies the new assignment: first gives up the partitions that are no longer assigned, then takes the new ones. If any were given up, the group has to
   * rebalance again, so that they get a new owner.
   */
  async take(joined: JoinAnswer, assignment: Buffer, reason: string): Promise<void> {
    const assigned = readConsumerAssignment(assignment).assignedPartitions.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    );
    const owned = this.#owner.owned();
    const revoked = without(owned, assigned);
    const added = without(assigned, owned);
    this.#assigned = assigned;
    this.#generationAssigned = joined.generationId;
    if (revoked.length > 0) {
      await this.#owner.revoke(revoked, false);
      if (!this.#session.isLost) this.#session.rejoin(revokedReason);
    }
    // If this member was removed from the group while its handlers were finishing, the partitions in this assignment belong to another member by now.
    if (this.#session.isLost) return;
    await this.#owner.take(added);
    this.#notify(joined, reason);
  }

  /**
   * Returns a reason if this member has to leave the group for now, because the program no longer asks for messages and others should get its partitions. Null:
   * it can stay.
   */
  idleReason(): string | null {
    return this.watch.isLate(this.#options.pollIntervalMsMax) ? tooSlowReason : null;
  }

  lost(): void {
    this.#owner.wake();
  }

  wake(): void {
    this.#owner.wake();
  }

  #notify(joined: JoinAnswer, reason: string): void {
    const before = this.#before ?? [];
    const owned = this.#owner.owned();
    this.#owner.rebalanced({
      reason,
      protocol: "classic",
      memberId: joined.memberId,
      generation: joined.generationId,
      assignor: joined.protocolName,
      leaderId: joined.leader,
      owned,
      assigned: without(owned, before),
      revoked: without(before, owned),
      isLost: this.#wasLost,
      members: this.#membersMoved(joined),
    });
    this.#before = null;
    this.#wasLost = false;
  }

  #membersMoved(joined: JoinAnswer): RebalanceEvent["members"] {
    const isLeader = joined.leader === joined.memberId && !joined.skipAssignment;
    const all = isLeader ? joined.members.map(({ memberId }) => memberId) : null;
    const before = this.#membersBefore;
    this.#membersBefore = all;
    if (all === null) return null;
    return {
      all,
      joined: before === null ? [] : all.filter((member) => !before.includes(member)),
      left: before === null ? [] : before.filter((member) => !all.includes(member)),
    };
  }
}
