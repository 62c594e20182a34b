// Options of single clients of an application. In Kafka Streams they are settings with prefixes, such as `restore.consumer.`.
import type { ClientOptions, ConsumerOptions, ProducerOptions } from "@blumfeld/client";

/** What a program can set for a consumer of the application. The application decides the rest, such as the group and the isolation level. */
export type StreamsConsumerOptions = Partial<ClientOptions> &
  Pick<
    ConsumerOptions,
    | "checkCrcs"
    | "fetchBytesMax"
    | "fetchBytesMin"
    | "fetchWaitMsMax"
    | "partitionBufferBytes"
    | "partitionBytesMax"
    | "pollRecordsMax"
    | "rack"
  >;

/** What a program can set for the producers of the application. */
export type StreamsProducerOptions = Partial<ClientOptions> &
  Pick<
    ProducerOptions,
    | "acks"
    | "batchBytes"
    | "blockMsMax"
    | "bufferBytes"
    | "compression"
    | "compressionLevel"
    | "deliveryTimeoutMs"
    | "idempotent"
    | "inFlightRequestsMax"
    | "lingerMs"
    | "metadataIdleMsMax"
    | "requestBytesMax"
    | "retriesMax"
    | "transactionTimeoutMs"
  >;

/** Options of single clients. Those of a single consumer take precedence over those of all consumers. */
export interface StreamsClients {
  /** Kafka's prefix `admin.` */
  readonly admin?: Partial<ClientOptions>;
  /** All consumers. Kafka's prefix `consumer.` */
  readonly consumer?: StreamsConsumerOptions;
  /** The consumer that reads the inputs. Kafka's prefix `main.consumer.` */
  readonly mainConsumer?: StreamsConsumerOptions;
  /** The consumers that read the changelogs. Kafka's prefix `restore.consumer.` */
  readonly restoreConsumer?: StreamsConsumerOptions;
  /** The consumer that fills the global tables. Kafka's prefix `global.consumer.` */
  readonly globalConsumer?: StreamsConsumerOptions;
  /** Kafka's prefix `producer.` */
  readonly producer?: StreamsProducerOptions;
}

type ConsumerKind = "mainConsumer" | "restoreConsumer" | "globalConsumer";

/** The program's options for one of the application's consumers. */
export const consumerSettings = (clients: StreamsClients = {}, kind: ConsumerKind): StreamsConsumerOptions => ({
  ...clients.consumer,
  ...clients[kind],
});
