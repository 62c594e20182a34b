// Creates response objects for requests that ask for another protocol, such as WebSocket. For these requests, Node.js provides only the socket. With a response
// object, the HTTP server can route and refuse them like all other requests.
import { type IncomingMessage, type Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";

/**
 * For each request that asks for another protocol, such as WebSocket: the bytes that came after the request's headers. They already belong to the other
 * protocol.
 */
const firstBytes = new WeakMap<IncomingMessage, Buffer>();

/** Creates a response with which the server can refuse a request for another protocol, such as WebSocket. The connection closes after this response. */
export function refusableUpgrade(request: IncomingMessage, socket: Socket, first: Buffer): ServerResponse {
  firstBytes.set(request, first);
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  response.once("finish", () => socket.destroySoon());
  socket.on("error", () => socket.destroy());
  return response;
}

/** Takes the socket from the response, so that the other protocol can be used on it. Null if the request has not asked for another protocol. */
export function takeUpgrade(
  request: IncomingMessage,
  response: ServerResponse,
): { readonly socket: Socket; readonly first: Buffer } | null {
  const first = firstBytes.get(request);
  if (first === undefined) return null;
  const { socket } = request;
  response.detachSocket(socket);
  return { socket, first };
}

export const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;

/**
 * Handles a request for a protocol that the server does not have as an ordinary HTTP request. Some HTTP clients, such as Java's, ask for HTTP/2 with their
 * first request, and go on with HTTP/1.1 if the server ignores that. The request is parsed once more, because Node.js has stopped reading its body.
 */
export function withoutUpgrade(server: Server, request: IncomingMessage, socket: Socket, first: Buffer): void {
  const { httpVersion, method, rawHeaders, url } = request;
  const lines = [`${method} ${url} HTTP/${httpVersion}`];
  for (let at = 0; at < rawHeaders.length; at += 2)
    if (!/^(upgrade|connection|http2-settings)$/i.test(rawHeaders[at]!))
      lines.push(`${rawHeaders[at]}: ${rawHeaders[at + 1]}`);
  socket.unshift(Buffer.concat([Buffer.from(`${lines.join("\r\n")}\r\n\r\n`, "latin1"), first]));
  server.emit("connection", socket);
}
