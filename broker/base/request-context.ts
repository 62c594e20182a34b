// The context of one request, and the results that a handler may return. There is a new object for each request, never pooled. Handlers may keep what a request
// contains, with one exception: the records of a produce request are still in the memory of the received frame, which is reused after this round of the event
// loop.
import type { ApiKey, RequestOf, ResponseInitOf } from "@blumfeld/core/protocol";
import type { ConnectionAuthentication } from "../security/connection-authentication.ts";
import type { Principal } from "./security-interfaces.ts";

/**
 * A handler returns this if it will call `context.answer` at the end of this round of the event loop. The produce handler does so, after the records are
 * written.
 */
export const answerAtTurnEnd: unique symbol = Symbol("answer at turn end");
/**
 * Like `answerLater`, but while this answer is missing, the connection already handles the produce requests that follow. The produce handler keeps them in
 * order. All other requests of the connection wait.
 */
export const answerAfterOthers: unique symbol = Symbol("answer after others");
/** A handler returns this if it will call `context.answer` some time later, for example when a fetch has to wait for new records. */
export const answerLater: unique symbol = Symbol("answer later");

/**
 * What a handler returns:
 * - a response: it is sent in the same round of the event loop
 * - a promise of a response: it is sent when the promise resolves; until then the connection handles no other request
 * - one of the symbols above: the handler keeps the context, and calls its `answer` once
 * - null: no response is ever sent (acks=0)
 */
export type HandlerResult<Key extends ApiKey> =
  | ResponseInitOf<Key>
  | Promise<ResponseInitOf<Key> | null>
  | typeof answerAfterOthers
  | typeof answerAtTurnEnd
  | typeof answerLater
  | null;

/**
 * Authorises, validates, executes and answers a request. Unknown topics and the like get an error of their own in the response. To refuse the whole request, a
 * handler throws `RequestError`. Any other error is logged, and the response has UNKNOWN_SERVER_ERROR.
 */
export type Handler<Key extends ApiKey> = (request: RequestOf<Key>, context: RequestContext<Key>) => HandlerResult<Key>;

/** Refuses the whole request with one of the protocol's error codes. The response has the format of the request's API. */
export class RequestError extends Error {
  override name = "RequestError";
  readonly errorCode: number;
  constructor(errorCode: number, message: string) {
    super(message);
    this.errorCode = errorCode;
  }
}

export interface DialledAddress {
  readonly host: string;
  readonly registeredHost: string;
}

/** What a handler knows about the connection that the request came on. All requests of a connection share this object. */
export interface ConnectionContext {
  /** The connection's number, which is unique within this process. */
  readonly id: number;
  readonly listenerName: string;
  readonly clientAddress: string;
  readonly clientPort: number;
  /**
   * On some listeners, responses contain the host to which the client itself has connected (`host`) instead of the host in the broker's registration
   * (`registeredHost`). Null on all other listeners.
   */
  readonly dialled: DialledAddress | null;
  /** True on the listener that brokers and controllers use among themselves. */
  readonly isInterBroker: boolean;
  /**
   * If true, a response may contain parts of files in place of records. The connection sends the records directly from these files, without reading them into
   * memory.
   */
  readonly sendsFiles: boolean;
  readonly principal: Principal;
  /** The state of the SASL login; null if the listener does not require one. */
  readonly authentication: ConnectionAuthentication | null;
  /** Call this after a successful login. The connection's later requests then have this principal. */
  onAuthenticated(principal: Principal): void;
  /** The software name from the client's ApiVersions request; "unknown" before that request, as in Kafka. */
  clientSoftwareName: string;
  clientSoftwareVersion: string;
  readonly isOpen: boolean;
  /** Calls `callback` once when the connection ends; answers to its requests are then dropped. Returns a function that removes the callback. */
  whenClosed(callback: () => void): () => void;
  /** Handles no further request of this connection for `throttleMs`. Requests that have already arrived wait. */
  mute(throttleMs: number): void;
  /** Closes the connection after earlier answers are sent. */
  close(reason: string): void;
}

export interface RequestContext<Key extends ApiKey = ApiKey> {
  /** Set by a produce request that waits for a bucket, so that its connection takes further ones meanwhile. */
  isPipelined?: boolean;
  readonly apiKey: Key;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  readonly connection: ConnectionContext;
  /** The monotonic time when the request was received. */
  readonly receivedMs: number;
  /** The wall-clock time of this round of the event loop. Appended records get this time. */
  readonly nowMs: number;
  /** The size of the request in bytes, without the four bytes at its beginning that contain this size. */
  readonly requestBytes: number;
  readonly principal: Principal;
  readonly listenerName: string;
  readonly clientAddress: string;
  /** True if another broker has forwarded the request for its client. */
  readonly isForwarded?: boolean;
  /**
   * Answers the request. With null, nothing is sent. Call this once if the handler returned `answerAtTurnEnd`, `answerAfterOthers` or `answerLater`. `sent` is
   * called when the response's bytes are sent, or when it is certain that they never will be. If the connection has ended, the response is dropped.
   */
  answer(response: ResponseInitOf<Key> | null, sent?: () => void): void;
  /** Exempts the request from quotas. Call this for a request that a node sends as part of its work for the cluster. */
  exempt(): void;
  /** For a response that the handler returns at once: calls `callback` when the response's bytes are sent, or when it is certain that they never will be. */
  onSent(callback: () => void): void;
}
