// What the classic and the consumer protocol have in common: the interface to the consumer, the rebalance event, and the check whether the program still asks
// for messages.
import type { Clock } from "@blumfeld/core/base";
import { topicPartitionKey } from "@blumfeld/core/model";
import type { KafkaError } from "../../base/errors.ts";
import type { TopicPartitionInput } from "../../base/records.ts";
import type { GroupMetadata } from "./group-offsets.ts";

export type Partitions = readonly TopicPartitionInput[];

/** A rebalance that is over for this member. */
export interface RebalanceEvent {
  /** Why the group has rebalanced, as far as this member knows. */
  readonly reason: string;
  readonly protocol: "classic" | "consumer";
  readonly memberId: string;
  /** The group's generation (classic protocol) or this member's epoch (consumer protocol). */
  readonly generation: number;
  /**
   * Only with the classic protocol. `assignor`: the name of the assignor that the members agreed on. `leaderId`: the id of the group's leader, which made the
   * assignment. Both are null with the consumer protocol.
   */
  readonly assignor: string | null;
  readonly leaderId: string | null;
  /** The partitions that this member owns now. */
  readonly owned: Partitions;
  /** The partitions in `owned` that are new. */
  readonly assigned: Partitions;
  /** The partitions that this member no longer owns. `isLost`: another member may have got them before this member knew that it had lost them. */
  readonly revoked: Partitions;
  readonly isLost: boolean;
  /**
   * The ids of the group's members: all of them, and those that have joined or left since the last generation. Only the leader of a classic group gets them;
   * null for other members.
   */
  readonly members: {
    readonly all: readonly string[];
    readonly joined: readonly string[];
    readonly left: readonly string[];
  } | null;
}

/** What the membership needs from the consumer. */
export interface MembershipOwner {
  /** Resolves with the subscribed topics. If the program has subscribed to a pattern, each call looks for the matching topics again. */
  topics(signal?: AbortSignal): Promise<readonly string[]>;
  /** The subscribed pattern, if the brokers match it against the names of the topics. Null: the subscription consists of the topics that `topics` returns. */
  pattern(): string | null;
  owned(): Partitions;
  /** Gives up partitions. `isLost`: another member may already own them. */
  revoke(partitions: Partitions, isLost: boolean): Promise<void>;
  take(partitions: Partitions): Promise<void>;
  rebalanced(event: RebalanceEvent): void;
  /** Called when the member has something to do, such as joining the group again. The program's next read then does it. */
  wake(): void;
}

export interface GroupMembership {
  /** Whether `ensureStable` has to be called before messages are handed out, for example to join the group. */
  readonly needsWork: boolean;
  /** The member and generation that offsets are committed with. */
  readonly committer: GroupMetadata;
  /** Whether the group has removed this member, or may have, and the member has not given up its partitions yet. */
  readonly isLost: boolean;
  readonly watch: PollWatch;
  /** Tells the group that the subscribed topics have changed, so that the partitions are divided again. */
  rejoin(reason: string): void;
  /** Joins the group if needed, and resolves when this member has its partitions. Rejects with errors that joining again cannot fix. */
  ensureStable(): Promise<void>;
  /** Whether the member has asked to join a classic group again, and has no assignment of the new generation yet. */
  readonly isExchanging?: boolean;
  /** Call this when the coordinator has refused a commit. If this member is no longer in the group, it then reacts now instead of at the next heartbeat. */
  onRefusedCommit(error: KafkaError): void;
  /** Leaves the group. */
  leave(): Promise<void>;
}

/** Tracks whether the program still asks for messages. If it stops, the member has to give up its partitions. */
export class PollWatch {
  /**
   * Whether the program has taken buffered messages since the last check. Taking a message only sets this flag, since that may happen a million times a second.
   */
  wasAsked = false;
  readonly #clock: Clock;
  #askingCount = 0;
  #lastAskedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call this when the program begins to wait for messages, and `asked` when the wait is over. During the wait, the program does not count as stuck. */
  asking(): void {
    this.#askingCount++;
    this.#lastAskedMs = this.#clock.monotonicMs();
  }

  asked(): void {
    this.#askingCount--;
    this.#lastAskedMs = this.#clock.monotonicMs();
  }

  isLate(intervalMsMax: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.wasAsked) this.#lastAskedMs = nowMs;
    this.wasAsked = false;
    return this.#askingCount === 0 && nowMs - this.#lastAskedMs > intervalMsMax;
  }
}

/** The partitions of `all` that are not in `others`. */
export function without(all: Partitions, others: Partitions): TopicPartitionInput[] {
  const keys = new Set(others.map(({ partition, topic }) => topicPartitionKey(topic, partition)));
  return all.filter(({ partition, topic }) => !keys.has(topicPartitionKey(topic, partition)));
}

export const tooSlowReason = "the program did not ask for messages within max.poll.interval.ms";
export const closedReason = "the consumer was closed";
