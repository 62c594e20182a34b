// Reads the settings of a consumer and of its `run` as kafkajs does, and fills in kafkajs's defaults.
import { KafkaJSNonRetriableError } from "../base/errors.ts";
import { integerOf } from "../base/numbers.ts";
import type { ConsumerConfig } from "../types/config.ts";
import type { ConsumerRunConfig } from "../types/consumer.ts";

export type ConsumerSettings = ReturnType<typeof consumerSettingsOf>;

export function consumerSettingsOf(config: ConsumerConfig) {
  const { groupId } = config;
  if (!groupId) throw new KafkaJSNonRetriableError(`groupId=${String(groupId)} is not a valid name of a group`);
  const sessionTimeout = integerOf("sessionTimeout", config.sessionTimeout) ?? 30_000;
  const heartbeatInterval = integerOf("heartbeatInterval", config.heartbeatInterval) ?? 3000;
  if (heartbeatInterval >= sessionTimeout)
    throw new KafkaJSNonRetriableError(
      `heartbeatInterval=${heartbeatInterval} is not below sessionTimeout=${sessionTimeout}; a third of sessionTimeout is usual`,
    );
  return {
    groupId,
    sessionTimeout,
    heartbeatInterval,
    rebalanceTimeout: integerOf("rebalanceTimeout", config.rebalanceTimeout) ?? 60_000,
    maxBytesPerPartition: integerOf("maxBytesPerPartition", config.maxBytesPerPartition) ?? 1_048_576,
    minBytes: integerOf("minBytes", config.minBytes, 0) ?? 1,
    maxBytes: integerOf("maxBytes", config.maxBytes) ?? 10_485_760,
    maxWaitTimeInMs: integerOf("maxWaitTimeInMs", config.maxWaitTimeInMs, 0) ?? 5000,
    allowAutoTopicCreation: Boolean(config.allowAutoTopicCreation ?? true),
    readUncommitted: Boolean(config.readUncommitted),
    rackId: config.rackId ? String(config.rackId) : undefined,
    partitionAssigners: config.partitionAssigners,
  };
}

export function runSettingsOf(config: ConsumerRunConfig): ConsumerRunConfig {
  const { autoCommit = true, eachBatch, eachBatchAutoResolve, eachMessage, partitionsConsumedConcurrently } = config;
  return {
    eachBatch: eachBatch || undefined,
    eachMessage: eachMessage || undefined,
    eachBatchAutoResolve,
    autoCommit: Boolean(autoCommit),
    autoCommitInterval: integerOf("autoCommitInterval", config.autoCommitInterval, 0),
    autoCommitThreshold: integerOf("autoCommitThreshold", config.autoCommitThreshold, 0),
    partitionsConsumedConcurrently: integerOf("partitionsConsumedConcurrently", partitionsConsumedConcurrently),
  };
}
