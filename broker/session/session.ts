// One connection of a client: handles its requests in order, and answers them in the same order.
//
// When a request is answered:
//
// at once                                     most requests
// at the end of this round of the event loop  produce requests and offset commits: all that arrive in one round share one write
// later                                       a fetch that waits for records, or a request that the controller decides
//
// While a request is to be answered "later", the connection handles no further request. If one arrives all the same, the session keeps a copy of it and pauses
// the connection. So the session never keeps more than one such copy.
import { type Connection, type ConnectionHandler, MalformedMessage, mebibyte } from "@blumfeld/core/base";
import {
  type Api,
  ApiKey,
  apis,
  decodeRequestHead,
  ErrorCode,
  type RequestHead,
  type RequestUnsupported,
  type ResponseInitOf,
} from "@blumfeld/core/protocol";
import {
  answerAfterOthers,
  answerAtTurnEnd,
  answerLater,
  type ConnectionContext,
  type DialledAddress,
  type Handler,
  type HandlerResult,
  RequestError,
} from "../base/request-context.ts";
import { anonymousPrincipal, type Principal } from "../base/security-interfaces.ts";
import type { ConnectionAuthentication } from "../security/connection-authentication.ts";
import { tokenAnswer } from "../security/token-answer.ts";
import { RequestInWork } from "./request-in-work.ts";
import type { Router } from "./router.ts";

/** The most requests of a connection that wait for a bucket while it is still read. */
const pipelinedMax = 64;

/** While more bytes than this wait to be sent, the connection's next request is not handled. */
const unsentBytesHigh = mebibyte;

export interface SessionOptions {
  readonly id: number;
  readonly listenerName: string;
  readonly isInterBroker: boolean;
  /** The state of the connection's SASL login; null if the listener requires no login. */
  readonly authentication: ConnectionAuthentication | null;
  readonly dialled: DialledAddress | null;
}

export class Session implements ConnectionHandler, ConnectionContext {
  readonly id: number;
  readonly listenerName: string;
  readonly isInterBroker: boolean;
  principal: Principal = anonymousPrincipal;
  readonly authentication: ConnectionAuthentication | null;
  readonly dialled: DialledAddress | null;
  clientSoftwareName = "unknown";
  clientSoftwareVersion = "unknown";
  isOpen = true;
  private readonly connection: Connection;
  private readonly router: Router;
  private readonly ended: (session: Session) => void;
  /** The requests in progress, in the order of arrival. The first is answered next. */
  private readonly inWork: RequestInWork[] = [];
  /** How many of the requests in progress let the connection handle further requests meanwhile, as produce requests do. */
  private turnEndCount = 0;
  private heldFrame: Buffer | null = null;
  private isPaused = false;
  private mutedUntilMs = 0;
  private readonly closeListeners = new Set<() => void>();
  rosterAt = -1;
  /** True while this session is in the router's list of sessions to check at the end of this round of the event loop. */
  isTurnEndQueued = false;

  constructor(connection: Connection, router: Router, options: SessionOptions, ended: (session: Session) => void) {
    this.connection = connection;
    this.router = router;
    this.id = options.id;
    this.listenerName = options.listenerName;
    this.isInterBroker = options.isInterBroker;
    this.authentication = options.authentication;
    this.dialled = options.dialled;
    this.ended = ended;
  }

  get clientAddress(): string {
    return this.connection.remoteAddress;
  }
  get clientPort(): number {
    return this.connection.remotePort;
  }
  get sendsFiles(): boolean {
    return this.connection.sendsFiles === true;
  }

  // --- frames ----------------------------------------------------------------------------------

  frameBytesMax(): number {
    return this.authentication?.frameBytesMax ?? this.router.requestBytesMax;
  }

  onFrame(received: Buffer): void {
    if (this.authentication?.takesTokens === true) {
      this.onToken(this.authentication, received);
      return;
    }
    // The frame's memory is reused, but handlers may keep parts of a request, such as member metadata and assignments. So the frame is copied. Produce and
    // fetch requests need no copy, because their handlers keep no part of the frame.
    const frame = received.length < 2 || received.readInt16BE(0) <= ApiKey.Fetch ? received : Buffer.from(received);
    let head: RequestHead;
    try {
      const decoded = decodeRequestHead(frame, this.router.isUnstableApiVersionsEnabled);
      if ("unsupported" in decoded) {
        this.onUnsupported(decoded, frame);
        return;
      }
      head = decoded;
    } catch (error) {
      this.onMalformed(error, null);
      return;
    }
    if (head.api.key === ApiKey.Produce) this.router.beforeProduce();
    if (this.mayTake(head.api.key)) this.take(head, frame.length);
    else {
      this.heldFrame = Buffer.from(frame);
      this.pause();
    }
  }

  private mayTake(key: number): boolean {
    if (this.mutedUntilMs > 0 || this.connection.unsentBytes > unsentBytesHigh) return false;
    if (this.inWork.length > this.turnEndCount) return false;
    if (key === ApiKey.Produce) return true;
    if (key === ApiKey.OffsetCommit) return this.inWork.every(({ isWaiting }) => !isWaiting);
    // Requests other than Produce and OffsetCommit must see what earlier produce requests have appended, so those records are written now.
    if (this.isTurnEndQueued) this.router.runWriteTurn();
    return this.inWork.length === 0;
  }

  private take(head: RequestHead, frameBytes: number): void {
    const { api } = head;
    const { router } = this;
    if (this.authentication !== null && !this.authentication.mayServe(api.key)) {
      if (this.authentication.awaitsToken) this.refuseWithinLogin(head, frameBytes);
      else
        this.close(
          `the client sent ${api.name} before the connection was authenticated, or after its session had expired`,
        );
      return;
    }
    const handler = router.handlerFor(api);
    if (handler === undefined) {
      router.log.warn(
        `api ${api.key}`,
        this.logFields(api),
        `the connection was closed: ${api.name} is not supported on listener ${this.listenerName}`,
      );
      this.connection.close();
      return;
    }
    const request = new RequestInWork(this, api, head, router.clock.monotonicMs(), router.clock.wallMs(), frameBytes);
    let message: Parameters<Handler<ApiKey>>[0];
    try {
      message = api.decodeRequest(head.reader, head.version);
    } catch (error) {
      this.onMalformed(error, api);
      return;
    }
    this.inWork.push(request);
    request.watcher = router.authorizer?.watchChanges?.(request, api.key, message);
    let result: HandlerResult<ApiKey>;
    try {
      result = handler(message, request);
    } catch (error) {
      result = router.answers.errorResponse(error, message, request);
    }
    this.settle(request, message, result);
  }

  /** For a request that arrives instead of the expected SASL token: answers with an error, as Kafka does, and closes the connection. */
  private refuseWithinLogin(head: RequestHead, frameBytes: number): void {
    const { api } = head;
    const { router } = this;
    const reason = `the client sent ${api.name} instead of a SASL token`;
    const request = new RequestInWork(this, api, head, router.clock.monotonicMs(), router.clock.wallMs(), frameBytes);
    try {
      const message = api.decodeRequest(head.reader, head.version);
      const refusal = new RequestError(ErrorCode.ILLEGAL_SASL_STATE, reason);
      request.onSent(() => this.close(reason));
      this.inWork.push(request);
      this.answer(request, router.answers.errorResponse(refusal, message, request));
    } catch (error) {
      this.onMalformed(error, api);
    }
  }

  /** After SaslHandshake v0: the frame is a token without a header, and so is the answer. */
  private onToken(authentication: ConnectionAuthentication, token: Buffer): void {
    this.pause();
    void tokenAnswer(this.router.timers, authentication, Buffer.from(token)).then((answer) => {
      if (!this.isOpen) return;
      if ("reason" in answer) return this.close(answer.reason);
      if (answer.outcome.kind === "through") this.onAuthenticated(answer.outcome.principal);
      const size = Buffer.alloc(4);
      size.writeInt32BE(answer.bytes.length);
      this.connection.send([size, answer.bytes]);
      this.goOn();
    });
  }

  onAuthenticated(principal: Principal): void {
    this.principal = principal;
  }

  private settle(request: RequestInWork, message: Parameters<Handler<ApiKey>>[0], result: HandlerResult<ApiKey>): void {
    this.router.accounting.handled(request);
    const isFirst = this.inWork[0] === request;
    if (result === answerAtTurnEnd) {
      if (request.chunks !== undefined && isFirst) return;
      this.turnEndCount++;
      this.router.checkAtTurnEnd(this);
    } else if (result === answerAfterOthers) {
      request.isWaiting = true;
      this.turnEndCount++;
      this.router.checkAtTurnEnd(this);
    } else if (result instanceof Promise) {
      result.then(
        (response) => this.answer(request, response),
        (error: unknown) => this.answer(request, this.router.answers.errorResponse(error, message, request)),
      );
      this.pauseForWork(request);
    } else if (result === answerLater) this.pauseForWork(request);
    else if (result === null) {
      this.router.checkAtTurnEnd(this);
      this.endInWork(request, null, isFirst);
    } else this.endInWork(request, result, isFirst);
  }

  private endInWork(request: RequestInWork, response: ResponseInitOf<ApiKey> | null, isFirst: boolean): void {
    // This response must wait for the responses to earlier requests. Meanwhile the connection may handle further requests. `turnEndCount` is the number of
    // requests for which this is so.
    if (!isFirst) this.turnEndCount++;
    this.answer(request, response);
  }

  private pauseForWork(request: RequestInWork): void {
    if (request.chunks !== undefined) return;
    request.isWaiting = true;
    this.pause();
  }

  /**
   * Called at the end of a round of the event loop. Pauses the connection if some of its requests are still unanswered. The connection is resumed once they are
   * answered.
   */
  onTurnEnd(): void {
    this.isTurnEndQueued = false;
    if (this.inWork.length > pipelinedMax || this.inWork.some(({ isPipelined }) => !isPipelined)) this.pause();
  }

  private pause(): void {
    if (this.isPaused) return;
    this.isPaused = true;
    this.connection.pause();
  }

  // --- answers ---------------------------------------------------------------------------------

  /** Answers the request. The response is sent after those to earlier requests. Only the first call for a request has an effect. */
  answer(request: RequestInWork, response: ResponseInitOf<ApiKey> | null): void {
    if (request.chunks !== undefined) return;
    if (response !== null) request.watcher?.(response);
    if (!this.isOpen) {
      request.chunks = null;
      request.sent?.();
      return;
    }
    const { router } = this;
    if (response !== null) {
      const throttleMs = router.accounting.throttleMs(request, response);
      if (throttleMs > 0) this.mute(throttleMs);
    }
    request.chunks = response === null ? null : router.answers.encode(request, response);
    router.accounting.answered(request);
    this.sendAnswered();
  }

  private sendAnswered(): void {
    const { inWork } = this;
    while (inWork.length > 0 && inWork[0]!.chunks !== undefined) {
      const request = inWork.shift()!;
      if (request.chunks !== null) this.connection.send(request.chunks!, request.sent);
      else request.sent?.();
      // `turnEndCount` counts only requests during which the connection may handle further requests. If the answered request was not one of these, the count is
      // already 0.
      if (this.turnEndCount > 0) this.turnEndCount--;
    }
    this.goOn();
  }

  /** Handles the frame that was held while the connection was paused, and resumes the connection, if nothing prevents it. */
  private goOn(): void {
    if (!this.isPaused || !this.isOpen || this.inWork.length > 0) return;
    if (this.mutedUntilMs > 0 || this.connection.unsentBytes > unsentBytesHigh) return;
    const held = this.heldFrame;
    if (held !== null) {
      this.heldFrame = null;
      this.onFrame(held);
      if (this.heldFrame !== null || this.inWork.length > 0 || !this.isOpen) return;
    }
    this.isPaused = false;
    this.connection.resume();
  }

  /** Called after a quota was exceeded: the response is sent, but further requests wait. */
  mute(throttleMs: number): void {
    if (!this.isOpen) return;
    const until = this.router.clock.monotonicMs() + throttleMs;
    if (until <= this.mutedUntilMs) return;
    this.mutedUntilMs = until;
    this.pause();
    const handle = this.router.timers.after(throttleMs, () => {
      forget();
      if (this.mutedUntilMs > until) return;
      this.mutedUntilMs = 0;
      this.goOn();
    });
    const forget = this.whenClosed(() => handle.cancel());
  }

  onDrain(): void {
    this.goOn();
  }

  // --- unsupported and malformed requests --------------------------------------------------------

  private onUnsupported(head: RequestUnsupported, frame: Buffer): void {
    if (head.apiKey === ApiKey.ApiVersions && head.version > 0) {
      // The broker does not support this version of ApiVersions. The client gets the supported versions in an answer of version 0, and retries (KIP-511).
      const chunks = this.router.answers.apiVersionsTooNew(head.correlationId, frame);
      if (chunks !== null) {
        this.answerUnread(head, chunks, frame.length);
        return;
      }
    }
    const fields = { ...this.logFields(null), apiKey: head.apiKey, apiVersion: head.version };
    this.router.log.warn(
      `unsupported ${head.unsupported}`,
      fields,
      `the connection was closed: the client sent a request with an unknown ${head.unsupported}`,
    );
    this.connection.close();
  }

  /** Queues a response that was made without a handler. It is sent after the responses to earlier requests. */
  private answerUnread(head: RequestUnsupported, chunks: Buffer[], frameBytes: number): void {
    const { clock } = this.router;
    const request = new RequestInWork(
      this,
      apis.get(ApiKey.ApiVersions)!,
      head,
      clock.monotonicMs(),
      clock.wallMs(),
      frameBytes,
    );
    request.chunks = chunks;
    if (this.inWork.length > 0) this.turnEndCount++;
    this.inWork.push(request);
    this.router.accounting.answered(request);
    this.sendAnswered();
  }

  private onMalformed(error: unknown, api: Api | null): void {
    if (!(error instanceof MalformedMessage)) throw error;
    this.router.log.warn("malformed", this.logFields(api), `closed: ${error.message}`);
    this.connection.close();
  }

  private logFields(api: Api | null): object {
    return { listener: this.listenerName, client: this.clientAddress, ...(api === null ? {} : { api: api.name }) };
  }

  // --- closing -----------------------------------------------------------------------------------

  whenClosed(callback: () => void): () => void {
    this.closeListeners.add(callback);
    return () => void this.closeListeners.delete(callback);
  }

  onClose(_reason: string): void {
    this.isOpen = false;
    this.heldFrame = null;
    const listeners = [...this.closeListeners];
    this.closeListeners.clear();
    for (const listener of listeners) listener();
    for (const request of this.inWork.splice(0)) if (request.chunks !== undefined) request.sent?.();
    this.router.accounting.connectionClosed();
    this.ended(this);
  }

  /** Closes the connection. Called when the broker stops. */
  end(): void {
    this.connection.close();
  }

  close(reason: string): void {
    if (!this.isOpen) return;
    this.router.log.warn(`close ${reason}`, this.logFields(null), `closed: ${reason}`);
    this.connection.close();
  }
}
