// Sends any bytes as a request over HTTP/1.1 or HTTP/2, on a connection of its own.
import { once } from "node:events";
import { request as requestHttp1 } from "node:http";
import { connect } from "node:http2";
import type { Readable } from "node:stream";

export const httpVersions = ["HTTP/1.1", "HTTP/2"] as const;
export type HttpVersion = (typeof httpVersions)[number];

export interface RawRequest {
  readonly url: string;
  readonly version: HttpVersion;
  readonly method: string;
  readonly path: string;
  readonly body?: string | Buffer;
  /** Closes the connection. */
  readonly signal: AbortSignal;
}

/** Resolves when the response begins. Nothing of its body is read. */
export async function rawRequest(request: RawRequest): Promise<{ readonly status: number; readonly body: Readable }> {
  const { body, method, path, signal, url, version } = request;
  const headers = { "content-type": "application/json" };
  // Errors before the response reject `once`, and later ones end the iteration of the body.
  const ignore = () => {};
  if (version === "HTTP/1.1") {
    const sent = requestHttp1(`${url}${path}`, {
      method,
      headers: { ...headers, connection: "keep-alive" },
      agent: false,
    });
    signal.addEventListener("abort", () => sent.destroy());
    const [response] = await once(sent.on("error", ignore).end(body), "response");
    return { status: response.statusCode, body: response.on("error", ignore) };
  }
  // Node refuses a response while more than this many MB wait to be sent.
  const session = connect(url, { maxSessionMemory: 100 }).on("error", ignore);
  signal.addEventListener("abort", () => session.destroy());
  const stream = session.request({ ":method": method, ":path": path, ...headers }, { endStream: false });
  const [response] = await once(stream.on("error", ignore).end(body), "response");
  return { status: response[":status"], body: stream };
}
