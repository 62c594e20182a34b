// The connections of all outgoing HTTP requests, with their certificates and their proxy. The `fetch` of Node.js supports
// neither, and has no separate limits for connecting and for silence. Repeats no request. To send one, use `callHttp`.

import { type IncomingMessage, Agent as PlainAgent, request as plainRequest } from "node:http";
import { Agent as SecureAgent, request as secureRequest } from "node:https";
import { isIP, type Socket } from "node:net";
import { connect } from "node:tls";
import type { TlsMaterial } from "@blumfeld/core/base";
import { withOutgoingOptions } from "../transport/outgoing.ts";
import { dialOptions } from "../transport/tls-context.ts";

/** The part of `fetch` that `callHttp` needs. So a program can put its own `fetch` in the place of an `HttpClient`. */
export type HttpFetch = (url: string, init: HttpFetchInit) => Promise<HttpFetched>;

export interface HttpFetchInit {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Buffer | null;
  readonly signal: AbortSignal;
  /** `manual`: a redirect is returned like any other response. */
  readonly redirect?: "follow" | "manual";
}

export interface HttpFetched {
  readonly status: number;
  readonly headers: { get(name: string): string | null };
  readonly body: AsyncIterable<Uint8Array> | null;
}

export interface HttpProxy {
  readonly host: string;
  readonly port: number;
}

export interface HttpClientOptions {
  /** Returns the certificates for https. It is called for each request, so they may change. Default: Node's authorities. */
  readonly tls?: (() => TlsMaterial | null) | undefined;
  /** A request to an https address goes through a tunnel (CONNECT), so the proxy sees neither the login nor the data. */
  readonly proxy?: HttpProxy | undefined;
  readonly connectMsMax?: number;
  /** How long a connected server may send nothing, before its response and in the middle of it. */
  readonly silentMsMax?: number;
  /** How long the whole response may take once there is a connection. */
  readonly responseMsMax?: number;
}

/** An idle connection is closed before most servers would close it, so that no request meets a closing connection. */
const agentOptions = { keepAlive: true, timeout: 4_000 };
const secureAgent = () => withOutgoingOptions(new SecureAgent(agentOptions));
/** A connection to a proxy serves one request. */
const proxyAgent = () => withOutgoingOptions(new PlainAgent());

/** Follows no redirects, because they would show its certificate to a server that the user has not named. */
export class HttpClient {
  readonly #options: HttpClientOptions;
  readonly #plain = withOutgoingOptions(new PlainAgent(agentOptions));
  #secure = secureAgent();
  #tls: TlsMaterial | null = null;

  constructor(options: HttpClientOptions = {}) {
    this.#options = options;
  }

  readonly fetch: HttpFetch = async (address, init) => {
    const url = new URL(address);
    const request = await this.#open(url, init);
    const { connectMsMax, responseMsMax, silentMsMax } = this.#options;
    let response: IncomingMessage | undefined;
    let timer: NodeJS.Timeout | undefined;
    const fail = (reason: string): void => void (response ?? request).destroy(new Error(reason));
    const limit = (what: string, ms: number | undefined): void => {
      clearTimeout(timer);
      if (ms !== undefined) timer = setTimeout(fail, ms, `no ${what} within ${ms} ms`);
    };
    limit("connection", connectMsMax);
    request.once("close", () => clearTimeout(timer));
    request.once("socket", (socket) => {
      const onSilent = (): void => fail(`it was silent for ${silentMsMax} ms`);
      const onConnected = (): void => {
        limit("complete response", responseMsMax);
        if (silentMsMax !== undefined) socket.setTimeout(silentMsMax, onSilent);
      };
      request.once("close", () => socket.off("timeout", onSilent));
      if (socket.connecting) socket.once(url.protocol === "https:" ? "secureConnect" : "connect", onConnected);
      else onConnected();
    });
    response = await new Promise<IncomingMessage>((resolve, reject) => {
      request.once("response", resolve).on("error", reject);
      request.end(init.body ?? undefined);
    });
    const { headers, statusCode: status = 0 } = response;
    return { status, headers: { get: (name) => headers[name]?.toString() ?? null }, body: response };
  };

  close(): void {
    this.#plain.destroy();
    this.#secure.destroy();
  }

  async #open(url: URL, { body = null, headers: given, method, signal }: HttpFetchInit) {
    const { proxy } = this.#options;
    const length = body === null ? {} : { "Content-Length": String(Buffer.byteLength(body)) };
    const headers = { ...length, ...given, ...(proxy && { host: url.host }) };
    const options = { method, headers, signal };
    if (url.protocol !== "https:")
      return proxy === undefined
        ? plainRequest(url, { ...options, agent: this.#plain })
        : plainRequest({ ...options, ...proxy, path: url.href, agent: proxyAgent() });
    const host = url.hostname.replace(/^\[|\]$/g, "");
    const tls = this.#options.tls?.() ?? null;
    // New certificates need new connections. The old agent still serves its running requests.
    if (tls !== this.#tls) [this.#tls, this.#secure] = [tls, secureAgent()];
    const dial = tls !== null ? dialOptions(host, tls) : isIP(host) === 0 ? { servername: host } : {};
    if (proxy === undefined) return secureRequest(url, { ...options, ...dial, agent: this.#secure });
    const socket = await tunnel(proxy, `${url.hostname}:${url.port || 443}`, signal);
    return secureRequest(url, { ...options, createConnection: () => connect({ ...dial, socket, host }) });
  }
}

function tunnel(proxy: HttpProxy, target: string, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    plainRequest({ ...proxy, method: "CONNECT", path: target, headers: { host: target }, signal, agent: proxyAgent() })
      .once("connect", ({ statusCode }, socket) => {
        if (statusCode === 200) return resolve(socket);
        socket.destroy();
        reject(new Error(`the proxy ${proxy.host}:${proxy.port} refused a tunnel with status ${statusCode}`));
      })
      .once("error", reject)
      .end();
  });
}
