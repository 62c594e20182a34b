// One connection to one broker: agrees on API versions, matches answers to requests, and gives each request a deadline. The connection pool chooses the broker
// and reconnects; this class does neither. A broker answers in the order of the requests, so one late answer delays all later ones. That is why a missed
// deadline closes the connection and makes every request in flight fail, as in Kafka's own client.
//
//   connecting → negotiating: the socket is open        negotiating → ready: ApiVersions (and authentication) done
//   any → closed: the broker closes the connection, a deadline passes, an answer is malformed, idle, close()
//
// The Buffers of an answer are views of its frame, which is never reused. Keeping one of them keeps the whole frame in memory.

import {
  ByteWriter,
  type Connection,
  type ConnectionHandler,
  MalformedMessage,
  onAbort,
  type TimerHandle,
} from "@blumfeld/core/base";
import {
  ApiKey,
  type ApiVersionsResponse,
  apiOf,
  decodeCorrelationId,
  decodeResponseFrame,
  ErrorCode,
  encodeRequestFrame,
  type RequestInitOf,
  type ResponseOf,
  type ResponseReader,
  UnsupportedVersion,
} from "@blumfeld/core/protocol";
import { connectionChannel, loggerOfClient, requestChannel } from "../base/diagnostics.ts";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import { thrownMessage } from "../base/thrown.ts";
import type { BrokerAddress } from "./addresses.ts";
import type { ClientContext } from "./context.ts";
import { answerFromVersion, requestInVersion, versionMaxOf } from "./older-versions.ts";
import { loginStep, strangerError } from "./strangers.ts";

export interface RequestOptions {
  /** How long to wait for the answer, in milliseconds. Default: the client's requestTimeoutMs. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** The highest version to use, because later ones cannot express the request. */
  readonly versionMax?: number;
  /** The lowest version to use, because in an earlier version the request would mean something else. */
  readonly versionMin?: number;
  /**
   * The only version of the API that may be used for this request, even if Kafka still calls it unstable: in an earlier version the request would mean
   * something else.
   */
  readonly versionExact?: number;
  /**
   * Reads the answer in place of the usual decoder. An answer about thousands of partitions takes much memory as objects, so a caller that keeps only some
   * numbers of it can take them from the bytes.
   */
  readonly readAnswer?: ResponseReader<ApiKey>;
  /** Whether the broker sends no answer to this request, as for Produce with acks 0. The call then resolves when the bytes are sent. */
  readonly noAnswer?: boolean;
}

/** A broker's answer, and the API version in which it was encoded. */
export interface Answer<Key extends ApiKey> {
  readonly version: number;
  readonly body: ResponseOf<Key>;
}

export interface VersionRange {
  readonly minVersion: number;
  readonly maxVersion: number;
}

/** What an authenticator can do with a new connection before it is used. */
export interface AuthenticationSession {
  readonly address: BrokerAddress;
  /** Sends a request on the connection that is being authenticated, and resolves with the broker's answer. */
  request<Key extends ApiKey>(key: Key, body: RequestInitOf<Key>): Promise<ResponseOf<Key>>;
}

/**
 * Runs on each new connection once the broker's API versions are known, and again before the session expires (KIP-368). To refuse the connection, reject.
 * Otherwise, resolve with the session's duration in ms. With 0 or nothing, the session lasts as long as the connection.
 */
export type Authenticator = (session: AuthenticationSession) => Promise<number> | Promise<void>;

/** When this fraction of a session's duration has passed, the client logs in again before it sends the next request, as Kafka's client does. */
const renewalShare = 0.85;

interface InFlight {
  readonly correlationId: number;
  readonly key: ApiKey;
  readonly version: number;
  readonly body: RequestInitOf<ApiKey>;
  readonly readAnswer: ResponseReader<ApiKey> | undefined;
  readonly sentMs: number;
  /**
   * How long to wait for the answer, in milliseconds after `sentMs`. This grows beyond what the caller has requested if the broker throttles this client
   * meanwhile.
   */
  timeoutMs: number;
  /** Settles the caller's promise. Null when the caller no longer waits: the answer is then dropped. */
  settle: { resolve(answer: Answer<ApiKey>): void; reject(error: unknown): void } | null;
  deadline: TimerHandle;
}

const correlationIdMax = 0x7fff_ffff;
const errorUnsupportedVersion = 35;

export class BrokerConnection {
  readonly address: BrokerAddress;
  /** Why the connection was closed; null while it is open. */
  closedReason: string | null = null;
  /** The API versions that the broker supports; empty until the connection is ready. */
  versions: ReadonlyMap<number, VersionRange> = new Map();
  apiVersions: ApiVersionsResponse | null = null;
  lastUsedMs: number;
  /** Called when an answer says how long the broker throttles this client. */
  onThrottled: (throttleTimeMs: number) => void = () => {};
  /** Called for each request that waits for an answer. */
  onWaiting: () => void = () => {};
  /** The cluster and node that the broker must confirm before the connection is ready (KIP-1242). */
  expected: { readonly clusterId: string; readonly nodeId: number } | null = null;
  readonly #context: ClientContext;
  readonly #writer = new ByteWriter(512);
  readonly #inFlight: InFlight[] = [];
  readonly #onClosed: (connection: BrokerConnection, reason: string) => void;
  #socket: Connection | null = null;
  #onAbandoned: (() => void) | null = null;
  #ready = false;
  /**
   * Whether the broker has answered a request other than ApiVersions. If the connection closes before that, the reason may be missing TLS or a missing login,
   * and the error suggests this.
   */
  #isServing = false;
  #correlationId = 0;
  #renewAtMs = Number.POSITIVE_INFINITY;
  #renewal: Promise<void> | null = null;

  private constructor(
    context: ClientContext,
    address: BrokerAddress,
    onClosed: (connection: BrokerConnection, reason: string) => void,
  ) {
    this.#context = context;
    this.address = address;
    this.#onClosed = onClosed;
    this.lastUsedMs = context.clock.monotonicMs();
  }

  /**
   * Connects, negotiates versions and authenticates. If that fails, closes the connection and rejects with a KafkaError. `onCreated` gets the connection
   * before it is ready, so that it can be closed earlier.
   */
  static async open(
    context: ClientContext,
    address: BrokerAddress,
    connectTimeoutMs: number,
    onClosed: (connection: BrokerConnection, reason: string) => void,
    onCreated: (connection: BrokerConnection) => void,
  ): Promise<BrokerConnection> {
    const connection = new BrokerConnection(context, address, onClosed);
    onCreated(connection);
    try {
      const connecting = context.network.connect(
        {
          host: address.host,
          port: address.port,
          timeoutMs: connectTimeoutMs,
          frames: "own",
          ...(context.tls === null ? {} : { tls: context.tls() }),
        },
        (opened) => {
          connection.#socket = opened;
          return connection.#handler();
        },
      );
      connection.onWaiting();
      const socket = await connection.#unlessClosed(connecting);
      connection.#socket = socket;
      if (connection.closedReason !== null) {
        socket.destroy();
        throw connection.#disconnected();
      }
      await connection.#negotiate();
      await connection.#authenticate();
      connection.#ready = true;
      connectedClients.add(context);
      context.metrics?.connected();
      connection.#publishState("open", null);
      return connection;
    } catch (error) {
      const where = `${address.host}:${address.port}`;
      const code = isTlsFailure(error, connectedClients.has(context)) ? "CLIENT_TLS_FAILED" : "NETWORK_EXCEPTION";
      const failure = error instanceof KafkaError ? error : clientError(code, `${where}: ${causeText(error)}`, error);
      connection.close(failure.message);
      throw failure;
    }
  }

  /** Rejects as soon as the connection is closed, because a machine without power does not even refuse to connect. */
  #unlessClosed(connecting: Promise<Connection>): Promise<Connection> {
    return new Promise((resolve, reject) => {
      this.#onAbandoned = () => reject(this.#disconnected());
      connecting.then((socket) => {
        this.#onAbandoned = null;
        if (this.closedReason !== null) socket.destroy();
        resolve(socket);
      }, reject);
    });
  }

  get isReady(): boolean {
    return this.#ready && this.closedReason === null;
  }

  get inFlightCount(): number {
    return this.#inFlight.length;
  }

  /**
   * Since when an answer is due, in monotonic milliseconds: that to the oldest request, or to the attempt to connect. A
   * fetch is due after the time for which it lets the broker wait. Null if the connection waits for nothing.
   */
  get dueSinceMs(): number | null {
    const oldest = this.#inFlight[0];
    if (oldest === undefined) return this.#socket === null ? this.lastUsedMs : null;
    return oldest.sentMs + ((oldest.body as { readonly maxWaitMs?: number }).maxWaitMs ?? 0);
  }

  /** The version for a request of `key`. Throws UNSUPPORTED_VERSION if the broker and this client share none. */
  versionOf(key: ApiKey, versionMax?: number): number {
    return this.#versionFor(key, { versionMax });
  }

  async #authenticate(): Promise<void> {
    const { authenticator, clock, deadlines, options } = this.#context;
    if (authenticator === null) return;
    const login: Promise<unknown> = authenticator({
      address: this.address,
      request: async (key, body) => (await this.#send(key, body, this.#versionFor(key, {}), {})).body,
    });
    // The login may wait for the program's token function, which has no deadline of its own.
    const late = (): Error => new Error(`the login has not ended within requestTimeoutMs=${options.requestTimeoutMs}`);
    const lifetimeMs = (await deadlines.within(login, options.requestTimeoutMs, late)) as number | undefined;
    this.#renewAtMs = lifetimeMs ? clock.monotonicMs() + lifetimeMs * renewalShare : Number.POSITIVE_INFINITY;
  }

  /** Logs in again. New requests wait, because the broker accepts no other request during a login. */
  #renew(): Promise<void> {
    this.#renewal ??= this.#authenticate()
      .catch((error: unknown) => {
        this.close(`the repeated login failed: ${causeText(error)}`);
        // As at a new connection, a failure of the program's token function counts as one that may pass.
        throw error instanceof KafkaError ? error : this.#disconnected();
      })
      .finally(() => {
        this.#renewal = null;
      });
    return this.#renewal;
  }

  /** Sends one request. Rejects with a KafkaError. The caller checks the error codes in the answer's body. */
  request<Key extends ApiKey>(key: Key, body: RequestInitOf<Key>, options: RequestOptions = {}): Promise<Answer<Key>> {
    if (this.closedReason !== null) return Promise.reject(this.#disconnected());
    if (this.#renewal !== null || this.#context.clock.monotonicMs() >= this.#renewAtMs)
      return this.#renew().then(() => this.request(key, body, options));
    try {
      const { versionExact } = options;
      const version =
        versionExact === undefined
          ? this.#versionFor(key, options, versionMaxOf(key, body))
          : this.#exactly(key, versionExact);
      return this.#send(key, body, version, options);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Closes the connection; every request in flight fails. May be called again. */
  close(reason: string): void {
    if (this.closedReason !== null) return;
    this.#onClose(reason);
    this.#socket?.destroy();
    this.#onAbandoned?.();
  }

  #handler(): ConnectionHandler {
    return {
      frameBytesMax: () => this.#context.options.responseBytesMax,
      onFrame: (frame) => this.#onFrame(frame),
      onClose: (reason) => this.#onClose(reason),
    };
  }

  async #negotiate(): Promise<void> {
    const newest = apiOf(ApiKey.ApiVersions).latestStableVersion;
    const body = {
      clientSoftwareName: "blumfeld",
      clientSoftwareVersion: this.#context.softwareVersion,
      ...this.expected,
    };
    let answer = await this.#send(ApiKey.ApiVersions, body, newest, {});
    if (answer.body.errorCode === errorUnsupportedVersion) {
      const offered = answer.body.apiKeys.find((api) => api.apiKey === ApiKey.ApiVersions);
      const version = Math.min(offered?.maxVersion ?? 0, newest);
      answer = await this.#send(ApiKey.ApiVersions, body, version, {});
    }
    if (answer.body.errorCode === ErrorCode.REBOOTSTRAP_REQUIRED) {
      const { host, port } = this.address;
      const message = `${host}:${port} is not broker ${this.expected?.nodeId} of cluster ${this.expected?.clusterId}`;
      throw clientError("REBOOTSTRAP_REQUIRED", message, undefined, true, "Check the brokers' advertised.listeners.");
    }
    if (answer.body.errorCode !== 0) throw errorFromCode(answer.body.errorCode, "ApiVersions");
    this.apiVersions = answer.body;
    this.versions = new Map(answer.body.apiKeys.map((api) => [api.apiKey, api]));
  }

  #versionFor(key: ApiKey, options: RequestOptions, bodyVersionMax = 0x7fff): number {
    const { versionMin = 0 } = options;
    const versionMax = Math.min(options.versionMax ?? bodyVersionMax, bodyVersionMax);
    const facts = apiOf(key);
    const offered = this.versions.get(key);
    const version = Math.min(offered?.maxVersion ?? -1, facts.latestStableVersion, versionMax);
    const oldest = Math.max(facts.minVersion, versionMin);
    if (offered === undefined || version < offered.minVersion || version < oldest) {
      const theirs = offered === undefined ? "none" : `${offered.minVersion} to ${offered.maxVersion}`;
      const ours = `${oldest} to ${Math.min(facts.latestStableVersion, versionMax)}`;
      throw clientError(
        "UNSUPPORTED_VERSION",
        `${facts.name}: the broker ${this.address.host}:${this.address.port} supports versions ${theirs}, but this client needs ${ours}`,
      );
    }
    return version;
  }

  #exactly(key: ApiKey, version: number): number {
    const offered = this.versions.get(key);
    if (offered !== undefined && offered.minVersion <= version && version <= offered.maxVersion) return version;
    const { host, port } = this.address;
    throw clientError(
      "UNSUPPORTED_VERSION",
      `${apiOf(key).name}: the broker ${host}:${port} does not support version ${version}, which this call needs`,
    );
  }

  #send<Key extends ApiKey>(
    key: Key,
    body: RequestInitOf<Key>,
    version: number,
    options: RequestOptions,
  ): Promise<Answer<Key>> {
    const { signal } = options;
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    const socket = this.#socket;
    if (socket === null || this.closedReason !== null) return Promise.reject(this.#disconnected());
    this.#correlationId = this.#correlationId === correlationIdMax ? 1 : this.#correlationId + 1;
    const correlationId = this.#correlationId;
    const chunks = this.#encode(key, body, version, correlationId);
    this.lastUsedMs = this.#context.clock.monotonicMs();
    if (options.noAnswer === true) {
      return new Promise((resolve, reject) => {
        socket.send(chunks, () => {
          if (this.closedReason !== null) reject(this.#disconnected());
          else resolve({ version, body: undefined as unknown as ResponseOf<Key> });
        });
      });
    }
    const timeoutMs = options.timeoutMs ?? this.#context.options.requestTimeoutMs;
    return new Promise<Answer<Key>>((resolve, reject) => {
      const entry: InFlight = {
        correlationId,
        key,
        version,
        body,
        readAnswer: options.readAnswer,
        sentMs: this.lastUsedMs,
        timeoutMs,
        settle: { resolve: resolve as (answer: Answer<ApiKey>) => void, reject },
        deadline: this.#context.deadlines.after(timeoutMs, () => this.#onTimeout(entry)),
      };
      this.#inFlight.push(entry);
      this.onWaiting();
      if (signal !== undefined) abandonOnAbort(entry, signal);
      socket.send(chunks);
    });
  }

  #encode<Key extends ApiKey>(key: Key, body: RequestInitOf<Key>, version: number, correlationId: number): Buffer[] {
    const writer = this.#writer;
    const head = { correlationId, clientId: this.#context.options.clientId };
    try {
      return encodeRequestFrame(key, version, head, requestInVersion(key, version, body), writer);
    } catch (error) {
      writer.discard();
      if (!(error instanceof UnsupportedVersion)) throw error;
      const { host, port } = this.address;
      throw clientError(
        "UNSUPPORTED_VERSION",
        `${error.message}, the newest version that ${host}:${port} supports`,
        error,
      );
    }
  }

  #onFrame(frame: Buffer): void {
    const entry = this.#inFlight.shift();
    if (entry === undefined) return this.close("the broker sent a response without a request");
    entry.deadline.cancel();
    let body: ResponseOf<ApiKey>;
    try {
      const correlationId = decodeCorrelationId(frame);
      if (correlationId !== entry.correlationId) {
        throw new MalformedMessage(
          `the broker sent the response to request ${correlationId} instead of ${entry.correlationId}`,
        );
      }
      const { key, readAnswer, version } = entry;
      const answer = decodeResponseFrame(key, version, frame, readAnswer);
      body = readAnswer === undefined ? answerFromVersion(key, version, answer, entry.body) : answer;
    } catch (error) {
      if (!(error instanceof MalformedMessage)) throw error;
      entry.settle?.reject(this.#malformed(error.reason));
      return this.close(`the response cannot be decoded: ${error.reason}`);
    }
    this.#isServing ||= entry.key !== ApiKey.ApiVersions;
    this.lastUsedMs = this.#context.clock.monotonicMs();
    if ("throttleTimeMs" in body && body.throttleTimeMs > 0) this.#throttle(body.throttleTimeMs);
    this.#context.metrics?.answered(this.address.nodeId, entry.key, this.lastUsedMs - entry.sentMs, body);
    if (requestChannel.hasSubscribers) {
      requestChannel.publish({
        clientId: this.#context.options.clientId,
        broker: `${this.address.host}:${this.address.port}`,
        api: apiOf(entry.key).name,
        version: entry.version,
        responseBytes: frame.length,
        durationMs: this.lastUsedMs - entry.sentMs,
        correlationId: entry.correlationId,
        [loggerOfClient]: this.#context.logger,
      });
    }
    entry.settle?.resolve({ version: entry.version, body });
  }

  #publishState(state: "open" | "closed", reason: string | null): void {
    if (!connectionChannel.hasSubscribers) return;
    const { host, port } = this.address;
    connectionChannel.publish({ clientId: this.#context.options.clientId, broker: `${host}:${port}`, state, reason });
  }

  /**
   * Call this when the broker throttles this client. For `throttleTimeMs`, the broker reads nothing from this connection (KIP-219), so the deadlines of
   * requests in flight are extended by that time.
   */
  #throttle(throttleTimeMs: number): void {
    for (const entry of this.#inFlight) {
      entry.timeoutMs += throttleTimeMs;
      entry.deadline.cancel();
      const leftMs = entry.sentMs + entry.timeoutMs - this.lastUsedMs;
      entry.deadline = this.#context.deadlines.after(leftMs, () => this.#onTimeout(entry));
    }
    this.onThrottled(throttleTimeMs);
  }

  #onTimeout(entry: InFlight): void {
    const { timeoutMs } = entry;
    const { name } = apiOf(entry.key);
    const where = `${this.address.host}:${this.address.port}`;
    entry.settle?.reject(
      clientError("REQUEST_TIMED_OUT", `${name} to ${where}: the broker did not respond within ${timeoutMs} ms`),
    );
    entry.settle = null;
    this.close(`the broker did not respond to ${name} within ${timeoutMs} ms`);
  }

  #onClose(reason: string): void {
    if (this.closedReason !== null) return;
    this.closedReason = reason;
    if (this.#ready) this.#publishState("closed", reason);
    const waiting = this.#inFlight.splice(0);
    for (const entry of waiting) {
      entry.deadline.cancel();
      entry.settle?.reject(this.#disconnected());
    }
    this.#onClosed(this, reason);
  }

  #disconnected(): KafkaError {
    const { host, port } = this.address;
    const reason = this.closedReason ?? "not connected";
    const stranger = strangerError(`${host}:${port}`, reason);
    if (stranger !== null) return stranger;
    const nextStep = this.#isServing || this.#context.authenticator !== null ? undefined : loginStep;
    return clientError(
      "NETWORK_EXCEPTION",
      `${host}:${port}: disconnected (${reason})`,
      undefined,
      undefined,
      nextStep,
    );
  }

  #malformed(reason: string): KafkaError {
    return clientError(
      "NETWORK_EXCEPTION",
      `${this.address.host}:${this.address.port} sent a malformed response: ${reason}`,
    );
  }
}

function abandonOnAbort(entry: InFlight, signal: AbortSignal): void {
  const { settle } = entry;
  if (settle === null) return;
  const finished = onAbort(signal, () => {
    entry.settle = null;
    settle.reject(signal.reason);
  });
  entry.settle = {
    resolve: (answer) => {
      finished();
      settle.resolve(answer);
    },
    reject: (error) => {
      finished();
      settle.reject(error);
    },
  };
}

/** The contexts of the clients that have had a connection, and whose security protocol is therefore right. */
const connectedClients = new WeakSet<object>();

/** Whether connecting failed because of a certificate or the TLS handshake, by the error codes of Node.js and OpenSSL. Retrying does not help then. */
function isTlsFailure(error: unknown, hasConnected: boolean): boolean {
  const { code, message } = (error ?? {}) as { readonly code?: unknown; readonly message?: unknown };
  // Node.js reports this error if the server closes the connection during the TLS handshake, as a listener without TLS does.
  // So does a broker that is killed, or a proxy whose broker is away.
  if (typeof message === "string" && message.includes("before secure TLS connection was established"))
    return !hasConnected;
  return typeof code === "string" && /^(ERR_TLS|ERR_SSL|EPROTO|CERT_|SELF_SIGNED|DEPTH_ZERO|UNABLE_TO_)/.test(code);
}

function causeText(error: unknown): string {
  const message = thrownMessage(error);
  const code = error instanceof Error ? (error as { code?: unknown }).code : undefined;
  return typeof code === "string" && !message.includes(code) ? `${code} ${message}` : message;
}
