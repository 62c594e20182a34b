// Options of single clients of an application. In Kafka Streams they are settings with prefixes, such as `restore.consumer.`.
import type { ClientOptions, ConsumerOptions, ProducerOptions } from "@blumfeld/client";

/** What a program can set for a consumer of the application. The application decides the rest, such as the group. */
export type StreamsConsumerOptions = Partial<ClientOptions> &
  Pick<
    ConsumerOptions,
    | "checkCrcs"
    | "fetchBytesMax"
    | "fetchBytesMin"
    | "fetchWaitMsMax"
    | "interceptors"
    | "isolationLevel"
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

/** The options of an application that bear on all its consumers. */
interface SharedSettings extends Pick<ConsumerOptions, "isolationLevel" | "rack"> {
  readonly clients?: StreamsClients;
  readonly processingGuarantee?: string;
}

type ConsumerKind = "mainConsumer" | "restoreConsumer" | "globalConsumer";

/** The program's options for one of the application's consumers. */
export function consumerSettings(streams: SharedSettings, kind: ConsumerKind): StreamsConsumerOptions {
  const { clients = {}, isolationLevel, processingGuarantee, rack } = streams;
  const own = { rack, ...clients.consumer, ...clients[kind] };
  // A table that is restored from its own topic must get the records that its task has processed.
  const ofInputs = kind === "restoreConsumer" ? clients.mainConsumer?.isolationLevel : undefined;
  const level = clients[kind]?.isolationLevel ?? ofInputs ?? own.isolationLevel ?? isolationLevel ?? "read_committed";
  return { ...own, isolationLevel: processingGuarantee === "exactly_once_v2" ? "read_committed" : level };
}
