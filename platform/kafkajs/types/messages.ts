// The types of messages that programs send and receive.
import type { CompressionTypes } from "../base/constants.ts";
import type { PartitionMetadata } from "./metadata.ts";

export interface IHeaders {
  [key: string]: Buffer | string | (Buffer | string)[] | undefined;
}

export interface Message {
  key?: Buffer | string | null;
  value: Buffer | string | null;
  partition?: number;
  headers?: IHeaders;
  /** The message's timestamp in milliseconds since 1970, as text. */
  timestamp?: string;
}

export interface PartitionerArgs {
  topic: string;
  partitionMetadata: PartitionMetadata[];
  message: Message;
}

export type ICustomPartitioner = () => (args: PartitionerArgs) => number;
export type DefaultPartitioner = ICustomPartitioner;
export type LegacyPartitioner = ICustomPartitioner;

interface ReceivedMessage {
  key: Buffer | null;
  value: Buffer | null;
  timestamp: string;
  attributes: number;
  offset: string;
}

/** The first form is that of messages from brokers before 0.11. It is declared because kafkajs declares it; this package never returns such messages. */
export type KafkaMessage =
  (ReceivedMessage & { size: number; headers?: never }) | (ReceivedMessage & { headers: IHeaders; size?: never });

interface SendOptions {
  /**
   * Which replicas must have the messages before the broker acknowledges them: all in-sync ones (-1) or only the leader (1). 0: the broker sends no
   * acknowledgement.
   */
  acks?: number;
  timeout?: number;
  compression?: CompressionTypes;
}

export interface TopicMessages {
  topic: string;
  messages: Message[];
}

export interface ProducerRecord extends SendOptions, TopicMessages {}

export interface ProducerBatch extends SendOptions {
  topicMessages?: TopicMessages[];
}

/** The result for the messages of one call that went to the same partition. */
export type RecordMetadata = {
  topicName: string;
  partition: number;
  errorCode: number;
  offset?: string;
  timestamp?: string;
  baseOffset?: string;
  logAppendTime?: string;
  logStartOffset?: string;
};
