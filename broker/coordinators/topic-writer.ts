// Writes records of the node itself, such as audit events and dead letters, to an ordinary topic: directly to the log if this node leads the partition,
// otherwise through the broker that does. Can create a missing topic. Never retries: callers do.
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { ownOrigin } from "../controller/requests/controller-requests.ts";
import type { BrokerParts } from "../parts.ts";
import { type AddressParts, addressOfPartition, shardLane, shardRequestMsMax } from "./shard-address.ts";

const topicCreationMsMax = 30_000;

export type TopicWriterParts = AddressParts &
  Pick<BrokerParts, "clock" | "controllerChannel" | "logger"> & {
    /** The partitions on this node. Null if the node does not have the broker role. */
    readonly partitions: Pick<BrokerParts["partitions"], "get"> | null;
  };

export class TopicWriter {
  private readonly parts: TopicWriterParts;
  private readonly underWay = new Set<string>();

  constructor(parts: TopicWriterParts) {
    this.parts = parts;
  }

  /** The number of the topic's partitions; 0 if this node knows no such topic. */
  partitionCountOf(topic: string): number {
    return this.parts.metadata.image.topics.get(topic)?.partitions.length ?? 0;
  }

  /** Resolves when the controller has answered, even if it has refused to create the topic. Whether the topic exists can be seen in the metadata. */
  async create(
    name: string,
    { configs, partitionCount = -1 }: { readonly partitionCount?: number; readonly configs: Record<string, string> },
  ): Promise<void> {
    if (this.underWay.has(name)) return;
    this.underWay.add(name);
    const { controllerChannel, logger } = this.parts;
    const topic = {
      name,
      numPartitions: partitionCount,
      replicationFactor: -1,
      assignments: [],
      configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
    };
    const request = { topics: [topic], timeoutMs: topicCreationMsMax, validateOnly: false };
    try {
      const answer = await controllerChannel.request(ApiKey.CreateTopics, request, ownOrigin(topicCreationMsMax));
      for (const { errorCode, errorMessage } of answer.topics) {
        if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
        logger.warn({ topic: name, errorCode }, `the topic ${name} could not be created: ${errorMessage}`);
      }
    } catch (error) {
      logger.warn({ topic: name, err: error }, `the topic ${name} could not be created`);
    } finally {
      this.underWay.delete(name);
    }
  }

  /** Writes one batch. Resolves with an error code, which is 0 if the batch is committed. After any other code the batch may have been written all the same. */
  write(topic: string, index: number, batch: Buffer): Promise<number> {
    if (index >= this.partitionCountOf(topic)) return Promise.resolve(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    const at = addressOfPartition(this.parts, topic, index);
    return at === "here" ? this.append(topic, index, batch) : this.produce(at, topic, index, batch);
  }

  private async append(topic: string, index: number, batch: Buffer): Promise<number> {
    const partition = this.parts.partitions?.get(topic, index) ?? null;
    if (partition === null) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const problem = partition.leaderProblem(-1);
    if (problem !== ErrorCode.NONE) return problem;
    if (partition.isBelowMinIsr) return ErrorCode.NOT_ENOUGH_REPLICAS;
    const outcome = partition.append(batch, { origin: "client", nowMs: this.parts.clock.wallMs() });
    if (outcome.kind === "refused") return outcome.errorCode;
    return new Promise((onAppendDone) =>
      partition.wait({ requiredOffset: outcome.lastOffset + 1, needsCommit: true, onAppendDone }),
    );
  }

  private async produce(
    { address, peers }: Exclude<ReturnType<typeof addressOfPartition>, "here">,
    topic: string,
    index: number,
    records: Buffer,
  ): Promise<number> {
    const topicId = this.parts.metadata.image.topics.get(topic)!.id;
    const partitionData = [{ index, records }];
    try {
      const answer = await peers.request(
        address,
        ApiKey.Produce,
        {
          transactionalId: null,
          acks: -1,
          timeoutMs: shardRequestMsMax,
          topicData: [{ name: topic, topicId, partitionData }],
        },
        { timeoutMs: shardRequestMsMax, lane: shardLane },
      );
      const row = answer.responses[0]?.partitionResponses.find((one) => one.index === index);
      return row?.errorCode ?? ErrorCode.NOT_LEADER_OR_FOLLOWER;
    } catch {
      // The broker that leads the partition is gone or too busy. The caller may retry.
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }
  }
}
