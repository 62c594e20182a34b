// How the leader of a classic group divides the partitions among its members. The result depends only on the input, so that every leader computes the same:
// everything is sorted. Range and round-robin are Kafka's. Cooperative-sticky follows Kafka's rules (balance first, then keep what members own) but not its
// code, so ties may be decided differently.
import { compareStrings } from "@blumfeld/core/base";
import { topicPartitionKey } from "@blumfeld/core/model";
import type { TopicPartitionInput } from "../../base/records.ts";
import { readStickyState, writeStickyState } from "./sticky-user-data.ts";

/** What a member tells the group's leader when it joins. */
export interface MemberSubscription {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly topics: readonly string[];
  /** `owned`: the partitions that the member says it owns. `generation`: the generation in which it got them. Only sticky assignors use these fields. */
  readonly owned: readonly TopicPartitionInput[];
  readonly generation: number;
  /** The bytes that the member's assignor has added for the group's leader; null if it has added none. */
  readonly userData: Buffer | null;
}

/** A member's state, from which its assignor makes the user data for the leader. */
export interface MemberState {
  readonly topics: readonly string[];
  /** `assigned`: the partitions from the last rebalance that the member took part in. `generation`: the generation of that rebalance. */
  readonly assigned: readonly TopicPartitionInput[];
  readonly generation: number;
}

export type Assignment = Map<string, TopicPartitionInput[]>;

/**
 * Divides the partitions of a classic group among its members. `Answer` is `Promise<Assignment>` for an assignor that has to wait for something, otherwise
 * `Assignment`.
 */
export interface Assignor<Answer extends Assignment | Promise<Assignment> = Assignment> {
  /** The name that members and brokers know the assignor by. */
  readonly name: string;
  /** What members do before a rebalance. "eager": they give up all partitions. "cooperative": they give up only those that move (KIP-429). */
  readonly protocol: "eager" | "cooperative";
  /** Returns bytes for the group's leader, which gets them as this member's `userData`. Default: none. */
  userData?(state: MemberState): Buffer | null;
  /** Returns the partitions of each member, by member id. */
  assign(members: readonly MemberSubscription[], partitionCounts: ReadonlyMap<string, number>): Answer;
}

/** An assignor that returns its result at once or as a promise. */
export type AnyAssignor = Assignor | Assignor<Promise<Assignment>>;

/** Sorts static members first, by instance id, so that a restart does not change the order. The others follow by member id. */
function compareMembers(one: MemberSubscription, other: MemberSubscription): number {
  if (one.instanceId !== null && other.instanceId !== null) return compareStrings(one.instanceId, other.instanceId);
  if (one.instanceId !== null) return -1;
  if (other.instanceId !== null) return 1;
  return compareStrings(one.memberId, other.memberId);
}

function emptyAssignment(members: readonly MemberSubscription[]): Assignment {
  return new Map(members.map(({ memberId }) => [memberId, []]));
}

function subscribedTopics(members: readonly MemberSubscription[], counts: ReadonlyMap<string, number>): string[] {
  return [...new Set(members.flatMap(({ topics }) => topics))].filter((topic) => (counts.get(topic) ?? 0) > 0).sort();
}

/** Per topic, gives each member a range of consecutive partitions. The same partition numbers of several topics go to the same member. */
export const rangeAssignor: Assignor = {
  name: "range",
  protocol: "eager",
  assign(members, partitionCounts) {
    const assignment = emptyAssignment(members);
    for (const topic of subscribedTopics(members, partitionCounts)) {
      const takers = members.filter(({ topics }) => topics.includes(topic)).sort(compareMembers);
      const count = partitionCounts.get(topic)!;
      const share = Math.floor(count / takers.length);
      const extra = count % takers.length;
      let partition = 0;
      takers.forEach(({ memberId }, index) => {
        const end = partition + share + (index < extra ? 1 : 0);
        for (; partition < end; partition++) assignment.get(memberId)!.push({ topic, partition });
      });
    }
    return assignment;
  },
};

/** Gives the partitions of all topics to the members one at a time, in turn. */
export const roundRobinAssignor: Assignor = {
  name: "roundrobin",
  protocol: "eager",
  assign(members, partitionCounts) {
    const assignment = emptyAssignment(members);
    const ring = [...members].sort(compareMembers);
    let at = 0;
    for (const topic of subscribedTopics(members, partitionCounts)) {
      for (let partition = 0; partition < partitionCounts.get(topic)!; partition++) {
        while (!ring[at % ring.length]!.topics.includes(topic)) at++;
        assignment.get(ring[at % ring.length]!.memberId)!.push({ topic, partition });
        at++;
      }
    }
    return assignment;
  },
};

/**
 * Balances the members as well as their subscriptions allow and moves as few partitions as possible. A moved partition gets its new owner in the next
 * rebalance, after the old owner has given it up.
 */
export const cooperativeStickyAssignor: Assignor = {
  name: "cooperative-sticky",
  protocol: "cooperative",
  assign(members, partitionCounts) {
    const owners = validOwners(members, partitionCounts);
    const assignment = stickyAssignment(members, partitionCounts, owners);
    for (const [memberId, partitions] of assignment) {
      // Leave out partitions that another member still owns. When that member has given them up, it starts the next rebalance, and the partitions get their new
      // owner then.
      const free = partitions.filter(({ topic, partition }) => {
        const owner = owners.get(topicPartitionKey(topic, partition));
        return owner === undefined || owner === memberId;
      });
      assignment.set(memberId, free);
    }
    return assignment;
  },
};

/**
 * Assigns partitions like `cooperativeStickyAssignor`, but for members that give up all partitions before a rebalance. As in Kafka's assignor, the members send
 * their previous partitions as user data.
 */
export const stickyAssignor: Assignor = {
  name: "sticky",
  protocol: "eager",
  userData: ({ assigned, generation }) => writeStickyState({ assigned, generation }),
  assign(members, partitionCounts) {
    const reported = members.map((member) => {
      const { assigned, generation } = readStickyState(member.userData);
      return { ...member, owned: assigned, generation };
    });
    return stickyAssignment(reported, partitionCounts, validOwners(reported, partitionCounts));
  },
};

export const assignorsByName: ReadonlyMap<string, Assignor> = new Map(
  [rangeAssignor, roundRobinAssignor, stickyAssignor, cooperativeStickyAssignor].map((assignor) => [
    assignor.name,
    assignor,
  ]),
);

/**
 * The current owner of each partition. If two members claim the same partition, the one with the later generation gets it. If their generations are equal,
 * neither does.
 */
function validOwners(
  members: readonly MemberSubscription[],
  partitionCounts: ReadonlyMap<string, number>,
): Map<string, string> {
  const claims = new Map<string, { memberId: string; generation: number } | null>();
  const generationOf = new Map<string, number>();
  for (const member of members) {
    for (const { topic, partition } of member.owned) {
      if (!member.topics.includes(topic) || partition >= (partitionCounts.get(topic) ?? 0)) continue;
      const key = topicPartitionKey(topic, partition);
      const highest = generationOf.get(key) ?? Number.NEGATIVE_INFINITY;
      if (member.generation < highest) continue;
      claims.set(key, member.generation === highest ? null : member);
      generationOf.set(key, member.generation);
    }
  }
  const owners = new Map<string, string>();
  for (const [key, claim] of claims) if (claim !== null) owners.set(key, claim.memberId);
  return owners;
}

function stickyAssignment(
  members: readonly MemberSubscription[],
  partitionCounts: ReadonlyMap<string, number>,
  owners: ReadonlyMap<string, string>,
): Assignment {
  const assignment = emptyAssignment(members);
  const takersOf = new Map<string, MemberSubscription[]>();
  const free: TopicPartitionInput[] = [];
  const sorted = [...members].sort(compareMembers);
  for (const topic of subscribedTopics(members, partitionCounts)) {
    takersOf.set(
      topic,
      sorted.filter(({ topics }) => topics.includes(topic)),
    );
    for (let partition = 0; partition < partitionCounts.get(topic)!; partition++) {
      const owner = owners.get(topicPartitionKey(topic, partition));
      if (owner === undefined) free.push({ topic, partition });
      else assignment.get(owner)!.push({ topic, partition });
    }
  }
  // Partitions that only a few members can take, because of their subscriptions, are assigned first. The others come later, and can even out the differences
  // between the members.
  free.sort((one, other) => takersOf.get(one.topic)!.length - takersOf.get(other.topic)!.length);
  const load = (memberId: string): number => assignment.get(memberId)!.length;
  for (const where of free) assignment.get(leastLoaded(takersOf.get(where.topic)!, load))!.push(where);
  level(sorted, takersOf, assignment);
  return assignment;
}

function leastLoaded(takers: readonly MemberSubscription[], load: (memberId: string) => number): string {
  let best = takers[0]!.memberId;
  for (const { memberId } of takers) if (load(memberId) < load(best)) best = memberId;
  return best;
}

/** Evens out the assignment: moves partitions from one member to another that subscribes to their topic and has at least two partitions fewer. */
function level(
  members: readonly MemberSubscription[],
  takersOf: ReadonlyMap<string, MemberSubscription[]>,
  assignment: Assignment,
): void {
  const load = (memberId: string): number => assignment.get(memberId)!.length;
  for (let hasMoved = true; hasMoved;) {
    hasMoved = false;
    for (const { memberId } of members) {
      const partitions = assignment.get(memberId)!;
      for (let at = partitions.length - 1; at >= 0; at--) {
        const where = partitions[at]!;
        const taker = leastLoaded(takersOf.get(where.topic)!, load);
        if (load(memberId) - load(taker) < 2) continue;
        partitions.splice(at, 1);
        assignment.get(taker)!.push(where);
        hasMoved = true;
      }
    }
  }
}
