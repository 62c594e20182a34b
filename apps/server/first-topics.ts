// Creates the topics that a node is told to create at its start. The node asks the controller itself, so this needs
// neither a login nor an advertised address that it can reach.
import { ownOrigin } from "@blumfeld/broker";
import type { MetadataNode } from "@blumfeld/broker/metadata";
import { type Clock, type Logger, sleep, type Timers } from "@blumfeld/core/base";
import { ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import { StartRefused } from "./base/start-refused.ts";

export interface FirstTopic {
  readonly name: string;
  /** Default: the setting num.partitions. */
  readonly partitions?: number | undefined;
  /** Default: the setting default.replication.factor. */
  readonly replicationFactor?: number | undefined;
  readonly configs?: Readonly<Record<string, string>> | undefined;
}

/** How long a topic waits for enough brokers for its replicas. They usually start at the same time as this one. */
const brokersMsMaxDefault = 120_000;
const requestMsMax = 30_000;
const retryMs = 250;

/** Resolves when all topics exist. Those that exist already stay as they are. Rejects with StartRefused. */
export async function createFirstTopics(
  node: MetadataNode,
  topics: readonly FirstTopic[],
  { clock, logger, timers }: { readonly clock: Clock; readonly logger: Logger; readonly timers: Timers },
  brokersMsMax = brokersMsMaxDefault,
): Promise<void> {
  const endMs = clock.monotonicMs() + brokersMsMax;
  for (const { configs = {}, name, partitions = -1, replicationFactor = -1 } of topics) {
    const settings = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
    const topic = { name, numPartitions: partitions, replicationFactor, assignments: [], configs: settings };
    const request = { topics: [topic], timeoutMs: requestMsMax, validateOnly: false };
    for (let tries = 0; node.image.topics.get(name) === undefined; tries++) {
      const answer = await node.channel.request(ApiKey.CreateTopics, request, ownOrigin(requestMsMax));
      const { errorCode, errorMessage } = answer.topics[0]!;
      if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) break;
      const reason = errorMessage ?? errorOf(errorCode).message;
      if (errorCode !== ErrorCode.INVALID_REPLICATION_FACTOR || clock.monotonicMs() >= endMs)
        throw new StartRefused("unsupported", `the topic ${name} cannot be created: ${reason}`, "correct or omit it");
      if (tries === 0)
        logger.warn({ topic: name }, `the topic ${name} waits up to ${brokersMsMax / 1000} s for brokers: ${reason}`);
      await sleep(timers, retryMs);
    }
  }
}
