// One connection to another node, opened when it is needed and reopened after it was lost. Answers arrive in the order of the requests, so an answer that is
// late, malformed or for another request closes the connection, and all requests in flight fail.
//
// The states of the connection, and what changes them:
//   idle → waiting: a request during the back-off     waiting → connecting: the back-off is over     idle → connecting: a request
//   connecting → negotiating: the socket is open      negotiating → ready: ApiVersions answered
//   negotiating → authenticating → ready: if the listener requires a login; ready → authenticating: the session is about to expire (KIP-368)
//   any → idle: closed by either side. A failed attempt doubles the back-off, an answer to a request resets it
import {
  backoffMs,
  type Clock,
  type Connection,
  type ConnectionHandler,
  errorMessage,
  type Logger,
  limits,
  mebibyte,
  type Network,
  version as ownVersion,
  type Random,
  type TimerHandle,
  type Timers,
  withJitter,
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
  UnsupportedVersion,
} from "@blumfeld/core/protocol";
import type { PeerSecurity } from "../security/peer-security.ts";
import { PeerFailure, type PeerFailureKind } from "./peer-failure.ts";
import type { PeerAddress, PeerRequestOptions } from "./peers.ts";
import { connectReasonOf, type UnreachablePeers } from "./unreachable-peers.ts";

/** The most requests of one connection that may wait for an answer, whether they were sent already or not. */
export const peerRequestCountMax = 1_000;
/** How many bytes may wait because the other node has not read them yet. Above this limit, further requests are refused. */
export const peerUnsentBytesMax = 64 * mebibyte;

const correlationIdMax = 0x7fff_ffff;

export interface PeerLinkOptions {
  readonly clientId: string;
  readonly network: Network;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly reconnectMsMin: number;
  readonly reconnectMsMax: number;
  /** The time limit for opening a connection. Each failure in a row doubles it, up to `setupMsMax`. */
  readonly setupMs: number;
  readonly setupMsMax: number;
  readonly unreachable?: UnreachablePeers;
  /** Encryption and login of the connection. Default: none. */
  readonly security?: PeerSecurity;
}

interface Waiting {
  readonly key: ApiKey;
  readonly body: RequestInitOf<ApiKey>;
  readonly versionMax: number;
  readonly resolve: (answer: ResponseOf<ApiKey>) => void;
  readonly reject: (error: unknown) => void;
  deadline: TimerHandle | null;
}

interface InFlight {
  readonly correlationId: number;
  readonly key: ApiKey;
  readonly version: number;
  readonly resolve: (answer: ResponseOf<ApiKey>) => void;
  readonly reject: (error: unknown) => void;
  readonly deadline: TimerHandle | null;
}

type State = "idle" | "waiting" | "connecting" | "negotiating" | "authenticating" | "ready" | "closed";

/** After this share of a login session's lifetime, the connection logs in again before its next request. */
const renewalShare = 0.85;

export class PeerLink {
  readonly address: PeerAddress;
  private readonly options: PeerLinkOptions;
  private readonly waiting = new Set<Waiting>();
  private readonly inFlight: InFlight[] = [];
  private state: State = "idle";
  private connection: Connection | null = null;
  private versions: ReadonlyMap<number, { readonly minVersion: number; readonly maxVersion: number }> = new Map();
  private correlationId = 0;
  private failureCount = 0;
  private nextAttemptMs = 0;
  private attemptTimer: TimerHandle | null = null;
  private renewAtMs = Number.POSITIVE_INFINITY;
  /** The number of the current connection attempt. Events of earlier attempts have a lower number, and are ignored. */
  private attempt = 0;
  /** The time limit for opening the connection, and for each further step until it is ready, in ms. */
  private attemptMs = 0;
  /** Why the last attempt to connect has failed. Null if it has succeeded. */
  private connectProblem: string | null = null;

  constructor(address: PeerAddress, options: PeerLinkOptions) {
    this.address = address;
    this.options = options;
  }

  get isIdle(): boolean {
    return this.waiting.size === 0 && this.inFlight.length === 0;
  }

  request<Key extends ApiKey>(
    key: Key,
    body: RequestInitOf<Key>,
    { timeoutMs, versionMax }: PeerRequestOptions,
  ): Promise<ResponseOf<Key>> {
    if (this.state === "closed") return Promise.reject(this.failure("closed", "the connection is closed"));
    if (this.waiting.size + this.inFlight.length >= peerRequestCountMax)
      return Promise.reject(
        this.failure("overloaded", `${peerRequestCountMax} requests are already waiting for this node`),
      );
    if ((this.connection?.unsentBytes ?? 0) > peerUnsentBytesMax)
      return Promise.reject(this.failure("overloaded", `the node has not read ${peerUnsentBytesMax} bytes yet`));
    return new Promise((resolve, reject) => {
      const entry: Waiting = {
        key,
        body: body as RequestInitOf<ApiKey>,
        versionMax: versionMax ?? Number.MAX_SAFE_INTEGER,
        resolve: resolve as Waiting["resolve"],
        reject,
        deadline: null,
      };
      entry.deadline = this.options.timers.after(timeoutMs, () => this.onDeadline(entry, timeoutMs));
      this.waiting.add(entry);
      if (this.state === "ready") this.sendOrRenew();
      else if (this.state === "idle") this.connectWhenDue();
    });
  }

  private failure(kind: PeerFailureKind, reason: string, cause?: unknown): PeerFailure {
    return new PeerFailure(kind, this.address, reason, cause);
  }

  private onDeadline(entry: Waiting, timeoutMs: number): void {
    const reason = `the node did not respond within ${Math.round(timeoutMs)} ms`;
    if (this.waiting.delete(entry)) {
      const { connectProblem: problem, state } = this;
      // One attempt may take longer than the failure would otherwise be remembered.
      if (state === "connecting") this.options.unreachable?.onFailed(this.address, problem ?? "it does not respond");
      const earlier = problem === null ? "" : `; at the last attempt, ${problem}`;
      entry.reject(this.failure(state === "ready" ? "timeout" : "unreachable", reason + earlier));
      // If no other request waits for this connection, do not try to open it again after the back-off.
      if (this.waiting.size === 0 && this.state === "waiting") this.becomeIdle();
      return;
    }
    const at = this.inFlight.findIndex((one) => one.resolve === entry.resolve);
    if (at < 0) return;
    const [late] = this.inFlight.splice(at, 1);
    late!.reject(this.failure("timeout", reason));
    this.end("closed", "the node responded too late");
  }

  // --- connecting --------------------------------------------------------------------------------

  private connectWhenDue(): void {
    const delayMs = this.nextAttemptMs - this.options.clock.monotonicMs();
    if (delayMs <= 0) return this.connect();
    this.state = "waiting";
    this.attemptTimer = this.options.timers.after(delayMs, () => this.connect());
  }

  private becomeIdle(): void {
    this.attemptTimer?.cancel();
    this.attemptTimer = null;
    this.state = "idle";
  }

  private connect(): void {
    const { network, security, setupMs, setupMsMax } = this.options;
    const { host, port } = this.address;
    const tls = security?.tls == null ? {} : { tls: security.tls() };
    const attempt = ++this.attempt;
    this.attemptTimer = null;
    this.attemptMs = Math.min(this.backoffMs(setupMs, setupMsMax), setupMsMax);
    this.state = "connecting";
    network
      .connect({ host, port, timeoutMs: this.attemptMs, frames: "turn", ...tls }, () => this.handler(attempt))
      .then(
        (connection) => {
          if (this.attempt !== attempt || this.state !== "connecting") return connection.destroy();
          this.connection = connection;
          this.state = "negotiating";
          this.negotiate(attempt);
        },
        (error: unknown) => {
          if (this.attempt === attempt) this.end("unreachable", connectReasonOf(codeOf(error)), error);
        },
      );
  }

  private handler(attempt: number): ConnectionHandler {
    return {
      frameBytesMax: () => limits.requestBytesMax,
      onFrame: (frame) => {
        if (this.attempt === attempt) this.onFrame(frame);
      },
      onClose: (reason) => {
        if (this.attempt !== attempt) return;
        this.connection = null;
        this.end(this.state === "ready" ? "closed" : "unreachable", reason);
      },
    };
  }

  /** Sends ApiVersions in the newest version. A node that does not support it names the version to use. */
  private negotiate(attempt: number): void {
    const deadline = this.options.timers.after(this.attemptMs, () => {
      if (this.attempt === attempt && this.state === "negotiating")
        this.end("unreachable", "the node did not report its supported API versions");
    });
    const ask = (version: number, isAgain: boolean): void => {
      const body = { clientSoftwareName: "blumfeld", clientSoftwareVersion: ownVersion };
      const resolve = (answer: ResponseOf<ApiKey>): void => {
        const { apiKeys, errorCode } = answer as ApiVersionsResponse;
        const own = apiKeys.find(({ apiKey }) => apiKey === ApiKey.ApiVersions);
        if (errorCode === ErrorCode.UNSUPPORTED_VERSION && !isAgain) {
          return ask(Math.min(version, own?.maxVersion ?? 0), true);
        }
        deadline.cancel();
        if (errorCode !== ErrorCode.NONE)
          return this.end("unreachable", `the node refused ApiVersions with error ${errorCode}`);
        this.versions = new Map(
          apiKeys.map(({ apiKey, maxVersion, minVersion }) => [apiKey, { maxVersion, minVersion }]),
        );
        this.authenticate(attempt);
      };
      this.send(ApiKey.ApiVersions, version, body, { resolve, reject: () => deadline.cancel(), deadline: null });
    };
    ask(apiOf(ApiKey.ApiVersions).latestStableVersion, false);
  }

  /** Logs in if the other node's listener requires it. */
  private authenticate(attempt: number): void {
    const { clock, security, timers } = this.options;
    const ready = (lifetimeMs: number): void => {
      this.renewAtMs = lifetimeMs > 0 ? clock.monotonicMs() + lifetimeMs * renewalShare : Number.POSITIVE_INFINITY;
      this.state = "ready";
      this.connectProblem = null;
      this.options.unreachable?.onReached(this.address);
      this.sendWaiting();
    };
    if (security?.login == null) return ready(0);
    this.state = "authenticating";
    const fail = (reason: string, cause?: unknown): void => {
      deadline.cancel();
      if (this.attempt !== attempt || this.state !== "authenticating") return;
      this.options.logger.warn({ peer: this.address }, `this node cannot log in to the other node: ${reason}`);
      this.end("unreachable", reason, cause);
    };
    const deadline = timers.after(this.attemptMs, () => fail("the login took too long"));
    security
      .login({
        host: this.address.host,
        handshake: (mechanism) => this.ask(ApiKey.SaslHandshake, { mechanism }),
        token: (authBytes) => this.ask(ApiKey.SaslAuthenticate, { authBytes }),
      })
      .then(
        (lifetimeMs) => {
          deadline.cancel();
          if (this.attempt === attempt && this.state === "authenticating") ready(lifetimeMs);
        },
        (error: unknown) => fail(errorMessage(error), error),
      );
  }

  private ask<Key extends ApiKey>(key: Key, body: RequestInitOf<Key>): Promise<ResponseOf<Key>> {
    return new Promise((resolve, reject) => {
      const version = this.versionFor({ key, versionMax: Number.MAX_SAFE_INTEGER });
      if (version === null || this.connection === null)
        return reject(
          this.failure("unsupported-version", `the two nodes support no common version of ${apiOf(key).name}`),
        );
      this.send(key, version, body, { resolve: resolve as InFlight["resolve"], reject, deadline: null });
    });
  }

  // --- requests and answers ----------------------------------------------------------------------

  private sendOrRenew(): void {
    if (this.options.clock.monotonicMs() >= this.renewAtMs) this.authenticate(this.attempt);
    else this.sendWaiting();
  }

  private sendWaiting(): void {
    for (const entry of this.waiting) {
      this.waiting.delete(entry);
      const version = this.versionFor(entry);
      try {
        if (version === null)
          throw this.failure(
            "unsupported-version",
            `the two nodes support no common version of ${apiOf(entry.key).name}`,
          );
        this.send(entry.key, version, entry.body, entry);
      } catch (error) {
        entry.deadline?.cancel();
        const isVersion = error instanceof UnsupportedVersion;
        entry.reject(isVersion ? this.failure("unsupported-version", error.message, error) : error);
      }
    }
  }

  private versionFor({ key, versionMax }: Pick<Waiting, "key" | "versionMax">): number | null {
    const theirs = this.versions.get(key);
    const ours = apiOf(key);
    if (theirs === undefined) return null;
    const version = Math.min(theirs.maxVersion, ours.latestStableVersion, versionMax);
    return version < Math.max(theirs.minVersion, ours.minVersion) ? null : version;
  }

  private send(
    key: ApiKey,
    version: number,
    body: RequestInitOf<ApiKey>,
    { deadline, reject, resolve }: Pick<InFlight, "deadline" | "reject" | "resolve">,
  ): void {
    const correlationId = this.correlationId;
    this.correlationId = correlationId === correlationIdMax ? 0 : correlationId + 1;
    const frame = encodeRequestFrame(key, version, { correlationId, clientId: this.options.clientId }, body);
    this.inFlight.push({ correlationId, key, version, resolve, reject, deadline });
    this.connection!.send(frame);
  }

  private onFrame(frame: Buffer): void {
    const first = this.inFlight[0];
    let answer: ResponseOf<ApiKey>;
    try {
      if (first === undefined) throw new Error("the node sent a response without a request");
      const correlationId = decodeCorrelationId(frame);
      if (correlationId !== first.correlationId)
        throw new Error(`the node sent the response to request ${correlationId} instead of ${first.correlationId}`);
      answer = decodeResponseFrame(first.key, first.version, frame);
    } catch (error) {
      this.options.logger.warn(
        { peer: this.address, error: String(error) },
        "the response of another node cannot be decoded",
      );
      return this.end("malformed", String(error), error);
    }
    this.inFlight.shift();
    first.deadline?.cancel();
    if (this.state === "ready") this.failureCount = 0;
    first.resolve(answer);
  }

  // --- closing -----------------------------------------------------------------------------------

  private end(kind: PeerFailureKind, reason: string, cause?: unknown): void {
    const { clock, reconnectMsMax, reconnectMsMin } = this.options;
    const connection = this.connection;
    this.attempt++;
    this.connection = null;
    this.attemptTimer?.cancel();
    this.attemptTimer = null;
    const wasReady = this.state === "ready";
    if (this.state !== "closed") this.state = "idle";
    this.nextAttemptMs = clock.monotonicMs() + this.backoffMs(reconnectMsMin, reconnectMsMax);
    this.failureCount++;
    if (kind === "unreachable") {
      this.connectProblem = reason;
      this.options.unreachable?.onFailed(this.address, reason);
    }
    connection?.destroy();
    const failure = this.failure(kind, reason, cause);
    const inFlight = this.inFlight.splice(0);
    const waiting = wasReady ? [] : [...this.waiting];
    for (const entry of waiting) this.waiting.delete(entry);
    for (const entry of [...inFlight, ...waiting]) {
      entry.deadline?.cancel();
      entry.reject(failure);
    }
    if (this.state === "idle" && this.waiting.size > 0) this.connectWhenDue();
  }

  private backoffMs(initialMs: number, maxMs: number): number {
    return withJitter(backoffMs(initialMs, maxMs, this.failureCount), this.options.random);
  }

  close(reason: string): void {
    if (this.state === "closed") return;
    this.state = "closed";
    this.end("closed", reason);
  }
}

function codeOf(error: unknown): string {
  const { code } = error as { readonly code?: unknown };
  return typeof code === "string" ? code : String(error);
}
