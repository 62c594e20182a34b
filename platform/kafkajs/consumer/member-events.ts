// Emits kafkajs's instrumentation events about the membership of one run: rebalances, joins and heartbeats.
import type { RebalanceEvent } from "@blumfeld/client";
import type { TopicPartition } from "../types/metadata.ts";
import { consumerEvents } from "./events.ts";
import type { RunParts } from "./run-parts.ts";

export class MemberEvents {
  readonly #parts: RunParts;
  #joinStartedMs = Date.now();
  #lastHeartbeatMs = 0;

  constructor(parts: RunParts) {
    this.#parts = parts;
  }

  onRebalancing(): void {
    const { client, events, groupId } = this.#parts;
    this.#joinStartedMs = Date.now();
    events.emit(consumerEvents.REBALANCING, { groupId, memberId: client.groupMetadata().memberId });
  }

  /** Emits a heartbeat event if one is due. Programs for kafkajs use these events to check that the consumer is alive. */
  beat(): void {
    const { client, events, groupId, heartbeatInterval } = this.#parts;
    const nowMs = Date.now();
    const { generation, memberId } = client.groupMetadata();
    if (memberId === "" || nowMs < this.#lastHeartbeatMs + heartbeatInterval) return;
    this.#lastHeartbeatMs = nowMs;
    events.emit(consumerEvents.HEARTBEAT, { groupId, memberId, groupGenerationId: generation });
  }

  onJoined({ assignor, leaderId, memberId, owned }: RebalanceEvent): void {
    const { events, groupId, logger, topics } = this.#parts;
    const memberAssignment: { [topic: string]: number[] } = {};
    for (const { partition, topic } of owned)
      if (topics.has(topic)) memberAssignment[topic] = [...(memberAssignment[topic] ?? []), partition];
    const payload = {
      groupId,
      memberId,
      leaderId: leaderId ?? "",
      isLeader: leaderId === memberId,
      memberAssignment,
      groupProtocol: assignor ?? "",
      duration: Date.now() - this.#joinStartedMs,
    };
    this.#reportUnsubscribed(owned, memberId);
    events.emit(consumerEvents.GROUP_JOIN, payload);
    logger.info("Consumer has joined the group", payload);
  }

  /**
   * Reports partitions of topics that this member has not subscribed to, by an instrumentation event and in the log. Some group leaders assign such partitions
   * while the subscriptions in a group change.
   */
  #reportUnsubscribed(owned: readonly TopicPartition[], memberId: string): void {
    const { client, events, groupId, logger, topics } = this.#parts;
    const assignedTopics = [...new Set(owned.map(({ topic }) => topic))];
    const topicsNotSubscribed = assignedTopics.filter((topic) => !topics.has(topic));
    if (topicsNotSubscribed.length === 0) return;
    const { generation } = client.groupMetadata();
    const payload = {
      groupId,
      generationId: generation,
      memberId,
      assignedTopics,
      topicsNotSubscribed,
      topicsSubscribed: [...topics.keys()],
    };
    events.emit(consumerEvents.RECEIVED_UNSUBSCRIBED_TOPICS, payload);
    logger.warn("Partitions of topics that this consumer has not subscribed to are ignored", payload);
  }
}
