// The entry point of a kafkajs program: holds a cluster's settings and creates producers, consumers and admin clients.
import { adminEvents, createAdmin } from "./admin/admin.ts";
import type { ConnectionParts } from "./base/connection.ts";
import { Instrumentation } from "./base/instrumentation.ts";
import { createLogger } from "./base/logger.ts";
import { resolveRetry } from "./base/retry.ts";
import { createConsumer } from "./consumer/consumer.ts";
import { consumerEvents } from "./consumer/events.ts";
import { LocalMembers } from "./consumer/local-members.ts";
import { createProducer, producerEvents } from "./producer/producer.ts";
import type { Admin } from "./types/admin.ts";
import type { AdminConfig, ConsumerConfig, KafkaConfig, ProducerConfig, RetryOptions } from "./types/config.ts";
import type { Consumer } from "./types/consumer.ts";
import type { Logger } from "./types/logger.ts";
import type { Producer } from "./types/producer.ts";

const events = { admin: adminEvents, producer: producerEvents, consumer: consumerEvents } as const;
const namespaces = { admin: "Admin", producer: "Producer", consumer: "Consumer" } as const;

export class Kafka {
  readonly #config: KafkaConfig;
  readonly #logger: Logger;
  readonly #members = new LocalMembers();

  constructor(config: KafkaConfig) {
    this.#config = config;
    this.#logger = createLogger(config.logLevel, config.logCreator);
  }

  producer(config: ProducerConfig = {}): Producer {
    const retry = config.idempotent ? { retries: Number.MAX_SAFE_INTEGER, ...config.retry } : config.retry;
    return createProducer(this.#parts("producer", retry, config.metadataMaxAge), config, this.#members);
  }

  consumer(config: ConsumerConfig): Consumer {
    return createConsumer(this.#parts("consumer", config.retry, config.metadataMaxAge), config, this.#members);
  }

  admin(config: AdminConfig = {}): Admin {
    return createAdmin(this.#parts("admin", config.retry));
  }

  logger(): Logger {
    return this.#logger;
  }

  #parts(kind: keyof typeof events, retry: RetryOptions | undefined, metadataMaxAge?: number): ConnectionParts {
    const logger = this.#logger.namespace(namespaces[kind]);
    return {
      config: this.#config,
      logger,
      metadataMaxAge,
      retry: resolveRetry(this.#config.retry, retry),
      connectRetry: resolveRetry(this.#config.retry),
      events: new Instrumentation(kind, events[kind], logger),
    };
  }
}
