// What the producers, consumers and admin clients of this package share: settings, log, events, and an admin client for questions about the cluster. Converts
// kafkajs's connection settings to those of Blumfeld's client. Connects only when it is used, because `brokers` may be a function.

import { Admin, type ClientOptions, type TlsOptions } from "@blumfeld/client";
import { timedOut, within } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import type { KafkaConfig, SslOptions } from "../types/config.ts";
import type { Logger } from "../types/logger.ts";
import type { BrokerMetadata } from "../types/metadata.ts";
import { errorFromAnswer, finalError } from "./client-errors.ts";
import { KafkaJSNonRetriableError } from "./errors.ts";
import type { Instrumentation } from "./instrumentation.ts";
import { clientLogger } from "./logger.ts";
import { integerOf } from "./numbers.ts";
import { type ResolvedRetry, retryBudgetMs } from "./retry.ts";
import { saslOf } from "./sasl.ts";
import { timers } from "./timers.ts";

/** The client id that kafkajs sends if the program sets none. */
const clientIdDefault = "kafkajs";
const leaderWaitMs = 100;
const requestTimeoutMsDefault = 30_000;

export interface ConnectionParts {
  readonly config: KafkaConfig;
  readonly retry: ResolvedRetry;
  /**
   * The retry settings of the `Kafka` object. `connect` uses these and not the producer's own settings. Those may allow endless retries, and `connect` would
   * then never report a wrong address.
   */
  readonly connectRetry: ResolvedRetry;
  readonly logger: Logger;
  readonly events: Instrumentation;
  readonly metadataMaxAge?: number;
}

export class ClusterConnection {
  readonly parts: ConnectionParts;
  readonly requestTimeoutMs: number;
  /**
   * The options of Blumfeld's client, except the brokers, because the setting `brokers` may be a function. Creating them throws if one of kafkajs's settings is
   * not supported.
   */
  readonly #options: Omit<ClientOptions, "bootstrapServers">;
  #connecting: Promise<void> | null = null;
  #bootstrapServers: readonly string[] = [];
  #admin: Admin | null = null;
  /** The node id of each broker, by its `host:port`. */
  #nodeIds: ReadonlyMap<string, number> = new Map();

  constructor(parts: ConnectionParts) {
    this.parts = parts;
    this.requestTimeoutMs = integerOf("requestTimeout", parts.config.requestTimeout) ?? requestTimeoutMsDefault;
    this.#options = { ...optionsOf(parts), requestTimeoutMs: this.requestTimeoutMs };
  }

  get isConnected(): boolean {
    return this.#admin !== null;
  }

  /** The node id of the broker at this `host:port`. -1 if the broker joined the cluster after `connect`. */
  nodeIdOf(broker: string): number {
    return this.#nodeIds.get(broker) ?? -1;
  }

  /** Returns options for another client of the same cluster. The program gets kafkajs's instrumentation events for the requests of that client. */
  clientOptions<Own extends object>(own: Own): ClientOptions & Own {
    this.parts.events.watch(this.#options.logger!);
    return { ...this.#options, bootstrapServers: this.#bootstrapServers, ...own };
  }

  /** The admin client for questions about the cluster. Throws before `connect`. */
  get admin(): Admin {
    if (this.#admin === null) throw new KafkaJSNonRetriableError("Not connected: call connect() first");
    return this.#admin;
  }

  /** Connects to the cluster. Resolves when a broker has answered, and rejects if the address or the password is wrong. */
  connect(): Promise<void> {
    if (this.#admin !== null) return Promise.resolve();
    this.#connecting ??= this.#connect().finally(() => {
      this.#connecting = null;
    });
    return this.#connecting;
  }

  async disconnect(): Promise<void> {
    await this.#connecting?.catch(() => {});
    const admin = this.#admin;
    this.#admin = null;
    this.parts.events.unwatch();
    await admin?.close();
  }

  /** Calls the admin client and converts its errors to those of kafkajs. Connects first if the program has not. */
  async call<Result>(work: (admin: Admin) => Promise<Result>): Promise<Result> {
    if (!this.isConnected) await this.connect();
    try {
      return await work(this.admin);
    } catch (error) {
      throw finalError(error, this.parts.retry);
    }
  }

  /** Requests the metadata of these topics from the cluster. `topics`: null for all topics. */
  async metadata(
    topics: readonly string[] | null,
    allowAutoTopicCreation = false,
  ): Promise<BrokerMetadata & { readonly clusterId: string; readonly controllerId: number }> {
    const named = topics === null ? null : topics.map((name) => ({ name }));
    const answer = await this.call((admin) =>
      admin.request("any", ApiKey.Metadata, { topics: named, allowAutoTopicCreation }),
    );
    return {
      clusterId: answer.clusterId ?? "",
      controllerId: answer.controllerId,
      brokers: answer.brokers.map(({ host, nodeId, port, rack }) => ({ nodeId, host, port, rack: rack ?? undefined })),
      topicMetadata: answer.topics.map(({ errorCode, name, partitions }) => ({
        topicErrorCode: errorCode,
        topic: name ?? "",
        partitionMetadata: partitions
          .map((partition) => ({
            partitionErrorCode: partition.errorCode,
            partitionId: partition.partitionIndex,
            leader: partition.leaderId,
            replicas: partition.replicaNodes,
            isr: partition.isrNodes,
            offlineReplicas: partition.offlineReplicas,
          }))
          .sort((one, other) => one.partitionId - other.partitionId),
      })),
    };
  }

  /** Waits until the topics exist and their partitions have leaders. Creates missing topics if that is allowed. */
  async waitForTopics(topics: readonly string[], allowAutoTopicCreation: boolean, timeoutMs?: number): Promise<void> {
    const deadlineMs = Date.now() + (timeoutMs ?? retryBudgetMs(this.parts.retry));
    for (;;) {
      const { topicMetadata } = await this.metadata(topics, allowAutoTopicCreation);
      const code = topicMetadata
        .flatMap((topic) => [topic.topicErrorCode, ...topic.partitionMetadata.map((one) => one.partitionErrorCode)])
        .find((one) => one !== 0 && one !== replicaNotAvailable);
      const failure = errorFromAnswer(code ?? 0);
      if (failure === null) return;
      if (!failure.retriable || Date.now() + leaderWaitMs > deadlineMs) throw failure;
      await new Promise((resolve) => setTimeout(resolve, leaderWaitMs));
      // Another request would connect again, and that connection would keep the process alive.
      if (!this.isConnected) throw failure;
    }
  }

  async #connect(): Promise<void> {
    const { connectRetry: retry, events } = this.parts;
    this.#bootstrapServers = await brokersOf(this.parts.config, this.requestTimeoutMs);
    const admin = new Admin(this.clientOptions({}));
    try {
      const { nodes } = await admin.describeCluster({ timeoutMs: retryBudgetMs(retry) });
      this.#nodeIds = new Map(nodes.map(({ host, nodeId, port }) => [`${host}:${port}`, nodeId]));
    } catch (error) {
      await admin.close();
      events.unwatch();
      throw finalError(error, retry);
    }
    this.#admin = admin;
  }
}

/** Kafka's error code REPLICA_NOT_AVAILABLE: a replica of the partition is offline. It is ignored, because clients can still use the partition. */
const replicaNotAvailable = 9;

async function brokersOf({ brokers }: KafkaConfig, waitMs: number): Promise<readonly string[]> {
  const list = typeof brokers === "function" ? await within(timers, waitMs, Promise.resolve(brokers())) : brokers;
  if (list === timedOut)
    throw new KafkaJSNonRetriableError(`The function brokers has not returned within requestTimeout=${waitMs}`);
  if (!Array.isArray(list) || list.length === 0)
    throw new KafkaJSNonRetriableError(
      `brokers=${JSON.stringify(list)} contains no broker: set it to a list of "host:port"`,
    );
  return list;
}

function optionsOf({
  config,
  logger,
  metadataMaxAge,
  retry,
}: ConnectionParts): Omit<ClientOptions, "bootstrapServers"> {
  if (config.socketFactory != null)
    throw new KafkaJSNonRetriableError("socketFactory is not supported: the client opens its own sockets");
  const { clientId, connectionTimeout, sasl, ssl } = config;
  return {
    clientId: String(clientId ?? clientIdDefault),
    logger: clientLogger(logger.namespace("Client")),
    apiTimeoutMs: retryBudgetMs(retry),
    retryBackoffMs: Math.round(retry.initialRetryTime),
    retryBackoffMsMax: Math.round(Math.max(retry.initialRetryTime, retry.maxRetryTime)),
    connectTimeoutMs: integerOf("connectionTimeout", connectionTimeout),
    metadataAgeMsMax: integerOf("metadataMaxAge", metadataMaxAge),
    ...(sasl ? saslOf(sasl, logger) : {}),
    ...(ssl ? { tls: tlsOf(ssl) } : {}),
  };
}

/**
 * Converts kafkajs's setting `ssl` to the TLS options of Blumfeld's client. Throws for options that this client does not support: if they were ignored, a
 * certificate check might be missing unnoticed.
 */
function tlsOf(ssl: true | SslOptions): TlsOptions | true {
  if (typeof ssl !== "object") return true;
  const { ca, cert, key, passphrase, rejectUnauthorized, ...others } = ssl;
  const unknown = Object.entries(others).find(([, value]) => value != null);
  if (unknown !== undefined)
    throw new KafkaJSNonRetriableError(
      `ssl.${unknown[0]} is not supported; the supported options are ca, cert, key, passphrase and rejectUnauthorized`,
    );
  return {
    ca: pemOf("ca", ca),
    cert: pemOf("cert", cert),
    key: pemOf("key", key),
    passphrase: passphrase ?? undefined,
    ...(rejectUnauthorized === false ? { checkCertificate: false, checkHost: false } : {}),
  };
}

function pemOf(name: string, given: unknown): string | undefined {
  if (given == null || given === "") return undefined;
  const parts = (Array.isArray(given) ? given : [given]) as unknown[];
  const text = parts.map((part) => (typeof part === "string" || Buffer.isBuffer(part) ? part.toString() : null));
  if (text.includes(null) || !text.every((part) => part!.includes("-----BEGIN")))
    throw new KafkaJSNonRetriableError(`ssl.${name} is not a PEM string or a list of PEM strings`);
  return text.join("\n");
}
