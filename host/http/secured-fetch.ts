// `fetch` for servers whose certificate comes from a private authority, and for those that ask for a client certificate: the `fetch` of Node.js supports
// neither. Follows no redirects, because these would carry a login to another address.
import type { ClientRequest } from "node:http";
import { Agent, request } from "node:https";
import { Readable } from "node:stream";
import type { TlsMaterial } from "@blumfeld/core/base";
import { dialOptions } from "../transport/tls-context.ts";

/** A function like `fetch`, with only those options that clients of an HTTP service need. */
export type HttpFetch = (url: string, init: HttpFetchInit) => Promise<Response>;

export interface HttpFetchInit {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Buffer | null;
  readonly signal: AbortSignal;
  readonly redirect?: "error" | "follow" | "manual";
}

/** How many idle connections to one server are kept for the next requests. */
const idleConnectionCountMax = 4;

/**
 * Returns a `fetch` that uses the certificates that `tls` returns. It calls `tls` for each request, so that changed certificates take effect. As long as `tls`
 * returns the same object, idle connections are used for further requests.
 */
export function securedFetch(tls: () => TlsMaterial): HttpFetch {
  let agent: Agent | null = null;
  let used: TlsMaterial | null = null;
  return (address, init) => {
    const url = new URL(address);
    if (url.protocol !== "https:") return fetch(address, init);
    const material = tls();
    if (agent === null || used !== material) {
      // The certificates have changed, so new requests use new connections. The old agent still serves running requests; the servers end its idle connections.
      agent = new Agent({ keepAlive: true, maxFreeSockets: idleConnectionCountMax });
      used = material;
    }
    const { body = null, headers, method, signal } = init;
    const host = url.hostname.replace(/^\[|\]$/g, "");
    const options = { method, headers: { ...headers, ...lengthHeader(body) }, signal, agent };
    return send(request(url, { ...options, ...dialOptions(host, material) }), body);
  };
}

export const lengthHeader = (body: string | Buffer | null): Record<string, string> =>
  body === null ? {} : { "content-length": String(Buffer.byteLength(body)) };

/** Sends the body of a request, and resolves with the response as `fetch` does. */
export function send(sent: ClientRequest, body: string | Buffer | null): Promise<Response> {
  return new Promise((resolve, reject) => {
    sent
      .once("response", (answer) => {
        const status = answer.statusCode ?? 0;
        const headers = new Headers();
        for (const [name, value] of Object.entries(answer.headers)) headers.set(name, String(value));
        // HTTP allows no body in a response with status 204 or 304.
        const isEmpty = status === 204 || status === 304;
        if (isEmpty) answer.resume();
        resolve(new Response(isEmpty ? null : (Readable.toWeb(answer) as ReadableStream), { status, headers }));
      })
      .once("error", reject)
      .end(body);
  });
}
