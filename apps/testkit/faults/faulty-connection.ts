// Wraps a client's connection on the broker's side and injects the faults that a test wants. It sits between the transport and the broker's session, so that it
// works for every client. Without a fault it passes everything through unchanged.
//
// The broker sends answers in the order of the requests. To answer a request with an error, this class therefore sends the broker a harmless request instead,
// and replaces the broker's answer to the harmless request with the error.

import { errorResponseOf } from "@blumfeld/broker/handlers";
import type { Connection, ConnectionHandler, TimerHandle, Timers, TlsPeer } from "@blumfeld/core/base";
import { ApiKey, encodeRequestFrame, encodeResponseFrame, type RequestOf } from "@blumfeld/core/protocol";
import type { FaultAction } from "./fault.ts";
import type { RequestView } from "./request-view.ts";

export interface FaultyConnectionParts {
  readonly timers: Timers;
  /** Returns the fault that applies to this request, or null. */
  strike(frame: Buffer): { readonly action: FaultAction; readonly request: RequestView } | null;
}

/** What replaces the broker's answer: other bytes, silence from then on, or the end of the connection. */
type Instead = Buffer | "silence" | "close";

const frameSizeBytes = 4;

export class FaultyConnection implements Connection, ConnectionHandler {
  readonly #inner: Connection;
  readonly #parts: FaultyConnectionParts;
  #handler!: ConnectionHandler;
  /** What replaces the broker's answer to a request, by the request's correlation id. */
  readonly #instead = new Map<number, Instead>();
  #isDeaf = false;
  #isMute = false;
  #isPausedByBroker = false;
  #delayed: TimerHandle | null = null;

  constructor(inner: Connection, parts: FaultyConnectionParts) {
    this.#inner = inner;
    this.#parts = parts;
  }

  begin(handler: ConnectionHandler): this {
    this.#handler = handler;
    return this;
  }

  // --- requests ----------------------------------------------------------------------------------

  frameBytesMax(): number {
    return this.#handler.frameBytesMax();
  }

  onFrame(frame: Buffer): void {
    if (this.#isDeaf) return;
    const struck = this.#parts.strike(frame);
    if (struck === null) this.#handler.onFrame(frame);
    else this.#onStruck(frame, struck.action, struck.request);
  }

  #onStruck(frame: Buffer, action: FaultAction, request: RequestView): void {
    const { correlationId } = request.head;
    switch (action.kind) {
      case "delay":
        this.#delay(Buffer.from(frame), action.ms);
        break;
      case "error":
        this.#answerError(request, action.errorCode);
        break;
      case "drop":
        if (action.lose === "request") this.#isDeaf = true;
        else this.#handOver(frame, request, "silence");
        break;
      case "disconnect":
        if (action.lose === "answer") this.#handOver(frame, request, "close");
        else {
          this.#isDeaf = true;
          this.#inner.destroy();
        }
        break;
      default:
        throw new Error(`no fault is called ${(action as { kind: string }).kind} (request ${correlationId})`);
    }
  }

  #handOver(frame: Buffer, request: RequestView, instead: Instead): void {
    // The fault replaces the broker's answer. Some requests get no answer, such as those with acks=0, so there is nothing to replace. But if the fault is to
    // close the connection, this happens for such a request too, once the broker has received it.
    if (hasAnswer(request)) this.#instead.set(request.head.correlationId, instead);
    else if (instead === "close") this.#parts.timers.atTurnEnd(() => this.#inner.destroy());
    this.#handler.onFrame(frame);
  }

  /** Delays a request by pausing the whole connection, so that later requests wait too: a connection's requests are processed in order. */
  #delay(frame: Buffer, ms: number): void {
    this.#inner.pause();
    this.#delayed = this.#parts.timers.after(ms, () => {
      this.#delayed = null;
      this.#handler.onFrame(frame);
      if (!this.#isPausedByBroker) this.#inner.resume();
    });
  }

  #answerError(request: RequestView, errorCode: number): void {
    const { api, correlationId, version } = request.head;
    const answer = hasAnswer(request)
      ? errorResponseOf(api.key, request.body as RequestOf<ApiKey>, errorCode, null, version)
      : null;
    if (answer === null) {
      // Kafka's response to this type of request has no field for an error. So read no more requests and close the connection, as Kafka does.
      this.#isDeaf = true;
      this.#inner.destroy();
      return;
    }
    this.#instead.set(correlationId, Buffer.concat(encodeResponseFrame(api.key, version, correlationId, answer)));
    const harmless = encodeRequestFrame(ApiKey.ApiVersions, 0, { correlationId, clientId: request.clientId }, {});
    this.#handler.onFrame(Buffer.concat(harmless).subarray(frameSizeBytes));
  }

  onDrain(): void {
    this.#handler.onDrain?.();
  }

  onClose(reason: string): void {
    this.#isDeaf = true;
    this.#delayed?.cancel();
    this.#handler.onClose(reason);
  }

  // --- answers -----------------------------------------------------------------------------------

  send(chunks: readonly Uint8Array[], sent?: () => void): void {
    if (this.#isMute) sent?.();
    else if (this.#instead.size === 0) this.#inner.send(chunks, sent);
    else this.#sendChanged(Buffer.concat(chunks), sent);
  }

  #sendChanged(bytes: Buffer, sent: (() => void) | undefined): void {
    const left: Buffer[] = [];
    for (let at = 0; at < bytes.length && !this.#isMute;) {
      const end = at + frameSizeBytes + bytes.readInt32BE(at);
      const correlationId = bytes.readInt32BE(at + frameSizeBytes);
      const instead = this.#instead.get(correlationId);
      this.#instead.delete(correlationId);
      if (instead === undefined) left.push(bytes.subarray(at, end));
      else if (typeof instead !== "string") left.push(instead);
      else {
        this.#isMute = true;
        this.#isDeaf = true;
        if (instead === "close") this.#parts.timers.atTurnEnd(() => this.#inner.close());
      }
      at = end;
    }
    if (left.length === 0) sent?.();
    else this.#inner.send(left, sent);
  }

  // --- methods that call the same method of the real connection ----------------------------------

  pause(): void {
    this.#isPausedByBroker = true;
    this.#inner.pause();
  }

  resume(): void {
    this.#isPausedByBroker = false;
    if (this.#delayed === null) this.#inner.resume();
  }

  close(): void {
    this.#inner.close();
  }

  destroy(): void {
    this.#inner.destroy();
  }

  get remoteAddress(): string {
    return this.#inner.remoteAddress;
  }
  get remotePort(): number {
    return this.#inner.remotePort;
  }
  get localAddress(): string {
    return this.#inner.localAddress;
  }
  get localPort(): number {
    return this.#inner.localPort;
  }
  get tls(): TlsPeer | null {
    return this.#inner.tls ?? null;
  }
  get unsentBytes(): number {
    return this.#inner.unsentBytes;
  }
}

/** Whether the broker answers the request. It does not answer a produce request with acks=0. */
function hasAnswer(request: RequestView): boolean {
  return request.apiKey !== ApiKey.Produce || (request.body as RequestOf<0>).acks !== 0;
}
