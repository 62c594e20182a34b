// What the HTTP server's connections have in common under HTTP/1.1 and HTTP/2: the handler and the limits.
import type { IncomingMessage, ServerResponse } from "node:http";

export type HttpHandler = (request: IncomingMessage, response: ServerResponse) => void;

export interface HttpServerLimits {
  /** How long an HTTP client may take to send a request's headers. */
  readonly headersMsMax: number;
  /** How long a connection may be open without a request. */
  readonly idleMsMax: number;
  /** How long an HTTP client may read nothing while a part of a response is waiting to be sent to it. */
  readonly unreadMsMax: number;
  readonly headerBytesMax: number;
  /** The most connections on all addresses together. Further clients are disconnected at once. */
  readonly connectionCountMax: number;
  readonly connectionCountPerPeerMax: number;
}

/** The most requests on one connection. The connection ends then, so that clients spread over the instances behind one address. */
export const requestsPerConnectionMax = 100_000;

/**
 * How long the rest of a request's body may take to arrive after the response was sent. The rest is read, so that a
 * client that is still sending can receive the response.
 */
export const restMsMax = 5_000;
