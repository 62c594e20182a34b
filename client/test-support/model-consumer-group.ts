// Adds the consumer protocol (KIP-848) to the model of a group's coordinator. The partitions of each topic go to its
// subscribers in turn, in the order in which they joined. As in Kafka, a member gets a partition only after the old
// owner has reported that it gave it up, and an assignment is sent only if it is new.
import {
  ApiKey,
  type ConsumerGroupHeartbeatRequest,
  ErrorCode,
  type OffsetCommitRequest,
} from "@blumfeld/core/protocol";
import type { ModelCluster } from "./model-cluster.ts";
import { ModelGroup } from "./model-group.ts";
import type { Reaction, ScriptedRequest } from "./scripted-network.ts";

/** Partitions are written as `topicId/partition`. */
interface Member {
  epoch: number;
  topics: readonly string[];
  pattern: string | null;
  /** The partitions of the last assignment that was sent. */
  assigned: readonly string[];
  /** The partitions that no other member may get: the assigned ones, and those that are not yet given up. */
  held: readonly string[];
}

export class ModelConsumerGroup extends ModelGroup {
  heartbeatIntervalMs = 100;
  /** The cluster's `group.version`. With 0, the cluster does not offer the consumer protocol. */
  groupVersion = 1;
  readonly #cluster: ModelCluster;
  readonly #members = new Map<string, Member>();
  #epoch = 0;
  #targets = "";

  constructor(cluster: ModelCluster) {
    super(cluster.time);
    this.#cluster = cluster;
  }

  override get memberIds(): string[] {
    return [...super.memberIds, ...this.#members.keys()];
  }

  override expel(memberId: string): void {
    if (this.#members.has(memberId)) this.#members.delete(memberId);
    else super.expel(memberId);
  }

  override answer(request: ScriptedRequest): Reaction | Promise<Reaction> | undefined {
    if (request.key === ApiKey.ConsumerGroupHeartbeat)
      return { answer: this.#heartbeat(request.body as ConsumerGroupHeartbeatRequest) };
    if (request.key !== ApiKey.ApiVersions) return super.answer(request);
    const finalizedFeatures = [
      { name: "metadata.version", minVersionLevel: 20, maxVersionLevel: 20 },
      { name: "group.version", minVersionLevel: this.groupVersion, maxVersionLevel: this.groupVersion },
    ].filter(({ maxVersionLevel }) => maxVersionLevel > 0);
    return { answer: { ...this.#cluster.apiVersions(), finalizedFeaturesEpoch: 1, finalizedFeatures } };
  }

  protected override commitErrorCode(request: OffsetCommitRequest): number {
    if (this.#members.size === 0) return super.commitErrorCode(request);
    const member = this.#members.get(request.memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    return member.epoch === request.generationIdOrMemberEpoch ? ErrorCode.NONE : ErrorCode.STALE_MEMBER_EPOCH;
  }

  #heartbeat(request: ConsumerGroupHeartbeatRequest): object {
    const { memberEpoch, memberId, rebalanceTimeoutMs, subscribedTopicNames, topicPartitions } = request;
    if (memberEpoch < 0) {
      this.#members.delete(memberId);
      return { errorCode: 0, memberId, memberEpoch };
    }
    const isFull = rebalanceTimeoutMs >= 0 && subscribedTopicNames !== null && topicPartitions !== null;
    if (memberEpoch === 0) {
      if (!isFull || topicPartitions.length > 0) return { errorCode: ErrorCode.INVALID_REQUEST };
      this.#members.set(memberId, { epoch: 0, topics: [], pattern: null, assigned: [], held: [] });
    }
    const member = this.#members.get(memberId);
    if (member === undefined) return { errorCode: ErrorCode.UNKNOWN_MEMBER_ID };
    if (member.epoch !== memberEpoch) return { errorCode: ErrorCode.FENCED_MEMBER_EPOCH };
    member.topics = subscribedTopicNames ?? member.topics;
    member.pattern = request.subscribedTopicRegex ?? member.pattern;
    const owned = topicPartitions?.flatMap(({ partitions, topicId }) => partitions.map((at) => `${topicId}/${at}`));
    if (owned !== undefined)
      member.held = member.held.filter((key) => owned.includes(key) || member.assigned.includes(key));
    const before = member.assigned.join();
    this.#reconcile(member);
    const assignment = isFull || member.assigned.join() !== before ? assignmentOf(member.assigned) : null;
    const { heartbeatIntervalMs } = this;
    return { errorCode: 0, memberId, memberEpoch: member.epoch, heartbeatIntervalMs, assignment };
  }

  #reconcile(member: Member): void {
    const members = [...this.#members.values()];
    const targets = JSON.stringify(members.map((one) => this.#targetOf(one)));
    if (targets !== this.#targets) this.#epoch++;
    this.#targets = targets;
    const target = this.#targetOf(member);
    if (member.held.some((key) => !target.includes(key))) {
      member.assigned = member.held.filter((key) => target.includes(key));
      return;
    }
    const heldByOthers = members.filter((one) => one !== member).flatMap(({ held }) => held);
    member.epoch = this.#epoch;
    member.assigned = target.filter((key) => !heldByOthers.includes(key));
    member.held = member.assigned;
  }

  #targetOf(member: Member): string[] {
    return [...this.#cluster.topics].flatMap(([name, { id, partitions }]) => {
      const subscribers = [...this.#members.values()].filter(
        ({ pattern, topics }) => topics.includes(name) || (pattern !== null && new RegExp(`^(${pattern})$`).test(name)),
      );
      return partitions.flatMap((_, at) => (subscribers[at % subscribers.length] === member ? [`${id}/${at}`] : []));
    });
  }
}

function assignmentOf(keys: readonly string[]): object {
  const byTopic = new Map<string, number[]>();
  for (const key of keys) {
    const [topicId, partition] = key.split("/") as [string, string];
    byTopic.set(topicId, [...(byTopic.get(topicId) ?? []), Number(partition)]);
  }
  return { topicPartitions: [...byTopic].map(([topicId, partitions]) => ({ topicId, partitions })) };
}
