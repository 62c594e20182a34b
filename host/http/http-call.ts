// Sends one HTTP request and reads its response, within a time limit and a size limit. Errors never contain what was sent
// or received.
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { connectionFailureClass, type FailureClass, mebibyte, onAbort } from "@blumfeld/core/base";
import { systemTimers } from "../process/system-timers.ts";
import { HttpClient, type HttpFetch, type HttpFetchInit } from "./http-client.ts";

export interface HttpCall extends Partial<Omit<HttpFetchInit, "signal">> {
  /** Sends the request, such as the `fetch` of an `HttpClient` with certificates. Default: `plainFetch`. */
  readonly fetch?: HttpFetch | undefined;
  /** The time limit of the whole call. Null only if the `HttpClient` has limits of its own. */
  readonly timeoutMs: number | null;
  /** The longest body that is read. Default: 256 MiB. */
  readonly bytesMax?: number;
  /** Whether a longer body is cut off there. Default: it is an error. */
  readonly isCutOff?: boolean;
  /** If it aborts, the call rejects with its reason. */
  readonly signal?: AbortSignal | undefined;
}

export interface HttpResponse {
  readonly status: number;
  /** Whether the status is from 200 to 299. */
  readonly ok: boolean;
  /** Takes names in lower case. */
  readonly headers: { get(name: string): string | null };
  readonly body: Buffer;
  text(): string;
  /** The parsed body. Undefined if it is not valid JSON. */
  json(): unknown;
}

/** A request got no complete response. The message is only the reason: the caller names the server and the next step. */
export class HttpFailure extends Error {
  override readonly name = "HttpFailure";
  readonly kind: "timeout" | "tooLarge" | "connection";
  /** The code of the system or of TLS, such as `ECONNREFUSED`. */
  readonly code: string | undefined;

  constructor(kind: HttpFailure["kind"], message: string, code?: string) {
    super(message);
    this.kind = kind;
    this.code = code;
  }

  get failureClass(): FailureClass | null {
    return this.kind === "tooLarge" ? null : connectionFailureClass(this.code);
  }
}

/** Resolves with the response, whatever its status is. Rejects with an HttpFailure if there is none. */
export async function callHttp(url: string, call: HttpCall): Promise<HttpResponse> {
  const { body = null, headers = {}, method = "GET", redirect = "follow", signal, timeoutMs } = call;
  signal?.throwIfAborted();
  const stop = new AbortController();
  const forget = signal && onAbort(signal, () => stop.abort(signal.reason));
  const onLate = (): void => stop.abort(new HttpFailure("timeout", `no response within ${timeoutMs} ms`));
  const timer = timeoutMs === null ? null : systemTimers.after(timeoutMs, onLate);
  try {
    const fetched = await (call.fetch ?? plainFetch)(url, { method, headers, body, redirect, signal: stop.signal });
    const { status } = fetched;
    const bytes = await readBody(fetched.body, call);
    // A response without a length ends with its connection, so an abort would look like its end.
    stop.signal.throwIfAborted();
    const ok = status >= 200 && status < 300;
    return {
      status,
      ok,
      headers: fetched.headers,
      body: bytes,
      text: () => bytes.toString(),
      json: () => parseJson(bytes),
    };
  } catch (error) {
    stop.signal.throwIfAborted();
    if (error instanceof HttpFailure) throw error;
    // The `fetch` of Node.js has the reason in `cause`. If a host has several addresses, there is only a code.
    const { code, message } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
    throw new HttpFailure(
      "connection",
      message || (code ?? String(error)),
      typeof code === "string" ? code : undefined,
    );
  } finally {
    timer?.cancel();
    forget?.();
  }
}

/** Reads the body of a response, which frees its connection for the next request. */
export async function readBody(
  body: AsyncIterable<Uint8Array> | null,
  { bytesMax = 256 * mebibyte, isCutOff = false }: Pick<HttpCall, "bytesMax" | "isCutOff"> = {},
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  // Leaving this loop early closes the connection.
  for await (const chunk of body ?? []) {
    chunks.push(chunk);
    size += chunk.length;
    if (size <= bytesMax) continue;
    if (isCutOff) break;
    throw new HttpFailure("tooLarge", `its response is longer than ${bytesMax} bytes`);
  }
  return Buffer.concat(chunks, Math.min(size, bytesMax));
}

function parseJson(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString());
  } catch {
    return undefined;
  }
}

const redirectsMax = 20;
let shared: HttpClient | undefined;
/** Counts the callers of `confineRedirects`. Threads that are started later inherit it. */
const confinedKey = "blumfeld.redirects.confined";
const confinedCount = (): number => Number(getEnvironmentData(confinedKey) ?? 0);

/**
 * Until the returned function is called, `plainFetch` follows a redirect only to the same server. A service that decides
 * which servers its users may reach calls this, because otherwise an allowed server could send their requests anywhere.
 */
export function confineRedirects(): () => void {
  setEnvironmentData(confinedKey, confinedCount() + 1);
  return () => setEnvironmentData(confinedKey, confinedCount() - 1);
}

/**
 * Sends requests without certificates of its own and without a proxy. Follows redirects like `fetch`. Any header may be
 * a login, so another origin gets only those that name media types.
 */
export const plainFetch: HttpFetch = async (address, given) => {
  shared ??= new HttpClient();
  let url = new URL(address);
  let init = given;
  for (let count = 0; count <= redirectsMax; count++) {
    const response = await shared.fetch(url.href, { ...init, headers: { "user-agent": "blumfeld", ...init.headers } });
    const { status } = response;
    const location = [301, 302, 303, 307, 308].includes(status) ? response.headers.get("location") : null;
    if (location === null || init.redirect === "manual") return response;
    await readBody(response.body, { bytesMax: 0, isCutOff: true });
    const next = new URL(location, url);
    if (next.origin !== url.origin && confinedCount() > 0)
      throw new Error(
        `it redirects to ${next.origin}, and redirects to another server are not followed; name the final URL`,
      );
    if (status === 303 || (status < 303 && init.method === "POST")) init = { ...init, method: "GET", body: null };
    const harmless = Object.entries(init.headers).filter(([name]) => /^(accept|content-type)$/i.test(name));
    if (next.origin !== url.origin) init = { ...init, headers: Object.fromEntries(harmless) };
    url = next;
  }
  throw new Error(`it redirected more than ${redirectsMax} times`);
};

/** The header `Authorization` of HTTP Basic authentication. `login` is USER:PASSWORD. */
export const basicAuthorization = (login: string): string => `Basic ${Buffer.from(login).toString("base64")}`;
