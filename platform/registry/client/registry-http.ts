// Sends requests to a Schema Registry over HTTP. Each address is tried in turn. When all have failed, they are tried again after a pause, because a registry
// may be starting or overloaded. Errors never contain the login.

import type { TlsOptions } from "@blumfeld/client";
import { backoffMs, mebibyte, sleep } from "@blumfeld/core/base";
import {
  basicAuthorization,
  callHttp,
  HttpClient,
  type HttpFailure,
  type HttpFetch,
  type HttpProxy,
  plainFetch,
} from "@blumfeld/host/http";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { tlsForClient } from "@blumfeld/host/security";
import type { FieldKeys } from "./field-keys.ts";
import { RegistryCallError } from "./registry-call-error.ts";

export interface RegistryLogin {
  /** A user name, or an API key. */
  readonly user: string;
  /** The password, or the API key's secret. */
  readonly password: string;
}

/** The address of a Schema Registry, and how to log in to it. */
export interface RegistryConnection {
  /**
   * The registry's address, for example `http://host:8081`. For several instances of one registry: a list, or a text with commas. A URL may contain a login
   * before the host. `mock://NAME` is a registry in memory, for tests.
   */
  readonly url: string | readonly string[];
  /** The login for HTTP Basic authentication. */
  readonly login?: RegistryLogin | undefined;
  /** A bearer token, or a function that returns one for each request. If it is set, `login` is not used. */
  readonly token?: string | (() => string | Promise<string>) | undefined;
  /** Returns the whole header `Authorization` for each request. If it is set, `login` and `token` are not used. */
  readonly authorization?: (() => Promise<string>) | undefined;
  /** For https: a private certificate authority (`ca`), a client certificate (`cert`, `key`), or the `ssl.…` settings of Java's clients. */
  readonly tls?: TlsOptions | undefined;
  /** The secret and the key services for schemas whose rules encrypt fields. They are never sent to the registry. */
  readonly keys?: FieldKeys | undefined;
  /** An HTTP proxy through which the registry is reached. */
  readonly proxy?: HttpProxy | undefined;
  /** Further headers for each request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The timeout of one attempt at one address. Default: 10 seconds. */
  readonly timeoutMs?: number;
  /** How often all addresses are tried again after they have failed. Default: 3. */
  readonly retryCount?: number;
  /** A replacement for the `fetch` of Node.js, for example for a proxy. If it is set, `tls` is not used. */
  readonly fetch?: typeof globalThis.fetch;
}

const contentType = "application/vnd.schemaregistry.v1+json";
const firstRetryMs = 100;
/** If a response is not JSON, the error message quotes at most this many characters of it. */
const excerptLengthMax = 200;
/** The largest response that is read. It is far more than the largest schema or the longest list of subjects. */
export const answerBytesMax = 64 * mebibyte;

export class RegistryHttp {
  readonly addresses: readonly string[];
  readonly #login: RegistryLogin | undefined;
  readonly #connection: RegistryConnection;
  readonly #fetch: HttpFetch;

  constructor(connection: RegistryConnection) {
    this.#connection = connection;
    this.#fetch = connection.fetch ?? fetchWith(connection.tls, connection.proxy);
    const texts = typeof connection.url === "string" ? connection.url.split(",") : connection.url;
    const urls = texts.map((text) => text.trim()).filter((text) => text !== "");
    if (urls.length === 0) throw notAnAddress();
    const addresses = urls.map(addressOf);
    const named = addresses.find(({ username }) => username !== "");
    this.#login =
      connection.login ??
      (named && { user: decodeURIComponent(named.username), password: decodeURIComponent(named.password) });
    this.addresses = addresses.map((address) => {
      address.username = "";
      address.password = "";
      return address.href.replace(/\/+$/, "");
    });
  }

  /**
   * Sends a request to the registry and returns the JSON of its response. Throws a `RegistryCallError` if the registry refuses the request or cannot be
   * reached.
   */
  async ask(method: "GET" | "POST" | "DELETE", path: string, body?: unknown): Promise<unknown> {
    const { retryCount = 3 } = this.#connection;
    for (let count = 0; ; count++) {
      const failures: RegistryCallError[] = [];
      for (const address of this.addresses) {
        try {
          return await this.#askOnce(address, method, path, body);
        } catch (error) {
          if (!(error instanceof RegistryCallError) || !isWorthRetry(error)) throw error;
          failures.push(error);
        }
      }
      // If one of the addresses has answered with an HTTP error, throw that error rather than the connection failure of another address.
      if (count >= retryCount) throw failures.find(({ status }) => status !== 0) ?? noAnswer(failures);
      await sleep(systemTimers, backoffMs(firstRetryMs, Number.POSITIVE_INFINITY, count));
    }
  }

  async #askOnce(address: string, method: string, path: string, body: unknown): Promise<unknown> {
    const { timeoutMs = 10_000 } = this.#connection;
    const headers: Record<string, string> = { accept: `${contentType}, application/json` };
    for (const [name, value] of Object.entries(this.#connection.headers ?? {})) headers[name.toLowerCase()] = value;
    if (body !== undefined) headers["content-type"] = contentType;
    const authorization = await this.#authorization();
    if (authorization !== null) headers.authorization = authorization;
    const {
      body: bytes,
      status,
      text,
    } = await callHttp(`${address}${path}`, {
      fetch: this.#fetch,
      method,
      headers,
      body: body === undefined ? null : JSON.stringify(body),
      timeoutMs,
      bytesMax: answerBytesMax + 1,
      isCutOff: true,
    }).catch((failure: HttpFailure) => {
      throw explained(failure, address);
    });
    if (bytes.length > answerBytesMax)
      throw new RegistryCallError(`${address} responded with more than ${answerBytesMax} bytes`, {
        status,
        nextStep: "is that a Schema Registry? If it is, ask for fewer subjects, by a prefix",
      });
    return read(text(), status, address, `${method} ${path}`);
  }

  async #authorization(): Promise<string | null> {
    const { authorization, token } = this.#connection;
    if (authorization !== undefined) return (await authorization()) || null;
    if (token !== undefined) return `Bearer ${typeof token === "string" ? token : await token()}`;
    if (this.#login === undefined) return null;
    const { password, user } = this.#login;
    return basicAuthorization(`${user}:${password}`);
  }
}

const notAnAddress = (): RegistryCallError =>
  new RegistryCallError("the registry's address is not a valid URL", {
    isFinal: true,
    nextStep: "write it as http://HOST:8081",
  });

function addressOf(text: string): URL {
  const url = /^https?:\/\//.test(text) ? text : `http://${text}`;
  if (URL.canParse(url)) return new URL(url);
  throw notAnAddress();
}

const isWorthRetry = ({ isFinal, status }: RegistryCallError): boolean =>
  !isFinal && (status === 0 || status === 429 || status >= 500);

function explained({ code, message }: HttpFailure, address: string): RegistryCallError {
  // These are the codes with which Node.js refuses a server's certificate.
  if (!/CERT|_ISSUER_|LEAF_SIGNATURE/.test(code ?? "")) return new RegistryCallError(`${address}: ${code ?? message}`);
  return new RegistryCallError(`the certificate of ${address} is not accepted: ${code}`, {
    isFinal: true,
    nextStep: "trust the authority that signed it, and ask by a name that the certificate has",
  });
}

/** Returns what sends requests with these certificates and through this proxy. */
export function fetchWith(options: TlsOptions | undefined, proxy?: HttpProxy): HttpFetch {
  if (options === undefined) return proxy === undefined ? plainFetch : new HttpClient({ proxy }).fetch;
  const tls = tlsForClient(options, { clock: systemClock, logger: silentLogger, what: "the registry's client" });
  if (typeof tls !== "function")
    throw new RegistryCallError(`${tls.setting} ${tls.problem}`, { isFinal: true, nextStep: tls.nextStep });
  const client = new HttpClient({ tls, proxy });
  return (url, init) => (proxy !== undefined || /^https:/i.test(url) ? client.fetch : plainFetch)(url, init);
}

const noAnswer = (failures: readonly RegistryCallError[]): RegistryCallError =>
  new RegistryCallError(
    `no response from the Schema Registry at ${failures.map(({ message }) => message).join("; ")}`,
    {
      nextStep: "check the address, and whether a registry runs there",
    },
  );

function read(text: string, status: number, address: string, request: string): unknown {
  const isGood = status >= 200 && status < 300;
  let body: unknown;
  try {
    body = text === "" ? null : JSON.parse(text);
  } catch {
    const excerpt = JSON.stringify(text.slice(0, excerptLengthMax));
    throw new RegistryCallError(
      `${address} responded to ${request} with status ${status} and ${excerpt}, which is not valid JSON`,
      {
        status,
        isForeign: true,
        ...(isGood || status === 404 ? { nextStep: "is that a Schema Registry?" } : {}),
      },
    );
  }
  if (isGood && body !== null) return body;
  const refusal = body as { readonly error_code?: number; readonly message?: string } | null;
  throw new RegistryCallError(
    `the Schema Registry refused ${request}: ${refusal?.message ?? `HTTP status ${status}`}`,
    { status, ...(refusal?.error_code === undefined ? { isForeign: true } : { code: refusal.error_code }) },
  );
}
