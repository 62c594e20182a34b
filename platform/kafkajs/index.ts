// kafkajs's API on Blumfeld's client: programs written for kafkajs run unchanged. docs/reference/client.md lists the intended differences.

export { isRebalancing } from "./base/client-errors.ts";
export { CompressionCodecs } from "./base/compression.ts";
export * from "./base/constants.ts";
export * from "./base/errors.ts";
export { AssignerProtocol } from "./consumer/assigner-protocol.ts";
export { PartitionAssigners } from "./consumer/assigners.ts";
export { Kafka } from "./kafka.ts";
export { Partitioners } from "./producer/partitioners.ts";
export type * from "./types/admin.ts";
export type * from "./types/assigner.ts";
export type * from "./types/config.ts";
export type * from "./types/consumer.ts";
export type * from "./types/events.ts";
export type * from "./types/logger.ts";
export type * from "./types/messages.ts";
export type * from "./types/metadata.ts";
export type * from "./types/producer.ts";
