// Creates topics on demand: the coordinators' internal topics, and topics that a Metadata request names while auto.create.topics.enable is on. One request for
// a topic at a time.
import type { Logger } from "@blumfeld/core/base";
import {
  consumerOffsetsTopic,
  isInternalTopic,
  shareGroupStateTopic,
  topicNameProblem,
  transactionStateTopic,
} from "@blumfeld/core/model";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { ApiKey, ErrorCode, type RequestOf } from "@blumfeld/core/protocol";
import type { ControllerChannel, ControllerOrigin } from "../base/interfaces.ts";

type NewTopic = RequestOf<typeof ApiKey.CreateTopics>["topics"][number];

/** The topic's settings: for a coordinator's topic from that coordinator's settings, for others from this broker's defaults. */
function automaticTopic(settings: BrokerSettings, name: string): NewTopic {
  const topic = (numPartitions: number, replicationFactor: number, configs: Record<string, string>): NewTopic => ({
    name,
    numPartitions,
    replicationFactor,
    assignments: [],
    configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
  });
  switch (name) {
    case consumerOffsetsTopic:
      return topic(settings.get("offsets.topic.num.partitions"), settings.get("offsets.topic.replication.factor"), {
        "compression.type": "producer",
        "cleanup.policy": "compact",
        "segment.bytes": String(settings.get("offsets.topic.segment.bytes")),
      });
    case transactionStateTopic:
      return topic(
        settings.get("transaction.state.log.num.partitions"),
        settings.get("transaction.state.log.replication.factor"),
        {
          "compression.type": "uncompressed",
          "cleanup.policy": "compact",
          "min.insync.replicas": String(settings.get("transaction.state.log.min.isr")),
          "segment.bytes": String(settings.get("transaction.state.log.segment.bytes")),
          "unclean.leader.election.enable": "false",
        },
      );
    case shareGroupStateTopic:
      return topic(
        settings.get("share.coordinator.state.topic.num.partitions"),
        settings.get("share.coordinator.state.topic.replication.factor"),
        {
          "compression.type": "producer",
          "cleanup.policy": "delete",
          "min.insync.replicas": String(settings.get("share.coordinator.state.topic.min.isr")),
          "segment.bytes": String(settings.get("share.coordinator.state.topic.segment.bytes")),
          "retention.ms": "-1",
        },
      );
    default:
      // Pass the partition count and the replication factor explicitly. With -1 the controller would use its own defaults, which may differ from this broker's.
      return topic(settings.get("num.partitions"), settings.get("default.replication.factor"), {});
  }
}

export class TopicCreator {
  private readonly settings: BrokerSettings;
  private readonly channel: Pick<ControllerChannel, "request">;
  private readonly underWay = new Set<string>();
  private readonly logger: Pick<Logger, "warn">;
  /** The last logged refusal of each internal topic. Clients ask again many times a second. */
  private readonly refusals = new Map<string, string>();

  constructor(settings: BrokerSettings, channel: Pick<ControllerChannel, "request">, logger: Pick<Logger, "warn">) {
    this.logger = logger;
    this.settings = settings;
    this.channel = channel;
  }

  /**
   * Asks the controller to create the topics, without waiting for it. Returns an error code for each topic, because none of them exists yet:
   * INVALID_TOPIC_EXCEPTION if the name is invalid, otherwise UNKNOWN_TOPIC_OR_PARTITION, after which clients try again. The controller checks whether `origin`
   * may create them.
   */
  create(names: readonly string[], origin: ControllerOrigin): ReadonlyMap<string, ErrorCode> {
    const outcomes = new Map<string, ErrorCode>();
    const topics: NewTopic[] = [];
    for (const name of names) {
      if (topicNameProblem(name) !== null) {
        outcomes.set(name, ErrorCode.INVALID_TOPIC_EXCEPTION);
        continue;
      }
      outcomes.set(name, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      if (this.underWay.has(name)) continue;
      this.underWay.add(name);
      topics.push(automaticTopic(this.settings, name));
    }
    if (topics.length > 0) void this.request(topics, origin);
    return outcomes;
  }

  private warnOfReplicas(topic: string, reason: string): void {
    if (!isInternalTopic(topic) || this.refusals.get(topic) === reason) return;
    this.refusals.set(topic, reason);
    this.logger.warn(
      { topic, reason },
      `${topic} cannot be created, so the clients that need it wait; start the missing brokers, or lower its replication factor in the brokers' settings`,
    );
  }

  private async request(topics: NewTopic[], origin: ControllerOrigin): Promise<void> {
    try {
      const request = { topics, timeoutMs: origin.timeoutMs, validateOnly: false };
      const response = await this.channel.request(ApiKey.CreateTopics, request, origin);
      for (const { errorCode, errorMessage, name } of response.topics ?? [])
        if (errorCode === ErrorCode.INVALID_REPLICATION_FACTOR) this.warnOfReplicas(name!, String(errorMessage));
    } catch {
      // If the request to create the topics fails, the error is ignored: the client that needs a topic retries, and the controller logs its own errors.
    } finally {
      for (const { name } of topics) this.underWay.delete(name);
    }
  }
}
