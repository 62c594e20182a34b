// Decides where a consumer continues when a topic's name has come to stand for another id. A topic that was created
// again is read from its beginning. A standby's or a restored copy is the same log up to where the histories part.
import { uuidZero } from "@blumfeld/core/base";
import { continuedOffset, type Divergence, divergenceOf } from "@blumfeld/core/model";
import { clientError } from "../base/errors.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { AssignedPartition } from "./assigned-partition.ts";
import { LogTruncatedError } from "./log-truncated.ts";
import type { ResolvedConsumerOptions } from "./options.ts";
import type { PositionCheckContext } from "./position-check.ts";

type Listeners = Pick<ResolvedConsumerOptions, "onCopy" | "onGap">;

export class TopicChange {
  readonly #cluster: ClusterClient;
  readonly #host: PositionCheckContext;
  readonly #listeners: Listeners;

  constructor(cluster: ClusterClient, host: PositionCheckContext, listeners: Listeners) {
    this.#cluster = cluster;
    this.#host = host;
    this.#listeners = listeners;
  }

  /** Moves the partition to its present topic. Returns true as long as it must not be fetched. */
  isPending(assigned: AssignedPartition): boolean {
    const { partition, position: offset, topicId } = assigned;
    const present = this.#cluster.metadata.topic(assigned.topic);
    if (present === undefined || present.id === uuidZero || present.id === topicId) return false;
    const continued = topicId === null ? null : continuedOffset({ topicId, partition, offset }, present);
    const divergence = topicId === null ? null : divergenceOf({ topicId, partition, offset }, present);
    // A broker with outdated metadata may name the deleted topic once more. After a fail-back, that topic is a copy.
    if (present.id === assigned.deletedTopicId && !present.ancestors?.some(({ id }) => id === topicId)) {
      this.#cluster.metadata.requestRefresh();
      return true;
    }
    // The program first gets the records that were fetched from the former topic.
    if (assigned.hasData) return true;
    if (divergence !== null && !this.#moveBack(assigned, divergence)) return true;
    assigned.deletedTopicId = topicId;
    assigned.topicId = present.id;
    assigned.divergedGeneration = null;
    if (continued !== null) {
      // A copy has leader epochs of its own.
      assigned.epochs.begin(assigned.position, -1);
      this.#tell("onCopy", () => this.#listeners.onCopy?.({ topic: assigned.topic, partition, topicId: present.id }));
    } else if (topicId !== null && offset >= 0) this.#beginAgain(assigned);
    return false;
  }

  /** For a position that is ahead of the copy. Returns false until the program has sought, if it has to decide. */
  #moveBack(assigned: AssignedPartition, divergence: Divergence): boolean {
    const { abortedFrom, isUncertain, nextOffset } = divergence;
    const { generation, key, partition, position, topic } = assigned;
    if (this.#host.resetTarget(topic) === null) {
      // The error is raised only once, because a second one would still be due after the program has sought.
      if (assigned.divergedGeneration !== null) return assigned.divergedGeneration !== generation;
      assigned.divergedGeneration = generation;
      const truncation = {
        topic,
        partition,
        position,
        divergentOffset: nextOffset,
        abortedFrom,
        isUncertain,
        leaderEpoch: -1,
      };
      this.#host.fail(new LogTruncatedError([truncation], "copy"));
      return false;
    }
    const gap = { topic, partition, reason: "diverged", ...divergence } as const;
    this.#cluster.context.logger.warn(gap, `${key} was replaced by a copy that lacks the last records that were read`);
    this.#host.freed(assigned.truncate(nextOffset, -1));
    this.#tell("onGap", () => this.#listeners.onGap?.(gap));
    return true;
  }

  #beginAgain(assigned: AssignedPartition): void {
    const { key, partition, position: offset, topic } = assigned;
    const message = `the topic of ${key} was deleted and created again`;
    this.#cluster.context.logger.warn({ topic, partition, offset }, message);
    if (this.#host.resetTarget(topic) === null) {
      this.#host.freed(assigned.seek(-1));
      this.#host.fail(clientError("CLIENT_NO_POSITION", `${message}, and autoOffsetReset is none`));
    } else this.#host.freed(assigned.requireReset("earliest", { offset, isRecreated: true }));
    assigned.tracker.startOffset = -1;
  }

  #tell(name: keyof Listeners, call: () => void): void {
    try {
      call();
    } catch (error) {
      this.#cluster.context.programLogger.warn({ error: String(error) }, `${name} has thrown`);
    }
  }
}
