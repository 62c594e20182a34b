// Sends requests to a cluster: to any broker, a certain broker, the controller or a coordinator. Keeps the metadata fresh. Producer, consumer and admin are
// built on it. Only `retrying` retries; the other methods send a request once.
import { clientBackoffMs, onAbort, version as softwareVersion, type Timers, unlessAborted } from "@blumfeld/core/base";
import { ApiKey, type MetadataResponse, type RequestInitOf, type ResponseOf } from "@blumfeld/core/protocol";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import { TcpNetwork } from "@blumfeld/host/transport";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import { processWarnings } from "../base/process-warnings.ts";
import { saslAuthenticator } from "../security/sasl.ts";
import { tlsOf } from "../security/tls.ts";
import type { ClientMetrics } from "../telemetry/client-metrics.ts";
import type { BrokerAddress } from "./addresses.ts";
import type { Answer, BrokerConnection, RequestOptions } from "./broker-connection.ts";
import { ConnectionPool, type Lane } from "./connection-pool.ts";
import { type ClientContext, silentLogger } from "./context.ts";
import { Deadlines } from "./deadlines.ts";
import { Metadata, type MetadataOptions, type MetadataQuestion } from "./metadata.ts";
import { type ClientOptions, resolveClientOptions } from "./options.ts";
import { SilenceWatch, silenceCheckMs } from "./silence-watch.ts";

export type CoordinatorKind = "group" | "transaction" | "share";
const coordinatorKeyTypes: Readonly<Record<CoordinatorKind, number>> = { group: 0, transaction: 1, share: 2 };

/** The endpoint type with which a DescribeCluster request asks for the controllers instead of the brokers. */
export const controllerEndpoints = 2;

export interface NodeRequestOptions extends RequestOptions {
  readonly lane?: Lane;
}

export interface RetryOptions {
  readonly signal?: AbortSignal;
  /** How long all attempts together may take, in milliseconds. Default: the client's apiTimeoutMs. */
  readonly timeoutMs?: number;
  /** Called before each retry, for example to forget an outdated coordinator. */
  readonly beforeRetry?: (error: KafkaError) => void;
}

interface Coordinator {
  readonly kind: CoordinatorKind;
  readonly id: string;
  readonly nodeId: number;
}

interface Candidate {
  readonly node: string;
  readonly address: BrokerAddress;
}

export class ClusterClient {
  readonly context: ClientContext;
  readonly metadata: Metadata;
  readonly pool: ConnectionPool;
  readonly #watch: SilenceWatch;
  /** By `kind:id`. */
  readonly #coordinators = new Map<string, Coordinator>();
  /** The start time of the first request that has failed since a broker last answered. Null if there is none. */
  #unansweredSinceMs: number | null = null;
  #closed = false;

  constructor(options: ClientOptions, metadataOptions: MetadataOptions, metrics: ClientMetrics | null = null) {
    const clock = options.ports?.clock ?? systemClock;
    const timers: Timers = options.ports?.timers ?? systemTimers;
    const random = options.ports?.random ?? systemRandom;
    const logger = options.logger ?? silentLogger;
    this.context = {
      network: options.ports?.network ?? new TcpNetwork(),
      clock,
      timers,
      random,
      options: resolveClientOptions(options),
      deadlines: new Deadlines(clock, timers),
      logger,
      programLogger: options.logger ?? processWarnings(),
      tls: options.tls === undefined ? null : tlsOf(options.tls, clock, logger),
      authenticator:
        options.authenticator ?? (options.sasl === undefined ? null : saslAuthenticator(options.sasl, random)),
      softwareVersion,
      metrics: options.metricsPush === false ? null : metrics,
    };
    this.#watch = this.#silenceWatch();
    this.pool = new ConnectionPool(this.context, () => this.#watch.arm(), {
      clusterId: () => (options.clusterCheck === false ? null : this.metadata.clusterId),
      onMisrouted: ({ message }) => {
        this.context.logger.warn({ error: message }, "the client connects to the bootstrap addresses again");
        this.metadata.forgetBrokers();
        this.metadata.requestRefresh();
      },
    });
    this.metadata = new Metadata(this.context, metadataOptions, (question) => this.#askMetadata(question));
    this.metadata.onUpdate(() => this.pool.retain(this.#addresses()));
    this.metadata.onLeaderReplaced = (nodeId) => this.#watch.onReplaced(String(nodeId));
  }

  #silenceWatch(): SilenceWatch {
    return new SilenceWatch({
      clock: this.context.clock,
      deadlines: this.context.deadlines,
      overdueMs: () => this.pool.overdueMs(),
      nodes: () => {
        const nodes = this.context.options.endpointType === "controller" ? [] : [...this.#addresses().keys()];
        const rank = (node: string): number =>
          this.pool.ready(node, "main") === null ? 1 + this.pool.backoffLeftMs(node, "main") : 0;
        return nodes.sort((one, other) => rank(one) - rank(other));
      },
      askBrokers: (witness, silent) => this.#askWitness(witness, silent),
      giveUp: (node) => {
        this.pool.closeNode(node, "the broker does not respond, and the cluster continues without it");
        this.metadata.requestRefresh();
      },
    });
  }

  /** Returns the nodes that the witness lists. What it says of the silent nodes' work goes to the watch directly. */
  async #askWitness(witness: string, silent: readonly string[]): Promise<Set<string>> {
    const connection = await this.pool.connect(witness, this.#addresses().get(witness)!, "main");
    // A coordinator holds back its answer during a rebalance, which is no reason to ask for partitions.
    const waitedFor = this.pool.overdueMs("coordinator");
    const names = this.metadata.topicsLedBy(silent.filter((node) => waitedFor.has(node)).map(Number));
    const topics = names.map((name) => ({ name }));
    const { body } = await connection.request(ApiKey.Metadata, { topics, allowAutoTopicCreation: false });
    if (body.brokers.length === 0) throw clientError("BROKER_NOT_AVAILABLE", "the response names no broker");
    if (names.length > 0) this.metadata.apply(body, names);
    const listed = body.brokers.map(({ nodeId }) => String(nodeId));
    for (const node of silent) if (listed.includes(node)) await this.#askCoordinator(connection, node);
    // A bootstrap address has no id. It is given up only while it connects, because another one has answered.
    const connected = this.#bootstrap().filter(({ node }) => this.pool.ready(node, "main") !== null);
    return new Set([...listed, ...connected.map(({ node }) => node)]);
  }

  /** Asks about one of the silent node's groups or transactional ids. An admin client may know thousands of them. */
  async #askCoordinator(witness: BrokerConnection, silent: string): Promise<void> {
    const known = [...this.#coordinators.values()].findLast(({ nodeId }) => String(nodeId) === silent);
    if (known === undefined) return;
    const question = { keyType: coordinatorKeyTypes[known.kind], coordinatorKeys: [known.id] };
    const [found] = (await witness.request(ApiKey.FindCoordinator, question)).body.coordinators;
    if (found?.errorCode !== 0 || found.nodeId === known.nodeId) return;
    this.forgetCoordinator(known.kind, known.id);
    this.#watch.onReplaced(silent);
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** The ready connection to a broker; null if there is none. Never opens a connection. */
  readyConnection(nodeId: number, lane: Lane = "main"): BrokerConnection | null {
    return this.pool.ready(String(nodeId), lane);
  }

  /** Whether a connection to the broker is open, even if the broker throttles it. */
  isConnected(nodeId: number, lane: Lane): boolean {
    return this.pool.isConnected(String(nodeId), lane);
  }

  /** What `connection` would resolve with, if that needs no waiting; otherwise null. */
  connectionNow(nodeId: number, lane: Lane): BrokerConnection | null {
    const broker = this.metadata.brokers.get(nodeId);
    return broker === undefined ? null : this.pool.readyAt(String(nodeId), broker, lane);
  }

  /** The connection to a broker in the metadata. Opens it if needed, after the back-off. */
  async connection(
    nodeId: number,
    lane: Lane = "main",
    signal?: AbortSignal,
    waitMsMax?: number,
  ): Promise<BrokerConnection> {
    const broker = this.metadata.brokers.get(nodeId);
    if (broker === undefined) {
      this.metadata.requestRefresh();
      throw clientError("BROKER_NOT_AVAILABLE", `broker ${nodeId} is not in the cluster's metadata`, undefined, true);
    }
    return this.pool.connect(String(nodeId), broker, lane, signal, waitMsMax);
  }

  /** For how many more milliseconds the broker throttles this client; 0 if it does not. */
  throttleLeftMs(nodeId: number, lane: Lane = "main"): number {
    const broker = this.metadata.brokers.get(nodeId);
    return broker === undefined ? 0 : this.pool.throttleLeftMs(broker, lane);
  }

  /** Sends a request to one broker. */
  async request<Key extends ApiKey>(
    nodeId: number,
    key: Key,
    body: RequestInitOf<Key>,
    options: NodeRequestOptions = {},
  ): Promise<Answer<Key>> {
    const { lane, signal, timeoutMs = this.context.options.requestTimeoutMs } = options;
    const connection = await this.connection(nodeId, lane, signal, timeoutMs);
    return connection.request(key, body, options);
  }

  /** Sends a request to the least busy broker. If that broker cannot be reached, tries the others. */
  async requestAny<Key extends ApiKey>(
    key: Key,
    body: RequestInitOf<Key>,
    options: NodeRequestOptions = {},
  ): Promise<ResponseOf<Key>> {
    const { signal, timeoutMs = this.context.options.requestTimeoutMs } = options;
    const startMs = this.context.clock.monotonicMs();
    let isUnresolved = this.metadata.clusterId === null;
    let failure: unknown;
    for (const candidate of this.#candidates()) {
      signal?.throwIfAborted();
      let connection: BrokerConnection;
      try {
        connection = await this.pool.connect(candidate.node, candidate.address, "main", signal, timeoutMs);
      } catch (error) {
        if (this.#closed || signal?.aborted === true) throw error;
        isUnresolved &&= isLookupFailure(error);
        failure = error;
        continue;
      }
      const answer = await connection.request(key, body, options);
      this.#unansweredSinceMs = null;
      return answer.body;
    }
    this.#rebootstrapWhenDue(startMs);
    if (isUnresolved) this.#throwIfResolveTimedOut(failure);
    throw (
      failure ?? clientError("NETWORK_EXCEPTION", "the cluster's metadata contains no broker to send the request to")
    );
  }

  /** Sends a request to the broker that the metadata names as controller. That broker handles the request or forwards it to the active controller. */
  async requestController<Key extends ApiKey>(
    key: Key,
    body: RequestInitOf<Key>,
    options: NodeRequestOptions = {},
  ): Promise<ResponseOf<Key>> {
    if (!this.metadata.brokers.has(this.metadata.controllerId))
      await unlessAborted(this.metadata.refresh(), options.signal);
    const { controllerId, brokers } = this.metadata;
    if (!brokers.has(controllerId)) return this.requestAny(key, body, options);
    return (await this.request(controllerId, key, body, options)).body;
  }

  /** Sends a request to the coordinator of a group or a transactional id. The coordinator is remembered until `forgetCoordinator`. */
  async requestCoordinator<Key extends ApiKey>(
    kind: CoordinatorKind,
    id: string,
    key: Key,
    body: RequestInitOf<Key>,
    options: NodeRequestOptions = {},
  ): Promise<ResponseOf<Key>> {
    const nodeId = await this.coordinator(kind, id, options.signal);
    return (await this.request(nodeId, key, body, { lane: "coordinator", ...options })).body;
  }

  async coordinator(kind: CoordinatorKind, id: string, signal?: AbortSignal): Promise<number> {
    const known = this.#coordinators.get(`${kind}:${id}`)?.nodeId;
    if (known !== undefined && this.metadata.brokers.has(known)) return known;
    const body = { keyType: coordinatorKeyTypes[kind], coordinatorKeys: [id] };
    const answer = await this.requestAny(ApiKey.FindCoordinator, body, { signal });
    const found = answer.coordinators.find((coordinator) => coordinator.key === id);
    if (found === undefined)
      throw clientError("COORDINATOR_NOT_AVAILABLE", `the broker's response contains no coordinator of ${id}`);
    if (found.errorCode !== 0) throw errorFromCode(found.errorCode, `coordinator of ${kind} ${id}`, found.errorMessage);
    if (!this.metadata.brokers.has(found.nodeId)) await unlessAborted(this.metadata.refresh(), signal);
    this.#coordinators.set(`${kind}:${id}`, { kind, id, nodeId: found.nodeId });
    return found.nodeId;
  }

  forgetCoordinator(kind: CoordinatorKind, id: string): void {
    this.#coordinators.delete(`${kind}:${id}`);
  }

  /**
   * Calls `attempt` until it succeeds. After a retriable KafkaError, calls it again, with back-off; any other error is thrown at once. At the timeout, rejects
   * with the last error. If the error calls for new metadata, refreshes the metadata before the next attempt. `attempt` receives a signal, which aborts at the
   * timeout or when `options.signal` aborts. A request that still waits to be sent at that time, for example because its broker throttles this client, is then
   * never sent.
   */
  async retrying<Result>(
    attempt: (leftMs: number, signal: AbortSignal) => Promise<Result>,
    options: RetryOptions = {},
  ): Promise<Result> {
    const { signal } = options;
    const ended = new AbortController();
    const end = (): void => ended.abort(signal?.reason);
    if (signal?.aborted === true) end();
    const forget = signal === undefined ? null : onAbort(signal, end);
    return this.#retry(attempt, options, ended).finally(forget);
  }

  async #retry<Result>(
    attempt: (leftMs: number, signal: AbortSignal) => Promise<Result>,
    options: RetryOptions,
    ended: AbortController,
  ): Promise<Result> {
    const { clock, deadlines, random, options: settings } = this.context;
    const timeoutMs = options.timeoutMs ?? settings.apiTimeoutMs;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    let last: KafkaError | null = null;
    const late = (): KafkaError => {
      const error = last ?? clientError("CLIENT_TIMEOUT", `no broker responded within ${timeoutMs} ms`);
      ended.abort(error);
      return error;
    };
    const policy = { initialMs: settings.retryBackoffMs, maxMs: settings.retryBackoffMsMax };
    for (let retry = 0; ; retry++) {
      try {
        const leftMs = Math.max(1, deadlineMs - clock.monotonicMs());
        return await deadlines.within(attempt(leftMs, ended.signal), leftMs, late);
      } catch (error) {
        if (!(error instanceof KafkaError) || !error.retriable || this.#closed) throw error;
        const pauseMs = clientBackoffMs(policy, retry, random);
        if (clock.monotonicMs() + pauseMs >= deadlineMs) throw error;
        last = error;
        options.beforeRetry?.(error);
        if (error.recovery === "refresh-metadata") this.metadata.refresh().catch(() => {});
        await deadlines.sleep(pauseMs, options.signal);
      }
    }
  }

  /** Closes every connection and timer. Calls in flight reject. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.metadata.close();
    this.pool.close();
    this.context.deadlines.close();
  }

  async #askMetadata(question: MetadataQuestion): Promise<MetadataResponse> {
    const topics = question.topics?.map((name) => ({ name })) ?? null;
    const startMs = this.context.clock.monotonicMs();
    try {
      if (this.context.options.endpointType === "controller") return await this.#askControllers();
      return await this.requestAny(ApiKey.Metadata, {
        topics,
        allowAutoTopicCreation: question.allowAutoTopicCreation,
      });
    } catch (error) {
      this.#rebootstrapWhenDue(startMs);
      throw error;
    }
  }

  /**
   * Asks a controller for the metadata. Controllers do not support Metadata requests, so this sends DescribeCluster, which returns only the controllers, and no
   * topics.
   */
  async #askControllers(): Promise<MetadataResponse> {
    const body = { includeClusterAuthorizedOperations: false, endpointType: controllerEndpoints };
    const answer = await this.requestAny(ApiKey.DescribeCluster, body);
    if (answer.errorCode !== 0) throw errorFromCode(answer.errorCode, "DescribeCluster", answer.errorMessage);
    const brokers = answer.brokers.map((node) => ({ ...node, nodeId: node.brokerId }));
    return { ...answer, brokers, topics: [] };
  }

  /**
   * The brokers to try, one after another: those with a ready connection, the least busy first; then those whose back-off is over, in random order; then the
   * rest. Brokers whose answers are overdue come last.
   */
  *#candidates(): Iterable<Candidate> {
    const { random } = this.context;
    const overdue = this.pool.overdueMs();
    const all = [...this.#addresses()].map(([node, address]) => {
      const ready = this.pool.ready(node, "main");
      const backoffLeftMs = this.pool.backoffLeftMs(node, "main");
      const rank = ready === null ? 1000 + backoffLeftMs : Math.min(ready.inFlightCount, 999);
      const isSilent = (overdue.get(node) ?? 0) >= silenceCheckMs;
      return { node, address, rank: isSilent ? rank + 1e9 : rank, tie: random.uint32() };
    });
    all.sort((a, b) => a.rank - b.rank || a.tie - b.tie);
    const knewBrokers = this.metadata.brokers.size > 0;
    yield* all;
    // No broker of the metadata could be reached, so try the bootstrap addresses.
    if (knewBrokers) yield* this.#bootstrap();
  }

  #addresses(): Map<string, BrokerAddress> {
    const addresses = new Map<string, BrokerAddress>();
    for (const broker of this.metadata.brokers.values()) addresses.set(String(broker.nodeId), broker);
    if (addresses.size === 0) for (const { node, address } of this.#bootstrap()) addresses.set(node, address);
    return addresses;
  }

  #throwIfResolveTimedOut(failure: unknown): void {
    const { bootstrapResolveTimeoutMs: timeoutMs, bootstrapServers } = this.context.options;
    const nowMs = this.context.clock.monotonicMs();
    if (timeoutMs === 0 || nowMs - (this.#unansweredSinceMs ?? nowMs) < timeoutMs) return;
    const hosts = bootstrapServers.map(({ host }) => host).join(", ");
    const message = `bootstrapServers: ${hosts} did not resolve within bootstrapResolveTimeoutMs=${timeoutMs}`;
    throw clientError("CLIENT_INVALID_OPTION", message, failure, false, "Check the host names and the DNS.");
  }

  #bootstrap(): Candidate[] {
    return this.context.options.bootstrapServers.map((address, index) => ({ node: `bootstrap-${index}`, address }));
  }

  /**
   * Call this when a request that began at `startMs` has failed. If no known broker has answered for `rebootstrapAfterMs`, the client forgets the brokers and
   * connects to the bootstrap addresses again.
   */
  #rebootstrapWhenDue(startMs: number): void {
    this.#unansweredSinceMs ??= startMs;
    const silentMs = this.context.clock.monotonicMs() - this.#unansweredSinceMs;
    if (silentMs < this.context.options.rebootstrapAfterMs || this.metadata.brokers.size === 0) return;
    this.context.logger.warn(
      { silentMs },
      "none of the cluster's known brokers responds: the client connects to the bootstrap addresses again",
    );
    this.#unansweredSinceMs = null;
    this.metadata.forgetBrokers();
  }
}

function isLookupFailure(error: unknown): boolean {
  const code = (error as { readonly cause?: { readonly code?: unknown } }).cause?.code;
  return code === "ENOTFOUND" || code === "EAI_AGAIN";
}
