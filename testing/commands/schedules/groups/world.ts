// Simulates one group and its members: a coordinator shard over a log in memory, a second shard that replays each batch as it is written, topics that grow, and
// a map of the acknowledged offsets. After each step:
//
//   - the shard's state equals a replay of its log
//   - the offsets in the shard are those that were acknowledged, and none went back
//   - no partition is owned by two members that the coordinator counts as members of the generation
import { strict as assert } from "node:assert";
import { housekeepingMs, seededRandom } from "@blumfeld/core/base";
import type { Decision, GroupConfig, GroupRecord, GroupShard } from "@blumfeld/core/coordinator";
import { groupConfigDefaults, TestShard, TestTopics } from "@blumfeld/core/coordinator/group/test-support";
import { ErrorCode } from "@blumfeld/core/protocol";
import { systemTimers } from "@blumfeld/host/process";
import { lastingState } from "./lasting-state.ts";

export const groupId = "g";
export const client = { clientId: "c", clientHost: "/127.0.0.1", apiVersion: 9 };

/** A group member, with the state that the client knows. */
export interface Member {
  readonly name: string;
  readonly instanceId: string | null;
  isPaused: boolean;
  /** Whether the member has ended: it left, was killed, or was fenced for good. */
  isGone: boolean;
  /** Does the member's next step in its group protocol, such as a heartbeat. */
  step(): void;
  /** Classic protocol only: the member joins the group again although nothing has asked it to. */
  joinAgain?(): void;
  /** Makes the member leave the group, which it tells the coordinator with a request. */
  leave(): void;
  /** The partitions that the member reads, as `topic:partition`. */
  readonly owned: ReadonlySet<string>;
  /** Whether the coordinator counts this member as part of the generation in which the member believes itself to be. */
  isRecognised(): boolean;
  /** Whether the member has nothing left to do or to wait for, and its state agrees with the coordinator's. */
  isSettled(): boolean;
  /** Whether the member may commit offsets. False while it joins again, because clients hold back commits then. */
  mayCommit(): boolean;
  committer(): {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly generationOrEpoch: number;
  };
  /** The next offset in each owned partition, once the member has fetched it from the coordinator. */
  readonly positions: Map<string, number>;
}

export type Random = ReturnType<typeof seededRandom>;

export class World {
  readonly random: Random;
  readonly topics = new TestTopics();
  readonly partitionCounts = new Map<string, number>();
  readonly members: Member[] = [];
  readonly committed = new Map<string, number>();
  test: TestShard;
  /**
   * For each generation: how many partitions there were when the leader assigned them. A static member that joins again as the leader compares this number with
   * the topics' current partition count.
   */
  readonly dealtCounts = new Map<number, number>();
  /** Whether the log has refused a record. If so, the state of a classic group in memory may be newer than its log. */
  wasRefused = false;
  private replica: TestShard;
  private replicated = 0;
  private isInPeace = false;

  constructor(seed: number, config: Partial<GroupConfig>, partitionCounts: Readonly<Record<string, number>>) {
    this.random = seededRandom(seed);
    for (const [name, count] of Object.entries(partitionCounts)) {
      this.partitionCounts.set(name, count);
      this.topics.set(name, count);
    }
    const offsetsRetentionCheckIntervalMs = housekeepingMs(
      systemTimers,
      groupConfigDefaults.offsetsRetentionCheckIntervalMs,
    );
    const options = { topics: this.topics, config: { offsetsRetentionCheckIntervalMs, ...config }, seed };
    this.test = TestShard.empty(options);
    this.replica = TestShard.loading(options);
  }

  get shard(): GroupShard {
    return this.test.shard;
  }

  below(bound: number): number {
    return this.random.below(bound);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)]!;
  }

  decide<Answer>(
    what: (shard: GroupShard, nowMs: number) => Decision<Answer, GroupRecord>,
  ): Answer | { errorCode: number } {
    return this.test.decide(what);
  }

  grow(name: string): void {
    const count = this.partitionCounts.get(name)! + 1;
    this.partitionCounts.set(name, count);
    this.topics.set(name, count);
    this.test.shard.onTopicsChanged(new Set([name]));
  }

  refuse(isRefusing: boolean): void {
    this.test.refusing = isRefusing ? ErrorCode.NOT_ENOUGH_REPLICAS : null;
    this.wasRefused ||= isRefusing;
  }

  /** Moves the group coordinator to another broker: waiting requests get an error, and the new coordinator loads the log again. */
  reload(): void {
    const { refusing } = this.test;
    this.test.runtime.close();
    this.test = this.test.reloaded();
    this.test.refusing = refusing;
    // The new coordinator has just read the group's state from the log, so its memory and the log agree. They can differ again only if the log still refuses to
    // store records.
    this.wasRefused = refusing !== null;
  }

  // --- offsets ---------------------------------------------------------------------------------

  /** Fetches the committed offsets of newly owned partitions. The coordinator refuses that to a member that it no longer knows. */
  fetchPositions(member: Member): void {
    const missing = [...member.owned].filter((place) => !member.positions.has(place));
    for (const place of [...member.positions.keys()]) if (!member.owned.has(place)) member.positions.delete(place);
    if (missing.length === 0) return;
    const { generationOrEpoch, memberId } = member.committer();
    const places = missing.map((place) => place.split(":") as [string, string]);
    const topics = places.map(([name, partition]) => ({ name, partitionIndexes: [Number(partition)] }));
    const answer = this.shard.offsets.fetch({
      groupId,
      topics,
      isStableRequired: true,
      memberId,
      memberEpoch: generationOrEpoch,
    });
    if (answer.errorCode !== ErrorCode.NONE) return;
    answer.topics.forEach(({ partitions }, at) => {
      const { committedOffset, errorCode } = partitions[0]!;
      if (errorCode === ErrorCode.NONE) member.positions.set(missing[at]!, Math.max(0, Number(committedOffset)));
    });
  }

  /** Moves the member's positions forward in all partitions that it owns, as if it had read some records, and commits the new positions. */
  commit(member: Member): void {
    this.fetchPositions(member);
    if (member.positions.size === 0 || !member.mayCommit()) return;
    for (const [place, position] of member.positions) member.positions.set(place, position + this.below(3));
    const places = [...member.positions];
    const { groupInstanceId, memberId, generationOrEpoch } = member.committer();
    const committer = { memberId, groupInstanceId, generationOrEpoch, isTransactional: false, apiVersion: 9 };
    const topics = places.map(([place, position]) => {
      const [name, partition] = place.split(":") as [string, string];
      const offset = { committedOffset: BigInt(position), committedLeaderEpoch: -1, committedMetadata: null };
      return { name, partitions: [{ partitionIndex: Number(partition), ...offset }] };
    });
    const answer = this.decide((shard, nowMs) =>
      shard.offsets.commit({ groupId, committer, retentionMs: -1, topics }, nowMs),
    );
    if (answer.errorCode !== ErrorCode.NONE) return;
    for (const [place, position] of places) {
      const before = this.committed.get(place) ?? 0;
      assert(position >= before, `${member.name} commits ${position} for ${place}, where ${before} is committed`);
      this.committed.set(place, position);
    }
  }

  // --- what must hold --------------------------------------------------------------------------

  check(): void {
    this.checkOwners();
    this.checkOffsets();
    this.checkReplay();
  }

  private checkOwners(): void {
    const owners = new Map<string, string>();
    for (const member of this.members) {
      if (member.isGone || member.owned.size === 0 || !member.isRecognised()) continue;
      for (const place of member.owned) {
        const other = owners.get(place);
        assert(other === undefined, `${place} is owned by ${other} and ${member.name}`);
        owners.set(place, member.name);
      }
    }
  }

  private checkOffsets(): void {
    let count = 0;
    for (const [topic, partitions] of this.shard.store.ofGroup(groupId) ?? []) {
      for (const [partition, stored] of partitions) {
        count++;
        const acknowledged = this.committed.get(`${topic}:${partition}`);
        assert(
          Number(stored.offset) === acknowledged,
          `${topic}:${partition} is ${stored.offset}, not ${acknowledged}`,
        );
      }
    }
    assert(count === this.committed.size, `${count} offsets are kept, ${this.committed.size} were acknowledged`);
  }

  private checkReplay(): void {
    const { batches } = this.test;
    // After the faults have ended, only written records change the group's state. So there is nothing to check if none were written.
    if (this.isInPeace && this.replicated === batches.length) return;
    for (; this.replicated < batches.length; this.replicated++) this.replica.loadBatches(batches[this.replicated]!);
    const live = lastingState(this.shard, groupId, this.wasRefused);
    const replayed = lastingState(this.replica.shard, groupId, this.wasRefused);
    // Null means that no record holds the group's current state, so there is nothing to compare.
    if (live !== null && replayed !== null) assert.equal(replayed, live, "a replay gives another state");
  }

  // --- after the last fault --------------------------------------------------------------------

  /** Ends all faults and checks that the group settles: every partition of the topics has one owner, and members and coordinator agree. */
  settle(wantedOf: (member: Member) => readonly string[]): void {
    this.refuse(false);
    this.isInPeace = true;
    this.endDoubles();
    const alive = this.members.filter(({ isGone }) => !isGone);
    for (const member of alive) member.isPaused = false;
    for (let round = 0; round < 120; round++) {
      this.test.pass(3000);
      for (const member of alive) if (!member.isGone) member.step();
      // Halfway through this loop, members of classic groups join again. After a group has gone back to the classic protocol without a rebalance, no member
      // knows that it is the leader, so none notices new partitions until the next rebalance. This is the same with Kafka's coordinator.
      if (round === 60) for (const member of alive) if (!member.isGone) member.joinAgain?.();
      this.check();
      const left = alive.filter(({ isGone }) => !isGone);
      const isQuiet = left.every((member) => member.isSettled()) && this.isAllOwned(left, wantedOf);
      if (isQuiet && (left.length === 0 || this.shard.group(groupId)?.stateName() === "Stable")) return;
    }
    const state = this.shard.group(groupId)?.stateName();
    const owned = alive.map(({ isGone, name, owned: own }) => `${name}${isGone ? " (gone)" : ""}: ${[...own]}`);
    assert.fail(`the group never comes to rest: ${state}; ${owned.join("; ")}`);
  }

  /** Ends all but one of the members that have the same instance id, because only one of them can stay in the group. */
  private endDoubles(): void {
    for (const member of this.members) {
      if (member.isGone || member.instanceId === null) continue;
      const doubles = this.members.filter(({ instanceId, isGone }) => !isGone && instanceId === member.instanceId);
      const holder = doubles.find((double) => double.isRecognised()) ?? doubles[0];
      for (const double of doubles) if (double !== holder) double.isGone = true;
    }
  }

  private isAllOwned(alive: readonly Member[], wantedOf: (member: Member) => readonly string[]): boolean {
    const wanted = new Set(alive.flatMap((member) => wantedOf(member)));
    let count = 0;
    for (const name of wanted) count += this.partitionCounts.get(name) ?? 0;
    return alive.reduce((sum, { owned }) => sum + owned.size, 0) === count;
  }
}
