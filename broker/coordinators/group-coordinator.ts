// The group coordinator on this broker. It has a shard for each partition of `__consumer_offsets` that this broker leads: the state of the groups that are
// stored there. This file creates the shards, and gives them their settings and what they need to know about topics.
import type { MetadataDelta } from "@blumfeld/core/controller";
import {
  type Decision,
  type GroupClient,
  type GroupConfig,
  type GroupRecord,
  GroupShard,
  type GroupTimer,
  memberErrorOfAppend,
  type ShardRuntime,
} from "@blumfeld/core/coordinator";
import { consumerOffsetsTopic } from "@blumfeld/core/model";
import type { RequestContext } from "../base/request-context.ts";
import { GroupLags } from "../lag/group-lag.ts";
import { registerLagMetrics } from "../lag/lag-metrics.ts";
import { confirmLeadership } from "../partition/confirm-leadership.ts";
import type { BrokerParts } from "../parts.ts";
import { CoordinatorShards } from "./coordinator-shards.ts";
import { groupConfigFrom } from "./group-config-source.ts";
import { GroupTopicsOfImage } from "./group-topics-source.ts";

/**
 * A broker without contact to the controllers does not know whether another broker has replaced it as a group's coordinator. It assumes that none has, as long
 * as a follower has recently fetched from it: if there were a new leader, the followers would fetch from that one. "Recently" means within this fraction of
 * broker.session.timeout.ms: by default, within six seconds. It must be more than five seconds, because the leader records the fetches of an idle follower only
 * every five seconds (`session-watch`).
 */
const followedPart = 2 / 3;

export type GroupOutcome<Answer> =
  { readonly errorCode: number; readonly answer?: undefined } | { readonly errorCode: 0; readonly answer: Answer };

export class GroupCoordinator {
  readonly host: CoordinatorShards<GroupShard, GroupRecord, GroupTimer>;
  readonly config: GroupConfig;

  private readonly parts: Pick<BrokerParts, "clock" | "cluster" | "timers">;

  constructor(parts: BrokerParts) {
    this.parts = parts;
    const config = groupConfigFrom(parts);
    this.config = config;
    const topics = new GroupTopicsOfImage(parts.metadata);
    const { random, logger } = parts;
    const { settings } = parts.cluster;
    this.host = new CoordinatorShards(
      {
        topic: consumerOffsetsTopic,
        commitWaitMsMax: settings.get("offsets.commit.timeout.ms"),
        codecId: settings.get("offsets.topic.compression.codec"),
        create: ({ undo, timers }) => new GroupShard({ undo, timers, config, topics, random, logger }),
      },
      parts,
    );
    parts.metadata.onImage((delta) => this.onImage(delta));
    registerLagMetrics(parts.meter, new GroupLags({ ...parts, groups: this }));
  }

  /** The group coordinator's state, one object for each partition of `__consumer_offsets` that this broker leads and has loaded. */
  *shards(): Generator<GroupShard> {
    for (const { currentState, shard } of this.host.shards()) if (currentState === "active") yield shard;
  }

  private onImage(delta: MetadataDelta): void {
    if (delta.changedTopics.size === 0 && delta.removedTopics.length === 0) return;
    const removed = new Set(delta.removedTopics.map(({ name }) => name));
    const changed = new Set(removed);
    for (const { topic } of delta.changedTopics.values()) changed.add(topic.name);
    for (const shard of this.host.shards()) {
      shard.read(
        "topics changed",
        (groups) => groups.onTopicsChanged(changed),
        () => {},
      );
      if (removed.size === 0) continue;
      deleteTopics(shard, removed);
    }
  }

  /**
   * Calls `decide` with the coordinator's state for the partition that has the group, and writes the records that `decide` returns. `done` gets the answer of
   * `decide`, but only once these records and all earlier ones are committed. If the records cannot be written, `done` gets an error that group members
   * understand.
   */
  write<Answer>(
    groupId: string,
    what: string,
    decide: (shard: GroupShard, nowMs: number) => Decision<Answer, GroupRecord>,
    done: (outcome: GroupOutcome<Answer>) => void,
  ): void {
    this.host.write(groupId, what, decide, (outcome) => {
      if ("answer" in outcome) done(outcome);
      else done({ errorCode: memberErrorOfAppend(outcome.errorCode) });
    });
  }

  requireSync(groupId: string): void {
    this.host.requireSync(groupId);
  }

  /**
   * Like `write`, but for requests that change nothing: `look` only reads the coordinator's state. `done` gets the result of `look`, but only once all earlier
   * changes of this state are committed. So no client sees a change that may still be lost.
   */
  read<Answer>(
    groupId: string,
    what: string,
    look: (shard: GroupShard, nowMs: number) => Answer,
    done: (outcome: GroupOutcome<Answer>) => void,
  ): void {
    this.write(groupId, what, (shard, nowMs) => ({ records: [], answer: look(shard, nowMs) }), done);
  }

  /**
   * Whether another broker may have become the group's coordinator without this broker knowing, and have committed changes
   * that this one lacks. (Apache Kafka answers anyway.) A broker that is taken for dead is replaced at once, so no time
   * is safe, and the followers are asked.
   */
  async mayBeReplaced(groupId: string): Promise<boolean> {
    const partition = this.host.leaderOf(groupId);
    if (partition?.leaderReplicas == null) return false;
    return this.isOutOfTouch(groupId) || !(await confirmLeadership(partition, this.parts.timers));
  }

  /** Whether this broker has lately had no contact with any controller or follower. That also covers a leader that is alone in sync. */
  private isOutOfTouch(groupId: string): boolean {
    const { clock, cluster } = this.parts;
    if (!cluster.mayBeReplaced) return false;
    const replicas = this.host.leaderOf(groupId)?.leaderReplicas ?? null;
    const followedMs = cluster.settings.get("broker.session.timeout.ms") * followedPart;
    return replicas !== null && !replicas.isFollowedSince(clock.monotonicMs() - followedMs);
  }

  /** Calls `ask` for each group. Resolves with the answers in the order of `groupIds`, once all of them have arrived. */
  async each<Answer>(
    groupIds: readonly string[],
    ask: (groupId: string, done: (answer: Answer) => void) => void,
  ): Promise<Answer[]> {
    return Promise.all(groupIds.map((groupId) => new Promise<Answer>((resolve) => ask(groupId, resolve))));
  }
}

export function groupClientOf(context: RequestContext): GroupClient {
  const { clientId, clientAddress, apiVersion } = context;
  return { clientId: clientId ?? "", clientHost: `/${clientAddress}`, apiVersion };
}

/**
 * Deletes the offsets of these topics, one batch after another. If another broker becomes the coordinator before all are deleted, that broker deletes the rest:
 * when it loads this partition of `__consumer_offsets`, or at the next deletion of a topic.
 */
function deleteTopics(shard: ShardRuntime<GroupShard, GroupRecord, GroupTimer>, names: ReadonlySet<string>): void {
  shard.write(
    "topics deleted",
    (groups) => groups.offsets.deleteTopics(names),
    (outcome) => {
      if ("answer" in outcome && outcome.answer) deleteTopics(shard, names);
    },
  );
}
