// Creates and deletes the share state of a share group's partitions. The share coordinator stores this state, and the group has a list of the partitions that
// have some. The group lists a partition before the share coordinator creates its state, and removes it from the list only after the state has been deleted. So
// an interruption never leaves state that is not in the list.
import { sum, type Uuid } from "@blumfeld/core/base";
import {
  deliveryStates,
  joinedTopics,
  type SharedTopic,
  ShareGroup,
  type ShareInitialization,
  type ShareKey,
  type ShareOutcome,
  type StateBatch,
} from "@blumfeld/core/coordinator";
import { ErrorCode, errorOf } from "@blumfeld/core/protocol";
import type { GroupCoordinator } from "../coordinators/group-coordinator.ts";
import type { ShareCoordinator } from "../coordinators/share-coordinator.ts";
import type { HostedSharePartitions } from "./hosted-partitions.ts";

export interface KnownShareGroup {
  readonly isEmpty: boolean;
  readonly groupEpoch: number;
  readonly initialized: ReadonlyMap<Uuid, SharedTopic>;
  /** The partitions with share state, including those whose state is not confirmed yet. */
  readonly all: ReadonlyMap<Uuid, SharedTopic>;
}

export interface AlterRefusal {
  readonly errorCode: number;
  readonly message: string;
}

/** The start offset that is sent for a group that has not consumed anything. It means that the group's settings decide where the group starts. */
const startOffsetUnset = -1;

const completeStates: readonly number[] = [deliveryStates.acknowledged, deliveryStates.archived];
const storedStates: readonly number[] = [deliveryStates.available, deliveryStates.archiving, ...completeStates];
/** The number of complete records is stored in 32 bits. */
const deliveredCountMax = 2 ** 31 - 1;

const areStorable = (batches: readonly StateBatch[], startOffset: number): boolean =>
  batches.every(
    ({ deliveryCount, deliveryState, firstOffset, lastOffset }, index) =>
      startOffset >= 0 &&
      firstOffset > (batches[index - 1]?.lastOffset ?? startOffset - 1) &&
      lastOffset >= firstOffset &&
      lastOffset - startOffset < deliveredCountMax &&
      deliveryCount >= 0 &&
      storedStates.includes(deliveryState),
  );

export class ShareGroupStates {
  private readonly groups: GroupCoordinator;
  private readonly shares: ShareCoordinator;
  private readonly hosted: HostedSharePartitions;

  constructor(groups: GroupCoordinator, shares: ShareCoordinator, hosted: HostedSharePartitions) {
    this.groups = groups;
    this.shares = shares;
    this.hosted = hosted;
  }

  /** Looks up a share group, and which of its partitions have share state. `group` is null if there is no share group with this id. */
  known(groupId: string): Promise<{ readonly errorCode: number; readonly group: KnownShareGroup | null }> {
    return new Promise((resolve) =>
      this.groups.read(
        groupId,
        "share group",
        (shard): KnownShareGroup | null => {
          const group = shard.group(groupId);
          if (!(group instanceof ShareGroup)) return null;
          const { initialized, initializing } = group.states.get();
          const { groupEpoch, isEmpty } = group;
          return { isEmpty, groupEpoch, initialized, all: joinedTopics(initializing, initialized) };
        },
        ({ errorCode, answer }) => resolve({ errorCode, group: answer ?? null }),
      ),
    );
  }

  /**
   * Creates the missing share state. Call this after a heartbeat that assigns partitions which the group does not list.
   * State that exists is kept: releases up to 0.4 deleted idle groups and left it behind, with the waiting jobs.
   */
  async initialize(groupId: string, { begun, stateEpoch, topics }: ShareInitialization): Promise<void> {
    const outcomes = await this.each(groupId, topics, (key) =>
      this.shares.persistently(async () => {
        const found = await this.shares.anywhere.summary(key);
        if (found.errorCode !== ErrorCode.NONE || found.state) return found;
        const startOffset = begun?.has(key.topicId) ? 0 : startOffsetUnset;
        return this.shares.anywhere.initialize(key, { stateEpoch, startOffset });
      }),
    );
    const isDone = outcomes.every(({ errorCode }) => errorCode === ErrorCode.NONE);
    if (isDone) await this.confirm(groupId, topics);
    else await this.write(groupId, "share state not initialized", (shard) => shard.share.initializationFailed(groupId));
  }

  /**
   * Prepares new offsets for an empty share group. Returns the epoch with which the share coordinator must store the new state of these partitions, or the
   * reason why the group's offsets cannot be changed.
   */
  alterOffsets(groupId: string, topics: ReadonlyMap<Uuid, SharedTopic>): Promise<number | AlterRefusal> {
    return new Promise((resolve) =>
      this.groups.write(
        groupId,
        "AlterShareGroupOffsets",
        (shard) => shard.share.alterOffsets(groupId, topics),
        ({ errorCode, answer }) => resolve(answer ?? { errorCode, message: errorOf(errorCode).message }),
      ),
    );
  }

  /** Replaces a partition's share state. State from an earlier group of this name may have a higher epoch than the group. */
  reset(
    key: ShareKey,
    groupEpoch: number,
    startOffset: number,
    stateBatches: readonly StateBatch[] = [],
  ): Promise<ShareOutcome> {
    if (!areStorable(stateBatches, startOffset)) {
      const errorMessage =
        "The deliveries must be ascending ranges from the start offset on, and none may be acquired.";
      return Promise.resolve({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage });
    }
    const complete = stateBatches.filter(({ deliveryState }) => completeStates.includes(deliveryState));
    const deliveryCompleteCount = sum(complete, ({ firstOffset, lastOffset }) => lastOffset - firstOffset + 1);
    return this.shares.persistently(async () => {
      const found = await this.shares.anywhere.summary(key);
      if (found.errorCode !== ErrorCode.NONE) return found;
      const storedEpoch = found.state?.stateEpoch ?? groupEpoch;
      const stateEpoch = storedEpoch > groupEpoch ? storedEpoch + 1 : groupEpoch;
      const outcome = await this.shares.anywhere.initialize(key, { stateEpoch, startOffset });
      if (outcome.errorCode !== ErrorCode.NONE || stateBatches.length === 0) return outcome;
      const write = { stateEpoch, leaderEpoch: -1, startOffset, deliveryCompleteCount, stateBatches };
      return this.shares.anywhere.write(key, write);
    });
  }

  confirm(groupId: string, topics: ReadonlyMap<Uuid, SharedTopic>): Promise<number> {
    return this.write(groupId, "share state initialized", (shard) => shard.share.initialized(groupId, topics));
  }

  /** Deletes the share state of these partitions. Returns the first error, or 0. */
  async delete(groupId: string, topics: ReadonlyMap<Uuid, SharedTopic>): Promise<number> {
    if (topics.size === 0) return ErrorCode.NONE;
    this.hosted.forget(groupId, new Set(topics.keys()));
    const outcomes = await this.each(groupId, topics, (key) =>
      this.shares.persistently(() => this.shares.anywhere.delete(key)),
    );
    const failed = outcomes.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
    if (failed !== undefined) return failed.errorCode;
    const ids = new Set(topics.keys());
    return this.write(groupId, "share state deleted", (shard) => shard.share.forgotten(groupId, ids));
  }

  private each(
    groupId: string,
    topics: ReadonlyMap<Uuid, SharedTopic>,
    ask: (key: { groupId: string; topicId: Uuid; partition: number }) => Promise<ShareOutcome>,
  ): Promise<ShareOutcome[]> {
    const asked: Promise<ShareOutcome>[] = [];
    for (const [topicId, { partitions }] of topics)
      for (const partition of partitions) asked.push(ask({ groupId, topicId, partition }));
    return Promise.all(asked);
  }

  private write(groupId: string, what: string, decide: Parameters<GroupCoordinator["write"]>[2]): Promise<number> {
    return new Promise((resolve) => this.groups.write(groupId, what, decide, ({ errorCode }) => resolve(errorCode)));
  }
}
