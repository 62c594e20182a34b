// A consumer of the new protocol (KIP-848), as the coordinator sees it: it sends heartbeats, gives up revoked partitions at once or a little later, reports
// those that it still has, and takes the ones it is assigned. Responses may be lost.

import type { Uuid } from "@blumfeld/core/base";
import { ConsumerGroup, type ConsumerJoin } from "@blumfeld/core/coordinator";
import { type ConsumerGroupHeartbeatResponseInit, ErrorCode } from "@blumfeld/core/protocol";
import { rebalanceTimeoutMs } from "./classic-member.ts";
import type { RevokingMember } from "./stuck-revocation.ts";
import { client, groupId, type World } from "./world.ts";

const joinEpoch = 0;
const leaveEpoch = -1;
const staticLeaveEpoch = -2;

export class ConsumerMember implements RevokingMember {
  readonly name: string;
  isPaused = false;
  isStuck = false;
  isGone = false;
  owned: ReadonlySet<string> = new Set();
  readonly positions = new Map<string, number>();
  readonly instanceId: string | null;
  topics: readonly string[];
  private readonly world: World;
  private readonly regex: string | null;
  private epoch = joinEpoch;
  /** The assignment that the member has not applied yet; null once it has. */
  private target: ReadonlySet<string> | null = null;
  private isAssignmentKnown = false;

  constructor(
    world: World,
    name: string,
    options: { readonly instanceId: string | null; readonly topics: readonly string[]; readonly regex: string | null },
  ) {
    this.world = world;
    this.name = name;
    this.instanceId = options.instanceId;
    this.topics = options.topics;
    this.regex = options.regex;
  }

  committer() {
    return { memberId: this.name, groupInstanceId: null, generationOrEpoch: this.epoch };
  }

  isRecognised(): boolean {
    const group = this.world.shard.group(groupId);
    const member = group instanceof ConsumerGroup ? group.members.get(this.name) : undefined;
    // The member may not have got the response with its newer epoch, so the coordinator knows it by the previous epoch too.
    return member !== undefined && (member.memberEpoch === this.epoch || member.previousMemberEpoch === this.epoch);
  }

  revokingEpoch(): number | null {
    return this.target !== null && this.isRecognised() ? this.epoch : null;
  }

  isSettled(): boolean {
    const group = this.world.shard.group(groupId);
    const epoch = group instanceof ConsumerGroup ? group.members.get(this.name)?.memberEpoch : undefined;
    return epoch === this.epoch && this.target === null;
  }

  subscribe(topics: readonly string[]): void {
    if (this.regex !== null) return;
    this.topics = topics;
    this.isAssignmentKnown = false;
  }

  /** Returns those of the topics `names` to which the member subscribes. */
  wanted(names: readonly string[]): readonly string[] {
    const pattern = this.regex === null ? null : new RegExp(`^(?:${this.regex})$`);
    return names.filter((name) => (pattern === null ? this.topics.includes(name) : pattern.test(name)));
  }

  /** Applies the assignment: gives up revoked partitions and takes new ones. */
  private reconcile(): void {
    if (this.target === null) return;
    this.owned = this.target;
    this.target = null;
    for (const place of [...this.positions.keys()]) if (!this.owned.has(place)) this.positions.delete(place);
  }

  private forget(): void {
    this.epoch = joinEpoch;
    this.target = new Set();
    this.isAssignmentKnown = false;
    this.reconcile();
  }

  mayCommit(): boolean {
    return true;
  }

  step(): void {
    // Giving up partitions takes time in a real consumer: callbacks run and offsets are committed. So in one of three steps, the member does not apply its new
    // assignment yet.
    if (this.target !== null && !this.isStuck && this.world.below(3) !== 0) this.reconcile();
    const response = this.beat(this.epoch);
    // Sometimes the response is lost. Then the next heartbeat carries all fields again.
    if (this.world.below(8) === 0) this.isAssignmentKnown = false;
    else this.onAnswer(response);
  }

  private onAnswer(response: ConsumerGroupHeartbeatResponseInit | { errorCode: number }): void {
    switch (response.errorCode) {
      case ErrorCode.NONE:
        break;
      case ErrorCode.FENCED_MEMBER_EPOCH:
      case ErrorCode.UNKNOWN_MEMBER_ID:
      case ErrorCode.GROUP_ID_NOT_FOUND:
        return this.forget();
      case ErrorCode.FENCED_INSTANCE_ID:
        this.forget();
        this.isGone = true;
        return;
      default:
        return;
    }
    if (!("memberEpoch" in response)) return;
    this.isAssignmentKnown = true;
    this.epoch = response.memberEpoch;
    if (response.assignment != null) {
      const given = new Set<string>();
      for (const { partitions, topicId } of response.assignment.topicPartitions) {
        const topic = this.world.topics.byId(topicId)!.name;
        for (const partition of partitions) given.add(`${topic}:${partition}`);
      }
      this.target = given;
      // Apply the assignment at once if it only adds partitions, because only giving up partitions takes time.
      if ([...this.owned].every((place) => given.has(place))) this.reconcile();
    }
    this.world.fetchPositions(this);
  }

  private beat(epoch: number): ConsumerGroupHeartbeatResponseInit | { errorCode: number } {
    const { client, request } = this.heartbeat(epoch);
    return this.world.decide((shard, nowMs) => shard.consumerGroupHeartbeat(request, client, nowMs));
  }

  /** The heartbeat with which the member would join now; null if it is not about to join. */
  joining(): ConsumerJoin | null {
    return this.epoch === joinEpoch && !this.isGone ? this.heartbeat(joinEpoch) : null;
  }

  private heartbeat(epoch: number): ConsumerJoin {
    const owned = new Map<Uuid, number[]>();
    for (const place of epoch <= joinEpoch ? [] : this.owned) {
      const [topic, partition] = place.split(":") as [string, string];
      const { id } = this.world.topics.byName(topic)!;
      owned.set(id, [...(owned.get(id) ?? []), Number(partition)]);
    }
    const saysAll = epoch <= joinEpoch || !this.isAssignmentKnown;
    return {
      request: {
        groupId,
        memberId: this.name,
        memberEpoch: epoch,
        instanceId: this.instanceId,
        rackId: null,
        rebalanceTimeoutMs: saysAll ? rebalanceTimeoutMs : -1,
        subscribedTopicNames: saysAll ? [...this.topics] : null,
        subscribedTopicRegex: saysAll ? this.regex : null,
        serverAssignor: null,
        topicPartitions: [...owned].map(([topicId, partitions]) => ({ topicId, partitions })),
      },
      client: { ...client, apiVersion: 1 },
    };
  }

  leave(): void {
    this.isGone = true;
    if (this.epoch > joinEpoch) this.beat(this.instanceId === null ? leaveEpoch : staticLeaveEpoch);
    this.forget();
  }
}
